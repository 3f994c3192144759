import assert from 'node:assert/strict';
import { test } from 'node:test';
import { prepareXsd } from '../../../../definitions/data/xsd/libxml.ts';
import {
  changeFindings,
  conflictFindings,
  formOfReceivers,
} from '../../../../definitions/package/report/changes.ts';
import { booking, invoicing, modelOf, number, object, pause, string } from './versions.ts';

await prepareXsd([{ path: 'schemas/xml-invoice/invoice.xsd' }]);

const amount = booking('amount');
const call = (input) => ({ call: 'book', input, output: 'got' });
const reading = (answer, seen = '=got.risk') => ({ answer, steps: [call({ id: 1 }), { set: { seen } }] });
const waiting = (message, seen) => ({
  message,
  steps: [pause, { wait: 'paid', variable: 'paid' }, { set: { seen } }],
});
const passing = (field) => ({
  answer: object({ [field]: number }),
  steps: [call({ n: 1 }), { ...call({ n: '=got.n' }), id: 'again' }],
});
const local = { channels: [{ name: 'next', transport: 'local', codec: 'urn:message' }] };
const risk = object({ risk: number });
const OF_JOBS = /^SUTRA.CHANGE.SENDERS_UNKNOWN .*the jobs of an application/;

/** Each row has the old version, the new one, and its one finding or null. */
const changes = {
  'a renamed input': [
    amount,
    booking('cents'),
    /BROKEN Channel "book": version 1 .*"cents" is required, and missing \(there is "amount" instead\)\. .*"book@2"/,
  ],
  'a renamed optional input': [
    { ...amount, input: object({ 'amount?': number }) },
    { input: object({ 'cents?': number }) },
    /"cents" is missing \(there is "amount"/,
  ],
  'an optional input with another name and type': [
    { ...amount, input: object({ 'amount?': number }) },
    { input: object({ 'money?': object({ cents: number }) }) },
    /"money" is missing \(there is "amount"/,
  ],
  'a new optional input in the place of one that no step sends': [
    { ...amount, input: object({ amount: number, 'rate?': number }) },
    { input: object({ amount: number, 'note?': string }) },
    null,
  ],
  'an awaited channel that only sends now': [
    waiting(risk, '=paid.risk'),
    {
      channels: [
        { name: 'book', transport: 'pull' },
        { name: 'paid', transport: 'http', bind: 'https://bank.example/paid' },
      ],
    },
    /CHANNEL_GONE Channel "paid"/,
  ],
  'a renamed input of an undo step': [
    {
      ...amount,
      steps: [{ set: { a: 1 }, compensate: [call({ amount: 1 })] }, pause, { compensate: 'all' }],
    },
    booking('cents'),
    /"cents" is required/,
  ],
  'a renamed input of a send': [
    { ...amount, steps: [{ send: 'book', body: '={amount: 1}' }] },
    booking('cents'),
    /"cents" is required/,
  ],
  'a renamed input of jobs': [{ input: amount.input }, booking('cents'), /"cents" is required/],
  'a renamed input without a schema': [
    { steps: amount.steps },
    { steps: booking('cents').steps },
    /NOT_COMPARABLE.*no schema.*"amount".*"cents"/,
  ],
  'a renamed field on a local channel': [
    { ...local, message: amount.input, steps: [{ send: 'next', body: '={amount: 1}' }] },
    { ...local, message: risk },
    /"next".*"risk" is required/,
  ],
  'a new optional input': [amount, { input: object({ amount: number, 'note?': number }) }, null],
  'a new optional input that is already sent with another type': [
    { ...amount, steps: [call({ amount: 1, note: 2 })] },
    { input: object({ amount: number, 'note?': string }) },
    /"note" is an integer, and must be a string/,
  ],
  'requiring an input that every step sends': [
    { ...amount, input: object({ 'amount?': number }) },
    amount,
    OF_JOBS,
  ],
  'a limit that the steps keep': [
    amount,
    { input: object({ amount: { ...number, maximum: 100 } }) },
    OF_JOBS,
  ],
  'a limit that a step breaks': [
    amount,
    { input: object({ amount: { ...number, maximum: 99 } }) },
    /maximum: 99/,
  ],
  'a first schema that the steps keep': [
    passing('n'),
    { ...passing('n'), input: object({ n: number }) },
    OF_JOBS,
  ],
  'a first schema for a value that may be null': [
    passing('n?'),
    { ...passing('n?'), input: object({ n: number }) },
    /"n" may be null/,
  ],
  'a new pattern': [
    { input: object({ id: string }) },
    { input: object({ id: { ...string, pattern: '^A' } }) },
    /NOT_COMPARABLE.*"id" cannot be compared.*"pattern"/,
  ],
  'a renamed answer': [reading(risk), { answer: object({ score: number }) }, /answers .*"risk" is required/],
  'a lost optional answer that is read': [
    reading(object({ 'risk?': number })),
    { answer: object({}) },
    /"risk" is missing/,
  ],
  'a lost optional answer that is not read': [
    reading(object({ risk: number, 'why?': string })),
    { answer: risk },
    null,
  ],
  'a first schema of answers with the field that is read': [reading(), { answer: risk }, null],
  'a first schema of answers without the field that is read': [
    reading(),
    { answer: object({ score: number }) },
    /"risk" is missing/,
  ],
  'a new answer that the old schema forbids': [
    reading({ ...risk, additionalProperties: false }),
    { answer: object({ risk: number, 'why?': string }) },
    /"why" is not allowed/,
  ],
  'a new error': [
    { ...amount, task: { errors: ['A'] } },
    { ...amount, task: { errors: ['A', 'B'] } },
    /new error "B"/,
  ],
  'a worker that is no longer idempotent': [
    { ...amount, task: { effect: 'idempotent' } },
    { ...amount, task: { effect: 'once' } },
    /repeat a task/,
  ],
  'a renamed field of an awaited message': [
    waiting(risk, '=paid.risk'),
    { message: object({ score: number }) },
    /"paid": new messages.*"risk"/,
  ],
  'a new required field of an awaited message': [
    waiting(risk, '=paid.risk'),
    { message: object({ risk: number, by: string }) },
    /may refuse: "by"/,
  ],
  'a new optional field of an awaited message': [
    waiting(risk, '=paid.risk'),
    { message: object({ risk: number, 'by?': string }) },
    null,
  ],
  'a lost field of a message that is not read': [
    waiting(object({ risk: number, by: string }), '=paid.risk'),
    { message: risk },
    null,
  ],
  'a lost field of a message that is passed on': [
    waiting(object({ risk: number, by: string }), '=paid'),
    { message: risk },
    /"by" is required/,
  ],
  'a changed start message': [
    { message: risk, steps: [{ start: 'paid' }, pause] },
    { message: amount.input, steps: [{ start: 'paid' }, pause] },
    /SENDER_BROKEN Channel "paid".*"amount" is required/,
  ],
  'a channel that is gone': [amount, { channels: [] }, /CHANNEL_GONE Channel "book"/],
};

for (const [name, [before, after, expected]] of Object.entries(changes)) {
  test(`${name} has ${expected === null ? 'no' : 'one'} finding`, () => {
    const lines = changeFindings(modelOf(before), modelOf(after)).map(
      ({ code, message }) => `${code} ${message}`,
    );
    assert.equal(lines.length, expected === null ? 0 : 1, lines.join('\n'));
    if (expected !== null) assert.match(lines[0], expected);
  });
}

const unique = { expression: '=invoice.id', unique: true };
const onInvoices = (invoices) => ({ invoices });
const SENDERS_KEY = { 'idempotency-key-header': 'Idempotency-Key' };
const hmac = (keys = {}) =>
  onInvoices({
    ...SENDERS_KEY,
    auth: { kind: 'hmac', reference: 'env:A', name: 'X-Sig', encoding: 'hex', ...keys },
  });
const bodySecret = (field: string) =>
  onInvoices({ ...SENDERS_KEY, auth: { kind: 'body-secret', reference: 'env:A', field } });
const handshake = (echo: string) => onInvoices({ handshake: { method: 'GET', echo } });
const bearer = (name) => onInvoices({ auth: { kind: 'bearer', reference: `env:${name}` } });
const kafka = (more) =>
  onInvoices({ transport: 'kafka', bind: 'kafka://broker.example:9092', topic: 'a', ...more });
const validated = (fields) => ({
  invoices: { codec: 'urn:message' },
  message: object({ id: string, ...fields }),
});
const computed = (ref) => ({
  before: [{ set: { ref } }],
  wait: { alias: { ref: { expression: '=ref', message: '=payment.reference' } } },
});
const ordered = (order, ...earlier) => ({
  ...validated({ no: string }),
  before: [...earlier, { set: { order } }],
  wait: { alias: { ref: { expression: '=order.id', message: '=payment.reference' } } },
});
const chained = (length, v0) =>
  ordered(
    `={id: v${length}}`,
    { set: { v0 } },
    ...Array.from({ length }, (_, index) => ({ set: { [`v${index + 1}`]: `=v${index}` } })),
  );
const amended = (field) => ({
  ...ordered('=invoice'),
  before: [
    { set: { order: '=invoice' } },
    { id: 'amend', set: { order: `=context put(order, "${field}", 1)` } },
  ],
});
const totalled = (total) => ({ before: [{ set: { total } }] });
const withXsd = (type, gap = '') => ({
  invoices: { codec: 'urn:xml-invoice' },
  files: {
    'schemas/xml-invoice/invoice.xsd': `<schema xmlns="http://www.w3.org/2001/XMLSchema" targetNamespace="urn:i" elementFormDefault="qualified">${gap}<element name="a" type="${type}"/></schema>`,
  },
});
const connector = (more) => ({
  channels: [{ name: 'book', transport: 'http', bind: 'https://bank.example', ...more }],
  steps: amount.steps,
});
const limited = (key, max = 1) => ({
  channels: undefined,
  steps: [call({ a: 1, b: 2 })],
  task: { 'concurrency-key': key, 'max-concurrent-per-key': max },
});
const byId = (inputs) => ({ steps: [pause], flow: { inputs } });
const renamed = (steps) => ({ files: { 'flows/m.yaml': undefined, 'flows/other.yaml': { steps } } });
const nightly = [{ start: { timer: 'R/P1D' }, overlap: 'skip' }, pause];
const waitBy = (expression, id = 'paid') => ({
  wait: 'payments',
  id,
  alias: { ref: { expression, message: '=payload.reference' } },
});
const collect = (ref, id = 'collect', more) => ({ flow: 'collect', id, input: { ref, ...more } });
const calling = (before, steps = [waitBy('=ref')]) => ({
  ...validated({ no: string }),
  before,
  wait: null,
  files: { 'flows/collect.yaml': { steps }, 'flows/outer.yaml': { steps: [collect('=ref')] } },
});
const [withId, withNo] = [collect('=invoice.id'), collect('=invoice.no')];
const passingOrder = (order) => calling([{ set: { order } }, collect('=order')], [waitBy('=ref.id')]);
const recursive = (first) =>
  calling(
    [first],
    [waitBy('=ref'), { choose: [{ when: '=ref.next != null', steps: [collect('=ref.next', 'again')] }] }],
  );
const loop = (list, step = waitBy('=line.id'), id = 'lines') => ({
  'for-each': 'line',
  id,
  in: list,
  steps: [step],
});
const looping = (...before) => ({ ...validated(), before, wait: null });
const OTHER_SOURCE = /IDENTITY.*"ref" reads a variable.*their messages do not/s;
const keyedBy = (by, expression = '=invoice.by') => [
  validated({ 'by?': by }),
  { ...validated({ 'by?': by }), start: { alias: { id: unique, by: expression } } },
];
const long = { ...string, maxLength: 513 };
const short = { ...string, maxLength: 300 };
const UNBOUNDED = /^SUTRA.CHANGE.SENDERS_UNKNOWN .*is not known to fit in 512 characters.*$/;
const keyedInput = (type) => [
  byId({ a: type }),
  { ...byId({ a: type }), steps: [{ start: null, alias: { a: '=a' } }, pause] },
];

/** Each row has the options of two versions of `invoicing`, and their findings or null. */
const invoiceChanges = {
  'a renamed key': [{}, { key: 'no' }, /IDENTITY.*"id" is gone \(there is "no"/],
  'another expression of a key': [
    {},
    { alias: { expression: '=invoice.no' } },
    /was "invoice.id", and is now "invoice.no".*needs "payload.no"/s,
  ],
  'another layout of a key': [{}, { alias: { expression: '=( invoice.id )' } }, null],
  'a renamed variable of a key': [{}, { variable: 'bill' }, null],
  'a key that is set in another way': [
    computed('=invoice.id'),
    computed('=invoice.no'),
    /"ref" reads a variable/,
  ],
  'a key in an object that is set in another way': [
    ordered('={id: invoice.id}'),
    ordered('={id: invoice.no}'),
    /"ref" reads a variable/,
  ],
  'another field beside a key': [ordered('={id: invoice.id}'), ordered('={n: 1, id: invoice.id}'), null],
  'another field that a key reads': [ordered('={n: 1, id: n}'), ordered('={n: 2, id: n}'), /"ref" reads/],
  'a field that is put beside a key': [ordered('=invoice'), amended('state'), null],
  'a field that is put over a key': [ordered('=invoice'), amended('id'), /"ref" reads/],
  'another input that is a key': [calling([withId]), calling([withNo]), OTHER_SOURCE],
  'another input beside a key': [
    calling([collect('=invoice.id', 'a', { n: 1 })]),
    calling([collect('=invoice.id', 'a', { n: 2 })]),
    null,
  ],
  'a further caller': [calling([withId]), calling([{ ...withNo, id: 'b' }, withId]), null],
  'a removed caller': [calling([{ ...withNo, id: 'b' }, withId]), calling([withId]), null],
  'a renamed call': [calling([withId]), calling([{ ...withId, id: 'b' }]), null],
  'a renamed call with another key': [calling([withId]), calling([{ ...withNo, id: 'b' }]), OTHER_SOURCE],
  'a renamed variable of a caller': [
    calling([withId]),
    { ...calling([collect('=bill.id')]), variable: 'bill' },
    null,
  ],
  'another key two calls away': [
    calling([{ ...withId, flow: 'outer' }]),
    calling([{ ...withNo, flow: 'outer' }]),
    OTHER_SOURCE,
  ],
  'another key in a passed object': [passingOrder('={id: 1}'), passingOrder('={id: 2}'), OTHER_SOURCE],
  'another field in a passed object': [passingOrder('={id: 1}'), passingOrder('={id: 1, n: 2}'), null],
  'another key of a flow that calls itself': [recursive(withId), recursive(withNo), OTHER_SOURCE],
  'an unchanged flow that calls itself': [recursive(withId), recursive(withId), null],
  'another list of keys': [looping(loop('=invoice.a')), looping(loop('=invoice.b')), OTHER_SOURCE],
  'another list around a call': [
    calling([loop('=invoice.a', collect('=line'))]),
    calling([loop('=invoice.b', collect('=line'))]),
    OTHER_SOURCE,
  ],
  'another list of a loop without a key': [
    looping(loop('=invoice.a'), loop('=[1]', { set: { n: '=line' } }, 'b')),
    looping(loop('=invoice.a'), loop('=[2]', { set: { n: '=line' } }, 'b')),
    null,
  ],
  'a further loop with the same wait': [
    looping(loop('=invoice.a')),
    looping(loop('=invoice.b', waitBy('=line.id', 'early'), 'b'), loop('=invoice.a')),
    null,
  ],
  'a further key that may be too long': [
    ...keyedBy(long),
    /SENDER_BROKEN.*"invoice.by", which may be over 512/,
  ],
  'a further key that is short enough': [...keyedBy({ ...string, maxLength: 512 }), null],
  'a further key that ends in a long field': [...keyedBy(long, '="B" + invoice.by'), /over 512/],
  'a further key that shortens a long field': [...keyedBy(long, '=substring(invoice.by, 1, 9)'), null],
  'a further key that may be an object': [...keyedBy({ anyOf: [string, object({})] }), /may be an object/],
  'a further key inside an object': [...keyedBy(object({ id: short }), '=invoice.by.id'), null],
  'a further key that may be a list': [...keyedBy({ type: ['string', 'array'] }), /may be a list/],
  'a key that changes to a long field': [keyedBy(long, '=invoice.id')[1], keyedBy(long)[1], /over 512/],
  'a long key that stays': [keyedBy(long)[1], keyedBy(long)[1], null],
  'a key of an input that is a list': [...keyedInput('list'), /"a", which may be a list/],
  'a key of an input that is a string': [...keyedInput('string'), UNBOUNDED],
  'a key of an input that is a number': [...keyedInput('number'), null],
  'a further key without a maxLength': [...keyedBy(string), UNBOUNDED],
  'a further key from a function': [...keyedBy(string, '=lower case(invoice.by)'), UNBOUNDED],
  'a further key from a header': [...keyedBy(short, '=header.by'), UNBOUNDED],
  'a further key from a function of a short field': [...keyedBy(short, '=lower case(invoice.by)'), null],
  'a further key from two short fields': [...keyedBy(short, '=invoice.by + invoice.by'), /over 512/],
  'a further key from listed values': [...keyedBy({ enum: ['a', 'b'] }), null],
  'a further key that counts': [...keyedBy({ type: 'array' }, '=count(invoice.by)'), null],
  'a dedup key that may be too long': [
    validated({ by: short }),
    { ...validated({ by: short }), start: { 'dedup-key': '=invoice.by' } },
    /over 255 characters/,
  ],
  'another tenant': [{}, { tenant: 'u' }, /Module "m".*"tenant" is now "u"/],
  'a change 10 steps before a key': [chained(10, 1), chained(10, 2), /"ref" reads/],
  'a change 40 steps before a key': [chained(40, 1), chained(40, 2), /"ref" reads/],
  'a step that adds to the start message': [
    {},
    { before: [{ set: { invoice: '=context put(invoice, "seen", true)' } }] },
    null,
  ],
  'another field of a start without a schema': [
    totalled('=invoice.amount'),
    totalled('=invoice.cents'),
    /NOT_COMPARABLE.*reads "cents" and no longer "amount"/,
  ],
  'a further field of a start without a schema': [{}, totalled('=invoice.cents'), null],
  'a comment in an XSD': [withXsd('string'), withXsd('string', '\r\n  <!-- An invoice -->\r\n'), null],
  'another type in an XSD': [withXsd('string'), withXsd('int'), /XSD that has changed/],
  'a key that is no longer unique': [
    {},
    { alias: { unique: false } },
    /no longer unique.*starts another instance/s,
  ],
  'a key that no longer correlates': [
    { alias: { 'on-conflict': 'correlate' } },
    {},
    /on-conflict: reject.*SENDER/s,
  ],
  'a further key without a schema': [{}, { start: { alias: { id: unique, by: '=invoice.by' } } }, UNBOUNDED],
  'a key that changes only at the start': [
    {},
    { alias: { expression: '="I" + invoice.id' } },
    /their messages do not/,
  ],
  'a key that a wait computes in another way': [
    { wait: { alias: { id: { expression: '=invoice.id', message: '=payment.reference' } } } },
    { wait: { alias: { id: { expression: '=invoice.no', message: '=payment.reference' } } } },
    /their messages do not/,
  ],
  'a second unique key': [
    {},
    { start: { alias: { id: unique, by: { expression: '=invoice.by', unique: true } } } },
    /gained or lost a unique key/,
  ],
  'a lost reply': [
    { ...onInvoices({ 'ack-mode': 'on-complete' }), before: [{ reply: '=1' }] },
    onInvoices({ 'ack-mode': 'on-complete' }),
    /no longer replies/,
  ],
  'a first business key': [{}, { before: [{ set: { businessKey: '=invoice.no' } }] }, /business key/],
  'a further key': [
    validated({ by: short }),
    { ...validated({ by: short }), start: { alias: { id: unique, by: '=invoice.by' } } },
    null,
  ],
  'another first key': [{}, { start: { alias: { by: '=invoice.by', id: unique } } }, /business key/],
  'another business key': [
    { before: [{ set: { businessKey: '=invoice.id' } }] },
    { before: [{ set: { businessKey: '=invoice.no' } }] },
    /business key/,
  ],
  'another field of a payment': [
    {},
    { wait: { alias: { id: '=payment.no' } } },
    /IDENTITY.*needs "payload.no"/s,
  ],
  'a further reading of a key': [
    {},
    { before: [{ wait: 'payments', id: 'early', alias: { id: '=payload.no' } }] },
    /further wait/,
  ],
  'another key of buffered messages': [
    { payments: { buffer: 'PT1H' } },
    { payments: { buffer: 'PT1H' }, wait: { alias: { id: '=upper case(payment.reference)' } } },
    /in its buffer/,
  ],
  'a key that is no longer multi': [
    { wait: { alias: { all: { expression: '=1', multi: true } } } },
    { wait: { alias: { all: '=1' } } },
    /several instances/,
  ],
  'a removed wait': [{}, { wait: null }, null],
  'one of two waits removed': [
    { before: [{ wait: 'payments', id: 'early', alias: { id: '=payload.no' } }] },
    {},
    null,
  ],
  'a renamed flow that messages start': [{}, renamed(invoicing().steps), null],
  'a renamed flow that its id starts': [byId({}), renamed([pause]), /SENDER.*it is gone/],
  'a renamed flow that must not overlap': [{ steps: nightly }, renamed(nightly), /overlap: skip/],
  'a start that takes awaited messages': [
    {},
    { files: { 'flows/new.yaml': { steps: [{ start: 'payments' }, pause] } } },
    /now start "new"/,
  ],
  'a first dedup key': [{}, onInvoices({ 'dedup-key': '=payload.id' }), /IDENTITY.*dedup-key was the header/],
  'a dedup key that moves to the start': [
    onInvoices({ 'dedup-key': '=payload.id' }),
    { start: { 'dedup-key': '=invoice.id' } },
    null,
  ],
  'a renamed channel': [{}, { invoices: { name: 'bills' }, start: { start: 'bills' } }, /own dedup keys/],
  'a first auth': [{}, bearer('A'), /now has an auth/],
  'another secret': [bearer('A'), bearer('B'), /another secret/],
  'a removed auth': [bearer('A'), {}, null],
  'another prefix': [hmac(), hmac({ prefix: 'sha256=' }), /another prefix/],
  'another encoding': [hmac(), hmac({ encoding: 'base64' }), /another encoding/],
  'an empty prefix': [hmac(), hmac({ prefix: '' }), null],
  'another field of the secret': [bodySecret('a'), bodySecret('b'), /another field/],
  'a removed secret in the body': [bodySecret('a'), {}, /kept the secret out/],
  'a first handshake': [{}, handshake('a'), null],
  'another handshake': [handshake('a'), handshake('b'), /handshake has changed/],
  'a removed handshake': [handshake('a'), {}, /handshake is gone/],
  'another order of query parameters': [
    onInvoices({ query: ['a', 'b'] }),
    onInvoices({ query: ['b', 'a'] }),
    null,
  ],
  'a removed query parameter': [onInvoices({ query: ['a'] }), {}, /query no longer has "a"/],
  'another codec': [{}, onInvoices({ codec: 'xml' }), /codec/],
  'another ack-mode': [{}, onInvoices({ 'ack-mode': 'on-complete' }), /ack-mode/],
  'a removed buffer': [{ payments: { buffer: 'PT1H' } }, {}, /buffer is gone/],
  'a first buffer': [{}, { payments: { buffer: 'PT1H', 'dead-letters': true } }, null],
  'a narrower type': [{ start: { 'type-pattern': 'a.*' } }, { start: { type: 'a.b' } }, /no longer start/],
  'a wider type': [{ start: { type: 'a.b' } }, { start: { 'type-pattern': 'a.*' } }, null],
  'another awaited type': [{ wait: { type: 'a' } }, { wait: { type: 'b' } }, /no new step waits/],
  'an optional field at the start': [validated(), validated({ 'by?': string }), null],
  'a renamed optional field at the start': [
    validated({ 'by?': string }),
    validated({ 'from?': string }),
    /"from" is missing/,
  ],
  'a pattern at the start': [validated(), validated({ id: { ...string, pattern: '^I' } }), /NOT_COMPARABLE/],
  'another topic': [kafka(), kafka({ topic: 'b' }), /old address.*topic/],
  'another consumer group': [kafka(), kafka({ 'group.id': 'b' }), /old messages again/],
  'another prefetch': [kafka(), kafka({ prefetch: 3 }), null],
  'a required input': [byId({}), byId({ a: 'number' }), /"a" is now required/],
  'an optional input': [byId({ a: 'number' }), byId({ a: { type: 'number', optional: true } }), null],
  'another request': [
    connector(),
    connector({ request: { method: 'PUT' } }),
    /OLD_REQUEST_KEPT.*: its request.method has changed\./,
  ],
  'another order of headers and parameters': [
    connector({ request: { headers: { a: 'x', b: '=payload.amount' }, query: { a: 'x', b: 'y' } } }),
    connector({ request: { query: { b: 'y', a: 'x' }, headers: { b: '=payload.amount', a: 'x' } } }),
    null,
  ],
  'a request that is now sent once': [connector(), connector({ effect: 'once' }), /still repeat.*once/],
  'a key-lifetime below the default': [
    connector(),
    connector({ 'key-lifetime': 'PT1H' }),
    /shorter key-lifetime/,
  ],
  'a key-lifetime above the default': [connector(), connector({ 'key-lifetime': 'P2D' }), null],
  'a request that may now be repeated': [
    connector({ effect: 'once' }),
    connector({ 'key-lifetime': 'PT1H' }),
    null,
  ],
  'a task that is now done once': [
    { ...amount, channels: undefined },
    { ...amount, channels: undefined, task: { effect: 'once' } },
    /still repeat a task/,
  ],
  'another timeout of a request': [connector(), connector({ timeout: 'PT9S' }), null],
  'another concurrency key': [
    limited('=payload.a'),
    limited('=payload.b'),
    /concurrency-key was "payload.a"/,
  ],
  'another limit of a key': [limited('=payload.a'), limited('=payload.a', 2), null],
  'a key that jobs may lack': [
    { channels: undefined, steps: [pause] },
    { ...limited('=payload.a'), steps: [pause] },
    /"a" now gives/,
  ],
};

for (const [name, [before, after, expected]] of Object.entries(invoiceChanges)) {
  test(`${name} ${expected === null ? 'is safe' : 'is reported'}`, () => {
    const findings = changeFindings(modelOf(invoicing(before)), modelOf(invoicing(after)));
    assert.match(findings.map(({ code, message }) => `${code} ${message}`).join('\n'), expected ?? /^$/);
  });
}

test('the form by which an engine skips a comparison has only the inputs that are keys', () => {
  const formOf = (step) => formOfReceivers(modelOf(invoicing(calling([step]))));
  assert.notEqual(formOf(withId), formOf(withNo));
  assert.equal(formOf(withId), formOf(collect('=invoice.id', 'collect', { n: 1 })));
});

test('advice does not crowd out a warning', () => {
  const conflict = (kind, name) => ({ kind, name, mismatches: [], place: {}, version: 'version 1' });
  const advice = Array.from({ length: 60 }, (_, index) => conflict('key-length', `p${index}`));
  const findings = conflictFindings([...advice, conflict('job', 'book')]);
  assert.deepEqual([findings[0].code, findings.length], ['SUTRA.CHANGE.SENDER_BROKEN', 51]);
});
