/** Workers that have asked for tasks lately, on any replica. */
import type { Scope } from '../../ports/scope.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';

/** A worker counts as present for this long after its last fetch. Twice the default wait of a long poll. */
export const PRESENT_SECONDS = 60;

/** Builds the SQL condition that a contact at this time is recent enough for its worker to count as present. */
export const isRecent = (at: string): string => `${at} > now() - interval '${PRESENT_SECONDS} seconds'`;

export interface Poller {
  readonly channels: readonly string[];
  readonly access: { readonly scope: Scope; readonly release?: string };
}

export interface PollerContact extends Poller {
  readonly id: string;
  readonly lockOwner: string;
  readonly tenant: string | null;
  readonly module: string | null;
  /** The most tasks that the worker asked for in one fetch. */
  readonly slots: number;
  readonly isStreaming: boolean;
}

/** Uses `poller_pkey`. Rows are locked in the order of their ids, so two replicas cannot deadlock. */
export const NOTE_POLLERS: Statement = {
  name: 'note_pollers',
  text: `
INSERT INTO poller (id, lock_owner, tenant, module, channels, access, slots, is_streaming, last_contact_at)
SELECT p.id, p."lockOwner", p.tenant, p.module, p.channels, p.access, p.slots, p."isStreaming", now()
FROM jsonb_to_recordset($1::jsonb)
  AS p (id text, "lockOwner" text, tenant text, module text, channels jsonb, access jsonb, slots integer, "isStreaming" boolean)
ORDER BY p.id
ON CONFLICT (id) DO UPDATE SET slots = excluded.slots, is_streaming = excluded.is_streaming,
  last_contact_at = excluded.last_contact_at`,
};

/** Records the latest contact of each polling worker. An id may occur only once in `contacts`. */
export async function notePollers(connection: Connection, contacts: readonly PollerContact[]): Promise<void> {
  await connection.run(NOTE_POLLERS, [JSON.stringify(contacts)]);
}

/** Deletes the pollers that have not fetched recently. It scans the table. */
export const FORGET_POLLERS: Statement = {
  name: 'forget_pollers',
  text: `
DELETE FROM poller
WHERE id = ANY (ARRAY(
  SELECT id
  FROM poller
  WHERE NOT (${isRecent('last_contact_at')})
  FOR UPDATE SKIP LOCKED))`,
};

export const forgetPollers = returningNothing(FORGET_POLLERS);

/** Scans the pollers, and leaves out revoked workers. */
export const READ_POLLERS: Statement = {
  name: 'read_pollers',
  text: `
SELECT DISTINCT channels, access
FROM poller
WHERE ${isRecent('last_contact_at')}
  AND lock_owner NOT IN (SELECT id::text FROM worker WHERE revoked_at IS NOT NULL)`,
};

/** Reads the distinct combinations of channels and access with which workers have fetched recently. */
export const readPollers = returningRows<Poller>(READ_POLLERS);
