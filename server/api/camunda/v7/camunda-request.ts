/**
 * Parses the requests of Camunda 7 clients strictly.
 *
 * Q1 `null`, an empty list and an empty map count as absent, because generated clients send them for unset fields.
 * Q2 An unknown field is refused by name, because ignoring a filter would give a wrong result. It is accepted only if it is unset
 *    or `false`, the default of all of Camunda's flags.
 * Q3 As in Camunda's JSON reader, a number or boolean is accepted as a string, and a string of digits as a number.
 */
import { z } from 'zod';
import { EngineError } from '../../../../base/engine-error.ts';
import { toUtf8 } from '../../../../base/http/charset.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import { numberLiteral } from '../../../../definitions/data/values/number-literal.ts';
import { isFeelNumber } from '../../../../definitions/data/values/number.ts';
import { mendText, parseRequestJson } from '../../http/json-body.ts';
import { isJsonObject } from '../../http/parse-request.ts';
import type { BodyReader } from '../../http/route.ts';
import { bodyOf, isUnset, withFieldNames } from '../shared/camunda-route.ts';

export function requestInvalid(field: string, reason: string, more: object = {}): EngineError {
  return new EngineError('SUTRA.COMPAT.REQUEST_INVALID', `${field} ${reason}`, {
    attributes: { field: field.slice(0, 100), ...more },
  });
}

/** Returns null for an empty body, and for the JSON text `null`. @throws EngineError SUTRA.COMPAT.MEDIA_TYPE, SUTRA.COMPAT.REQUEST_INVALID */
async function decodeJson(bytes: Buffer, contentType = '', isFailureReport = false): Promise<unknown> {
  if (bytes.length === 0) return null;
  if (!/^\s*application\/(?:json|[^;/\s]+\+json)\s*(?:;|$)/i.test(contentType)) {
    throw new EngineError(
      'SUTRA.COMPAT.MEDIA_TYPE',
      `the body is ${quoteText(contentType.slice(0, 100))}; send application/json`,
    );
  }
  const read = toUtf8(bytes, contentType);
  if (!read.ok) throw new EngineError('SUTRA.COMPAT.MEDIA_TYPE', `the body ${read.reason}`);
  const parsed = await parseRequestJson(isFailureReport ? mendText(read.bytes) : read.bytes);
  if (!parsed.ok) throw requestInvalid('the body', `cannot be taken as JSON: ${parsed.message}`);
  return parsed.value;
}

/** Any JSON value; null when the body is empty. */
export const anyJson = bodyOf(decodeJson, z.unknown());

/** Creates a reader for an optional JSON body. An empty body counts as an object without fields. */
export function bodyFields(known: readonly string[]): BodyReader<CamundaFields> {
  const schema = z.unknown().transform((value) => new CamundaFields(value ?? {}, known));
  return withFieldNames(known, bodyOf(decodeJson, schema));
}

/** @param isFailureReport characters that cannot be stored are replaced, not refused */
export function requiredFields(known: readonly string[], isFailureReport = false): BodyReader<CamundaFields> {
  const read = (value: unknown): CamundaFields => {
    if (value === null) throw requestInvalid('the body', 'is missing: send a JSON object');
    return new CamundaFields(value, known);
  };
  const decode = (bytes: Buffer, contentType?: string): unknown =>
    decodeJson(bytes, contentType, isFailureReport);
  return withFieldNames(known, bodyOf(decode, z.unknown().transform(read)));
}

export function queryFields(known: readonly string[]): z.ZodType<CamundaFields> {
  const schema = z.custom<object>().transform((values) => {
    const repeated = Object.entries(values).find(([, value]) => Array.isArray(value));
    if (repeated !== undefined) throw requestInvalid(repeated[0], 'is given more than once');
    return new CamundaFields(values, known);
  });
  return withFieldNames(known, schema);
}

const UNSTORABLE = 'holds a NUL character or half of a surrogate pair';

/** Whether PostgreSQL accepts the string, as a stored value or as a query parameter. */
export function isStorable(text: string): boolean {
  return !text.includes('\u0000') && text.isWellFormed();
}

