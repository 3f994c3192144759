/**
 * The versions of a shop's package. A version chooses one value of each trait, and a change gives one trait another value.
 *
 * An order starts by a message, waits for a review and a payment, and then calls a worker and a bank. A refund starts by its process id,
 * a recall by a signal, a hold is released at once, a quote gets a reply, a portal asks for leave, and a schedule adds reports.
 * `TENANT` and `BANK` stand for a run's tenant and bank.
 */
import { stringify } from 'yaml';
import { decisionModel, inputData, literal } from '../../support/decisions.ts';

const string = { type: 'string' };
const object = (properties, required, more) => ({ type: 'object', properties, required, ...more });
const named = (...names) => Object.fromEntries(names.map((name) => [name, name]));

/** The first value is the usual one. `safe` lists the changes that must have no finding, as `from > to` with `*` for any value. */
const trait = (values, ...safe) => ({ values, safe });
const harmless = (values) => trait(values, '* > *');

function schemaTrait(required, ...safe) {
  const fields = {
    ...Object.fromEntries(required.map((name) => [name, string])),
    amount: { type: 'number' },
    note: string,
  };
  const values = {
    plain: object(fields, required),
    described: object(fields, required.toReversed(), { description: 'A message.' }),
    'optional field': object({ ...fields, coupon: string }, required),
    'required note': object(fields, [...required, 'note']),
    'small amount': object({ ...fields, amount: { type: 'number', maximum: 100 } }, required),
    closed: object(fields, required, { additionalProperties: false }),
    conditional: object(fields, required, { if: { required: ['note'] }, else: { required: ['coupon'] } }),
    none: undefined,
  };
  return trait(values, 'plain > described', 'described > plain', 'plain > optional field', ...safe);
}

const HMAC = { kind: 'hmac', name: 'x-signature', encoding: 'hex', reference: 'env:SHOP_ONE' };

function inboundTraits(channel, schema) {
  const traits = {
    schema,
    name: trait({ usual: channel, other: `${channel}2` }),
    path: trait({
      own: `/channels/TENANT/${channel}`,
      moved: `/channels/TENANT/v2/${channel}`,
      default: undefined,
    }),
    auth: trait({
      none: undefined,
      bearer: { kind: 'bearer', reference: 'env:SHOP_ONE' },
      'other secret': { kind: 'bearer', reference: 'env:SHOP_TWO' },
      key: { kind: 'api-key', name: 'x-key', reference: 'env:SHOP_ONE' },
      'other header': { kind: 'api-key', name: 'x-token', reference: 'env:SHOP_ONE' },
      hmac: HMAC,
      'hmac with a prefix': { ...HMAC, prefix: 'sha256=' },
      'hmac in base64': { ...HMAC, encoding: 'base64' },
      'secret in the body': { kind: 'body-secret', field: 'token', reference: 'env:SHOP_ONE' },
      'other field': { kind: 'body-secret', field: 'state', reference: 'env:SHOP_ONE' },
    }),
    handshake: trait(
      {
        none: undefined,
        get: { method: 'GET', echo: 'challenge' },
        post: { method: 'POST', echo: 'challenge' },
        'other parameter': { method: 'GET', echo: 'probe' },
      },
      'none > *',
    ),
    query: trait({ none: undefined, shop: ['shop'], both: ['shop', 'till'] }),
    codec: trait({ any: undefined, ...named('json', 'yaml', 'form') }),
    cap: trait({ none: undefined, high: 5000, low: 1000 }, '* > none', 'low > high'),
    events: trait(
      { default: undefined, ...named('auto', 'none', 'structured') },
      'default > auto',
      'auto > default',
    ),
    type: trait(
      {
        any: {},
        exact: { type: 'shop.sent' },
        other: { type: 'shop.posted' },
        pattern: { 'type-pattern': 'shop.*' },
      },
      '* > any',
      'exact > pattern',
    ),
    dedup: trait(
      {
        header: {},
        'own header': { 'idempotency-key-header': 'x-request' },
        field: { 'dedup-key': '=payload.eventId' },
        spaced: { 'dedup-key': '= payload.eventId ' },
        prefixed: { 'dedup-key': '="e" + payload.eventId' },
      },
      'field > spaced',
    ),
    validators: trait(
      {
        none: undefined,
        lenient: { limit: 9000 },
        strict: { limit: 100 },
        routing: { limit: 100, mode: 'route' },
        coded: { limit: 100, mode: { error: 'TOO_MUCH' } },
      },
      'strict > none',
    ),
    deadLetters: harmless({ no: undefined, yes: true }),
  };
  return Object.fromEntries(Object.entries(traits).map(([name, each]) => [`${channel}.${name}`, each]));
}

