/**
 * Reads the active packages of a tenant, and tells which of them were uploaded through a Camunda API.
 *
 * A package runs the files that were deployed, unless an upgrade has rewritten them. Its id and its version are always hashes of
 * the originals, and those are also what its client uploads again at every start.
 */
import { createHash } from 'node:crypto';
import type { PackageFile, PackageModel } from '../../../../definitions/model/package-model.ts';
import { deploymentIdOf, PACKAGE_FILE } from '../../../../definitions/package/identity.ts';
import { listLiveDeployments, readOriginalFiles } from '../../../../engine/store/deployments.ts';
import type { Services } from '../../services.ts';

type Readers = Pick<Services, 'database' | 'deployments'>;

export interface ActivePackages {
  readonly seenIds: readonly string[];
  /** The oldest comes first. */
  readonly models: readonly PackageModel[];
  /** The models that were uploaded, each with its original files. */
  readonly uploads: ReadonlyMap<PackageModel, readonly PackageFile[]>;
}

/** @throws EngineError if one of them does not compile, as that package may overlap with an upload */
export async function activePackagesOf(services: Readers, tenant: string): Promise<ActivePackages> {
  const seenIds = (await listLiveDeployments(services.database))
    .filter((row) => row.state === 'active' && row.tenant === tenant)
    .map(({ id }) => id);
  const models: PackageModel[] = [];
  const uploads = new Map<PackageModel, readonly PackageFile[]>();
  for (const id of seenIds) {
    const model = await services.deployments.modelToRun(id);
    if (model === null) continue;
    models.push(model);
    if (!VERSION.test(model.identity.version)) continue;
    const files = await originalFilesOf(services, model);
    if (model.identity.version === versionOf(modelFilesOf({ files }))) uploads.set(model, files);
  }
  return { seenIds, models, uploads };
}

/** Returns the files whose hash is the package's id. Deploying them finds the stored deployment. */
export async function originalFilesOf(
  { database }: Readers,
  { deploymentId, files }: PackageModel,
): Promise<readonly PackageFile[]> {
  return deploymentIdOf(files) === deploymentId ? files : await readOriginalFiles(database, deploymentId);
}

/** Returns the file as an active upload runs it, so that uploading it again unchanged does not change its meaning. */
export function asRunning({ uploads }: ActivePackages, file: PackageFile): PackageFile {
  for (const [{ files }, originals] of uploads) {
    if (files === originals) continue;
    const original = originals.find(({ content }) => Buffer.compare(content, file.content) === 0);
    const running = files.find(({ path }) => path === original?.path);
    if (running !== undefined) return { path: file.path, content: running.content };
  }
  return file;
}

export function modelFilesOf({ files }: Pick<PackageModel, 'files'>): readonly PackageFile[] {
  return files.filter(({ path }) => path !== PACKAGE_FILE);
}

const VERSION = /^[0-9a-f]{12}$/;

/** Hashes the files to a version label. 48 bits make a collision unlikely, and are short enough for a person to compare. */
export function versionOf(files: readonly PackageFile[]): string {
  const whole = createHash('sha256');
  for (const { path, content } of [...files].sort((one, other) => (one.path < other.path ? -1 : 1))) {
    whole.update(`${path}\n${createHash('sha256').update(content).digest('hex')}\n`);
  }
  return whole.digest('hex').slice(0, 12);
}
