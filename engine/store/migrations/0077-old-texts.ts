/**
 * Lists the tenants for which a release before 0.8.0 may have stored a short secret in the texts of tasks and deliveries
 * that have ended (`../tasks/old-texts.ts`).
 *
 * Shape: `written_before` moves on whenever the row of an older replica goes, which covers a rolling upgrade and going back.
 * `deployment_ids` are the tenant's versions of that time. `deployed_at` cannot tell them later, because a rollback moves it.
 * A replica that was killed has written nothing after the 20 seconds for which its last heartbeat counted.
 *
 * Rejected: withholding those texts when they are read. No reader may see sensitive values, so everybody would lose them unasked.
 *
 * Locks: `replica`, against writes, for a change of the catalogue only.
 */
export const version = 77;
export const name = '0077-old-texts';

/** A version without a summary may have secrets. */
const noting = (time: string): string => `
INSERT INTO old_text (tenant, written_before, deployment_ids)
SELECT tenant, date_trunc('milliseconds', ${time}), array_agg(id)
FROM deployment
WHERE deployed_at < ${time}
GROUP BY tenant
HAVING bool_or(has_former_secrets OR summary IS NULL OR strpos(summary, '"sensitiveNames":[]') = 0)
ORDER BY tenant
ON CONFLICT (tenant) DO UPDATE
SET written_before = GREATEST(old_text.written_before, EXCLUDED.written_before),
  deployment_ids = ARRAY(SELECT DISTINCT unnest(old_text.deployment_ids || EXCLUDED.deployment_ids));`;

export const sql = `
CREATE TABLE old_text (
  tenant          text PRIMARY KEY,
  written_before  timestamptz NOT NULL,
  deployment_ids  text[] NOT NULL
);
${noting('statement_timestamp()')}

-- Has the owner's rights, because the role of an older replica may have none on the new table.
CREATE FUNCTION note_old_texts() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  PERFORM set_config('search_path', 'pg_catalog, ' || quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
  ${noting(`LEAST(now(), OLD.seen_at + interval '20 seconds')`)}
  RETURN NULL;
END
$$;
REVOKE ALL ON FUNCTION note_old_texts FROM PUBLIC;

CREATE TRIGGER note_old_texts AFTER DELETE ON replica FOR EACH ROW WHEN (OLD.format < 8) EXECUTE FUNCTION note_old_texts();
`;
