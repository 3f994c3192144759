/** Decides what follows when an expression or a decision of a step cannot be computed. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { Rules } from '../../../definitions/model/rules.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';

/** A loop may meet the same failure thousands of times in one turn, and one report is enough. */
const reported = new WeakMap<Step, Set<string>>();

export function stopsAtFailures(rules: Rules): boolean {
  return rules.stopsAtFailedExpressions && !rules.isOfOtherEngine;
}

/** Reports to the log that a step goes on with the null of a failure. Other engines' models rely on such nulls. */
export function reportFailure(
  step: Step,
  { scope, elementId }: Pick<LiveToken, 'scope' | 'elementId'>,
  cause: string,
): void {
  const { rules, process } = scope.graph;
  const keys = getOrAdd(reported, step, () => new Set<string>());
  const key = `${process.id} ${elementId}`;
  if (rules.isOfOtherEngine || keys.has(key)) return;
  keys.add(key);
  const detail = { processId: process.id, cause };
  step.effects.push({ kind: 'warning', event: 'expressionFailed', elementId, detail });
}
