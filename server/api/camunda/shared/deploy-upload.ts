/**
 * Deploys a Camunda client's upload, together with the files that it carries over (joint-package.ts).
 *
 * L1 After an upload, none of its processes is in another active package of the tenant.
 * L2 Concurrent uploads do not undo each other: an upload that was overtaken is assembled again.
 * L3 The module of shared forms has the latest version of each of its forms, even of one that came with a model.
 */
import { EngineError } from '../../../../base/engine-error.ts';
import { RUNNING_SYSTEM_CODES } from '../../../../base/operate/acceptable.ts';
import type { PackageModel } from '../../../../definitions/model/package-model.ts';
import { SHARED_FORMS_MODULE } from '../../../../definitions/model/user-task.ts';
import { dialectCodes } from '../../../../definitions/vendors/codes.ts';
import type { Deployed } from '../../../../engine/deployments/deployer.ts';
import { requireWholeTenant } from '../../../../engine/deployments/scope-checks.ts';
import type { Scope } from '../../../../engine/ports/scope.ts';
import { afterCommit } from '../../../../engine/store/driver/connection-errors.ts';
import type { Services } from '../../services.ts';
import { activePackagesOf, originalFilesOf } from './active-packages.ts';
import { filesWithout, jointPackage, type Numbering } from './joint-package.ts';
import { packageOfFiles, type PackageRequest } from './package-of-files.ts';

export interface DeployedUpload {
  readonly deployed: Deployed;
  readonly model: PackageModel;
  /** The paths of the files that were uploaded; the others were carried over. */
  readonly paths: ReadonlySet<string>;
  /** Warnings about the upload, in addition to the deployment's own warnings. */
  readonly warnings: readonly string[];
}

type DeployServices = Pick<Services, 'database' | 'deployments' | 'log' | 'settings'>;

/** Chooses the versions of an upload, given its tenant's active packages. Without this function, the package records none. */
type NumberUpload = (upload: PackageModel, active: readonly PackageModel[]) => Promise<Numbering>;

/** The limit on attempts when another replica or API deploys concurrently with an upload. The number is a guess. */
const MAX_ATTEMPTS = 20;

/** Camunda takes any valid model, and its clients have no way to accept a finding. */
const accepted = RUNNING_SYSTEM_CODES;

/** The latest upload of each server. A server runs its uploads one at a time, so that they do not conflict. */
const lastUploads = new WeakMap<object, Promise<unknown>>();

/** @throws EngineError SUTRA.COMPAT.UPLOAD_REFUSED, SUTRA.COMPAT.PROCESS_SHARED, SUTRA.DEPLOYMENT.* */
export async function deployUpload(
  services: DeployServices,
  request: PackageRequest,
  scope: Scope,
  number?: NumberUpload,
): Promise<DeployedUpload> {
  // An upload may replace any package of its tenant.
  requireWholeTenant(scope, request.tenant);
  const active = await activePackagesOf(services, request.tenant);
  const {
    files,
    folderName,
    model: upload,
    leftOut,
  } = await packageOfFiles(request, services.settings.compat, active);
  if (upload === null) {
    // The files do not compile, so this call throws an error that lists their problems.
    await services.deployments.deploy(files, folderName, null, scope);
    throw new Error('an upload that does not compile was deployed');
  }
  const before = lastUploads.get(services.database) ?? Promise.resolve();
  const deploying = before.then(() => deployJoined(services, upload, scope, number, 1));
  lastUploads.set(services.database, Promise.allSettled([deploying]));
  const { deployed, warnings } = await deploying;
  const model = await afterCommit(services.deployments.model(deployed.deploymentId));
  if (model === null)
    throw new Error(`the deployment ${deployed.deploymentId} was stored and cannot be read`);
  const forms = sharedFormsIn(upload, active.models);
  if (forms.length > 0)
    await afterCommit(deployUpload(services, { ...request, files: forms }, scope, number));
  const notes = leftOut.map(({ fileName, reason }) => `${fileName} ${reason}; it was left out`);
  return {
    deployed,
    model,
    paths: new Set(files.map(({ path }) => path)),
    warnings: [...notes, ...warnings],
  };
}

