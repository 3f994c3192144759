/**
 * Chooses the error that a refusal names. Under `oneOf` and `anyOf`, ajv lists an error for every alternative, and all but one of
 * them are about something that the sender never meant.
 */
import type { Ajv, CodeKeywordDefinition, ErrorObject } from 'ajv';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { isContext, type Context, type Value } from '../values/value.ts';
import { codegen } from './compile-schema.ts';
import { Shape } from './shape.ts';

export interface SchemaViolation {
  /** The path is a JSON Pointer into the payload. */
  readonly path: string;
  readonly keyword: string;
  readonly message: string;
  /** The object at the path lacks this property, or must not have it. */
  readonly property?: string;
}

interface ErrorParams {
  readonly alternatives?: readonly unknown[];
  /** The errors of the alternatives come before this one. For each alternative, this is their number up to its last. */
  readonly ends?: readonly number[];
  readonly missingProperty?: string;
  readonly additionalProperty?: string;
  readonly unevaluatedProperty?: string;
}

/** Makes the error of a `oneOf` or `anyOf` say which errors belong to which alternative. */
export function recordAlternatives(ajv: Ajv): void {
  const { _ } = codegen();
  for (const keyword of ['oneOf', 'anyOf']) {
    const definition = ajv.getKeyword(keyword) as CodeKeywordDefinition;
    const { code } = definition;
    definition.error = {
      message: definition.error?.message ?? '',
      params: ({ params, schemaValue }) => _`{alternatives: ${schemaValue}, ends: ${params['ends']}}`,
    };
    definition.code = (context) => {
      const ends = context.gen.const('ends', _`[]`);
      const [subschema, error] = [context.subschema.bind(context), context.error.bind(context)];
      context.error = (isAppended) => error(isAppended, { ends });
      context.subschema = (place, valid) => {
        const result = subschema(place, valid);
        context.gen.code(_`${ends}.push(errors - ${context.errsCount})`);
        return result;
      };
      code(context);
    };
  }
}

/** The shapes of each list of alternatives are kept, because finding them takes much longer than a check. */
const shapes = new WeakMap<object, readonly Shape[]>();

/** @param errors those of a validator that was compiled with `recordAlternatives` */
export function violationOf(
  errors: readonly ErrorObject[],
  schema: unknown,
  payload: Value,
): SchemaViolation {
  const union = errors.findLast(({ params }, index) => (params as ErrorParams).ends?.at(-1) === index);
  if (union === undefined) return plainViolation(errors[0]);
  const { alternatives = [], ends = [] } = union.params as ErrorParams;
  const lists = ends.map((end, index) => errors.slice(ends[index - 1] ?? 0, end));
  const { instancePath: path, keyword } = union;
  if (lists.length < alternatives.length || lists.some(({ length }) => length === 0))
    return { path, keyword, message: 'must match exactly one schema in oneOf, but matches several' };
  const causes = lists.map((list) => violationOf(list, schema, payload));
  const all = getOrAdd(shapes, alternatives, () => alternatives.map((each) => new Shape(schema, [each])));
  const candidates = causes
    .map((cause, index) => ({ cause, shape: all[index] ?? Shape.any }))
    .filter(({ cause }) => cause.keyword !== 'type' || cause.path !== path);
  if (candidates.length > 0) return closest(candidates, valueAt(payload, path), path);
  const types = new Set(causes.map(({ message }) => message.replace('must be ', '')));
  return { path, keyword: 'type', message: `must be ${[...types].join(' or ')}` };
}

interface Candidate {
  readonly cause: SchemaViolation;
  readonly shape: Shape;
}

/**
 * Finds the alternative that was meant. A matching tag, such as `type: card`, decides, and weighs more the more alternatives it rules
 * out. Next come the number of declared properties that the object has, the deeper error, and the smaller schema.
 */
function closest(candidates: readonly Candidate[], data: Value, path: string): SchemaViolation {
  const object = isContext(data) ? data : {};
  const present = ({ names }: Shape): string[] => names.filter((name) => Object.hasOwn(object, name));
  const refusals = new Map<string, number>();
  for (const { shape } of candidates)
    for (const name of present(shape))
      if (shape.property(name).lists(object[name]) === false)
        refusals.set(name, (refusals.get(name) ?? 0) + 1);
  const [unknownTag] = [...refusals].find(([, count]) => count > 1 && count === candidates.length) ?? [];
  if (unknownTag !== undefined) {
    const step = unknownTag.replaceAll('~', '~0').replaceAll('/', '~1');
    return {
      path: `${path}/${step}`,
      keyword: 'enum',
      message: 'must be equal to one of the allowed values',
    };
  }
  const ranked = candidates.map(({ cause, shape }) => {
    const names = present(shape);
    const tags = names.filter((name) => shape.property(name).lists(object[name]) === true);
    const weight = tags.reduce((sum, name) => sum + (refusals.get(name) ?? 0), 0);
    return {
      cause,
      weight,
      known: names.length,
      depth: cause.path.split('/').length,
      size: shape.names.length,
    };
  });
  ranked.sort((a, b) => b.weight - a.weight || b.known - a.known || b.depth - a.depth || a.size - b.size);
  return ranked[0]?.cause ?? plainViolation(undefined);
}

function plainViolation(error: ErrorObject | undefined): SchemaViolation {
  const {
    instancePath: path = '',
    keyword = '',
    message = 'is invalid',
    params = {},
    propertyName,
  } = error ?? {};
  const { missingProperty, additionalProperty, unevaluatedProperty } = params as ErrorParams;
  if (missingProperty !== undefined) return { path, keyword, message, property: missingProperty };
  const property = additionalProperty ?? unevaluatedProperty ?? propertyName;
  if (property === undefined)
    return { path, keyword, message: keyword === 'false schema' ? 'is not allowed' : message };
  const name = quoteText(property);
  return {
    path,
    keyword,
    message: property === propertyName ? `the name ${name} ${message}` : `${message}: ${name}`,
    property,
  };
}

function valueAt(payload: Value, path: string): Value {
  const steps = path.split('/').slice(1);
  return steps.reduce(
    (value, step) => (value as Context | null)?.[step.replaceAll('~1', '/').replaceAll('~0', '~')] ?? null,
    payload,
  );
}
