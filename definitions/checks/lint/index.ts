/**
 * Runs lint's checks on a package that compiles. They report constructs that are allowed but are likely mistakes.
 *
 * A correct model must have no findings. Every finding is a warning that says what to do. A deployment runs only the checks that
 * can prove a mistake (package/report/proofs.ts).
 */
import type { Finding } from '../../../base/engine-error.ts';
import type { Steps } from '../../../base/steps.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { inFlowWords } from '../../notations/flows/flow-words.ts';
import { checkLaterResponses } from '../calls/later-responses.ts';
import { checkLostUndoSteps } from '../calls/lost-undo-steps.ts';
import { checkMergedUndoData } from '../calls/merged-undo-data.ts';
import { checkMissingInputs } from '../calls/missing-inputs.ts';
import { checkRacingCalls } from '../calls/racing-calls.ts';
import { checkSplitFlows } from '../calls/split-flows.ts';
import { checkUndeclaredEffects } from '../calls/undeclared-effects.ts';
import { checkAbbreviatedZones } from '../expressions/abbreviated-zones.ts';
import { checkNames } from '../names/check-names.ts';
import { checkNullConditions } from '../nulls/check-conditions.ts';
import { checkNullValues } from '../nulls/check-values.ts';
import { checkDecisionInputs } from '../omissions/decision-inputs.ts';
import { checkLiteralRequests } from '../omissions/literal-requests.ts';
import { checkMissingRetentions } from '../omissions/missing-retentions.ts';
import { checkOneSidedAliases } from '../omissions/one-sided-aliases.ts';
import { checkSentZones, checkZonedStoreKeys } from '../omissions/sent-zones.ts';
import { checkUnfinishedElements } from '../omissions/unfinished-elements.ts';
import { checkZonelessDeadlines } from '../omissions/zoneless-deadlines.ts';
import { checkPaths, checkProvenPaths } from '../paths/check-paths.ts';
import { checkMeetingPaths } from '../paths/meeting-paths.ts';
import { checkMissingEnds } from '../paths/missing-ends.ts';
import { checkUndeclaredQueues } from '../paths/undeclared-queues.ts';
import { checkIdleCases, checkMissingCases } from '../tables/check-choices.ts';
import { checkPackageTables, provingTableSteps } from '../tables/check-tables.ts';
import { PackageFacts } from '../types/package-facts.ts';
import { checkBoundaryHosts } from './boundary-hosts.ts';
import { checkBudgets } from './budgets.ts';
import { checkAliases } from './colliding-aliases.ts';
import { checkScopeSizes } from './concurrency.ts';
import { checkConstantDedupKeys } from './constant-dedup-keys.ts';
import { checkConstantTimers, checkInterruptingCycles, checkMonthsInTimes } from './constant-timers.ts';
import { checkDeadEnds } from './dead-ends.ts';
import { checkDeadJoins } from './dead-joins.ts';
import { checkErrorCodes } from './error-codes.ts';
import { checkHiddenWaits } from './hidden-waits.ts';
import { checkIdleAttributes, checkIdleKeys } from './idle-attributes.ts';
import { checkCalledCompensation, checkCompensation } from './idle-compensation.ts';
import { gaveUp, type LintCheck, type LintContext, type ProcessCheck } from './lint-check.ts';
import { checkMessageWaits } from './message-waits.ts';
import { checkMissingDefaults } from './missing-defaults.ts';
import { checkSchemaReferences } from './schema-references.ts';
import { checkStaleTimers } from './stale-timers.ts';
import { checkTransientVariables } from './transient-variables.ts';
import { checkUnjoinedBranches } from './unjoined-branches.ts';
import { checkUnusedBuffers } from './unused-buffers.ts';
import { checkUnusedChannels } from './unused-channels.ts';
import { checkUnusedVariables } from './unused-variables.ts';

export type { LintContext, OperatorLimits } from './lint-check.ts';

