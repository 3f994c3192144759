/**
 * Finds values in the fields that a schema marks `x-secret` or `writeOnly`.
 *
 * The schema is reduced to its structure: every assertion is dropped, and a marked field may only be null. A value then
 * satisfies the reduced schema exactly if it holds no secret, whether or not it satisfies the original. ajv follows the
 * references, so they mean what they mean in validation.
 *
 * All alternatives of `anyOf`, `oneOf` and `if` count, whichever one the value matches. A field that is secret in one
 * alternative is therefore secret in all.
 */
import type { Ajv, ValidateFunction } from 'ajv';
import { SCHEMA_MAPS } from '../../base/schema-references.ts';
import type { Steps } from '../../base/steps.ts';
import { allowAnyEscapes, schemaSteps } from '../data/formats/compile-schema.ts';

type Entries = Readonly<Record<string, unknown>>;

/** Keywords whose value is an object or a list, but holds no schema of a field. */
const DROPPED = new Set([
  'type',
  'enum',
  'const',
  'default',
  'examples',
  'required',
  'dependentRequired',
  'propertyNames',
]);

const SCHEMAS = new Set(['additionalProperties', 'additionalItems', 'items', 'then', 'else']);

export interface SecretSearch {
  readonly schema: unknown;
  /** Returns true if the value holds no secret. */
  readonly isClean: ValidateFunction;
}

/** Returns null if the schema marks no field as secret. */
export function* compileSecretSearch(original: unknown): Steps<SecretSearch | null> {
  if (!/"(?:x-secret|writeOnly)":true/.test(JSON.stringify(original))) return null;
  const schema = reduced(original);
  return { schema, isClean: yield* schemaSteps(schema, applyAllAlternatives) };
}

function reduced(schema: unknown): unknown {
  if (Array.isArray(schema)) return schema.map(reduced);
  if (!isEntries(schema)) return true;
  const kept = Object.entries(schema).flatMap(([key, value]): [string, unknown][] => {
    if (SCHEMA_MAPS.test(key) && isEntries(value)) return [[key, reducedEach(value)]];
    if (typeof value === 'object' && value !== null) return DROPPED.has(key) ? [] : [[key, reduced(value)]];
    // A `$ref` may point at a schema that is `false`.
    if (typeof value === 'boolean' && SCHEMAS.has(key)) return [[key, true]];
    return key.startsWith('$') ? [[key, value]] : [];
  });
  if (schema['x-secret'] === true || schema['writeOnly'] === true) kept.push(['type', 'null']);
  return Object.fromEntries(kept);
}

/** Reduces each schema of a map. An entry that is a list only names required properties (`dependencies` of draft 7). */
function reducedEach(schemas: Entries): Entries {
  return Object.fromEntries(
    Object.entries(schemas).map(([name, schema]) => [name, Array.isArray(schema) ? true : reduced(schema)]),
  );
}

function isEntries(value: unknown): value is Entries {
  return typeof value === 'object' && value !== null;
}

/** The keywords stay where they are, because a `$ref` may point into them. */
function applyAllAlternatives(ajv: Ajv): void {
  const redefine = (keyword: string, macro: (schema: unknown) => object): void => {
    ajv.removeKeyword(keyword).addKeyword({ keyword, macro });
  };
  for (const keyword of ['anyOf', 'oneOf']) redefine(keyword, (allOf) => ({ allOf }));
  for (const keyword of ['if', 'then', 'else']) redefine(keyword, (schema) => ({ allOf: [schema] }));
  redefine('contains', (items) => ({ items }));
  ajv.removeKeyword('not');
  allowAnyEscapes(ajv);
}
