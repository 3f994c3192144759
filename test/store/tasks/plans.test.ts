/** Each hot statement of the external tasks uses the index that it names in full tables. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Database, Statement } from '../../../engine/store/driver/database.ts';
import {
  MIGRATE_OUTBOX_ROWS,
  MIGRATE_TASKS,
  MOVE_DELIVERY_INCIDENTS,
} from '../../../engine/store/instances/migrated-instances.ts';
import {
  DISCARD_TASK,
  RESOLVE_WITHDRAWN_INCIDENTS,
  WITHDRAW_DELIVERIES,
  WITHDRAW_INSTANCES,
} from '../../../engine/store/instances/withdrawals.ts';
import { FIND_LOCKED_TASKS } from '../../../engine/store/services/gates.ts';
import { ADJUST_TASK } from '../../../engine/store/tasks/adjust.ts';
import { END_ATTEMPTS } from '../../../engine/store/tasks/end-attempts.ts';
import {
  FETCH_AND_LOCK,
  FETCH_AND_LOCK_FAIRLY,
  FETCH_AND_LOCK_IN_FULL,
  FETCH_AND_LOCK_WITHIN_LIMITS,
  NEXT_VISIBLE_AT,
} from '../../../engine/store/tasks/fetch.ts';
import { EXTEND_LOCK, LOCK_TASK, NOTE_PROGRESS } from '../../../engine/store/tasks/lock.ts';
import { DUE_LOST_LOCKS, NEXT_LOCK_EXPIRY } from '../../../engine/store/tasks/lost-locks.ts';
import { FIND_RECEIPTS } from '../../../engine/store/tasks/receipts.ts';
import {
  GRACE_REJECTED_TASKS,
  HOLD_INSTANCES,
  LOCK_TASKS_FOR_COMPLETION,
  READ_TASKS,
} from '../../../engine/store/tasks/settle.ts';
import { PARK_TASKS, RELEASE_LOCKS } from '../../../engine/store/tasks/tasks.ts';
import { COUNT_OPEN_TASKS, COUNT_TERMINAL_TASKS } from '../../../engine/store/tasks/topics.ts';
import { testDatabases } from '../../support/database.ts';
import { planOf, seededRows } from '../plan-of.ts';

const COLUMNS = `id, deployment_id, tenant, module, version, channel, process_id, instance_id, element_id,
  idempotency_key, headers, content_type, body, expects_answer, retries, policy, priority, visible_at`;

const VALUES = `gen_random_uuid(), 'dep-' || i % 3, 'acme', 'scoring', '1', 'c' || i % 5, 'p', gen_random_uuid(), 'e',
  'k' || i, '{}', 'application/json', '\\x7b7d', true, 3, '{}', i % 4`;

const seedsOf = (rows: number): readonly string[] => [
  // Two thirds are locked or deferred, as in an engine under load.
  `INSERT INTO external_task (${COLUMNS}, task_type)
   SELECT ${VALUES}, now() + (i - ${rows / 3}) * interval '1 second', 'c' FROM generate_series(1, ${rows}) AS i`,
  `INSERT INTO outbox (${COLUMNS}, transport)
   SELECT ${VALUES}, now() + (i - ${rows / 2}) * interval '1 second', (ARRAY['http', 'local', 'pull'])[1 + i % 3]
   FROM generate_series(1, ${rows}) AS i`,
  `INSERT INTO receipt (task_id, generation, outcome, channel, instance_id)
   SELECT gen_random_uuid(), 1, 'completed', 'c', gen_random_uuid() FROM generate_series(1, ${rows / 5})`,
  `INSERT INTO task_attempt (task_id, generation, status, tenant, module, channel, instance_id, lock_owner, token_hash, ended_at)
   SELECT gen_random_uuid(), 1, 'lost', 't', 'm', 'c', gen_random_uuid(), 'w', '', now() FROM generate_series(1, ${rows / 20})`,
  `INSERT INTO policy_block (instance_id, reason) SELECT gen_random_uuid(), 'r' FROM generate_series(1, ${rows / 20})`,
  `INSERT INTO incident (id, kind, tenant, module, instance_id, code, message)
   SELECT gen_random_uuid(), 'task-terminal', 't', 'm', gen_random_uuid(), 'c', 'm' FROM generate_series(1, ${rows / 20})`,
  `INSERT INTO timer (instance_id, wait_id, element_id, due_at)
   SELECT gen_random_uuid(), 1, 'e', now() FROM generate_series(1, ${rows / 5})`,
  'ANALYZE external_task, outbox, receipt, task_attempt, policy_block, incident, timer',
];

const ID = 'gen_random_uuid()';
const IDS = `ARRAY[${ID}, ${ID}]`;
const ENDS = `(${IDS}${", '{NULL,NULL}'".repeat(36)})`;
const MIGRATED = `(${IDS}, '{a,b}', '{d,d}', '{1,1}', '{p,p}', '{e,e}', '{"{}","{}"}', '{f,t}')`;
const CLAIM_VALUES = `'{}', 1000000, 30000, '{c0,c1}', '{dep-0,dep-1}', '{5,5}', '{0,0}', '{1,2}', '{w,w}',
  '{"\\\\x01","\\\\x02"}', '{NULL,NULL}', '{0,1}', '{0,0}', '{0,1}'`;
const CLAIM = `(${CLAIM_VALUES})`;
const CLAIM_IN_FULL = `(${CLAIM_VALUES}, '{0,0}', '{1,1}', '{1000,NULL}', '{NULL,1}')`;

const LIMITED = `${CLAIM_IN_FULL.slice(0, -1)}, '{0,1}', '{3,NULL}'`;

/** Statement, its arguments as SQL, the indexes it names. */
const hot: readonly (readonly [Statement, string, readonly string[]])[] = [
  [PARK_TASKS, '(100)', ['outbox_due', 'outbox_pkey']],
  [FETCH_AND_LOCK, CLAIM, ['external_task_fetch', 'Tid Scan']],
  [FETCH_AND_LOCK_IN_FULL, CLAIM_IN_FULL, ['external_task_fetch', 'Tid Scan']],
  [FETCH_AND_LOCK_WITHIN_LIMITS, `${LIMITED})`, ['external_task_fetch']],
  [FETCH_AND_LOCK_FAIRLY, `${LIMITED}, '{k,""}')`, ['external_task_fetch', 'external_task_fair']],
  [FIND_LOCKED_TASKS, `('{c0,c1}', '{dep-0,dep-1}')`, ['external_task_fetch']],
  [EXTEND_LOCK, `(${ID}, 'w', '\\x01', 1000)`, ['external_task_pkey']],
  [NOTE_PROGRESS, `(${ID}, 'w', '\\x01', '1')`, ['external_task_pkey']],
  [LOCK_TASK, `(${ID}, 'w', '\\x01', 1000, NULL)`, ['external_task_pkey']],
  [ADJUST_TASK, `(${ID}, 0, 1, NULL)`, ['external_task_pkey']],
  [COUNT_OPEN_TASKS, `('{c0,c1}', '{dep-0,dep-1}', 100)`, ['external_task_fetch']],
  [COUNT_TERMINAL_TASKS, '(100)', ['external_task_terminal']],
  [NEXT_VISIBLE_AT, `('{c0,c1}', '{dep-0,dep-1}', '{0,1}')`, ['external_task_fetch']],
  [RELEASE_LOCKS, `(${IDS}, '{"\\\\x01","\\\\x02"}')`, ['external_task_pkey']],
  [END_ATTEMPTS, ENDS, ['external_task_pkey', 'incident_instance']],
  [READ_TASKS, `(${IDS})`, ['external_task_pkey']],
  [DISCARD_TASK, `(${ID})`, ['external_task_pkey']],
  [LOCK_TASKS_FOR_COMPLETION, `(${IDS}, ${IDS})`, ['external_task_pkey']],
  [FIND_RECEIPTS, `(${IDS})`, ['receipt_pkey', 'task_attempt_pkey', 'policy_block_pkey']],
  [DUE_LOST_LOCKS, '(200)', ['external_task_expiry']],
  [NEXT_LOCK_EXPIRY, '', ['external_task_expiry']],
  [GRACE_REJECTED_TASKS, `(${IDS}, 1000)`, ['external_task_pkey']],
  [WITHDRAW_DELIVERIES, `(${IDS}, '{a,b}', '{f,t}')`, ['outbox_instance', 'external_task_instance']],
  [WITHDRAW_INSTANCES, `(${IDS})`, ['outbox_instance', 'external_task_instance']],
  [RESOLVE_WITHDRAWN_INCIDENTS, `(${IDS}, ${IDS})`, ['incident_instance']],
  [HOLD_INSTANCES, `(${IDS}, true)`, ['external_task_instance', 'timer_pkey']],
  [MIGRATE_OUTBOX_ROWS, MIGRATED, ['outbox_instance']],
  [MIGRATE_TASKS, MIGRATED, ['external_task_instance']],
  [MOVE_DELIVERY_INCIDENTS, `(${IDS})`, ['external_task_instance', 'outbox_instance', 'incident_instance']],
];

