/**
 * Variables that a task has only under some rules: the local variables of a worker's result, and the counts of a loop.
 *
 * Local variables belong to the task. Its output mappings and error conditions see them, and then they are gone.
 */
import { isContext, ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { CallActivity } from '../../../definitions/model/model.ts';
import { markOfVariables, markPath } from '../secrets/scope-marks.ts';
import { BUSINESS_KEY, isCalledInstance } from '../state/called-instance.ts';
import type { InboundMessage } from '../state/inbound-message.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import { activeRunCount } from '../state/loop-facts.ts';
import { define, forget, lookUp, ownContext } from './scope-variables.ts';

/** Builds JUEL's `execution` object, whose id is the instance's. A model that reads other properties gets a warning at deployment. */
export function executionOf(instanceId: string, elementId: string): Context {
  return { id: instanceId, processInstanceId: instanceId, currentActivityId: elementId };
}

/** Selects the variables that `variables="all"` returns. The business key may be excluded. */
export function returnedVariables(caller: LiveScope, { params }: CallActivity, called: LiveScope): Context {
  const all = ownContext(called);
  if (!isCalledInstance(called) || !caller.graph.rules.keepsBusinessKeyOfCaller) return all;
  // If the caller neither has nor passes a business key, a variable of that name is an ordinary one and is returned.
  if (
    lookUp(caller, BUSINESS_KEY) === undefined &&
    params?.some(({ name }) => name === BUSINESS_KEY) !== true
  )
    return all;
  return Object.fromEntries(Object.entries(all).filter(([name]) => name !== BUSINESS_KEY));
}

/** Drops the separate local variables of a worker's result unless the process supports them. They remain in the payload. */
export function resultIn(scope: LiveScope, message: InboundMessage): InboundMessage {
  if (message.scoped === undefined) return message;
  const { scoped: _, ...merged } = message;
  return scope.graph.rules.keepsResultLocals ? message : merged;
}

/** A snapshot has no place for local variables, so a task that fails leaves them in a variable for its retry. */
export function saveLocals(token: LiveToken): void {
  const local = token.message?.scoped?.local;
  if (local === undefined || !token.scope.graph.rules.keepsResultLocals) return;
  markPath(token.scope, [savedName(token)], markOfVariables(token.scope, local));
  define(token.scope, savedName(token), local);
}

export function restoreLocals(token: LiveToken): void {
  if (token.message?.scoped !== undefined || !token.scope.graph.rules.keepsResultLocals) return;
  const local = ownProperty(token.scope.variables, savedName(token));
  if (!isContext(local)) return;
  forget(token.scope, [savedName(token)]);
  token.message = { ...messageWithLocals(local), ...token.message };
}

export function messageWithLocals(local: Context): InboundMessage {
  return { payload: null, headers: {}, event: {}, messageType: null, scoped: { variables: {}, local } };
}

/** Discards the local variables of a worker's result, so that the conditions of the task's outgoing flows do not see them. */
export function dropLocals(token: LiveToken): void {
  if (token.message?.scoped !== undefined && token.scope.graph.rules.keepsResultLocals) token.message = null;
}

function savedName({ elementId, id }: LiveToken): string {
  return `local variables of ${elementId} ${id}`;
}

/** Returns `nrOfInstances` and the other counts of the nearest multi-instance loop around the scope, or null if there is none. */
export function loopCounts(from: LiveScope): Context | null {
  for (let scope: LiveScope | null = from; scope !== null && scope.kind !== 'called'; scope = scope.parent) {
    const loop = scope.kind === 'frame' ? (scope.owner?.loop ?? null) : null;
    if (scope.owner === null || loop === null || loop.total === null) continue;
    return {
      nrOfInstances: loop.total,
      nrOfActiveInstances: activeRunCount(scope.owner),
      nrOfCompletedInstances: loop.completed,
    };
  }
  return null;
}

/** Returns a loop count by its BPMN name, such as `numberOfInstances`, which is the name that translated JUEL uses. */
export function loopCount(scope: LiveScope, name: string): Value | undefined {
  const counts = name.startsWith('numberOf') ? loopCounts(scope) : null;
  return counts === null ? undefined : ownProperty(counts, name.replace('number', 'nr'));
}

/**
 * Whether the `loopCounter` that the scope sees is an ordinary variable of the instance. Translated JUEL subtracts 1 from
 * that name, which is only right for the counter of a loop.
 */
export function isUsersCounter(from: LiveScope): boolean {
  let scope = from;
  while (scope.parent !== null && !Object.hasOwn(scope.variables, 'loopCounter')) scope = scope.parent;
  return scope.parent === null;
}