const WIDER = ['required note > plain', 'small amount > plain', 'closed > plain'];

export const TRAITS = {
  ...inboundTraits('orders', schemaTrait(['id', 'number', 'customer', 'eventId'], 'closed > plain')),
  ...inboundTraits('payments', schemaTrait(['reference', 'number', 'eventId'], ...WIDER)),
  buffer: trait({ hour: 'PT1H', day: 'P1D', none: undefined }, 'none > *', 'hour > day'),
  keyName: trait(named('orderId', 'orderNo')),
  keyValue: trait(
    {
      id: ['=order.id', '=payment.reference'],
      spaced: ['= order.id', '=(payment.reference)'],
      number: ['=order.number', '=payment.number'],
      prefixed: ['="o" + order.id', '="o" + payment.reference'],
      'other field of the order': ['=order.number', '=payment.reference'],
      'other field of the payment': ['=order.id', '=payment.number'],
    },
    'id > spaced',
  ),
  keyPlace: trait(named('start', 'both', 'wait')),
  uniqueness: trait(
    {
      unique: { unique: true },
      reject: { unique: true, 'on-conflict': 'reject' },
      correlate: { unique: true, 'on-conflict': 'correlate' },
      shared: {},
      multi: { multi: true },
    },
    'unique > reject',
    'reject > unique',
  ),
  secondKey: trait(named('none', 'last', 'first', 'unique', 'of an optional field', 'guarded')),
  startDedup: trait({ none: undefined, event: '=payload.eventId', number: '=payload.number' }),
  businessKey: trait({ none: undefined, id: '=order.id', number: '=order.number' }),
  paymentVariable: harmless(named('payment', 'paid')),
  waitPlace: trait(named('own flow', 'called flow')),
  orderProcess: trait(named('order', 'purchase')),
  refundProcess: trait(named('refund', 'repayment')),
  refundStart: trait({
    'by id': {},
    'by a signal': { inputs: undefined, steps: [{ start: { signal: 'returned' } }, { end: 'done' }] },
  }),
  refundInputs: trait(
    {
      price: { price: 'number' },
      optional: { price: 'number', reason: { type: 'string', optional: true } },
      required: { price: 'number', reason: 'string' },
      text: { price: 'string' },
      none: undefined,
    },
    'price > optional',
    'required > optional',
  ),
  refundCaller: trait(named('none', 'own flow'), 'none > own flow'),
  leaveForm: trait(
    {
      plain: object({ days: { type: 'number' }, note: string }, ['days']),
      'optional field': object({ days: { type: 'number' }, note: string, cover: string }, ['days']),
      'required note': object({ days: { type: 'number' }, note: string }, ['days', 'note']),
      'few days': object({ days: { type: 'number', maximum: 3 }, note: string }, ['days']),
      'no note': object({ days: { type: 'number' } }, ['days']),
      none: undefined,
    },
    'plain > optional field',
    'required note > plain',
    'few days > plain',
    'none > *',
  ),
  notices: harmless({ none: undefined, sent: 'notices' }),
  signal: trait(named('recall', 'withdrawal')),
  holdStep: trait(
    {
      none: { steps: [] },
      sets: { steps: [{ set: { isHeld: true } }] },
      waits: { steps: [{ 'user-task': 'Check' }] },
      'waits without a queue': { steps: [{ 'user-task': 'Check' }], queue: false },
    },
    'none > sets',
    'none > waits',
    'waits > none',
    'waits > sets',
  ),
  quoteAck: trait({ default: undefined, ...named('on-complete', 'on-persist') }, 'default > on-complete'),
  quoteFlow: trait(named('replies', 'silent', 'gone')),
  quoteBody: trait(
    {
      usual: '={price: 5, item: wish.item}',
      dearer: '={item: wish.item, price: 2 * 3}',
      longer: '={price: 5, item: wish.item, tax: 1}',
      shorter: '={item: wish.item}',
      renamed: '={cost: 5, item: wish.item}',
      retyped: '={price: "5", item: wish.item}',
      'other source': '={price: 5, item: wish.size}',
    },
    'usual > dearer',
    'usual > longer',
    'shorter > usual',
  ),
  quoteSchema: trait(
    { none: undefined, any: object({}, []), taxed: object({}, ['tax']) },
    '* > none',
    '* > any',
  ),
  quoteStep: trait(
    {
      none: [],
      copies: [{ set: { total: '=wish.count' } }],
      guards: [{ set: { total: '=if wish.count = null then 5 else wish.count * 5' } }],
      computes: [{ set: { total: '=wish.count * 5' } }],
      chooses: [{ choose: [{ when: '=wish.count > 9', steps: [{ set: { total: 0 } }] }] }],
      'ends early': [{ choose: [{ when: '=wish.count = null', steps: [{ end: 'ignored' }] }] }],
    },
    'none > copies',
    'none > guards',
    'computes > none',
    'computes > guards',
  ),
  reportInput: schemaTrait(['id'], ...WIDER),
  concurrencyKey: trait(
    { customer: '=payload.customer', spaced: '= payload.customer', prefixed: '="c" + payload.customer' },
    'customer > spaced',
  ),
  note: trait(named('optional', 'required', 'nested', 'nested in an optional object'), 'required > optional'),
  bankAddress: trait({ usual: 'BANK/TENANT', moved: 'BANK/TENANT/v2' }),
  bankRequest: trait({
    usual: { path: '/charges' },
    path: { path: '/debits' },
    method: { path: '/charges', method: 'PUT' },
    query: { path: '/charges', query: { mode: 'live' } },
    header: { path: '/charges', headers: { 'x-version': '2' } },
    body: { path: '/charges', body: '={charge: payload}' },
  }),
  bankAuth: trait({ none: undefined, bearer: { kind: 'bearer', reference: 'env:SHOP_ONE' } }),
  bankTimeout: harmless({ default: undefined, long: 'PT50S' }),
  lock: harmless(named('PT5M', 'PT9M')),
  check: harmless(named('none', 'first', 'inside the try', 'in a case', 'after the review', 'last')),
  deadline: harmless({ long: 'P3D', short: 'PT4H', computed: '=duration("PT9H")' }),
  assignment: harmless({
    clerks: { 'candidate-groups': 'clerks' },
    seniors: { 'candidate-groups': 'seniors' },
    users: { 'candidate-groups': 'clerks', 'candidate-users': 'maria' },
    assignee: { 'candidate-groups': 'clerks', assignee: 'maria' },
    excluded: { 'candidate-groups': 'clerks', 'excluded-users': 'tom' },
    due: { 'candidate-groups': 'clerks', due: 'P1D' },
  }),
  title: harmless(named('Order', 'Purchase')),
  newFlow: trait(named('none', 'own channel', 'own type', 'same type'), 'none > own channel'),
};

