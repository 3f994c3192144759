/**
 * Makes errors of the findings that are proofs, for lint and for the deployment of a new package.
 *
 * P1 A proof is an error only in a file of our own dialect. Other engines' files and the original format keep the warning.
 * P2 A mark on the element, or on a scope around it, removes the finding that it names, and no other.
 * P3 The compiler refuses no proof, so a stored package that has one still loads.
 * P4 A secret in a place that cannot be hidden is refused here too, also in other engines' files, and no mark removes it.
 */
import type { Finding, Place } from '../../../base/engine-error.ts';
import type { Steps } from '../../../base/steps.ts';
import { provingSteps } from '../../checks/lint/index.ts';
import type { DecisionModel } from '../../dmn/decisions.ts';
import {
  isIntended,
  isOwnProcess,
  isProof,
  markedNodeAt,
  markOf,
  MARKS,
  processAt,
} from '../../model/intended.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import type { PackageFile, PackageModel } from '../../model/package-model.ts';
import type { CompiledPackage, CompileOptions } from '../package.ts';
import { checkSecrets } from '../secrets/check-secrets.ts';
import { savedPackageSteps, standardPath } from '../standard-names.ts';
import { withElementNames } from './name-elements.ts';

/** The findings are about these parts of a package, or about one file that is linted alone. */
export interface JudgedParts {
  readonly processes: readonly ProcessDefinition[];
  readonly tables?: readonly DecisionModel[];
  readonly isOriginalFormat?: boolean;
}

export function judgedPartsOf({ processes, decisions, isOriginalFormat }: PackageModel): JudgedParts {
  return {
    processes: [...processes.values()],
    tables: decisions.models,
    isOriginalFormat: isOriginalFormat === true,
  };
}

/** Compiles a package that is not stored yet. It has no model if a mistake is proven. */
export function* newPackageSteps(
  files: readonly PackageFile[],
  options: CompileOptions,
): Steps<CompiledPackage> {
  const compiled = yield* savedPackageSteps(files, options);
  if (compiled.model === null) return compiled;
  const findings = yield* withProofs(compiled.model, compiled.findings);
  return { model: findings.some(({ severity }) => severity === 'error') ? null : compiled.model, findings };
}

/** Returns the compiler's findings about a new package, with an error for each proof. */
export function* withProofs(model: PackageModel, compiled: readonly Finding[]): Steps<readonly Finding[]> {
  const parts = judgedPartsOf(model);
  const proofs = parts.isOriginalFormat === true ? [] : yield* provingSteps(model, isOwnProcess);
  const found = [...judgeProofs(proofs, parts), ...checkSecrets(model)];
  const errors = found.filter(({ severity }) => severity === 'error');
  return [...judgeProofs(compiled, parts), ...(yield* withElementNames(errors, model.files))];
}

/** Call this before `markAdvice`, because a finding that is advice counts as a guess. */
export function judgeProofs(findings: readonly Finding[], parts: JudgedParts): readonly Finding[] {
  return findings.flatMap((finding): Finding | Finding[] => {
    if (isIntended(finding, parts.processes)) return [];
    if (finding.severity === 'error' || !isProof(finding) || parts.isOriginalFormat === true) return finding;
    const place = standardPlace(finding.place, parts);
    const process = processAt(place, parts.processes);
    if (process === undefined)
      return isForeignTable(finding.place, parts) ? finding : { ...finding, severity: 'error' };
    if (!isOwnProcess(process)) return finding;
    if (!MARKS.includes(markOf(finding.code))) return { ...finding, severity: 'error' };
    const message = `${finding.message.replace(/\.$/, '')}. If you mean it, ${howToMark(process, finding)}.`;
    return { ...finding, severity: 'error', message };
  });
}

/** The compiler's findings name a file as it was saved, and a package's model has its standard name. */
function standardPlace(place: Place, { processes }: JudgedParts): Place {
  return processAt(place, processes) === undefined
    ? { ...place, file: standardPath(place.file ?? '') }
    : place;
}

/** A table that names no engine belongs to the engine of the package's processes. */
function isForeignTable({ file }: Place, { tables = [], processes }: JudgedParts): boolean {
  const table = tables.find((each) => each.file === file);
  if (table === undefined) return false;
  // A Camunda file that is also valid standard DMN has both readings.
  const isOfCamunda =
    table.source.dialect !== 'standard' || table.decisions.some(({ byCamunda }) => byCamunda !== undefined);
  return isOfCamunda || (processes.length > 0 && !processes.some(isOwnProcess));
}

function howToMark(process: ProcessDefinition, { code, place }: Finding): string {
  const node = markedNodeAt(process, place);
  const isOfFlow = process.flows.has(place.elementId ?? '');
  if (/\.ya?ml$/i.test(process.place.file ?? '')) {
    const step = isOfFlow ? 'to the step that has this case' : 'to this step';
    return `add intended: ${markOf(code)} ${node === undefined ? 'at the top of the flow' : step}`;
  }
  const element = isOfFlow ? 'the node that this flow leaves' : 'this element';
  return `add <q:intended finding="${markOf(code)}" /> to the extensionElements of ${node === undefined ? 'the process' : element}`;
}
