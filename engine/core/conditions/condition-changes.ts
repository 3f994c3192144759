/**
 * Conditional events under the rule `checksConditionsAtEachChange`. A condition is evaluated when its element begins, and then
 * once for each change of a variable that it can see. The event occurs each time that the condition holds.
 */
import { TYPE_TAG } from '../../../definitions/data/values/java-object.ts';
import { processScopeOf } from '../data/scope-variables.ts';
import { workingToken } from '../depth-first/elements.ts';
import { BUSINESS_KEY } from '../state/called-instance.ts';
import type { LiveScope, LiveToken, VariableChange } from '../state/live-state.ts';
import type { WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { concerns, conditionHolds, conditionWaitsOf, meetCondition } from './conditions.ts';

/**
 * Evaluates the conditional events for each change of a variable since the last call, outer scopes first.
 * @returns whether any variable had changed
 */
export function announceChanges(step: Step): boolean {
  const { writes } = step.root;
  const { changes } = writes;
  if (changes === null) return false;
  writes.changes = null;
  const waits = conditionWaitsOf(step);
  for (const change of changes) {
    if (step.budget.isSpent) break;
    step.budget.spend(waits.length);
    for (const wait of waits) evaluateFor(step, wait, change);
  }
  return true;
}

/** Evaluates the conditions of an element or scope that has just begun. */
export function evaluateConditionsOf(step: Step, holder: LiveToken | LiveScope): void {
  for (const wait of holder.waits) if (wait.kind === 'condition') evaluateFor(step, wait, null);
}

/** Evaluates the conditions of a scope that has just begun. Each variable with which a process starts also counts as a change. */
export function evaluateNewScope(step: Step, scope: LiveScope): void {
  evaluateConditionsOf(step, scope);
  if (scope !== processScopeOf(scope) || !scope.waits.some(({ kind }) => kind === 'condition')) return;
  const names = Object.keys(scope.variables).filter(
    (name) => name !== BUSINESS_KEY && !name.endsWith(TYPE_TAG) && !scope.graph.process.variables.has(name),
  );
  for (const name of names) (scope.writes.changes ??= []).push({ scope, name, kind: 'create' });
}

function evaluateFor(step: Step, wait: WaitOf<'condition'>, change: VariableChange | null): void {
  if (!step.waits.has(wait.id)) return;
  const holder = step.holderOf(wait);
  const scope = 'tokens' in holder ? holder : workingToken(step, holder)?.scope;
  if (scope?.graph.rules.checksConditionsAtEachChange !== true) return;
  const filter = scope.graph.marks.conditions.get(wait.elementId);
  if (change !== null && !concerns(change, filter, scope)) return;
  if (conditionHolds(step, wait, scope) === true) meetCondition(step, wait);
}
