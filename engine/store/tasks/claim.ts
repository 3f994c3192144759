/** Builds the SQL of the claim, which finds fetchable tasks, assigns them to fetches and locks them. `fetch.ts` has its rules. */
import { BODY_BYTES } from './bodies.ts';
import { IS_SETTLED, lockEnd } from './contract-rules.ts';
import { fairCandidates, keysOfLevel, MAX_FAIR_TASKS, withinAllowance } from './fair-claim.ts';

/**
 * The most priority levels that a claim visits for each channel and deployment, highest first. Within one priority,
 * `external_task_fetch` is ordered by `visible_at`, so the fetchable tasks are one range and locked tasks cost nothing. A query
 * over all priorities reads the locked tasks too: with 100,000 of them on one channel it took 108 ms on PostgreSQL 15, while the
 * whole claim takes 0.7 ms level by level.
 *
 * The last level covers all lower priorities, and is scanned. So giving every task its own priority costs one scan, and not an
 * unbounded number of index lookups.
 */
export const maxLevels = 16;

/** Builds the condition that task `t` is open, not held, and on the channel and deployment of `pair`, for `external_task_fetch`. */
export const isQueuedOn = (
  pair: string,
  isOpen = `t.state = 'open'`,
): string => `t.channel = ${pair}.channel COLLATE "C"
      AND t.deployment_id = ${pair}.deployment_id COLLATE "C"
      AND ${isOpen}
      AND NOT t.held`;

/** A recursive CTE of the priorities in use. It must follow a CTE `pair` with queue, channel, deployment_id and wanted. */
export const LEVELS = `
level (queue, channel, deployment_id, wanted, priority, depth) AS (
  SELECT pair.queue, pair.channel, pair.deployment_id, pair.wanted, top.priority, 1
  FROM pair
  CROSS JOIN LATERAL (
    SELECT t.priority
    FROM external_task AS t
    WHERE ${isQueuedOn('pair')}
    ORDER BY t.priority DESC
    LIMIT 1
  ) AS top
  UNION ALL
  SELECT level.queue, level.channel, level.deployment_id, level.wanted, below.priority, level.depth + 1
  FROM level
  CROSS JOIN LATERAL (
    SELECT t.priority
    FROM external_task AS t
    WHERE ${isQueuedOn('level')}
      AND t.priority < level.priority
    ORDER BY t.priority DESC
    LIMIT 1
  ) AS below
  WHERE level.depth < ${maxLevels}
)`;

/** Builds the same CTE from a parameter that lists `LevelStart`s. The tasks of each level are read from the time `since`. */
export const givenLevels = (parameter: string): string => `
level (queue, channel, deployment_id, wanted, priority, depth, since, passed_at, keys) AS (
  SELECT pair.queue, pair.channel, pair.deployment_id, pair.wanted, given.priority, 1,
    now() - (given."passMs" + given."lateMs") * interval '1 millisecond', now() - given."passMs" * interval '1 millisecond', given.keys
  FROM pair
  JOIN jsonb_to_recordset(${parameter}::jsonb)
    AS given (channel text, "deploymentId" text, priority integer, "passMs" float8, "lateMs" float8, keys jsonb)
    ON given.channel = pair.channel AND given."deploymentId" = pair.deployment_id
)`;

/** This holds for a task `t` that is queued on `pair` and whose time has come. */
const isDue = (pair: string, isOpen?: string): string => `${isQueuedOn(pair, isOpen)}
      AND t.visible_at <= now()
      AND (t.deadline IS NULL OR t.deadline > now())
      AND ${IS_SETTLED}`;

/** This holds for a task `t` that is queued on `pair` and may be handed out now. */
const isReady = (pair: string, isOpen?: string): string => `${isDue(pair, isOpen)}
      AND t.id <> ALL ($1::uuid[])`;

/** Selects the fetchable tasks of one priority level in index order. It reads one extra task, to detect whether more are left. */
const readyTasks = (priorities: string, moreColumns = '', moreConditions = ''): string => `
    SELECT t.id, t.ctid AS address, t.priority, t.visible_at, ${BODY_BYTES} AS size_bytes${moreColumns}
    FROM external_task AS t
    WHERE ${isReady('level')}
      AND t.priority ${priorities} level.priority${moreConditions}
    ORDER BY t.priority DESC, t.visible_at, t.id
    LIMIT level.wanted + 1`;

