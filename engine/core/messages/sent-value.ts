/** Prepares a value that leaves its instance, and warns if a time of day leaves in a form that only FEEL can read. */
import type { Value } from '../../../definitions/data/values/value.ts';
import { zonesIn } from '../../../definitions/feel/temporal/offsets.ts';
import { withSentTimes } from '../../../definitions/model/time/sent-times.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';

export function sentValue(
  step: Step,
  { scope, elementId }: Pick<LiveToken, 'scope' | 'elementId'>,
  value: Value,
): Value {
  const { rules, process } = scope.graph;
  if (rules.isOfOtherEngine || zonesIn(value) === 0) return value;
  const sent = withSentTimes(rules, value);
  if (zonesIn(sent) !== 0) {
    const detail = { processId: process.id };
    step.effects.push({ kind: 'warning', event: 'zoneSent', elementId, detail });
  }
  return sent;
}
