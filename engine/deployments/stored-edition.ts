import { CURRENT_EDITION, type Edition, EDITIONS } from '../../definitions/edition.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import { readDeploymentEdition } from '../store/deployments.ts';

/**
 * The edition by which a deployment is compiled: the stored one, or the current one for a package that is not stored.
 * During a rolling upgrade a newer replica may store an edition that this one does not know; the current one is the
 * nearest to it.
 */
export async function editionOf(runner: StatementRunner, deploymentId: string | null): Promise<Edition> {
  const stored = deploymentId === null ? null : await readDeploymentEdition(runner, deploymentId);
  return EDITIONS.find((edition) => edition === stored) ?? CURRENT_EDITION;
}
