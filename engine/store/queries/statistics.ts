/**
 * Counts for dashboards. They are computed from the rows when they are asked for, so no turn pays for them.
 *
 * - A count reads at most `MAX_COUNTED_ROWS` rows. If there may be more, its result says so in `isCut`.
 */
import type { Knex } from 'knex';
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { Scope } from '../../ports/scope.ts';
import type { Database } from '../driver/database.ts';
import { onlyRow } from '../driver/returning.ts';
import { SERVES_AS_RECEIPT } from '../tasks/receipts.ts';
import { firstIdAt } from './instance-walks.ts';
import { runComposed } from './list.ts';
import { inScopeSql, rowsInScope } from './scope.ts';

/** This is a guess at the number of rows that a database counts within a second. */
export const MAX_COUNTED_ROWS = 250_000;

export interface Counted<Row> {
  readonly rows: readonly Row[];
  readonly isCut: boolean;
}

/** Runs `SELECT columns FROM (rows) GROUP BY keys` over the first `MAX_COUNTED_ROWS` of `rows`. */
async function countBy<Row extends object>(
  database: Database,
  rows: Knex.QueryBuilder,
  { keys, columns }: { readonly keys: string; readonly columns: string },
): Promise<Counted<Row>> {
  const { knex } = database;
  const builder = knex
    .from(rows.limit(MAX_COUNTED_ROWS).as('counted'))
    .select(knex.raw(`${keys}, ${columns}, count(*) AS "rowCount"`))
    .groupByRaw(keys);
  const groups = await runComposed<Row & { rowCount: number }>(database, builder);
  const sorted = groups.toSorted((one, other) => (JSON.stringify(one) < JSON.stringify(other) ? -1 : 1));
  return {
    rows: sorted.map(({ rowCount: _, ...row }) => row as Row),
    isCut: groups.reduce((sum, { rowCount }) => sum + rowCount, 0) >= MAX_COUNTED_ROWS,
  };
}

/** These lateral joins do one index lookup for each row. A plain join may read every instance, whatever the limit is. */
const INSTANCE_OF_INCIDENT = `CROSS JOIN LATERAL (
  SELECT deployment_id, process_id, active_elements FROM instance WHERE id = incident.instance_id LIMIT 1
) AS instance`;
const COMPLETION_RECEIPTS = `(
  SELECT instance_id, channel, created_at FROM receipt WHERE outcome = 'completed'
  UNION ALL
  SELECT instance_id, channel, ended_at FROM task_attempt AS a WHERE ${SERVES_AS_RECEIPT}
) AS receipt`;
const OWNER_OF_RECEIPT = `CROSS JOIN LATERAL (
  SELECT tenant, module FROM instance WHERE id = receipt.instance_id
  UNION ALL
  SELECT tenant, module FROM run WHERE id = receipt.instance_id
  LIMIT 1
) AS owner`;

export interface ProcessCount {
  readonly deploymentId: string;
  readonly processId: string;
  readonly running: number;
  readonly failed: number;
}

/** Counts the running and failed instances of the deployments by process. Uses `instance_live_by_process` and `instance_failed`. */
export async function countLiveInstances(
  database: Database,
  deploymentIds: readonly string[],
): Promise<Counted<ProcessCount>> {
  const count = (condition: string) => {
    const rows = database
      .knex('instance')
      .select({ deploymentId: 'deployment_id', processId: 'process_id' })
      .whereRaw(`${condition} AND deployment_id = ANY(?::text[])`, [[...deploymentIds]]);
    const groups = { keys: '"deploymentId", "processId"', columns: 'count(*) AS count' };
    return countBy<{ deploymentId: string; processId: string; count: number }>(database, rows, groups);
  };
  const [failed, live] = await Promise.all([count(`status = 'failed'`), count('ended_at IS NULL')]);
  const failedOf = new Map(failed.rows.map((row) => [`${row.deploymentId} ${row.processId}`, row.count]));
  const rows = live.rows.map(({ deploymentId, processId, count: liveCount }) => {
    const failedCount = failedOf.get(`${deploymentId} ${processId}`) ?? 0;
    // The two counts come from different snapshots, so their difference could be negative.
    return { deploymentId, processId, running: Math.max(0, liveCount - failedCount), failed: failedCount };
  });
  return { rows, isCut: failed.isCut || live.isCut };
}

