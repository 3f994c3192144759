/**
 * Builds the parts of a claim that share a queue among its fairness keys, and that apply each service's limit. They run between
 * the search for candidates and the rest of `claim.ts`.
 *
 * R1 Within one priority, keys take turns in sorted order, beginning at the queue's `nextKey` and wrapping around.
 * R2 The search stops when it has enough keys to fill the claim, however many keys and tasks there are.
 * R3 A task without a key is taken when it is among the oldest. It was parked by a deployment without `fairness-key`.
 * R4 A concurrency key is a fairness key with limits (`key-limits.ts`). A key at its limit is skipped in one step, whatever its
 *    backlog. The other keys offer their first tasks over all deployments and priorities of the queue.
 * R5 With positions, the keys of a level are those that the last full pass found, and those of the tasks that came due since.
 *    Each key is read from its own position. If the pass found too many keys to list, they are searched as usual.
 * R6 A key whose tasks run one at a time is read from its start, because no task may overtake one in front of the position.
 * R7 Without positions, the keys of a queue that has a watch are not walked. The watch lists the open ones (`key-watches.ts`).
 */
import { BODY_BYTES } from './bodies.ts';
import { isOneAtATime, keyGate, scopeOf, watchOf } from './key-limits.ts';

/** This is the key of a task `t`, written as the index `external_task_keyed` has it. */
export const FAIRNESS_KEY = `(t.policy ->> 'fairnessKey') COLLATE "C"`;

/**
 * This is `state = 'open'` as `external_task_keyed` has it. `external_task_fetch` does not match these words, so no statistics can
 * make the planner look for a key there, among all tasks of the queue.
 */
export const IS_OPEN_BY_KEY = `t.state NOT IN ('failed', 'blocked')`;

/** The most tasks that one claim takes from a fair queue. For n tasks a priority level reads up to n²/4 rows, in milliseconds. */
export const MAX_FAIR_TASKS = 128;

/** A full pass lists at most so many keys for a level. Among more, the usual search soon meets a live task. This is a guess. */
export const MAX_LISTED_KEYS = 500;

export interface ClaimParts {
  /** Returns the condition that a task `t` belongs to the row `pair` and may be handed out now. */
  readonly isReady: (pair: string, isOpen?: string) => string;
  /** This is like `isReady`, but includes the tasks that an earlier round found locked by others. */
  readonly isDue: (pair: string, isOpen?: string) => string;
  /** Builds the query for the fetchable tasks of one priority level, oldest first. */
  readonly readyTasks: (priorities: string, moreColumns?: string, moreConditions?: string) => string;
  readonly maxLevels: number;
  /** The SQL parameter that has, for each channel and deployment, the fairness key whose turn is next. */
  readonly nextKeys: string;
  /** A queue of the claim has limits for its keys. */
  readonly hasKeyLimits: boolean;
  /** The CTE `level` is that of `givenLevels` (R5). This needs `hasKeyLimits`. */
  readonly hasPositions: boolean;
}

const place = (row: string): string =>
  ['queue', 'channel', 'deployment_id', 'wanted', 'priority', 'next_key']
    .map((name) => `${row}.${name}`)
    .join(', ');

/** SQL for the number of keys to visit. With key limits it grows by one for each contended task, whose key may yield nothing. */
const LIMITED_REACH = 'k.wanted + CASE WHEN k.room IS NULL THEN 0 ELSE cardinality($1::uuid[]) END';

/**
 * Builds SQL for a JSON object with each key of the row `level` that has a fetchable task, and the time for which its first one has
 * been so. It is null if there are too many keys.
 */
