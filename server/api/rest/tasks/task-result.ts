/** Converts the result fields of a completion to the bytes of a message. */
import { isUtf8 } from 'node:buffer';
import { z } from 'zod';
import { invalidField } from '../../../../channels/pull/task-limits.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import type { TaskCompletion } from '../../../../engine/ports/task-completion.ts';
import { bodyFormOf } from '../../http/media-type.ts';
import { base64, type orNull } from '../request-fields.ts';
import { name } from './task-requests.ts';

/** @param optional makes a field optional, and decides whether it takes null */
export const resultFields = (optional: typeof orNull) => ({
  contentType: optional(
    name.refine((type) => bodyFormOf(type) !== null, 'is not a media type such as application/json'),
  ),
  result: z.unknown().optional().describe('Any JSON value.'),
  resultBase64: optional(base64),
});

type ResultFields = z.output<z.ZodObject<ReturnType<typeof resultFields>>>;

/** `result` is a JSON value under a JSON content type, and a string under a text one. @throws EngineError REQUEST_INVALID */
export function resultOf({ contentType, result, resultBase64 }: ResultFields): TaskCompletion['result'] {
  if (resultBase64 !== null) {
    if (result !== undefined)
      throw invalidField('resultBase64', 'and result exclude each other; send one of them');
    return decoded(resultBase64, contentType ?? 'application/octet-stream');
  }
  if (result === undefined) {
    if (contentType !== null) throw invalidField('contentType', 'is given without result or resultBase64');
    return null;
  }
  const type = contentType ?? 'application/json';
  const form = bodyFormOf(type);
  if (form === 'json') return { contentType: type, body: Buffer.from(toPlainJson(result)) };
  if (form !== 'text')
    throw invalidField('contentType', 'of a result is JSON or text in UTF-8; use resultBase64');
  if (typeof result !== 'string') throw invalidField('result', 'must be a string when contentType is text');
  if (!result.isWellFormed())
    throw invalidField('result', 'has half of a surrogate pair, which cannot be written as UTF-8');
  return { contentType: type, body: Buffer.from(result) };
}

function decoded(text: string, contentType: string): TaskCompletion['result'] {
  const body = Buffer.from(text, 'base64');
  // Encoding the bytes again detects stray bits in the last character, which a check of the alphabet misses.
  if (body.toString('base64') !== text)
    throw invalidField('resultBase64', 'must be base64 in its standard, padded form');
  // Only the encoding is checked here. The codec later checks that the bytes are valid JSON.
  if (bodyFormOf(contentType) !== 'bytes' && !isUtf8(body)) {
    throw invalidField('resultBase64', 'does not hold UTF-8, as its contentType says');
  }
  return { contentType, body };
}
