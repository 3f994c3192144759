/**
 * Camunda gives each process and decision its own versions; here a package is replaced as a whole. So an upload takes
 * over the other files of the packages that it replaces.
 *
 * J1 An upload replaces the active packages of its tenant that have its module, or one of its processes or decisions.
 * J2 Their other files are carried over. Calls in those that are bound to their deployment stay bound to it.
 * J3 Only what was uploaded can be carried over: other packages have channels and settings that their files need.
 * J4 An upload with processes may keep a copy of a decision that it cannot take over. Its own tasks use that copy.
 */
import { EngineError } from '../../../../base/engine-error.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import { runInSlices } from '../../../../base/steps.ts';
import type { PackageFile, PackageModel } from '../../../../definitions/model/package-model.ts';
import { SHARED_FORMS_MODULE } from '../../../../definitions/model/user-task.ts';
import { callsOf, decisionsIn } from '../../../../definitions/package/calls.ts';
import { PACKAGE_FILE } from '../../../../definitions/package/identity.ts';
import { packageSteps } from '../../../../definitions/package/package.ts';
import { modelFilesOf, versionOf, type ActivePackages } from './active-packages.ts';
import { manifestOf, optionsOf } from './package-of-files.ts';

export interface JointPackage {
  /** The files include a `package.yaml`. */
  readonly files: readonly PackageFile[];
  /** This is set if the files are those of the upload or of an active package, and nothing is added to them. */
  readonly same?: PackageModel;
  /** The replaced deployments of other modules. */
  readonly supersededIds: readonly string[];
  readonly warnings: readonly string[];
}

/** The version of a definition, as the Camunda 8 API counts it (`v8/versions.ts`). */
export interface Numbered {
  readonly name: string;
  readonly path: string;
  readonly version: number;
  /** A new version has no key yet. */
  readonly key?: string;
}

export type Numbering = ReadonlyMap<PackageModel, readonly Numbered[]>;

/** A process or a decision. */
interface Definition {
  readonly id: string;
  /** The definition's name in error messages, such as `process "order"`. */
  readonly name: string;
  readonly file: string;
}

/** An active package that the upload replaces. */
interface Overlap {
  readonly model: PackageModel;
  readonly isUpload: boolean;
  readonly carried: readonly PackageFile[];
  readonly shared: readonly Definition[];
  /** These definitions would be neither uploaded nor carried over. */
  readonly lost: readonly Definition[];
}

/** @throws EngineError SUTRA.COMPAT.PROCESS_SHARED */
export async function jointPackage(
  upload: PackageModel,
  { models, uploads }: ActivePackages,
  numbering: Numbering | null = null,
): Promise<JointPackage> {
  const overlaps = models
    .map((model) => overlapOf(upload, model, uploads.has(model)))
    .filter(({ model, shared }) => shared.length > 0 || model.identity.module === upload.identity.module);
  const needed = overlaps.filter((overlap) => !mayStay(upload, overlap));
  const refused = needed.find((overlap) => !isReplaceable(upload, overlap));
  if (refused !== undefined) throw sharedError(refused);
  const wanted = overlaps.filter((overlap) => isReplaceable(upload, overlap));
  const isPossible =
    wanted.length === needed.length ||
    (await runInSlices(packageSteps(joined(upload, wanted, null).files))).model !== null;
  const replaced = isPossible ? wanted : needed;
  const warnings = overlaps.flatMap((overlap) => {
    const module = quoteText(overlap.model.identity.module);
    if (!replaced.includes(overlap)) return [`the module ${module} keeps its own ${listOf(overlap.shared)}`];
    return overlap.lost.length === 0
      ? []
      : [`the module ${module} had ${listOf(overlap.lost)}, which the upload removes`];
  });
  return { ...joined(upload, replaced, numbering), warnings };
}

/** Returns the files of an uploaded package without one of them, or null if it has no other process, decision or shared form. */
export function filesWithout(
  { uploads }: ActivePackages,
  model: PackageModel,
  path: string,
  numbering: Numbering | null,
): readonly PackageFile[] | null {
  const keepsForms = model.identity.module === SHARED_FORMS_MODULE && model.forms.size > 1;
  if (!keepsForms && definitionsOf(model).every(({ file }) => file === path)) return null;
  if (!uploads.has(model)) {
    const message = `The module ${quoteText(model.identity.module)} was not uploaded through a Camunda API; deploy it again without ${path}.`;
    throw new EngineError('SUTRA.COMPAT.RESOURCE_IN_USE', message);
  }
  const carried = modelFilesOf(model).filter((file) => file.path !== path);
  const nothing = {
    ...model,
    files: model.files.filter((file) => file.path === PACKAGE_FILE),
    forms: new Map(),
  };
  return joined(nothing, [{ model, isUpload: true, carried, shared: [], lost: [] }], numbering).files;
}

function overlapOf(upload: PackageModel, model: PackageModel, isUpload: boolean): Overlap {
  const uploaded = new Set(definitionsOf(upload).map(({ name }) => name));
  const definitions = definitionsOf(model);
  const shared = definitions.filter(({ name }) => uploaded.has(name));
  const isReplaced = (path: string): boolean => {
    if (shared.some(({ file }) => file === path)) return true;
    // A model without a definition, such as a sketch, has only its name. A copy of it would be added by every upload.
    const isSketch = !path.startsWith('forms/') && !definitions.some(({ file }) => file === path);
    return isSketch && upload.files.some((file) => file.path === path);
  };
  const carried = isUpload ? modelFilesOf(model).filter(({ path }) => !isReplaced(path)) : [];
  const lost = definitions.filter(
    ({ name, file }) => !uploaded.has(name) && !carried.some(({ path }) => path === file),
  );
  return { model, isUpload, carried, shared, lost };
}

