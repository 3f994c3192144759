/** Records how far retention has deleted the ended instances of each process, so that an export can tell what it has missed. */
import type { Statement } from '../driver/database.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';
import { confirmingTenants } from '../removal/refusals.ts';
import { END_TIME, microsecondsOf, timeOf } from './horizon.ts';
import { isSelected, selectionValues, type Position, type Selection } from './selection.ts';

/** A clause of a WITH. It reads the deleted instances from `gone`, with `id`, `tenant`, `module`, `process_id` and `ended_at`. */
export const NOTE_DELETED_ENDS = `
deleted_ends AS (
  INSERT INTO deleted_end AS kept (tenant, module, process_id, id, count, ended_at, last_id)
  SELECT tenant, module, process_id,
    COALESCE((
      SELECT free.id
      FROM deleted_end AS free
      WHERE (free.tenant, free.module, free.process_id) = (last.tenant, last.module, last.process_id)
      LIMIT 1
      FOR UPDATE SKIP LOCKED
    ), gen_random_uuid()),
    count, ended_at, id
  FROM (
    SELECT DISTINCT ON (tenant, module, process_id) tenant, module, process_id, ended_at, id,
      count(*) OVER (PARTITION BY tenant, module, process_id) AS count
    FROM gone
    ORDER BY tenant, module, process_id, ended_at DESC, id DESC
  ) AS last
  ON CONFLICT (tenant, module, process_id, id) DO UPDATE SET
    count = kept.count + excluded.count,
    ended_at = GREATEST(kept.ended_at, excluded.ended_at),
    last_id = CASE WHEN (excluded.ended_at, excluded.last_id) > (kept.ended_at, kept.last_id) THEN excluded.last_id ELSE kept.last_id END
)`;

/** Uses the primary keys, and scans the removed tenants. */
export const NOTE_DROPPED_INSTANCES: Statement = {
  name: 'note_dropped_instances',
  text: `
WITH gone AS (
  SELECT id, tenant, module, process_id, ${END_TIME} AS ended_at
  FROM unnest($1::text[], $2::text[], $3::text[], $4::uuid[]) AS given (tenant, module, process_id, id)
),${NOTE_DELETED_ENDS}${confirmingTenants('$1::text[]')}`,
};

interface OfProcess {
  readonly tenant: string;
  readonly module: string;
  readonly processId: string;
}

/** Records instances that are deleted at their end. It also refuses a removed tenant, because they have no row whose trigger could. */
export const noteDroppedInstances = returningNothing<
  [instances: readonly (OfProcess & { readonly id: string })[]]
>(NOTE_DROPPED_INSTANCES, {
  bind: (instances) => [
    instances.map(({ tenant }) => tenant),
    instances.map(({ module }) => module),
    instances.map(({ processId }) => processId),
    instances.map(({ id }) => id),
  ],
});

/** Its position is that of the last deleted instance. The count only ever grows. */
export interface DeletedEnd extends OfProcess, Position {
  readonly count: number;
}

/** Scans the table, which has a few rows for each process. */
export const LIST_DELETED_ENDS: Statement = {
  name: 'list_deleted_ends',
  text: `
SELECT tenant, module, process_id AS "processId", count, ${microsecondsOf('ended_at')} AS "endedAtUs", last_id AS id
FROM deleted_end
WHERE (ended_at, last_id) > (${timeOf('$3')}, $4::uuid) AND ${isSelected('deleted_end')}
ORDER BY ended_at, last_id`,
};

/** Lists the records that lie after a position, the earliest first. */
export const listDeletedEnds = returningRows<DeletedEnd, [selection: Selection, after: Position]>(
  LIST_DELETED_ENDS,
  { bind: (selection, after) => [...selectionValues(selection), after.endedAtUs, after.id] },
);
