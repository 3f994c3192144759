/**
 * A claim walks the concurrency keys that have a task, and passes over those without room. Where those are many, the queue gets
 * a _watch_: `watched_key` says which keys are open, and claims read only those. All of this needs the lock of the service's gate.
 *
 * W1 Each write of a task leaves a row for its key (migration 58). Before each claim, the keys with such a row are checked, and so
 *    are those whose lock, retry, deadline or rate may have run out. So a watch changes what a claim costs, and not what it finds.
 * W2 A watch begins only while no transaction has written a task of the channel. So it sees each write, or that write sees it.
 * W3 A claim does at most a page of this work. While more is left, it walks the keys as usual.
 * W4 A watch lapses when few keys wait or nobody claims. Claims stop using it long before the triggers stop writing.
 */
import { advisoryLocks } from '../advisory-locks.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { onlyRow } from '../driver/returning.ts';
import { CUTOFF, purgeOf, walking } from '../maintenance/purge-walk.ts';
import { isQueuedOn } from './claim.ts';
import { IS_SETTLED } from './contract-rules.ts';
import { FAIRNESS_KEY, IS_OPEN_BY_KEY } from './fair-claim.ts';
import type { LivePair } from './fetch.ts';
import { keyGate, nextChangeOfKey, type ScopedKeyLimit } from './key-limits.ts';

/** Passing over so many keys costs a claim about as much as the statements of a watch. */
export const MIN_BLOCKED_KEYS = 32;

/** A page has so many tasks or changes (W3). It takes some tenths of a second. */
const PAGE_ROWS = 10_000;

/** The triggers write for a watch until this long after its renewal. */
export const KEY_WATCH_RETENTION_MS = 30 * 60_000;

const IS_CURRENT = `w.renewed_at > now() - interval '10 minutes'`;

export interface KeyedQueue {
  /** The name changes with the pairs and the limit, because they decide which keys are open. */
  readonly name: string;
  readonly pairs: readonly [LivePair, ...LivePair[]];
  readonly limit: ScopedKeyLimit;
}

/** Uses the unique indexes. A lapsed watch has missed changes, so it gets a new id and leaves its keys to the purge. */
export const BEGIN_KEY_WATCH: Statement = {
  name: 'begin_key_watch',
  text: `
INSERT INTO key_watch AS w (name, tenant, channel)
SELECT $1::text, d.tenant, d.channel
FROM (SELECT tenant, split_part($3::text, '@', 1) AS channel FROM deployment WHERE id = $2::text OFFSET 0) AS d
WHERE pg_try_advisory_xact_lock(${advisoryLocks.keyWriters('d.tenant', 'd.channel')})
ON CONFLICT (name) DO UPDATE
SET id = DEFAULT, listed_priority = DEFAULT, listed_key = DEFAULT, renewed_at = DEFAULT
WHERE NOT ${IS_CURRENT}`,
};

/** Begins a watch, unless the queue has one or a writer is in the way (W2). */
export async function beginKeyWatch(
  transaction: Connection,
  { name, pairs: [pair] }: KeyedQueue,
): Promise<void> {
  await transaction.run(BEGIN_KEY_WATCH, [name, pair.deploymentId, pair.channel]);
}

/** Uses the unique index, and `watched_key_check` once a minute. */
export const RENEW_KEY_WATCH: Statement = {
  name: 'renew_key_watch',
  text: `
WITH renewed AS (
  UPDATE key_watch AS w
  SET renewed_at = CASE
    WHEN w.listed_key IS NOT NULL
      OR EXISTS (SELECT FROM watched_key AS k WHERE k.watch_id = w.id OFFSET ${MIN_BLOCKED_KEYS - 1}) THEN now()
    ELSE '-infinity' END
  WHERE w.name = $1::text AND ${IS_CURRENT} AND w.renewed_at < now() - interval '1 minute'
)
SELECT w.id, w.listed_priority AS "listedPriority", w.listed_key AS "listedKey"
FROM key_watch AS w
WHERE w.name = $1::text AND ${IS_CURRENT}`,
};

interface WatchRow {
  readonly id: string;
  readonly listedPriority: number | null;
  readonly listedKey: string | null;
}

const PAIRS = `pair (channel, deployment_id, queue) AS (SELECT unnest($2::text[]), unnest($3::text[]), 0)`;

