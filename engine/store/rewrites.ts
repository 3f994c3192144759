/** Reads the places at which an upgrade has kept a meaning that a package's own files no longer have. */
import type { Finding } from '../../base/engine-error.ts';
import type { Statement } from './driver/database.ts';
import { returningFirst } from './driver/returning.ts';

/** The message says what is different today, and which edit keeps the meaning. */
export interface Rewrite extends Pick<Finding, 'message' | 'place'> {
  /** This value was an expression. It needs a check only in files that have it as a text. */
  readonly text?: string;
}

/** Scans the table, which has only one row for each deployment. The version that became active last has the latest time. */
export const READ_LATEST_REWRITES: Statement = {
  name: 'read_latest_rewrites',
  text: `
SELECT rewrites
FROM deployment
WHERE tenant = $1::text AND module = $2::text
ORDER BY state = 'active' DESC, deployed_at DESC
LIMIT 1`,
};

/** Reads those of the module's active version, or else of its last one. */
export const readLatestRewrites = returningFirst<
  { readonly rewrites: readonly Rewrite[] | null },
  [tenant: string, module: string]
>(READ_LATEST_REWRITES);
