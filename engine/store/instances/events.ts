/**
 * Reads the stream of an instance or a job: the rows of `history` and of `instance_event`, in the order of their positions.
 *
 * Writers do not wait for each other, so a row can commit after one with a later position. A reader therefore first reads the
 * stream's head, then waits for the writers that are under way, and then reads up to that head. Every writer that begins later
 * gets a position beyond it. So all readers see the same rows in the same order, at any time and on any replica.
 */
import type { Place } from '../../ports/scope.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { advisoryLocks } from '../advisory-locks.ts';
import type { Statement } from '../driver/database.ts';
import { returningFirst, returningRows } from '../driver/returning.ts';
import { endStatusOf } from './outcomes.ts';
import { openPacked } from './packed-text.ts';

/** A row of the history has the number 0, and so stands before the other rows of its turn. */
export interface RowPosition {
  readonly turn: number;
  readonly number: number;
}

export function isBefore(one: RowPosition, other: RowPosition): boolean {
  return one.turn === other.turn ? one.number < other.number : one.turn < other.turn;
}

export interface Stream {
  /** The id of the instance or the job. */
  readonly id: string;
  /** The id of the instance, or of the job's run. */
  readonly instanceId: string;
}

export interface StreamOwner extends Stream, Place {
  /** A job has a channel, and an instance has a deployment. */
  readonly channel: string | null;
  readonly deploymentId: string | null;
}

/** Uses the primary keys. */
export const FIND_STREAM: Statement = {
  name: 'find_stream',
  text: `
SELECT id, id AS "instanceId", tenant, module, NULL AS channel, deployment_id AS "deploymentId"
FROM instance
WHERE id = $1::uuid
UNION ALL
SELECT s.id, s.run_id, r.tenant, r.module, s.channel, NULL
FROM run_step AS s
CROSS JOIN LATERAL (SELECT tenant, module FROM run WHERE id = s.run_id OFFSET 0) AS r
WHERE s.id = $1::uuid`,
};

export const findStream = returningFirst<StreamOwner, [id: string]>(FIND_STREAM);

/** The head of a stream is the position of its last row. */
export interface StreamHead extends RowPosition {
  /** The status with which the instance or the job has ended, or null. */
  readonly endStatus: string | null;
  /** The number of attempts with which a job has ended. A retried job can end again. */
  readonly attempts: number;
  /** The instance or the job has been deleted. Its history may be left. */
  readonly isGone: boolean;
}

/** Uses the primary keys. */
export const READ_STREAM_HEADS: Statement = {
  name: 'read_stream_heads',
  text: `
SELECT GREATEST(turns.last, e.turn, 0) AS turn,
  CASE WHEN e.turn >= COALESCE(turns.last, 0) THEN e.number ELSE 0 END AS number,
  CASE
    WHEN i.turn IS NOT NULL THEN CASE WHEN i.ended_at IS NOT NULL THEN i.status END
    WHEN w.id = w.instance_id THEN ${endStatusOf('w.id')}
    WHEN (SELECT state FROM external_task WHERE id = w.id) IS DISTINCT FROM 'open' THEN job.outcome
  END AS "endStatus",
  COALESCE(job.attempts, 0) AS attempts, i.turn IS NULL AND job.attempts IS NULL AS "isGone"
FROM unnest($1::uuid[], $2::uuid[]) WITH ORDINALITY AS w (id, instance_id, place)
LEFT JOIN LATERAL (SELECT turn, status, ended_at FROM instance WHERE id = w.id OFFSET 0) AS i ON true
LEFT JOIN LATERAL (SELECT outcome, attempts FROM run_step WHERE id = w.id AND w.id <> w.instance_id OFFSET 0) AS job ON true
CROSS JOIN LATERAL (
  SELECT COALESCE(i.turn, (SELECT turn FROM history WHERE instance_id = w.id ORDER BY turn DESC LIMIT 1)) AS last
) AS turns
LEFT JOIN LATERAL (
  SELECT turn, number
  FROM instance_event
  WHERE instance_id = w.instance_id AND stream_id = w.id
  ORDER BY turn DESC, number DESC
  LIMIT 1
) AS e ON true
ORDER BY w.place`,
};

/** Returns one head for each stream, in their order. */
export const readStreamHeads = returningRows<StreamHead, [streams: readonly Stream[]]>(READ_STREAM_HEADS, {
  bind: (streams) => [streams.map(({ id }) => id), streams.map(({ instanceId }) => instanceId)],
});

/** Takes the lock of `add_event` and gives it up at once. It must run outside a transaction, so that it holds no other lock. */
export const AWAIT_EVENT_WRITERS: Statement = {
  name: 'await_event_writers',
  text: `
SELECT pg_advisory_xact_lock(${advisoryLocks.eventWriters('$1::uuid::text')})::text AS passed`,
};

/** A page has at most this many rows, and ends with the row that brings it to this size. */
const PAGE_ROWS = 200;
export const PAGE_BYTES = 128 * 1024;

/** Uses the primary keys. */
export const READ_STREAM_ROWS: Statement = {
  name: 'read_stream_rows',
  text: `
SELECT turn, number, at, task_id AS "taskId", facts, data
FROM (
  SELECT turn, number, at, task_id, facts, data,
    sum(octet_length(data)) OVER (ORDER BY turn, number ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS bytes_before
  FROM (
    (SELECT turn, 0::bigint AS number, at, NULL::uuid AS task_id, NULL::jsonb AS facts, entries AS data
      FROM history
      WHERE instance_id = $1::uuid AND turn >= $3::integer + ($4::bigint > 0)::integer AND turn <= $5::integer
      ORDER BY turn
      LIMIT ${PAGE_ROWS})
    UNION ALL
    (SELECT turn, number, at, task_id, facts, data
      FROM instance_event
      WHERE instance_id = $2::uuid AND stream_id = $1::uuid
        AND (turn, number) >= ($3::integer, $4::bigint) AND (turn, number) <= ($5::integer, $6::bigint)
      ORDER BY turn, number
      LIMIT ${PAGE_ROWS})
    ORDER BY turn, number
    LIMIT ${PAGE_ROWS}
  ) AS merged
) AS page
WHERE COALESCE(bytes_before, 0) < ${PAGE_BYTES}
ORDER BY turn, number`,
};

export interface StreamRow extends RowPosition {
  readonly at: Date;
  readonly taskId: string | null;
  /** A row of the history has no facts. */
  readonly facts: { readonly type: string } | null;
  /** The JSON of a turn's entries, or of the published values. */
  readonly data: string | null;
}

/** Reads a page of the rows from `from` to `head`, both included. */
export async function readStreamRows(
  database: StatementRunner,
  { id, instanceId }: Stream,
  from: RowPosition,
  head: RowPosition,
): Promise<readonly StreamRow[]> {
  await database.run(AWAIT_EVENT_WRITERS, [instanceId]);
  const range = [from.turn, from.number, head.turn, head.number];
  const rows = await database.run<StreamRow>(READ_STREAM_ROWS, [id, instanceId, ...range]);
  return rows.map((row) => ({
    ...row,
    data: row.data === null ? null : openPacked(database.cipher, row.data, row.taskId ?? id),
  }));
}