/** Returns the forms that come with a model, and of which an earlier version is shared (L3). */
function sharedFormsIn(upload: PackageModel, active: readonly PackageModel[]): PackageRequest['files'] {
  const shared = active.find(({ identity }) => identity.module === SHARED_FORMS_MODULE);
  if (shared === undefined || upload.identity.module === SHARED_FORMS_MODULE) return [];
  const paths = [...upload.forms.values()].filter(({ id }) => shared.forms.has(id)).map(({ path }) => path);
  return upload.files
    .filter(({ path }) => paths.includes(path))
    .map(({ path, content }) => ({ fileName: path.slice('forms/'.length), content }));
}

/**
 * Removes a file of a package from the active one that has it, which may be a later one that has carried it over.
 * @param numbering the package's versions, which its other files keep
 */
export async function removeFile(
  services: DeployServices,
  { identity, files, deploymentId }: PackageModel,
  path: string,
  scope: Scope,
  numbering: Numbering,
): Promise<void> {
  const content = Buffer.from(files.find((file) => file.path === path)?.content ?? []);
  const active = await activePackagesOf(services, identity.tenant);
  const { seenIds, models } = active;
  for (const model of models) {
    const own = model.files.find((file) => content.equals(file.content));
    if (own === undefined || model.identity.module !== identity.module) continue;
    // A later version can have the same bytes.
    if (model.versions !== undefined && model.deploymentId !== deploymentId) continue;
    const rest = filesWithout(active, model, own.path, model.versions === undefined ? null : numbering);
    if (rest === null) await services.deployments.drain(model.deploymentId);
    else await services.deployments.deploy(rest, null, { seenIds, supersededIds: [] }, scope, { accepted });
  }
}

async function deployJoined(
  services: DeployServices,
  upload: PackageModel,
  scope: Scope,
  number: NumberUpload | undefined,
  attempt: number,
): Promise<Pick<DeployedUpload, 'deployed' | 'warnings'>> {
  const { deployments, log } = services;
  const active = await activePackagesOf(services, upload.identity.tenant);
  const { seenIds, models } = active;
  const joint = await jointPackage(upload, active, await number?.(upload, models));
  const { same, supersededIds, warnings } = joint;
  const files = same === undefined ? joint.files : await originalFilesOf(services, same);
  try {
    const options = { accepted, restartedIds: changedProcessIds(upload, models) };
    const deployed = await deployments.deploy(files, null, { seenIds, supersededIds }, scope, options);
    for (const deploymentId of supersededIds)
      log.info('compat.superseded', { deploymentId, supersededBy: deployed.deploymentId });
    for (const warning of [...warnings, ...differencesOf(deployed)])
      log.warn('compat.upload-differs', { deploymentId: deployed.deploymentId, warning });
    return { deployed, warnings };
  } catch (error) {
    const isOvertaken = error instanceof EngineError && error.code === 'SUTRA.STORE.DEPLOYMENTS_CHANGED';
    if (!isOvertaken || attempt === MAX_ATTEMPTS) throw error;
    return deployJoined(services, upload, scope, number, attempt + 1);
  }
}

/** Camunda sets the start timers of a process's new version anew. A file that is unchanged or carried over keeps its timers. */
function changedProcessIds(upload: PackageModel, active: readonly PackageModel[]): readonly string[] {
  const fileOf = ({ files, processes }: PackageModel, id: string): Uint8Array | undefined =>
    files.find(({ path }) => path === processes.get(id)?.place.file)?.content;
  return [...upload.processes.keys()].filter((id) => {
    const content = Buffer.from(fileOf(upload, id) ?? []);
    return !active.some((model) => content.equals(fileOf(model, id) ?? Buffer.alloc(0)));
  });
}

/** Returns the warnings that a model runs differently than in Camunda. Few clients show them, so they are logged too. */
export function differencesOf({ warnings }: Deployed): readonly string[] {
  return warnings
    .filter(({ code }) => Object.hasOwn(dialectCodes, code))
    .map(({ place: { file = '', line = 0 }, message }) => `${file}:${line}: ${message}`);
}
