/**
 * Marks the deployments into which an instance was migrated with sensitive values that their own models do not declare.
 *
 * Shape: views and workers' reports read an instance for its secrets only if its deployment can have any. The mark stays, because
 * ended instances are read too.
 *
 * Rejected: a mark on the instance, which would cost every report of every deployment a read.
 *
 * Locks: `deployment`, until the commit. No row is read.
 */
export const version = 62;
export const name = '0062-former-secrets';

export const sql = `
ALTER TABLE deployment ADD COLUMN has_former_secrets boolean NOT NULL DEFAULT false;
`;
