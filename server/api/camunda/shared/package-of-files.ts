/**
 * Builds a package from the files of an upload. Camunda deploys files, but our deployment is a package with an identity.
 *
 * U1 The identity depends only on the upload. The version is the hash of the files, so the same files give the same
 *    package for any client and replica, and a changed file gives another version of the same module.
 * U2 With one process, the module is named after it, whatever the deployment's name. With several, it is named after the
 *    deployment, or else the first process by id. With none, it is named after the first decision.
 *    Forms without a model go to the tenant's module of shared forms.
 * U3 A file that no package can use is left out with a note, or refused if leaving it out would change what runs.
 * U4 Of the package options that the operator allows, an upload gets the fewest with which it compiles.
 * U5 Applications upload their models at every start. Files that are active already stay the deployment that they are,
 *    unless the operator's settings give them other options. A package that states no dialect always stays.
 */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { EngineError } from '../../../../base/engine-error.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import { runInSlices } from '../../../../base/steps.ts';
import type { Settings } from '../../../../config/settings.ts';
import type { PackageFile, PackageModel } from '../../../../definitions/model/package-model.ts';
import { SHARED_FORMS_MODULE } from '../../../../definitions/model/user-task.ts';
import { parseForm } from '../../../../definitions/notations/forms/parse-form.ts';
import { decisionsIn } from '../../../../definitions/package/calls.ts';
import {
  identityOfFolderName,
  PACKAGE_FILE,
  readIdentity,
} from '../../../../definitions/package/identity.ts';
import { pathProblem } from '../../../../definitions/package/layout.ts';
import { savedPackageSteps } from '../../../../definitions/package/standard-names.ts';
import type { Runner } from '../../../../definitions/vendors/dialect-context.ts';
import type { TranslateOptions } from '../../../../definitions/vendors/translate.ts';
import { asRunning, modelFilesOf, versionOf, type ActivePackages } from './active-packages.ts';

export interface UploadedFile {
  /** The name that the client gave, which may include folders. */
  readonly fileName: string;
  readonly content: Uint8Array;
}

export interface PackageRequest {
  readonly files: readonly UploadedFile[];
  readonly tenant: string;
  readonly deploymentName: string | null;
  /** The dialect of the API. */
  readonly dialect: 'camunda7' | 'camunda8';
}

export interface PackageOfFiles {
  readonly files: readonly PackageFile[];
  /** The package's identity, as `tenant--module--version`. */
  readonly folderName: string;
  /** The model is null if the files do not compile. Deploying them then reports the errors. */
  readonly model: PackageModel | null;
  /** The uploaded files that are not in the package. */
  readonly leftOut: readonly LeftOutFile[];
}

export interface LeftOutFile {
  readonly fileName: string;
  /** Why the file was left out, worded to follow the file's name: `is a form, …`. */
  readonly reason: string;
}

/** Each row has an uploaded file's ending in lower case, and the folder and the ending that the file gets in the package. */
const TAKEN: readonly (readonly [ending: string, folder: string, ending: string])[] = [
  ['.bpmn20.xml', 'bpmn', '.bpmn'],
  ['.bpmn', 'bpmn', '.bpmn'],
  ['.dmn11.xml', 'rules', '.dmn'],
  ['.dmn10.xml', 'rules', '.dmn'],
  ['.dmn', 'rules', '.dmn'],
  ['.form', 'forms', '.form'],
];

/** Reasons for refusing a file, by its extension. Camunda would run these files, so leaving them out would change the deployment. */
const REFUSED: Readonly<Record<string, string>> = {
  cmmn: 'is a case model; cases are not executed here',
  'cmmn10.xml': 'is a case model; cases are not executed here',
  'cmmn11.xml': 'is a case model; cases are not executed here',
  bar: 'is an archive; upload the files in it',
  zip: 'is an archive; upload the files in it',
  jar: 'is an archive of code, which is not run here; upload the models in it',
  war: 'is an archive of code, which is not run here; upload the models in it',
};

const LEFT_OUT: Readonly<Record<string, string>> = {
  html: 'is an embedded form, which is not shown here',
  groovy: 'is a script, and scripts are not run here: a model that needs it is refused at its place',
  js: 'is a script, and scripts are not run here: a model that needs it is refused at its place',
  py: 'is a script, and scripts are not run here: a model that needs it is refused at its place',
  rb: 'is a script, and scripts are not run here: a model that needs it is refused at its place',
};

