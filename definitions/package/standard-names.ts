/**
 * File names as people and their tools save them: `channels.yml`, `Order.BPMN`, `order.bpmn20.xml`.
 *
 * Such files are renamed before a package is compiled and stored. The compiler itself knows only the standard names, so
 * a stored package whose `.yml` file was skipped when it was deployed skips it for ever.
 */
import type { Finding } from '../../base/engine-error.ts';
import { heapLimits } from '../../base/heap-limits.ts';
import { runAtOnce, type Steps } from '../../base/steps.ts';
import type { PackageFile } from '../model/package-model.ts';
import { withinHeap } from './compile-size.ts';
import { PACKAGE_FILE, SCENARIOS_FOLDER } from './identity.ts';
import { CHANNELS_FILE } from './layout.ts';
import { packageIdOf, packageSteps, type CompiledPackage, type CompileOptions } from './package.ts';

const ENDINGS: readonly (readonly [saved: RegExp, standard: string])[] = [
  [/\.bpmn(?:(?:20)?\.xml)?$/i, '.bpmn'],
  [/\.dmn(?:(?:1[01])?\.xml)?$/i, '.dmn'],
  [/\.yaml$/i, '.yaml'],
  [/\.yml$/i, '.yml'],
  [/\.json$/i, '.json'],
];

/** The paths that the compiler reads, apart from the two files at the top. */
const READ_PATH = new RegExp(
  `^(?:bpmn/.*\\.bpmn|rules/.*\\.dmn|(?:flows|${SCENARIOS_FOLDER})/.*\\.ya?ml|schemas/[^/]+/[^/]*\\.json)$`,
);

/** `Order.BPMN` gives `Order.bpmn`, and `Channels.yml` gives `channels.yaml`. Any other name stays as it is. */
export function standardFileName(name: string): string {
  const asTopFile = name.toLowerCase().replace(/\.yml$/, '.yaml');
  if (asTopFile === PACKAGE_FILE || asTopFile === CHANNELS_FILE) return asTopFile;
  return withStandardEnding(name);
}

function withStandardEnding(path: string): string {
  const ending = ENDINGS.find(([saved]) => saved.test(path));
  return ending === undefined ? path : path.replace(...ending);
}

/** The path under which the compiler reads the file. A file that it would not read under any name keeps its own. */
export function standardPath(path: string): string {
  const slash = path.indexOf('/');
  if (slash < 0) {
    const name = standardFileName(path);
    return name === PACKAGE_FILE || name === CHANNELS_FILE ? name : path;
  }
  const standard = path.slice(0, slash).toLowerCase() + withStandardEnding(path.slice(slash));
  return READ_PATH.test(standard) ? standard : path;
}

/** Renames the files to their standard paths, and keeps their order. Returns `files` itself if none is renamed. */
export function withStandardPaths(files: readonly PackageFile[]): readonly PackageFile[] {
  const taken = new Set(files.map(({ path }) => path));
  const renamed = files.map((file) => {
    const path = standardPath(file.path);
    if (taken.has(path)) return file;
    taken.add(path);
    return { path, content: file.content };
  });
  return renamed.every((file, index) => file === files[index]) ? files : renamed;
}

/** Lists the ids that a deployment of the files may have, because it may be stored under their names as saved or the standard ones. */
export function possibleIdsOf(files: readonly PackageFile[], folderName: string | null): readonly string[] {
  const namings = new Set([files, withStandardPaths(files)]);
  return [...namings].flatMap((named) => packageIdOf(named, folderName ?? undefined) ?? []);
}

/** Compiles files as an author saved them. Findings name the files as they were given. */
export function compileSavedPackage(
  files: readonly PackageFile[],
  options: CompileOptions = {},
): CompiledPackage {
  return runAtOnce(savedPackageSteps(files, options));
}

export function* savedPackageSteps(
  files: readonly PackageFile[],
  given: CompileOptions,
): Steps<CompiledPackage> {
  const options = { maxExpressionLength: heapLimits.expressionLength, ...given };
  const renamed = withStandardPaths(files);
  const compile = (named: readonly PackageFile[]): Steps<CompiledPackage> =>
    withinHeap(
      named.filter(({ path }) => READ_PATH.test(path)),
      packageSteps(named, options),
    );
  const compiled = yield* compile(renamed);
  if (renamed === files) return compiled;
  const savedPaths = new Map(renamed.map(({ path }, index) => [path, files[index]?.path ?? path]));
  const findings = compiled.findings.map((finding): Finding => {
    const file = savedPaths.get(finding.place.file ?? '');
    return file === undefined ? finding : { ...finding, place: { ...finding.place, file } };
  });
  if (compiled.model !== null) return { model: compiled.model, findings };
  // Release 0.1.0 skipped these files with a warning, and a package that it took must still deploy.
  const exact = yield* compile(files);
  if (exact.model === null) return { model: null, findings };
  const reasons = findings
    .filter(({ severity }) => severity === 'error')
    .map(({ message, place }): Finding => ({
      code: 'SUTRA.PACKAGE.FILE_UNUSED',
      severity: 'warning',
      message: `Files without a standard name are not read, because the package has an error with them: ${message}`,
      place,
    }));
  return { model: exact.model, findings: [...exact.findings, ...reasons] };
}

export function isFlowPath(path: string): boolean {
  return /^flows\/.*\.ya?ml$/.test(standardPath(path));
}