const PAIRS_AND_SLOTS = `
pair (channel, deployment_id, wanted, queue) AS (
  SELECT unnest($4::text[]), unnest($5::text[]), unnest($6::integer[]), unnest($14::integer[])
),
slot (group_no, position, worker_id, token_hash, lock_ms) AS (
  SELECT unnest($7::integer[]), unnest($8::integer[]), unnest($9::text[]), unnest($10::bytea[]),
    unnest($11::double precision[])
)`;

const REQUEST = `${PAIRS_AND_SLOTS},${LEVELS}`;

/** Builds a CTE of the oldest fetchable tasks at each priority level. */
const oldestAs = (name: string): string => `
${name} AS (
  SELECT ready.id, ready.address, level.queue, level.channel, level.deployment_id, ready.priority, ready.visible_at,
    ready.size_bytes
  FROM level
  CROSS JOIN LATERAL (${readyTasks('=')}
  ) AS ready
  WHERE level.depth < ${maxLevels}
  UNION ALL
  SELECT ready.id, ready.address, level.queue, level.channel, level.deployment_id, ready.priority, ready.visible_at,
    ready.size_bytes
  FROM level
  CROSS JOIN LATERAL (${readyTasks('<=')}
  ) AS ready
  WHERE level.depth = ${maxLevels}
)`;

/** These are the columns of a candidate `c`. */
const TASK = 'c.id, c.address, c.queue, c.channel, c.deployment_id, c.priority, c.visible_at, c.size_bytes';

/** Offers all tasks of a queue to one group of fetches. It serves claims in which no queue is shared. */
const OFFERED_WHOLE = `
share (queue, group_no) AS (
  SELECT unnest($12::integer[]), unnest($13::integer[])
),
offered AS (
  SELECT ${TASK}, share.group_no, NULL::double precision AS lock_ms
  FROM candidate AS c
  JOIN share ON share.queue = c.queue
)`;

/** Offers a shared queue's tasks to its groups of fetches in turn. Tasks over a group's limit for the channel get no group. */
const OFFERED_IN_SHARES = `
share (queue, group_no, share_index, share_count, lock_ms, max_tasks) AS (
  SELECT unnest($12::integer[]), unnest($13::integer[]), unnest($15::integer[]), unnest($16::integer[]),
    unnest($17::double precision[]), unnest($18::integer[])
),
queued AS (
  SELECT ${TASK},
    row_number() OVER (PARTITION BY c.queue, c.deployment_id ORDER BY c.priority DESC, c.visible_at, c.id) AS turn
  FROM candidate AS c
),
dealt AS (
  SELECT ${TASK},
    row_number() OVER (PARTITION BY c.queue ORDER BY c.priority DESC, c.turn, c.visible_at, c.id) - 1 AS deal
  FROM queued AS c
),
offered AS (
  SELECT ${TASK}, share.lock_ms,
    CASE
      WHEN share.max_tasks IS NULL
        OR row_number() OVER (PARTITION BY share.group_no, c.channel ORDER BY c.priority DESC, c.deal, c.visible_at)
          <= share.max_tasks
      THEN share.group_no
    END AS group_no
  FROM dealt AS c
  JOIN share ON share.queue = c.queue AND share.share_index = c.deal % share.share_count
)`;

/** Ranks the candidate tasks, and picks each group's first ones until its slots or the byte limit for bodies run out. */
const WEIGHED = `
turned AS (
  SELECT ${TASK}, c.group_no, c.lock_ms,
    row_number() OVER (PARTITION BY c.deployment_id, c.group_no ORDER BY c.priority DESC, c.visible_at, c.id) AS turn
  FROM offered AS c
),
ranked AS (
  SELECT c.id, c.address, c.queue, c.size_bytes, c.group_no, c.lock_ms,
    row_number() OVER (PARTITION BY c.group_no ORDER BY c.priority DESC, c.turn, c.visible_at, c.id) AS position
  FROM turned AS c
),
weighed AS (
  SELECT c.id, c.address, c.queue, slot.group_no, slot.position, slot.worker_id, slot.token_hash,
    COALESCE(c.lock_ms, slot.lock_ms) AS lock_ms,
    slot.position IS NOT NULL
      AND sum(c.size_bytes) OVER (ORDER BY slot.position NULLS LAST, slot.group_no ROWS UNBOUNDED PRECEDING)
        - c.size_bytes < $2::double precision AS is_picked
  FROM ranked AS c
  LEFT JOIN slot ON slot.group_no = c.group_no AND slot.position = c.position
)`;

