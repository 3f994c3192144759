/**
 * The events of an instance or a job that no turn writes: published values, ends of attempts that have published, and incidents.
 *
 * Shape: a row stands after the turn that its instance had reached, so (turn, number) orders it among the rows of `history`.
 * `add_event` holds a shared advisory lock from before it reads these two until its commit, which readers wait for
 * (`engine/store/instances/events.ts`). Incidents come by a trigger, which costs no statement and covers replicas of older releases.
 *
 * Rejected: a row of `history` for each, under the instance's lock. Parallel handlers that publish would starve its turns, and a
 * job has no history.
 *
 * Locks: `external_task` and `incident`, each for a moment. No row is read.
 */
export const version = 49;
export const name = '0049-events';

export const sql = `
CREATE TABLE instance_event (
  -- The instance, or the run of the job.
  instance_id  uuid NOT NULL,
  -- The instance or the job.
  stream_id    uuid NOT NULL,
  -- 0 for a job.
  turn         integer NOT NULL,
  number       bigint GENERATED ALWAYS AS IDENTITY,
  at           timestamptz NOT NULL DEFAULT now(),
  task_id      uuid,
  -- The event's type, and ids and names of the model.
  facts        jsonb NOT NULL,
  -- JSON: the list of published values.
  data         text,
  -- Set if the instance was deleted by the commit that ended it.
  gone_at      timestamptz,
  -- READ_STREAM_HEADS, READ_STREAM_ROWS, and the purges of instances and runs.
  PRIMARY KEY (instance_id, stream_id, turn, number),
  CHECK (data IS NULL OR task_id IS NOT NULL)
) WITH (autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_cost_delay = 0);
-- PURGE_EVENTS.
CREATE INDEX instance_event_gone ON instance_event (gone_at) WHERE gone_at IS NOT NULL;

-- The last attempt that has published, the number of its last call, and the size of all its values.
ALTER TABLE external_task ADD COLUMN published_attempt integer, ADD COLUMN published_sequence integer,
  ADD COLUMN published_bytes integer;

-- It adds nothing once the instance has ended.
CREATE FUNCTION add_event(owner uuid, task uuid, new_facts jsonb, new_data text) RETURNS boolean
LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  PERFORM pg_advisory_xact_lock_shared(1937077370, hashtext(owner::text));
  INSERT INTO instance_event (instance_id, stream_id, turn, task_id, facts, data)
  SELECT owner, s.id, s.turn, task, new_facts, new_data
  FROM (
    SELECT id, turn FROM instance WHERE id = owner AND num_nulls(ended_at) = 1
    UNION ALL
    SELECT id, 0 FROM run_step WHERE id = task
  ) AS s;
  RETURN FOUND;
END $$;

-- It takes no lock for an instance or a job that is over, because the server has room for only some thousands of locks.
CREATE FUNCTION add_incident_event() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  IF NOT EXISTS (SELECT FROM instance WHERE id = NEW.instance_id AND num_nulls(ended_at) = 1)
    AND NOT EXISTS (SELECT FROM run_step WHERE id = NEW.subject_id) THEN
    RETURN NULL;
  END IF;
  PERFORM add_event(NEW.instance_id, CASE WHEN NEW.kind = 'task-terminal' THEN NEW.subject_id END, jsonb_build_object(
    'type', CASE TG_OP WHEN 'INSERT' THEN 'incidentRaised' ELSE 'incidentResolved' END,
    'elementId', NEW.element_id, 'incidentId', NEW.id, 'kind', NEW.kind, 'code', NEW.code), NULL);
  RETURN NULL;
END $$;

CREATE TRIGGER incident_raised_event AFTER INSERT ON incident
  FOR EACH ROW WHEN (NEW.instance_id IS NOT NULL AND NEW.resolved_at IS NULL) EXECUTE FUNCTION add_incident_event();
CREATE TRIGGER incident_resolved_event AFTER UPDATE OF resolved_at ON incident
  FOR EACH ROW WHEN (NEW.instance_id IS NOT NULL AND OLD.resolved_at IS NULL AND NEW.resolved_at IS NOT NULL)
  EXECUTE FUNCTION add_incident_event();
`;
