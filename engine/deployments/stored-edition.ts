import { EngineError } from '../../base/engine-error.ts';
import { CURRENT_EDITION, type Edition, isEdition, NEWEST_EDITION } from '../../definitions/edition.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import { readDeploymentEdition } from '../store/deployments.ts';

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

/** Whether the error refuses a deployment, an instance or a value that a newer release stored. */
export function isOfNewerRelease(error: unknown): error is EngineError {
  const code = error instanceof EngineError ? error.code : null;
  return code === 'SUTRA.DEPLOYMENT.EDITION_UNKNOWN' || code === 'SUTRA.CODEC.FORMAT_UNKNOWN';
}
