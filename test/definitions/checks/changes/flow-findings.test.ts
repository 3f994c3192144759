import assert from 'node:assert/strict';
import { test } from 'node:test';
import { changeFindings } from '../../../../definitions/package/report/changes.ts';
import { modelOf, number, object, pause, string } from './versions.ts';

const inbound = { name: 'in', transport: 'http' };
const flow = (...steps) => ({
  channels: [inbound, { name: 'more', transport: 'http' }],
  steps: [{ start: 'in', variable: 'o', alias: { id: '=o.id' } }, ...steps],
});
const replying = (reply, more) => flow({ reply, ...more });
const setting = (x) => flow({ set: { x } });
const typed = (version, message) => ({ ...version, message, channels: [{ ...inbound, schema: 'message' }] });
const withSub = (version, sub) => ({ ...version, files: { 'flows/sub.yaml': sub } });
const called = (inputs, input) => withSub(flow({ flow: 'sub', input }), { inputs, steps: [pause] });
const when = (condition, ...steps) => ({ choose: [{ when: condition, steps }] });
const price = { reply: '={price: 5}' };
const checked = (body, schema) => ({
  ...replying({ body, schema: 'urn:reply' }),
  files: { 'schemas/reply/default.json': schema },
});
const checkedTemplate = (schema) => ({
  ...flow({ render: 'reply.json.hbs', reply: { schema: 'urn:reply' } }),
  files: { 'schemas/reply/default.json': schema, 'templates/reply.json.hbs': '{"price": 5}' },
});
const group = (key, more) => ({ type: 'group', components: [{ type: 'number', key }], ...more });
const grouped = (...components) => asking({ components });
const asking = (form, groups = 'staff') => ({
  steps: [{ start: 'in', variable: 'o', form: 'ask', 'candidate-groups': groups }, note],
  channels: [inbound],
  files: form.components
    ? { 'forms/ask.form': { id: 'ask', type: 'default', ...form } }
    : { 'forms/ask.json': form },
});
const drawn = (...fields) =>
  asking({ components: fields.map((field) => ({ type: 'number', key: 'a', ...field })) });
const note = { set: { seen: true } };
const wait = { wait: 'more', variable: 'm', alias: { id: '=m.id' } };
const either = (reply) =>
  flow(
    { choose: [{ when: '=o.a = 1', steps: [{ reply }, { end: 'early' }] }] },
    { reply: '={ok: false}', id: 'no' },
  );
const fromResult = (result) =>
  withSub(flow({ flow: 'sub', input: { o: '=o' }, output: 'r' }, { reply: '=r' }), {
    inputs: { o: 'Any' },
    steps: [note],
    result,
  });
const rendered = (text) => ({
  ...flow({ render: 'a.hbs', reply: true }),
  files: { 'templates/a.hbs': text },
});
const booking = (task) => ({
  ...flow({ call: 'book', input: { who: '=o.a' } }),
  channels: [inbound, { name: 'book', transport: 'pull', task }],
});
const inTime = (steps, late) => ({ try: steps, 'on-timeout': [{ after: 'PT1S', steps: [late] }] });
const tree = object({ a: number, 'left?': { $ref: '#' }, 'right?': { $ref: '#' } });
const plain = flow(note);
const NEEDS_A = /^SUTRA.CHANGE.NOT_COMPARABLE .*may lack "a", which a step now needs.*$/;
const sum = (name) => ({ set: { [name]: '=o.a + 1' } });
const ifKind = (kind, ...steps) => when(`=o.kind = ${kind}`, ...steps);
const [stop, halt] = [{ end: 'early' }, { end: 'other' }];
const byId = (x, inputs) => ({ flow: { inputs }, steps: [{ set: { x } }] });
const jobs = (input) => ({ input, steps: [{ call: 'book', input: { a: 1 } }] });
const taking = (inputs, start = { variable: 'o' }) => ({
  ...plain,
  flow: { inputs },
  steps: [{ start: 'in', ...start }, note],
});
const merged = { merge: true };
const keyed = (alias) => ({
  ...flow({ ...wait, alias: { ...wait.alias, ...alias } }),
  message: object({ id: number, long: string, short: { ...string, maxLength: 9 } }),
  channels: [
    { ...inbound, schema: 'message' },
    { name: 'more', transport: 'http' },
  ],
});
const keyedWait = (expression) => ({
  ...wait,
  alias: { ...wait.alias, more: { expression, message: '=m.more' } },
});
const keyedBy = (steps) => ({ ...keyed(), steps: flow(...steps).steps });
const mergedKey = (field) => ({
  ...keyed(),
  steps: [
    { start: 'in', merge: true },
    { ...wait, alias: { more: { expression: `=${field}`, message: '=m.more' } } },
  ],
});
const book = { call: 'book' };
/** The key of `wait` is not held from the start, so an early message finds no instance. */
const working = (steps, more, key = 'other') => ({
  steps: [{ start: 'in', variable: 'o', alias: { [key]: '=o.id' } }, ...steps],
  channels: [inbound, { name: 'more', transport: 'http', ...more }, { name: 'book', transport: 'pull' }],
});
const advice = (text) => new RegExp(`^SUTRA.CHANGE.SENDERS_UNKNOWN .*${text}.*$`);