/** @throws EngineError SUTRA.COMPAT.UPLOAD_REFUSED */
export async function packageOfFiles(
  { files, ...request }: PackageRequest,
  compat: Settings['compat'],
  active: ActivePackages,
): Promise<PackageOfFiles> {
  const taken: PackageFile[] = [];
  const leftOut: LeftOutFile[] = [];
  for (const { fileName, content } of files) {
    const path = packagePathOf(fileName);
    const form = path?.startsWith('forms/') === true ? parseForm(content) : null;
    if (path === null) leftOut.push({ fileName, reason: reasonFor(fileName) });
    else if (typeof form === 'string')
      leftOut.push({ fileName, reason: `is a form that cannot be read (${form})` });
    else if (taken.some((other) => other.path === path)) throw refused(fileName, 'is in the upload twice');
    else taken.push(asRunning(active, { path, content }));
  }
  if (taken.length === 0) {
    const why = leftOut.map((file) => ` ${quoteText(file.fileName)} ${file.reason}.`).join('');
    throw uploadRefused(`the upload has no BPMN model (.bpmn or .bpmn20.xml) and no DMN model (.dmn).${why}`);
  }
  const version = versionOf(taken);
  const same = [...active.uploads.keys()].find((model) => versionOf(modelFilesOf(model)) === version);
  if (same === undefined) return { ...(await compileUpload(taken, request, compat)), leftOut };
  const { module, version: storedVersion } = same.identity;
  const folderName = folderNameOf(request.tenant, module, storedVersion);
  const stored = { files: same.files, folderName, model: same, leftOut };
  const options = optionsOf(same.files);
  if (options.dialect === undefined) return stored;
  const upload = await compileUpload(taken, request, compat);
  const isSame = upload.folderName === folderName && isDeepStrictEqual(optionsOf(upload.files), options);
  return isSame ? stored : { ...upload, leftOut };
}

/** Returns what the `package.yaml` among the files allows. */
export function optionsOf(files: readonly PackageFile[]): TranslateOptions {
  return readIdentity(files, undefined).allowed;
}

async function compileUpload(
  taken: readonly PackageFile[],
  { tenant, deploymentName, dialect }: Omit<PackageRequest, 'files'>,
  compat: Settings['compat'],
): Promise<Omit<PackageOfFiles, 'leftOut'>> {
  const version = versionOf(taken);
  const compile = async (
    module: string,
    options: TranslateOptions,
  ): Promise<Omit<PackageOfFiles, 'leftOut'>> => {
    const folderName = folderNameOf(tenant, module, version);
    const isPlain = Object.keys(options).length === 0;
    const all = isPlain ? taken : [...taken, manifestOf({ labels: { tenant, module, version } }, [options])];
    const { model } = await runInSlices(savedPackageSteps(all, { folderName }));
    return { files: all, folderName, model };
  };
  if (taken.every(({ path }) => path.startsWith('forms/'))) return compile(SHARED_FORMS_MODULE, {});
  let options: TranslateOptions = { dialect };
  let probe = await compile('probe', { ...options, ...leftToWorkers(compat) });
  for (const more of allowedOptions(compat)) {
    if (probe.model !== null) break;
    options = { ...options, ...more };
    probe = await compile('probe', options);
  }
  const processes = [...(probe.model?.processes.values() ?? [])];
  if (processes.some(({ historyTimeToLive }) => historyTimeToLive !== undefined))
    options = { ...options, usesTimeToLive: true };
  return compile(moduleOf(probe.model, deploymentName), options);
}

/** If `runsCodeAsTasks` is on, workers run scripts and connectors, unless the operator has switched on their translation. */
function leftToWorkers(compat: Settings['compat']): TranslateOptions {
  const runner = (translates?: boolean): Runner | undefined =>
    compat.runsCodeAsTasks && translates !== true ? 'worker' : undefined;
  return { scripts: runner(compat.translatesScripts), connectors: runner(compat.translatesConnectors) };
}

