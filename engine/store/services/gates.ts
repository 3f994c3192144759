/**
 * The state of services' gates: which tasks are locked, which deliveries are in flight, how many have begun, and the circuit.
 *
 * - A claim locks the service's row first and counts in a later statement. Counting in the same statement would use a
 *   snapshot from before the lock, and two replicas could both take the last slot.
 * - The row lists the tasks and deliveries that have passed its gate. Each is looked up, because a lock expires without a statement.
 *   A claim can spare that while the gate has room for it beside the whole list.
 */
import type { ServicePolicy } from '../../../definitions/model/service-policy.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { returningIdSet, returningRows } from '../driver/returning.ts';
import { IS_IN_FLIGHT } from '../outbox/gated-delivery.ts';
import { isQueuedOn, LEVELS, maxLevels } from '../tasks/claim.ts';
import { IS_LOCKED } from '../tasks/contract-rules.ts';
import type { LivePair } from '../tasks/fetch.ts';
import type { ServiceName } from './policies.ts';

const epochMs = (instant: string): string => `(EXTRACT(EPOCH FROM ${instant}) * 1000)::double precision`;

/** For each second in which tasks were handed out, this has the time of the last hand-out and their number. */
export type Starts = readonly (readonly [atMs: number, count: number])[];

/** Times are the database's, in milliseconds since the epoch. */
export interface GateState {
  readonly id: string;
  readonly nowMs: number;
  readonly policy: ServicePolicy;
  readonly isPaused: boolean;
  /** The ids of the service's deliveries in flight and, if the policy limits concurrency, of its locked tasks. */
  readonly taskIds: readonly string[];
  /** The earliest expiry among the locks of the service's tasks, or null if none is locked. */
  readonly firstExpiryMs: number | null;
  /** The recent hand-outs of tasks, oldest first. The list is empty unless the policy has a rate limit. */
  readonly starts: Starts;
  /** Under `perSecond`, the next attempt may begin at this time. It is null before the first. */
  readonly nextStartMs: number | null;
  readonly failures: number;
  /** This is the earliest time for the next probe, or null if the circuit is closed. */
  readonly openUntilMs: number | null;
  /** The id of the task that probes the open circuit, until its outcome is recorded. */
  readonly probeId: string | null;
  readonly isProbeLocked: boolean;
  /** Locks may exist that the row does not list, because they were taken without this limit. */
  readonly needsRecount: boolean;
}

/** Uses the primary key. */
export const TRY_LOCK_GATES: Statement = {
  name: 'try_lock_gates',
  text: `
SELECT id
FROM service
WHERE id = ANY ($1::uuid[])
FOR UPDATE SKIP LOCKED`,
};

const tryLockGates = returningIdSet(TRY_LOCK_GATES);

/** Builds a query for the task or delivery with this id, which has no row unless an attempt is under way. */
const attemptUnderWay = (id: string): string => `
    SELECT t.id, t.visible_at FROM external_task AS t WHERE t.id = ${id} AND ${IS_LOCKED}
    UNION ALL
    SELECT o.id, o.visible_at FROM outbox AS o WHERE o.id = ${id} AND ${IS_IN_FLIGHT}
    LIMIT 1`;

/**
 * Uses the primary keys of `service`, `external_task` and `outbox`. One scan for all listed ids visits a page of rows only once.
 * Where `isRoomy` holds, none is looked up, and all count.
 */
const readingGates = (ids: string, isRoomy: string): string => `
SELECT s.id, ${epochMs('now()')} AS "nowMs", s.policy, s.paused_at IS NOT NULL AS "isPaused",
  CASE WHEN ${isRoomy} THEN to_jsonb(s.task_ids) ELSE locks.ids END AS "taskIds",
  ${epochMs('locks.first_expiry')} AS "firstExpiryMs", s.starts, s.failures,
  ${epochMs('s.open_until')} AS "openUntilMs", s.probe_id AS "probeId",
  ${epochMs('s.next_start_at')} AS "nextStartMs", EXISTS (${attemptUnderWay('s.probe_id')}) AS "isProbeLocked",
  COALESCE(s.recount_at <= now(), false) AS "needsRecount"
FROM service AS s
CROSS JOIN LATERAL (
  WITH listed AS (
    SELECT unnest(CASE WHEN ${isRoomy} THEN NULL ELSE s.task_ids END) AS id
  ), task AS MATERIALIZED (
    SELECT t.id, t.visible_at, ${IS_LOCKED} AS is_under_way
    FROM external_task AS t
    WHERE t.id = ANY (ARRAY(SELECT id FROM listed))
  ), delivery AS MATERIALIZED (
    SELECT o.id, o.visible_at, ${IS_IN_FLIGHT} AS is_under_way
    FROM outbox AS o
    WHERE o.id = ANY (ARRAY(SELECT id FROM listed EXCEPT SELECT id FROM task WHERE is_under_way))
  )
  SELECT COALESCE(jsonb_agg(found.id), '[]') AS ids, min(found.visible_at) AS first_expiry
  FROM (TABLE task UNION ALL TABLE delivery) AS found
  WHERE found.is_under_way
) AS locks
WHERE s.id = ANY (${ids})`;

