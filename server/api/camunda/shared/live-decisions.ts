/** Deployed decisions as Camunda lists them, by the rules of `live-definitions.ts`. */
import { logicsOf } from '../../../../definitions/dmn/model-parts.ts';
import type { BoxedExpression } from '../../../../definitions/dmn/model.ts';
import type { PackageModel } from '../../../../definitions/model/package-model.ts';
import { decisionsIn, type CallableDecision } from '../../../../definitions/package/calls.ts';
import { isInScope, type Scope } from '../../../../engine/ports/scope.ts';
import type { Services } from '../../services.ts';
import { modelsWithDecisions } from '../../views/evaluate-decision.ts';
import { allDeployments, versionNumbers } from './live-definitions.ts';

export interface DeployedDecision extends CallableDecision {
  readonly owner: PackageModel;
  /** The decision's zero-based position among the decisions of its package. */
  readonly index: number;
  readonly versionNumber: number;
}

function decisionsOf(owner: PackageModel, versionNumber: number): readonly DeployedDecision[] {
  return decisionsIn(owner).map(({ id, decision, model }, index) => ({
    id,
    model,
    owner,
    index,
    versionNumber,
    decision: decision.byCamunda ?? decision,
  }));
}

/** Lists the decisions of active and draining deployments, the newest first. */
export async function liveDecisions(
  services: Services,
  scope: Scope,
): Promise<readonly (DeployedDecision & { readonly isLatest: boolean })[]> {
  const seen = new Set<string>();
  return (await modelsWithDecisions(services, scope)).flatMap(({ model, versionNumber, isActive }) =>
    decisionsOf(model, versionNumber).map((found) => {
      const key = JSON.stringify([model.identity.tenant, found.id]);
      const isLatest = isActive && !seen.has(key);
      if (isLatest) seen.add(key);
      return { isLatest, ...found };
    }),
  );
}

/** Lists a deployment's decisions, even if it is retired, because an earlier version of a decision can still be evaluated. */
export async function decisionsOfDeployment(
  { database, deployments }: Services,
  deploymentId: string,
  scope: Scope,
): Promise<readonly DeployedDecision[]> {
  const model = await deployments.model(deploymentId);
  if (model === null || !isInScope(scope, model.identity)) return [];
  return decisionsOf(model, versionNumbers(await allDeployments(database, null)).get(deploymentId) ?? 1);
}

/** Returns the decision's own table or expression, with the key that identifies its step in an evaluation. */
export function logicOf({ decision, model }: CallableDecision): readonly [string, BoxedExpression] | null {
  const own = model.source.decisions.find(({ id }) => id === decision.id)?.logic;
  const found = [...logicsOf(model.source)].find(([, { logic }]) => logic === own);
  return found === undefined ? null : [found[0], found[1].logic];
}
