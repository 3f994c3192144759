/** Parses a request about one external task: its id, fields and numbers. */
import { EngineError } from '../../../../base/engine-error.ts';
import { isUuid } from '../../../../base/new-id.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import { MAX_NAME_LENGTH, type Limit } from '../../../../channels/pull/task-limits.ts';
import type { PathParams } from '../shared/camunda-route.ts';
import type { CamundaFields } from './camunda-request.ts';

/** Reads the task id in the path. @throws EngineError SUTRA.EXTERNAL_TASK.NOT_FOUND if it is malformed, as for an unknown task */
export function taskIdOf({ id = '' }: PathParams): string {
  if (isUuid(id)) return id.toLowerCase();
  throw new EngineError(
    'SUTRA.EXTERNAL_TASK.NOT_FOUND',
    `External task with id ${quoteText(id.slice(0, 100))} does not exist`,
  );
}

/** Reads a required name of 1 to 255 characters. */
export function requiredText(fields: CamundaFields, name: string): string {
  const text = fields.text(name, MAX_NAME_LENGTH);
  if (text === null) throw fields.refuse(name, 'is required');
  if (text.trim() === '') throw fields.refuse(name, 'is blank');
  return text;
}

export function requiredInteger(fields: CamundaFields, name: string, rule: Limit): number {
  const number = optionalInteger(fields, name, rule);
  if (number === null) throw fields.refuse(name, 'is required');
  return number;
}

export function optionalInteger(fields: CamundaFields, name: string, rule: Limit): number | null {
  const value = fields.anyInteger(name);
  if (value === null) return null;
  const { min, max, maxKey } = rule;
  if (value < min) throw fields.refuse(name, `is ${String(value)}; the least is ${String(min)}`);
  const why = maxKey === null ? '' : `, as ${maxKey} says`;
  if (value > max)
    throw fields.refuse(
      name,
      `is ${String(value)}; at most ${String(max)} is taken${why}`,
      maxKey === null ? {} : { ceiling: maxKey, value },
    );
  return value;
}