export const READ_GATES: Statement = { name: 'read_gates', text: readingGates('$1::uuid[]', 'false') };

/** It tries the locks again, to pass over the gates that others hold. */
export const READ_LOCKED_GATES: Statement = {
  name: 'read_locked_gates',
  text: readingGates(
    `ARRAY(${TRY_LOCK_GATES.text})`,
    `s.recount_at IS NULL AND cardinality(s.task_ids) + $2::integer < (s.policy ->> 'maxConcurrent')::integer`,
  ),
};

const lockedOfLevel = (priorities: string): string => `
  SELECT t.id, t.visible_at
  FROM external_task AS t
  WHERE ${isQueuedOn('level')}
    AND t.priority ${priorities} level.priority
    AND ${IS_LOCKED}
  OFFSET 0`;

/** Uses `external_task_fetch`. It also reads tasks that wait for a retry, so it runs only after a service's settings change. */
export const FIND_LOCKED_TASKS: Statement = {
  name: 'find_locked_tasks',
  text: `
WITH RECURSIVE
pair (channel, deployment_id, queue, wanted) AS (
  SELECT p.channel, p.deployment_id, 0, 1
  FROM unnest((SELECT $1::text[]), (SELECT $2::text[])) AS p (channel, deployment_id)
),${LEVELS}
SELECT locked.id, ${epochMs('locked.visible_at')} AS "expiryMs"
FROM level
CROSS JOIN LATERAL (${lockedOfLevel('=')}) AS locked
WHERE level.depth < ${maxLevels}
UNION ALL
SELECT locked.id, ${epochMs('locked.visible_at')}
FROM level
CROSS JOIN LATERAL (${lockedOfLevel('<=')}) AS locked
WHERE level.depth = ${maxLevels}`,
};

/** Reads gates without looking for the locks of tasks that their rows lack. The next claim of tasks does that. */
export async function readListedGates(
  connection: Connection,
  ids: readonly string[],
): Promise<readonly GateState[]> {
  const states = await connection.run<GateState>(READ_GATES, [ids]);
  return states.map(asListed);
}

/** Returns the channels of a service, by its id. */
type PairsOf = (id: string) => readonly LivePair[];

export async function readGates(
  connection: Connection,
  ids: readonly string[],
  pairsOf: PairsOf,
): Promise<readonly GateState[]> {
  return withRecounts(connection, await connection.run<GateState>(READ_GATES, [ids]), pairsOf);
}

/**
 * Locks and reads the gates that nobody else has locked.
 * @param pairsOf null leaves the locks that a row lacks to the next claim of tasks
 * @param wantedCount the most that the claim will take. If a gate has room for more, `taskIds` may include attempts that have
 *   ended. With null it never does.
 */
export async function lockGates(
  transaction: Connection,
  ids: readonly string[],
  pairsOf: PairsOf | null,
  wantedCount: number | null,
): Promise<readonly GateState[]> {
  const [locked, read] = await Promise.all([
    tryLockGates(transaction, ids),
    transaction.run<GateState>(READ_LOCKED_GATES, [ids, wantedCount]),
  ]);
  const states = read.filter(({ id }) => locked.has(id));
  return pairsOf === null ? states.map(asListed) : withRecounts(transaction, states, pairsOf);
}

function asListed(state: GateState): GateState {
  return { ...state, needsRecount: false };
}

function withRecounts(
  connection: Connection,
  states: readonly GateState[],
  pairsOf: PairsOf,
): Promise<readonly GateState[]> {
  return Promise.all(
    states.map(async (state) =>
      state.needsRecount ? recounted(connection, state, pairsOf(state.id)) : state,
    ),
  );
}

