/**
 * Stores the timer and signal start events of active deployments. The commit that activates a deployment adds them, and the
 * commit that drains it removes them. Source: BPMN 2.0.2 §10.5.2, timer start event.
 *
 * S1 A start timer fires in the commit that moves its row to the next time or deletes it, so each time fires once.
 * S2 Only the database's clock decides whether a timer is due.
 * S3 Only an active deployment has rows here. Removing them waits for a firing in progress, and none follows.
 * S4 A paused process has no timers here (`start-pauses.ts`).
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { returningCount, returningNothing, returningOne, returningRows } from '../driver/returning.ts';
import type { InboxKey } from '../instances/inbox.ts';
import { timeKey } from './past-times.ts';
import { notSetAside, returningDue } from './set-aside.ts';
import { selectNextDue, type NextTimer } from './timers.ts';

/** Names a start timer: a trigger of a start event of a process of a deployment. */
export interface StartTimerKey {
  readonly deploymentId: string;
  readonly processId: string;
  readonly startEventId: string;
  readonly trigger: number;
}

export interface StartTimerTimes {
  /** Milliseconds since the epoch by the database's clock. */
  readonly dueAtMs: number;
  /** The number of firings after the next one, or null for no limit. `intervalMs` is the time between them. */
  readonly remaining: number | null;
  readonly intervalMs: number | null;
}

export type StartTimerRow = StartTimerKey & StartTimerTimes;

/** Tells one firing of a start timer from the others. */
export interface ArmedTime {
  readonly dueAtMs: number;
  /** The first version that has the timer became active at this time. */
  readonly begunAtMs: number;
}

export type ArmedStartTimer = StartTimerRow & ArmedTime;

type NamedStartTimer = Omit<StartTimerKey, 'deploymentId'> & Pick<InboxKey, 'tenant' | 'module'>;

/** Returns the key of a timer's time, which is the same in every version. */
export function startTimeKey(timer: NamedStartTimer, atMs: number): InboxKey {
  const { tenant, module, processId, startEventId, trigger } = timer;
  return timeKey({ tenant, module, kind: 'process', name: processId }, atMs, `${startEventId} ${trigger}`);
}

/** A start event that a signal in the deployment's tenant triggers. */
export interface SignalStartRow {
  readonly name: string;
  readonly processId: string;
  readonly startEventId: string;
  readonly trigger: number;
}

const KEY_COLUMNS = `t.deployment_id AS "deploymentId", t.process_id AS "processId",
  t.start_event_id AS "startEventId", t.trigger`;

const BEGUN_AT_MS = '(extract(epoch FROM COALESCE(t.begun_at, d.deployed_at)) * 1000)::double precision';

function keyValues(keys: readonly StartTimerKey[]): readonly unknown[] {
  return [
    keys.map((key) => key.deploymentId),
    keys.map((key) => key.processId),
    keys.map((key) => key.startEventId),
    keys.map((key) => key.trigger),
  ];
}

function rowValues(rows: readonly StartTimerRow[]): readonly unknown[] {
  return [
    ...keyValues(rows),
    rows.map((row) => row.dueAtMs),
    rows.map((row) => row.remaining),
    rows.map((row) => row.intervalMs),
  ];
}

export const INSERT_START_TIMERS = {
  name: 'insert_start_timers',
  text: `
INSERT INTO start_timer (deployment_id, process_id, start_event_id, trigger, due_at, remaining, interval_ms, begun_at)
SELECT r.deployment_id, r.process_id, r.start_event_id, r.trigger, to_timestamp(r.due_at_ms / 1000), r.remaining,
  r.interval_ms, to_timestamp(r.begun_at_ms / 1000)
FROM unnest($1::text[], $2::text[], $3::text[], $4::integer[], $5::double precision[], $6::bigint[],
  $7::double precision[], $8::double precision[])
  AS r (deployment_id, process_id, start_event_id, trigger, due_at_ms, remaining, interval_ms, begun_at_ms)
WHERE NOT EXISTS (
  SELECT FROM deployment AS d
  JOIN start_pause AS p ON p.tenant = d.tenant AND p.module = d.module
  WHERE d.id = r.deployment_id AND p.process_id = r.process_id AND p.resumed_at IS NULL
)`,
};

/** Leaves out the timers of paused processes (S4). */
export async function insertStartTimers(
  runner: StatementRunner,
  rows: readonly ArmedStartTimer[],
): Promise<void> {
  if (rows.length === 0) return;
  await runner.run(INSERT_START_TIMERS, [...rowValues(rows), rows.map((row) => row.begunAtMs)]);
}

export const INSERT_SIGNAL_STARTS = {
  name: 'insert_signal_starts',
  text: `
INSERT INTO signal_start (tenant, name, deployment_id, process_id, start_event_id, trigger)
SELECT d.tenant, s.name, d.id, s.process_id, s.start_event_id, s.trigger
FROM deployment AS d
CROSS JOIN unnest($2::text[], $3::text[], $4::text[], $5::integer[])
  AS s (name, process_id, start_event_id, trigger)
WHERE d.id = $1::text`,
};

