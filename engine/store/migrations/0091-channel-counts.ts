/**
 * Keeps the number of live instances of each channel with `max-concurrent-instances` (`../instances/channel-places.ts`).
 *
 * Shape: the number is the sum of the channel's rows. Triggers on `alias` keep it, so it follows every writer, also an older
 * release. A writer changes a row that nobody has locked, or adds one, so it never waits. A channel thus has as many rows as it
 * ever had writers at once. The function has the owner's rights, because the role of an older replica may lack the new table.
 *
 * Rejected: one row for a channel, for which the end of an instance would wait. A trigger for each statement, which would run for
 * all aliases. Counting here, which would hold `alias` for long; the first start of a channel does that.
 *
 * Locks: `alias`, for a moment. No row is read.
 */
export const version = 91;
export const name = '0091-channel-counts';

/** The triggers on `alias`, by their names. */
export const triggers = {
  count_taken_places: `CREATE TRIGGER count_taken_places AFTER INSERT ON alias REFERENCING NEW TABLE AS changed
FOR EACH ROW WHEN (NEW.name = 'startedOn:channel') EXECUTE FUNCTION count_places()`,
  count_freed_places: `CREATE TRIGGER count_freed_places AFTER DELETE ON alias REFERENCING OLD TABLE AS changed
FOR EACH ROW WHEN (OLD.name = 'startedOn:channel') EXECUTE FUNCTION count_places()`,
};

export const sql = `
CREATE TABLE channel_count (
  tenant      text NOT NULL,
  module      text NOT NULL,
  channel     text NOT NULL,
  id          uuid NOT NULL DEFAULT gen_random_uuid(),
  count       bigint NOT NULL,
  -- One row of a channel has the difference between a count of its aliases and the other rows. This transaction wrote that row.
  counted_by  text,
  PRIMARY KEY (tenant, module, channel, id)
) WITH (fillfactor = 20);

CREATE FUNCTION count_places() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  setting constant text := 'sutra.places_counted_' || TG_OP;
  counted bigint := COALESCE(nullif(current_setting(setting, true), '')::bigint, 0);
  place record;
BEGIN
  -- The call for a statement's first row counts them all, so that a count gets only one new version. The setting has the number
  -- of calls that are still to come.
  IF counted > 0 THEN
    PERFORM set_config(setting, (counted - 1)::text, true);
    RETURN NULL;
  END IF;
  PERFORM set_config('search_path', 'pg_catalog, ' || quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
  FOR place IN
    SELECT tenant, module, value, count(*) * CASE TG_OP WHEN 'INSERT' THEN 1 ELSE -1 END AS change
    FROM changed
    WHERE name = 'startedOn:channel'
    GROUP BY tenant, module, value
  LOOP
    counted := counted + abs(place.change);
    UPDATE channel_count SET count = count + place.change
    WHERE (tenant, module, channel) = (place.tenant, place.module, place.value) AND id = (
      SELECT id FROM channel_count
      WHERE (tenant, module, channel) = (place.tenant, place.module, place.value) AND counted_by IS NULL
      LIMIT 1
      FOR UPDATE SKIP LOCKED);
    IF NOT FOUND THEN
      INSERT INTO channel_count (tenant, module, channel, count) VALUES (place.tenant, place.module, place.value, place.change);
    END IF;
  END LOOP;
  PERFORM set_config(setting, (counted - 1)::text, true);
  RETURN NULL;
END
$$;
REVOKE ALL ON FUNCTION count_places() FROM PUBLIC;

${Object.values(triggers).join(';\n')};
`;