async function recounted(
  connection: Connection,
  state: GateState,
  pairs: readonly LivePair[],
): Promise<GateState> {
  const found = await connection.run<{ readonly id: string; readonly expiryMs: number }>(FIND_LOCKED_TASKS, [
    pairs.map(({ channel }) => channel),
    pairs.map(({ deploymentId }) => deploymentId),
  ]);
  return withLocks(state, found);
}

export function withLocks(
  state: GateState,
  locks: readonly { readonly id: string; readonly expiryMs: number }[],
): GateState {
  if (locks.length === 0) return state;
  return {
    ...state,
    taskIds: [...new Set([...state.taskIds, ...locks.map(({ id }) => id)])],
    firstExpiryMs: locks.reduce(
      (first, { expiryMs }) => Math.min(first, expiryMs),
      state.firstExpiryMs ?? Infinity,
    ),
  };
}

/** Uses the primary key. If locks were recounted before all replicas knew of the limit, it schedules another recount. */
export const WRITE_GATE: Statement = {
  name: 'write_gate',
  text: `
UPDATE service
SET task_ids = $2::uuid[], starts = $3::jsonb, open_until = to_timestamp($4::double precision / 1000),
  probe_id = $5::uuid, next_start_at = to_timestamp($7::double precision / 1000),
  recount_at = CASE WHEN NOT $6::boolean THEN recount_at WHEN known_at > now() THEN known_at END
WHERE id = $1::uuid`,
};

/** The transaction must hold the row's lock. */
export async function writeGate(transaction: Connection, state: GateState): Promise<void> {
  const { id, taskIds, starts, openUntilMs, probeId, needsRecount, nextStartMs } = state;
  await transaction.run(WRITE_GATE, [
    id,
    taskIds,
    JSON.stringify(starts),
    openUntilMs,
    probeId,
    needsRecount,
    nextStartMs,
  ]);
}

/** Uses the primary key. If the circuit is closed and has no failures, the service's row is neither locked nor written. */
export const RECORD_SUCCESSES: Statement = {
  name: 'record_successes',
  text: `
UPDATE service
SET failures = 0, open_until = NULL, probe_id = NULL
WHERE id = $1::uuid
  AND ((open_until IS NULL AND failures > 0) OR probe_id = ANY ($2::uuid[]))
RETURNING false AS "isOpen", failures`,
};

/** Uses the primary key. */
export const RECORD_FAILURES: Statement = {
  name: 'record_failures',
  text: `
UPDATE service
SET failures = failures + CASE WHEN open_until IS NULL THEN cardinality($2::uuid[]) ELSE 1 END, probe_id = NULL,
  open_until = CASE
    WHEN open_until IS NOT NULL OR failures + cardinality($2::uuid[]) >= (policy -> 'circuit' ->> 'failures')::integer
    THEN now() + (policy -> 'circuit' ->> 'openMs')::double precision * interval '1 millisecond'
  END
WHERE id = $1::uuid
  AND policy ->> 'circuit' IS NOT NULL
  AND (open_until IS NULL OR probe_id = ANY ($2::uuid[]))
RETURNING open_until IS NOT NULL AS "isOpen", failures`,
};

/**
 * Records consecutive successes or failures in a service's circuit breaker. Once the circuit is open, only its probe counts.
 * @returns the circuit's new state, or null if nothing changed
 */
export async function recordOutcomes(
  connection: Connection,
  id: string,
  isFailure: boolean,
  taskIds: readonly string[],
): Promise<{ readonly isOpen: boolean; readonly failures: number } | null> {
  const statement = isFailure ? RECORD_FAILURES : RECORD_SUCCESSES;
  const [row] = await connection.run<{ isOpen: boolean; failures: number }>(statement, [id, taskIds]);
  return row ?? null;
}

export interface StoppedService extends ServiceName {
  readonly isPaused: boolean;
  readonly isCircuitOpen: boolean;
}

/** Scans the table, which has at most one row for each service. */
export const LIST_STOPPED_SERVICES: Statement = {
  name: 'list_stopped_services',
  text: `
SELECT tenant, module, name, paused_at IS NOT NULL AS "isPaused", open_until IS NOT NULL AS "isCircuitOpen"
FROM service
WHERE paused_at IS NOT NULL OR open_until IS NOT NULL
ORDER BY id
LIMIT $1::integer`,
};

/** Lists the services that are paused, or whose circuit no probe has closed yet. */
export const listStoppedServices = returningRows<StoppedService, [limit: number]>(LIST_STOPPED_SERVICES);
