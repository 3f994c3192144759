/**
 * Evaluates a task's priority (`task: priority` in channels.yaml). The expression sees only the request's `payload` and `header`.
 *
 * Any result but a 32-bit integer fails the element, even null. Otherwise a typing error could silently put a task before or
 * after all others.
 */
import { ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import {
  MAX_TASK_PRIORITY,
  MIN_TASK_PRIORITY,
  priorityProblem,
} from '../../../definitions/model/task-priority.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import type { ChannelDirectory } from '../state/stimulus.ts';
import { evaluateOver } from './evaluate.ts';

/** @throws ElementFailure if the expression fails, or its result is not a valid priority */
export function taskPriority(
  step: Step,
  token: LiveToken,
  channels: ChannelDirectory | undefined,
  { channel, body, headers }: { channel: string; body: Value; headers: Readonly<Record<string, string>> },
): number {
  const expression = channels?.taskPriorityOf?.(channel) ?? null;
  if (expression === null) return 0;
  const names: Context = { payload: body, header: headers };
  const find = (name: string): Value | undefined => ownProperty(names, name);
  const value = evaluateOver(step, token, expression, find);
  const problem = priorityProblem(value);
  if (typeof value === 'number' && problem === null) return value;
  throw new ElementFailure(
    'SUTRA.CORE.TASK_PRIORITY_INVALID',
    `the priority that channel ${channel} gives the task of ${token.elementId} ${problem ?? 'is none'}; it must be a whole number from ${MIN_TASK_PRIORITY} to ${MAX_TASK_PRIORITY} (expression: ${expression.text})`,
  );
}