function allowedOptions(compat: Settings['compat']): readonly TranslateOptions[] {
  const codeAsTasks: TranslateOptions = {
    unboundTasks: 'external-task',
    scripts: compat.translatesScripts ? 'translate' : undefined,
    connectors: compat.translatesConnectors ? 'translate' : undefined,
    codeChannel: compat.codeTopic ?? undefined,
  };
  const ignoring: TranslateOptions = compat.ignoresListeners ? { listeners: 'ignore-unsupported' } : {};
  // Without a topic for code, both options are tried together, so that listeners do not each need a worker of their own.
  const first = codeAsTasks.codeChannel === undefined ? { ...codeAsTasks, ...ignoring } : codeAsTasks;
  return [...(compat.runsCodeAsTasks ? [first] : []), ...(compat.ignoresListeners ? [ignoring] : [])];
}

/** Builds a `package.yaml` from `keys` that allows everything that any of `options` allows. The first to set an option wins. */
export function manifestOf(keys: object, options: readonly TranslateOptions[]): PackageFile {
  const firstSetting = (key: keyof TranslateOptions): unknown =>
    options.map((each) => each[key]).find((value) => value !== undefined && value !== 'refuse');
  const manifest = {
    ...keys,
    dialect: firstSetting('dialect'),
    'unbound-tasks': firstSetting('unboundTasks'),
    listeners: firstSetting('listeners'),
    scripts: firstSetting('scripts'),
    connectors: firstSetting('connectors'),
    'code-channel': firstSetting('codeChannel'),
    'history-time-to-live': firstSetting('usesTimeToLive'),
  };
  return { path: PACKAGE_FILE, content: new TextEncoder().encode(`${JSON.stringify(manifest, null, 2)}\n`) };
}

/** Returns the file's path in the package, or null if the file is left out. @throws EngineError SUTRA.COMPAT.UPLOAD_REFUSED */
export function packagePathOf(fileName: string): string | null {
  const problem = pathProblem(fileName);
  if (problem !== null) throw refused(fileName, problem);
  const lower = fileName.toLowerCase();
  for (const [ending, folder, own] of TAKEN) {
    if (lower.endsWith(ending)) return `${folder}/${fileName.slice(0, -ending.length)}${own}`;
  }
  return null;
}

/** Explains why a file is left out of the package. @throws EngineError SUTRA.COMPAT.UPLOAD_REFUSED if it must not be left out */
function reasonFor(fileName: string): string {
  const lower = fileName.toLowerCase();
  const ending = (reasons: Readonly<Record<string, string>>): string | undefined =>
    Object.entries(reasons).find(([end]) => lower.endsWith(`.${end}`))?.[1];
  const refusal = ending(REFUSED);
  if (refusal !== undefined) throw refused(fileName, refusal);
  return ending(LEFT_OUT) ?? 'is no model of BPMN or DMN';
}

function moduleOf(model: PackageModel | null, deploymentName: string | null): string {
  const [decision = 'upload'] = (model === null ? [] : decisionsIn(model)).map(({ id }) => id).sort();
  const [first = decision, ...others] = [...(model?.processes.keys() ?? [])].sort();
  return labelOf(others.length === 0 ? first : (deploymentName ?? first));
}

/** Returns the string if it is a valid package label. Otherwise returns its valid characters plus a hash that keeps it unique. */
function labelOf(text: string): string {
  if (identityOfFolderName(`t--${text}--v`) !== null) return text;
  const hash = createHash('sha256').update(text).digest('hex').slice(0, 8);
  const rest = text
    .replace(/[^A-Za-z0-9]+/g, '-')
    .slice(0, 50)
    .replace(/^-+|-+$/g, '');
  return rest === '' ? hash : `${rest}-${hash}`;
}

/** @throws EngineError SUTRA.COMPAT.UPLOAD_REFUSED for a tenant that no package can have */
function folderNameOf(tenant: string, module: string, version: string): string {
  const name = `${tenant}--${module}--${version}`;
  if (identityOfFolderName(name) !== null) return name;
  throw uploadRefused(
    `the tenant ${quoteText(tenant)} is none that a package can have: 1 to 63 letters, digits, ".", "_" or "-", with a letter or digit first and last, without "--"`,
  );
}

function refused(fileName: string, reason: string): EngineError {
  return uploadRefused(`the file ${quoteText(fileName.slice(0, 200))} ${reason}`);
}

function uploadRefused(message: string): EngineError {
  return new EngineError('SUTRA.COMPAT.UPLOAD_REFUSED', message);
}