/** So many live instances have these active elements, which are null if an earlier release wrote their rows last. */
export interface ActiveCount {
  readonly activeElements: string | null;
  readonly count: number;
}

export interface IncidentCount extends ActiveCount {
  readonly elementId: string;
  /** The process that has the element. Only the incident of a task or a delivery records it. */
  readonly processId: string | null;
  /** The first `MAX_NAMED_INSTANCES` of the instances that have these incidents. */
  readonly instanceIds: readonly string[];
}

export const MAX_NAMED_INSTANCES = 50;

/** Counts the live instances of a process and their open incidents. Uses `instance_live_by_process` and `incident_open`. */
export async function countByElement(
  database: Database,
  deploymentId: string,
  processId: string,
): Promise<{ readonly instances: Counted<ActiveCount>; readonly incidents: Counted<IncidentCount> }> {
  const { knex } = database;
  const ofProcess = { 'instance.deployment_id': deploymentId, 'instance.process_id': processId };
  const live = knex('instance')
    .select({ activeElements: 'active_elements' })
    .where(ofProcess)
    .whereNull('ended_at');
  const open = knex('incident')
    .joinRaw(INSTANCE_OF_INCIDENT)
    .select('instance_id', { activeElements: 'active_elements', elementId: 'element_id' })
    .select(
      knex.raw(
        `CASE WHEN kind IN ('task-terminal', 'delivery-poisoned') THEN incident.process_id END AS "processId"`,
      ),
    )
    .where(ofProcess)
    .where('element_id', '<>', '')
    .whereNull('incident.resolved_at');
  const [instances, incidents] = await Promise.all([
    countBy<ActiveCount>(database, live, { keys: '"activeElements"', columns: 'count(*) AS count' }),
    countBy<IncidentCount>(database, open, {
      keys: '"elementId", "processId", "activeElements"',
      columns: `count(*) AS count, (array_agg(instance_id))[1:${MAX_NAMED_INSTANCES}]::text[] AS "instanceIds"`,
    }),
  ]);
  return { instances, incidents };
}

/** The "C" collation is used because grouping may sort, and sorting by bytes is several times as fast as by a locale. */
const CHANNEL_NAME = ['tenant', 'module', 'channel'].map((name) => `${name} COLLATE "C" AS ${name}`).join();

interface ChannelName {
  readonly tenant: string;
  readonly module: string;
  readonly channel: string;
}

export interface QueueCount extends ChannelName {
  readonly ready: number;
  readonly locked: number;
  readonly delayed: number;
  readonly held: number;
  readonly failed: number;
  readonly oldestReadyAt: Date | null;
}

const TASK_PHASE = `CASE
  WHEN state = 'failed' THEN 'failed'
  WHEN visible_at > now() AND lock_owner IS NOT NULL THEN 'locked'
  WHEN held THEN 'held'
  WHEN visible_at > now() THEN 'delayed'
  ELSE 'ready'
END AS phase`;

/** Counts each channel's tasks by state. It scans the table of tasks. */
export function countQueues(database: Database, scope: Scope): Promise<Counted<QueueCount>> {
  const { knex } = database;
  const tasks = rowsInScope(database, 'external_task', scope).select(
    knex.raw(CHANNEL_NAME),
    'visible_at',
    knex.raw(TASK_PHASE),
  );
  const phases = ['ready', 'locked', 'delayed', 'held', 'failed'].map(
    (phase) => `count(*) FILTER (WHERE phase = '${phase}') AS ${phase}`,
  );
  return countBy(database, tasks, {
    keys: 'tenant, module, channel',
    columns: `${phases.join(', ')}, min(visible_at) FILTER (WHERE phase = 'ready') AS "oldestReadyAt"`,
  });
}

