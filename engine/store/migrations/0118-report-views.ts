/**
 * The read-only views for reports, and the grant `read` (docs/reference/reports.md).
 *
 * Shape: the views are defined beside the tables, so this migration needs no other schema, and a dump of the engine's schema has
 * them. The first grant publishes them in the schema `report`, as views that only select from these. A reader therefore gets no
 * right in the engine's schema. Users build on the published views, so never drop a view or a column. To alter a table's column,
 * replace the view here with one that has the same columns and does not read it, and then replace it again.
 *
 * PostgreSQL passes simple filters through a security barrier, but no join. So `report_values` repeats the columns of its instance.
 * A condition like `num_nulls(x) <> 1` is always true, and keeps the engine's own statements off the indexes that have it.
 *
 * Rejected: creating `report` here, where the name may be taken or the role may create no schema; and row security, which would
 * give readers the tables with their payloads.
 *
 * Locks: the tables that the text names, for a change of the catalogue only. The indexes are built concurrently.
 */
import { sql as earlierSql } from './0105-replication-sessions.ts';

export const version = 118;
export const name = '0118-report-views';

const isGranted = (
  row: string,
): string => `(${row}.tenant IN (SELECT tenant FROM report_scope WHERE module = '')
    OR (${row}.tenant, ${row}.module) IN (SELECT tenant, module FROM report_scope))`;

/**
 * The indexes by process begin with the deployment, and hold either live or ended instances. Only the engine can tell which keys of
 * earlier releases are secret, so all are withheld in a tenant that had secrets then.
 */
const instancesWhere = (condition: string, endedAt: string): string => `
  SELECT i.id, d.tenant, d.module, d.version, i.deployment_id, i.process_id,
    CASE WHEN i.business_key IS NOT NULL AND (i.is_key_hidden OR i.created_at <= o.written_before)
      THEN '[withheld]' ELSE i.business_key END AS business_key,
    i.status, string_to_array(NULLIF(i.ends, '-'), ' ') AS ends, i.failure_code, i.failure_element, i.rerun_of,
    i.created_at, i.paused_at, ${endedAt} AS ended_at
  FROM deployment AS d
  JOIN instance AS i ON i.deployment_id = d.id
  LEFT JOIN old_text AS o ON o.tenant = d.tenant
  WHERE ${condition} AND num_nulls(i.created_at) <> 1 AND ${isGranted('d')}`;

const LIVE_INSTANCES = instancesWhere('i.ended_at IS NULL', 'NULL::timestamptz');
const ENDED_INSTANCES = instancesWhere(`i.status IN ('completed', 'terminated')`, 'i.ended_at');

/**
 * Values that are not declared plain stay in their table from before the encryption until `sutra db rekey`. The tenant is tested
 * in the table's own scan, so that EXPLAIN ANALYZE does not count the other tenants' rows that have a given text.
 */
const valuesOf = (instances: string): string => `
  SELECT i.id AS instance_id, i.tenant, i.module, i.version, i.process_id, i.business_key, i.status, i.ends, i.created_at, i.ended_at,
    v.path, v.text_value, v.number_value, v.time_value, v.boolean_value
  FROM (${instances}) AS i
  JOIN searchable_value AS v ON v.instance_id = i.id
  WHERE num_nulls(v.path) <> 1 AND NOT v.is_inner AND v.tenant = ANY (ARRAY(SELECT tenant FROM report_scope))
    AND (v.is_plain OR NOT EXISTS (SELECT FROM encryption WHERE needed <> '{}'))`;

const userTasksIn = (table: string, ending: string): string => `
  SELECT id, instance_id, tenant, module, process_id, element_id, assignee, candidate_users, candidate_groups, priority,
    due_at, follow_up_at, created_at, ${ending}
  FROM ${table} AS t
  WHERE num_nulls(created_at) <> 1 AND ${isGranted('t')}`;

/** PostgreSQL writes through no view that selects from a subquery. */
const view = (viewName: string, ...selects: readonly string[]): string => `
CREATE VIEW report_${viewName} WITH (security_barrier) AS
SELECT * FROM (${selects.join('\n  UNION ALL')}
) AS granted;`;

