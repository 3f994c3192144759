/** Counts the times of a timer start that one instance has blocked, under `overlap: skip`. A new deployment keeps the count. */
import { returningNothing, returningRows } from '../driver/returning.ts';

type StartName = Readonly<Record<'tenant' | 'module' | 'processId' | 'startEventId', string>>;

/** Uses the primary key. */
export const NOTE_SKIPPED_START = {
  name: 'note_skipped_start',
  text: `
INSERT INTO skipped_start AS s (tenant, module, process_id, start_event_id, instance_id, skipped_count)
VALUES ($1::text, $2::text, $3::text, $4::text, $5::uuid, 1)
ON CONFLICT (tenant, module, process_id, start_event_id) DO UPDATE
SET instance_id = excluded.instance_id,
  skipped_count = CASE WHEN s.instance_id = excluded.instance_id THEN s.skipped_count + 1 ELSE 1 END`,
};

export const noteSkippedStart = returningNothing<[start: StartName, instanceId: string]>(NOTE_SKIPPED_START, {
  bind: ({ tenant, module, processId, startEventId }, id) => [tenant, module, processId, startEventId, id],
});

/** Scans the table, which has at most one row for each timer start. */
export const READ_SKIPPED_STARTS = {
  name: 'read_skipped_starts',
  text: `
SELECT instance_id AS "instanceId", start_event_id AS "elementId", skipped_count AS "skippedCount"
FROM skipped_start
WHERE instance_id = ANY ($1::uuid[])`,
};

export const readSkippedStarts = returningRows<
  { readonly instanceId: string; readonly elementId: string; readonly skippedCount: number },
  [blockingIds: readonly string[]]
>(READ_SKIPPED_STARTS);
