/**
 * Writes variables from outside: for an operator, or for a worker that reports a failure. Both also work on a failed instance, so
 * that the data can be corrected before a retry.
 */
import type { Context } from '../../definitions/data/values/value.ts';
import {
  calledInstanceGone,
  callGone,
  endedRefusal,
  isEnded,
  refusal,
  run,
  tokenOf,
  type StimulusOf,
} from './apply-stimulus.ts';
import { callAt } from './calls/guarded-calls.ts';
import { correctUndoSteps } from './compensation/undo-corrections.ts';
import { auditVariables } from './data/audit.ts';
import { findCall } from './data/correlation.ts';
import { correctKeptMessages } from './data/kept-message.ts';
import { assignAll, defineAny, lookUp, processScopeOf } from './data/scope-variables.ts';
import { isHalted } from './halt.ts';
import { withNamedTypes, withTypesOf } from './keep-types.ts';
import { setLocals, setNearest } from './local-variables.ts';
import { secretOfCall } from './secrets/arrivals.ts';
import { hidden } from './secrets/mark.ts';
import { markMerged, shownNames } from './secrets/scope-marks.ts';
import { scopeSeenBy, seeTheSame, tokensAt, warnCaller, warnOfUnseen } from './seen-from.ts';
import type { AdvanceResult } from './state/effect.ts';
import { ElementFailure } from './state/element-failure.ts';
import type { LiveScope, LiveToken } from './state/live-state.ts';
import type { Step } from './state/step.ts';
import { followVariables } from './timers/follow-variables.ts';

type Command = StimulusOf<'setVariables'>;

export function setVariables(step: Step, command: Command): AdvanceResult {
  const { before } = step;
  if (isEnded(before)) return endedRefusal(before);
  const refused =
    command.elementId === undefined
      ? setAtToken(step, command)
      : setAtElement(step, command, command.elementId);
  if (refused !== null || !isHalted(before)) return refused ?? run(step);
  // A halted instance does not continue by itself. Its conditions are evaluated with the new values when it runs again.
  followVariables(step);
  return step.finish();
}

/** Returns a refusal, or null if the variables are set. */
function setAtToken(step: Step, command: Command): AdvanceResult | null {
  const { tokenId, callId = 0, reach } = command;
  const token = tokenId === null ? null : step.tokens.get(tokenId);
  if (token === undefined) {
    step.requireParts();
    return refusal('SUTRA.CORE.WAIT_GONE', `instance ${step.before.instanceId} has no token ${tokenId ?? 0}`);
  }
  const seen =
    token !== null && reach === undefined ? scopeSeenBy(token, Object.keys(command.variables)) : null;
  const scope = seen ?? token?.scope ?? step.scopes.get(callId);
  if (scope === undefined) return calledInstanceGone(step, callId);
  const variables = typedVariables(scope, command);
  if (variables instanceof ElementFailure) return refusal(variables.code, variables.message);
  const refused = nameRequester(scope, variables);
  if (refused !== null) return refused;
  recordNames(step, scope, scope === token?.scope ? token : null, variables);
  if (token === null || reach === undefined) assignAll(scope, variables);
  else if (reach === 'nearest') setNearest(step, token, variables);
  else if (!setLocals(step, token, variables))
    return refusal('SUTRA.CORE.NO_LOCAL_SCOPE', `${token.elementId} cannot have local variables`);
  if (reach === undefined || reach === 'nearest') correctUndoSteps(step, scope, variables);
  correctKeptMessages(step, scope, variables);
  if (token === null && command.callId === undefined) warnOfUnseen(step, variables);
  return null;
}

/** An operator may name the requester of an instance that has none, to repair a task that must exclude somebody. */
function nameRequester(scope: LiveScope, variables: Context): AdvanceResult | null {
  for (const name of scope.graph.startedByNames.filter((each) => Object.hasOwn(variables, each))) {
    const recorded = lookUp(scope, name) ?? null;
    if (recorded === variables[name]) continue;
    if (recorded !== null || typeof variables[name] !== 'string') {
      const message = `${name} names the person who started the instance; it can be set only to a name, and only while it is null`;
      return refusal('SUTRA.CORE.ASSIGNMENT_TARGET_INVALID', message);
    }
    defineAny(processScopeOf(scope), name, variables[name]);
  }
  return null;
}

function setAtElement(step: Step, command: Command, elementId: string): AdvanceResult | null {
  const tokens = tokensAt(step, elementId);
  const [first, ...others] = tokens;
  if (first === undefined)
    return refusal('SUTRA.CORE.WAIT_GONE', `instance ${step.before.instanceId} has no token at ${elementId}`);
  const names = Object.keys(command.variables);
  if (!seeTheSame(tokens, names)) {
    const message = `the ${tokens.length} tokens at ${elementId} see different variables; choose one with tokenId, such as --token ${first.id}`;
    return refusal('SUTRA.CORE.VARIABLE_AMBIGUOUS', message);
  }
  const refused = setAtToken(step, { ...command, tokenId: first.id });
  if (refused !== null || others.length === 0) return refused;
  const seen = scopeSeenBy(first, names);
  const variables = Object.fromEntries(names.map((name) => [name, lookUp(seen, name) ?? null]));
  for (const scope of others.map((token) => scopeSeenBy(token, names))) {
    assignAll(scope, variables);
    correctKeptMessages(step, scope, variables);
  }
  warnCaller(
    step,
    `all ${tokens.length} tokens at ${elementId} get the same values; choose one with tokenId (--token)`,
  );
  return null;
}

/** Gives the strings among an operator's values the named types, and those of the values that they replace. */
export function typedVariables(
  scope: LiveScope,
  { variables, types, keepsTypes }: Pick<Command, 'variables' | 'types' | 'keepsTypes'>,
): Context | ElementFailure {
  try {
    const named = withNamedTypes(variables, types);
    if (keepsTypes !== true) return named;
    return Object.fromEntries(
      Object.entries(named).map(([name, value]) => [name, withTypesOf(lookUp(scope, name), value, name)]),
    );
  } catch (error) {
    if (error instanceof ElementFailure) return error;
    throw error;
  }
}

/** Sets the local variables of a failure. No token moves, because the same commit still writes the call's task. */
export function setCallVariables(
  step: Step,
  { key, variables }: StimulusOf<'setCallVariables'>,
): AdvanceResult {
  const wait = findCall(step, key);
  if (wait === undefined) {
    // The failure of an interrupted call still counts, but its task has no variables any more.
    const isInterrupted = step.interruptedCalls?.all.some((call) => call.idempotencyKey === key) === true;
    return isInterrupted ? step.finish() : callGone(step);
  }
  setFailureVariables(step, tokenOf(step, wait), variables);
  return step.finish();
}

export function setFailureVariables(step: Step, token: LiveToken, variables: Context): void {
  markMerged(token.scope, variables, hidden(secretOfCall(token.scope, callAt(token) ?? {})));
  recordNames(step, token.scope, token, variables);
  setLocals(step, token, variables);
}

function recordNames(step: Step, scope: LiveScope, token: LiveToken | null, variables: Context): void {
  const audited = token === null ? scope.graph.process : scope.graph.node(token.elementId);
  const payload = auditVariables(scope, audited, variables);
  step.historyIn(scope, 'variablesSet', null, { names: shownNames(scope, variables) }, payload);
}