/** Every change of one trait. */
export const CHANGES = Object.entries(TRAITS).flatMap(([name, { values, safe }]) =>
  Object.keys(values).flatMap((from) =>
    Object.keys(values)
      .filter((to) => to !== from)
      .map((to) => ({
        name,
        from,
        to,
        title: `${name}: ${from} > ${to}`,
        isSafe: [from, '*'].some((one) => [to, '*'].some((other) => safe.includes(`${one} > ${other}`))),
      })),
  ),
);

/** @param choices the names of the values, for the traits that do not have their usual one */
export function versionOf(choices) {
  const entries = Object.entries(TRAITS).map(([name, { values }]) => [
    name,
    values[choices[name] ?? Object.keys(values)[0]],
  ]);
  return Object.fromEntries(entries);
}

export function bookingSchemaOf({ note }) {
  const field = { note: note === 'required' ? string : { type: ['string', 'null'] } };
  const own = note.startsWith('nested') ? { details: object(field, []) } : field;
  const required = { required: ['note'], nested: ['details'] }[note] ?? [];
  return object({ customer: string, ...own }, ['customer', ...required]);
}

function channelsOf(version) {
  const inbound = (channel) => {
    const of = (name) => version[`${channel}.${name}`];
    const isKeyNeeded = ['hmac', 'body-secret'].includes(of('auth')?.kind) && !of('dedup')['dedup-key'];
    return {
      name: of('name'),
      transport: 'http',
      'ack-mode': 'on-persist',
      bind: of('path') && `POST ${of('path')}`,
      auth: of('auth'),
      handshake: of('handshake'),
      query: of('query'),
      codec: of('codec'),
      schema: of('schema') && channel,
      'payload-cap-bytes': of('cap'),
      'cloudevents-mode': of('events'),
      'dead-letters': of('deadLetters'),
      ...(isKeyNeeded && { 'idempotency-key-header': 'Idempotency-Key' }),
      ...of('dedup'),
    };
  };
  const task = {
    input: 'urn:booking',
    'lock-duration': version.lock,
    'concurrency-key': version.concurrencyKey,
    'max-concurrent-per-key': 1,
  };
  return [
    inbound('orders'),
    { ...inbound('payments'), buffer: version.buffer },
    { name: 'quotes', transport: 'http', 'ack-mode': version.quoteAck },
    ...['holds', 'releases'].map((name) => ({ name, transport: 'http', 'ack-mode': 'on-persist' })),
    { name: 'book-TENANT', transport: 'pull', task },
    { name: 'report-TENANT', transport: 'pull', task: { input: version.reportInput && 'urn:report' } },
    {
      name: 'bank',
      transport: 'http',
      bind: version.bankAddress,
      request: version.bankRequest,
      auth: version.bankAuth,
      timeout: version.bankTimeout,
    },
    { name: 'notices', transport: 'http', bind: 'BANK/notices' },
    ...(version.newFlow === 'own channel' ? [{ name: 'gifts', transport: 'http' }] : []),
  ];
}

