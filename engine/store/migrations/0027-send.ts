/**
 * `sutra_send` and `sutra_enqueue`, by which an application starts work in its own transaction (`../send-queue.ts`).
 *
 * Shape: a call checks the caller's grant and inserts one row, which the engine takes after the commit. The two functions have
 * their owner's rights, so a caller needs none on any table. They search only `pg_catalog`, and name the engine's schema in their
 * text: on PostgreSQL 13 and 14 anyone may create an operator in `public`. `define_send_functions` writes that name in, and can
 * be called again after the schema was renamed. Grants name roles by text, so that a dump restores where a role is missing.
 *
 * Rejected: rows in `outbox` (they belong to an instance, and old replicas would take them); checking the channel in the call
 * (only the engine can read a package).
 *
 * Locks: `dead_letter` for a moment; it has at most `sutra.dead-letter.max-count` rows to check.
 */
export const version = 27;
export const name = '0027-send';

export const sql = `
CREATE TABLE send_grant (
  role_name  text NOT NULL,
  kind       text NOT NULL CHECK (kind IN ('message', 'job')),
  tenant     text NOT NULL,
  module     text NOT NULL,
  channel    text NOT NULL,
  PRIMARY KEY (channel, kind, tenant, module, role_name)
);

CREATE TABLE send_queue (
  id          uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  position    bigint GENERATED ALWAYS AS IDENTITY,
  kind        text NOT NULL CHECK (kind IN ('message', 'job')),
  tenant      text NOT NULL,
  module      text NOT NULL,
  channel     text NOT NULL,
  headers     jsonb NOT NULL,
  -- JSON in UTF-8. Of a job: the request that adds a step.
  body        bytea NOT NULL,
  created_at  timestamptz NOT NULL DEFAULT now()
) WITH (autovacuum_vacuum_cost_delay = 0, autovacuum_vacuum_scale_factor = 0.0, autovacuum_vacuum_threshold = 2000);
-- PEEK_SENT.
CREATE INDEX send_queue_channel ON send_queue (kind, tenant, module, channel, position);

ALTER TABLE dead_letter
  DROP CONSTRAINT dead_letter_kind_check,
  DROP CONSTRAINT dead_letter_check,
  DROP CONSTRAINT dead_letter_check3,
  ADD CONSTRAINT dead_letter_kind_check CHECK (kind IN ('message', 'job', 'signal', 'timer')),
  ADD CONSTRAINT dead_letter_channel_check CHECK ((kind IN ('message', 'job')) = (channel IS NOT NULL)),
  ADD CONSTRAINT dead_letter_start_check
    CHECK (num_nonnulls(deployment_id, process_id, start_event_id, trigger) = CASE WHEN channel IS NULL THEN 4 ELSE 0 END);

-- It has its owner's rights, and calls a function in the schema of whichever table it is attached to.
REVOKE ALL ON FUNCTION check_format() FROM PUBLIC;

CREATE FUNCTION define_send_functions() RETURNS void LANGUAGE plpgsql AS $define$
BEGIN
  EXECUTE replace($functions$

CREATE OR REPLACE FUNCTION @schema.queue_sent(kind text, tenant text, module text, channel text, headers jsonb, body jsonb)
RETURNS uuid LANGUAGE plpgsql AS $sutra$
#variable_conflict use_variable
DECLARE
  -- current_user is the owner here.
  caller constant text := coalesce(nullif(current_setting('role'), 'none'), session_user);
  bytes constant bytea := convert_to(body::text, 'UTF8');
  granted record;
  id uuid;
BEGIN
  SELECT min(g.tenant) AS tenant, min(g.module) AS module, count(DISTINCT g.tenant || '/' || g.module) AS count
  INTO granted
  FROM @schema.send_grant AS g
  WHERE g.channel = channel AND g.kind = kind AND g.tenant = coalesce(tenant, g.tenant) AND g.module = coalesce(module, g.module)
    AND pg_has_role(caller::name, to_regrole(quote_ident(g.role_name)), 'USAGE');
  IF granted.count = 0 THEN
    RAISE insufficient_privilege USING
      MESSAGE = format('the role %I may not send a %s to the channel %L', caller, kind, left(channel, 255)),
      HINT = format('The owner of the engine''s tables can allow it: SELECT sutra_grant(%L, %L, %L)',
        caller, kind, left(concat_ws('/', coalesce(tenant, '<tenant>'), coalesce(module, '<module>'), channel), 400));
  ELSIF granted.count > 1 THEN
    RAISE invalid_parameter_value USING
      MESSAGE = format('the role %I may send to a channel %L in several modules; name the tenant and the module', caller, channel);
  ELSIF length(bytes) > 33554432 THEN
    RAISE program_limit_exceeded USING MESSAGE = format('the %s has %s bytes; at most 33554432 are allowed', kind, length(bytes));
  END IF;
  INSERT INTO @schema.send_queue AS q (kind, tenant, module, channel, headers, body)
  VALUES (kind, granted.tenant, granted.module, channel, headers, bytes)
  RETURNING q.id INTO id;
  PERFORM pg_notify('sutra_sent', '');
  RETURN id;
END
$sutra$;

CREATE OR REPLACE FUNCTION @schema.sutra_send(channel text, body jsonb, idempotency_key text DEFAULT NULL,
  headers jsonb DEFAULT NULL, tenant text DEFAULT NULL, module text DEFAULT NULL)
RETURNS uuid LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sutra$
BEGIN
  IF channel IS NULL OR body IS NULL THEN
    RAISE invalid_parameter_value USING MESSAGE = 'the channel and the body must not be NULL';
  ELSIF idempotency_key !~ '[^[:space:]]' OR length(idempotency_key) > 255 THEN
    RAISE invalid_parameter_value USING MESSAGE = 'the idempotency key must have 1 to 255 characters, and must not be blank';
  ELSIF jsonb_typeof(headers) <> 'object' OR octet_length(headers::text) > 16384
    OR jsonb_path_exists(headers, 'strict $.* ? (@.type() != "string")', silent => true) THEN
    RAISE invalid_parameter_value USING MESSAGE = 'the headers must be an object of strings, with at most 16384 bytes';
  END IF;
  headers := (SELECT coalesce(jsonb_object_agg(lower(h.key), h.value), '{}') FROM jsonb_each(headers) AS h)
    || jsonb_strip_nulls(jsonb_build_object('idempotency-key', idempotency_key));
  RETURN @schema.queue_sent('message', tenant, module, channel, headers, body);
END
$sutra$;

CREATE OR REPLACE FUNCTION @schema.sutra_enqueue(job jsonb, tenant text DEFAULT NULL, module text DEFAULT NULL)
RETURNS uuid LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sutra$
BEGIN
  IF jsonb_typeof(job -> 'channel') IS DISTINCT FROM 'string' OR job -> 'input' IS NULL THEN
    RAISE invalid_parameter_value USING MESSAGE = 'a job is an object with a channel and an input';
  END IF;
  RETURN @schema.queue_sent('job', tenant, module, job ->> 'channel', '{}', job);
END
$sutra$;

-- Has its caller's rights. The role may call the two functions exactly while it has a grant.
CREATE OR REPLACE FUNCTION @schema.change_send_grant(is_granted boolean, role_name text, kind text, channel text)
RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $sutra$
#variable_conflict use_variable
DECLARE
  place constant text[] := regexp_match(channel, '^([^/]+)/([^/]+)/(.{1,255})$');
  role_id constant oid := to_regrole(quote_ident(role_name));
  -- The schema's name may have any character, so it is not written into a string.
  home constant regnamespace := (SELECT t.typnamespace FROM pg_type AS t WHERE t.oid = pg_typeof(NULL::@schema.send_grant));
  functions constant text := format('FUNCTION %1$s.sutra_send, %1$s.sutra_enqueue', home);
  sender constant regproc := format('%s.sutra_send', home);
BEGIN
  IF NOT has_function_privilege(sender, 'EXECUTE WITH GRANT OPTION') THEN
    RAISE insufficient_privilege USING MESSAGE = 'only the owner of the engine''s tables may grant and revoke';
  ELSIF kind IS NULL OR kind NOT IN ('message', 'job') OR place IS NULL THEN
    RAISE invalid_parameter_value USING MESSAGE = 'give a role, ''message'' or ''job'', and a channel as ''tenant/module/channel''';
  ELSIF is_granted AND role_id IS NULL THEN
    RAISE undefined_object USING MESSAGE = format('there is no role %L', role_name);
  END IF;
  LOCK TABLE @schema.send_grant IN SHARE ROW EXCLUSIVE MODE;
  IF is_granted THEN
    INSERT INTO @schema.send_grant VALUES (role_name, kind, place[1], place[2], place[3]) ON CONFLICT DO NOTHING;
    EXECUTE format('GRANT EXECUTE ON %s TO %I', functions, role_name);
    IF NOT has_schema_privilege(role_id, home, 'USAGE') THEN
      EXECUTE format('GRANT USAGE ON SCHEMA %s TO %I', home, role_name);
    END IF;
    RETURN;
  END IF;
  DELETE FROM @schema.send_grant AS g
  WHERE (g.role_name, g.kind, g.tenant, g.module, g.channel) = (role_name, kind, place[1], place[2], place[3]);
  IF NOT FOUND THEN
    RAISE undefined_object USING MESSAGE = format('the role %L has no grant for a %s to %L', role_name, kind, channel);
  ELSIF role_id <> (SELECT p.proowner FROM pg_proc AS p WHERE p.oid = sender)
    AND NOT EXISTS (SELECT FROM @schema.send_grant AS g WHERE g.role_name = role_name) THEN
    EXECUTE format('REVOKE EXECUTE ON %s FROM %I', functions, role_name);
  END IF;
END
$sutra$;

CREATE OR REPLACE FUNCTION @schema.sutra_grant(role_name text, kind text, channel text) RETURNS void LANGUAGE sql AS $sutra$
  SELECT @schema.change_send_grant(true, role_name, kind, channel)
$sutra$;

CREATE OR REPLACE FUNCTION @schema.sutra_revoke(role_name text, kind text, channel text) RETURNS void LANGUAGE sql AS $sutra$
  SELECT @schema.change_send_grant(false, role_name, kind, channel)
$sutra$;

  $functions$, '@schema', quote_ident(current_schema()));
END
$define$;
SELECT define_send_functions();
REVOKE ALL ON FUNCTION define_send_functions, queue_sent, sutra_send, sutra_enqueue, change_send_grant, sutra_grant, sutra_revoke
  FROM PUBLIC;
`;
