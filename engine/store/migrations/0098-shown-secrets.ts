/**
 * Lists the tenants that have had secrets before 0.9.0, with the time of the upgrade. Earlier releases stored texts and
 * payloads without marks, so readers get none of an instance with secrets that is older (`../old-secrets.ts`).
 *
 * Rejected: rewriting those texts. It would scan large tables, and could not be undone.
 *
 * Locks: `old_text`, which has a row for each tenant at most.
 */
export const version = 98;
export const name = '0098-shown-secrets';
export const change =
  'Readers see no variable, payload or free text of an instance with secrets that an earlier release has begun. It runs on as before, and `sutra instance reveal` shows its variables and errors.';

/** A version without a summary may have secrets. */
export const sql = `
ALTER TABLE old_text DROP COLUMN deployment_ids;

INSERT INTO old_text (tenant, written_before)
SELECT tenant, date_trunc('milliseconds', statement_timestamp())
FROM deployment
WHERE tenant NOT IN (SELECT tenant FROM removed_tenant)
GROUP BY tenant
HAVING bool_or(has_former_secrets OR summary IS NULL OR strpos(summary, '"sensitiveNames":[]') = 0)
ORDER BY tenant
ON CONFLICT (tenant) DO UPDATE
SET written_before = EXCLUDED.written_before;

DELETE FROM backfill WHERE name = 'request-secrets';
`;
