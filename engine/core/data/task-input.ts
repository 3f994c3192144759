/** Validates a request to a pull channel against the channel's `task: input` schema. */
import type { Value } from '../../../definitions/data/values/value.ts';
import { withSentTimes } from '../../../definitions/model/time/sent-times.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { ChannelDirectory } from '../state/stimulus.ts';

/** @throws ElementFailure if the body does not match the channel's input schema */
export function checkTaskInput(
  { elementId, scope }: LiveToken,
  channels: ChannelDirectory | undefined,
  channel: string,
  body: Value,
): void {
  const violation = channels?.inputViolation?.(channel, withSentTimes(scope.graph.rules, body)) ?? null;
  if (violation === null) return;
  const message = `the input of ${elementId} breaks the channel's contract. ${violation}`;
  throw new ElementFailure('SUTRA.CORE.TASK_INPUT_INVALID', message);
}
