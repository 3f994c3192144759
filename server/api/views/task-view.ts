/** The operator's view of a parked task. */
import { isUtf8 } from 'node:buffer';
import { parseExactJson, parseExactJsonText } from '../../../definitions/values/exact-json.ts';
import type { Value } from '../../../definitions/values/value.ts';
import type { TaskRow, TaskSummary } from '../../../engine/store/queries/tasks.ts';
import { bodyFormOf } from '../http/media-type.ts';
import type { SensitiveData } from './sensitive-data.ts';

/** The note of progress as the JSON value that it is; null without one, and `progressAt` too. */
export function taskSummaryView(task: TaskSummary): Record<string, unknown> {
  if (task.progress === null) return { ...task };
  const note = parseExactJsonText(task.progress);
  return { ...task, progress: note.ok ? note.value : null };
}

/** The body as a worker would get it: a JSON value, a text, or base64. Sensitive values are withheld. */
export function taskView({ body, ...task }: TaskRow, sensitive: SensitiveData): Record<string, unknown> {
  const view = { ...taskSummaryView(task), headers: sensitive.headers(task.headers) };
  // A call's body has the names of its parameters. That of a send may be sensitive as a whole.
  const holders = task.idempotencyKey.includes('call-') ? [] : [`channel:${task.channel}`, 'channel:*'];
  const form = bodyFormOf(task.contentType);
  const parsed = form === 'json' || !sensitive.isEmpty ? parseExactJson(body) : null;
  if (form === 'json' && parsed?.ok)
    return { ...view, body: sensitive.payload(parsed.value as Value, holders) };
  // Text and bytes have no parts to replace. A model may have sent JSON, a string or base64 under such a type.
  const readings = sensitive.isEmpty
    ? []
    : [parsed?.ok ? (parsed.value as Value) : null, body.toString(), body.toString('base64')];
  if (readings.some((each) => sensitive.payload(each, holders) !== each))
    return { ...view, body: sensitive.withheld() };
  if (form === 'text' && isUtf8(body)) return { ...view, body: body.toString('utf8') };
  return { ...view, bodyBase64: body.toString('base64') };
}
