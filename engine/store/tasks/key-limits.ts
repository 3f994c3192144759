/**
 * The limits of concurrency keys: what a key has room for, as part of the fair claim, and what a claim has used of it.
 * Both need the lock of the service's gate (`../services/gates.ts`), which makes them exact across replicas.
 *
 * L1 A key's row lists the tasks that were handed out. Each is looked up, so no end of a task has to write the row.
 * L2 With a limit of 1, the listed task keeps the key while it is open and not held: through its retry waits, an unlock
 *    and a lost lock. So the key's next task begins only when that one is done or terminal.
 * L3 A hand-out counts against the rate for 60 seconds, and for up to one more, because those of one second count together.
 */
import type { KeyLimit } from '../../../definitions/model/service-policy.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { EXPIRY_MARGIN_MS, IS_LOCKED, IS_SETTLED } from './contract-rules.ts';

export interface ScopedKeyLimit extends KeyLimit {
  /** Queues with the same scope share their keys. */
  readonly scope: string;
}

const MINUTE_AGO = `now() - interval '1 minute'`;

/** Builds a FROM item of the tasks `t` that a concurrency key's row lists and that meet the condition. */
const listed = (condition: string, row = 'g'): string => `unnest(${row}.task_ids) AS listed (id)
        CROSS JOIN LATERAL (
          SELECT t.id, t.channel, t.deployment_id, t.created_at, t.visible_at, t.deadline,
            t.visible_at <= now() AND ${IS_SETTLED} AS is_due
          FROM external_task AS t
          WHERE t.id = listed.id AND ${condition}
          LIMIT 1
        ) AS t`;

/** Holds if task `t` still occupies its concurrency key (L2). It avoids `state = 'open'`, so the planner uses the primary key. */
const KEEPS_KEY = `t.state NOT IN ('failed', 'blocked') AND NOT t.held AND (t.deadline IS NULL OR t.deadline > now())`;

/** The claim's SQL parameters for key limits. Each is an array with an entry for each channel and deployment. */
const [SCOPES, MAX_CONCURRENT, PER_MINUTE] = ['$22::text[]', '$23::integer[]', '$24::integer[]'];

const ofQueue = (parameter: string, row: string): string => `(${parameter})[${row}.queue + 1]`;

/** Returns SQL for the scope of the row's `queue`, which is null if that queue has no limits for its keys. */
export const scopeOf = (row: string): string => `${ofQueue(SCOPES, row)} COLLATE "C"`;

/** Builds the condition that the queue of `row` hands out one task of a key at a time. */
export const isOneAtATime = (row: string): string => `${ofQueue(MAX_CONCURRENT, row)} = 1`;

/** Returns SQL for the id of the watch that lists the open keys of the row's `queue`, which is null if they must be walked. */
export const watchOf = (row: string): string => ofQueue('$25::text[]', row);

/** Returns the SQL of each limit of the row's `queue`. */
const limitOf = (row: string): Record<keyof ScopedKeyLimit, string> => ({
  scope: scopeOf(row),
  maxConcurrent: ofQueue(MAX_CONCURRENT, row),
  perMinute: ofQueue(PER_MINUTE, row),
});

/**
 * Builds a join `gate` for one concurrency key in the queue of `row`. Its `room` is the number of the key's tasks that may be
 * handed out, or null if the queue has no limits. If `holder_id` is set, only that task may be handed out.
 */
export function keyGate(row: string, key: string, limit = limitOf(row)): string {
  const { scope, maxConcurrent, perMinute } = limit;
  return `
  CROSS JOIN LATERAL (
    SELECT used.holder_id,
      CASE WHEN used.is_holder_away THEN 0
        ELSE LEAST(${maxConcurrent} - COALESCE(used.lock_count, 0), ${perMinute} - COALESCE(used.start_count, 0))
      END AS room
    FROM (SELECT) AS always
    LEFT JOIN LATERAL (
      SELECT holder.id AS holder_id, NOT holder.is_ready AS is_holder_away,
        (SELECT count(*)::integer FROM ${listed(IS_LOCKED)}) AS lock_count,
        (SELECT sum(s.count)::integer FROM unnest(g.start_times, g.start_counts) AS s (at, count) WHERE s.at > ${MINUTE_AGO})
          AS start_count
      FROM task_key AS g
      LEFT JOIN LATERAL (
        SELECT t.id, t.is_due AND EXISTS (
          SELECT FROM pair WHERE pair.queue = ${row}.queue AND pair.channel = t.channel AND pair.deployment_id = t.deployment_id
        ) AS is_ready
        FROM ${listed(KEEPS_KEY)}
        WHERE ${maxConcurrent} = 1
        ORDER BY t.created_at, t.id
        LIMIT 1
      ) AS holder ON true
      WHERE g.scope = ${scope} AND g.key = ${key}
      OFFSET 0
    ) AS used ON true
    OFFSET 0
  ) AS gate`;
}

