/**
 * The row of a split, of which each side has its own copy.
 *
 *   the old side:  closing ──► fenced ──► finished      and from either of the first two to aborted
 *   the copy:      closing ──► fenced ──► taken ──► finished
 *
 * S1 A standby that has replayed `fenced` has all that the old side has acknowledged, because no work commits after it.
 * S2 A copy that has the row in an open state takes no work.
 * S3 One commit on the old side decides the split: it finishes there, for one copy, or it is aborted. A copy opens only after
 *    the old side has finished for it.
 * S4 A side's removal of the other's tenants commits with its state.
 */
import type { Connection, Statement } from '../driver/database.ts';
import { returningFirst, returningNothing, returningOne } from '../driver/returning.ts';

export const SPLIT_STATES = ['closing', 'fenced', 'taken', 'finished', 'aborted'] as const;
type SplitState = (typeof SPLIT_STATES)[number];

export interface Split {
  readonly id: string;
  readonly moving: readonly string[];
  readonly paths: Readonly<Record<string, readonly string[]>>;
  readonly state: SplitState;
  readonly side: 'old' | 'new' | null;
  readonly copyId: string | null;
  readonly begunAt: Date;
  readonly endedAt: Date | null;
  /** The server is the primary on which the split began, its standby, or a standby that has been promoted since. */
  readonly server: 'original' | 'standby' | 'promoted';
}

const SELECT_SPLIT = `
SELECT id, moving, paths, state, side, copy_id AS "copyId", begun_at AS "begunAt", ended_at AS "endedAt",
  CASE WHEN pg_is_in_recovery() THEN 'standby' WHEN timeline = current_timeline() THEN 'original' ELSE 'promoted' END AS server
FROM split`;

/** Scans the table, which has one row for each split. */
export const READ_LATEST_SPLIT: Statement = {
  name: 'read_latest_split',
  text: `${SELECT_SPLIT}\nORDER BY ended_at DESC NULLS FIRST\nLIMIT 1`,
};

export const readLatestSplit = returningFirst<Split>(READ_LATEST_SPLIT);

export const READ_SPLIT: Statement = { name: 'read_split', text: `${SELECT_SPLIT}\nWHERE id = $1::uuid` };

export const readSplit = returningFirst<Split, [id: string]>(READ_SPLIT);

export const LOCK_SPLIT: Statement = { name: 'lock_split', text: `${READ_SPLIT.text}\nFOR UPDATE` };

export const lockSplit = returningOne<Split, [id: string]>(LOCK_SPLIT);

export const INSERT_SPLIT: Statement = {
  name: 'insert_split',
  text: `
INSERT INTO split (id, moving, paths, timeline, state)
VALUES ($1::uuid, $2::text[], $3::jsonb, current_timeline(), 'closing')
ON CONFLICT DO NOTHING`,
};

export const insertSplit =
  returningNothing<[id: string, moving: readonly string[], paths: string]>(INSERT_SPLIT);

export const SET_SPLIT_STATE: Statement = {
  name: 'set_split_state',
  text: `
UPDATE split
SET state = $2::text, side = $3::text, copy_id = $4::uuid,
  ended_at = CASE WHEN $2::text IN ('finished', 'aborted') THEN now() END
WHERE id = $1::uuid`,
};

/** Call it with the row locked. */
export const setSplitState =
  returningNothing<[id: string, state: SplitState, side: Split['side'], copyId: string | null]>(
    SET_SPLIT_STATE,
  );

/** Scans both small tables. A null stands for the fence. */
export const READ_MOVED_TENANTS: Statement = {
  name: 'read_moved_tenants',
  text: `
SELECT tenant FROM removed_tenant WHERE has_moved
UNION ALL SELECT NULL FROM split WHERE state IN ('fenced', 'taken')`,
};

/** Returns the tenants that splits have taken from this side, and whether it is fenced for one. */
export async function readMovedTenants(
  connection: Connection,
): Promise<{ readonly moved: readonly string[]; readonly isFenced: boolean }> {
  const rows = await connection.run<{ tenant: string | null }>(READ_MOVED_TENANTS, []);
  const moved = rows.flatMap(({ tenant }) => tenant ?? []);
  return { moved, isFenced: moved.length < rows.length };
}

export const READ_SERVER_ROLE: Statement = {
  name: 'read_server_role',
  text: 'SELECT pg_is_in_recovery() AS "isStandby"',
};

export const readServerRole = returningOne<{ readonly isStandby: boolean }>(READ_SERVER_ROLE);

export interface SplitView extends Pick<Split, 'id' | 'state' | 'moving' | 'begunAt' | 'endedAt'> {
  readonly description: string;
}

export function splitView(split: Split): SplitView {
  const { id, state, moving, begunAt, endedAt } = split;
  return { id, state, moving, begunAt, endedAt, description: describeSplit(split) };
}

/** Says in a sentence or two where the split stands on this server, and what the operator does next. */
function describeSplit({ state, side, server }: Split): string {
  if (state === 'aborted') return 'The last split was aborted.';
  if (state === 'finished') {
    return side === 'new'
      ? 'The last split has finished, and this is its new side.'
      : "The last split has finished, and this is its old side. If the new side is still fenced, repeat 'sutra split finish'.";
  }
  if (server === 'standby') {
    return state === 'closing'
      ? "A split is beginning. Do not promote this standby before 'sutra split begin' says so."
      : "This standby has the fence of a split. Promote it, and run 'sutra split finish'.";
  }
  if (server === 'original') {
    return state === 'closing'
      ? "A split is beginning, and outgoing messages wait. If 'sutra split begin' no longer runs, repeat it or run 'sutra split abort'."
      : "The database is fenced for a split, and takes no work. Promote the standby and run 'sutra split finish', or run 'sutra split abort'.";
  }
  if (side === 'new')
    return "This copy is fenced for a split, and takes no work. Repeat 'sutra split finish'. Discard the copy only if that says so.";
  const ofCopy =
    state === 'closing'
      ? "it lacks work: run 'sutra split abort' on the old side, and discard the copy"
      : "run 'sutra split finish'";
  return (
    `This server has been promoted during a split, and takes no work. If it is the copy, ${ofCopy}. ` +
    "If it has replaced the old primary, give it to 'sutra split finish' or 'abort' as --old, with --old-failed-over."
  );
}
