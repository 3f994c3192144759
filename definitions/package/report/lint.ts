/** Runs the checks of a deployment and lint's own checks, and sorts the findings by file. */
import { EngineError, type Finding } from '../../../base/engine-error.ts';
import { runAtOnce } from '../../../base/steps.ts';
import { checkOvertakingCalls } from '../../checks/calls/overtaking-calls.ts';
import { checkUnauditedCalls } from '../../checks/calls/unaudited-calls.ts';
import { lintModel, type OperatorLimits } from '../../checks/lint/index.ts';
import { missingEditionAdvice } from '../../checks/omissions/package-options.ts';
import { arePlain, followsAll } from '../../data/formats/plain-references.ts';
import { CURRENT_EDITION, hasBehaviour, hasReached, type Edition } from '../../edition.ts';
import type { PackageFile, PackageModel } from '../../model/package-model.ts';
import { countedFrom } from '../../new-findings.ts';
import { folderNameOf, readPackageFolder } from '../folder.ts';
import { PACKAGE_FILE, readIdentity } from '../identity.ts';
import { ceilingFindings } from '../over-ceilings.ts';
import { unnamedEditionAdvice, type CompiledPackage, type CompileOptions } from '../package.ts';
import { readScenarios } from '../scenarios/read-scenario.ts';
import { samplesOf } from '../scenarios/samples.ts';
import { checkShownSettings, checkShownValues } from '../sensitive-names.ts';
import { compileSavedPackage, withStandardPaths } from '../standard-names.ts';
import { changeFindings } from './changes.ts';
import { editionMoveFindings } from './edition-move.ts';
import { markAdvice } from './mark-advice.ts';
import { withElementNames } from './name-elements.ts';
import { checkShownSecrets } from './shown-secrets.ts';

export interface LintOptions extends Omit<CompileOptions, 'folderName'> {
  /** These are the limits of the engine that the package is meant for. Without them, no limit is checked. */
  readonly operator?: OperatorLimits;
  /** Also reports each place whose meaning may change under this edition, unless the package has reached it. */
  readonly toEdition?: Edition | undefined;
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
  options: LintOptions & CompileOptions = {},
): readonly Finding[] {
  const { namedEdition } = readIdentity(withStandardPaths(files), undefined);
  const edition = namedEdition ?? options.edition ?? CURRENT_EDITION;
  return runAtOnce(withElementNames(findingsOf(files, options), files, edition));
}

function findingsOf(
  files: readonly PackageFile[],
  { toEdition, against, ...options }: LintOptions & CompileOptions,
): readonly Finding[] {
  const { model, findings } = lintBehindReferences(files, options);
  const all = against === undefined || model === null ? findings : withChanges(findings, against, model);
  if (toEdition === undefined || model === null || hasReached(model.edition, toEdition))
    return sortFindings(all);
  const moved = compileAndLint(files, { ...options, trialEdition: toEdition });
  return sortFindings([...all, ...editionMoveFindings(model, findings, moved, toEdition)]);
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

/** What shows only behind the references that the package's edition does not follow counts from edition 6 on. */
function lintBehindReferences(
  files: readonly PackageFile[],
  options: LintOptions & CompileOptions,
): CompiledPackage {
  const { model, findings } = compileAndLint(files, options);
  if (model === null || followsAll(model) || arePlain(model.schemas)) return { model, findings };
  const keyOf = ({ code, place }: Finding): string => JSON.stringify([code, place]);
  const known = new Set(findings.map(keyOf));
  const all = compileAndLint(files, { ...options, followsAllReferences: true }).findings;
  const added = all.filter((each) => !known.has(keyOf(each))).map((each) => countedFrom(model, each, 6));
  return { model, findings: [...findings, ...added] };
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
  const onTrial = { ...model, followsAllReferences: options.followsAllReferences };
  const ofModel = lintModel(onTrial, { operator: operator ?? null, samples, reported: findings });
  const { namedEdition, allowed } = readIdentity(model.files, undefined);
  const { hasStableKeys, auditsPackage } = allowed;
  const all = [
    ...findings,
    ...unnamedEditionAdvice(model),
    ...((namedEdition ?? options.edition) === undefined ? missingEditionAdvice(model, PACKAGE_FILE) : []),
    ...ofModel,
    ...(hasStableKeys === undefined && !hasBehaviour(model, 'default-stable-keys')
      ? checkOvertakingCalls(model)
      : []),
    ...(auditsPackage === undefined ? checkUnauditedCalls(model) : []),
    ...(operator === undefined ? [] : ceilingFindings(model, operator, operator.enforcesCeilings === true)),
    ...checkShownValues(model.processes),
    ...checkShownSettings(model.processes),
    ...checkShownSecrets(model),
    ...ofScenarios,
  ];
  return { model, findings: markAdvice(model, all) };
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
