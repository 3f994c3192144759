/**
 * The frames of docs/reference/external-tasks.md. A frame is one WebSocket message: a head of one line of JSON, and optionally a line feed and a
 * JSON body. The head is read first and alone, so a call whose body is refused can still be answered.
 */
import { z } from 'zod';
import { EngineError } from '../../../../base/engine-error.ts';
import { streamError } from '../../../../channels/pull/streams/codes.ts';
import { parseExactJson } from '../../../../definitions/data/values/exact-json.ts';
import { parseWith, type FieldError } from '../../http/parse-request.ts';
import { list, nullish, nullishOr, object } from '../request-fields.ts';
import { MAX_CHANNELS } from '../tasks/fetch-route.ts';
import { count, name, taskId, workerId } from '../tasks/task-requests.ts';

export const PROTOCOL_VERSION = 1;
/** A larger result goes over HTTP, where uploads share a memory budget. */
export const MAX_FRAME_BODY_BYTES = 1024 * 1024;
export const MAX_HEAD_BYTES = 1_024;
export const MAX_QUERIES = 100;
/** A worker may hold this many locks: twice the most slots allowed, as a task keeps its lock while its result is reported. */
const MAX_HELD = 20_000;

export const TASK_CALLS = [
  'complete',
  'failure',
  'bpmn-error',
  'extend-lock',
  'progress',
  'unlock',
  'decline',
] as const;

const whole = (min: number): z.ZodType<number> => count({ min, max: Number.MAX_SAFE_INTEGER, maxKey: null });
const id = whole(0);

const heads = {
  // The schema is not strict, so that a frame of a later version gets the error about versions.
  register: z.object({
    type: z.literal('register'),
    version: id,
    valueCacheBytes: nullishOr(id, 0),
    parts: nullishOr(z.boolean(), false),
  }),
  fetch: object({ type: z.literal('fetch'), id, standing: nullish(z.boolean()) }),
  room: object({ type: z.literal('room'), total: id }),
  'end-fetch': object({ type: z.literal('end-fetch') }),
  call: object({
    type: z.literal('call'),
    id,
    call: z.enum(TASK_CALLS),
    taskId: z.string(),
    total: nullish(id),
  }),
  'query-result': object({ type: z.literal('query-result'), queryId: name }),
  'query-failure': object({ type: z.literal('query-failure'), queryId: name }),
  drain: object({ type: z.literal('drain') }),
  pong: object({ type: z.literal('pong'), id: nullish(id) }),
};
const typed = z.object({ type: z.enum(Object.keys(heads) as [keyof typeof heads]) });

export type Head = z.output<(typeof heads)[keyof typeof heads]>;

/** An absent list, null and an empty list mean the same. */
function some<Item>(item: z.ZodType<Item>, maxItems: number): z.ZodType<Item[]> {
  const filled = (value: unknown): unknown =>
    value === null || (Array.isArray(value) && value.length === 0) ? undefined : value;
  return z.preprocess(filled, list(item, maxItems).optional()).default([]);
}

const registration = object({
  workerId,
  channels: some(name, MAX_CHANNELS),
  queries: some(name, MAX_QUERIES),
  slots: whole(1),
  reservedSlots: nullishOr(whole(0), 0),
  held: some(object({ taskId, lockToken: name }), MAX_HELD),
});

export type Registration = z.output<typeof registration>;

/** @throws EngineError SUTRA.STREAM.FRAME_INVALID */
export function readFrame(message: Buffer): { readonly head: Head; readonly body: Buffer } {
  const found = message.indexOf('\n');
  const end = found < 0 ? message.length : found;
  if (end > MAX_HEAD_BYTES)
    throw frameInvalid(`the head has ${end} bytes; at most ${MAX_HEAD_BYTES} are taken`);
  let value: unknown;
  try {
    value = JSON.parse(message.toString('utf8', 0, end));
  } catch {
    throw frameInvalid('the first line of the frame is not JSON');
  }
  const { type } = parseWith(typed, value, fieldInvalid);
  return { head: parseWith<Head>(heads[type], value, fieldInvalid), body: message.subarray(end + 1) };
}

/** @throws EngineError SUTRA.CODEC.* */
export function readJson(body: Uint8Array): unknown {
  const parsed = parseExactJson(body);
  if (!parsed.ok) throw new EngineError(parsed.code, `the body cannot be taken as JSON: ${parsed.message}`);
  return parsed.value;
}

/** @throws EngineError SUTRA.STREAM.VERSION_UNSUPPORTED, FRAME_INVALID */
export function readRegistration(version: number, body: Buffer): Registration {
  if (version !== PROTOCOL_VERSION) {
    const message = `The worker speaks version ${version} of the stream protocol, and this engine version ${PROTOCOL_VERSION}.`;
    throw streamError('SUTRA.STREAM.VERSION_UNSUPPORTED', message, {
      value: version,
      supported: [PROTOCOL_VERSION],
    });
  }
  const read = parseWith(registration, readJson(body), fieldInvalid);
  const { channels, queries, slots, reservedSlots, held } = read;
  if (channels.length + queries.length === 0) throw frameInvalid('a stream needs a channel or a query');
  if (reservedSlots >= slots)
    throw frameInvalid(`reservedSlots is ${reservedSlots}; it must be less than slots, ${slots}`);
  if (held.length > 2 * slots)
    throw frameInvalid(`held has ${held.length} entries; ${slots} slots can hold ${2 * slots}`);
  return { ...read, channels: [...new Set(channels)], queries: [...new Set(queries)] };
}

export function writeFrame(
  head: Readonly<Record<string, unknown>>,
  body?: string | Uint8Array,
): string | Buffer {
  const line = JSON.stringify(head);
  if (body === undefined) return line;
  return typeof body === 'string' ? `${line}\n${body}` : Buffer.concat([Buffer.from(`${line}\n`), body]);
}

export function frameInvalid(message: string): EngineError {
  return streamError('SUTRA.STREAM.FRAME_INVALID', message);
}

function fieldInvalid({ field, reason }: FieldError): EngineError {
  const subject = field === '' ? 'the frame' : `field ${JSON.stringify(field)}`;
  return streamError('SUTRA.STREAM.FRAME_INVALID', `${subject} ${reason}`, { field });
}