/** A period is divided into this many intervals. */
export const INTERVAL_COUNT = 30;

export interface Throughput {
  readonly from: Date;
  readonly intervalMs: number;
  readonly started: readonly number[];
  readonly ended: readonly number[];
  readonly channels: readonly (ChannelName & { readonly completed: readonly number[] })[];
  readonly isCut: boolean;
}

export async function readClock(database: Database): Promise<Date> {
  const { knex } = database;
  return onlyRow(await runComposed<{ now: Date }>(database, knex.select(knex.raw('now()')))).now;
}

/** The margin for time ranges of ids. An id contains the time of a replica's clock, which may lag the database's. */
export const CLOCK_SLACK_MS = 600_000;

/**
 * Counts started and ended instances, and completed tasks, by interval. Uses the primary key, `instance_sorted`,
 * `instance_ended`, `receipt_expiry` and `task_attempt_ended`.
 * Intervals begin at multiples of their length, so that a chart's bars keep their heights as it moves.
 */
export async function countThroughput(
  database: Database,
  scope: Scope,
  periodMs: number,
): Promise<Throughput> {
  const { knex } = database;
  const now = await readClock(database);
  const intervalMs = periodMs / INTERVAL_COUNT;
  const fromMs = (Math.floor(now.getTime() / intervalMs) + 1) * intervalMs - periodMs;
  const from = new Date(fromMs);
  const since = (rows: Knex.QueryBuilder, column: string): Knex.QueryBuilder => {
    const slot = `floor((date_part('epoch', ${column}) * 1000 - ?::float8) / ?::float8)::integer AS slot`;
    return rows.select(knex.raw(slot, [fromMs, intervalMs])).where(column, '>=', from);
  };
  const instances = (): Knex.QueryBuilder => rowsInScope(database, 'instance', scope);
  const firstId = firstIdAt(fromMs - CLOCK_SLACK_MS);
  const started = since(instances(), 'created_at')
    .where('id', '>', firstId)
    .unionAll(
      since(instances(), 'created_at').whereRaw('sort_id > ? AND (id <= ?) IS TRUE', [firstId, firstId]),
    );
  const ended = since(instances(), 'ended_at');
  const completed = since(completions(database, scope), 'created_at').select(knex.raw(CHANNEL_NAME));
  const count = (rows: Knex.QueryBuilder, keys = 'slot') =>
    countBy<SlotCount & ChannelName>(database, rows, { keys, columns: 'count(*) AS count' });
  const counts = await Promise.all([
    count(started),
    count(ended),
    count(completed, 'tenant, module, channel, slot'),
  ]);
  const channels = new Map<string, ChannelName & { completed: number[] }>();
  for (const { slot, count: added, ...name } of counts[2].rows) {
    const { completed: series } = getOrAdd(channels, JSON.stringify(name), () => ({
      ...name,
      completed: seriesOf([]),
    }));
    if (slot < INTERVAL_COUNT) series[slot] = added;
  }
  return {
    from,
    intervalMs,
    started: seriesOf(counts[0].rows),
    ended: seriesOf(counts[1].rows),
    channels: [...channels.values()],
    isCut: counts.some(({ isCut }) => isCut),
  };
}

/** A receipt has no tenant, so it is counted only while its instance or its run is kept. */
function completions({ knex }: Database, scope: Scope): Knex.QueryBuilder {
  const receipts = knex
    .fromRaw(COMPLETION_RECEIPTS)
    .joinRaw(OWNER_OF_RECEIPT)
    .select('owner.tenant', 'owner.module', 'receipt.channel', 'receipt.created_at');
  const rows = knex.from(receipts.as('completion'));
  return scope === null ? rows : rows.whereRaw(inScopeSql('?', 'completion', true), [JSON.stringify(scope)]);
}

interface SlotCount {
  readonly slot: number;
  readonly count: number;
}

function seriesOf(rows: readonly SlotCount[]): number[] {
  return Array.from({ length: INTERVAL_COUNT }, (_, at) => rows.find(({ slot }) => slot === at)?.count ?? 0);
}
