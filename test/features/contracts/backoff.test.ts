import assert from 'node:assert/strict';
import { after, describe, it } from 'node:test';
import { BACKOFF_PRESETS, backoffMs } from '../../../definitions/model/backoff.ts';
import { assertPassed, closeDatabase, runAll } from '../../server/simulator/run.ts';
import { testDatabases } from '../../support/database.ts';
import { codeOf, stages } from './stage.ts';

const EXAMPLE = { 'max-attempts': 6, initial: 'PT10S', multiplier: 2, max: 'PT10M', jitter: 20 };
const EXACT = { ...EXAMPLE, jitter: 0 };

describe('the delays of a backoff', () => {
  after(closeDatabase);

  it('are capped before the jitter, and at 24 hours after it', () => {
    const { standard, aggressive, relaxed } = BACKOFF_PRESETS;
    const delays = (backoff, failures) => [0, 0.5, 1].map((random) => backoffMs(backoff, failures, random));
    assert.deepEqual(delays(standard, 1), [24_000, 30_000, 36_000]);
    assert.deepEqual(delays(standard, 2_000), [720_000, 900_000, 1_080_000]);
    assert.deepEqual(delays({ ...standard, maxMs: 86_400_000 }, 30), [69_120_000, 86_400_000, 86_400_000]);
    assert.deepEqual(
      [standard, aggressive, relaxed].map(({ maxAttempts, initialMs }) => [maxAttempts, initialMs]),
      [
        [5, 30_000],
        [8, 5_000],
        [3, 120_000],
      ],
    );
  });

  it('are 10, 20, 40, 80 and 160 seconds for six attempts, on the clock of a scenario', async () => {
    const texts = {
      'package.yaml': 'labels: { tenant: test, module: main, version: 1.0.0 }',
      'channels.yaml': JSON.stringify({
        channels: [{ name: 'mail', transport: 'pull', task: { backoff: EXAMPLE } }],
      }),
      'flows/p.yaml': 'steps: [{ call: mail, output: at }]',
    };
    const scenario = (failures, expect) => `
at: 2030-01-01T00:00:00Z
start: { process: p }
workers: { mail: [{ failure: down, times: ${failures} }, { result-expression: '=(now() - date and time("2030-01-01T00:00:00Z")) / duration("PT1S")' }] }
later: [{ after: P1D }]
expect: ${expect}`;
    const done = [10, 30, 70, 150, 310].map((at, index) => [
      `after-${index + 1}`,
      scenario(index + 1, `{ variables: { at: ${at} } }`),
    ]);
    const results = await runAll(texts, {
      ...Object.fromEntries(done),
      spent: scenario(6, '{ status: running }'),
    });
    assert.equal(results.size, 6);
    results.forEach(assertPassed);
  });
});

for (const target of testDatabases()) {
  describe(`failures under a backoff on ${target.name}`, () => {
    const deploy = stages(target);

    /** Reports a failure, and answers the delay that it got. Then makes the task due. */
    async function delayAfter(stage, more = {}) {
      const task = await stage.take();
      const { status, body } = await stage.call(task, 'failure', {
        errorMessage: 'no',
        completionId: 'f',
        ...more,
      });
      assert.equal(status, 200, JSON.stringify(body));
      const { visibleAt, isDelayed } = await stage.task(task);
      const delayMs = Date.parse(visibleAt) - Date.parse(body.receipt.acceptedAt);
      if (delayMs >= 10_000) assert.equal(isDelayed, true);
      const { knex } = stage.engine.engine.database;
      await knex('external_task').where({ id: task.id }).update({ visible_at: knex.fn.now() });
      assert.equal((await stage.task(task)).isDelayed, false);
      return delayMs;
    }

    it('takes retryAfter and retryTimeout as minimums, and does not count unlocks', async () => {
      const stage = await deploy({ a: { backoff: EXACT } });
      await stage.start();
      await stage.call(await stage.take(), 'unlock');
      const delays = [];
      for (const more of [
        { retryAfter: 'PT1S' },
        { retryAfter: 'P1D' },
        { retryTimeout: 'PT0S' },
        { retryTimeout: 'PT5M' },
      ])
        delays.push(await delayAfter(stage, more));
      assert.deepEqual(delays, [10_000, 86_400_000, 40_000, 300_000]);
    });

    it('takes retryAfter as a minimum on a channel without a backoff', async () => {
      const stage = await deploy({ a: { 'retry-timeout': 'PT30S' } });
      await stage.start();
      assert.deepEqual(
        [await delayAfter(stage, { retryAfter: 'PT2S' }), await delayAfter(stage, { retryAfter: 'PT2M' })],
        [30_000, 120_000],
      );
    });

    it('spreads the delays of tasks that fail together', async () => {
      const delays = [];
      const stage = await deploy({ a: { backoff: 'standard' } });
      for (let count = 0; count < 6; count += 1) await stage.start();
      for (let count = 0; count < 6; count += 1) delays.push(await delayAfter(stage));
      assert.ok(
        new Set(delays).size > 1 && delays.every((ms) => ms >= 24_000 && ms <= 36_000),
        String(delays),
      );
    });

    it('keeps the policy that a task was parked with, and goes on counting after a re-arm', async () => {
      const stage = await deploy({ a: { backoff: { ...EXACT, 'max-attempts': 2 } } });
      await stage.start();
      await stage.redeploy({ a: { backoff: 'relaxed', retries: 9 } }, [{ call: '$a' }], {}, '2');
      assert.equal(await delayAfter(stage), 10_000);
      const last = await stage.take();
      assert.equal(codeOf(await stage.fail(last)), '200 TERMINAL');
      const backoff = {
        maxAttempts: 2,
        initialDelay: 'PT10S',
        multiplier: 2,
        maxDelay: 'PT10M',
        jitterPercent: 0,
      };
      assert.deepEqual((await stage.task(last)).contract.backoff, backoff);
      await stage.admin(last, 'retries', { retries: 2 });
      assert.equal(await delayAfter(stage), 40_000);
      await stage.complete(await stage.take());
      await stage.start();
      assert.equal((await stage.take()).retries, 9);
    });

    it('refuses more retries and a retryAfter out of its range, and ends at once what is not retryable', async () => {
      const stage = await deploy({ a: { backoff: 'standard' } });
      const id = await stage.start();
      const task = await stage.take();
      const fail = (more) => stage.call(task, 'failure', { errorMessage: 'no', ...more });
      const wrong = [
        { retries: 5 },
        { retryAfter: 'PT0.999S' },
        { retryAfter: 'P1DT1S' },
        { retryable: false, retryAfter: 'PT1S' },
        { retryable: false, retries: 1 },
        { outcome: 'maybe' },
      ];
      for (const more of wrong)
        assert.equal(codeOf(await fail(more)), '400 EXTERNAL_TASK.REQUEST_INVALID', JSON.stringify(more));
      assert.equal(codeOf(await fail({ retryable: false })), '200 TERMINAL');
      assert.deepEqual(await stage.incidents(id), ['EXTERNAL_TASK.TERMINAL']);
    });
  });
}
