/**
 * The hash chain of the audit log (`../audit/chain.ts`).
 *
 * Shape: a trigger gives each write of a replica a link, which has the hashes of the entry. A link gets its place in the chain
 * a moment later. The trigger also sees replicas of 0.2.0, and passes over other sessions, whose changes then show.
 *
 * Rejected: chaining in the request, which would make all audited requests wait for one lock. Also rejected: columns of
 * `audit_entry`, whose index would be built under a lock.
 *
 * Locks: `audit_entry`, against reads and writes, for a moment. A backfill gives the stored entries their links.
 */
export const version = 35;
export const name = '0035-audit-chain';

export const sql = `
-- Instead of tenant, if the request concerned several.
ALTER TABLE audit_entry ADD COLUMN tenants text[];

CREATE TABLE audit_link (
  id             uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  -- open: the entry has no status yet. purged: retention has deleted entries up to entry_at.
  kind           text NOT NULL CHECK (kind IN ('open', 'closed', 'purged')),
  entry_id       uuid,
  entry_at       timestamptz NOT NULL,
  -- Of the columns that never change, and of those that the answer completes.
  request_hash   bytea,
  outcome_hash   bytea,
  written_at     timestamptz NOT NULL DEFAULT date_trunc('milliseconds', clock_timestamp()),
  -- These three are null until the link is sealed.
  position       bigint UNIQUE,
  previous_hash  bytea,
  hash           bytea
);
-- CHECK_AUDIT_ENTRIES, LINK_OLD_AUDIT_ENTRIES.
CREATE INDEX audit_link_entry ON audit_link (entry_id);
-- READ_UNSEALED_LINKS.
CREATE INDEX audit_link_unsealed ON audit_link (written_at) WHERE position IS NULL;
-- CHECK_AUDIT_LINKS, PURGE_AUDIT_LINKS.
CREATE INDEX audit_link_purged ON audit_link (entry_at) WHERE kind = 'purged';

CREATE FUNCTION link_audit_entry() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO audit_link (kind, entry_id, entry_at, request_hash, outcome_hash)
  VALUES (CASE WHEN NEW.status IS NULL THEN 'open' ELSE 'closed' END, NEW.id, NEW.at,
    sha256(convert_to(jsonb_build_array(NEW.id, (extract(epoch FROM NEW.at) * 1000000)::bigint, NEW.actor_id, NEW.actor_name,
      NEW.action, NEW.target)::text, 'UTF8')),
    sha256(convert_to(jsonb_build_array(NEW.tenant, NEW.module, NEW.tenants, NEW.status, NEW.code, NEW.detail)::text, 'UTF8')));
  RETURN NULL;
END
$$;

CREATE FUNCTION link_audit_purge() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO audit_link (kind, entry_at) SELECT 'purged', max(at) FROM deleted HAVING count(*) > 0;
  RETURN NULL;
END
$$;

CREATE TRIGGER link_opened AFTER INSERT ON audit_entry FOR EACH ROW
  WHEN (current_setting('sutra.release', true) = 'later') EXECUTE FUNCTION link_audit_entry();
CREATE TRIGGER link_closed AFTER UPDATE ON audit_entry FOR EACH ROW
  WHEN (current_setting('sutra.release', true) = 'later' AND OLD.status IS NULL AND NEW.status IS NOT NULL)
  EXECUTE FUNCTION link_audit_entry();
CREATE TRIGGER link_purged AFTER DELETE ON audit_entry REFERENCING OLD TABLE AS deleted FOR EACH STATEMENT
  WHEN (current_setting('sutra.release', true) = 'later') EXECUTE FUNCTION link_audit_purge();

INSERT INTO backfill (name, format) SELECT 'audit-links', 1 WHERE EXISTS (SELECT FROM audit_entry);
`;