export function keysOfLevel(isDue: ClaimParts['isDue']): string {
  const firstTask = (condition: string): string => `(
      SELECT ${FAIRNESS_KEY} AS key, t.visible_at
      FROM external_task AS t
      WHERE ${isDue('level', IS_OPEN_BY_KEY)}
        AND t.priority = level.priority
        AND ${FAIRNESS_KEY} ${condition}
      ORDER BY ${FAIRNESS_KEY}, t.visible_at
      LIMIT 1
    )`;
  return `(
    WITH RECURSIVE head (key, visible_at) AS (
      ${firstTask(`>= ''`)}
      UNION ALL
      SELECT next.key, next.visible_at FROM head CROSS JOIN LATERAL ${firstTask('> head.key')} AS next
    )
    SELECT CASE WHEN count(*) <= ${MAX_LISTED_KEYS}
      THEN COALESCE(jsonb_object_agg(key, extract(epoch FROM now() - visible_at) * 1000), '{}') END
    FROM (SELECT key, visible_at FROM head LIMIT ${MAX_LISTED_KEYS + 1}) AS listed)`;
}

const isLevelOf = (row: string): string =>
  `level.channel = ${row}.channel AND level.deployment_id = ${row}.deployment_id AND level.priority = ${row}.priority`;

/** Builds SQL for the position of a key in the row `level`. */
const keyPosition = (key: string): string =>
  `CASE WHEN level.keys IS NULL THEN '-infinity'
    ELSE level.passed_at - COALESCE((level.keys ->> ${key})::float8, 0) * interval '1 millisecond' END`;

/** Builds the query that adds the listed and the recent keys to `fair_key` (R5). It looks at keys only until it has enough. */
function positionedKeys({ isReady }: ClaimParts): string {
  return `
  SELECT ${place('l')}, k.key, k.is_wrapped, k.room, k.holder_id
  FROM fair_level AS l
  JOIN level ON ${isLevelOf('l')} AND level.keys IS NOT NULL
  CROSS JOIN LATERAL (
    SELECT known.key, known.is_wrapped, gate.room, gate.holder_id
    FROM (
      SELECT DISTINCT named.key COLLATE "C" < l.next_key AS is_wrapped, named.key COLLATE "C" AS key
      FROM (
        SELECT jsonb_object_keys(level.keys)
        UNION ALL
        (SELECT t.policy ->> 'fairnessKey'
          FROM external_task AS t
          WHERE ${isReady('level')}
            AND t.priority = level.priority
            AND t.visible_at >= level.passed_at
          ORDER BY t.visible_at
          LIMIT ${MAX_LISTED_KEYS})
      ) AS named (key)
      ORDER BY 1, 2
    ) AS known
    CROSS JOIN LATERAL (
      SELECT
      FROM external_task AS t
      WHERE ${isReady('level', IS_OPEN_BY_KEY)}
        AND t.priority = level.priority
        AND ${FAIRNESS_KEY} = known.key
        AND t.visible_at >= ${keyPosition('known.key')}
      ORDER BY t.visible_at
      LIMIT 1
    ) AS first${keyGate('l', 'known.key')}
    WHERE COALESCE(gate.room, 1) > 0
    ORDER BY known.is_wrapped, known.key
    LIMIT l.wanted + 1 + CASE WHEN ${scopeOf('l')} IS NULL THEN 0 ELSE cardinality($1::uuid[]) END
  ) AS k`;
}

const mayHaveWatch = ({ hasKeyLimits, hasPositions }: ClaimParts): boolean => hasKeyLimits && !hasPositions;

/** Builds a further condition on the row `level`: its keys must be found among its tasks (R7). */
const andIsUnwatched = (parts: ClaimParts): string =>
  mayHaveWatch(parts) ? ` AND ${watchOf('level')} IS NULL` : '';

