/** Reads the work that a held engine would do at once if it were started normally, and the work that it could do twice. */
import type { Knex } from 'knex';
import type { Scope } from '../../ports/scope.ts';
import type { Database } from '../driver/database.ts';
import { heldOperations, type OperationAccess } from '../operations/operations.ts';
import { isInDoubt, isOnce, termsOf } from '../outbox/doubt.ts';
import { runComposed } from './list.ts';
import { inScopeSql, rowsInScope } from './scope.ts';

const MAX_COUNT = 10_000;
const MAX_LISTED = 100;

interface OverdueTimer {
  readonly instanceId: string;
  readonly processId: string;
  readonly elementId: string;
  readonly dueAt: Date;
}

export interface Overdue {
  readonly overdue: Readonly<Record<string, number>>;
  readonly timers: readonly OverdueTimer[];
}

export async function readOverdue(
  database: Database,
  access: OperationAccess,
  heldSince: Date,
): Promise<Overdue> {
  const { knex } = database;
  const { scope } = access;
  const inScope = (builder: Knex.QueryBuilder, row: string, hasChannel = false): Knex.QueryBuilder =>
    scope === null ? builder : builder.whereRaw(inScopeSql('?', row, hasChannel), [JSON.stringify(scope)]);
  // This uses `timer_due`, and reads only the instances of the timers that are due.
  const timers = inScope(knex('timer'), 'i')
    .joinRaw(
      'CROSS JOIN LATERAL (SELECT tenant, module, process_id FROM instance WHERE id = timer.instance_id OFFSET 0) AS i',
    )
    .whereRaw('NOT held AND due_at <= now()')
    .orderBy('due_at');
  const lists = {
    timers,
    timerStarts: inScope(knex('start_timer'), 'deployment')
      .join('deployment', 'deployment.id', 'deployment_id')
      .whereRaw('due_at <= now()'),
    schedules: rowsInScope(database, 'schedule', scope).whereRaw('due_at <= now()'),
    deliveries: rowsInScope(database, 'outbox', scope).whereRaw("state = 'open' AND visible_at <= now()"),
    // No index lists the locks, so this reads the backlog. A held engine has no other load.
    expiredLocks: rowsInScope(database, 'external_task', scope).whereRaw(
      "state = 'open' AND lock_owner IS NOT NULL AND visible_at <= now()",
    ),
    sentBySql: inScope(knex('send_queue'), 'send_queue', true),
    operations: heldOperations(database, access, heldSince).clearSelect(),
  };
  const counts = Object.entries(lists).map(([name, rows]) =>
    knex
      .select(knex.raw('count(*)::integer'))
      .from(rows.clone().select(knex.raw('1')).limit(MAX_COUNT).as('due'))
      .as(name),
  );
  const [overdue = {}] = await runComposed<Overdue['overdue']>(database, knex.select(counts));
  const oldest = timers
    .select({ instanceId: 'instance_id', processId: 'process_id', elementId: 'element_id', dueAt: 'due_at' })
    .limit(MAX_LISTED);
  return { overdue, timers: await runComposed<OverdueTimer>(database, oldest) };
}

interface Repeat {
  readonly kind: 'task' | 'delivery';
  readonly id: string;
  readonly instanceId: string;
  readonly elementId: string;
  readonly channel: string;
  readonly idempotencyKey: string;
  /** The earliest time at which the service may forget the key. It is null with `effect: once`. */
  readonly keyExpiresAt: Date | null;
}

const REPEAT_COLUMNS = `id, instance_id AS "instanceId", element_id AS "elementId", channel, idempotency_key AS "idempotencyKey"`;

/** An attempt that the backup lacks began after the last one that it has. */
const KEY_EXPIRES_AT = `COALESCE(claimed_at, created_at)
  + (${termsOf('outbox')} ->> 'keyLifetimeMs')::double precision * interval '1 millisecond'`;

/**
 * Lists the waiting work that may have been done after a backup, and whose receiver may not recognise a repetition, the most
 * urgent first. It leaves out work with an attempt in doubt, which the engine itself stops in time. This reads the backlog too.
 */
export async function readRepeats(
  database: Database,
  scope: Scope,
): Promise<{ readonly count: number; readonly items: readonly Repeat[] }> {
  const { knex } = database;
  const deliveries = rowsInScope(database, 'outbox', scope)
    .select(knex.raw(`'delivery' AS kind, ${REPEAT_COLUMNS}, ${KEY_EXPIRES_AT} AS "keyExpiresAt"`))
    .whereRaw(`state = 'open' AND NOT ${isInDoubt('outbox')}`)
    .whereRaw(`(${isOnce('outbox')} OR ${KEY_EXPIRES_AT} IS NOT NULL)`);
  const tasks = rowsInScope(database, 'external_task', scope)
    .select(knex.raw(`'task', ${REPEAT_COLUMNS}, NULL`))
    .whereRaw(`state = 'open' AND lock_owner IS NULL AND policy -> 'contract' ->> 'effect' = 'once'`);
  const rows = await runComposed<Repeat & { readonly count: number }>(
    database,
    knex
      .select(knex.raw('*, count(*) OVER ()::integer AS count'))
      .from(deliveries.unionAll(tasks).as('waiting'))
      .orderByRaw('"keyExpiresAt" NULLS FIRST, id')
      .limit(MAX_LISTED),
  );
  return { count: rows[0]?.count ?? 0, items: rows.map(({ count: _, ...item }) => item) };
}
