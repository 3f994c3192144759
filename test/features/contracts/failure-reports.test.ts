/** What a handler asks for when it fails reaches the engine, from each kind of worker. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, before, describe, it } from 'node:test';
import { NonRetryableError, RetryableError, Worker } from '../../../worker/index.ts';
import { hasPython, PYTHON_ENV, pythonFile } from '../../python/python.ts';
import { anyDatabase } from '../../support/database.ts';
import { sutraCommand } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const HOUR = 3_600;
const inAnHour = () => new Date(Date.now() + HOUR * 1_000);

function fail({ asked: { isWrong, atMs, retryAfter, retries, code } }) {
  if (isWrong) throw new NonRetryableError('no');
  const delay = atMs === undefined ? retryAfter : new Date(atMs);
  throw new RetryableError('no', { retryAfter: delay, retries, code, outcome: 'failed' });
}

const COMMAND = `body=$(cat); case $body in *isWrong*) exit 65;; *retryAfter*) echo "$body" | sed 's/^{"asked"://; s/}$//' >&3;; esac; exit 1`;

/** Each row has what the handler asks for, the seconds that the task then waits, and the note in its error. */
const delays = [
  ['a duration', () => ({ retryAfter: 'PT1H' }), HOUR],
  ['a duration with parts of a millisecond', () => ({ retryAfter: 'PT3600.00051S' }), HOUR],
  ['seconds', () => ({ retryAfter: HOUR }), HOUR],
  ['seconds in a header', () => ({ retryAfter: ' 3600' }), HOUR],
  ['a time in a header', () => ({ retryAfter: inAnHour().toUTCString() }), HOUR],
  ['more than the ceiling', () => ({ retryAfter: 'P2D' }), 24 * HOUR, /over the engine's limit.* P1D/],
  ['a month', () => ({ retryAfter: 'P1M' }), 24 * HOUR, /over the engine's limit/],
  ['more seconds than a duration holds', () => ({ retryAfter: 1e20 }), 24 * HOUR, /over the engine's limit/],
];
const withOtherFields = [
  ['a date', () => ({ atMs: inAnHour().getTime() }), HOUR],
  ['too many retries', () => ({ retryAfter: 'PT1H', retries: 3 }), HOUR, /retries 3 is over/],
  ['a blank code', () => ({ retryAfter: 'PT1H', code: ' ' }), HOUR, /refused the code/],
  [
    'three refused fields',
    () => ({ retryAfter: 'P2D', retries: 9, code: ' ' }),
    24 * HOUR,
    /over the engine's limit.* P1D/,
  ],
  ['text that is no delay', () => ({ retryAfter: 'soon 1' }), 600, /retry(_after|Timeout) of this failure/],
];

for (const target of anyDatabase()) {
  describe(`a failure on ${target.name}`, () => {
    let engine;
    const stops = [];

    function startProgram(command, args, env) {
      const child = spawn(command, args, { env, stdio: 'ignore' });
      const exited = once(child, 'exit');
      stops.push(() => (child.kill('SIGKILL'), exited));
    }

    const workers = {
      typescript: async () => {
        const channels = { typescript: ({ body }) => fail(body) };
        const worker = new Worker({ transport: 'poll', baseUrl: engine.url, channels, log: () => {} });
        stops.push(() => worker.stop());
        await worker.start();
      },
      'registered:fail': () => {},
      command: () =>
        startProgram(
          process.execPath,
          [...sutraCommand, 'work', 'command', '--url', engine.url, '--exec', COMMAND],
          {
            PATH: process.env.PATH,
          },
        ),
      ...(hasPython && {
        python: () =>
          startProgram('python3', [pythonFile('failing_worker.py'), engine.url, 'python'], PYTHON_ENV),
      }),
    };
    const names = Object.keys(workers);
    const nameOf = (channel) => channel.replace(':', '-');

    before(async () => {
      engine = await TestEngine.start({ database: await target.open(), registered: { fail } });
      const retry = { attempts: 3, delay: 'PT10M', jitter: 0 };
      const flowOf = (call, more = {}) =>
        JSON.stringify({ steps: [{ call, input: { asked: '=asked' }, ...more }] });
      await engine.deploy({
        'package.yaml': "labels: { tenant: default, module: default, version: '1' }",
        'channels.yaml': JSON.stringify({
          channels: names.map((name) => ({
            name,
            transport: 'pull',
            task: { service: nameOf(name), retry },
          })),
          services: Object.fromEntries(
            names.map((name) => [nameOf(name), { circuit: { failures: 20, 'open-for': 'PT1H' } }]),
          ),
        }),
        ...Object.fromEntries(names.map((name) => [`flows/${nameOf(name)}.yaml`, flowOf(name)])),
        'flows/repeated.yaml': flowOf('registered:fail', { retry: { 'max-attempts': 2 } }),
      });
      for (const start of Object.values(workers)) await start();
    });
    after(async () => {
      await Promise.all(stops.map((stop) => stop()));
      await engine.stop();
    });

    async function start(process, asked) {
      const { body } = await engine.post(`/sutra/processes/${process}/start`, { variables: { asked } });
      assert.ok(body.instanceId, JSON.stringify(body));
      return body.instanceId;
    }

    async function failedTask(channel, asked) {
      const instanceId = await start(nameOf(channel), asked);
      const { knex } = engine.engine.database;
      const seconds = knex.raw('extract(epoch FROM visible_at - now())::float8 AS seconds');
      const row = await eventually(() =>
        knex('external_task')
          .where('instance_id', instanceId)
          .whereNotNull('last_error')
          .first('id', seconds),
      );
      return { instanceId, ...row, ...(await engine.get(`/sutra/external-tasks/${row.id}`)).body };
    }

    for (const channel of names) {
      for (const [what, asked, seconds, note] of channel === 'command'
        ? delays
        : [...delays, ...withOtherFields]) {
        it(`waits as ${channel} asks with ${what}`, async () => {
          const task = await failedTask(channel, asked());
          assert.ok(Math.abs(task.seconds - seconds) < 120, `it waits ${task.seconds} s`);
          assert.equal(task.retries, 2);
          if (note === undefined) assert.doesNotMatch(task.lastError, /\(/);
          else assert.match(task.lastError, note);
          if (channel === 'command') return;
          const { attempts } = (await engine.get(`/sutra/instances/${task.instanceId}/attempts`)).body;
          assert.equal(attempts[0].outcome, 'failed');
        });
      }

      it(`does not open a circuit if ${channel} says that the input is wrong`, async () => {
        const tasks = await Promise.all(
          Array.from({ length: 20 }, () => failedTask(channel, { isWrong: true })),
        );
        assert.ok(tasks.every(({ retries }) => retries === 0));
        await failedTask(channel, {});
        const { services } = (await engine.get('/sutra/services')).body;
        assert.equal(services.find(({ name }) => name === nameOf(channel)).status, 'open');
      });
    }

    it('delays the next attempt of a whole call as a registered function asks', async () => {
      const instanceId = await start('repeated', { retryAfter: HOUR });
      const { waits } = await engine.until(instanceId, (instance) => instance.waits[0]?.kind === 'timer');
      assert.ok(Date.parse(waits[0].dueAt) - Date.now() > (HOUR - 120) * 1_000);
    });
  });
}
