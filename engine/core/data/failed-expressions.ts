/** Reports a part of a condition that could not be computed, where `strict-conditions: false` lets its step go on. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';

/** A loop may meet the same failure thousands of times in one turn, and one report is enough. */
const reported = new WeakMap<Step, Set<string>>();

/** Tells the log that a step goes on with null, unless its model was made for another engine. */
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
