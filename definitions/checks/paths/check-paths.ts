/** Runs the checks that follow values along the paths of a process. They share one budget. */
import type { Finding } from '../../../base/engine-error.ts';
import type { PackageModel } from '../../model/package-model.ts';
import type { LintCheck } from '../lint/lint-check.ts';
import { PackageFacts } from '../types/package-facts.ts';
import { VariableTypes } from '../types/variable-types.ts';
import { checkGrowingLists } from './growing-lists.ts';
import { checkIdleLoops } from './idle-loops.ts';
import { checkInterruptingReminders } from './interrupting-reminders.ts';
import { checkLostResults } from './lost-results.ts';
import { ProcessPaths, type PathCheck } from './process-paths.ts';
import { checkSkippedWrites } from './skipped-writes.ts';
import { checkStaleMessages } from './stale-messages.ts';
import { checkSwappedCases } from './swapped-cases.ts';

const allChecks: readonly PathCheck[] = [
  checkLostResults,
  checkInterruptingReminders,
  checkIdleLoops,
  checkGrowingLists,
  checkSkippedWrites,
  checkStaleMessages,
  checkSwappedCases,
];

export const checkPaths: LintCheck = (model) => findingsOf(model, allChecks);

export const checkProvenPaths: LintCheck = (model) => findingsOf(model, [checkStaleMessages]);

function findingsOf(model: PackageModel, checks: readonly PathCheck[]): readonly Finding[] {
  // In the original format, a call's mappings read its answer under a name that no variable has.
  if (model.isOriginalFormat === true) return [];
  const facts = PackageFacts.forCheck(model, 'a value that is lost or not set');
  const findings: Finding[] = [];
  for (const types of [...model.processes.values()].map(VariableTypes.ofPackage(facts))) {
    const paths = new ProcessPaths(types);
    for (const check of checks) {
      for (const finding of check(paths)) if (!facts.isExhausted) findings.push(finding);
    }
  }
  return findings;
}
