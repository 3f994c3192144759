/**
 * Keeps what operators need to see deliveries that keep failing, and timer starts and schedules that keep being skipped.
 *
 * Shape: a delivery waits for its next attempt while `failed_attempt` equals `attempts`; otherwise one is under way. Older replicas
 * leave the new columns alone. The skips of a timer start have a table of their own, because each deployment replaces the timer's row.
 *
 * Rejected: an incident for a failing delivery. The engine still tries it, and its instance would count as stuck.
 *
 * Locks: `outbox` and `schedule`, for a change of the catalogue only.
 */
export const version = 65;
export const name = '0065-failing-work';

export const sql = `
ALTER TABLE outbox ADD COLUMN failed_attempt integer, ADD COLUMN failing_since timestamptz;

-- So many times in a row have added no job. It counts only while the outcome is not ENQUEUED.
ALTER TABLE schedule ADD COLUMN skipped_count integer NOT NULL DEFAULT 0;

CREATE TABLE skipped_start (
  tenant          text NOT NULL,
  module          text NOT NULL,
  process_id      text NOT NULL,
  start_event_id  text NOT NULL,
  -- The instance that has blocked the latest times, and how many.
  instance_id     uuid NOT NULL,
  skipped_count   integer NOT NULL,
  PRIMARY KEY (tenant, module, process_id, start_event_id)
);
`;

export const indexes = {
  // The predicate says `state = 'open'` in words that `outbox_due` does not match.
  outbox_failing: `outbox (id) WHERE state <> 'poisoned' AND (last_error IS NOT NULL OR attempts > 1)`,
  schedule_skipping: `schedule (id) WHERE outcome <> 'ENQUEUED'`,
};
