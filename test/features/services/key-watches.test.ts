/** Beside many concurrency keys at their limit, a claim finds what the walk over all keys finds, and costs about what it hands out. */
import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import fc from 'fast-check';
import { KeyedClaims } from '../../../channels/pull/dispatch/keyed-claims.ts';
import { fetchAndLock } from '../../../engine/store/tasks/fetch.ts';
import { debitKeys } from '../../../engine/store/tasks/key-limits.ts';
import {
  KEY_WATCH_RETENTION_MS,
  purgeKeyWatches,
  purgeWatchedKeys,
} from '../../../engine/store/tasks/key-watches.ts';
import { Meter } from '../../engine/store/aged/meter.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { connect } from '../send/shop.ts';

const ONE = { scope: 's', maxConcurrent: 1, perMinute: null };
const LATER = `now() + interval '1 hour'`;
const LOCKED = `lock_owner = 'w', lock_token_hash = 't', locked_at = now()`;
const UNLOCKED = 'lock_owner = NULL, lock_token_hash = NULL, locked_at = NULL';

const insert = (key, count = 1, priority = '0') => `
INSERT INTO external_task (id, deployment_id, tenant, module, version, channel, process_id, instance_id, element_id,
  idempotency_key, headers, content_type, body, expects_answer, retries, policy, task_type, priority, visible_at)
SELECT gen_random_uuid(), 'd', 't', 'm', '1', 'c@1', 'p', lpad('', 32, '0')::uuid, ${key}, 'k', '{}', 'text/plain',
  '', true, 3, jsonb_build_object('fairnessKey', ${key}, 'contract', '{}'::jsonb), 'c', ${priority}, now()
FROM generate_series(1, ${count}) AS i`;

function requestOf(perKey, nextKey = '') {
  const pair = { channel: 'c@1', queue: 'c', wanted: 2, limit: { group: 'g', count: 128, nextKey, perKey } };
  return {
    pairs: ['d', 'e'].map((deploymentId) => ({ deploymentId, ...pair })),
    shares: [{ queue: 'c', group: 0, shareIndex: 0, shareCount: 1 }],
    slots: [1, 2].map((position) => ({
      group: 0,
      position,
      workerId: 'w',
      tokenHash: Buffer.from('t'),
      lockDurationMs: null,
    })),
    exceptIds: [],
    maxBodyBytes: 1e6,
    defaultLockDurationMs: 3_600_000,
  };
}

/** Each row has a limit, and what becomes of a key's first task. */
const REASONS = {
  'wait for a retry': [ONE, `UPDATE external_task SET visible_at = ${LATER}`],
  'are locked': [ONE, `UPDATE external_task SET ${LOCKED}, visible_at = ${LATER}`],
  'have used their rate': [{ scope: 's', maxConcurrent: 2, perMinute: 3 }, 'DELETE FROM external_task'],
};

const soon = `now() + interval '30 milliseconds'`;
const CHANGES = [
  `${UNLOCKED}, visible_at = created_at`,
  `${UNLOCKED}, visible_at = ${soon}`,
  `${UNLOCKED}, visible_at = ${LATER}`,
  `visible_at = now() - interval '220 milliseconds'`,
  `deadline = ${soon}`,
  'held = NOT held',
  'priority = 1 - priority',
  `deployment_id = 'e'`,
  `channel = CASE channel WHEN 'c@1' THEN 'c@2' ELSE 'c@1' END`,
];

