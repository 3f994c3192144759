import { toPlainJson } from '../../definitions/data/values/plain-json.ts';
import type { TaskCompletion } from '../../engine/ports/task-completion.ts';

/** A value as the result of a task, with its numbers exact. */
export function jsonResult(value: unknown): NonNullable<TaskCompletion['result']> {
  return { contentType: 'application/json', body: Buffer.from(toPlainJson(value)) };
}
