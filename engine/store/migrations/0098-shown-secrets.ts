/**
 * Treats the texts that release 0.8.0 has stored like those of earlier releases (migrations 71 and 77). It hid short and computed
 * secrets only for the packages that asked for it, so a tenant with secrets is listed unless all its versions did.
 *
 * Rejected: listing every tenant with secrets. The warning ends only when an operator withholds the texts, which is permanent.
 *
 * Locks: none.
 */
export const version = 98;
export const name = '0098-shown-secrets';
export const change =
  'Short and computed secrets are hidden in every package. Errors that were stored with one are masked in the background if their task or delivery still exists, and a warning names each tenant that may have others.';

/** A version without a summary may have secrets. */
export const sql = `
INSERT INTO old_text (tenant, written_before, deployment_ids)
SELECT tenant, date_trunc('milliseconds', statement_timestamp()), array_agg(id)
FROM deployment
WHERE tenant NOT IN (SELECT tenant FROM removed_tenant)
GROUP BY tenant
HAVING bool_or(has_former_secrets OR summary IS NULL OR strpos(summary, '"sensitiveNames":[]') = 0)
  AND NOT bool_and(EXISTS (
    SELECT FROM deployment_file
    WHERE deployment_id = deployment.id AND path = 'package.yaml' AND encode(content, 'escape') ~ '(?n)^edition: *6 *(#.*)?\\r?$'))
ORDER BY tenant
ON CONFLICT (tenant) DO UPDATE
SET written_before = EXCLUDED.written_before, deployment_ids = EXCLUDED.deployment_ids;

-- A pass that is under way has used the rules of its release, so it begins again.
DELETE FROM backfill WHERE name = 'request-secrets' AND EXISTS (SELECT FROM old_text);
INSERT INTO backfill (name, format) SELECT 'request-secrets', 9 WHERE EXISTS (SELECT FROM old_text);
`;
