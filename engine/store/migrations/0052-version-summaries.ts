/**
 * The summary of each deployment, by which a replica serves a draining version without compiling it
 * (`engine/deployments/version-summary.ts`).
 *
 * Shape: the first replica of a release that compiles a live deployment writes its summary, so old rows need no backfill. Another
 * release may find other sensitive names in the same files, so each trusts only its own summaries.
 *
 * Rejected: `jsonb`, which cannot hold every string of an expression.
 *
 * Locks: `deployment`, until the commit. No row is read.
 */
export const version = 52;
export const name = '0052-version-summaries';

export const sql = `
ALTER TABLE deployment ADD COLUMN summary text, ADD COLUMN summary_release text;
`;