/** Whether an overlapping package may stay active next to the upload, because they share only decisions (J4). */
function mayStay(upload: PackageModel, { model }: Overlap): boolean {
  if (upload.processes.size === 0 || model.identity.module === upload.identity.module) return false;
  return ![...model.processes.keys()].some((id) => upload.processes.has(id));
}

/** Whether the upload may replace the package: no definition would be lost, except those that the uploader evidently removed. */
function isReplaceable(upload: PackageModel, overlap: Overlap): boolean {
  const { model, isUpload, lost } = overlap;
  if (upload.processes.size > 0 && !mayStay(upload, overlap)) {
    const hasAllProcesses = [...model.processes.keys()].every((id) => upload.processes.has(id));
    if (hasAllProcesses || model.identity.module === upload.identity.module) return true;
  }
  return isUpload && lost.every(({ file }) => upload.files.some(({ path }) => path === file));
}

function joined(
  upload: PackageModel,
  replaced: readonly Overlap[],
  numbering: Numbering | null,
): Omit<JointPackage, 'warnings'> {
  const files = [...modelFilesOf(upload)];
  const numbered = [...(numbering?.get(upload) ?? [])];
  const deployedWith = new Map<string, string>();
  const formIds = new Set(upload.forms.keys());
  for (const { model, carried } of replaced) {
    for (const { path: earlier, content } of carried) {
      // An uploaded form replaces an earlier form with the same id.
      const formId = [...model.forms.values()].find(({ path }) => path === earlier)?.id;
      if (formId !== undefined && formIds.has(formId)) continue;
      if (formId !== undefined) formIds.add(formId);
      // File names can collide, because modelers suggest the same name for every new model.
      const isTaken = files.some(({ path }) => path.toLowerCase() === earlier.toLowerCase());
      const path = isTaken ? earlier.replace('/', `/${model.deploymentId}/`) : earlier;
      files.push({ path, content });
      numbered.push(...(numbering?.get(model) ?? []).filter((each) => each.path === earlier));
      const origin = originOf(model, earlier);
      if (origin !== null) deployedWith.set(path, origin);
    }
  }
  const home = replaced.find(({ carried }) => carried.length > 0)?.model ?? upload;
  const { tenant, module } = home.identity;
  const version = versionOf(files);
  const supersededIds = replaced.flatMap(({ model }) =>
    model.identity.module === module ? [] : [model.deploymentId],
  );
  // The upload changes nothing, or else nothing is carried over or numbered.
  const uploads = replaced.flatMap(({ model, isUpload }) => (isUpload ? [model] : []));
  const same = (numbering === null ? [home] : uploads).find(
    (model) => model.identity.module === module && versionOf(modelFilesOf(model)) === version,
  );
  if (same !== undefined) return { files: same.files, same, supersededIds };
  const keys = {
    labels: { tenant, module, version },
    'deployed-with': Object.fromEntries(deployedWith),
    versions: numbering === null ? undefined : versionsOf(numbered),
  };
  const sources = [upload, ...replaced.flatMap(({ model, carried }) => (carried.length > 0 ? [model] : []))];
  const options = sources.map((source) => optionsOf(source.files));
  return { files: [...files, manifestOf(keys, options)], supersededIds };
}

/** Two DMN files can have the same id. They cannot share a key, so they get new ones. */
function versionsOf(numbered: readonly Numbered[]): object {
  const versions = new Map<string, { readonly number: number; readonly key?: string | undefined }>();
  for (const { name, version, key } of numbered) {
    const first = versions.get(name);
    versions.set(name, first === undefined ? { number: version, key } : { number: first.number });
  }
  return Object.fromEntries(versions);
}

/** Returns the id of the deployment that the file's calls are bound to (J2), or null if it has no such call. */
function originOf({ processes, deploymentId }: PackageModel, path: string): string | null {
  const calls = [...processes.values()].filter(({ place }) => place.file === path).flatMap(callsOf);
  for (const { binding } of calls) {
    if (binding === 'caller') return deploymentId;
    if (binding !== 'latest' && binding.kind === 'deployment' && typeof binding.value === 'string')
      return binding.value;
  }
  return null;
}

function definitionsOf(model: PackageModel): readonly Definition[] {
  return [
    ...[...model.processes.values()].map(({ id, place }) => ({
      id,
      name: `process ${JSON.stringify(id)}`,
      file: place.file ?? '',
    })),
    ...decisionsIn(model).map(({ id, model: { file } }) => ({
      id,
      name: `decision ${JSON.stringify(id)}`,
      file,
    })),
  ];
}

function listOf(definitions: readonly Definition[]): string {
  return definitions
    .slice(0, 5)
    .map(({ name }) => name.slice(0, 200))
    .join(', ');
}

function sharedError({ model, shared, lost }: Overlap): EngineError {
  const { module } = model.identity;
  const clash =
    shared.length === 0 ? 'the upload would replace' : `the ${listOf(shared)} of the upload is already in`;
  const rest =
    lost.length === 0
      ? 'which was not uploaded through a Camunda API'
      : `which also has ${listOf(lost)}; upload them together`;
  const ids = (definitions: readonly Definition[]): readonly string[] => definitions.map(({ id }) => id);
  return new EngineError('SUTRA.COMPAT.PROCESS_SHARED', `${clash} the module ${quoteText(module)}, ${rest}`, {
    attributes: { module, shared: ids(shared), missing: ids(lost) },
  });
}