export async function insertSignalStarts(
  runner: StatementRunner,
  deploymentId: string,
  rows: readonly SignalStartRow[],
): Promise<void> {
  if (rows.length === 0) return;
  await runner.run(INSERT_SIGNAL_STARTS, [
    deploymentId,
    rows.map((row) => row.name),
    rows.map((row) => row.processId),
    rows.map((row) => row.startEventId),
    rows.map((row) => row.trigger),
  ]);
}

/** Scans `start_timer` and `signal_start`, which are small because only active deployments have rows there. */
export const DISARM_MODULE = {
  name: 'disarm_module',
  text: `
WITH ended AS (
  SELECT d.id
  FROM deployment AS wanted
  JOIN deployment AS d ON d.tenant = wanted.tenant AND d.module = wanted.module
  WHERE wanted.id = $1::text AND d.state <> 'active'
),
timers AS (
  DELETE FROM start_timer
  WHERE deployment_id = ANY(ARRAY(SELECT id FROM ended))
  RETURNING deployment_id, jsonb_build_object('processId', process_id, 'startEventId', start_event_id, 'trigger', trigger,
    'times', jsonb_build_object('dueAtMs', extract(epoch FROM due_at) * 1000, 'remaining', remaining, 'intervalMs', interval_ms)) AS timer
),
stopped AS (
  UPDATE deployment AS d
  SET stopped_timers = t.timers
  FROM (SELECT deployment_id, jsonb_agg(timer) AS timers FROM timers GROUP BY deployment_id) AS t
  WHERE d.id = t.deployment_id
)
DELETE FROM signal_start
WHERE deployment_id = ANY(ARRAY(SELECT id FROM ended))`,
};

/** Removes the start timers and start signals of all inactive deployments in this deployment's module, and notes where the timers stood. */
export const disarmModule = returningNothing<[deploymentId: string]>(DISARM_MODULE);

/** Uses `start_timer_pkey`. Reads the clock of this moment, not of the transaction's start. */
const DUE_OF_KEYS = `start_timer AS t
JOIN unnest($1::text[], $2::text[], $3::text[], $4::integer[]) AS k (deployment_id, process_id, start_event_id, trigger)
  ON t.deployment_id = k.deployment_id AND t.process_id = k.process_id
  AND t.start_event_id = k.start_event_id AND t.trigger = k.trigger
WHERE t.due_at <= clock_timestamp()`;

export const LOCK_START_TIMERS = {
  name: 'lock_start_timers',
  text: `
SELECT ${KEY_COLUMNS},
  (extract(epoch FROM t.due_at) * 1000)::double precision AS "dueAtMs", t.remaining, t.interval_ms AS "intervalMs",
  (SELECT ${BEGUN_AT_MS} FROM deployment AS d WHERE d.id = t.deployment_id) AS "begunAtMs"
FROM ${DUE_OF_KEYS}
FOR UPDATE OF t SKIP LOCKED`,
};

/** Locks and returns the given start timers that are due and not locked elsewhere. */
export const lockStartTimers = returningRows<ArmedStartTimer, [keys: readonly StartTimerKey[]]>(
  LOCK_START_TIMERS,
  { bind: keyValues },
);

/** Uses `start_timer_pkey`. Distinguishes a due timer that is locked elsewhere from one that has fired or was removed. */
export const START_TIMERS_DUE = {
  name: 'start_timers_due',
  text: `
SELECT ${KEY_COLUMNS}
FROM ${DUE_OF_KEYS}`,
};

export const startTimersDue = returningRows<StartTimerKey, [keys: readonly StartTimerKey[]]>(
  START_TIMERS_DUE,
  { bind: keyValues },
);

/** Uses `start_timer_pkey`. */
export const MOVE_START_TIMERS = {
  name: 'move_start_timers',
  text: `
UPDATE start_timer AS t
SET due_at = to_timestamp(r.due_at_ms / 1000), remaining = r.remaining, interval_ms = r.interval_ms
FROM unnest($1::text[], $2::text[], $3::text[], $4::integer[], $5::double precision[], $6::bigint[],
  $7::double precision[])
  AS r (deployment_id, process_id, start_event_id, trigger, due_at_ms, remaining, interval_ms)
WHERE t.deployment_id = r.deployment_id AND t.process_id = r.process_id
  AND t.start_event_id = r.start_event_id AND t.trigger = r.trigger
RETURNING t.deployment_id`,
};

/** Moves timers to their next times. The caller holds their locks and checks the count. */
export const moveStartTimers = returningCount(MOVE_START_TIMERS, { bind: rowValues });

/** Uses `start_timer_pkey`. */
export const DELETE_START_TIMERS = {
  name: 'delete_start_timers',
  text: `
DELETE FROM start_timer AS t
USING unnest($1::text[], $2::text[], $3::text[], $4::integer[]) AS k (deployment_id, process_id, start_event_id, trigger)
WHERE t.deployment_id = k.deployment_id AND t.process_id = k.process_id
  AND t.start_event_id = k.start_event_id AND t.trigger = k.trigger
RETURNING t.deployment_id`,
};

