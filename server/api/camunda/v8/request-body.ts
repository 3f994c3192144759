/**
 * Strict parsing of the JSON bodies of the Camunda 8 API.
 *
 * B1 An unknown field is refused, unless it is unset or false, as generated clients send their defaults. In a filter, false
 *    asks for something. Null in an optional field means that it is absent.
 * B2 A 64-bit number may be a string of digits, which is how clients send it when their validation is on.
 * B3 An invalid value is refused. It is never replaced by a default or lowered to a limit.
 */
import { z } from 'zod';
import { EngineError } from '../../../../base/engine-error.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import type { Context } from '../../../../definitions/data/values/value.ts';
import { mendText, parseRequestJson } from '../../http/json-body.ts';
import { bodyFormOf } from '../../http/media-type.ts';
import { isJsonObject } from '../../http/parse-request.ts';
import type { BodyReader } from '../../http/route.ts';
import { bodyOf, isUnset, withFieldNames } from '../shared/camunda-route.ts';

/** The longest string field, far above any real type, name or key. Variables are limited only by the size of the body. */
const MAX_TEXT = 4_000;

export function invalidRequest(field: string, message: string, more: object = {}): EngineError {
  return new EngineError('SUTRA.COMPAT.REQUEST_INVALID', message, { attributes: { field, ...more } });
}

/** Returns undefined for an empty body. @throws SUTRA.COMPAT.MEDIA_TYPE, SUTRA.COMPAT.REQUEST_INVALID */
async function decodeJson(bytes: Uint8Array, contentType: string | undefined): Promise<unknown> {
  if (bytes.byteLength === 0) return undefined;
  if (contentType === undefined || bodyFormOf(contentType) !== 'json') {
    const given = contentType === undefined ? 'no content type' : quoteText(contentType);
    throw new EngineError(
      'SUTRA.COMPAT.MEDIA_TYPE',
      `The body comes with ${given}; send application/json in UTF-8.`,
    );
  }
  const parsed = await parseRequestJson(bytes);
  if (!parsed.ok) throw invalidRequest('body', `The body cannot be taken as JSON: ${parsed.message}.`);
  return parsed.value;
}

/** Creates a reader for a required JSON object. @param known the allowed fields */
export function requiredBody(known: readonly string[]): BodyReader<RequestBody> {
  const read = (value: unknown): RequestBody => {
    if (value === undefined) throw invalidRequest('body', 'This request needs a JSON object as its body.');
    return new RequestBody(value, known);
  };
  return withFieldNames(known, bodyOf(decodeJson, z.unknown().transform(read)));
}

/** An empty body has no fields. @param isFailureReport characters that cannot be stored are replaced, not refused */
export function optionalBody(known: readonly string[], isFailureReport = false): BodyReader<RequestBody> {
  const reader = bodyOf(
    (bytes, contentType) => decodeJson(isFailureReport ? mendText(bytes) : bytes, contentType),
    z.unknown().transform((value) => new RequestBody(value ?? {}, known)),
  );
  return withFieldNames(known, reader);
}

export class RequestBody {
  readonly #fields: Readonly<Record<string, unknown>>;
  readonly #at: string;

  constructor(value: unknown, known: readonly string[], at = '') {
    if (!isJsonObject(value))
      throw invalidRequest(at === '' ? 'body' : at, `${at || 'The body'} must be a JSON object.`);
    this.#fields = value;
    this.#at = at;
    for (const [name, given] of Object.entries(value)) {
      if (known.includes(name) || isUnset(given) || (given === false && !at.startsWith('filter'))) continue;
      throw invalidRequest(
        this.#name(name.slice(0, 100)),
        `Request property [${this.#name(name.slice(0, 100))}] is unknown; known are ${known.join(', ')}.`,
      );
    }
  }

  /** Returns null for a field that is absent. */
  raw(name: string): unknown {
    return (Object.hasOwn(this.#fields, name) ? this.#fields[name] : null) ?? null;
  }

  has(name: string): boolean {
    return this.raw(name) !== null;
  }

  optionalText(name: string): string | null {
    const value = this.optionalLongText(name);
    if (value !== null && value.length > MAX_TEXT) {
      throw this.refusal(name, `has ${value.length} characters; at most ${MAX_TEXT} are taken`);
    }
    return value;
  }

  /** Reads a required string, and refuses a blank one. */
  text(name: string): string {
    const value = this.optionalText(name);
    if (value === null || value.trim() === '') throw this.refusal(name, 'is required and must not be blank');
    return value;
  }

  /** Reads a string of any length, such as an error message, which is truncated when it is stored. */
  optionalLongText(name: string): string | null {
    const value = this.raw(name);
    if (value === null || typeof value === 'string') return value;
    throw this.refusal(name, 'must be a string');
  }

  optionalTexts(name: string, maxCount: number): readonly string[] | null {
    const value = this.raw(name);
    if (value === null) return null;
    if (!Array.isArray(value)) throw this.refusal(name, 'must be an array of strings');
    if (value.length > maxCount) {
      throw this.refusal(name, `has ${value.length} entries; at most ${maxCount} are taken`);
    }
    return value.map((entry: unknown) => {
      if (typeof entry !== 'string') throw this.refusal(name, 'must be an array of strings');
      return entry;
    });
  }

  optionalBoolean(name: string): boolean | null {
    const value = this.raw(name);
    if (value === null || typeof value === 'boolean') return value;
    throw this.refusal(name, 'must be true or false');
  }

  /** Reads a safe integer, given as a number or a string of digits. Returns null if the field is absent. */
  optionalInteger(name: string): number | null {
    const value = this.raw(name);
    if (value === null) return null;
    const number = typeof value === 'string' && /^-?\d{1,16}$/.test(value) ? Number(value) : value;
    if (typeof number !== 'number' || !Number.isSafeInteger(number)) {
      throw this.refusal(name, 'must be a whole number');
    }
    return number;
  }

  /** Reads a positive number with which the caller labels its operation. Returns null if the field is absent. */
  optionalReference(name: string): number | null {
    const value = this.optionalInteger(name);
    if (value === null || value > 0) return value;
    throw this.refusal(name, `is ${value}, but must be greater than 0`);
  }

  /** Words the reason that the history gives for a command, with the caller's `operationReference`. */
  reason(action: string): string {
    const reference = this.optionalReference('operationReference');
    return `${action} over /v2${reference === null ? '' : `, operationReference ${reference}`}`;
  }

  integer(name: string): number {
    const value = this.optionalInteger(name);
    if (value === null) throw this.refusal(name, 'is required');
    return value;
  }

  /** Reads an object of variables, which is empty if absent. The cast is safe, as the exact JSON reader returns only plain values. */
  variables(name = 'variables'): Context {
    const value = this.raw(name);
    if (value === null) return {};
    if (!isJsonObject(value)) throw this.refusal(name, 'must be a JSON object');
    return value as Context;
  }

  /** Reads a nested object that may have only the fields in `known`. */
  object(name: string, known: readonly string[]): RequestBody {
    return new RequestBody(this.raw(name), known, this.#name(name));
  }

  /** Throws unless the field is absent, null, an empty list or an empty object. */
  refuseUnlessEmpty(name: string, why: string): void {
    if (!isUnset(this.raw(name))) throw this.refusal(name, why);
  }

  refusal(name: string, why: string, attributes?: object): EngineError {
    return invalidRequest(this.#name(name), `${this.#name(name)} ${why}.`, attributes);
  }

  #name(name: string): string {
    return this.#at === '' ? name : `${this.#at}.${name}`;
  }
}
