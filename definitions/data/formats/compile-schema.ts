/** Compiles JSON Schemas with formats (library: ajv). The draft is the one that `$schema` names, by default 2020-12. */
import { createHash } from 'node:crypto';
import type {
  Ajv,
  AnySchema,
  AnySchemaObject,
  CodeKeywordDefinition,
  Options,
  SchemaValidateFunction,
  ValidateFunction,
} from 'ajv';
import type * as Codegen from 'ajv/dist/compile/codegen/index.js';
import type * as Compiler from 'ajv/dist/compile/index.js';
import type * as References from 'ajv/dist/vocabularies/core/ref.js';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { InvariantError } from '../../../base/invariant-error.ts';
import { onFirstUse } from '../../../base/load-package.ts';
import type { Steps } from '../../../base/steps.ts';
import { comparableText, originalOf, withNearestDoubles } from './exact-keywords.ts';

type AjvClass = new (options: Options) => Ajv;

const ajv2020 = onFirstUse<AjvClass>('ajv/dist/2020.js');
const ajv2019 = onFirstUse<AjvClass>('ajv/dist/2019.js');
const ajv07 = onFirstUse<AjvClass>('ajv/dist/ajv.js');
const metaSchema06 = onFirstUse<AnySchemaObject>('ajv/dist/refs/json-schema-draft-06.json');
const ajvFormats = onFirstUse<(ajv: Ajv) => Ajv>('ajv-formats');
// These are internals of ajv, so run `test/engine/codec` after upgrading it.
export const codegen = onFirstUse<typeof Codegen>('ajv/dist/compile/codegen/index.js');
const ajvCompiler = onFirstUse<typeof Compiler>('ajv/dist/compile/index.js');
const ajvReferences = onFirstUse<typeof References>('ajv/dist/vocabularies/core/ref.js');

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

/** With these keywords, ajv must have compiled the target of a reference before the reference. */
const NEEDS_ONE_STEP =
  /"(?:unevaluated\w+|\$dynamic\w+|\$recursive\w+)":|"\$ref":"https?:\/\/json-schema\.org/;
/** Every object inherits properties such as `constructor`. Checking for own properties is slower, so it is done only for these. */
const INHERITED_NAME = new RegExp(`"(?:${Object.getOwnPropertyNames(Object.prototype).join('|')})"`);

/** Holds the compiled targets of references, for schemas that share objects and are compiled with the same `adapt`. */
export type CompiledDefinitions = Map<unknown, Compiler.SchemaEnv>;

/** Returns the part of the schema's `$schema` that names a draft, if there is one. */
export function draftOf(schema: unknown): string | undefined {
  return DRAFT_ADDRESS.exec(String((schema as AnySchemaObject | null)?.$schema))?.[1];
}

export function draftProblem(draft: string | undefined): string | null {
  if (draft === undefined || drafts.has(draft)) return null;
  return `$schema names ${draft}; the supported drafts are 2020-12, 2019-09, draft-07 and draft-06`;
}

/** ajv knows each draft by only one of its addresses, so the draft's own compiler gets the schema without one. */
function withoutDraft(schema: unknown): AnySchema {
  if (draftOf(schema) === undefined) return withNearestDoubles(originalOf(schema)) as AnySchema;
  const { $schema: _, ...rest } = originalOf(schema) as AnySchemaObject;
  return withNearestDoubles(rest) as AnySchema;
}

function ajvFor(schema: unknown, options: Options): Ajv {
  const create = drafts.get(draftOf(schema) ?? 'draft/2020-12');
  if (create === undefined) throw new InvariantError('a schema of an unknown draft is compiled');
  // Without optimising, ajv compiles three times as fast.
  return extended(create({ strict: false, logger: false, code: { optimize: false }, ...options }));
}

function checkerOf(schema: unknown): Ajv {
  return getOrAdd(checkers, draftOf(schema) ?? 'draft/2020-12', () => ajvFor(schema, {}));
}

/** Tells whether the validator of the schema's draft has a rule for the keyword. It ignores all others. */
export function appliesKeyword(schema: unknown, keyword: string): boolean {
  return Object.hasOwn(checkerOf(schema).RULES.all, keyword);
}

/**
 * Returns the steps that compile one schema. Each has its own compiler, so the `$id` of one means nothing in another.
 * @param adapt changes the meaning of keywords for this schema
 * @throws Error when ajv cannot be loaded. The steps throw only for errors in the schema.
 */
export function schemaSteps(
  schema: unknown,
  adapt?: (ajv: Ajv) => void,
  known: CompiledDefinitions = new Map(),
): Steps<ValidateFunction> {
  const text = JSON.stringify(schema);
  const ajv = ajvFor(schema, { validateSchema: false, ownProperties: INHERITED_NAME.test(text) });
  if (text.includes('"__proto__"')) checkProtoProperty(ajv);
  if (text.includes('"patternProperties"')) prepareEvaluatedFields(ajv);
  adapt?.(ajv);
  const pending: CompiledDefinitions = new Map();
  if (!NEEDS_ONE_STEP.test(text)) deferReferences(ajv, known, pending);
  return compileInSteps(ajv, withoutDraft(schema), known, pending);
}