const VIEWS = `
-- A role has SELECT on this view while it has a grant to read. A later role of the same name lacks it, and so inherits nothing.
CREATE VIEW report_marker AS SELECT WHERE false;

CREATE VIEW report_reader AS
SELECT g.role_name, g.tenant, g.module, a.grantee AS role_id
FROM send_grant AS g
JOIN pg_class AS c ON c.oid = 'report_marker'::regclass
JOIN aclexplode(coalesce(c.relacl, acldefault('r', c.relowner))) AS a
  ON a.grantee = to_regrole(quote_ident(g.role_name)) AND a.privilege_type = 'SELECT'
WHERE g.kind = 'read';

-- The rows of a removed tenant are deleted slowly, and after a split the other server has them.
CREATE VIEW report_scope AS
SELECT tenant, module
FROM report_reader
WHERE pg_has_role(role_id, 'USAGE') AND tenant NOT IN (SELECT tenant FROM removed_tenant);
${view('instances', LIVE_INSTANCES, ENDED_INSTANCES)}
${view('values', valuesOf(LIVE_INSTANCES), valuesOf(ENDED_INSTANCES))}
${view(
  'user_tasks',
  userTasksIn(
    'user_task',
    `NULL::timestamptz AS ended_at, 'open'::text AS status, NULL::text AS completed_by`,
  ),
  userTasksIn('ended_user_task', 'ended_at, outcome, completed_by'),
)}
${view(
  'incidents',
  `
  SELECT id, instance_id, tenant, module, process_id, element_id, kind, code, created_at, resolved_at
  FROM incident AS n
  WHERE num_nulls(created_at) <> 1 AND ${isGranted('n')}`,
)}`;

/** All have their caller's rights. The schema's name may have any character, so it is not written into a string. */
const FUNCTIONS = `
CREATE OR REPLACE FUNCTION @schema.report_home(OUT home regnamespace, OUT owner regrole, OUT published regnamespace)
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $sutra$
  -- The published views are found by what they select from, so either schema may be renamed.
  SELECT own.relnamespace, own.relowner, (
    SELECT v.relnamespace
    FROM pg_depend AS d
    JOIN pg_rewrite AS r ON r.oid = d.objid
    JOIN pg_class AS v ON v.oid = r.ev_class
    WHERE (d.classid, d.refclassid, d.refobjid) = ('pg_rewrite'::regclass, 'pg_class'::regclass, own.oid)
      AND v.relname = 'instances' AND v.relowner = own.relowner
    ORDER BY v.oid
    LIMIT 1)
  FROM pg_class AS own
  WHERE own.reltype = pg_typeof(NULL::@schema.report_instances)
$sutra$;

CREATE OR REPLACE FUNCTION @schema.set_report_rights(is_granted boolean, role_id regrole)
RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $sutra$
DECLARE
  place constant record := @schema.report_home();
  change constant text := CASE WHEN is_granted THEN 'GRANT %s TO %s' ELSE 'REVOKE %s FROM %s' END;
BEGIN
  IF role_id = place.owner THEN RETURN; END IF;
  EXECUTE format(change, format('SELECT ON %s.report_marker', place.home), role_id);
  IF place.published IS NULL THEN RETURN; END IF;
  EXECUTE format(change, format('USAGE ON SCHEMA %s', place.published), role_id);
  EXECUTE format(change, format('SELECT ON %1$s.instances, %1$s.values, %1$s.user_tasks, %1$s.incidents', place.published), role_id);
END
$sutra$;

CREATE OR REPLACE FUNCTION @schema.sutra_create_views(schema_name text)
RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $sutra$
DECLARE
  place record := @schema.report_home();
  wanted regnamespace;
  view_name text;
BEGIN
  IF NOT pg_has_role(place.owner, 'USAGE') THEN
    RAISE insufficient_privilege USING MESSAGE = 'only the owner of the engine''s tables may create the views';
  ELSIF coalesce(octet_length(schema_name), 0) NOT BETWEEN 1 AND 63 THEN
    RAISE invalid_parameter_value USING MESSAGE = 'give the name of a schema, with 1 to 63 bytes';
  END IF;
  LOCK TABLE @schema.send_grant IN SHARE ROW EXCLUSIVE MODE;
  place := @schema.report_home();
  wanted := to_regnamespace(quote_ident(schema_name));
  IF place.published IS NOT NULL THEN
    IF place.published IS DISTINCT FROM wanted THEN
      RAISE duplicate_object USING MESSAGE = format('the views are already in the schema %s', place.published),
        HINT = format('To move them: ALTER SCHEMA %s RENAME TO %I', place.published, schema_name);
    END IF;
  ELSIF wanted IS NULL THEN
    IF NOT has_database_privilege(current_database(), 'CREATE') THEN
      RAISE insufficient_privilege USING MESSAGE = format('the role %I may not create the schema %I', current_user, schema_name),
        HINT = format('Let an administrator run CREATE SCHEMA %1$I AUTHORIZATION %2$s. Then: SELECT %3$s.sutra_create_views(%1$L)',
          schema_name, place.owner, place.home);
    END IF;
    EXECUTE format('CREATE SCHEMA %I AUTHORIZATION %s', schema_name, place.owner);
  ELSIF (SELECT nspowner FROM pg_namespace WHERE oid = wanted) <> place.owner
    OR EXISTS (SELECT FROM pg_depend WHERE refclassid = 'pg_namespace'::regclass AND refobjid = wanted AND deptype = 'n') THEN
    RAISE duplicate_schema USING MESSAGE = format('the schema %s is not empty, or does not belong to %s', wanted, place.owner),
      HINT = 'Name another schema.';
  END IF;
  FOREACH view_name IN ARRAY '{instances,values,user_tasks,incidents}'::text[] LOOP
    EXECUTE format('CREATE OR REPLACE VIEW %I.%I WITH (security_barrier) AS SELECT * FROM %s.%I',
      schema_name, view_name, place.home, 'report_' || view_name);
    EXECUTE format('ALTER VIEW %I.%I OWNER TO %s', schema_name, view_name, place.owner);
  END LOOP;
  PERFORM @schema.set_report_rights(true, r.role_id) FROM (SELECT DISTINCT role_id FROM @schema.report_reader) AS r;
END
$sutra$;

-- Its caller has checked the arguments, and has locked the grants. An empty module stands for the whole tenant.
CREATE OR REPLACE FUNCTION @schema.change_read_grant(is_granted boolean, role_name text, tenant text, module text)
RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $sutra$
#variable_conflict use_variable
DECLARE
  place constant record := @schema.report_home();
  role_id constant regrole := to_regrole(quote_ident(role_name));
BEGIN
  IF NOT is_granted THEN
    DELETE FROM @schema.send_grant AS g WHERE (g.role_name, g.kind, g.tenant, g.module) = (role_name, 'read', tenant, module);
    IF NOT FOUND THEN
      RAISE undefined_object USING
        MESSAGE = format('the role %L has no grant to read %L', role_name, concat_ws('/', tenant, nullif(module, '')));
    ELSIF role_id IS NOT NULL AND NOT EXISTS (SELECT FROM @schema.report_reader AS r WHERE r.role_id = role_id) THEN
      PERFORM @schema.set_report_rights(false, role_id);
    END IF;
    RETURN;
  END IF;
  IF place.published IS NULL THEN
    IF to_regnamespace('report') IS NOT NULL THEN
      RAISE duplicate_schema USING MESSAGE = 'the schema report exists, and does not have the views of this installation',
        HINT = format('First choose a new or empty schema for them: SELECT %s.sutra_create_views(''<schema>'')', place.home);
    END IF;
    PERFORM @schema.sutra_create_views('report');
  END IF;
  -- These were given to an earlier role of this name.
  DELETE FROM @schema.send_grant AS g
  WHERE g.role_name = role_name AND g.kind = 'read' AND NOT EXISTS (SELECT FROM @schema.report_reader AS r WHERE r.role_id = role_id);
  INSERT INTO @schema.send_grant VALUES (role_name, 'read', tenant, module, '') ON CONFLICT DO NOTHING;
  PERFORM @schema.set_report_rights(true, role_id);
END
$sutra$;
`;

