/**
 * The parts of a claim that shares a queue out among its fairness keys, and that stops at the allowance of each service.
 * They stand between the search for candidates and the rest of `claim.ts`.
 *
 * R1 Within one priority, keys take turns in their own order, beginning at the queue's `nextKey` and wrapping around.
 * R2 The walk over the keys is as long as the claim has room, however many keys and tasks there are.
 * R3 A task without a key is taken when it is among the oldest. It was parked by a deployment without `fairness-key`.
 */
import { BODY_BYTES } from './bodies.ts';

/** Of a task `t`, as `external_task_fair` has it. */
const FAIRNESS_KEY = `(t.policy ->> 'fairnessKey') COLLATE "C"`;

/** Of one fair queue in one claim. A level reads up to a quarter of its square in rows, which takes a few milliseconds. */
export const MAX_FAIR_TASKS = 128;

export interface ClaimParts {
  /** Of a task `t` and a row with the pair's columns: it is of that pair, and may be handed out now. */
  readonly isReady: (pair: string) => string;
  /** The fetchable tasks of a `level`, oldest first. */
  readonly readyTasks: (priorities: string, moreColumns?: string) => string;
  readonly maxLevels: number;
  /** The parameter with the `nextKey` of each pair. */
  readonly nextKeys: string;
}

const place = (row: string): string =>
  ['queue', 'channel', 'deployment_id', 'wanted', 'priority', 'next_key']
    .map((name) => `${row}.${name}`)
    .join(', ');

/** `fair_key`: for each level, the keys that have a task, in the order of their turns. */
function fairKeys({ isReady, maxLevels, nextKeys }: ClaimParts): string {
  const firstKey = (row: string, condition: string, isWrapped: string): string => `(
      SELECT ${FAIRNESS_KEY} AS key, ${isWrapped} AS is_wrapped
      FROM external_task AS t
      WHERE ${isReady(row)}
        AND t.priority = ${row}.priority
        AND t.policy ->> 'fairnessKey' IS NOT NULL
        AND ${condition}
      ORDER BY ${FAIRNESS_KEY}, t.visible_at
      LIMIT 1
    )`;
  return `
fair_level AS (
  SELECT level.queue, level.channel, level.deployment_id, level.wanted, level.priority,
    (${nextKeys}::text[])[level.queue + 1] COLLATE "C" AS next_key
  FROM level
  WHERE level.depth < ${maxLevels}
),
fair_key (queue, channel, deployment_id, wanted, priority, next_key, key, is_wrapped, depth) AS (
  SELECT ${place('l')}, first.key, first.is_wrapped, 1
  FROM fair_level AS l
  CROSS JOIN LATERAL (
    ${firstKey('l', `${FAIRNESS_KEY} >= l.next_key`, 'false')}
    UNION ALL
    ${firstKey('l', `${FAIRNESS_KEY} < l.next_key`, 'true')}
    LIMIT 1
  ) AS first
  UNION ALL
  SELECT ${place('k')}, next.key, next.is_wrapped, k.depth + 1
  FROM fair_key AS k
  CROSS JOIN LATERAL (
    ${firstKey('k', `NOT k.is_wrapped AND ${FAIRNESS_KEY} > k.key`, 'false')}
    UNION ALL
    ${firstKey('k', `${FAIRNESS_KEY} > CASE WHEN k.is_wrapped THEN k.key ELSE '' END AND ${FAIRNESS_KEY} < k.next_key`, 'true')}
    LIMIT 1
  ) AS next
  WHERE k.depth <= k.wanted
)`;
}

/**
 * `found`: the candidates, with a `visible_at` that puts them in the order of their turns. Those with a key count as one
 * deployment, because turns between deployments would undo the turns between keys.
 */
export function fairCandidates(parts: ClaimParts): string {
  const { isReady, readyTasks, maxLevels } = parts;
  return `${fairKeys(parts)},
keyed AS (
  SELECT ready.id, ready.address, k.queue, k.channel, k.priority, ready.visible_at, ready.size_bytes,
    k.key, k.is_wrapped,
    row_number() OVER (PARTITION BY k.queue, k.priority, k.key ORDER BY ready.visible_at, ready.id) AS round
  FROM (
    SELECT ${place('f')}, f.key, f.is_wrapped,
      count(*) OVER (PARTITION BY f.channel, f.deployment_id, f.priority) AS key_count
    FROM fair_key AS f
  ) AS k
  CROSS JOIN LATERAL (
    SELECT t.id, t.ctid AS address, t.visible_at, ${BODY_BYTES} AS size_bytes
    FROM external_task AS t
    WHERE ${isReady('k')}
      AND t.priority = k.priority
      AND ${FAIRNESS_KEY} = k.key
    ORDER BY t.visible_at, t.id
    LIMIT k.wanted + 2 - k.key_count
  ) AS ready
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
  CROSS JOIN LATERAL (${readyTasks('=', `, t.policy ->> 'fairnessKey' IS NOT NULL AS has_key`)}
  ) AS ready
  WHERE level.depth < ${maxLevels}
    AND NOT ready.has_key
  UNION ALL
  SELECT ready.id, ready.address, level.queue, level.channel, level.deployment_id, ready.priority, ready.visible_at,
    ready.size_bytes, NULL
  FROM level
  CROSS JOIN LATERAL (${readyTasks('<=')}
  ) AS ready
  WHERE level.depth = ${maxLevels}
)`;
}

/**
 * `candidate`: of the rows `found`, as many as each gate allows, the most urgent first.
 * @param gates the parameter with a number for each pair's gate; @param allowances that with its allowance, or null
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