export function isDefault(value: unknown): boolean {
  return isUnset(value) || value === false || value === 'false';
}

function scalarAsText(value: unknown): unknown {
  if (isFeelNumber(value)) return numberLiteral(value);
  return typeof value === 'boolean' ? String(value) : value;
}

/** The fields of a JSON object, or the parameters of a query, by one set of rules. */
export class CamundaFields {
  readonly #fields: ReadonlyMap<string, unknown>;
  readonly #place: string;

  /** @param place the prefix of field names in error messages, such as `modifications.`; empty for the body itself */
  constructor(value: unknown, known: readonly string[], place = '') {
    if (!isJsonObject(value))
      throw requestInvalid(place === '' ? 'the body' : place, 'must be a JSON object');
    this.#fields = new Map(Object.entries(value));
    this.#place = place;
    this.#refuseUnknown(known);
  }

  has(name: string): boolean {
    return !isUnset(this.raw(name));
  }

  raw(name: string): unknown {
    return this.#fields.get(name) ?? null;
  }

  /** Reads a string of any length and content. An absent field gives null. */
  anyText(name: string): string | null {
    const value = scalarAsText(this.raw(name));
    if (value === null || typeof value === 'string') return value;
    throw this.refuse(name, 'must be a string');
  }

  /** An absent field gives null. An empty string is refused, because no caller means it. */
  text(name: string, maxLength = 4_000): string | null {
    const value = this.anyText(name);
    if (value === null) return null;
    if (value === '') throw this.refuse(name, 'is empty');
    if (value.length > maxLength) throw this.refuse(name, `has more than ${String(maxLength)} characters`);
    if (!isStorable(value)) throw this.refuse(name, UNSTORABLE);
    return value;
  }

  /** Reads a boolean of a body, or its spelling in a query. */
  flag(name: string): boolean | null {
    const value = this.raw(name);
    if (value === null) return null;
    if (value === true || value === 'true' || value === 1) return true;
    if (value === false || value === 'false' || value === 0) return false;
    throw this.refuse(name, 'must be true or false');
  }

  /** An absent field gives null. */
  anyInteger(name: string): number | null {
    const value = this.raw(name);
    if (value === null) return null;
    const number = typeof value === 'string' && /^-?\d{1,15}$/.test(value) ? Number(value) : value;
    if (typeof number !== 'number' || !Number.isSafeInteger(number))
      throw this.refuse(name, 'must be a whole number');
    return number;
  }

  integer(name: string, { min, max }: { readonly min: number; readonly max: number }): number | null {
    const number = this.anyInteger(name);
    if (number !== null && (number < min || number > max)) {
      throw this.refuse(name, `is ${String(number)}; from ${String(min)} to ${String(max)} is taken`);
    }
    return number;
  }

  /** Reads an array of strings in a body, or a comma-separated list in a query. An absent field or an empty array gives null. */
  texts(name: string): readonly string[] | null {
    const value = this.raw(name);
    if (value === null || (Array.isArray(value) && value.length === 0)) return null;
    const given: unknown = typeof value === 'string' ? value.split(',') : value;
    const list = Array.isArray(given) ? given.map(scalarAsText) : null;
    if (list === null || !list.every((item): item is string => typeof item === 'string')) {
      throw this.refuse(name, 'must be a list of strings');
    }
    if (!list.every(isStorable)) throw this.refuse(name, UNSTORABLE);
    return list;
  }

  /** Creates the error for an invalid field. @param more further attributes of the error */
  refuse(name: string, reason: string, more?: object): EngineError {
    return requestInvalid(`${this.#place}${name}`, reason, more);
  }

  #refuseUnknown(known: readonly string[]): void {
    for (const [name, value] of this.#fields) {
      if (known.includes(name) || isDefault(value)) continue;
      throw requestInvalid(
        `${this.#place}${quoteText(name.slice(0, 100))}`,
        `is not supported here; these are: ${known.join(', ')}`,
      );
    }
  }
}