function receiversOf(version) {
  const { keyName, keyPlace, keyValue, uniqueness, secondKey, paymentVariable } = version;
  const [expression, message] = keyValue.map((text) => text.replace('payment', paymentVariable));
  const sourceOf = (channel) => ({
    ...version[`${channel}.type`],
    validators: version[`${channel}.validators`] && [`${channel}.dmn`],
    'on-validation': version[`${channel}.validators`]?.mode,
  });
  const own = keyPlace === 'wait' ? {} : { [keyName]: { expression, ...uniqueness } };
  const ofNote = {
    'of an optional field': '=order.note',
    guarded:
      '=if order.note != null and string length(string(order.note)) <= 512 then string(order.note) else null',
  }[secondKey];
  const second = ofNote
    ? { note: ofNote }
    : { customer: { expression: '=order.customer', unique: secondKey === 'unique' } };
  const keys = { none: own, first: { ...second, ...own } }[secondKey] ?? { ...own, ...second };
  const start = {
    start: version['orders.name'],
    id: 'ordered',
    variable: 'order',
    alias: Object.keys(keys).length > 0 ? keys : undefined,
    'dedup-key': version.startDedup,
    ...sourceOf('orders'),
  };
  const awaited = keyPlace === 'start' ? { expression: message } : { expression, message };
  const payment = {
    id: 'payment',
    variable: paymentVariable,
    alias: { [keyName]: { ...awaited, multi: uniqueness.multi } },
    ...sourceOf('payments'),
  };
  const channel = version['payments.name'];
  if (uniqueness['on-conflict'] !== 'correlate') return { start, wait: { wait: channel, ...payment } };
  const amendment = {
    channel: start.start,
    id: 'amendment',
    variable: 'order',
    ...sourceOf('orders'),
    steps: [{ end: 'amended' }],
  };
  return { start, wait: { wait: [{ channel, ...payment }, amendment], id: 'news' } };
}