/** Builds the query that adds the first open keys of each watched level to `visited_key` (R7). */
function watchedKeys({ maxLevels, nextKeys }: ClaimParts): string {
  const limit = 'LIMIT l.wanted + 1 + cardinality($1::uuid[])';
  const openKeys = (condition: string, isWrapped: boolean): string => `(
        SELECT w.priority, w.key, ${isWrapped} AS is_wrapped
        FROM watched_key AS w
        WHERE w.watch_id::text = ${watchOf('l')} AND w.is_open AND ${condition}
        ORDER BY w.priority DESC, w.key
        ${limit}
      )`;
  const isOfLevel = 'NOT l.is_last AND w.priority = l.priority';
  return `
    UNION ALL
    SELECT l.queue, l.wanted, w.priority, w.key, w.is_wrapped, gate.room, gate.holder_id
    FROM (
      SELECT DISTINCT level.queue, level.wanted, level.priority, level.depth = ${maxLevels} AS is_last,
        (${nextKeys}::text[])[level.queue + 1] COLLATE "C" AS next_key
      FROM level
      WHERE ${watchOf('level')} IS NOT NULL
    ) AS l
    CROSS JOIN LATERAL (
      ${openKeys(`${isOfLevel} AND w.key >= l.next_key`, false)}
      UNION ALL
      ${openKeys(`${isOfLevel} AND w.key < l.next_key`, true)}
      UNION ALL
      ${openKeys('l.is_last AND w.priority <= l.priority', false)}
      ${limit}
    ) AS w${keyGate('l', 'w.key')}`;
}

/** Builds the CTE `fair_key`, which lists for each priority level the keys that have a task, in round-robin order. */
function fairKeys(parts: ClaimParts): string {
  const { isReady, maxLevels, nextKeys, hasKeyLimits, hasPositions } = parts;
  const [gateOf, gateColumns, step, reach] = hasKeyLimits
    ? [keyGate, ', gate.room, gate.holder_id', '(COALESCE(gate.room, 1) > 0)::integer', LIMITED_REACH]
    : [() => '', '', '1', 'k.wanted'];
  const firstKey = (row: string, condition: string, isWrapped: string): string => `(
      SELECT ${FAIRNESS_KEY} AS key, ${isWrapped} AS is_wrapped
      FROM external_task AS t
      WHERE ${isReady(row, IS_OPEN_BY_KEY)}
        AND t.priority = ${row}.priority
        AND t.policy ->> 'fairnessKey' IS NOT NULL
        AND ${condition}
      ORDER BY ${FAIRNESS_KEY}, t.visible_at
      LIMIT 1
    )`;
  const [walked, walkedLevels] = hasPositions
    ? [
        'walked_key',
        `(SELECT ${place('l')} FROM fair_level AS l JOIN level ON ${isLevelOf('l')} AND level.keys IS NULL OFFSET 0)`,
      ]
    : ['fair_key', 'fair_level'];
  const withPositioned = `,
fair_key AS (
  SELECT ${place('k')}, k.key, k.is_wrapped, k.room, k.holder_id FROM walked_key AS k
  UNION ALL${positionedKeys(parts)}
)`;
  return `
fair_level AS (
  SELECT level.queue, level.channel, level.deployment_id, level.wanted, level.priority,
    (${nextKeys}::text[])[level.queue + 1] COLLATE "C" AS next_key
  FROM level
  WHERE level.depth < ${maxLevels}${andIsUnwatched(parts)}
),
${walked} AS (
  SELECT ${place('l')}, first.key, first.is_wrapped, ${step} AS depth${gateColumns}
  FROM ${walkedLevels} AS l
  CROSS JOIN LATERAL (
    ${firstKey('l', `${FAIRNESS_KEY} >= l.next_key`, 'false')}
    UNION ALL
    ${firstKey('l', `${FAIRNESS_KEY} < l.next_key`, 'true')}
    LIMIT 1
  ) AS first${gateOf('l', 'first.key')}
  UNION ALL
  SELECT ${place('k')}, next.key, next.is_wrapped, k.depth + ${step}${gateColumns}
  FROM ${walked} AS k
  CROSS JOIN LATERAL (
    ${firstKey('k', `NOT k.is_wrapped AND ${FAIRNESS_KEY} > k.key`, 'false')}
    UNION ALL
    ${firstKey('k', `${FAIRNESS_KEY} > CASE WHEN k.is_wrapped THEN k.key ELSE '' END AND ${FAIRNESS_KEY} < k.next_key`, 'true')}
    LIMIT 1
  ) AS next${gateOf('k', 'next.key')}
  WHERE k.depth <= ${reach}
)${hasPositions ? withPositioned : ''}`;
}

