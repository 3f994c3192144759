/**
 * Puts releases 0.1.0 and 0.2.0, which name no format, under the format number (`../format/old-releases.ts`), and removes the
 * guards of migrations 23 and 24, which also refused operators' statements.
 *
 * Shape: 0.2.0 marks its sessions with a setting. 0.1.0 sets nothing behind a pooler, so it is known by its statements that
 * write, byte for byte. Each write of either release leaves its time in a sequence, which takes no lock and survives a
 * rollback. A new database gets no triggers.
 *
 * Rejected: knowing 0.1.0 by its application name, or by the lack of a setting. Both also fit an operator's session.
 *
 * Locks: nearly every table, against reads and writes, for a moment. No table is read.
 */
export const version = 26;
export const name = '0026-old-releases';

export const sql = `
CREATE SEQUENCE release_0_2_0_write;
GRANT SELECT ON old_release_write, release_0_2_0_write TO PUBLIC;

-- The list has the first digits of the SHA-256 of each statement with which 0.1.0 writes.
CREATE FUNCTION old_release_format() RETURNS integer LANGUAGE plpgsql AS $$
BEGIN
  RETURN CASE
    WHEN current_setting('sutra.release', true) = 'later' THEN 2
    WHEN left(encode(sha256(convert_to(current_query(), 'UTF8')), 'hex'), 12) = ANY ('{
      024837510f4e, 033d09b5247b, 0c083c53b582, 0d27fbb6e418, 0e2f526e0f5d, 107bb4de6058, 110cc6d056b4, 1110cb5cd09d, 121b9cef65ec,
      1388ef0c90f6, 1485ffa2b8e7, 1554660cdcd4, 158dfa604341, 1c66f94c2ee3, 248a6e329ee8, 24d4a11f87af, 29da7fd08908, 2d0d819c7d4f,
      2e43111d808e, 2ebcb69a1d8c, 2ff9234cf267, 316a693a81bb, 35592deb83f4, 37a904ee479d, 3a0ea15a2404, 3a4c5bb061a0, 3a8878716ad4,
      4193fd2f7f53, 41a474202579, 44b86fbff7da, 453b44a5cce5, 4b1a594b6708, 5141e727c968, 5280320dc7f4, 552ffb96867e, 587830031999,
      5a45155964de, 5f4b5610f82b, 5f74df599c31, 5fd79b37ef6c, 6a94bc86bc12, 718abba0813b, 73a480b861b0, 7926c6d7192a, 7f1c14406fb9,
      7feb4dbb6380, 84382d853bc3, 88a800a2b0a9, 909e0136fcce, 9392cc84deb0, 99979c1f8a8c, 99d57729ee1b, 9b230c3f647d, 9bcb0ce349b2,
      9e8832646ad6, a1347c095ddc, a32867e3f47a, a7da3ba4424b, a88bb6d2681d, a89adf443722, a9f7b688f5b6, ae8d01fa63d3, b1ceeec99575,
      b280acfa1262, b52c7a2ca4ff, b5a4043c9abd, bb02bc8bb0ab, bc0397db66f2, bd49fd40a0d1, bfb73ab8600c, c2f1b6b50176, c3d2c172b3af,
      c5c91f538a5c, c5d319cb889a, ce338fe31313, cf1b7d35b234, d08de7a226d3, d0e014b1279d, d29c578d9a1d, da0f31428e28, dc66f2291b41,
      dcad713d0dc1, df4704d7fb34, e016c80d349f, e19223cbec8a, e7aa052182e7, e8b78f6f8609, f3a9af32f462, f8603bde8cf5, f8e10cc524be,
      fa85e88c2e71}') THEN 1
  END;
END
$$;
GRANT EXECUTE ON FUNCTION old_release_format TO PUBLIC;

CREATE OR REPLACE FUNCTION writer_format(schema_name text) RETURNS integer LANGUAGE plpgsql AS $$
DECLARE
  known integer := nullif(current_setting('sutra.format', true), '');
BEGIN
  IF known IS NOT NULL THEN RETURN known; END IF;
  EXECUTE format('SELECT %I.old_release_format()', schema_name) INTO known;
  IF known IS NOT NULL THEN
    PERFORM setval(
      format('%I.%I', schema_name, (ARRAY['old_release_write', 'release_0_2_0_write'])[known])::regclass,
      (extract(epoch FROM clock_timestamp()) * 1000)::bigint);
  END IF;
  RETURN known;
END
$$;

-- A replica of 0.2.0 that still runs shuts 0.1.0 out by deleting the row of old_release.
CREATE FUNCTION raise_format_to_2() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('UPDATE %I.database_format SET number = 2 WHERE number < 2', TG_TABLE_SCHEMA);
  RETURN NULL;
END
$$;

-- As in migration 13, but only for replicas. Encryption needs format 2, which keeps 0.1.0 out.
CREATE OR REPLACE FUNCTION check_encryption_keys() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  held text[] := string_to_array(coalesce(nullif(current_setting('sutra.encryption_keys', true), ''), 'none'), ',');
  problem text;
BEGIN
  IF held = '{any}' OR current_setting('sutra.release', true) IS DISTINCT FROM 'later' THEN RETURN NULL; END IF;
  SELECT coalesce(
    'this replica lacks the encryption key ' || (
      SELECT string_agg(split_part(label, ':', 1), ', ') FROM unnest(e.needed) AS label WHERE label <> ALL (held)),
    'this replica writes with an encryption key that is retired')
  INTO problem
  FROM encryption AS e
  WHERE NOT (held @> e.needed AND held[1] = ANY (e.writable));
  IF FOUND THEN
    RAISE EXCEPTION '%', problem USING ERRCODE = '53000', CONSTRAINT = 'encryption_keys';
  END IF;
  RETURN NULL;
END
$$;

DO $$
DECLARE
  has_had_0_1_0 constant boolean := EXISTS (SELECT FROM pg_trigger WHERE tgname = 'old_release' AND tgrelid = 'instance'::regclass);
  is_0_1_0 constant text := 'current_setting(''sutra.release'', true) IS DISTINCT FROM ''later'' AND old_release_format() = 1';
  now_ms constant bigint := extract(epoch FROM clock_timestamp()) * 1000;
BEGIN
  -- With them go their triggers and statistics objects.
  DROP FUNCTION check_old_release, shut_out_old_reads, refuse_old_read CASCADE;
  -- All migrations are running in this transaction: the database is new.
  IF (SELECT applied_at FROM schema_migration WHERE version = 1) = now() THEN RETURN; END IF;

  UPDATE database_format SET number = CASE WHEN EXISTS (SELECT FROM old_release) THEN 1 ELSE 2 END;
  PERFORM guard_writes(3, '{deployment, deployment_file, instance, instance_part, instance_call, instance_value, inbox, outbox,
    external_task, receipt, timer, alias, history, history_end, incident, data_record, signal_wait, signal_start,
    signal_delivery, start_timer, dead_letter, buffered_message, buffer_check, principal, principal_key, encryption,
    worker_release, worker, contract, task_attempt, policy_block, service, user_task, poller, run, run_step, run_channel,
    broker_session}');
  -- Busy replicas are waiting for this migration's locks, so they count as having written now.
  IF EXISTS (SELECT FROM old_release) THEN PERFORM setval('old_release_write', now_ms); END IF;
  IF (SELECT applied_at FROM schema_migration WHERE version = 24) <> now() THEN PERFORM setval('release_0_2_0_write', now_ms); END IF;
  IF NOT has_had_0_1_0 THEN RETURN; END IF;

  INSERT INTO backfill (name, format) VALUES ('instance-search', 2);
  CREATE TRIGGER raise_format AFTER DELETE ON old_release FOR EACH ROW EXECUTE FUNCTION raise_format_to_2();
  DROP TRIGGER old_release_calendar ON instance;
  DROP TRIGGER old_release_calendar ON instance_part;
  DROP TRIGGER old_release_elements ON instance;
  EXECUTE format('CREATE TRIGGER old_release_calendar AFTER UPDATE ON instance
    FOR EACH ROW WHEN (%s) EXECUTE FUNCTION refuse_calendar_cycle(snapshot)', is_0_1_0);
  EXECUTE format('CREATE TRIGGER old_release_calendar AFTER UPDATE ON instance_part
    FOR EACH ROW WHEN (%s) EXECUTE FUNCTION refuse_calendar_cycle(data)', is_0_1_0);
  EXECUTE format('CREATE TRIGGER old_release_elements AFTER UPDATE ON instance
    FOR EACH ROW WHEN (%s AND NEW.active_elements IS NOT NULL) EXECUTE FUNCTION forget_active_elements()', is_0_1_0);
END
$$;
`;