for (const target of testDatabases()) {
  describe(`plans of external tasks in full tables on ${target.name}`, { timeout: 180_000 }, () => {
    let database: Database;
    before(async () => {
      database = await target.open();
      for (const text of seedsOf(seededRows(target, 100_000))) await database.knex.raw(text);
    });
    after(() => database.close());

    for (const mode of ['force_generic_plan', 'force_custom_plan']) {
      for (const [statement, values, indexes] of hot) {
        test(`${statement.name} uses its index with ${mode}`, async () => {
          await database.transaction(async (connection) => {
            await connection.run({ name: '', text: `SET LOCAL plan_cache_mode = ${mode}` }, []);
            const plan = await planOf(connection, statement, values);
            for (const index of indexes) assert.ok(plan.includes(index), `${index} is not in\n${plan}`);
            assert.doesNotMatch(plan, /Seq Scan/);
          });
        });
      }
    }

    test('the claim is planned once, and not for each values again', async () => {
      await database.transaction(async (connection) => {
        const sql = (text: string): Promise<Record<string, unknown>[]> =>
          connection.run({ name: '', text }, []);
        for (const [statement, values] of [
          [FETCH_AND_LOCK, CLAIM],
          [FETCH_AND_LOCK_IN_FULL, CLAIM_IN_FULL],
          [FETCH_AND_LOCK_WITHIN_LIMITS, `${LIMITED})`],
          [FETCH_AND_LOCK_FAIRLY, `${LIMITED}, '{k,""}')`],
          [NEXT_VISIBLE_AT, `('{c0,c1}', '{dep-0,dep-1}', '{0,1}')`],
        ] as const) {
          await sql(`PREPARE kept AS ${statement.text}`);
          for (let run = 0; run < 8; run += 1) await sql(`EXECUTE kept${values}`);
          const [row] = await sql(
            `SELECT generic_plans::integer AS generic FROM pg_prepared_statements WHERE name = 'kept'`,
          );
          await sql('DEALLOCATE kept');
          assert.equal(row?.['generic'], 8, statement.name);
        }
      });
    });
  });
}