const WANTED_LOCK_END = `now() + interval '1 millisecond'
      * COALESCE(l.lock_ms, (t.policy ->> 'lockDurationMs')::double precision, $3::double precision)`;

/** Locks the rows of the picked tasks and assigns them to workers. */
const GRANTED = `
locked AS (
  SELECT w.id, w.group_no, w.position, w.worker_id, w.token_hash, w.lock_ms, found.address
  FROM weighed AS w
  CROSS JOIN LATERAL (
    SELECT t.ctid AS address
    FROM external_task AS t
    WHERE t.ctid = w.address
      AND t.state <> 'failed'
      AND NOT t.held
      AND t.visible_at <= now()
      AND (t.deadline IS NULL OR t.deadline > now())
      AND ${IS_SETTLED}
    FOR UPDATE SKIP LOCKED
  ) AS found
  WHERE w.is_picked
),
granted AS (
  UPDATE external_task AS t
  SET lock_owner = l.worker_id,
    lock_token_hash = l.token_hash,
    locked_at = now(),
    generation = t.generation + 1,
    progress = NULL,
    progress_at = NULL,
    visible_at = ${lockEnd(WANTED_LOCK_END, 'now()')}
  FROM locked AS l
  WHERE t.ctid = l.address
  RETURNING t.id, t.channel, t.tenant, t.module, t.version, t.deployment_id, t.process_id, t.element_id,
    t.instance_id, t.idempotency_key, t.headers, t.content_type, t.body, t.generation, t.retries, t.priority,
    t.visible_at, t.created_at, t.deadline, t.policy, t.lost_locks, t.value_bytes, l.group_no, l.position
)`;

/** These stand for the columns of a task, in a row of the result that is no task. */
const NO_TASK = Array.from({ length: 25 }, () => 'NULL').join(', ');

/** Selects the claim's result: the granted tasks, the picked tasks that were not granted, and each queue's leftover count. */
const selectResult = (moreColumns: string, left: string): string => `
SELECT NULL::uuid AS "contendedId", NULL::integer AS "leftoverCount", NULL::integer AS "leftoverQueue",
  g.channel, g.group_no AS "group", g.position, g.id, g.tenant, g.module, g.version,
  g.deployment_id AS "deploymentId", g.process_id AS "processId", g.element_id AS "elementId",
  g.instance_id AS "instanceId", g.idempotency_key AS "idempotencyKey", g.headers,
  g.content_type AS "contentType", g.body, g.generation, g.retries, g.priority,
  g.visible_at AS "lockExpiresAt", round(date_part('epoch', g.visible_at - now()) * 1e6) / 1000 AS "lockMs",
  g.created_at AS "createdAt", g.deadline, g.policy, g.lost_locks AS "lostLocks", g.value_bytes AS "valueBytes"${moreColumns}
FROM granted AS g
UNION ALL
SELECT CASE WHEN w.is_picked THEN w.id END, count(*)::integer, w.queue,
  ${NO_TASK}${left}
WHERE w.id NOT IN (SELECT g.id FROM granted AS g)
GROUP BY 1, w.queue`;

const WEIGHED_ROWS = '\nFROM weighed AS w';

/** Builds a FROM clause of all tasks that the claim found, including those that a service's limit excluded. */
const allFound = (moreColumns: string): string => `
FROM (
  SELECT f.id, f.queue, f.priority, f.visible_at${moreColumns},
    f.id IN (SELECT picked.id FROM weighed AS picked WHERE picked.is_picked) AS is_picked
  FROM found AS f
) AS w`;

/**
 * The usual claim. It finds tasks by `external_task_fetch`, and locks and updates them by `ctid`. A row that has changed since
 * the statement began has another `ctid`, so it is not granted. The recheck tests `state <> 'failed'` and not `state = 'open'`,
 * which keeps the planner off the partial index.
 *
 * PostgreSQL initialises every node of a plan, even one without rows, and for a few tasks that is most of a claim's cost. So this
 * variant leaves out shared queues and their terms.
 */