/** Each row has the old version, the new one, and their findings or null. */
const changes = {
  'a call before a prompt wait': [working([wait]), working([book, wait]), advice('too early.*`buffer`')],
  'a call before a wait whose key the start has': [
    working([wait], {}, 'id'),
    working([book, wait], {}, 'id'),
    null,
  ],
  'a call before the flow of such a wait': [
    ...[[], [book]].map((first) =>
      withSub(working([...first, { flow: 'sub' }], {}, 'id'), { steps: [wait] }),
    ),
    null,
  ],
  'a call before a wait that queues nothing': [
    working([wait], {}, 'id'),
    working([book, { ...wait, queue: false }], { buffer: 'PT1H' }, 'id'),
    advice('too early'),
  ],
  'a wait that no longer takes a stream': [
    working([{ ...wait, queue: true }]),
    working([wait]),
    advice('fewer'),
  ],
  'a wait that now takes a stream': [working([wait]), working([{ ...wait, queue: true }]), null],
  'a call before a wait in a block': [
    working([inTime([wait], stop)]),
    working([inTime([book, wait], stop)]),
    advice('too early'),
  ],
  'a called flow that waits before a prompt wait': [
    working([wait]),
    withSub(working([{ flow: 'sub' }, wait]), { steps: [pause] }),
    advice('too early'),
  ],
  'a call before the flow of a prompt wait': [
    ...[[], [book]].map((first) => withSub(working([...first, { flow: 'sub' }]), { steps: [wait] })),
    advice('too early'),
  ],
  'a called flow that does not wait before a prompt wait': [
    working([wait]),
    withSub(working([note, { flow: 'sub' }, wait]), { steps: [note] }),
    null,
  ],
  'a call before a wait with a buffer': [working([wait]), working([book, wait], { buffer: 'PT1H' }), null],
  'a call before a wait that opened late already': [
    working([pause, wait]),
    working([pause, book, wait]),
    null,
  ],
  'a call in one case before a prompt wait': [
    working([wait]),
    working([when('=o.id = 1', book), wait]),
    advice('too early'),
  ],
  'a call in a case that ends before a prompt wait': [
    working([wait]),
    working([when('=o.id = 1', book, stop), wait]),
    null,
  ],
  'a loop with a call around a prompt wait': [
    working([wait]),
    working([{ repeat: { until: '=true', 'at-most': 3 }, steps: [wait, book] }]),
    null,
  ],
  'a second wait after a call': [working([wait]), working([wait, book, { ...wait, id: 'again' }]), null],
  'a call after a wait': [working([wait]), working([wait, book]), null],
  'a call before a prompt reply': [working([price]), working([book, price]), advice('202')],
  'a call after a reply': [working([price]), working([price, book]), null],
  'a required field of jobs that the own step sends': [
    jobs(object({ 'a?': number })),
    jobs(object({ a: number })),
    advice('jobs of an application'),
  ],
  'an optional field of such jobs': [jobs(object({ a: number })), jobs(object({ 'a?': number })), null],
  'a variable that a start by id now needs': [byId(1), byId('=a + 1'), advice('may lack "a"')],
  'a variable that such a start only copies': [byId(1), byId('=a'), advice('may lack "a"')],
  'a variable with a default': [byId(1), byId('=if a = null then 0 else a'), null],
  'names that are no variables': [byId(1), byId('={a: now(), b: a, c: for i in [1] return i}'), null],
  'a variable that it needed before': [byId('=a * 2'), byId('=a + 1'), null],
  'a required input in a sum': [byId(1, { a: 'number' }), byId('=a + 1', { a: 'number' }), null],
  'a field of an input of any type': [byId(1, { o: 'Any' }), byId('=o.a + 1', { o: 'Any' }), advice('"o.a"')],
  'a field that a second branch needs': [
    flow(ifKind(1, sum('x'))),
    flow(ifKind(1, sum('x')), ifKind(2, sum('y'))),
    advice('"a" may be missing'),
  ],
  'a field that a handler needed': [
    flow(inTime([pause], sum('x'))),
    flow(sum('x')),
    advice('"a" may be missing'),
  ],
  'a field that an early end no longer guards': [
    flow(ifKind(1, stop), sum('x')),
    flow(sum('x')),
    advice('"a" may be missing'),
  ],
  'a called flow that leaves its branch': [
    ...[ifKind(1, { flow: 'sub' }), { flow: 'sub' }].map((step) =>
      withSub(flow(step), { steps: [sum('x')] }),
    ),
    /SENDERS_UNKNOWN.*"a" may be missing/,
  ],
  'a field that its branch needs twice': [
    flow(ifKind(1, sum('x'))),
    flow(ifKind(2, note), ifKind(1, sum('x'), sum('y'))),
    null,
  ],
  'a branch with a field that all paths needed': [flow(sum('x')), flow(ifKind(1, sum('y')), sum('x')), null],
  'a second path without a reply': [
    flow(ifKind(1, stop), price),
    flow(ifKind(1, stop), ifKind(2, halt), price),
    advice('ends without'),
  ],
  'one path fewer without a reply': [
    flow(ifKind(1, stop), ifKind(2, halt), price),
    flow(ifKind(1, note, stop), price),
    null,
  ],
  'a second path that waits': [
    flow(ifKind(1, pause), price),
    flow(ifKind(1, pause), ifKind(2, { ...pause, id: 'b' }), price),
    advice('202'),
  ],
  'a second wait on one path': [
    flow(ifKind(1, pause), price),
    flow(ifKind(1, pause, { ...pause, id: 'b' }), price),
    null,
  ],
  'a required input of a called flow': [
    called({}, {}),
    called({ a: 'number' }, { a: 1 }),
    /SENDERS_UNKNOWN.*also starts it.*"a" is now required/,
  ],
  'an optional input of a called flow': [
    called({}, {}),
    called({ a: { type: 'number', optional: true } }, { a: 1 }),
    null,
  ],
  'a called flow that is gone': [called({}, {}), plain, /SENDERS_UNKNOWN.*it is gone/],
  'inputs that ask more of a start message': [
    taking({ o: 'context<a: number>' }),
    taking({ o: 'context<a: number, b: number>' }),
    /SENDER_BROKEN Channel "in".*"b" is required/,
  ],
  'first inputs for a start message': [taking(), taking({ o: 'context<a: number>' }), /must be an object/],
  'first inputs that the schema has ensured': [
    ...[taking(), taking({ o: 'context<a: number>' })].map((each) => typed(each, object({ a: number }))),
    null,
  ],
  'a renamed input for a start message': [
    taking({ o: 'context<a: number>' }),
    taking({ p: 'context<a: number>' }, { variable: 'p' }),
    null,
  ],
  'a required input of a merged start message': [
    taking({ a: 'number' }, merged),
    taking({ a: 'number', b: 'number' }, merged),
    /SENDER_BROKEN.*"b" is now required/,
  ],
  'an optional input of a merged start message': [
    taking({ a: 'number' }, merged),
    taking({ a: 'number', b: { type: 'number', optional: true } }, merged),
    null,
  ],
  'a key of a wait from a long field of the start message': [
    keyed(),
    keyed({ more: { expression: '=o.long', message: '=m.more' } }),
    advice('"more" now takes "o.long"'),
  ],
  'such a key from a short field': [
    keyed(),
    keyed({ more: { expression: '=o.short', message: '=m.more' } }),
    null,
  ],
  ...Object.fromEntries(
    Object.entries({
      'a variable': (field) => [{ set: { k: `=o.${field}` } }, keyedWait('=k')],
      'a copied object': (field) => [{ set: { p: '=o' } }, keyedWait(`=p.${field}`)],
      'a built object': (field) => [{ set: { p: `={k: o.${field}, all: o}` } }, keyedWait('=p.k')],
    }).flatMap(([name, stepsOf]) => [
      [`a long key through ${name}`, [keyed(), keyedBy(stepsOf('long')), advice('"more" now takes')]],
      [`a short key through ${name}`, [keyed(), keyedBy(stepsOf('short')), null]],
    ]),
  ),
  'a long key from a merged start': [mergedKey('id'), mergedKey('long'), /"more" now takes "long"/],
  'a field without a schema that is used as another type': [
    setting('=o.a * 2'),
    setting('=upper case(o.a)'),
    /SENDER_BROKEN.*"a" was used as a number, and is now used as a string/,
  ],
  'such a field behind a copy and a call': [
    setting('=o.a * 2'),
    withSub(flow({ set: { b: '=o.a' } }, { flow: 'sub', input: { c: '=b' } }), {
      inputs: { c: 'Any' },
      steps: [{ set: { x: '=upper case(c)' } }],
    }),
    /"a" was used as a number/,
  ],
  'such a field as a condition': [setting('=o.a * 2'), flow(when('=o.a', note)), /now used as a boolean/],
  'such a variable of a start by id': [byId('=a * 2'), byId('=upper case(a)'), /"a" was used as a number/],
  'another use of the same type': [setting('=o.a * 2'), setting('=o.a + 1 > 5'), null],
  'a narrower use that the schema has ensured': [
    ...['=o.a + o.a', '=o.a * 2'].map((x) => typed(setting(x), object({ a: number }))),
    null,
  ],
  'a field of a reply that one branch sets to null': [
    flow(price),
    replying('={price: if o.a = 1 then 5 else null}'),
    /"price" may now be null/,
  ],
  'such a field from a variable': [
    flow(price),
    flow({ set: { x: '=if o.a = 1 then 5 else null' } }, { reply: '={price: x}' }),
    /"price" may now be null/,
  ],
  'such a variable with a default': [
    flow(price),
    flow({ set: { x: '=if o.a = 1 then 5 else null' } }, { reply: '={price: if x = null then 0 else x}' }),
    null,
  ],
  'a field that could be null before': [
    replying('={price: if o.a = 1 then 5 else null}'),
    replying('={price: if o.a = 2 then null else 6}'),
    null,
  ],
  'a new schema that its reply fits': [flow(price), checked('={price: 5}', object({ price: number })), null],
  'a new schema that its reply breaks': [
    flow(price),
    checked('={price: 5}', object({ price: number, tax: number })),
    /SENDER_BROKEN.*the reply's schema: "tax" is required/,
  ],
  'a new schema for a field of unknown type': [
    replying('={price: o.a}'),
    checked('={price: o.a}', object({ price: number })),
    /the reply's schema: "price"/,
  ],
  'a field that a reply and its schema gain together': [
    checked('={price: o.a}', object({ price: number }, { additionalProperties: false })),
    checked('={price: o.a, tax: 1}', object({ price: number, tax: number }, { additionalProperties: false })),
    null,
  ],
  'a value that leaves the schema of its reply': [
    ...['={price: 5}', '={price: 500}'].map((body) => checked(body, object({ price: { maximum: 9 } }))),
    /the reply's schema: "price"/,
  ],
  'a stricter schema of a reply': [
    ...[90, 9].map((maximum) => checked('={price: o.a}', object({ price: { maximum } }))),
    /the reply's schema: "price"/,
  ],
  'a further required field of a reply without a known type': [
    ...[{ price: number }, { price: number, tax: number }].map((fields) => checked('=o.a', object(fields))),
    /NOT_COMPARABLE.*the reply's schema/,
  ],
  "a further required field of a template's reply": [
    ...[{ price: number }, { price: number, tax: number }].map((fields) => checkedTemplate(object(fields))),
    /NOT_COMPARABLE.*the reply's schema/,
  ],
  "a wider schema of a template's reply": [
    ...[{ price: number }, { 'price?': number }].map((fields) => checkedTemplate(object(fields))),
    null,
  ],
  'a wider schema of a reply': [
    ...[9, 90].map((maximum) => checked('={price: o.a}', object({ price: { maximum } }))),
    null,
  ],
  'a start that takes no more requests': [
    asking(object({ a: number })),
    { ...plain, steps: [{ start: 'in', variable: 'o' }, note] },
    advice('no longer takes requests'),
  ],
  'a group that may no longer ask': [
    ...['staff', 'leads'].map((name) => asking(object({ a: number }), name)),
    advice('"staff" may no longer ask'),
  ],
  'a further group and a further optional field of a form': [
    asking(object({ a: number })),
    asking(object({ a: { ...number, title: 'Amount' }, 'b?': string }), ['staff', 'leads']),
    null,
  ],
  'a field that leaves a form': [
    ...[{ a: number, 'b?': string }, { a: number }].map((fields) => asking(object(fields))),
    advice('"b" is no longer in the form'),
  ],
  'a lower limit in a form': [
    ...[90, 9].map((maximum) => asking(object({ a: { ...number, maximum } }))),
    advice('maximum: 9'),
  ],
  'a newly required field of a drawn form': [
    drawn({}),
    drawn({ validate: { required: true } }),
    advice('"a" is now required'),
  ],
  'a form that no longer takes unknown fields': [
    ...[{ additionalProperties: true }, {}].map((more) => asking(object({ a: number }, more))),
    advice('no longer takes unknown fields'),
  ],
  'an optional object with a required field in a form': [
    ...[{}, { 'b?': object({ c: number }) }].map((more) => asking(object({ a: number, ...more }))),
    null,
  ],
  'a newly required field of a form': [
    ...[{}, { b: number }].map((more) => asking(object({ a: number, ...more }))),
    advice('"b" is required'),
  ],
  'a field that moves into a group with a condition': [
    drawn({}),
    grouped(group('a', { conditional: { hide: '=b = 1' } })),
    /other rules/,
  ],
  'a field that leaves a plain group': [grouped(group('a', { showOutline: true })), drawn({}), null],
  'a field of a drawn form that is no longer required': [
    drawn({ validate: { required: true } }),
    drawn({}),
    null,
  ],
  'another rule in a drawn form': [drawn({}), drawn({ validate: { max: 9 } }), /other rules/],
  'a label and an optional field in a drawn form': [
    drawn({}),
    drawn({ label: 'Amount' }, { key: 'b' }),
    null,
  ],
  'a renamed field of a reply': [flow(price), replying('={cost: 5}'), /SENDER_BROKEN.*"price" is gone/],
  'a retyped field': [
    flow(price),
    replying('={price: "5"}'),
    /"price" had the type number, and now has string/,
  ],
  'another value and a further field': [flow(price), replying('={tax: o.tax, price: 6.5}'), null],
  'a field without a known type': [
    flow(price),
    replying('={price: o.a}'),
    /NOT_COMPARABLE.*"price" cannot be/,
  ],
  'a field that one branch lacks': [
    flow(price),
    replying('=if o.a = 1 then {price: 1} else {}'),
    /"price" may now be missing/,
  ],
  'a field from an optional one': [
    ...[flow(price), replying('={price: o.a}')].map((each) =>
      typed(each, object({ id: number, 'a?': number })),
    ),
    /"price" may now be null/,
  ],
  'a further field of items': [
    replying('=for l in o.lines return {a: l.a}'),
    replying('=for l in o.lines return {a: l.a, b: 1}'),
    null,
  ],
  'a lost field of items': [replying('=[{a: 1}]'), replying('=[{b: 1}]'), /"\*.a" is gone/],
  'a further field of a variable': [
    ...['={a: o.a}', '={a: o.a, b: 1}'].map((x) => flow({ set: { x } }, { reply: '=x' })),
    null,
  ],
  'another source in a result': [
    fromResult({ a: '=o.a' }),
    fromResult({ a: '=o.b' }),
    /"a" cannot be compared/,
  ],
  'a further field of a result': [fromResult({ a: '=o.a' }), fromResult({ a: '=o.a', b: '=o.b' }), null],
  'a reply of a type that contains itself': [
    typed(replying('=o'), tree),
    typed(flow(note, { reply: '=o' }), tree),
    null,
  ],
  'a lost field in one of two replies': [
    either('={ok: true, price: 1}'),
    either('={ok: true}'),
    /"price" is gone/,
  ],
  'a further field in one of two replies': [either('={price: 1}'), either('={price: 1, tax: 1}'), null],
  'another reply to an awaited message': [
    flow(price, wait, { reply: '={a: 1}', id: 'b' }),
    flow(price, wait, { reply: '={b: 1}', id: 'b' }),
    /^\S+ Channel "more".*"a" is gone.*$/,
  ],
  'a reply that moves to a called flow': [
    flow(price),
    withSub(flow({ flow: 'sub' }), { steps: [price] }),
    null,
  ],
  'a first reply': [plain, flow(price), /now replies/],
  'a path without a reply': [
    flow(price),
    flow(when('=o.a = 1', { end: 'early' }), price),
    /ends without a reply/,
  ],
  'a wait before a reply': [flow(price), flow(pause, price), /202/],
  'a wait and an early end after a reply': [
    flow(price),
    flow(price, when('=o.a = 1', { end: 'early' }), pause),
    null,
  ],
  'a branch beside a reply': [
    flow(price),
    flow({ parallel: [{ steps: [price] }, { steps: [pause] }] }),
    null,
  ],
  'another reply after a join': [
    ...[price, { reply: '={}' }].map((last) =>
      flow({ parallel: [{ steps: [note] }, { steps: [pause] }] }, last),
    ),
    /"price" is gone/,
  ],
  'a deadline after a reply': [flow(price, pause), flow(inTime([price, pause], { end: 'late' })), null],
  'another reply of a handler': [
    flow(inTime([pause], price)),
    flow(inTime([pause], { reply: '={}' })),
    /"price" is gone/,
  ],
  'an undo step before a reply': [
    flow(note, price),
    flow({ ...note, compensate: [pause] }, price, { compensate: 'all' }),
    null,
  ],
  'a lost header': [replying('=1', { headers: { 'x-a': 'b' } }), replying('=1'), /header "x-a" is gone/],
  'another content type': [
    replying('="a"'),
    replying('="a"', { 'content-type': 'text/plain' }),
    /content type/,
  ],
  'another template': [rendered('a {{o.a}}'), rendered('b {{o.a}}'), /another template/],
  'another field in a template': [rendered('a {{o.a}}'), rendered('a {{o.b}}'), /another template/],
  'a field in a sum': [plain, setting('={total: o.a + 1}'), NEEDS_A],
  'a field that was needed before': [setting('=o.a * 2'), setting('=o.a + 1'), null],
  'a field that was only copied': [setting('=o.a'), setting('=o.a + 1'), NEEDS_A],
  'a copied field': [plain, setting('=o.a'), null],
  'a field with a default': [plain, setting('=(if o.a = null then 0 else o.a) + 1'), null],
  'a field that "and" guards': [plain, setting('=o.a != null and o.a > 1'), null],
  'a field that a step guards': [plain, flow(when('=o.a != null', { set: { x: '=o.a + 1' } })), null],
  'a field in a condition': [plain, flow(when('=o.a > 1', note)), NEEDS_A],
  'a field in a timer': [plain, flow({ wait: { timer: { after: '=o.a' } } }), NEEDS_A],
  'a field that a called flow needs': [plain, called({ n: 'number' }, { n: '=o.a' }), NEEDS_A],
  'a field of items': [
    setting('=for l in o.lines return l.a'),
    setting('=for l in o.lines return l.a + 1'),
    /"lines.\*.a"/,
  ],
  'a field of an awaited message': [flow(wait), flow(wait, { set: { x: '=m.a + 1' } }), NEEDS_A],
  'a field that becomes a concurrency key': [
    booking({}),
    booking({ 'concurrency-key': '=payload.who', 'max-concurrent-per-key': 1 }),
    /NOT_COMPARABLE.*may lack "a".*\n.*SENDERS_UNKNOWN.*"who" now gives/,
  ],
  'a required field': [typed(plain, tree), typed(setting('=o.a + 1'), tree), null],
  'an optional field': [
    ...[plain, setting('=o.a + 1')].map((each) => typed(each, object({ id: number, 'a?': number }))),
    NEEDS_A,
  ],
};

for (const [name, [before, after, expected]] of Object.entries(changes)) {
  test(`${name} ${expected === null ? 'is safe' : 'is reported'}`, () => {
    const findings = changeFindings(modelOf(before), modelOf(after));
    assert.match(findings.map(({ code, message }) => `${code} ${message}`).join('\n'), expected ?? /^$/);
    assert.deepEqual(changeFindings(modelOf(after), modelOf(after)), []);
  });
}
