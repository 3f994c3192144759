/** The variables of a loop as a Camunda 7 model sees them, which is not how the engine stores them. */
import { ownProperty, type Context } from '../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import type { Scope, Token } from '../../../engine/core/state/snapshot.ts';

export function countsFromZero(process: ProcessDefinition | undefined): boolean {
  return process?.isCamunda7 === true;
}

/**
 * Camunda 7 counts the runs of a loop from 0, and the engine from 1 as BPMN does.
 * @param by -1 for variables that go to a client, 1 for those that come from one
 */
export function shiftLoopCounter(variables: Context, by: 1 | -1): Context {
  const counter = ownProperty(variables, 'loopCounter');
  return typeof counter === 'number' ? { ...variables, loopCounter: counter + by } : variables;
}

/**
 * The counter and the counts of the nearest loop. The result is empty outside loops and for other models.
 * @param around the scopes whose variables a token sees, from the inside out
 */
export function loopVariablesOf(
  process: ProcessDefinition | undefined,
  around: readonly Scope[],
  tokens: readonly Token[],
): Context {
  if (!countsFromZero(process)) return {};
  // A `loopCounter` of the root's own scope is an ordinary variable.
  const holder = around.find(
    ({ parentId, variables }) => parentId !== null && Object.hasOwn(variables, 'loopCounter'),
  );
  const stored = holder?.variables['loopCounter'];
  const counter = typeof stored === 'number' ? { loopCounter: stored - 1 } : {};
  for (const { kind, ownerTokenId } of around) {
    const loop = kind === 'frame' ? tokens.find(({ id }) => id === ownerTokenId)?.loop : undefined;
    if (loop === undefined || loop.total === null) continue;
    return {
      ...counter,
      nrOfInstances: loop.total,
      nrOfActiveInstances: loop.active,
      nrOfCompletedInstances: loop.completed,
    };
  }
  return counter;
}

/** Clients often send back all that they were shown. An unchanged variable of the loop is left out, and a changed counter is converted. */
export function asStored(given: Context, loopVariables: Context): Context {
  const changed = Object.fromEntries(
    Object.entries(given).filter(([name, value]) => ownProperty(loopVariables, name) !== value),
  );
  return Object.hasOwn(loopVariables, 'loopCounter') ? shiftLoopCounter(changed, 1) : changed;
}
