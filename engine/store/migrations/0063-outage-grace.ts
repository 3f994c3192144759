/**
 * Lets workers' locks survive an outage (`../tasks/outage-grace.ts`).
 *
 * Shape: one row has the latest heartbeat of any replica. It exists only once the setting has been used. The function moves the
 * locks' ends, so every statement that reads `visible_at` honours the grace without knowing of it. A task's policy counts its
 * graces beside the end that the last one gave, so any extension or new lock restarts the count.
 *
 * Rejected: the rows of `replica`, which are deleted when a replica stops. An index of locked tasks, which every claim would pay for.
 *
 * Locks: creates a table and functions only.
 */
export const version = 63;
export const name = '0063-outage-grace';
export const locksNoTable = true;

const IS_QUEUED = `t.state = 'open' AND NOT t.held
        AND t.deployment_id = queue.deployment_id COLLATE "C" AND t.channel = queue.channel COLLATE "C"`;
const IS_ENDING = 't.lock_owner IS NOT NULL AND t.visible_at > since AND t.visible_at < until';
/** A grace has the bounds of any extension: the deadline, the attempt's timeout, and the last lock of an interrupted call. */
const LOCK_END = `LEAST(grace_end, CASE WHEN t.policy -> 'isUndoable' IS NULL THEN t.deadline END,
      t.locked_at + (t.policy -> 'contract' ->> 'timeoutMs')::double precision * interval '1 millisecond',
      (t.policy ->> 'lastLockEnd')::timestamptz)`;
const GRACE_COUNT = `CASE WHEN (t.policy ->> 'graceEnd')::timestamptz = t.visible_at THEN (t.policy ->> 'graceCount')::integer ELSE 0 END`;

export const sql = `
CREATE TABLE outage_grace (
  is_only_row      boolean PRIMARY KEY DEFAULT true CHECK (is_only_row),
  -- The longest grace that a replica asks for, or zero, and when one last asked for it.
  grace_ms         integer NOT NULL CHECK (grace_ms >= 0),
  wanted_at        timestamptz NOT NULL DEFAULT now(),
  seen_at          timestamptz NOT NULL DEFAULT now(),
  -- These describe the last outage, for the log.
  outage_began_at  timestamptz,
  outage_ended_at  timestamptz,
  lock_count       integer
);

-- Lists the locks that end in a period, without reading the backlog. It skips through external_task_fetch as a claim does:
-- one range for each priority of a queue, and one scan for those below the 15th. Held tasks are found by instance_failed.
CREATE FUNCTION locks_ending(since timestamptz, until timestamptz) RETURNS TABLE (id uuid, locked_at timestamptz)
LANGUAGE plpgsql STABLE AS $$
DECLARE
  queue record;
  level integer;
BEGIN
  SELECT ''::text COLLATE "C" AS deployment_id, ''::text COLLATE "C" AS channel, 0 AS priority INTO queue;
  LOOP
    SELECT t.deployment_id COLLATE "C" AS deployment_id, t.channel COLLATE "C" AS channel, t.priority INTO queue
    FROM external_task AS t
    WHERE t.state = 'open' AND NOT t.held
      AND (t.deployment_id COLLATE "C", t.channel COLLATE "C") > (queue.deployment_id, queue.channel)
    ORDER BY 1, 2, 3 DESC
    LIMIT 1;
    EXIT WHEN NOT FOUND;
    level := queue.priority;
    FOR depth IN 1..15 LOOP
      RETURN QUERY SELECT t.id, t.locked_at FROM external_task AS t
      WHERE ${IS_QUEUED} AND t.priority = level AND ${IS_ENDING};
      SELECT t.priority INTO level FROM external_task AS t
      WHERE ${IS_QUEUED} AND t.priority < level
      ORDER BY t.priority DESC
      LIMIT 1;
      EXIT WHEN NOT FOUND;
    END LOOP;
    RETURN QUERY SELECT t.id, t.locked_at FROM external_task AS t
    WHERE ${IS_QUEUED} AND t.priority <= level AND ${IS_ENDING};
  END LOOP;
  RETURN QUERY SELECT t.id, t.locked_at
  FROM instance AS i
  CROSS JOIN LATERAL (
    SELECT t.id, t.locked_at FROM external_task AS t WHERE t.instance_id = i.id AND t.held AND ${IS_ENDING} OFFSET 0
  ) AS t
  WHERE i.status = 'failed';
END
$$;

-- The first caller after a gap extends the locks. Other callers wait for its commit, and then find no gap.
-- It fails on a read-only server, which must not call a lock expired either.
CREATE FUNCTION grant_outage_grace(min_gap interval, max_graces integer) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  state outage_grace;
  task_ids uuid[];
  began_at timestamptz;
  grace_end timestamptz;
  extended_count integer;
BEGIN
  SELECT * INTO state FROM outage_grace WHERE seen_at < now() - min_gap FOR UPDATE;
  IF NOT FOUND THEN RETURN; END IF;

  -- A lock that was taken after the last heartbeat shows that the outage began later. It may have got the place of an expired
  -- lock under a concurrency limit, so that one must stay expired. The search looks an hour further for such locks, and
  -- not to the end, where jobs may wait in any number.
  SELECT array_agg(l.id), GREATEST(state.seen_at, max(l.locked_at) FILTER (WHERE l.locked_at <= state.seen_at + min_gap))
  INTO task_ids, began_at
  FROM locks_ending(state.seen_at, clock_timestamp() + state.grace_ms * interval '1 millisecond' + interval '1 hour') AS l;
  grace_end := clock_timestamp() + state.grace_ms * interval '1 millisecond';

  UPDATE external_task AS t
  SET visible_at = ${LOCK_END},
    policy = t.policy || jsonb_build_object('graceEnd', grace_end, 'graceCount', ${GRACE_COUNT} + 1)
  WHERE t.id = ANY (task_ids)
    AND t.lock_owner IS NOT NULL
    AND t.lock_owner NOT IN (SELECT w.id::text FROM worker AS w WHERE w.revoked_at IS NOT NULL)
    AND t.visible_at > began_at
    AND ${LOCK_END} > GREATEST(t.visible_at, now())
    AND ${GRACE_COUNT} < max_graces;
  GET DIAGNOSTICS extended_count = ROW_COUNT;

  UPDATE outage_grace
  SET seen_at = clock_timestamp(), wanted_at = clock_timestamp(), outage_began_at = began_at, outage_ended_at = clock_timestamp(),
    lock_count = extended_count;
END
$$;
`;