/** Deletes timers that have fired for the last time. The caller holds their locks and checks the count. */
export const deleteStartTimers = returningCount(DELETE_START_TIMERS, { bind: keyValues });

export interface DueStartTimer extends StartTimerKey, ArmedTime {
  readonly tenant: string;
  readonly module: string;
  /** The timer has been due for this long. */
  readonly lateMs: number;
}

/**
 * Uses `start_timer_due`. Outside a transaction the row locks end with the statement. They only serve to skip the timers that a
 * turn is firing.
 */
const selectDue = (filter: string): string => `
SELECT ${KEY_COLUMNS}, d.tenant, d.module,
  (extract(epoch FROM t.due_at) * 1000)::double precision AS "dueAtMs",
  ${BEGUN_AT_MS} AS "begunAtMs",
  (extract(epoch FROM now() - t.due_at) * 1000)::double precision AS "lateMs"
FROM start_timer AS t
JOIN deployment AS d ON d.id = t.deployment_id
WHERE t.due_at <= now()${filter}
ORDER BY t.due_at
LIMIT $1::integer
FOR UPDATE OF t SKIP LOCKED`;

export const DUE_START_TIMERS = { name: 'due_start_timers', text: selectDue('') };

export const DUE_START_TIMERS_EXCEPT = {
  name: 'due_start_timers_except',
  text: selectDue(
    ` AND ${notSetAside('$2', "concat_ws(' ', t.deployment_id, t.process_id, t.start_event_id, t.trigger)")}`,
  ),
};

/** Reads at most `limit` due timers that no turn holds, the longest due first. */
export const dueStartTimers = returningDue<DueStartTimer>(DUE_START_TIMERS, DUE_START_TIMERS_EXCEPT);

/** Returns the key by which a caller excludes a timer from `dueStartTimers`. */
export function startTimerKeyText({ deploymentId, processId, startEventId, trigger }: StartTimerKey): string {
  return `${deploymentId} ${processId} ${startEventId} ${trigger}`;
}

export const NEXT_START_TIMER_DUE = { name: 'next_start_timer_due', text: selectNextDue('start_timer') };

export const nextStartTimerDue = returningOne<NextTimer>(NEXT_START_TIMER_DUE);

/** Uses `start_timer_pkey`. */
export const READ_START_TIMERS = {
  name: 'read_start_timers',
  text: `
SELECT process_id AS "processId", start_event_id AS "elementId", due_at AS "dueAt", remaining,
  interval_ms AS "intervalMs"
FROM start_timer
WHERE deployment_id = $1::text
ORDER BY due_at, process_id, start_event_id, trigger`,
};

export interface ShownStartTimer {
  readonly processId: string;
  readonly elementId: string;
  readonly dueAt: Date;
  readonly remaining: number | null;
  readonly intervalMs: number | null;
}

/** Reads the start timers of a deployment, the soonest first. */
export const readStartTimers = returningRows<ShownStartTimer, [deploymentId: string]>(READ_START_TIMERS);

/** Uses `alias_pkey` and `instance_live_by_process`. */
export const FIND_TIMER_INSTANCES = {
  name: 'find_timer_instances',
  text: `
SELECT p.tenant, p.module, p.process_id AS "processId", found.id AS "instanceId"
FROM unnest($2::text[], $3::text[], $4::text[], $5::boolean[]) AS p (tenant, module, process_id, counts_all)
CROSS JOIN LATERAL (
  SELECT instance_id AS id
  FROM alias
  WHERE tenant = p.tenant AND module = p.module AND name = $1::text AND value = p.process_id
  UNION ALL
  SELECT live.id
  FROM deployment AS d
  CROSS JOIN LATERAL (
    SELECT id, deployment_id, process_id
    FROM instance
    WHERE (deployment_id, process_id) >= (d.id, p.process_id) AND ended_at IS NULL
    ORDER BY deployment_id, process_id, id
    LIMIT 1
  ) AS live
  WHERE p.counts_all AND d.tenant = p.tenant AND d.module = p.module AND d.state <> 'retired'
    AND live.deployment_id = d.id AND live.process_id = p.process_id
  LIMIT 1
) AS found`,
};

type ModuleProcess = Readonly<Record<'tenant' | 'module' | 'processId', string>>;

export type TimerInstance = ModuleProcess & { readonly instanceId: string };

/** Finds for each process the holder of the alias, or with `countsAllInstances` any live instance of any version. */
export const findTimerInstances = returningRows<
  TimerInstance,
  [alias: string, processes: readonly (ModuleProcess & { readonly countsAllInstances: boolean })[]]
>(FIND_TIMER_INSTANCES, {
  bind: (alias, processes) => [
    alias,
    processes.map(({ tenant }) => tenant),
    processes.map(({ module }) => module),
    processes.map(({ processId }) => processId),
    processes.map(({ countsAllInstances }) => countsAllInstances),
  ],
});
