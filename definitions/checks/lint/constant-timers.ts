/** Reports a timer whose expression is constant and gives no valid time for that kind of timer. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { constantOf } from '../../model/constant-values.ts';
import type { FlowNode, TimerDefinition } from '../../model/model.ts';
import { timeOfValue, WANTED_TIMES } from '../../model/time/timer-text.ts';
import { labelOf, warning, type ProcessCheck } from './lint-check.ts';

export const checkConstantTimers: ProcessCheck = ({ nodes }) =>
  [...nodes.values()].flatMap((node) => timersOf(node).flatMap((timer) => findingAt(node, timer) ?? []));

function timersOf(node: FlowNode): readonly TimerDefinition[] {
  if (!('triggers' in node)) return [];
  return node.triggers.flatMap((trigger) => (trigger.kind === 'timer' ? [trigger.timer] : []));
}

function findingAt(node: FlowNode, timer: TimerDefinition): Finding | null {
  const value = timer.expression === null ? undefined : constantOf(timer.expression);
  if (value === undefined) return null;
  const time = timeOfValue(timer.kind, value, timer.dialect);
  if (time !== null && typeof time !== 'string') return null;
  const found = typeof value === 'string' ? quoteText(value) : quoteText(JSON.stringify(value));
  const message = `The timer of ${labelOf(node)} is always ${found}, which is not a ${timer.kind}; write ${WANTED_TIMES[timer.kind]}`;
  return warning('SUTRA.LINT.TIMER_VALUE', timer.place, message);
}