/** Builds the CTE `visited_key`, with the room of each key that the claim looks at. The keys of the last level are found by a scan. */
function visitedKeys(parts: ClaimParts): string {
  return `
visited_key AS (
    SELECT f.queue, f.wanted, f.priority, f.key, f.is_wrapped, f.room, f.holder_id
    FROM fair_key AS f
    UNION ALL
    SELECT level.queue, level.wanted, low.priority, low.key, false, gate.room, gate.holder_id
    FROM level
    CROSS JOIN LATERAL (
      SELECT t.policy ->> 'fairnessKey' AS key, max(t.priority) AS priority
      FROM external_task AS t
      WHERE ${parts.isReady('level')}
        AND t.priority <= level.priority
      GROUP BY 1
    ) AS low${keyGate('level', 'low.key')}
    WHERE level.depth = ${parts.maxLevels} AND ${scopeOf('level')} IS NOT NULL${andIsUnwatched(parts)}
      AND low.key IS NOT NULL${mayHaveWatch(parts) ? watchedKeys(parts) : ''}
)`;
}

/**
 * Builds the CTE `limited`, with the tasks that fit within their concurrency key's limits (R4). A task that another transaction
 * has locked keeps its place, so the next task cannot overtake it.
 */
function limitedTasks(parts: ClaimParts): string {
  const { isDue, maxLevels, hasPositions } = parts;
  const position = `CASE WHEN ${isOneAtATime('k')} THEN '-infinity' ELSE ${keyPosition('k.key')} END`;
  const task = `t.id, t.ctid AS address, t.channel, t.priority, t.visible_at, ${BODY_BYTES} AS size_bytes`;
  const ofLevel = (depth: string, priorities: string): string => `
    SELECT own.id, own.address, own.channel, own.priority, own.visible_at, own.size_bytes
    FROM level
    CROSS JOIN LATERAL (
      SELECT ${task}
      FROM external_task AS t
      WHERE ${isDue('level', IS_OPEN_BY_KEY)}
        AND t.priority ${priorities} level.priority
        AND ${FAIRNESS_KEY} = k.key${hasPositions ? ` AND t.visible_at >= ${position}` : ''}
      ORDER BY t.priority DESC, t.visible_at, t.id
      LIMIT LEAST(k.room, GREATEST(k.reach + 2 - k.key_count, 1))
    ) AS own
    WHERE k.holder_id IS NULL AND level.queue = k.queue AND level.depth ${depth} ${maxLevels}`;
  return `${visitedKeys(parts)},
open_key AS (
  SELECT k.queue, k.key, k.is_wrapped, k.room, k.holder_id, ${LIMITED_REACH} AS reach,
    row_number() OVER (PARTITION BY k.queue ORDER BY max(k.priority) DESC, k.is_wrapped, k.key) AS turn,
    count(*) OVER (PARTITION BY k.queue) AS key_count
  FROM visited_key AS k
  WHERE k.room > 0
  GROUP BY k.queue, k.wanted, k.key, k.is_wrapped, k.room, k.holder_id
),
limited AS (
  SELECT ready.id, ready.address, k.queue, ready.channel, ready.priority, ready.visible_at, ready.size_bytes,
    k.key, k.is_wrapped, k.room,
    row_number() OVER (PARTITION BY ${scopeOf('k')}, k.key ORDER BY ready.priority DESC, ready.visible_at, ready.id) AS round
  FROM open_key AS k
  CROSS JOIN LATERAL (
    (SELECT ${task} FROM external_task AS t WHERE t.id = k.holder_id OFFSET 0)
    UNION ALL${ofLevel('<', '=')}
    UNION ALL${ofLevel('=', '<=')}
  ) AS ready
  WHERE k.turn <= k.reach + 1
),`;
}

const LIMITED_TASKS = `
  UNION ALL
  SELECT l.id, l.address, l.queue, l.channel, l.priority, l.visible_at, l.size_bytes, l.key, l.is_wrapped, l.round
  FROM limited AS l
  WHERE l.round <= l.room AND l.id <> ALL ($1::uuid[])`;

const HAS_KEY = `, t.policy ->> 'fairnessKey' IS NOT NULL AS has_key`;

