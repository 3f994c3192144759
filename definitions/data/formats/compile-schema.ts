/** Compiles JSON Schemas with formats (library: ajv). The draft is the one that `$schema` names, by default 2020-12. */
import { createHash } from 'node:crypto';
import type { Ajv, AnySchema, AnySchemaObject, Options, SchemaValidateFunction, ValidateFunction } from 'ajv';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { onFirstUse } from '../../../base/load-package.ts';
import { comparableText, originalOf, withNearestDoubles } from './exact-keywords.ts';

type AjvClass = new (options: Options) => Ajv;

const ajv2020 = onFirstUse<AjvClass>('ajv/dist/2020.js');
const ajv2019 = onFirstUse<AjvClass>('ajv/dist/2019.js');
const ajv07 = onFirstUse<AjvClass>('ajv/dist/ajv.js');
const metaSchema06 = onFirstUse<AnySchemaObject>('ajv/dist/refs/json-schema-draft-06.json');
const ajvFormats = onFirstUse<(ajv: Ajv) => Ajv>('ajv-formats');

/** The key is the part of the `$schema` address that names the draft. */
const drafts: ReadonlyMap<string, (options: Options) => Ajv> = new Map([
  ['draft/2020-12', (options) => new (ajv2020())(options)],
  ['draft/2019-09', (options) => new (ajv2019())(options)],
  ['draft-07', (options) => new (ajv07())(options)],
  [
    'draft-06',
    (options: Options) =>
      new (ajv07())({ defaultMeta: metaSchema06().$id ?? '', ...options }).addMetaSchema(metaSchema06()),
  ],
]);

/** Each draft has one shared validator for schemas, because a meta-schema takes 30 ms to compile. */
const checkers = new Map<unknown, Ajv>();

/** People write these addresses with either scheme, and with or without the `#`. */
const DRAFT_ADDRESS = /^https?:\/\/json-schema\.org\/(draft[-/][\d-]+)\/schema#?$/;

/**
 * Prepares the compilation of one schema. Each has its own compiler, so the `$id` of one means nothing in another.
 * @param adapt changes the meaning of keywords for this schema
 * @throws Error when ajv cannot be loaded. The returned function throws only for errors in the schema.
 */
export function schemaCompiler(schema: unknown, adapt?: (ajv: Ajv) => void): () => ValidateFunction {
  const { $schema: address, ...rest } = (
    typeof schema === 'object' ? originalOf(schema) : {}
  ) as AnySchemaObject;
  const draft = DRAFT_ADDRESS.exec(String(address))?.[1];
  const create = drafts.get(draft ?? 'draft/2020-12');
  if (create === undefined) {
    return () => {
      throw new Error(
        `$schema names ${draft ?? ''}; the supported drafts are 2020-12, 2019-09, draft-07 and draft-06`,
      );
    };
  }
  const checker = getOrAdd(checkers, create, () => extended(create({ strict: false, logger: false })));
  const compiler = extended(create({ strict: false, logger: false, validateSchema: false }));
  adapt?.(compiler);
  const ofDraft = withNearestDoubles(draft === undefined ? originalOf(schema) : rest) as AnySchema;
  return () => {
    if (checker.validateSchema(ofDraft) !== true)
      throw new Error(`schema is invalid: ${checker.errorsText()}`);
    return compiler.compile(ofDraft);
  };
}

function extended(ajv: Ajv): Ajv {
  return ajvFormats()(ajv)
    .removeKeyword('uniqueItems')
    .addKeyword({ keyword: 'uniqueItems', type: 'array', schemaType: 'boolean', validate: uniqueItems });
}

/** Checks `uniqueItems` in linear time. The keyword of ajv compares every pair of objects. */
const uniqueItems: SchemaValidateFunction = (isWanted: boolean, items: readonly unknown[]) => {
  const indexOf = new Map<string, number>();
  for (const [index, item] of isWanted ? originalOf(items).entries() : []) {
    const text = comparableText(item);
    // V8 hashes only the length of a string of over 16,383 characters.
    const key = text.length > 10_000 ? createHash('sha256').update(text).digest('hex') : text;
    const earlier = indexOf.get(key);
    if (earlier !== undefined) {
      const message = `must NOT have duplicate items (items ## ${earlier} and ${index} are identical)`;
      uniqueItems.errors = [{ keyword: 'uniqueItems', message, params: { i: index, j: earlier } }];
      return false;
    }
    indexOf.set(key, index);
  }
  return true;
};

/** A replacer for `JSON.stringify` that gives equal values the same text. */
export function withSortedKeys(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1)));
}

/** Says why the schema cannot be used, or returns null if it can. */
export function schemaError(schema: unknown): string | null {
  if (
    typeof schema !== 'boolean' &&
    (typeof schema !== 'object' || schema === null || Array.isArray(schema))
  ) {
    return 'it must be an object or a boolean';
  }
  // An asynchronous validator returns a promise, which would pass for "valid".
  if (typeof schema === 'object' && Object.hasOwn(schema, '$async')) return '$async is not supported';
  const compile = schemaCompiler(schema);
  try {
    compile();
    return null;
  } catch (error) {
    return error instanceof Error
      ? (error.message.split('\n')[0] ?? '').slice(0, 300)
      : 'it cannot be compiled';
  }
}