const writes = fc
  .tuple(fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f'), fc.constantFrom('ASC', 'DESC'))
  .chain(([key, order]) => {
    const task = `id = (SELECT id FROM external_task WHERE element_id = '${key}' ORDER BY created_at ${order} LIMIT 1)`;
    return fc.oneof(
      fc.constant(insert(`'${key}'`)),
      fc.constant(`
      WITH aged AS (UPDATE task_key SET start_times = ARRAY(SELECT ${soon} - interval '1 minute' FROM unnest(start_times)) WHERE key = '${key}')
      DELETE FROM external_task WHERE ${task}`),
      fc.constantFrom(...CHANGES.map((change) => `UPDATE external_task SET ${change} WHERE ${task}`)),
    );
  });

for (const target of postgresqlOnly())
  describe('a watch of concurrency keys', () => {
    let store, database, meter;
    before(async () => {
      store = await target.create();
      database = await store.open();
      meter = new Meter(database);
      await meter.watch(['external_task', 'task_key', 'key_watch', 'watched_key']);
      await meter.sql(
        `INSERT INTO deployment (id, tenant, module, version, state) VALUES ('d', 't', 'm', '1', 'active')`,
      );
    });
    beforeEach(() => meter.sql('TRUNCATE external_task, task_key, key_watch, watched_key'));
    after(() => database.close().then(() => store.drop()));

    const keysOf = ({ tasks }) => tasks.map(({ elementId }) => elementId);
    const debit = (transaction, { tasks }, limit) =>
      debitKeys(
        transaction,
        tasks.map(({ id, elementId }) => ({ taskId: id, key: elementId, limit })),
      );
    const claim = (replica, limit = ONE) =>
      database.transaction((transaction) => replica.claim(transaction, requestOf(limit)));

    /** A vacuum may be held back by another test's transaction. */
    const dropDeadRows = (table) =>
      meter.sql(`DO $$ BEGIN
        CREATE TEMP TABLE live ON COMMIT DROP AS TABLE ${table};
        TRUNCATE ${table};
        INSERT INTO ${table} TABLE live;
      END $$`);

    async function block(count, change = REASONS['wait for a retry'][1], priority = '0') {
      await meter.sql(insert(`'k' || i`, count));
      await meter.sql(
        `INSERT INTO task_key SELECT 's', element_id, ARRAY[id], ARRAY[${LATER}], '{3}' FROM external_task`,
      );
      await meter.sql(change);
      await meter.sql(insert(`'k' || i`, count, priority));
    }

    for (const [reason, [limit, change]] of Object.entries(REASONS)) {
      it(`keeps the claims of two replicas cheap beside 2,000 keys that ${reason}`, async (t) => {
        await block(2_000, change);
        await dropDeadRows('external_task');
        const replicas = [new KeyedClaims(), new KeyedClaims()];
        const buffersOf = async (work) =>
          Object.values(await meter.measure(work)).reduce((sum, count) => sum + count);
        const walk = await buffersOf((transaction) => fetchAndLock(transaction, requestOf(limit)));
        for (const replica of [...replicas, ...replicas]) await claim(replica, limit);
        await dropDeadRows('watched_key');
        await meter.sql(insert(`'free'`));
        for (const replica of replicas) {
          const buffers = await buffersOf(async (transaction) =>
            assert.deepEqual(keysOf(await replica.claim(transaction, requestOf(limit))), ['free']),
          );
          t.diagnostic(`${buffers} buffers instead of ${walk}`);
          assert.ok(buffers < walk / 20, `${buffers} of ${walk}`);
        }
      });

      it(`W1: finds what the walk finds after any writes, beside keys that ${reason}`, async () => {
        await block(60, change);
        const replica = new KeyedClaims();
        await claim(replica, limit);
        let taskCount = 0;
        const rounds = fc.tuple(fc.array(writes, { maxLength: 8 }), fc.constantFrom('', 'c', 'e'));
        for (const [texts, nextKey] of fc.sample(rounds, { numRuns: 80, seed: reason.length })) {
          for (const text of texts) await meter.sql(text);
          await database.transaction(async (transaction) => {
            const request = requestOf(limit, nextKey);
            await transaction.run({ name: '', text: 'SAVEPOINT walk' }, []);
            const walked = await fetchAndLock(transaction, request);
            await transaction.run({ name: '', text: 'ROLLBACK TO walk' }, []);
            const watched = await replica.claim(transaction, request);
            const outcome = ({ tasks, nextKeys }) => [
              tasks.map(({ position, id }) => `${position} ${id}`).sort(),
              nextKeys,
            ];
            assert.deepEqual(outcome(watched), outcome(walked));
            assert.equal(watched.blockedKeyCounts.size, 0);
            await debit(transaction, watched, limit);
            taskCount += watched.tasks.length;
          });
        }
        assert.ok(taskCount > 15, String(taskCount));
      });
    }

    it('finds a key below more priorities than a claim visits one by one', async () => {
      await block(60, undefined, 'i');
      const replica = new KeyedClaims();
      await claim(replica);
      await meter.sql(`DELETE FROM external_task WHERE element_id IN ('k3', 'k58') AND priority = 0`);
      const result = await claim(replica);
      assert.deepEqual([keysOf(result).sort(), result.blockedKeyCounts.size], [['k3', 'k58'], 0]);
    });

    it('W2: misses no task whose transaction began before it', async (t) => {
      await block(60);
      const [replica, writer] = [new KeyedClaims(), await connect(store.url)];
      t.after(() => writer.end());
      await writer.query(`BEGIN; ${insert(`'late'`)}`);
      for (let round = 0; round < 3; round += 1) await claim(replica);
      await writer.query('COMMIT');
      assert.deepEqual(keysOf(await claim(replica)), ['late']);
    });

    it('W3: is not used before it has listed all tasks', async () => {
      await block(60);
      await meter.sql(insert(`'k1'`, 10_000));
      await meter.sql(insert(`'z' || i`, 6));
      const [replica, rounds] = [new KeyedClaims(), []];
      for (let round = 0; round < 3; round += 1) rounds.push(await claim(replica));
      assert.deepEqual(rounds.flatMap(keysOf).sort(), ['z1', 'z2', 'z3', 'z4', 'z5', 'z6']);
      assert.deepEqual(
        rounds.map(({ blockedKeyCounts }) => blockedKeyCounts.size),
        [1, 1, 0],
      );
    });

    it('W4: begins anew after it has lapsed, ends when few keys are left, and is purged', async () => {
      await block(60);
      const replica = new KeyedClaims();
      const claimTwice = async () => [...keysOf(await claim(replica)), ...keysOf(await claim(replica))];
      await claimTwice();
      await meter.sql(`UPDATE key_watch SET renewed_at = now() - interval '1 hour'`);
      await meter.sql(insert(`'unseen' || i`, 4));
      assert.equal((await claimTwice()).length, 4);
      await meter.sql(`DELETE FROM external_task WHERE element_id <> 'k1'`);
      await claim(replica);
      await meter.sql(`UPDATE key_watch SET renewed_at = now() - interval '2 minutes'`);
      await claimTwice();
      for (const purge of [purgeKeyWatches, purgeWatchedKeys])
        await purge(database, KEY_WATCH_RETENTION_MS, 1_000);
      assert.deepEqual(await meter.sql('SELECT FROM key_watch UNION ALL SELECT FROM watched_key'), []);
    });
  });