export const CLAIM = `
WITH RECURSIVE${REQUEST},${oldestAs('candidate')},${OFFERED_WHOLE},${WEIGHED},${GRANTED}${selectResult('', WEIGHED_ROWS)}`;

/** This claim also supports shared queues and terms for single channels. It takes four more parameters than `CLAIM`. */
export const CLAIM_IN_FULL = `
WITH RECURSIVE${REQUEST},${oldestAs('candidate')},${OFFERED_IN_SHARES},${WEIGHED},${GRANTED}${selectResult('', WEIGHED_ROWS)}`;

const LIMITED = `${withinAllowance('$19', '$20')},${OFFERED_IN_SHARES},${WEIGHED},${GRANTED}`;

/** This claim also applies the limits of services. It takes two more parameters than `CLAIM_IN_FULL`. */
export const CLAIM_WITHIN_LIMITS = `
WITH RECURSIVE${REQUEST},${oldestAs('found')},${LIMITED}${selectResult('', allFound(''))}`;

/** This claim starts each priority level at a position. It takes one more parameter than `CLAIM_WITHIN_LIMITS`. */
export const CLAIM_FROM_POSITIONS = `
WITH${PAIRS_AND_SLOTS},${givenLevels('$21')},
found AS (
  SELECT ready.id, ready.address, level.queue, level.channel, level.deployment_id, ready.priority, ready.visible_at,
    ready.size_bytes
  FROM level
  CROSS JOIN LATERAL (${readyTasks('=', '', ' AND t.visible_at >= level.since')}
  ) AS ready
),${LIMITED}${selectResult('', allFound(''))}`;

const lateness = (dueAt: string): string =>
  `COALESCE(extract(epoch FROM now() - ${dueAt}) * 1000, 0)::double precision`;

/** Selects a `LevelLateness` for each row of the CTE `level`. A fair claim takes a task without a key only from among the oldest. */
export const LATENESS_OF_LEVELS = `
SELECT level.channel, level.deployment_id AS "deploymentId", level.priority, ${lateness('oldest.due_at')} AS "lateMs",
  ${lateness('oldest.unkeyed_due_at')} AS "unkeyedLateMs", ${keysOfLevel(isDue)} AS keys
FROM level
CROSS JOIN LATERAL (
  SELECT min(t.visible_at) AS due_at, min(t.visible_at) FILTER (WHERE t.key IS NULL) AS unkeyed_due_at
  FROM (
    SELECT t.visible_at, t.policy ->> 'fairnessKey' AS key
    FROM external_task AS t
    WHERE ${isDue('level')}
      AND t.priority = level.priority
    ORDER BY t.visible_at
    LIMIT ${MAX_FAIR_TASKS + 1}
  ) AS t
) AS oldest`;

const NEXT_KEY = `(array_agg(w.key ORDER BY w.priority DESC, w.visible_at) FILTER (WHERE w.key IS NOT NULL))[1]`;

/** Uses `external_task_keyed`. The next claim starts at the first fairness key whose task was left over. */
const fairClaim = (hasKeyLimits: boolean, hasPositions = false): string => `
WITH RECURSIVE${PAIRS_AND_SLOTS},${hasPositions ? givenLevels('$25') : LEVELS},${fairCandidates({ isReady, isDue, readyTasks, maxLevels, nextKeys: '$21', hasKeyLimits, hasPositions })},${LIMITED}${selectResult(
  ', NULL::text AS "nextKey", NULL::integer AS "blockedKeyCount"',
  `,\n  ${NEXT_KEY}, NULL${allFound(', f.key')}`,
)}`;

/** This claim also lets fairness keys take turns. It takes one more parameter than `CLAIM_WITHIN_LIMITS`. */
export const FAIR_CLAIM = fairClaim(false);

/** The fair claim with limits for each key takes four more parameters, and counts each queue's keys that it has passed over. */
export const CLAIM_WITHIN_KEY_LIMITS = `${fairClaim(true)}
UNION ALL
SELECT NULL, NULL, k.queue, ${NO_TASK}, NULL, count(*)::integer
FROM visited_key AS k
WHERE k.room <= 0
GROUP BY k.queue`;

/** This claim starts each key at a position. Its last parameter has those, where `CLAIM_WITHIN_KEY_LIMITS` has the watches. */
export const FAIR_CLAIM_FROM_POSITIONS = fairClaim(true, true);
