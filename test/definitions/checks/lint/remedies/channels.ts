/** Applies the remedies for channels and aliases. A setting that only the engine's storage obeys is read from the model. */
import assert from 'node:assert/strict';
import { QUERY_HEADER } from '../../../../../base/http/channel-query.ts';
import { TurnBudget } from '../../../../../definitions/feel.ts';
import { checkedMessage } from '../../../../../engine/codec/checked-message.ts';
import { dedupKeyOf } from '../../../../../engine/codec/dedup.ts';
import { PACKAGE } from '../../../notations/flows/flow-package.ts';
import { calls, flow, IN, KEY, LATER, receive, remedy, start } from './remedy.ts';

const waiting = (later, steps = '', first = 'http') =>
  flow(`{ start: in, variable: o }, ${steps}{ wait: later${KEY} }, { call: a }`, {
    channels: [`{ name: in, transport: ${first} }`, `{ name: later, transport: ${later} }`],
  });
const deliver = (p) => receive(p).deliver('wait-later', { id: 'A' });

remedy('one that others reach', waiting('local'), ['local', 'http'], calls(deliver, 'a'));
remedy('send to it, or', waiting('local'), ['{ wait', '{ send: later }, { wait'], calls(deliver, 'later a'));
const calledFirst = waiting('pull', '{ call: later }, ');
remedy(
  'send the request with a send step',
  calledFirst,
  ['call: later', 'send: later'],
  calls(deliver, 'later a'),
);
remedy(
  'drop this wait',
  calledFirst,
  [`{ wait: later${KEY} },`, ''],
  calls((p) => receive(p).answer('call-later'), 'later a'),
);

for (const key of ['broadcast: true', 'max-concurrent-instances: 1']) {
  remedy(
    'starts on channel "later"; remove it',
    waiting(`http, ${key}`),
    [`, ${key}`, ''],
    calls(deliver, 'a'),
  );
}
const BUFFER = ', buffer: PT1H, dead-letters: true';
for (const edit of [
  [BUFFER, ''],
  [BUFFER, '', 'later, transport: http', `$&${BUFFER}`],
]) {
  remedy('buffer is never used; remove it', waiting('http', '', `http${BUFFER}`), edit, calls(deliver, 'a'));
}

const LOOPED = flow(
  `{ start: in, variable: o }, { repeat: { at-most: 2 }, steps: [{ wait: later${KEY} }, { call: a }] }`,
  {
    channels: ['{ name: in, transport: http }', `{ name: later, transport: http${BUFFER} }`],
  },
);
const queues = (expected) => (p) =>
  assert.equal(p.process.nodes.get('wait-later').triggers[0].source.queue, expected);
remedy('write queue: true', LOOPED, ['wait: later', '$&, queue: true'], queues(true));
remedy('or queue: false', LOOPED, ['wait: later', '$&, queue: false', BUFFER, ''], queues(false));

remedy(
  'add a handler for it',
  flow('{ call: a }', { channels: ['{ name: a, transport: pull, task: { errors: [DECLINED] } }'] }),
  ['{ call: a }', '{ try: [$&], on-error: { code: DECLINED, steps: [{ end: declined }] } }'],
  (p) => assert.equal(start(p).fail('call-a', 'DECLINED').status, 'completed'),
);

const SPARE = '{ name: spare, transport: pull }';
const spare = flow('{ call: a }', { channels: [SPARE] });
remedy('call it, or remove it', spare, [SPARE, ''], calls(start, 'a'));
remedy('send to it or call it', spare, ['{ call', '{ send: spare }, { call'], calls(start, 'spare a'));
remedy('send to it or call it', spare, ['call: a', 'call: spare'], calls(start, 'spare'));
remedy('receive from it', flow('{ call: a }', IN), ['{ call', '{ start: in }, { call'], calls(receive, 'a'));

// --- limits

const working = (options, task) =>
  flow(`{ call: a, ${options} }`, { channels: [`{ name: a, transport: pull, task: { ${task} } }`] });
