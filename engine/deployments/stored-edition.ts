import { EngineError } from '../../base/engine-error.ts';
import {
  CURRENT_EDITION,
  type Edition,
  earlierEditions,
  isEdition,
  NEWEST_EDITION,
} from '../../definitions/edition.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import { isDeploymentKnown, readDeploymentEdition } from '../store/deployments.ts';
import type { Database } from '../store/driver/database.ts';
import { readFormat } from '../store/format/format.ts';

/**
 * The edition by which a deployment is compiled: the stored one, or the current one for a package that is not stored.
 * An edition that the package names takes its place in the compiler.
 * @throws EngineError SUTRA.DEPLOYMENT.EDITION_UNKNOWN
 */
export async function editionOf(runner: StatementRunner, deploymentId: string | null): Promise<Edition> {
  if (deploymentId === null) return CURRENT_EDITION;
  const stored = await readDeploymentEdition(runner, deploymentId);
  if (stored === null || isEdition(stored)) return stored ?? CURRENT_EDITION;
  throw new EngineError(
    'SUTRA.DEPLOYMENT.EDITION_UNKNOWN',
    `A newer release stored deployment ${deploymentId} in edition ${stored}, and this replica knows editions up to ${NEWEST_EDITION}. Nothing was changed; upgrade this replica.`,
    { attributes: { deploymentId, edition: stored, retryable: true } },
  );
}

/**
 * The editions under which a package may be stored. An earlier one is tried first where it leaves the database's format as
 * it is, so that a package which uses nothing new deploys beside older replicas.
 */
export async function editionsToTry(
  database: Database,
  deploymentId: string | null,
): Promise<{ readonly earlier: readonly Edition[]; readonly last: Edition; readonly isStored: boolean }> {
  if (deploymentId !== null && (await isDeploymentKnown(database, deploymentId)))
    return { earlier: [], last: await editionOf(database, deploymentId), isStored: true };
  return { earlier: earlierEditions(await readFormat(database)), last: CURRENT_EDITION, isStored: false };
}

/** Whether the error refuses a deployment, an instance or a value that a newer release stored. */
export function isOfNewerRelease(error: unknown): error is EngineError {
  const code = error instanceof EngineError ? error.code : null;
  return code === 'SUTRA.DEPLOYMENT.EDITION_UNKNOWN' || code === 'SUTRA.CODEC.FORMAT_UNKNOWN';
}
