/**
 * Process definitions as Camunda 8 identifies them: each process of a package has a key and an integer version.
 *
 * D1 A package never changes, so a process's position in the sorted list of its package's processes is stable.
 * D2 An upload through this API records its versions (`versions.ts`). In a package that records none, all definitions have the
 *    deployment's number, which may be some seconds out of date.
 */
import type { PackageModel } from '../../../../definitions/model/package-model.ts';
import { decisionsIn } from '../../../../definitions/package/calls.ts';
import { isInScope, type Scope } from '../../../../engine/ports/scope.ts';
import type { OutgoingRow } from '../../../../engine/ports/transport.ts';
import { listDefinitionVersions, type StoredVersion } from '../../../../engine/store/camunda/versions.ts';
import type { Services } from '../../services.ts';
import { notFound } from '../shared/camunda-route.ts';
import { versionNumberOf } from '../shared/live-definitions.ts';
import { definitionKeyOf, definitionPlaceOf, deploymentKeyOf } from './keys.ts';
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
  return definitionIn(model, processId, await commonVersionOf(services, model));
}

/** Returns the version of those definitions for which the package records none. */
export async function commonVersionOf(services: Services, model: PackageModel): Promise<number> {
  return model.versions === undefined ? versionNumberOf(services, model.deploymentId) : 1;
}

/** All processes of the package, in the order of their ids. */
export function definitionsIn(model: PackageModel, commonVersion: number): readonly Definition[] {
  return processIdsOf(model).map((processId) => definitionIn(model, processId, commonVersion));
}

type Kind = 'process' | 'decision' | 'decisionRequirements' | 'form';

export interface KeyedResource {
  readonly kind: Kind;
  readonly id: string;
  /** The name under which a package records the version. */
  readonly name: string;
  /** The path is empty for a form that is written in a model. */
  readonly path: string;
  readonly key: string;
  readonly version: number;
}

export function nameOf(kind: Kind, id: string): string {
  return `${kind} ${id}`;
}

function versionAt(
  { deploymentId, versions }: PackageModel,
  name: string,
  place: number,
  commonVersion: number,
): Pick<KeyedResource, 'key' | 'version'> {
  const recorded = versions?.get(name);
  return {
    key: recorded?.key ?? definitionKeyOf({ deploymentId, index: place + 1 }),
    version: recorded?.number ?? commonVersion,
  };
}

/** Lists all that has a key in a package, in the order of the keys that the package gives. */
export function resourcesOf(model: PackageModel, commonVersion = 1): readonly KeyedResource[] {
  const { processes, decisions, forms } = model;
  return [
    ...processIdsOf(model).map(
      (id) => ({ kind: 'process', id, path: processes.get(id)?.place.file ?? '' }) as const,
    ),
    ...decisionsIn(model).map(({ id, model: { file } }) => ({ kind: 'decision', id, path: file }) as const),
    ...decisions.models.map(
      ({ id, name, file }) => ({ kind: 'decisionRequirements', id: id ?? name, path: file }) as const,
    ),
    ...[...forms.keys()].sort().map((id) => ({ kind: 'form', id, path: forms.get(id)?.path ?? '' }) as const),
  ].map((resource, place) => {
    const name = nameOf(resource.kind, resource.id);
    return { name, ...resource, ...versionAt(model, name, place, commonVersion) };
  });
}

/** A form that is written in a model has the key of its deployment. */
export function formVersionOf(
  model: PackageModel,
  formId: string,
  commonVersion = 1,
): Pick<KeyedResource, 'key' | 'version'> {
  const form = resourcesOf(model, commonVersion).find(({ name }) => name === nameOf('form', formId));
  return form ?? { key: deploymentKeyOf(model.deploymentId), version: commonVersion };
}

/** Returns the name that a file was uploaded with. A file that was carried over may be in a folder named after its deployment. */
export function resourceNameOf(path: string): string {
  return path.replace(/^[^/]*\/(?:dep-[0-9a-f]{24}\/)*/, '');
}

interface Holders {
  /** The newest package that has the version. */
  readonly model: PackageModel;
  readonly deploymentIds: readonly string[];
  /** This is undefined unless a package records the version. */
  readonly stored: StoredVersion | undefined;
}

/** Finds the deployments that have a version, given its key and the package that gave it. */
export async function holdersOf(
  { database, deployments }: Services,
  first: PackageModel,
  name: string,
  longKey: string,
): Promise<Holders> {
  const stored = (await listDefinitionVersions(database, [first.identity.tenant], [name])).find(
    ({ key, number }) => key === longKey || number === first.versions?.get(name)?.number,
  );
  const deploymentIds = [...new Set([...(stored?.deploymentIds ?? []), first.deploymentId])];
  return { model: (await deployments.model(deploymentIds[0] ?? '')) ?? first, deploymentIds, stored };
}

interface KeyedProcess extends Holders {
  readonly processId: string;
}

/** Returns the process that a definition key identifies, or null if there is none. */
export async function findProcess(services: Services, key: string): Promise<KeyedProcess | null> {
  const longKey = await longKeyOf(services.database, key);
  const place = definitionPlaceOf(longKey);
  const model = place === null ? null : await services.deployments.model(place.deploymentId);
  const processId = model === null || place === null ? undefined : processIdsOf(model)[place.index - 1];
  if (model === null || processId === undefined) return null;
  return { processId, ...(await holdersOf(services, model, nameOf('process', processId), longKey)) };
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

function definitionIn(model: PackageModel, processId: string, commonVersion: number): Definition {
  const { deploymentId, identity } = model;
  const place = processIdsOf(model).indexOf(processId);
  if (place < 0) throw new Error(`deployment ${deploymentId} has no process ${processId}`);
  const { key, version } = versionAt(model, nameOf('process', processId), place, commonVersion);
  return {
    processDefinitionKey: key,
    processDefinitionId: processId,
    processDefinitionVersion: version,
    tenantId: tenantIdOf(identity.tenant),
  };
}

/** The ids are sorted by code units, so that the order does not depend on the locale. */
function processIdsOf({ processes }: PackageModel): readonly string[] {
  return [...processes.keys()].sort();
}
