/**
 * Migrates an instance to the process with the same id in another deployment.
 *
 * M1 Either every token, scope, wait and record fits the new model, or nothing changes and the refusal lists the obstacles.
 * M2 A token stays in its scope, at a node of the same kind that does the same work. Its waits are kept: a timer keeps its time,
 *    a call its key, and a message wait its aliases, to which those of the new model are added (keys.ts).
 * M3 Surrounding events that both models have are kept, removed ones are withdrawn, and new ones are armed (events.ts).
 * M4 Numeric ids, variables and aliases stay. If the new model has the same elements, only the deployment changes.
 * M5 Called processes of the same deployment are migrated too. Those of other deployments stay as they are.
 * M6 A failed instance keeps its failure until it is retried. Any other instance continues at once, and its joins and conditions
 *    are evaluated by the new model.
 * M7 Foreseen harm refuses the migration, unless its code is accepted. It is then a warning.
 * M8 A change that does not apply to the instance gets a note, which refuses nothing (notes/).
 * M9 An unsettled call refuses the migration, and no code accepts that (unsettled-calls.ts).
 */
import { InvariantError } from '../../../base/invariant-error.ts';
import { MIGRATION_CODES, type MigrationCode } from '../../../base/operate/acceptable.ts';
import { ownProperty } from '../../../definitions/data/values/value.ts';
import { endedRefusal, isEnded, refusal, run } from '../apply-stimulus.ts';
import { callAt, guardOf } from '../calls/guarded-calls.ts';
import { isHalted } from '../halt.ts';
import { beginKeysByItem } from '../keys/places.ts';
import { carryMarks } from '../secrets/carry-marks.ts';
import { setCommandIn } from '../seen-from.ts';
import { terminalWaitOf } from '../semantics/call.ts';
import { waitForTrigger } from '../semantics/event-waits.ts';
import { mergeUnfitParts } from '../semantics/parts.ts';
import { calledInstanceEffect, isCalledInstance } from '../state/called-instance.ts';
import type { AdvanceResult } from '../state/effect.ts';
import { ElementFailure } from '../state/element-failure.ts';
import { isRun, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { Wait, WaitOf } from '../state/snapshot.ts';
import { Step } from '../state/step.ts';
import type { AdvanceContext, Stimulus } from '../state/stimulus.ts';
import { applyNewCalendars } from '../timers/count-again.ts';
import { changedWaits, lostQueues } from './changed-waits.ts';
import { checkCompensations } from './compensations.ts';
import { withFlowNames } from './element-map.ts';
import { planEvents, type AddedTrigger, type EventPlan } from './events.ts';
import { keyPlaces } from './key-places.ts';
import { KeyMigration, skippedKeys } from './keys.ts';
import { lostUndoSteps } from './lost-undo-steps.ts';
import { newlyMissingVariables } from './missing-variables.ts';
import { emitNotes } from './notes/emit-notes.ts';
import { Progress } from './notes/progress.ts';
import { outdatedRequests } from './pending-requests.ts';
import { ProcessPairs } from './processes.ts';
import { distinct, MAX_REASONS, MigrationReasons, type MigrationWarning } from './reasons.ts';
import { repeatedWork } from './repeated-work.ts';
import { hideSecretKeys } from './secret-keys.ts';
import { migratedSnapshot } from './snapshot.ts';
import { newlyUnfitFields } from './stored-fields.ts';
import { checkScopes, checkTokens } from './tokens.ts';
import { UndoData } from './undo-data.ts';
import { checkRedirections, checkUnsettledCalls } from './unsettled-calls.ts';

/** A migration writes at most this many history entries for tokens whose element id changes. The number is a guess. */
const MAX_ELEMENT_ENTRIES = 100;

/** @throws NeedsParts if not all parts of the instance are loaded */
export function migrate(
  step: Step,
  stimulus: Extract<Stimulus, { readonly kind: 'migrate' }>,
): AdvanceResult {
  const { deploymentId, elements, useCurrent = [], accepted = [] } = stimulus;
  const { before } = step;
  if (isEnded(before)) return endedRefusal(before);
  step.requireParts();
  const reasons = new MigrationReasons();
  if (deploymentId === before.deploymentId) {
    reasons.add(null, null, `the instance is one of the deployment ${deploymentId} already`);
    return refused(step, deploymentId, reasons);
  }
  checkUnsettledCalls(step, reasons);
  if (!reasons.isEmpty()) return refused(step, deploymentId, reasons);
  const pairs = new ProcessPairs(step, deploymentId, withFlowNames(step, elements, reasons));
  checkScopes(step, pairs, reasons);
  const root = pairs.of(step.root);
  if (root === null) return refused(step, deploymentId, reasons);
  pairs.checkEntries(reasons);
  checkTokens(step, pairs, reasons);
  checkCompensations(step, pairs, reasons);
  if (!reasons.isEmpty()) return refused(step, deploymentId, reasons);
  const events = planEvents(step, pairs, reasons);
  const undoData = new UndoData(step, pairs, reasons, useCurrent);
  const completed = undoData.completed();
  if (!reasons.isEmpty()) return refused(step, deploymentId, reasons);
  const migrated = migratedSnapshot(step, completed, pairs, deploymentId, events);
  const { marks, newSecret } = carryMarks(
    step.root.writes.marks?.stored(),
    pairs.all.map(({ to }) => to.process),
  );
  const snapshot = marks === undefined ? migrated : { ...migrated, marks };
  const next = new Step(root.to.process, contextIn(step.context, deploymentId), snapshot);
  beginKeysByItem(next.root);
  mergeUnfitParts(next);
  if (newSecret !== null) hideEarlierWork(next, pairs, newSecret);
  emitMigration(step, next, pairs);
  checkVariables(step, next, reasons);
  checkRedirections(step, next, reasons);
  const outdated = outdatedRequests(step, next);
  const lostUndo = lostUndoSteps(step, next, pairs);
  const unfitData = [...undoData.warnings, ...newlyUnfitFields(step, next)];
  const places = keyPlaces(step, next, pairs, events.withdrawnIds);
  const ofKeys = new KeyMigration(step, next, pairs, useCurrent).carry(places);
  // New events may inherit the keys, so they are armed afterwards.
  rearm(next, events, reasons);
  const processes = pairs.all.map((pair) => new Progress(step, next, pairs, pair));
  const harms: Record<MigrationCode, readonly MigrationWarning[]> = {
    'SUTRA.CHANGE.WORK_REPEATED': repeatedWork(step, next, processes),
    'SUTRA.CHANGE.UNDO_LOST': lostUndo,
    'SUTRA.CHANGE.DATA_UNFIT': unfitData,
    'SUTRA.CHANGE.KEY_CHANGED': distinct([...ofKeys, ...skippedKeys(next, processes)]),
    'SUTRA.CHANGE.WAIT_CHANGED': distinct([...changedWaits(step, next), ...lostQueues(next)]),
  };
  for (const code of MIGRATION_CODES) if (!accepted.includes(code)) reasons.addWarnings(code, harms[code]);
  emitWarnings(next, [...Object.values(harms).flat(), ...outdated]);
  emitNotes(step, next, processes);
  return reasons.isEmpty() ? continueMigrated(step, next) : refused(step, deploymentId, reasons);
}

/** Nobody has noted whether the keys, or the requests that are under way, hold a name that the new version declares sensitive. */
function hideEarlierWork(next: Step, pairs: ProcessPairs, secret: string): void {
  hideSecretKeys(
    next,
    pairs.all.flatMap(({ from, to }) => [from.process, to.process]),
  );
  for (const wait of [...next.waits.values()])
    if (wait.kind === 'call') next.replaceWait({ secret, ...wait });
}

function checkVariables(step: Step, next: Step, reasons: MigrationReasons): void {
  checkRequester(step, next, reasons);
  for (const { scope, name, elementId } of newlyMissingVariables(step, next)) {
    const message = `${elementId} reads the variable ${name}, which the instance lacks and no step before it will set; set it first, if only to null, with ${setCommandIn(step.scopes.get(scope.id) ?? scope, name)}`;
    reasons.add(null, null, message);
  }
}

/** A message may have written an ordinary variable, so its value must not become that of `started-by`. */
function checkRequester(step: Step, next: Step, reasons: MigrationReasons): void {
  for (const scope of step.scopes.values()) {
    for (const name of next.scopes.get(scope.id)?.graph.startedByNames ?? []) {
      if (scope.graph.startedByNames.includes(name) || (ownProperty(scope.variables, name) ?? null) === null)
        continue;
      const message = `the variable ${name} would name the requester, but started-by has not set it; set it to null first, with ${setCommandIn(scope, name)}`;
      reasons.add(null, null, message);
    }
  }
}

function emitWarnings(next: Step, warnings: readonly MigrationWarning[]): void {
  for (const { processId, elementId, message } of warnings.slice(0, MAX_REASONS)) {
    const called = processId === next.before.processId ? {} : { calledProcessId: processId };
    next.effects.push({
      kind: 'history',
      event: 'migrationWarning',
      elementId,
      detail: { message },
      ...called,
    });
  }
  if (warnings.length > MAX_REASONS)
    next.history('migrationWarning', null, {
      message: `there are ${warnings.length - MAX_REASONS} more warnings`,
    });
}

function continueMigrated(step: Step, next: Step): AdvanceResult {
  next.closeMailbox = step.closeMailbox;
  applyNewCalendars(step, next);
  if (isHalted(next.before)) return next.finish();
  // All joins are checked again, because a join may need fewer tokens than in the old model.
  for (const scope of next.scopes.values()) next.changedScopes.add(scope);
  return run(next, hasOtherConditions(step, next));
}

/** Whether the migration has added a conditional wait, or changed the condition of an existing one. */
function hasOtherConditions(step: Step, next: Step): boolean {
  for (const wait of next.waits.values()) {
    if (wait.kind !== 'condition') continue;
    const before = step.waits.get(wait.id);
    if (before === undefined || conditionText(step, before) !== conditionText(next, wait)) return true;
  }
  return false;
}

function conditionText(step: Step, wait: Wait): string | null {
  const { graph } = step.scopeOf(wait);
  const node = graph.node(wait.elementId);
  const trigger = 'triggers' in node ? node.triggers[wait.trigger ?? 0] : undefined;
  return trigger?.kind === 'conditional' ? trigger.condition.text : null;
}

function refused({ before }: Step, deploymentId: string, reasons: MigrationReasons): AdvanceResult {
  const message = `instance ${before.instanceId} cannot be migrated to ${deploymentId}: ${reasons.summary}`;
  const result = refusal('SUTRA.CORE.MIGRATION_REFUSED', message);
  return result.kind === 'refused' ? { ...result, reasons: reasons.capped } : result;
}

function contextIn(context: AdvanceContext, deploymentId: string): AdvanceContext {
  // `nowMs` is copied explicitly, because it may be an inherited getter, which a spread does not copy.
  return {
    ...context,
    nowMs: context.nowMs,
    ...(context.requestOf && { requestOf: context.requestOf.bind(context) }),
    ...(context.history && { history: context.history.bind(context) }),
    ...(context.calledDeployments && { calledDeployments: context.calledDeployments.bind(context) }),
    deploymentId,
    channels: context.calls?.channelsOf(deploymentId),
  };
}

/** Emits the history and the effects that say where the tokens, calls and timers are after the migration. */
function emitMigration(step: Step, next: Step, pairs: ProcessPairs): void {
  next.history('migrated', null, { from: step.context.deploymentId, to: next.context.deploymentId });
  for (const scope of next.scopes.values())
    if (isCalledInstance(scope)) next.effects.push(calledInstanceEffect(scope, 'running'));
  let entryCount = 0;
  for (const { id, elementId } of step.tokens.values()) {
    const token = next.tokens.get(id);
    if (token === undefined || token.elementId === elementId || isRun(token)) continue;
    entryCount += 1;
    if (entryCount > MAX_ELEMENT_ENTRIES) break;
    next.historyIn(token.scope, 'elementMigrated', elementId, { to: token.elementId });
  }
  for (const wait of next.waits.values()) {
    if (wait.kind === 'call') emitCallMigration(step, next, pairs, wait);
    else if (wait.kind === 'timer') emitTimerMigration(step, next, wait);
  }
}

/** Emits `callMigrated` for a waiting call even if its element keeps its id, because its request must name the new deployment. */
function emitCallMigration(step: Step, next: Step, pairs: ProcessPairs, wait: WaitOf<'call'>): void {
  const token = next.holderOf(wait);
  const before = step.holderOf(wait);
  const { idempotencyKey, elementId } = wait;
  if ('tokens' in token || 'tokens' in before || pairs.of(before.scope) === null) return;
  const { deploymentId, graph } = token.scope;
  next.effects.push({
    kind: 'callMigrated',
    idempotencyKey,
    deploymentId,
    processId: graph.process.id,
    elementId,
    terminalWait: terminalWaitOf(token, wait.id),
    ...(wait.secret !== undefined && wait.secret !== callAt(before)?.secret && { newSecret: wait.secret }),
    ...(guardOf(next, token, wait) !== null && { isGuarded: true }),
  });
}

function emitTimerMigration(step: Step, next: Step, wait: WaitOf<'timer'>): void {
  const { id: waitId, elementId, dueAtMs } = wait;
  if (elementId === step.waits.get(waitId)?.elementId) return;
  const { partId } = next.scopeOf(wait);
  next.effects.push(
    { kind: 'timerCleared', waitId },
    { kind: 'timerSet', waitId, elementId, dueAtMs, partId },
  );
}

function rearm(next: Step, { withdrawnIds, added }: EventPlan, reasons: MigrationReasons): void {
  for (const id of withdrawnIds) {
    const wait = next.waits.get(id);
    if (wait !== undefined) next.withdrawWait(wait);
  }
  for (const { holder, at, eventId, trigger, index } of added) {
    try {
      waitForTrigger(next, holderIn(next, holder), eventId, trigger, index);
    } catch (error) {
      if (!(error instanceof ElementFailure)) throw error;
      const tokenId = 'tokenId' in holder ? holder.tokenId : null;
      reasons.add(at, tokenId, `${eventId} cannot be waited for: ${error.message}`);
    }
  }
}

function holderIn(next: Step, holder: AddedTrigger['holder']): LiveToken | LiveScope {
  const found = 'tokenId' in holder ? next.tokens.get(holder.tokenId) : next.scopes.get(holder.scopeId);
  if (found === undefined) throw new InvariantError('what waits for an event has gone');
  return found;
}
