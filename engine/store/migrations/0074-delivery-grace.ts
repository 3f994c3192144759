/**
 * Lets deliveries in flight survive an outage, as the locks of workers do (`0063-outage-grace.ts`).
 *
 * Shape: a trigger follows each grant of a grace, in its transaction. So the grants of older replicas cover deliveries too.
 * A row counts its graces as a task does, and the next claim restarts that count.
 *
 * Rejected: replacing `grant_outage_grace`, which would repeat all its rules for tasks.
 *
 * Locks: `outage_grace`, which has one row, for a change of the catalogue only.
 */
export const version = 74;
export const name = '0074-delivery-grace';

/** This is `MAX_GRACES` of `../driver/outage-check.ts`. */
const MAX_GRACES = 3;
const GRACE_COUNT = `CASE WHEN (o.policy ->> 'graceEnd')::timestamptz = o.visible_at THEN (o.policy ->> 'graceCount')::integer ELSE 0 END`;

export const sql = `
-- It skips through outbox_due, and reads for each transport only the rows that would become due before the grace ends.
CREATE FUNCTION extend_deliveries_in_flight() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  grace_end timestamptz := NEW.outage_ended_at + NEW.grace_ms * interval '1 millisecond';
  outlet text := '';
BEGIN
  LOOP
    SELECT o.transport INTO outlet FROM outbox AS o WHERE o.state = 'open' AND o.transport > outlet ORDER BY o.transport LIMIT 1;
    EXIT WHEN NOT FOUND;
    UPDATE outbox AS o
    SET visible_at = grace_end,
      policy = o.policy || jsonb_build_object('graceEnd', grace_end, 'graceCount', ${GRACE_COUNT} + 1)
        -- A gate counts a request while these two times are equal.
        || CASE WHEN o.policy -> 'claimedUntil' = to_jsonb(extract(epoch FROM o.visible_at))
          THEN jsonb_build_object('claimedUntil', extract(epoch FROM grace_end)) ELSE '{}' END
    WHERE o.transport = outlet
      AND o.state = 'open'
      AND o.visible_at > NEW.outage_began_at
      AND o.visible_at < grace_end
      AND o.attempts > COALESCE(o.failed_attempt, 0)
      AND ${GRACE_COUNT} < ${MAX_GRACES};
  END LOOP;
  RETURN NULL;
END
$$;

CREATE TRIGGER extend_deliveries AFTER UPDATE OF outage_ended_at ON outage_grace
FOR EACH ROW EXECUTE FUNCTION extend_deliveries_in_flight();
`;
