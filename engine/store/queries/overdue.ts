/** Reads the work that a held engine would do at once if it were started normally. */
import type { Knex } from 'knex';
import type { Database } from '../driver/database.ts';
import { heldOperations, type OperationAccess } from '../operations/operations.ts';
import { runComposed } from './list.ts';
import { inScopeSql, rowsInScope } from './scope.ts';

const MAX_COUNT = 10_000;
const MAX_TIMERS = 100;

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
    .limit(MAX_TIMERS);
  return { overdue, timers: await runComposed<OverdueTimer>(database, oldest) };
}
