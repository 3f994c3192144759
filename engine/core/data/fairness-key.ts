/** The fairness key of a task: `task: fairness-key` or `concurrency-key` of channels.yaml, evaluated over the request's `payload` and `header`. */
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import type { ChannelDirectory } from '../state/stimulus.ts';
import { evaluateOver } from './evaluate.ts';
import { kindOf } from './evaluate.ts';

/** Returns null if the value cannot be a fairness key. */
export function fairnessKeyFrom(value: Value): string | null {
  if (typeof value === 'string') return value;
  return kindOf(value) === 'number' ? toPlainJson(value) : null;
}

/**
 * Evaluates a task's fairness or concurrency key. Returns null if the channel defines none.
 * @throws ElementFailure unless it is a string or number. If null passed, a misspelt name would put all tasks under one key.
 */
export function taskFairnessKey(
  step: Step,
  token: LiveToken,
  channels: ChannelDirectory | undefined,
  { channel, body, headers }: { channel: string; body: Value; headers: Readonly<Record<string, string>> },
): string | null {
  const expression = channels?.fairnessKeyOf?.(channel) ?? null;
  if (expression === null) return null;
  const names: Context = { payload: body, header: headers };
  const value = evaluateOver(step, token, expression, (name) => ownProperty(names, name));
  const key = fairnessKeyFrom(value);
  if (key !== null) return key;
  throw new ElementFailure(
    'SUTRA.CORE.FAIRNESS_KEY_INVALID',
    `the fairness or concurrency key that channel ${channel} gives the task of ${token.elementId} is ${value === null ? 'null' : `a ${kindOf(value)}`}; it must be a string or a number (expression: ${expression.text})`,
  );
}