/**
 * Builds the CTE `found`, with the candidate tasks and a synthetic `visible_at` that puts them in round-robin order. Tasks with a
 * key count as one deployment, because alternating between deployments would undo the order of the keys.
 */
export function fairCandidates(parts: ClaimParts): string {
  const { isReady, readyTasks, maxLevels, hasKeyLimits, hasPositions } = parts;
  const fromPosition = (position: string): string => (hasPositions ? ` AND t.visible_at >= ${position}` : '');
  const ifLimited = (text: string): string => (hasKeyLimits ? text : '');
  return `${fairKeys(parts)},${ifLimited(limitedTasks(parts))}
keyed AS (
  SELECT ready.id, ready.address, k.queue, k.channel, k.priority, ready.visible_at, ready.size_bytes,
    k.key, k.is_wrapped,
    row_number() OVER (PARTITION BY k.queue, k.priority, k.key ORDER BY ready.visible_at, ready.id) AS round
  FROM (
    SELECT ${place('f')}, f.key, f.is_wrapped,
      count(*) OVER (PARTITION BY f.channel, f.deployment_id, f.priority) AS key_count
    FROM fair_key AS f${ifLimited(' WHERE f.room IS NULL')}
  ) AS k
  CROSS JOIN LATERAL (
    SELECT t.id, t.ctid AS address, t.visible_at, ${BODY_BYTES} AS size_bytes
    FROM external_task AS t
    WHERE ${isReady('k', IS_OPEN_BY_KEY)}
      AND t.priority = k.priority
      AND ${FAIRNESS_KEY} = k.key${fromPosition(`(SELECT ${keyPosition('k.key')} FROM level WHERE ${isLevelOf('k')} LIMIT 1)`)}
    ORDER BY t.visible_at, t.id
    LIMIT k.wanted + 2 - k.key_count
  ) AS ready${ifLimited(LIMITED_TASKS)}
),
found AS (
  SELECT c.id, c.address, c.queue, c.channel, c.queue::text AS deployment_id, c.priority,
    min(c.visible_at) OVER (PARTITION BY c.queue, c.priority) + interval '1 microsecond'
      * row_number() OVER (PARTITION BY c.queue, c.priority ORDER BY c.round, c.is_wrapped, c.key) AS visible_at,
    c.size_bytes, c.key
  FROM keyed AS c
  UNION ALL
  SELECT ready.id, ready.address, level.queue, level.channel, level.deployment_id, ready.priority, ready.visible_at,
    ready.size_bytes, NULL
  FROM level
  CROSS JOIN LATERAL (${readyTasks('=', HAS_KEY, fromPosition('level.since'))}
  ) AS ready
  WHERE level.depth < ${maxLevels}
    AND NOT ready.has_key
  UNION ALL
  SELECT ready.id, ready.address, level.queue, level.channel, level.deployment_id, ready.priority, ready.visible_at,
    ready.size_bytes, NULL
  FROM level
  CROSS JOIN LATERAL (${readyTasks('<=', ifLimited(HAS_KEY))}
  ) AS ready
  WHERE level.depth = ${maxLevels}${ifLimited(` AND (${scopeOf('level')} IS NULL OR NOT ready.has_key)`)}
)`;
}

/**
 * Builds the CTE `candidate`, which keeps as many rows of `found` as each service's gate allows, the most urgent first. The SQL
 * parameters `gates` and `allowances` have each pair's gate number and its allowance, which may be null.
 */
export function withinAllowance(gates: string, allowances: string): string {
  return `
candidate AS (
  SELECT c.id, c.address, c.queue, c.channel, c.deployment_id, c.priority, c.visible_at, c.size_bytes
  FROM (
    SELECT f.id, f.address, f.queue, f.channel, f.deployment_id, f.priority, f.visible_at, f.size_bytes,
      row_number() OVER (
        PARTITION BY (${gates}::integer[])[f.queue + 1] ORDER BY f.priority DESC, f.visible_at, f.id
      ) AS position
    FROM found AS f
  ) AS c
  WHERE c.position <= COALESCE((${allowances}::integer[])[c.queue + 1], c.position)
)`;
}
