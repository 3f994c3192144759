/**
 * Lets every trigger work after the schema has been renamed. Three functions had kept the name that it had at their migration.
 *
 * Shape: a trigger function takes the schema from its table, because an operator's session may have any search path. Its `SET`
 * clause restores the session's path when it returns. `add_event` uses the path of its caller, which is a replica or that trigger.
 *
 * Rejected: writing the present name into the functions, which the next move would break again.
 *
 * Locks: none.
 */
export const version = 56;
export const name = '0056-movable-functions';
export const locksNoTable = true;

export const sql = `
ALTER FUNCTION add_event RESET search_path;

-- It takes no lock for an instance or a job that is over, because the server has room for only some thousands of locks.
CREATE OR REPLACE FUNCTION add_incident_event() RETURNS trigger LANGUAGE plpgsql SET search_path = pg_catalog AS $$
BEGIN
  PERFORM set_config('search_path', quote_ident(TG_TABLE_SCHEMA), true);
  IF NOT EXISTS (SELECT FROM instance WHERE id = NEW.instance_id AND num_nulls(ended_at) = 1)
    AND NOT EXISTS (SELECT FROM run_step WHERE id = NEW.subject_id) THEN
    RETURN NULL;
  END IF;
  PERFORM add_event(NEW.instance_id, CASE WHEN NEW.kind = 'task-terminal' THEN NEW.subject_id END, jsonb_build_object(
    'type', CASE TG_OP WHEN 'INSERT' THEN 'incidentRaised' ELSE 'incidentResolved' END,
    'elementId', NEW.element_id, 'incidentId', NEW.id, 'kind', NEW.kind, 'code', NEW.code), NULL);
  RETURN NULL;
END $$;

-- Only a replica's write calls it.
ALTER FUNCTION forget_active_elements RESET search_path;
`;
