/** What the facades of other systems may do, from what the server is made of. */
import { toPlainJson } from '../definitions/values/plain-json.ts';
import type { CompatPorts, CompatPull } from './api/camunda/shared/ports.ts';
import type { Services } from './api/rest/services.ts';
import { readInstanceStates } from './instance-reading.ts';

export function compatPorts(deps: Services, pull: CompatPull): CompatPorts {
  const { database, settings, starts, instances, deployments, inbound, log, metrics } = deps;
  return {
    pull,
    database,
    settings,
    log,
    meter: metrics.meter,
    writeJson: toPlainJson,
    startProcess: (request, variables, key) => starts.startProcess(request, variables, key),
    cancel: (instanceId, reason) => instances.cancel(instanceId, reason),
    setVariables: (instanceId, tokenId, variables, reason) =>
      instances.setVariables(instanceId, tokenId, variables, reason),
    deploy: (files, folderName) => deployments.deploy(files, folderName),
    drain: (deploymentId) => deployments.drain(deploymentId),
    model: (deploymentId) => deployments.model(deploymentId),
    instances: (instanceIds) => readInstanceStates(deps, instanceIds),
    deliver: (delivery) => inbound.deliver(delivery),
    deliverTo: (instanceId, delivery) => inbound.deliverTo(instanceId, delivery),
  };
}