/** The checks of the first two lists have findings with a code of model/intended.ts. */
const provingProcessChecks: readonly ProcessCheck[] = [
  checkIdleCases,
  checkDeadJoins,
  checkUnjoinedBranches,
  checkMeetingPaths,
  checkAbbreviatedZones,
  checkTransientVariables,
  checkStaleTimers,
  checkUndeclaredQueues,
];

const provingPackageChecks: readonly LintCheck[] = [
  checkHiddenWaits,
  checkAliases,
  checkLostUndoSteps,
  checkUndeclaredEffects,
  checkRacingCalls,
];

const processChecks: readonly ProcessCheck[] = [
  ...provingProcessChecks,
  checkMissingDefaults,
  checkDeadEnds,
  checkMissingEnds,
  checkScopeSizes,
  checkBoundaryHosts,
  checkCompensation,
  checkMergedUndoData,
  checkConstantTimers,
  checkMonthsInTimes,
  checkInterruptingCycles,
  checkZonelessDeadlines,
  checkSentZones,
  checkUnfinishedElements,
  checkUnusedVariables,
  checkIdleAttributes,
];

const packageChecks: readonly LintCheck[] = [
  ...provingPackageChecks,
  checkCalledCompensation,
  checkMessageWaits,
  checkOneSidedAliases,
  checkDecisionInputs,
  checkLiteralRequests,
  checkUnusedChannels,
  checkUnusedBuffers,
  checkIdleKeys,
  checkBudgets,
  checkErrorCodes,
  checkLaterResponses,
  checkMissingInputs,
  checkSplitFlows,
  checkSchemaReferences,
  checkMissingRetentions,
];

/** Runs the checks that need nothing else of the package. The findings are not sorted. */
export function lintProcess(process: ProcessDefinition): readonly Finding[] {
  return processChecks.flatMap((check) => check(process)).map(inFlowWords);
}

/** Runs all checks. The findings are not sorted. */
export function lintModel(model: PackageModel, context: LintContext): readonly Finding[] {
  const findings = [
    ...[...model.processes.values()].flatMap(lintProcess),
    ...packageChecks.flatMap((check) => check(model, context)).map(inFlowWords),
    // These findings show the author's FEEL, which must not be reworded.
    ...checkNullConditions(model, context),
    ...checkNullValues(model, context),
    ...checkPackageTables(model, context),
    ...checkMissingCases(model, context),
    ...checkConstantDedupKeys(model, context),
    ...checkZonedStoreKeys(model, context),
  ];
  const { samples = [], reported = [] } = context;
  // The advice on paths shows only the effect of a misspelt name, so it does not replace the finding with the right spelling.
  const ofPaths = checkPaths(model, context).map(inFlowWords);
  const ofNames = checkNames(model, samples, [...reported, ...findings]).map(inFlowWords);
  return [...findings, ...ofPaths, ...ofNames, ...spentBudgetsOf(model)];
}

/** Runs only the checks that can prove a mistake. They may have other findings too. */
export function* provingSteps(
  model: PackageModel,
  isJudged: (process: ProcessDefinition) => boolean,
): Steps<readonly Finding[]> {
  const context: LintContext = { operator: null };
  const processes = [...model.processes.values()].filter(isJudged);
  const found: (readonly Finding[])[] = [checkConstantDedupKeys(model, context)];
  for (const process of processes) {
    for (const check of provingProcessChecks) {
      yield;
      found.push(check(process).map(inFlowWords));
    }
  }
  for (const check of processes.length === 0 ? [] : [...provingPackageChecks, checkProvenPaths]) {
    yield;
    found.push(check(model, context).map(inFlowWords));
  }
  found.push(yield* provingTableSteps(model));
  PackageFacts.endLint(model);
  return found.flat();
}

function spentBudgetsOf(model: PackageModel): readonly Finding[] {
  const missed = PackageFacts.endLint(model).join(', or ');
  const message = `The processes are too large for lint to follow all their paths, so it may miss ${missed}`;
  return missed === '' ? [] : [gaveUp({}, message)];
}