const timeLeft = (p) => start(p).wait('timer', 'call-a').dueAtMs - p.nowMs;
for (const [key, task, waitOf] of [
  ['lock-duration', 'lock-duration: PT10M', ({ lockDurationMs }) => lockDurationMs],
  ['retry-timeout', 'retry-timeout: PT10M', ({ retryTimeoutMs }) => retryTimeoutMs],
  ['delay', 'retry: { attempts: 2, delay: PT10M }', ({ contract }) => contract.terms.backoff.initialMs],
]) {
  for (const edit of [
    ['PT5M', 'PT1H'],
    ['PT10M', 'PT1M'],
  ]) {
    remedy(`make timeout longer or ${key} shorter`, working('timeout: PT5M', task), edit, (p, { channels }) =>
      assert.ok(timeLeft(p) > waitOf(channels.get('a').task)),
    );
  }
}
remedy(
  'remove it and limit one attempt with a timeout on its channel',
  working('timeout: PT30S, retry: { attempts: 3, delay: PT1M }', ''),
  ['timeout: PT30S,', '', 'task: {', 'task: { timeout: PT30S'],
  (p) => assert.equal(start(p).sends[0].retry.maxAttempts, 3),
);
remedy(
  'give channel "a" a retry',
  working('timeout: PT1H, retry: { max-attempts: 2 }', ''),
  ['task: {', 'task: { retry: { attempts: 3 }'],
  (_, { channels }) => assert.equal(channels.get('a').task.contract.terms.backoff.maxAttempts, 3),
);

const operator = {
  defaultLockDurationMs: 1000,
  maxLockDurationMs: 1000,
  retries: 3,
  maxRetries: 3,
  retryTimeoutMs: 1000,
  maxRetryTimeoutMs: 1000,
  maxPayloadBytes: 1024,
};
remedy(
  'lower the one',
  waiting('http, payload-cap-bytes: 2048'),
  ['2048', '1024'],
  (_, { channels }) => assert.equal(channels.get('later').payloadCapBytes, 1024),
  { operator },
);
remedy(
  'have the other raised',
  waiting('http, payload-cap-bytes: 2048'),
  {},
  (_, { channels }) => assert.equal(channels.get('later').payloadCapBytes, 2048),
  { operator, afterwards: { operator: { ...operator, maxPayloadBytes: 2048 } } },
);
remedy(
  'the delays between attempts shorter',
  working('timeout: PT30S, retry: { attempts: 3, delay: PT1M }', ''),
  ['PT1M', 'PT1S'],
  (p) => assert.equal(start(p).sends[0].retry.initialMs, 1000),
);

// --- aliases

const startedOn = (channel) =>
  `{ start: ${channel}, alias: { id: { expression: =payload.id, unique: true } } }, { call: a }`;
remedy(
  'give one of them another name',
  flow(startedOn('in'), { ...LATER, 'flows/q.yaml': `steps: [${startedOn('later')}]` }),
  ['in, alias: { id', 'in, alias: { order'],
  (p) =>
    assert.deepEqual(
      receive(p).snapshot.aliases.map(({ name, value }) => [name, value]),
      [['order', 'A']],
    ),
);
remedy(
  'is unique and has the same value in every instance',
  flow(`{ start: in, variable: o }, { wait: later${KEY.replace('o.id', '1, unique: true')} }`, LATER),
  ['=1', '=o.id'],
  (p) => assert.equal(receive(p).snapshot.aliases[0].value, 'A'),
);

// --- channels.yaml

const outbound = (keys) =>
  flow('{ send: out }', { channels: [`{ name: out, transport: http, ${keys} }`], 'package.yaml': PACKAGE });
const BIND = "bind: 'https://shop.example/in'";
for (const reference of ['env:TOKEN', 'secret:TOKEN']) {
  remedy(
    'write env:NAME or secret:NAME',
    outbound(`${BIND}, auth: { scheme: apikey, apikey: { value: opensesame } }`),
    ['opensesame', reference],
    (_, { channels }) => assert.match(JSON.stringify(channels.get('out')), /TOKEN/),
  );
}
remedy(
  'list PART under environment',
  outbound(BIND.replace('/in', '/${PART:-in}')),
  { 'package.yaml': `${PACKAGE}environment: [PART]` },
  (_, { channels }) => assert.equal(channels.get('out').bind, 'https://shop.example/in'),
);
const DEDUP = ', dedup-key: payload.id';
const deduplicating = flow('{ start: in }, { call: a }', {
  channels: [...IN.channels, `{ name: a, transport: pull${DEDUP} }`],
});
remedy("its request's key; remove it", deduplicating, [DEDUP, ''], calls(receive, 'a'));
remedy(
  'move it to the channel on which messages come in',
  deduplicating,
  [DEDUP, '', 'http', `http${DEDUP}`],
  (_, { channels }) => assert.equal(channels.get('in').dedupKey.text, 'payload.id'),
);
remedy(
  'add it to `errors`',
  flow('{ try: [{ call: a }], on-error: { code: DECLINED, steps: [{ call: handle }] } }', {
    channels: ['{ name: a, transport: pull, task: { errors: [LATE] } }'],
  }),
  ['LATE', 'LATE, DECLINED'],
  calls((p) => start(p).fail('call-a', 'DECLINED'), 'a handle'),
  { accepted: 'SUTRA.LINT.ERROR_NOT_CAUGHT' },
);