function flowsOf(version) {
  const { start, wait } = receiversOf(version);
  const check = { set: { isChecked: true }, id: 'safety-check' };
  const at = (place, step = check) => (version.check === place ? [step] : []);
  const isCalled = version.waitPlace === 'called flow';
  const note = {
    optional: { note: '=order.note' },
    required: { note: '=if order.note = null then "none" else order.note' },
  }[version.note] ?? { details: '={note: order.note}' };
  const steps = [
    start,
    ...(version.businessKey ? [{ set: { businessKey: version.businessKey }, id: 'name-it' }] : []),
    ...at('first'),
    ...at('in a case', { choose: [{ when: '=order.id != ""', steps: [check] }], id: 'if-known' }),
    {
      try: [
        ...at('inside the try'),
        { 'user-task': 'Review', id: 'review', output: 'verdict', ...version.assignment },
      ],
      id: 'in-time',
      'on-timeout': [{ after: version.deadline, id: 'deadline', steps: [{ end: 'late' }] }],
    },
    ...at('after the review'),
    isCalled ? { flow: 'collect', id: 'collecting', input: { order: '=order' } } : wait,
    { call: 'book-TENANT', id: 'book', input: { customer: '=order.customer', ...note } },
    { call: 'bank', id: 'charge', input: { currency: 'EUR' } },
    ...at('last'),
  ];
  const done = { end: 'done' };
  const gift = {
    'own channel': { start: 'gifts' },
    'own type': { start: start.start, type: 'gift' },
    'same type': { start: start.start, type: 'shop.sent' },
  }[version.newFlow];
  return {
    [version.orderProcess]: { name: version.title, steps },
    [version.refundProcess]: { inputs: version.refundInputs, steps: [done], ...version.refundStart },
    recall: { steps: [{ start: { signal: version.signal } }, done] },
    hold: {
      steps: [
        { start: 'holds', variable: 'hold', alias: { hold: '=hold.id' } },
        ...version.holdStep.steps,
        {
          wait: 'releases',
          variable: 'release',
          alias: { hold: '=release.id' },
          queue: version.holdStep.queue,
        },
      ],
    },
    leave: {
      steps: [...(version.leaveForm ? [{ start: { form: 'leave', 'started-by': 'person' } }] : []), done],
    },
    ...quoteFlowOf(version),
    ...refundCallerOf(version),
    ...(gift && { gift: { steps: [gift, done] } }),
    ...(isCalled && { collect: { steps: [wait] } }),
  };
}

function quoteFlowOf({ quoteFlow, quoteBody, quoteSchema, quoteStep }) {
  const reply = quoteSchema ? { body: quoteBody, schema: 'urn:quote' } : quoteBody;
  const last = { replies: { reply }, silent: { end: 'done' } }[quoteFlow];
  return last && { quote: { steps: [{ start: 'quotes', variable: 'wish' }, ...quoteStep, last] } };
}

/** The package's own call changes with the inputs, which the applications' starts do not. */
function refundCallerOf({ refundCaller, refundProcess, refundInputs = {} }) {
  const input = Object.fromEntries(
    Object.entries(refundInputs).map(([name, type]) => [name, type === 'number' ? 5 : '="five"']),
  );
  return refundCaller === 'own flow' && { complaint: { steps: [{ flow: refundProcess, input }] } };
}

/** Returns the text of each file by its path. */
export function filesOf(version, { tenant, bankUrl, label }) {
  const textOf = (value) =>
    stringify(value, { aliasDuplicateObjects: false })
      .replaceAll('TENANT', tenant)
      .replaceAll('BANK', bankUrl);
  const files = {
    'package.yaml': textOf({
      labels: { tenant, module: 'shop', version: label },
      'on-incident': version.notices,
    }),
    'channels.yaml': textOf({ channels: channelsOf(version) }),
  };
  for (const [id, flow] of Object.entries(flowsOf(version))) files[`flows/${id}.yaml`] = textOf(flow);
  if (version.leaveForm) files['forms/leave.json'] = JSON.stringify(version.leaveForm);
  const schemas = {
    booking: bookingSchemaOf(version),
    report: version.reportInput,
    quote: version.quoteSchema,
  };
  for (const channel of ['orders', 'payments']) {
    schemas[channel] = version[`${channel}.schema`];
    const limit = version[`${channel}.validators`]?.limit;
    const rule = literal(channel, `if amount > ${limit} then "too much" else null`, { inputs: ['amount'] });
    if (limit) files[`rules/${channel}.dmn`] = decisionModel(inputData('amount') + rule, channel);
  }
  for (const [name, schema] of Object.entries(schemas))
    if (schema) files[`schemas/${name}/default.json`] = JSON.stringify(schema);
  return files;
}
