/**
 * Lets a delivery remember that one of its attempts may have had an effect, and which attempts do not count.
 *
 * Shape: an attempt is in doubt from its claim until its outcome is stored, so a replica that dies needs to write nothing. Older
 * replicas leave the new columns alone, which leaves their attempts in doubt. Their requeue counts the attempts from 0 again, so
 * a trigger keeps the doubt and resets the other counts.
 *
 * Rejected: keys of `policy`. Every claim would write that value anew.
 *
 * Locks: `outbox`, for a change of the catalogue only.
 */
export const version = 72;
export const name = '0072-delivery-doubt';

export const sql = `
ALTER TABLE outbox
  -- The start of the latest attempt, or the time of a later requeue.
  ADD COLUMN claimed_at timestamptz,
  -- The latest attempt whose outcome is stored.
  ADD COLUMN judged_attempt integer NOT NULL DEFAULT 0,
  -- The start of the first attempt that has ended in doubt.
  ADD COLUMN doubt_since timestamptz,
  -- So many of the attempts count towards no limit. Each has also raised retries, which older replicas compare with attempts.
  ADD COLUMN free_attempts integer NOT NULL DEFAULT 0;

CREATE FUNCTION finish_requeue() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  UPDATE outbox
  SET judged_attempt = 0, retries = GREATEST(retries - free_attempts, 0), free_attempts = 0, claimed_at = now(),
    doubt_since = COALESCE(doubt_since,
      CASE WHEN OLD.attempts <> OLD.judged_attempt AND policy -> 'terms' -> 'isReadOnly' IS NULL THEN COALESCE(claimed_at, created_at) END)
  WHERE id = NEW.id;
  RETURN NULL;
END
$$;

-- Only the requeue of a newer replica sets claimed_at.
CREATE TRIGGER finish_requeue AFTER UPDATE OF state ON outbox FOR EACH ROW
WHEN (OLD.state = 'poisoned' AND NEW.state = 'open' AND NEW.claimed_at IS NOT DISTINCT FROM OLD.claimed_at)
EXECUTE FUNCTION finish_requeue();
`;
