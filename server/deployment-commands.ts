/** Gives the routes their part of the deployer, the registry and the repair. */
import { repairDeployment, type RepairOptions } from '../engine/deployments/hold/repair.ts';
import type { Services } from './api/services.ts';

export function deploymentCommands(options: RepairOptions): Services['deployments'] {
  const { deployer, registry } = options;
  return {
    deploy: (...request) => deployer.deploy(...request),
    repair: (...request) => repairDeployment(options, ...request),
    report: (model, scope) => deployer.report(model, scope),
    drain: (deploymentId) => deployer.drain(deploymentId),
    revive: (deploymentId) => deployer.revive(deploymentId),
    model: (deploymentId) => registry.model(deploymentId),
    lazyModel: (deploymentId) => registry.lazyModel(deploymentId),
    modelsOfTenant: (tenant) => registry.modelsOfTenant(tenant),
    modelToRun: (deploymentId) => registry.modelToRun(deploymentId),
    live: () => registry.live(),
    hasFormerSecrets: (id) => registry.hasFormerSecrets(id),
    catchUp: (liveIds) => registry.catchUp(liveIds),
    published: () => deployer.published(),
    revisionCount: () => registry.revisionCount,
    removed: registry.removed,
    holds: registry.holds,
  };
}
