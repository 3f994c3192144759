/** What an operator finds on a task whose handler or registered function has failed. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { NonRetryableError, RetryableError, Worker } from '../../worker/index.ts';
import { Stage } from '../features/contracts/stage.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { eventually } from '../support/eventually.ts';

const raise = (value) => () => Promise.reject(value as Error);
const wrapped = (cause, more = {}) => raise(new RetryableError('outer', { cause, ...more }));
const circle = new Error('round');
circle.cause = circle;
const endless = () => Object.defineProperty(new Error('again'), 'cause', { get: endless });
const unreadable = Object.defineProperty({}, 'message', { get: () => assert.fail() });

/** Each row has a handler, the message that a flow reads, and the details. */
const FAILURES = {
  'a cause': [
    wrapped(Object.assign(new Error('full'), { code: 'E_BOX', request: 'PRIVATE' })),
    'outer',
    /Caused by: Error[^]*E_BOX/,
  ],
  'an object': [
    raise({ message: 'locked', code: 7, body: 'PRIVATE', stack: 'PRIVATE' }),
    '[object Object]',
    /^Object \[7]: locked$/,
  ],
  'an AggregateError': [
    raise(new AggregateError([new Error('east', { cause: 'deep' }), 'west'], 'all')),
    'all',
    /east[^]*west[^]*deep/,
  ],
  'a timeout': [
    () => sleep(60_000, null, { signal: AbortSignal.timeout(1) }),
    'The operation was aborted',
    /TimeoutError/,
  ],
  'a circle': [wrapped(circle), 'outer', /round/],
  'endless causes': [wrapped(endless()), 'outer', /left out$/],
  'an unreadable cause': [wrapped(unreadable), 'outer', /cannot be read$/],
  'a huge cause': [wrapped(new Error('x '.repeat(200_000))), 'outer', /characters were cut]$/],
  'a credential': [wrapped(new Error('postgres://ada:PRIVATE@db/shop')), 'outer', /db\/shop/],
  'explicit details': [wrapped(new Error('PRIVATE'), { details: 'mine' }), 'outer', /^mine$/],
};
const fail = (body) => FAILURES[body.name][0](body);
const flow = (call) => `steps: [{ call: '${call}', input: { name: =name } }]`;

for (const target of anyDatabase()) {
  describe(`the causes of failures, on ${target.name}`, () => {
    let engine;
    before(async () => {
      const env = { SUTRA_EXTERNAL_TASK_RETRIES: '1' };
      engine = await TestEngine.start({
        database: await target.open(),
        env,
        registered: { fail },
      });
      await engine.deploy({
        'package.yaml': "labels: { tenant: acme, module: shop, version: '1' }",
        'channels.yaml': 'channels: [{ name: work, transport: pull }]',
        'flows/pulled.yaml': flow('work'),
        'flows/registered.yaml': flow('registered:fail'),
      });
    });
    after(() => engine.stop());

    async function work(test, options = {}) {
      const worker = new Worker({
        baseUrl: engine.url,
        transport: 'stream',
        logFailures: false,
        channels: { work: ({ body }) => fail(body) },
        ...options,
      });
      test.after(() => worker.stop());
      await worker.start();
      return worker;
    }

    async function failedTask(process, name) {
      const { body } = await engine.post(`/sutra/processes/${process}/start`, {
        variables: { name },
      });
      const { id } = await eventually(async () =>
        (await engine.get(`/sutra/external-tasks?instanceId=${body.instanceId}`)).body.tasks.find(
          ({ lastError }) => lastError,
        ),
      );
      return (await engine.get(`/sutra/external-tasks/${id}`)).body;
    }

    for (const [name, [, message, details]] of Object.entries(FAILURES)) {
      it(`keeps the message of a failure with ${name}, and shows its reason`, async (test) => {
        await work(test);
        for (const process of ['pulled', 'registered']) {
          const { lastError, lastErrorDetails } = await failedTask(process, name);
          assert.equal(lastError, message);
          assert.match(lastErrorDetails, details);
          assert.doesNotMatch(lastErrorDetails, /PRIVATE/);
        }
      });
    }

    it('withholds causes together with stacks', async (test) => {
      await work(test, { sendStacks: false });
      for (const name of ['a cause', 'an object', 'an AggregateError'])
        assert.equal((await failedTask('pulled', name)).lastErrorDetails, null);
    });

    it('shows the error that classify has replaced', async (test) => {
      await work(test, { classify: () => new NonRetryableError('hopeless') });
      assert.match((await failedTask('pulled', 'an object')).lastErrorDetails, /hopeless[^]*locked/);
    });

    it('logs an ignored option once, with the right name', async (test) => {
      const lines = [];
      const channels = { work: wrapped(null, { retryAfterMs: 5 }) };
      const worker = await work(test, { channels, log: (line) => lines.push(line) });
      await failedTask('pulled', 'first');
      await failedTask('pulled', 'second');
      await worker.ready({ timeoutMs: 5 });
      worker.on('error', () => {});
      assert.match(
        lines.join('\n'),
        /^.*"retryAfterMs"; use retryAfter, which takes seconds.*\n.*use timeout.*\n.*no event "error".*failed.*$/,
      );
    });

    it('tells a timeout from a lost lock', async () => {
      const stage = await Stage.deploy(engine, { a: { timeout: 'PT0.05S' }, b: { timeout: 'PT1H' } }, [
        { parallel: [[{ call: '$a' }], [{ call: '$b' }]] },
      ]);
      await stage.start();
      const [late, lost] = [await stage.take('a'), await stage.take('b')];
      await Promise.all([stage.lost(late), stage.lose(lost)]);
      assert.equal(
        (await stage.task(late)).lastError,
        'the attempt reached its timeout of PT0.05S without an outcome',
      );
      assert.equal((await stage.task(lost)).lastError, 'its lock ran out without an outcome');
    });
  });
}
