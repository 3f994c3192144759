/** Process and decision definitions as Camunda shows them. */
import { firstNodesOf } from '../../../../definitions/model/model.ts';
import type { PackageModel } from '../../../../definitions/model/package-model.ts';
import { decisionsIn, type CallableDecision } from '../../../../definitions/package/calls.ts';
import type { LiveDefinition } from '../shared/live-definitions.ts';
import { definitionIdOf, tenantIdOf } from './engine-ids.ts';

export interface DefinitionView {
  readonly id: string;
  readonly key: string;
  readonly [field: string]: unknown;
}

export function definitionView({
  process,
  model,
  deployment,
  versionNumber,
}: LiveDefinition): DefinitionView {
  const retentionMs = model.retention?.get(process.id);
  return {
    id: definitionIdOf({ processId: process.id, deploymentId: deployment.id }, model.identity),
    key: process.id,
    category: null,
    description: null,
    name: process.name,
    version: versionNumber,
    resource: (process.place.file ?? '').replace(/^bpmn\//, ''),
    deploymentId: deployment.id,
    diagram: null,
    suspended: false,
    tenantId: tenantIdOf(deployment.tenant),
    versionTag: process.versionTag ?? model.identity.version,
    historyTimeToLive: retentionMs === undefined ? null : Math.ceil(retentionMs / 86_400_000),
    startableInTasklist: firstNodesOf(process).length > 0,
  };
}

/** The decisions in these files of the package. */
export function decisionViews(
  model: PackageModel,
  paths: ReadonlySet<string>,
  version: number,
): readonly DefinitionView[] {
  return decisionsIn(model)
    .filter(({ model: { file } }) => paths.has(file))
    .map((found) => decisionView(model, found, version));
}

export function decisionView(
  { deploymentId, identity }: PackageModel,
  { id, decision, model: { file, namespace } }: CallableDecision,
  version: number,
): DefinitionView {
  return {
    id: `${id}:${identity.version}:${deploymentId}`,
    key: id,
    category: namespace,
    name: decision.name,
    version,
    resource: file.replace(/^rules\//, ''),
    deploymentId,
    tenantId: tenantIdOf(identity.tenant),
    decisionRequirementsDefinitionId: null,
    decisionRequirementsDefinitionKey: null,
    versionTag: decision.versionTag ?? identity.version,
    historyTimeToLive: null,
  };
}
