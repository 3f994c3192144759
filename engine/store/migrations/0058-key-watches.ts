/**
 * Lets claims leave out the concurrency keys that are at their limit (`../tasks/key-watches.ts`).
 *
 * Shape: triggers note each write of a keyed task while its channel is watched, whichever statement, replica or release makes it.
 * Everything here follows from the tasks, so the tables are unlogged: a crash empties both, and claims begin their watches again.
 *
 * Rejected: remembering the keys in each replica. A replica hears nothing of the tasks that an earlier release ends, or any other
 * replica behind a pooler, so it would have to visit all keys again and again.
 *
 * Locks: `external_task`, for a moment.
 */
export const version = 58;
export const name = '0058-key-watches';

export const sql = `
CREATE UNLOGGED TABLE key_watch (
  id               uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  -- A hash of the queue's deployments and limits.
  name             text NOT NULL UNIQUE,
  tenant           text NOT NULL,
  -- The channel's name without its version.
  channel          text NOT NULL,
  -- The tasks from before the watch have been listed up to this place. Both are null once all are listed.
  listed_priority  integer DEFAULT -2147483648,
  listed_key       text COLLATE "C" DEFAULT '',
  renewed_at       timestamptz NOT NULL DEFAULT now()
);
-- note_key_change.
CREATE INDEX key_watch_channel ON key_watch (tenant, channel);

CREATE UNLOGGED TABLE watched_key (
  watch_id  uuid NOT NULL,
  key       text COLLATE "C" NOT NULL,
  priority  integer NOT NULL,
  -- The key has room, and a fetchable task of this priority.
  is_open   boolean NOT NULL DEFAULT false,
  -- The key must be checked again from this time on. It is null if only a write can change the result.
  check_at  timestamptz DEFAULT '-infinity'
) WITH (autovacuum_vacuum_cost_delay = 0, autovacuum_vacuum_scale_factor = 0.02);
-- CHECK_WATCHED_KEYS. The claim compares keys by another collation, and so cannot take this index.
CREATE INDEX watched_key_key ON watched_key (key COLLATE "default");
-- CHECK_WATCHED_KEYS, RENEW_KEY_WATCH.
CREATE INDEX watched_key_check ON watched_key (watch_id, check_at);
-- FETCH_AND_LOCK_BY_KEY. The id is text here, so that no statistics can make that statement take the index above.
CREATE INDEX watched_key_open ON watched_key ((watch_id::text), priority DESC, key) WHERE is_open;

CREATE FUNCTION note_key_change() RETURNS trigger LANGUAGE plpgsql SET search_path = pg_catalog AS $$
BEGIN
  PERFORM set_config('search_path', quote_ident(TG_TABLE_SCHEMA), true),
    pg_advisory_xact_lock_shared(1937077381, hashtext(OLD.tenant || '/' || split_part(OLD.channel, '@', 1))),
    pg_advisory_xact_lock_shared(1937077381, hashtext(NEW.tenant || '/' || split_part(NEW.channel, '@', 1)));
  INSERT INTO watched_key (watch_id, key, priority)
  SELECT DISTINCT w.id, t.key, t.priority
  FROM (
    VALUES (OLD.tenant, OLD.channel, OLD.policy ->> 'fairnessKey', OLD.priority),
      (NEW.tenant, NEW.channel, NEW.policy ->> 'fairnessKey', NEW.priority)
  ) AS t (tenant, channel, key, priority)
  JOIN key_watch AS w ON w.tenant = t.tenant AND w.channel = split_part(t.channel, '@', 1)
  WHERE t.key IS NOT NULL AND w.renewed_at > now() - interval '30 minutes';
  RETURN NULL;
END $$;

CREATE TRIGGER note_written_key AFTER INSERT OR UPDATE ON external_task FOR EACH ROW
  WHEN (NEW.policy -> 'fairnessKey' IS NOT NULL) EXECUTE FUNCTION note_key_change();
-- A task can lose its key when it moves to another version.
CREATE TRIGGER note_former_key AFTER DELETE OR UPDATE OF deployment_id, channel ON external_task FOR EACH ROW
  WHEN (OLD.policy -> 'fairnessKey' IS NOT NULL) EXECUTE FUNCTION note_key_change();
`;
