/** Throws BPMN errors and escalations to the nearest event that catches their code. */
import { redactSecrets } from '../../../base/redact-secrets.ts';
import type { Context } from '../../../definitions/data/values/value.ts';
import { takeEarlyResults } from '../calls/call-results.ts';
import { holdPayload } from '../data/ordered-mappings.ts';
import { assign, assignAll, lookUp, processScopeOf } from '../data/scope-variables.ts';
import { outermost } from '../depth-first/elements.ts';
import { endListenersAt, startListeners } from '../depth-first/unwinding.ts';
import { placeEscalation } from '../keys/places.ts';
import { shownCodeOf } from '../secrets/errors.ts';
import { hidden } from '../secrets/mark.ts';
import { WITHHELD_TEXT, withheldText } from '../secrets/masking.ts';
import { causeIn, markMerged, markOfVariable, markOfVariables, markPath } from '../secrets/scope-marks.ts';
import { ElementFailure } from '../state/element-failure.ts';
import { OUTCOME_UNKNOWN } from '../state/interrupted-call.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { BpmnError } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { findCatcher, runCatcher, type Catcher, type Fit } from './catchers.ts';

/** The history keeps this many characters of a BPMN error's message. */
const MAX_HISTORY_CHARACTERS = 500;

/**
 * Throws a BPMN error at the token: its own activity may catch it first, then each enclosing one. The catcher
 * always interrupts. BPMN 2.0.2 §10.5.6, §13.5.3.
 * @param payload variables that go to the catching event, or to the throwing token's scope if there is none
 * @throws ElementFailure when nobody catches it
 */
export function throwBpmnError(
  step: Step,
  thrower: LiveToken,
  error: BpmnError,
  payload: Context | null = null,
): void {
  const catcher = errorCatcher(thrower, error.code);
  const visibleMessage = visibleMessageOf(error, catcher);
  const reported =
    error.reported === undefined || visibleMessage === null ? {} : { message: cut(visibleMessage) };
  const shownCode = shownCodeOf(error);
  step.historyOf(thrower.scope, 'errorThrown', thrower.elementId, { code: shownCode, ...reported });
  passResultsUp(step, thrower, catcher);
  if (catcher === null) {
    if (payload !== null && !thrower.scope.graph.rules.errorVariablesNeedMappings)
      assignAll(thrower.scope, payload);
    if (error.uncaughtAs === 'SUTRA.BPMN_ERROR.UNCAUGHT' && abandon(step, thrower)) return;
    const [shown, whole] = [uncaughtText(shownCode, visibleMessage), uncaughtText(error.code, error.message)];
    const isHidden = (error.messageHiddenBy ?? error.codeHiddenBy) !== undefined;
    throw new ElementFailure(error.uncaughtAs, shown, isHidden ? whole : undefined);
  }
  passVariablesUp(thrower, catcher, error);
  const caught = step.compensations.causedBy(thrower, () => runCatcher(step, catcher));
  if (payload !== null) markMerged(caught.scope, payload, markOfVariables(thrower.scope, payload));
  const isDropped = catcher.kind === 'boundary' && caught.scope.graph.rules.errorVariablesNeedMappings;
  if (payload !== null && !holdPayload(caught, payload) && !isDropped) assignAll(caught.scope, payload);
  if (catcher.trigger.kind !== 'error') return;
  keepForRethrow(caught, error);
  const { codeVariable, messageVariable } = catcher.trigger;
  if (codeVariable !== null)
    assignText(caught.scope, codeVariable, error.workerCode ?? error.code, error.codeHiddenBy);
  if (messageVariable !== null)
    assignText(caught.scope, messageVariable, error.message, error.messageHiddenBy);
}

function uncaughtText(code: string, message: string | null): string {
  return `nothing catches the BPMN error ${code}${message === null ? '' : `: ${message}`}`;
}

function assignText(scope: LiveScope, name: string, text: string | null, cause: string | undefined): void {
  markPath(scope, [name], hidden(cause));
  assign(scope, name, text);
}

/** The variables of an error leave a flow with `inputs` together with it, so that a caller's handler can read them. */
function passVariablesUp({ scope }: LiveToken, catcher: Catcher, error: BpmnError): void {
  const flow = processScopeOf(scope);
  if (flow.owner === null || flow.graph.process.inputs === undefined) return;
  if (flow === processScopeOf(catcher.kind === 'boundary' ? catcher.token.scope : catcher.scope)) return;
  const values = (error.variableNames ?? []).map((name) => [name, lookUp(scope, name)] as const);
  const variables = Object.fromEntries(
    values.flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])),
  );
  markMerged(flow.owner.scope, variables, markOfVariables(scope, variables));
  assignAll(flow.owner.scope, variables);
  passVariablesUp(flow.owner, catcher, error);
}

function keepForRethrow(token: LiveToken, error: BpmnError): void {
  const catcherId = token.elementId;
  if (!token.scope.graph.rethrownIds.includes(catcherId)) return;
  const others = token.caught?.filter((each) => each.catcherId !== catcherId) ?? [];
  token.caught = [...others, { catcherId, error }];
}