/** ajv skips the name `__proto__` in `properties`. In our values it is a key like any other. */
function checkProtoProperty(ajv: Ajv): void {
  const definition = ajv.getKeyword('properties') as CodeKeywordDefinition;
  const { code } = definition;
  definition.code = (context) => {
    code(context);
    const { gen, data, keyword } = context;
    if (!Object.hasOwn(context.schema as object, '__proto__')) return;
    const valid = gen.var('valid', true);
    gen.if(codegen()._`Object.hasOwn(${data}, '__proto__')`, () =>
      context.subschema({ keyword, schemaProp: '__proto__', dataProp: '__proto__' }, valid),
    );
    context.ok(valid);
  };
}

/** ajv throws when `patternProperties` records an evaluated field, if only a branch that was not taken would have made the record. */
function prepareEvaluatedFields(ajv: Ajv): void {
  const definition = ajv.getKeyword('patternProperties') as CodeKeywordDefinition;
  const { code } = definition;
  definition.code = (context) => {
    const { props } = context.it;
    if (props instanceof codegen().Name) context.gen.assign(props, codegen()._`${props} || {}`);
    code(context);
  };
}

/** Makes ajv add the target of a reference to `pending` instead of compiling it at once. All of HL7 FHIR would take seconds. */
function deferReferences(ajv: Ajv, known: CompiledDefinitions, pending: CompiledDefinitions): void {
  const [{ resolveSchema }, { callRef, getValidate }] = [ajvCompiler(), ajvReferences()];
  const definition = ajv.getKeyword('$ref') as CodeKeywordDefinition;
  const { code } = definition;
  ajv.opts.unevaluated = false;
  definition.code = (context) => {
    const { baseId, schemaEnv } = context.it;
    const reference = String(context.schema);
    const found = reference.startsWith('#/')
      ? resolveSchema.call(ajv, schemaEnv.root, ajv.opts.uriResolver.resolve(baseId, reference))
      : undefined;
    if (typeof found?.schema !== 'object' || found.$async === true) return code(context);
    const target = known.get(found.schema) ?? getOrAdd(pending, found.schema, () => found);
    return callRef(context, getValidate(context, target));
  };
}

function* compileInSteps(
  ajv: Ajv,
  schema: AnySchema,
  known: CompiledDefinitions,
  pending: CompiledDefinitions,
): Steps<ValidateFunction> {
  const validate = ajv.compile(schema);
  warmUp(validate);
  // The iterator also visits the targets that are added during the loop.
  for (const target of pending.values()) {
    yield;
    warmUp(ajvCompiler().compileSchema.call(ajv, target).validate);
  }
  for (const [key, target] of pending) known.set(key, target);
  return validate;
}

/** V8 compiles a function at its first call. This call ends at once, because the second argument cannot be destructured. */
function warmUp(validate: unknown): void {
  try {
    (validate as (data: null, context: null) => void)(null, null);
  } catch {
    // The function is compiled by now.
  }
}

export function isUnicodePattern(pattern: string): boolean {
  try {
    return new RegExp(pattern, 'u').unicode;
  } catch {
    return false;
  }
}

/** Accepts patterns with escapes such as `\_` and `\-`, which many published schemas have and JavaScript's flag `u` forbids. */
export function allowAnyEscapes(ajv: Ajv): void {
  const create = (pattern: string): RegExp =>
    // Without the flag, a Unicode property or code point would silently stand for its letters, and so would other dialects' anchors.
    new RegExp(pattern, isUnicodePattern(pattern) || /\\[pPu]\{|\\[AZzhQ]/.test(pattern) ? 'u' : '');
  ajv.opts.code.regExp = Object.assign(create, { code: 'new RegExp' });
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
export function* schemaError(
  schema: unknown,
  adapt?: (ajv: Ajv) => void,
  known?: CompiledDefinitions,
): Steps<string | null> {
  if (
    typeof schema !== 'boolean' &&
    (typeof schema !== 'object' || schema === null || Array.isArray(schema))
  ) {
    return 'it must be an object or a boolean';
  }
  // An asynchronous validator returns a promise, which would pass for "valid".
  if (typeof schema === 'object' && Object.hasOwn(schema, '$async')) return '$async is not supported';
  const draft = draftOf(schema);
  if (draftProblem(draft) !== null) return draftProblem(draft);
  const checker = checkerOf(schema);
  const steps = schemaSteps(schema, adapt, known);
  try {
    if (checker.validateSchema(withoutDraft(schema)) !== true)
      throw new Error(`schema is invalid: ${checker.errorsText()}`);
    yield;
    yield* steps;
    return null;
  } catch (error) {
    return error instanceof Error
      ? (error.message.split('\n')[0] ?? '').slice(0, 300)
      : 'it cannot be compiled';
  }
}
