/**
 * `sutra lint` takes package folders and files, and checks each of them separately.
 *
 * G1 A target that cannot be read gives a finding, and the other targets are still checked.
 * G2 A finding's path is relative to the working directory. A finding about a whole package names the package's folder.
 */
import { stat } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { EngineError, type Finding } from '../base/engine-error.ts';
import { quoteText } from '../base/quote-text.ts';
import type { PackageModel } from '../definitions/model/package-model.ts';
import { folderNameOf, readPackageFolder } from '../definitions/package/folder.ts';
import { lintedFiles, lintFile } from '../definitions/package/report/file.ts';
import { formatFindings } from '../definitions/package/report/format.ts';
import { lintPackage, type LintOptions } from '../definitions/package/report/lint.ts';
import { compileSavedPackage, standardFileName } from '../definitions/package/standard-names.ts';
import type { CliCode } from './codes.ts';
import { readDecisionFiles, readInputFile } from './decision-files.ts';

/** Returns the findings in the order of the targets. A target that is named twice is checked once. */
export async function lintTargets(
  targets: readonly string[],
  options: LintOptions = {},
): Promise<readonly Finding[]> {
  const findings: Finding[] = [];
  for (const target of new Set(targets.map(withSlashes)))
    findings.push(...(await lintTarget(target, options)));
  return findings;
}

async function lintTarget(target: string, options: LintOptions): Promise<readonly Finding[]> {
  try {
    if (await isFolder(target)) return (await lintPackage(target, options)).map(inFolder(target));
    const findings = await lintOne(target);
    if (options.against !== undefined)
      throw new EngineError(
        'SUTRA.CLI.FILE_KIND_UNKNOWN',
        `--against compares whole packages, so it needs a folder instead of ${quoteText(target)}`,
      );
    return findings;
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    return [{ code: error.code, severity: 'error', message: error.message, place: { file: target } }];
  }
}

/** Compiles the package that `--against` names. @throws EngineError if it cannot be read, or has an error */
export async function earlierVersion(folder: string): Promise<PackageModel> {
  const { model, findings } = compileSavedPackage(await readPackageFolder(folder), {
    folderName: folderNameOf(folder),
  });
  if (model !== null) return model;
  const errors = findings.filter(({ severity }) => severity === 'error').map(inFolder(folder));
  throw new EngineError(
    'SUTRA.DEPLOYMENT.INVALID',
    `the earlier version in ${quoteText(folder)} has errors, so nothing was compared:\n${formatFindings(errors)}`,
  );
}

async function isFolder(path: string): Promise<boolean> {
  try {
    return (await stat(path)).isDirectory();
  } catch {
    // The code that reads the path later reports why it cannot be read.
    return false;
  }
}

function withSlashes(path: string): string {
  const normal = join(path).split(sep).join('/');
  return normal.length > 1 && normal.endsWith('/') ? normal.slice(0, -1) : normal;
}

/** Returns a function that puts the package's folder before the path of a finding. */
export function inFolder(folder: string): (finding: Finding) => Finding {
  return (finding) => {
    const { file } = finding.place;
    const shown = file === undefined ? folder : withSlashes(join(folder, file));
    return { ...finding, place: { ...finding.place, file: shown } };
  };
}

/** @throws EngineError SUTRA.CLI.FILE_UNREADABLE, .FILE_KIND_UNKNOWN */
async function lintOne(path: string): Promise<readonly Finding[]> {
  const [file = { path, content: await readInputFile(path) }, ...beside] = standardFileName(path).endsWith(
    '.dmn',
  )
    ? await readDecisionFiles(path)
    : [];
  const findings = lintFile(file, beside);
  if (findings !== null) return findings;
  const code: CliCode = 'SUTRA.CLI.FILE_KIND_UNKNOWN';
  throw new EngineError(
    code,
    `${quoteText(path)} is no file that is checked by itself: these are ${lintedFiles}`,
  );
}
