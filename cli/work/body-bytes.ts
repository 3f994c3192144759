/**
 * The SDK parses a task's body, but a program must get it as it was written, with all digits of its numbers. So this parser of
 * the engine's responses keeps each body as bytes.
 */
import { isObject } from '../../base/plain-data.ts';
import { itemSpans, memberSpans, type Span } from './json-spans.ts';

/** Works like `JSON.parse`, but gives each task of the list `tasks` a `bodyBase64` in place of its `body`. */
export function parseWithBodyBytes(text: string): unknown {
  const answer: unknown = JSON.parse(text);
  if (!isObject(answer) || !Array.isArray(answer['tasks'])) return answer;
  const list = memberSpans(text, text.indexOf('{')).get('tasks');
  const spans = list === undefined ? [] : itemSpans(text, list.start);
  const tasks = answer['tasks'].map((task: unknown, index) => withBytes(task, text, spans[index]));
  return { ...answer, tasks };
}

function withBytes(task: unknown, text: string, span: Span | undefined): unknown {
  const at = span !== undefined && isObject(task) ? memberSpans(text, span.start).get('body') : undefined;
  if (!isObject(task) || at === undefined) return task;
  const { body, ...rest } = task;
  const isText = typeof body === 'string' && !isJson(task['contentType']);
  const bytes = Buffer.from(isText ? body : text.slice(at.start, at.end));
  return { ...rest, bodyBase64: bytes.toString('base64') };
}

/** Recognises a JSON content type by the engine's own rule. The engine gives such a type only to a body that is JSON. */
function isJson(contentType: unknown): boolean {
  const type = typeof contentType === 'string' ? (contentType.split(';')[0] ?? '').trim().toLowerCase() : '';
  return type === 'application/json' || type.endsWith('+json');
}