/** Builds SQL for the next time at which `keyGate` may give another result although nothing is written, or null. */
export const nextChangeOfKey = (scope: string, key: string): string => `(
        SELECT min(change.at)
        FROM task_key AS g
        CROSS JOIN LATERAL (
          SELECT unnest(g.start_times) + interval '1 minute'
          UNION ALL
          SELECT unnest(ARRAY[t.visible_at, t.visible_at + interval '${EXPIRY_MARGIN_MS} milliseconds', t.deadline])
          FROM ${listed('true')}
        ) AS change (at)
        WHERE g.scope = ${scope} AND g.key = ${key} AND change.at > now())`;

/** Uses the primary keys. Unlocked tasks leave the key's list: if one still occupied the key, no other would be claimed (L2). */
export const DEBIT_KEYS: Statement = {
  name: 'debit_keys',
  text: `
INSERT INTO task_key AS g (scope, key, task_ids, start_times, start_counts)
SELECT d.scope, d.key, COALESCE(array_agg(d.id) FILTER (WHERE d.has_limit), '{}'),
  CASE WHEN bool_or(d.has_rate) THEN ARRAY[now()] ELSE '{}' END,
  CASE WHEN bool_or(d.has_rate) THEN ARRAY[count(*)::integer] ELSE '{}' END
FROM unnest($1::uuid[], $2::text[], $3::text[], $4::boolean[], $5::boolean[]) AS d (id, scope, key, has_limit, has_rate)
GROUP BY d.scope, d.key
ON CONFLICT (scope, key) DO UPDATE
SET used_at = now(),
  task_ids = excluded.task_ids || ARRAY(SELECT t.id FROM ${listed(IS_LOCKED)} WHERE t.id <> ALL (excluded.task_ids)),
  (start_times, start_counts) = (
    SELECT COALESCE(array_agg(second.at), '{}'), COALESCE(array_agg(second.count), '{}')
    FROM (
      SELECT max(s.at) AS at, sum(s.count)::integer AS count
      FROM unnest(g.start_times || excluded.start_times, g.start_counts || excluded.start_counts) AS s (at, count)
      WHERE s.at > ${MINUTE_AGO}
      GROUP BY date_trunc('second', s.at)
    ) AS second
  )`,
};

export interface KeyDebit {
  readonly taskId: string;
  readonly key: string;
  readonly limit: ScopedKeyLimit;
}

/** Notes the tasks that a claim has handed out, in its transaction. */
export function debitKeys(transaction: Connection, debits: readonly KeyDebit[]): Promise<unknown> {
  return transaction.run(DEBIT_KEYS, [
    debits.map(({ taskId }) => taskId),
    debits.map(({ limit }) => limit.scope),
    debits.map(({ key }) => key),
    debits.map(({ limit }) => limit.maxConcurrent !== null),
    debits.map(({ limit }) => limit.perMinute !== null),
  ]);
}

/** Builds the condition that no task occupies a concurrency key. Its row can be deleted a minute after its last use. */
export const isKeyFree = (row: string): string =>
  `NOT EXISTS (SELECT FROM ${listed(`t.state <> 'failed'`, row)})`;

/** Scans `task_key`, and `external_task_fetch` for the pairs. It is for a virtual clock; replicas find these times by polling. */
export const NEXT_KEY_OPENING: Statement = {
  name: 'next_key_opening',
  text: `
SELECT (EXTRACT(EPOCH FROM min(next.at) - now()) * 1000)::double precision AS "delayMs"
FROM (
  SELECT unnest(start_times) + interval '1 minute' AS at
  FROM task_key
  UNION ALL
  SELECT due.at
  FROM unnest($1::text[], $2::text[]) AS pair (channel, deployment_id)
  CROSS JOIN LATERAL (
    SELECT t.visible_at + (t.lock_owner IS NOT NULL)::integer * interval '${EXPIRY_MARGIN_MS} milliseconds' AS at
    FROM external_task AS t
    WHERE t.channel = pair.channel COLLATE "C" AND t.deployment_id = pair.deployment_id COLLATE "C"
      AND t.state = 'open' AND NOT t.held
    OFFSET 0
  ) AS due
) AS next
WHERE next.at > now()`,
};

/** Returns the milliseconds until a lock, delay or rate limit may expire and free a task of these channels, or null if never. */
export async function nextKeyOpeningMs(
  connection: Connection,
  pairs: readonly { readonly channel: string; readonly deploymentId: string }[],
): Promise<number | null> {
  const values = [pairs.map(({ channel }) => channel), pairs.map(({ deploymentId }) => deploymentId)];
  return (await connection.run<{ delayMs: number | null }>(NEXT_KEY_OPENING, values))[0]?.delayMs ?? null;
}
