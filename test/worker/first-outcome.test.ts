/** Every method that changes something, in both clients, on a line that loses every other answer. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import { createInterface } from 'node:readline';
import { after, before, describe, it } from 'node:test';
import { Client } from '../../worker/index.ts';
import { hasPython, PYTHON_ENV, pythonFile } from '../python/python.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { eventually } from '../support/eventually.ts';
import { listen, passOn } from '../support/lines.ts';

const files = {
  'package.yaml': "labels: { tenant: default, module: shop, version: '1' }",
  'channels.yaml': `channels:
    - { name: plain, transport: http, bind: POST /plain, ack-mode: on-persist }
    - { name: keyed, transport: http, bind: POST /keyed, ack-mode: on-persist, dedup-key: payload.key }
    - { name: asked, transport: http, bind: POST /asked, ack-mode: on-complete }
    - { name: paid, transport: http, bind: POST /paid, ack-mode: on-persist, buffer: PT1H }`,
  'flows/plain.yaml': 'steps: [{ start: plain }]',
  'flows/keyed.yaml': 'steps: [{ start: keyed }]',
  'flows/asked.yaml': 'steps: [{ start: asked }, { reply: =1 }]',
  'flows/order.yaml': 'steps: [{ wait: paid, alias: { key: { expression: =key, message: =payload.key } } }]',
  'flows/review.yaml': 'steps: [{ id: approve, user-task: Approve }]',
};

const READING = /^(?:constructor|inTransaction|decide|follow|(?:get|list|find|reveal|waitFor)\w+)$/;
const YEARLY = { cron: '0 0 1 1 *', channel: 'yearly' };
const debounced = (key) => ({ delay: 'PT1H', debounce: { key } });
const three = (itemOf) => [0, 1, 2].map(itemOf);

/** A row has a method, its case, its arguments and options, and whether a second such call is a duplicate. */
const ADDING = [
  ['send', 'without a key', () => [['/plain', {}]], false],
  ['send', 'with a key', ({ own }) => [['/plain', {}], own], true],
  ['send', "under the channel's key", ({ key }) => [['/keyed', { key }]], true],
  ['send', 'for a reply', ({ own }) => [['/asked', {}], own], true],
  ['send', 'into the buffer', ({ key, own }) => [['/paid', { key }], own], true],
  ['sendAndWait', 'without a key', () => [['/asked', {}]], false],
  ['sendAndWait', 'with a key', ({ own }) => [['/asked', {}], own], true],
  ['sendMany', 'without keys', () => [['/plain', three(() => ({ body: {} }))]], false],
  [
    'sendMany',
    "under the channel's key",
    ({ key }) => [['/keyed', three((n) => ({ body: { key: key + n } }))]],
    true,
  ],
  ['start', 'without a key', () => [['review', {}]], false],
  ['start', 'with a key', ({ own }) => [['review', {}], own], true],
  ['sendSignal', 'without a key', () => [['go', null]], false],
  ['sendSignal', 'with a key', ({ own }) => [['go', null], own], true],
  ['createRun', 'without a key', () => [['run']], false],
  ['createRun', 'with a key', ({ own }) => [['run'], own], true],
  ['enqueue', 'without a key', () => [['mail', {}]], false],
  ['enqueue', 'with a key', ({ own }) => [['mail', {}], own], true],
  ['enqueue', 'debounced', ({ key }) => [['mail', {}], debounced(key)], false],
  ['enqueue', 'in a run', ({ runId }) => [['mail', {}], { runId }], true],
  ['enqueue', 'debounced in a run', ({ key, runId }) => [['mail', {}], { runId, ...debounced(key) }], false],
  ['enqueueMany', 'without keys', () => [['mail', three(() => ({ input: {} }))]], false],
  [
    'enqueueMany',
    'with keys',
    ({ key }) => [['mail', three((n) => ({ input: {}, idempotencyKey: key + n }))]],
    true,
  ],
];

const started = async (client) => (await client.start('review')).instanceId;

/** A row has a method, a function that prepares its arguments and options, and a field of the first outcome. */
const CHANGING = [
  ['cancelInstance', async (client) => [[await started(client)]], 'status', 'terminated'],
  [
    'completeUserTask',
    async (client) => [[(await client.listUserTasks({ instanceId: await started(client) })).userTasks[0].id]],
    'status',
    'completed',
  ],
  ['cancelJob', async (client) => [[await client.enqueue('mail', {})]], 'status', 'CANCELLED'],
  ['finishRun', async (client) => [[(await client.createRun('run')).id]], 'isFinished', true],
  ['setSchedule', async () => [[randomUUID()], YEARLY], 'cron', YEARLY.cron],
  [
    'deleteSchedule',
    async (client) => [[(await client.setSchedule(randomUUID(), YEARLY)).name]],
    'deleted',
    true,
  ],
];