const CHANGE_READ_GRANT = `  IF kind = 'read' THEN
    PERFORM @schema.change_read_grant(is_granted, role_name, place[1], coalesce(place[2], ''));
    RETURN;
  END IF;
`;

/** Operators call `define_send_functions` again after they have moved the schema, so the changes must be made in its text. */
const defineSendFunctions = earlierSql
  .slice(0, earlierSql.indexOf('REVOKE ALL ON FUNCTION check_without_triggers'))
  .replace(
    /regexp_match\(channel, ('.*')\);/,
    (_, ofChannel: string) =>
      `regexp_match(channel, CASE kind WHEN 'read' THEN '^([^/]+)(?:/([^/]+))?$' ELSE ${ofChannel} END);`,
  )
  .replace(`NOT IN ('message', 'job')`, `NOT IN ('message', 'job', 'read')`)
  .replace(
    `''tenant/module/channel''`,
    (end) => `${end}; or a role, ''read'', and ''tenant'' or ''tenant/module''`,
  )
  .replace('  IF is_granted THEN\n', (sending) => CHANGE_READ_GRANT + sending)
  .replace('WHERE g.role_name = role_name) THEN', `WHERE g.role_name = role_name AND g.kind <> 'read') THEN`)
  .replace('  $functions$,', (end) => `${FUNCTIONS}\n${end}`);

export const sql = `
ALTER TABLE send_grant
  DROP CONSTRAINT send_grant_kind_check,
  ADD CONSTRAINT send_grant_kind_check CHECK (kind IN ('message', 'job', 'read')) NOT VALID;

${VIEWS}

${defineSendFunctions}
REVOKE ALL ON FUNCTION report_home, set_report_rights, sutra_create_views, change_read_grant FROM PUBLIC;
`;

/** Only the views use these, for a filter on the first column. */
export const indexes = {
  instance_report_time: 'instance (created_at) WHERE num_nulls(created_at) <> 1',
  user_task_report_time: 'user_task (created_at) WHERE num_nulls(created_at) <> 1',
  ended_user_task_report_time: 'ended_user_task (created_at) WHERE num_nulls(created_at) <> 1',
  incident_report_time: 'incident (created_at) WHERE num_nulls(created_at) <> 1',
  incident_report_process: 'incident (process_id) WHERE num_nulls(created_at) <> 1',
  searchable_value_report_path: 'searchable_value (path) WHERE num_nulls(path) <> 1',
};
