/** Runs the checks of a deployment and lint's own checks, and sorts the findings by file. */
import { EngineError, type Finding } from '../../../base/engine-error.ts';
import { runAtOnce } from '../../../base/steps.ts';
import { checkUnauditedCalls } from '../../checks/calls/unaudited-calls.ts';
import { lintModel, type OperatorLimits } from '../../checks/lint/index.ts';
import type { PackageFile, PackageModel } from '../../model/package-model.ts';
import { folderNameOf, readPackageFolder } from '../folder.ts';
import { readIdentity } from '../identity.ts';
import { ceilingFindings } from '../over-ceilings.ts';
import { type CompiledPackage, type CompileOptions } from '../package.ts';
import { readScenarios } from '../scenarios/read-scenario.ts';
import { samplesOf } from '../scenarios/samples.ts';
import { checkSecrets } from '../secrets/check-secrets.ts';
import { compileSavedPackage } from '../standard-names.ts';
import { changeFindings } from './changes.ts';
import { markAdvice } from './mark-advice.ts';
import { withElementNames } from './name-elements.ts';
import { judgedPartsOf, judgeProofs } from './proofs.ts';

export interface LintOptions extends Omit<CompileOptions, 'folderName'> {
  /** These are the limits of the engine that the package is meant for. Without them, no limit is checked. */
  readonly operator?: OperatorLimits;
  /** Also reports the conflicts with this earlier version of the package. */
  readonly against?: PackageModel;
}

/** The findings of the package in the folder `dir`, sorted by file, line and column. */
export async function lintPackage(dir: string, options: LintOptions = {}): Promise<readonly Finding[]> {
  try {
    return lintFiles(await readPackageFolder(dir), { ...options, folderName: folderNameOf(dir) });
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    return [{ code: error.code, severity: 'error', message: error.message, place: error.place ?? {} }];
  }
}

/** Lints a package that is already in memory. Lint's own checks run only if it has no errors. */
export function lintFiles(
  files: readonly PackageFile[],
  { against, ...options }: LintOptions & CompileOptions = {},
): readonly Finding[] {
  const { model, findings } = compileAndLint(files, options);
  const all = against === undefined || model === null ? findings : withChanges(findings, against, model);
  return runAtOnce(withElementNames(sortFindings(all), files));
}

/** A channel that stays for the instances of earlier versions is not unused. */
function withChanges(
  findings: readonly Finding[],
  before: PackageModel,
  after: PackageModel,
): readonly Finding[] {
  const kept = [...after.channels.values()].filter(({ name }) => before.channels.has(name));
  const isAboutKept = ({ code, place }: Finding): boolean =>
    code === 'SUTRA.LINT.CHANNEL_UNUSED' && kept.some((channel) => channel.place === place);
  return [...findings.filter((finding) => !isAboutKept(finding)), ...changeFindings(before, after)];
}

function compileAndLint(
  files: readonly PackageFile[],
  { operator, ...options }: LintOptions & CompileOptions,
): CompiledPackage {
  const ceilings = operator === undefined ? {} : { ceilings: operator };
  const { model, findings } = compileSavedPackage(files, { ...options, ...ceilings, keepsIds: true });
  if (model === null) return { model, findings };
  const { scenarios, findings: ofScenarios } = readScenarios(files, model);
  const samples = scenarios.flatMap(samplesOf);
  const ofModel = lintModel(model, { operator: operator ?? null, samples, reported: findings });
  const { auditsPackage } = readIdentity(model.files, undefined).allowed;
  const all = [
    ...findings,
    ...ofModel,
    ...(auditsPackage === undefined ? checkUnauditedCalls(model) : []),
    ...(operator === undefined ? [] : ceilingFindings(model, operator)),
    ...checkSecrets(model),
    ...ofScenarios,
  ];
  return { model, findings: markAdvice(judgeProofs(all, judgedPartsOf(model))) };
}

/** Sorts by file, line, column and code. Findings without a file come first. */
export function sortFindings(findings: readonly Finding[]): readonly Finding[] {
  return [...findings].sort(
    (one, other) =>
      compare(one.place.file ?? '', other.place.file ?? '') ||
      (one.place.line ?? 0) - (other.place.line ?? 0) ||
      (one.place.column ?? 0) - (other.place.column ?? 0) ||
      compare(one.code, other.code),
  );
}

function compare(one: string, other: string): number {
  return one === other ? 0 : one < other ? -1 : 1;
}
