/**
 * Lets a delivery remember that one of its attempts may have had an effect, and which attempts do not count.
 *
 * Shape: an attempt is in doubt from its claim until its outcome is stored, so a replica that dies needs to write nothing. Older
 * replicas leave the new columns alone, which leaves their attempts in doubt.
 *
 * Rejected: keys of `policy`. Every claim would write that value anew.
 *
 * Locks: `outbox`, for a change of the catalogue only.
 */
export const version = 72;
export const name = '0072-delivery-doubt';

export const sql = `
ALTER TABLE outbox
  -- The start of the latest attempt.
  ADD COLUMN claimed_at timestamptz,
  -- The latest attempt whose outcome is stored.
  ADD COLUMN judged_attempt integer NOT NULL DEFAULT 0,
  -- The start of the first attempt that has ended in doubt.
  ADD COLUMN doubt_since timestamptz,
  -- So many of the attempts count towards no limit. Each has also raised retries, which older replicas compare with attempts.
  ADD COLUMN free_attempts integer NOT NULL DEFAULT 0;
`;
