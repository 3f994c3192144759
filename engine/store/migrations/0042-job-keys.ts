/**
 * Columns by which a job is compared with an earlier one that has its key, or replaces one that waits.
 *
 * Shape: only the latest job of a debounce key has that key, so the index has one entry for each key and none for other jobs.
 *
 * Rejected: writing the later input into the waiting task. Each request would no longer have a job of its own, so a repeated
 * request could put an old input back. Also rejected: an index on `outcome`, which every job would have to update at its end.
 *
 * Locks: `run_step`, while it is read once to build an empty index.
 */
export const version = 42;
export const name = '0042-job-keys';

export const sql = `
ALTER TABLE run_step
  -- A key from the header Idempotency-Key holds only for this channel. Null: the key holds for the whole run.
  ADD COLUMN key_channel     text,
  -- An HMAC of the channel and the input, under the run's secret. Only a job whose key its producer chose has one.
  ADD COLUMN input_hash      text,
  -- A hash of the tenant, the module, the channel and the debounce key.
  ADD COLUMN debounce_key    text,
  -- The longest wait counts from this time, which a job takes over from the job that it replaces.
  ADD COLUMN debounce_since  timestamptz,
  -- The id and the runId of the job that took its place.
  ADD COLUMN replaced_by     jsonb;
-- LOCK_REPLACEABLE_STEPS, REPLACE_STEP.
CREATE INDEX run_step_debounce ON run_step (debounce_key) WHERE debounce_key IS NOT NULL;
`;
