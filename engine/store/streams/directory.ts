/** The streams that are connected to any replica. */
import type { Connection, Statement } from '../driver/database.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';
import type { Poller } from '../workers/pollers.ts';

/** A stream counts as connected for this long after its row was written. Replicas refresh the row within a third of that. */
export const STREAM_ROW_SECONDS = 30;

export interface StreamRow extends Poller {
  readonly id: string;
  readonly lockOwner: string;
  readonly queries: readonly string[];
}

/** Uses `worker_stream_pkey`. */
export const NOTE_STREAMS: Statement = {
  name: 'note_streams',
  text: `
INSERT INTO worker_stream (id, lock_owner, channels, queries, access, expires_at)
SELECT s.id, s."lockOwner", s.channels, s.queries, s.access, now() + interval '${STREAM_ROW_SECONDS} seconds'
FROM jsonb_to_recordset($1::jsonb) AS s (id uuid, "lockOwner" text, channels jsonb, queries jsonb, access jsonb)
ON CONFLICT (id) DO UPDATE SET channels = excluded.channels, expires_at = excluded.expires_at`,
};

export async function noteStreams(connection: Connection, rows: readonly StreamRow[]): Promise<void> {
  await connection.run(NOTE_STREAMS, [JSON.stringify(rows)]);
}

/** Uses `worker_stream_pkey`. */
export const FORGET_STREAMS: Statement = {
  name: 'forget_streams',
  text: `
DELETE FROM worker_stream
WHERE id = ANY ($1::uuid[])`,
};

export const forgetStreams = returningNothing<[ids: readonly string[]]>(FORGET_STREAMS);

export interface StreamKind {
  readonly access: Poller['access'];
  readonly knowsQuery: boolean;
}

/** Scans the whole table of connected streams. */
export const READ_STREAM_KINDS: Statement = {
  name: 'read_stream_kinds',
  text: `
SELECT DISTINCT access, queries @> to_jsonb($1::text) AS "knowsQuery"
FROM worker_stream
WHERE expires_at > now()`,
};

/** Lists the distinct combinations of a connected stream's access and whether it can answer the query. */
export const readStreamKinds = returningRows<StreamKind, [queryName: string]>(READ_STREAM_KINDS);

const expired = (table: string, key: string, age = '0 seconds'): string => `
  DELETE FROM ${table}
  WHERE ${key} = ANY (ARRAY(
    SELECT ${key} FROM ${table} WHERE expires_at < now() - interval '${age}' FOR UPDATE SKIP LOCKED))`;

/** Deletes expired streams, sticky rows and queries by scanning. Queries stay longer, because a taken one may still be running. */
export const SWEEP_STREAMS: Statement = {
  name: 'sweep_streams',
  text: `
WITH instances AS (${expired('sticky_instance', 'instance_id')}
),
tasks AS (${expired('sticky_task', 'task_id')}
),
queries AS (${expired('worker_query', 'id', '2 minutes')}
)${expired('worker_stream', 'id')}`,
};

export const sweepStreams = returningNothing(SWEEP_STREAMS);