function typeScriptClient(t, options) {
  const [client, warnings] = [new Client(options), []];
  t.mock.method(console, 'error', (line) => warnings.push(line));
  return { warnings, call: (method, given, more) => client[method](...given, more) };
}

function pythonClient(t, options) {
  const child = spawn('python3', [pythonFile('client_calls.py'), JSON.stringify(options)], {
    env: PYTHON_ENV,
  });
  const exited = new Promise((resolve) => child.once('close', resolve));
  t.after(() => child.stdin.end() && exited);
  const [results, warnings] = [createInterface(child.stdout)[Symbol.asyncIterator](), []];
  createInterface(child.stderr).on('line', (line) => warnings.push(line));
  const call = async (method, given, more = {}) => {
    child.stdin.write(`${JSON.stringify([method, given, more])}\n`);
    return JSON.parse((await results.next()).value ?? assert.fail(warnings.join('\n')));
  };
  return { warnings, call };
}

it('the tables have every method that changes something', () => {
  assert.deepEqual(
    new Set([...ADDING, ...CHANGING].map(([method]) => method)),
    new Set(Object.getOwnPropertyNames(Client.prototype).filter((name) => !READING.test(name))),
  );
});

for (const target of anyDatabase()) {
  describe(`a call whose answer was lost, on ${target.name}`, () => {
    let engine, direct;

    before(async () => {
      engine = await TestEngine.start({ database: await target.open() });
      await engine.deploy(files);
      direct = new Client({ baseUrl: engine.url });
    });
    after(() => engine.stop());

    /** Loses every other answer, once `meanwhile` has resolved. */
    async function lossy(t, meanwhile = async () => {}) {
      let count = 0;
      const isLost = async () => (count += 1) % 2 === 1 && meanwhile().then(() => true);
      const server = createServer((request, response) =>
        passOn(request, response, new URL(engine.url).port, request.url, isLost),
      );
      return { baseUrl: `http://127.0.0.1:${await listen(t, server)}` };
    }

    for (const [name, clientOf] of [
      ['TypeScript', typeScriptClient],
      ...(hasPython ? [['Python', pythonClient]] : []),
    ]) {
      it(`${name} reports the first outcome, and a real duplicate as one`, async (t) => {
        const { call } = clientOf(t, await lossy(t));
        for (const [method, what, argumentsOf, isSecondDuplicate] of ADDING) {
          const [key, run] = [randomUUID(), await direct.createRun('run')];
          const given = argumentsOf({ key, own: { idempotencyKey: key }, runId: run.id });
          const [first, second] = [await call(method, ...given), await call(method, ...given)];
          const marks = (result) => [...new Set([result].flat().map(({ duplicate }) => duplicate))];
          // Python's `start` and `create_run` return only an id.
          if (typeof first === 'string')
            assert.equal(first === second, isSecondDuplicate, `${method} ${what}`);
          else
            assert.deepEqual(
              [marks(first), marks(second)],
              [[false], [isSecondDuplicate]],
              `${method} ${what}`,
            );
        }
        for (const [method, prepare, field, expected] of CHANGING) {
          const result = await call(method, ...(await prepare(direct)));
          assert.equal(result[field] ?? result, expected, method);
        }
      });

      it(`${name} reports exactly one of the equal items of a list as new`, async (t) => {
        const { call } = clientOf(t, await lossy(t));
        const idempotencyKey = randomUUID();
        for (const [method, place, item] of [
          ['sendMany', '/plain', { body: {} }],
          ['enqueueMany', 'mail', { input: {} }],
        ]) {
          const results = await call(method, [place, three(() => ({ ...item, idempotencyKey }))]);
          assert.equal(results.filter(({ duplicate }) => !duplicate).length, 1, method);
        }
      });
    }

    it('a message that has left the buffer before its repeat is no duplicate', async (t) => {
      const key = randomUUID();
      const deliver = async () => direct.waitForInstance((await direct.start('order', { key })).instanceId);
      const sent = await new Client(await lossy(t, deliver)).send('/paid', { key }, { idempotencyKey: key });
      assert.deepEqual([sent.duplicate, typeof sent.instanceId], [false, 'string']);
    });

    it('an id that is no UUID is refused', async () => {
      const { body } = await engine.call('POST', '/plain', {}, { 'sutra-submission-id': '1' });
      assert.match(body.detail, /Sutra-Submission-Id must be a UUID/);
    });
  });
}
