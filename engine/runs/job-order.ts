/** Works out a job's place in its queue from the channel's `priority` and `fairness-key`, with the input as `payload`. */
import { EngineError } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import { ownProperty, type Context, type Value } from '../../definitions/data/values/value.ts';
import type { ChannelDefinition, TaskPolicy } from '../../definitions/model/package-model.ts';
import { priorityProblem } from '../../definitions/model/task-priority.ts';
import { fairnessKeyFrom } from '../core/data/fairness-key.ts';

type Expression = NonNullable<TaskPolicy['priority']>;
export type Budget = Parameters<Expression['evaluate']>[1];

export interface JobOrder {
  readonly priority: number;
  readonly fairnessKey?: string;
}

/**
 * @param wished the job's own priority, which goes before the channel's
 * @throws EngineError SUTRA.RUN.INPUT_INVALID where a process would get an incident
 */
export function jobOrder(
  { name: channel, task }: ChannelDefinition,
  input: Value,
  wished: number | null,
  newBudget: () => Budget,
): JobOrder {
  const names: Context = { payload: input, header: {} };
  const judged = <T>(what: string, expression: Expression, accept: (value: Value) => T | null): T => {
    let accepted: T | null = null;
    try {
      accepted = accept(expression.evaluate((name) => ownProperty(names, name), newBudget()));
    } catch {
      // The error is dropped because it may quote the input. The job is refused below.
    }
    if (accepted !== null) return accepted;
    const message = `the input gives the channel ${quoteText(channel)} no ${what} (expression: ${expression.text})`;
    throw new EngineError('SUTRA.RUN.INPUT_INVALID', message, { attributes: { channel } });
  };
  const { priority: ranking = null, fairnessKey: sharing } = task ?? {};
  const priority = wished ?? (ranking === null ? 0 : judged('priority', ranking, priorityFrom));
  if (sharing === undefined) return { priority };
  const what = task?.keyLimit === undefined ? 'fairness key' : 'concurrency key';
  return { priority, fairnessKey: judged(what, sharing, fairnessKeyFrom) };
}

function priorityFrom(value: Value): number | null {
  return typeof value === 'number' && priorityProblem(value) === null ? value : null;
}