/**
 * Throws the error that the token's path has caught at an event.
 * @throws ElementFailure
 */
export function rethrowBpmnError(step: Step, thrower: LiveToken, catcherId: string): void {
  const process = processScopeOf(thrower.scope);
  for (
    let token: LiveToken | null = thrower;
    token !== null && token !== process.owner;
    token = token.scope.owner
  ) {
    const caught = token.caught?.find((each) => each.catcherId === catcherId);
    if (caught === undefined) continue;
    throwBpmnError(step, thrower, caught.error);
    return;
  }
  const message = `${thrower.elementId} has nothing to throw, because its path has kept no error of ${catcherId}`;
  throw new ElementFailure('SUTRA.CORE.NOTHING_TO_RETHROW', message);
}

/** Ends the path of an uncaught error as an end event would, if the process has that rule. A task listener's error never does. */
function abandon(step: Step, thrower: LiveToken): boolean {
  const node = thrower.scope.graph.node(thrower.elementId);
  const code = 'job' in node ? node.job.code : undefined;
  if (node.kind === 'userTask' || thrower.ending !== null) return false;
  const { rules } = thrower.scope.graph;
  const isExternal = node.kind !== 'endEvent' && code === undefined;
  if (!(isExternal ? rules.uncaughtWorkerErrorsEndPaths : rules.uncaughtErrorsEndPaths)) return false;
  if (node.kind === 'endEvent' || code?.facts.event === 'start')
    startListeners(step, thrower.scope, endListenersAt(step, thrower), 'interrupted');
  thrower.chosenFlowIds = [];
  outermost(thrower).chosenFlowIds = [];
  step.withdrawWaits(thrower);
  step.enqueue(thrower, node.kind === 'endEvent' ? 'leaving' : 'completing');
  return true;
}

/** A caller with `errorsCarryCallResults` takes the results of each called process whose top level an error or escalation reaches. */
function passResultsUp(step: Step, thrower: LiveToken, catcher: Catcher | null): void {
  for (let { scope } = thrower; scope.owner !== null; scope = scope.owner.scope) {
    if (catcher?.kind === 'boundary' && catcher.token.scope === scope) return;
    if (scope.kind === 'called' && scope.owner.scope.graph.rules.errorsCarryCallResults)
      takeEarlyResults(step, scope.owner, scope);
    if (catcher?.kind === 'eventSubProcess' && catcher.scope === scope) return;
  }
}

/** Only a handler that names an unknown outcome takes it, because any other would treat it as work that was not done. */
export function errorCatcher(thrower: LiveToken, code: string): Catcher | null {
  return findCatcher(thrower, (trigger) => {
    if (trigger.kind !== 'error' || (trigger.errorCode === null && code === OUTCOME_UNKNOWN)) return null;
    return fit(trigger.errorCode, code);
  });
}

/** Returns the message as the history and an incident may show it, or null if they leave it out. */
function visibleMessageOf(
  { message, reported, messageHiddenBy }: BpmnError,
  catcher: Catcher | null,
): string | null {
  if (reported === 'withheld') return null;
  if (messageHiddenBy !== undefined) return withheldText(messageHiddenBy);
  const variable = catcher?.trigger.kind === 'error' ? catcher.trigger.messageVariable : null;
  if (catcher === null || variable === null || reported === undefined) return message;
  const scope = catcher.kind === 'boundary' ? catcher.token.scope : catcher.scope;
  return causeIn(scope, markOfVariable(scope, variable)) === null ? message : null;
}

/** Redacts and shortens a message for the history. It replaces a surrogate pair that was cut in half, which cannot be stored. */
function cut(text: string): string {
  return redactSecrets(text).slice(0, MAX_HISTORY_CHARACTERS).toWellFormed();
}

/**
 * Throws an escalation. Only the nearest catcher takes it; when there is none it is ignored, and in either
 * case the thrower goes on unless it was interrupted. BPMN 2.0.2 §10.5.6.
 */
export function throwEscalation(
  step: Step,
  thrower: LiveToken,
  { code, codeHiddenBy }: { readonly code: string | null; readonly codeHiddenBy?: string },
): void {
  step.historyOf(thrower.scope, 'escalationThrown', thrower.elementId, {
    code: codeHiddenBy === undefined ? code : WITHHELD_TEXT,
  });
  const catcher = findCatcher(thrower, (trigger) =>
    trigger.kind === 'escalation' ? fit(trigger.escalationCode, code) : null,
  );
  passResultsUp(step, thrower, catcher);
  if (catcher === null) return;
  const caught = runCatcher(step, catcher);
  placeEscalation(thrower, caught);
  if (catcher.trigger.kind !== 'escalation' || catcher.trigger.codeVariable === null) return;
  assignText(caught.scope, catcher.trigger.codeVariable, code, codeHiddenBy);
}

function fit(wanted: string | null, code: string | null): Fit {
  if (wanted === null) return 'any';
  return wanted === code ? 'exact' : null;
}
