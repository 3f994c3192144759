/**
 * Records what the last deployed package says of each service, so that a deployment can tell its values from an operator's.
 *
 * Shape: `package_policy` has the form of `policy`. A value in which the two differ is an operator's. The column is null for
 * the services that exist before this migration, until the next deployment finds the package that gave them their first policy.
 *
 * Rejected: a list of the values that an operator has set. The route replaces a whole policy, and stored rows have no such list.
 *
 * Locks: `service`, for a change of the catalogue only.
 */
export const version = 100;
export const name = '0100-package-policies';
export const change =
  "A deployment applies its services' limits, except those that an operator has changed. No limit changes before the module's next deployment.";
export const step =
  'If a package has other limits than `sutra service list` shows, correct the package, or deploy it again to apply them. If `sutra worker ceilings` lists an excess that you need, raise that ceiling, because stored retries are cut to it.';

export const sql = `
ALTER TABLE service ADD COLUMN package_policy jsonb;
`;
