/**
 * Numbers the definitions of an upload. Source: BpmnResourceTransformer of Camunda 8.6 and later.
 *
 * V1 Each definition has its own versions in its tenant. A number is never given twice, even after a deletion.
 * V2 An upload gives a new version to everything in it, unless each file has the name and the bytes of the latest version.
 * V3 The numbers are written into the package. So models that are uploaded again after others make a new deployment, with new keys.
 * V4 A file that is carried over keeps its number and its key, so several deployments can have one version.
 */
import type { PackageModel } from '../../../../definitions/model/package-model.ts';
import { listDefinitionVersions } from '../../../../engine/store/camunda/versions.ts';
import type { Services } from '../../services.ts';
import type { Numbered, Numbering } from '../shared/joint-package.ts';
import { commonVersionOf, resourceNameOf, resourcesOf } from './definitions.ts';

/** Returns the versions that the definitions of stored packages have. */
export async function numberingOf(services: Services, models: readonly PackageModel[]): Promise<Numbering> {
  const numbering = new Map<PackageModel, readonly Numbered[]>();
  for (const model of models)
    numbering.set(model, resourcesOf(model, await commonVersionOf(services, model)));
  return numbering;
}

/** Returns the versions of the upload and of its tenant's active packages. */
export async function numberUpload(
  services: Services,
  upload: PackageModel,
  active: readonly PackageModel[],
): Promise<Numbering> {
  const numbering = await numberingOf(services, active);
  const current = [...numbering]
    .flatMap(([model, all]) => all.map((each) => ({ model, ...each })))
    .sort((one, other) => other.version - one.version);
  const uploaded = resourcesOf(upload).filter(({ path }) => path !== '');
  const unchanged = uploaded.flatMap(({ name, path }) => {
    const latest = current.find((each) => each.name === name);
    const isSame =
      latest !== undefined &&
      resourceNameOf(latest.path) === resourceNameOf(path) &&
      contentOf(latest.model, latest.path).equals(contentOf(upload, path));
    return isSame ? [latest] : [];
  });
  if (unchanged.length === uploaded.length) return new Map([...numbering, [upload, unchanged]]);
  const names = uploaded.map(({ name }) => name);
  const stored = await listDefinitionVersions(services.database, [upload.identity.tenant], names);
  const next: readonly Numbered[] = uploaded.map(({ name, path }) => {
    const last = Math.max(
      current.find((each) => each.name === name)?.version ?? 0,
      stored.find((each) => each.name === name)?.number ?? 0,
    );
    return { name, path, version: last + 1 };
  });
  return new Map([...numbering, [upload, next]]);
}

function contentOf({ files }: PackageModel, path: string): Buffer {
  return Buffer.from(files.find((file) => file.path === path)?.content ?? []);
}