/** Uses `external_task_keyed`. It lists the keys of the next page of tasks, to be checked. */
export const LIST_WATCHED_KEYS: Statement = {
  name: 'list_watched_keys',
  text: `
WITH ${PAIRS},
page AS MATERIALIZED (
  SELECT own.priority, own.key
  FROM pair
  CROSS JOIN LATERAL (
    SELECT t.priority, ${FAIRNESS_KEY} AS key
    FROM external_task AS t
    WHERE ${isQueuedOn('pair', IS_OPEN_BY_KEY)}
      AND t.policy ->> 'fairnessKey' IS NOT NULL
      AND (t.priority, ${FAIRNESS_KEY}) > ($5::integer, $6::text)
    ORDER BY 1, 2
    LIMIT $4::integer
  ) AS own
  ORDER BY 1, 2
  LIMIT $4::integer
),
added AS (
  INSERT INTO watched_key (watch_id, key, priority) SELECT DISTINCT $1::uuid, key, priority FROM page
)
UPDATE key_watch
SET (listed_priority, listed_key) = (SELECT priority, key FROM page ORDER BY 1, 2 OFFSET $4::integer - 1)
WHERE id = $1::uuid
RETURNING listed_key IS NULL AS "isDone"`,
};

const LIMIT = { scope: '$5::text COLLATE "C"', maxConcurrent: '$6::integer', perMinute: '$7::integer' };

/** Uses the indexes of `watched_key`, and `external_task_keyed`. It replaces all rows of a key by one for each priority that has a task. */
export const CHECK_WATCHED_KEYS: Statement = {
  name: 'check_watched_keys',
  text: `
WITH ${PAIRS},
due AS MATERIALIZED (
  SELECT key FROM watched_key WHERE watch_id = $1::uuid AND check_at <= now() ORDER BY check_at LIMIT $4::integer
),
gone AS (
  DELETE FROM watched_key
  WHERE ctid = ANY (ARRAY(
    SELECT own.ctid
    FROM (SELECT DISTINCT key FROM due) AS d
    CROSS JOIN LATERAL (SELECT ctid, watch_id FROM watched_key WHERE key = d.key COLLATE "default" OFFSET 0) AS own
    WHERE own.watch_id = $1::uuid))
  RETURNING key, priority
),
checked AS (
  INSERT INTO watched_key (watch_id, key, priority, is_open, check_at)
  SELECT $1::uuid, k.key, k.priority, first.visible_at <= now() AND gate.room > 0,
    CASE WHEN first.visible_at > now() THEN first.visible_at
      WHEN gate.room > 0 THEN first.deadline
      ELSE ${nextChangeOfKey(LIMIT.scope, 'k.key')} END
  FROM (SELECT DISTINCT key, priority, 0 AS queue FROM gone) AS k
  CROSS JOIN LATERAL (
    SELECT own.visible_at, own.deadline
    FROM pair
    CROSS JOIN LATERAL (
      SELECT t.visible_at, t.deadline
      FROM external_task AS t
      WHERE ${isQueuedOn('pair', IS_OPEN_BY_KEY)}
        AND t.priority = k.priority
        AND ${FAIRNESS_KEY} = k.key
        AND (t.deadline IS NULL OR t.deadline > now())
        AND ${IS_SETTLED}
      ORDER BY t.visible_at
      LIMIT 1
    ) AS own
    ORDER BY own.visible_at
    LIMIT 1
  ) AS first${keyGate('k', 'k.key', LIMIT)}
)
SELECT count(*) < $4::integer AS "isDone"
FROM due`,
};

/** Brings the queue's watch up to date for a claim in the same transaction. Returns null if the queue has none. */
export async function updateKeyWatch(
  transaction: Connection,
  { name, pairs, limit }: KeyedQueue,
): Promise<{ readonly id: string; readonly isComplete: boolean } | null> {
  const [watch] = await transaction.run<WatchRow>(RENEW_KEY_WATCH, [name]);
  if (watch === undefined) return null;
  const { id, listedPriority, listedKey } = watch;
  const values = [
    id,
    pairs.map(({ channel }) => channel),
    pairs.map(({ deploymentId }) => deploymentId),
    PAGE_ROWS,
  ];
  const runPage = async (statement: Statement, more: readonly unknown[]): Promise<boolean> =>
    onlyRow(await transaction.run<{ readonly isDone: boolean }>(statement, [...values, ...more])).isDone;
  const isListed = listedKey === null || (await runPage(LIST_WATCHED_KEYS, [listedPriority, listedKey]));
  const isChecked = await runPage(CHECK_WATCHED_KEYS, [limit.scope, limit.maxConcurrent, limit.perMinute]);
  return { id, isComplete: isListed && isChecked };
}

export const PURGE_KEY_WATCHES: Statement = {
  name: 'purge_key_watches',
  text: walking({ table: 'key_watch', mayGo: `r.renewed_at <= ${CUTOFF}` }),
};

export const purgeKeyWatches = purgeOf(PURGE_KEY_WATCHES);

export const PURGE_WATCHED_KEYS: Statement = {
  name: 'purge_watched_keys',
  text: walking({
    table: 'watched_key',
    mayGo: `r.watch_id <> ALL (ARRAY(SELECT id FROM key_watch WHERE renewed_at > ${CUTOFF}))`,
  }),
};

export const purgeWatchedKeys = purgeOf(PURGE_WATCHED_KEYS);