const onceByDefault = flow('{ call: a }', {
  'channels.yaml':
    'defaults: { task: { effect: once } }\nchannels: [{ name: a, transport: pull, task: { lost-lock: spends } }]',
});
for (const [advice, options, effect] of [
  ['remove lost-lock', '', 'once'],
  ['its own effect', 'lost-lock: spends, effect: idempotent', 'idempotent'],
]) {
  remedy(advice, onceByDefault, ['lost-lock: spends', options], (_, { channels }) =>
    assert.equal(channels.get('a').task.contract.terms.effect, effect),
  );
}

const DRAFT_07 = 'http://json-schema.org/draft-07/schema';
const counting = (target) =>
  flow('{ start: in, variable: o }', {
    'package.yaml': PACKAGE,
    channels: ['{ name: in, transport: http, codec: xml, schema: order }'],
    'schemas/order/default.json': JSON.stringify({
      $schema: `${DRAFT_07}#`,
      type: 'object',
      properties: { count: { $ref: target } },
      definitions: { nonNegativeInteger: { type: 'integer' } },
    }),
  });
const readsCount = (_, model) => {
  const delivery = { headers: {}, contentType: null, body: Buffer.from('<count>2</count>') };
  assert.deepEqual(checkedMessage(model, model.channels.get('in'), delivery).payload, { count: 2 });
};
remedy(
  'copy its target into the package',
  counting(`${DRAFT_07}#/definitions/nonNegativeInteger`),
  [`${DRAFT_07}#/`, '#/'],
  readsCount,
);

remedy(
  'add it to query of the channel',
  flow('{ start: in }, { call: a, input: { shop: =event.query.shop } }', {
    channels: ['{ name: in, transport: http, query: [id] }'],
  }),
  ['[id]', '[id, shop]'],
  (p, model) => {
    const delivery = { headers: { [QUERY_HEADER]: 'shop=acme' }, contentType: null, body: Buffer.from('{}') };
    const message = checkedMessage(model, model.channels.get('in'), delivery);
    assert.deepEqual(p.start({ at: 'start', message }).sends.at(-1).body, { shop: 'acme' });
  },
);

const signed = flow('{ start: in }, { call: a }', {
  channels: ["{ name: in, transport: http, auth: { kind: body-secret, reference: 'env:A', field: state } }"],
});
remedy('add dedup-key', signed, ['http', `http${DEDUP}`], (_, { channels }) =>
  assert.equal(channels.get('in').dedupKey.text, 'payload.id'),
);
remedy(
  'write idempotency-key-header: Idempotency-Key',
  signed,
  ['http', 'http, idempotency-key-header: Idempotency-Key'],
  calls(receive, 'a'),
);

remedy(
  'To trust the header',
  flow('{ start: in }, { call: a }', {
    channels: ["{ name: in, transport: http, auth: { kind: github, reference: 'env:A' } }"],
  }),
  ['http', `http, dedup-key: '=get value(header, "x-github-delivery")'`],
  (_, { channels }) => {
    const message = { payload: {}, event: {}, headers: { 'x-github-delivery': 'd-1' } };
    assert.equal(dedupKeyOf(channels.get('in'), null, message, new TurnBudget(0)), 'd-1');
  },
);

remedy(
  'a flow that only notices start',
  flow('{ start: in }, { signal: alarm }', {
    'package.yaml': `${PACKAGE}\non-incident: in`,
    channels: ['{ name: in, transport: local }'],
    'flows/watch.yaml': 'steps: [{ wait: { signal: alarm } }, { call: a }]',
  }),
  { ...flow('{ start: in }, { call: a }'), 'flows/watch.yaml': null },
  calls(receive, 'a'),
);

const fallback = (more) =>
  flow(`{ try: [{ call: a }], on-timeout: { after: PT1M, ${more} steps: [{ call: b }] } }`, {
    channels: ['{ name: a, transport: pull }', '{ name: b, transport: pull }'],
  });
const declared = (name, effect) => [`name: ${name}, transport: pull`, `$&, task: { effect: ${effect} }`];
remedy(
  'add task: { effect: idempotent } to channel "a"',
  fallback(''),
  declared('a', 'idempotent'),
  calls(start, 'a'),
);
remedy(
  'add task: { effect: harmless } to channel "b"',
  fallback('continue: true,'),
  declared('b', 'harmless'),
  calls(start, 'a'),
);
