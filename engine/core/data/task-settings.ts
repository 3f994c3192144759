/** Evaluates the channel and the retries that a task from another engine's file computes, when the task begins. */
import type { CompiledExpression } from '../../../definitions/feel.ts';
import { channelNameProblem } from '../../../definitions/notations/bpmn/q-values.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import type { ChannelDirectory } from '../state/stimulus.ts';
import { evaluate, evaluateName } from './evaluate.ts';

/** The largest number that the column of retries holds. */
const MAX_RETRIES = 2_147_483_647;

/** Evaluates a computed job type. @throws ElementFailure if it cannot name a channel that workers fetch from */
export function jobType(
  step: Step,
  token: LiveToken,
  channels: ChannelDirectory | undefined,
  expression: CompiledExpression,
): string {
  const type = evaluateName(step, token, expression, 'job type');
  const isUsable = channelNameProblem(type.replaceAll(' ', '-')) === null && !type.startsWith('registered:');
  if (isUsable && channels?.acceptsJobs?.(type) !== false) return type;
  throw new ElementFailure(
    'SUTRA.CORE.COMPUTED_NAME_INVALID',
    `the job type of ${token.elementId} ${isUsable ? 'names a channel that workers do not fetch from' : 'cannot be the name of a channel'} (expression: ${expression.text})`,
  );
}

/**
 * A task with 0 retries is handed out once, so 0 counts as 1.
 * @throws ElementFailure
 */
export function jobRetries(
  step: Step,
  token: LiveToken,
  channels: ChannelDirectory | undefined,
  expression: CompiledExpression,
): number {
  const value = evaluate(step, token, expression);
  const max = channels?.maxRetries ?? MAX_RETRIES;
  if (typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= max) {
    return Math.max(value, 1);
  }
  const why =
    typeof value === 'number' && value > max ? '; sutra.external-task.max-retries sets that ceiling' : '';
  throw new ElementFailure(
    'SUTRA.CORE.JOB_RETRIES_INVALID',
    `the retries of ${token.elementId} must be a whole number from 0 to ${max} (expression: ${expression.text})${why}`,
  );
}
