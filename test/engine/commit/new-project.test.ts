/** The package of `sutra create` takes one round trip for each commit, and answers as if its rows had been read. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import {
  FIVE_CALLS_PATH,
  ORDER_PATH,
  PLACE,
  projectOptions,
  PULL_CHANNEL,
} from '../../../bench/peers/project.ts';
import { MAX_ERROR_MS } from '../../../engine/commit/read/clock-estimate.ts';
import { confirmTime } from '../../../engine/store/instances/confirm.ts';
import { isWriteConflict } from '../../../engine/store/instances/writes.ts';
import { query } from '../../channels/pull/parked-tasks.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { projectFiles } from './new-project.ts';

const REQUEST = { id: 'R-1', amount: 120 };
const APPROVED = { approved: true };
const HOUR_MS = 3_600_000;

/** Counts the round trips of transactions that write turns or jobs. A statement that follows an answer begins a new one. */
function countRoundTrips(database) {
  const total = { count: 0 };
  const transact = database.transaction.bind(database);
  database.transaction = async (work, options) => {
    let [sent, answered, isCounted, isCommitSent] = [0, 0, false, false];
    const watched = (transaction) => {
      const [run, commit] = [transaction.run.bind(transaction), transaction.commitBehind.bind(transaction)];
      transaction.run = (statement, values) => {
        isCounted ||= /INSERT INTO (?:history|run_step|task_attempt)/.test(statement.text);
        const trip = (sent = answered + 1);
        return run(statement, values).finally(() => (answered = trip));
      };
      transaction.commitBehind = () => {
        if (!isCommitSent) sent = answered + 1;
        isCommitSent = true;
        commit();
      };
      return work(transaction);
    };
    return transact(watched, options).finally(() => (total.count += isCounted ? sent : 0));
  };
  return total;
}

it('the benchmark can read the SDK options of a new project', async () => {
  assert.deepEqual(
    [await projectOptions('client'), await projectOptions('worker')],
    [{}, { concurrency: 64 }],
  );
});

for (const target of postgresqlOnly()) {
  describe(`a new project on two encrypting replicas, on ${target.name}`, { timeout: 240_000 }, () => {
    let store, database, trips, engine, other;
    before(async () => {
      store = await target.create();
      database = await store.open();
      trips = countRoundTrips(database);
      engine = await TestEngine.start({ database, env: keysEnv('k1') });
      await engine.deploy(await projectFiles());
      other = await TestEngine.start({ database: await store.open(), env: keysEnv('k1') });
    });
    after(async () => {
      await Promise.all([engine.stop(), other.stop()]);
      await store.drop();
    });

    const take = () => engine.fetchTask(PULL_CHANNEL);
    const order = (path = ORDER_PATH) => engine.post(path, REQUEST).then(take);
    const job = () =>
      engine.post('/sutra/jobs', { ...PLACE, channel: PULL_CHANNEL, input: REQUEST }).then(take);
    const databaseMs = async () => (await query(database, 'SELECT now()', []))[0].now.getTime();

    async function complete(task, result, replica = engine) {
      const { status, body } = await replica.complete(task, result, { completionId: 'first' });
      assert.equal(status, 200, JSON.stringify(body));
      return body;
    }

    /** An engine reads for a while after its start and after a wrong guess, so the work is repeated until it has stopped. */
    async function inRoundTrips(expected, work) {
      let result;
      const isReached = async () => {
        trips.count = 0;
        result = await work();
        return trips.count === expected;
      };
      await eventually(isReached, () => `it took ${trips.count} round trips`);
      return result;
    }

    for (const [what, begin, result, count] of [
      ['an order', order, APPROVED, 2],
      ['a job', job, APPROVED, 3],
      ['a job without a result', job, undefined, 3],
    ] as const) {
      it(`commits ${what} in ${count} round trips, and the other replica repeats its receipt`, async () => {
        const { task, first } = await inRoundTrips(count, async () => {
          const begun = await begin();
          return { task: begun, first: await complete(begun, result) };
        });
        assert.ok(Date.parse(first.receipt.acceptedAt) >= Date.parse(task.createdAt));
        assert.deepEqual(await complete(task, result, other), first);
      });
    }

    it('commits five calls in 6 round trips', async () => {
      const instanceId = await inRoundTrips(6, async () => {
        const first = await order(FIVE_CALLS_PATH);
        await complete(first, APPROVED);
        for (let call = 2; call <= 5; call += 1) await complete(await take(), APPROVED);
        return first.instanceId;
      });
      assert.equal((await engine.instance(instanceId)).status, 'completed');
    });

    it("begins a timeout by the database's clock, if the replica's is two minutes off", async (t) => {
      const now = Date.now.bind(Date);
      t.mock.method(Date, 'now', () => now() - 120_000);
      await inRoundTrips(2, async () => {
        const [fromMs, task] = [await databaseMs(), await order()];
        const toMs = Date.parse(task.createdAt);
        const startMs = Date.parse(task.deadline) - HOUR_MS;
        assert.ok(fromMs - MAX_ERROR_MS <= startMs && startMs <= toMs, `${fromMs} <= ${startMs} <= ${toMs}`);
        await complete(task, APPROVED);
      });
    });

    it("refuses an estimate after the database's clock was set", async () => {
      for (const offMs of [-120_000, 120_000])
        await assert.rejects(confirmTime(database, (await databaseMs()) + offMs), isWriteConflict);
    });

    const cancel = (task) =>
      other.post(`/sutra/${task.deadline ? 'instances' : 'runs'}/${task.instanceId}/cancel`, {});
    for (const [kind, begin] of Object.entries({ order, job })) {
      for (const [what, meanwhile, result] of [
        ['a result that breaks the schema', () => {}, { approved: 'yes' }],
        ['a result after a cancel', cancel, APPROVED],
        ['a second result', (task) => complete(task, { approved: false }, other), APPROVED],
      ] as const) {
        it(`answers ${what} for a remembered ${kind} as the replica does that reads it`, async () => {
          await inRoundTrips(2, async () => complete(await order(), APPROVED));
          const seen = [];
          for (const replica of [engine, other]) {
            const task = await begin();
            await meanwhile(task);
            const { status, body } = await replica.complete(task, result);
            const attempts = await database.knex('task_attempt').where({ task_id: task.id }).pluck('status');
            seen.push({ status, code: body.code, receipt: body.receipt?.status, attempts });
            await cancel(task);
          }
          assert.deepEqual(seen[0], seen[1]);
          assert.notEqual(seen[0].receipt, 'completed');
        });
      }
    }
  });
}
