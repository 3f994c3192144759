/**
 * Begins the backfill that hides the short secrets which release 0.7.0 has left in the texts of open tasks and deliveries.
 *
 * Rejected: hiding them when they are read. Only the request tells which secrets a text may quote, and the texts outlive it.
 *
 * Locks: none.
 */
export const version = 71;
export const name = '0071-request-secrets';

export const sql = `
INSERT INTO backfill (name, format) SELECT 'request-secrets', 8 WHERE EXISTS (SELECT FROM deployment);
`;
