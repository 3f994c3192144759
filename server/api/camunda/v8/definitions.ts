/**
 * Process definitions as Camunda 8 identifies them: each process of a package has a key and an integer version.
 *
 * D1 A package never changes, so a process's position in the sorted list of its package's processes is stable.
 * D2 The version number in a job may be some seconds out of date. It is only informational.
 */
import type { PackageModel } from '../../../../definitions/model/package-model.ts';
import { decisionsIn } from '../../../../definitions/package/calls.ts';
import { isInScope, type Scope } from '../../../../engine/ports/scope.ts';
import type { OutgoingRow } from '../../../../engine/ports/transport.ts';
import type { Services } from '../../services.ts';
import { notFound } from '../shared/camunda-route.ts';
import { versionNumberOf } from '../shared/live-definitions.ts';
import { definitionKeyOf, definitionPlaceOf } from './keys.ts';
import { longKeyOf } from './short-keys.ts';
import { tenantIdOf } from './tenants.ts';

export interface Definition {
  readonly processDefinitionKey: string;
  readonly processDefinitionId: string;
  readonly processDefinitionVersion: number;
  readonly tenantId: string;
}

/** @throws SUTRA.COMPAT.NOT_FOUND if this replica cannot read the deployment */
export async function definitionOf(
  services: Services,
  { deploymentId, processId }: Pick<OutgoingRow, 'deploymentId' | 'processId'>,
): Promise<Definition> {
  const model = await services.deployments.model(deploymentId);
  if (model === null)
    throw notFound(`The deployment ${deploymentId} of process ${processId} cannot be read.`);
  return definitionIn(model, processId, await versionNumberOf(services, deploymentId));
}

/** All processes of the package, in the order of their ids. */
export function definitionsIn(model: PackageModel, version: number): readonly Definition[] {
  return processIdsOf(model).map((processId) => definitionIn(model, processId, version));
}

interface KeyedResource {
  readonly kind: 'process' | 'decision' | 'decisionRequirements' | 'form';
  readonly id: string;
  readonly path: string;
}

/** Lists all that has a key in a package, in the order of those keys. */
export function resourcesOf(model: PackageModel): readonly KeyedResource[] {
  const { processes, decisions, forms } = model;
  return [
    ...processIdsOf(model).map(
      (id) => ({ kind: 'process', id, path: processes.get(id)?.place.file ?? '' }) as const,
    ),
    ...decisionsIn(model).map(({ id, model: { file } }) => ({ kind: 'decision', id, path: file }) as const),
    ...decisions.models.map(
      ({ name, file }) => ({ kind: 'decisionRequirements', id: name, path: file }) as const,
    ),
    ...[...forms.keys()].sort().map((id) => ({ kind: 'form', id, path: forms.get(id)?.path ?? '' }) as const),
  ];
}

/** A form that is written in a model has the key of its deployment. */
export function formKeyOf(model: PackageModel, formId: string): string {
  const index = resourcesOf(model).findIndex(({ kind, id }) => kind === 'form' && id === formId) + 1;
  return definitionKeyOf({ deploymentId: model.deploymentId, index });
}

export function resourceNameOf(path: string): string {
  return path.slice(path.indexOf('/') + 1);
}

interface KeyedProcess {
  readonly model: PackageModel;
  readonly processId: string;
}

/** Returns the package and the process that a definition key identifies, or null if there is none. */
export async function findProcess(
  { deployments, database }: Services,
  key: string,
): Promise<KeyedProcess | null> {
  const place = definitionPlaceOf(await longKeyOf(database, key));
  const model = place === null ? null : await deployments.model(place.deploymentId);
  const processId = model === null || place === null ? undefined : processIdsOf(model)[place.index - 1];
  return model === null || processId === undefined ? null : { model, processId };
}

/** @throws SUTRA.COMPAT.NOT_FOUND */
export async function processOfKey(services: Services, key: string, scope: Scope): Promise<KeyedProcess> {
  const found = await findProcess(services, key);
  if (found !== null && isInScope(scope, found.model.identity)) return found;
  throw notFound(`Expected to find a process definition with key ${key.slice(0, 50)}, but none was found.`);
}

/** Our own jobs have no process, and a job of this API needs one. It gets its run's name, and the key of its deployment. */
export function definitionOfJob({
  deploymentId,
  processId,
  tenant,
}: Pick<OutgoingRow, 'deploymentId' | 'processId' | 'tenant'>): Definition {
  return {
    processDefinitionKey: definitionKeyOf({ deploymentId, index: 0 }),
    processDefinitionId: processId,
    processDefinitionVersion: 1,
    tenantId: tenantIdOf(tenant),
  };
}

function definitionIn(model: PackageModel, processId: string, version: number): Definition {
  const { deploymentId, identity } = model;
  const place = processIdsOf(model).indexOf(processId);
  if (place < 0) throw new Error(`deployment ${deploymentId} has no process ${processId}`);
  return {
    processDefinitionKey: definitionKeyOf({ deploymentId, index: place + 1 }),
    processDefinitionId: processId,
    processDefinitionVersion: version,
    tenantId: tenantIdOf(identity.tenant),
  };
}

/** The ids are sorted by code units, so that the order does not depend on the locale. */
function processIdsOf({ processes }: PackageModel): readonly string[] {
  return [...processes.keys()].sort();
}
