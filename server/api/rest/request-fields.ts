/**
 * The zod parts that request bodies are built from. An unknown field is refused, and so is `null`, unless the field is `nullish`.
 * Lengths count UTF-16 units, unlike zod's own, so the checks are ours and `meta` tells OpenAPI about them.
 */
import { z } from 'zod';
import { isBase64 } from '../../../base/base64.ts';
import { lengthViolation, type Limit, type Violation } from '../../../channels/pull/task-limits.ts';
import type { Context } from '../../../definitions/data/values/value.ts';
import { MAX_NAMED_TYPES } from '../../../engine/core/keep-types.ts';
import { isJsonObject } from '../http/parse-request.ts';

export function object<Shape extends z.ZodRawShape>(shape: Shape): z.ZodObject<Shape, z.core.$strict> {
  const names = Object.keys(shape);
  const unknown = `is unknown; ${names.length === 0 ? 'this route takes none' : `known are ${names.join(', ')}`}`;
  return z.strictObject(shape, { error: ({ code }) => (code === 'unrecognized_keys' ? unknown : undefined) });
}

/** An optional field that the handler gets as null when it is absent. */
export function orNull<Value>(schema: z.ZodType<Value>): z.ZodType<Value | null> {
  return schema.optional().transform((value) => value ?? null);
}

/**
 * An optional field in which null counts as absent, because Go, Java and Python write null for a value that is not set.
 * Never use it for a tenant, a module, a grant, a filter or a key's expiry. There, a value that was lost would widen the request.
 */
export function nullish<Value>(schema: z.ZodType<Value>): z.ZodType<Value | null> {
  return schema.nullish().transform((value) => value ?? null);
}

/** A `nullish` field with a default. */
export function nullishOr<Value>(schema: z.ZodType<Value>, fallback: NoInfer<Value>): z.ZodType<Value> {
  return schema
    .nullish()
    .transform((value) => value ?? structuredClone(fallback))
    .meta({ default: fallback });
}

/** Reports a zod issue from a check or a transform. `field` is a path within the object that is being checked. */
export function refuse(
  context: z.core.ParsePayload,
  { reason, attributes }: Violation,
  ...field: PropertyKey[]
): never {
  context.issues.push({
    code: 'custom',
    message: reason,
    params: attributes,
    input: context.value,
    path: field,
  });
  return z.NEVER;
}

/** A zod check from a function that says why a value is refused. */
export function rule<Value>(violationOf: (value: Value) => Violation | null): z.core.CheckFn<Value> {
  return (context) => {
    const violation = violationOf(context.value);
    if (violation !== null) refuse(context, violation);
  };
}

/** A string that is not blank. */
export function text(maxLength: number): z.ZodString {
  return z
    .string()
    .check(
      rule((value) =>
        value.trim() === '' ? { reason: 'must not be blank' } : lengthViolation(value, maxLength),
      ),
    )
    .meta({ minLength: 1, maxLength });
}

/** A list of at least one entry and at most `most`. The entries are counted before any of them is parsed. */
export function list<Item>(item: z.ZodType<Item>, most: number | Limit): z.ZodType<Item[]> {
  const counted = (value: unknown, context: z.core.ParsePayload): unknown => {
    const { max: maxItems, maxKey } = typeof most === 'number' ? { max: most, maxKey: null } : most;
    if (!Array.isArray(value) || (value.length > 0 && value.length <= maxItems)) return value;
    const why = maxKey === null ? '' : `, as ${maxKey} says`;
    const reason = `has ${value.length} entries; from 1 to ${maxItems} are taken${why}`;
    const ceiling = value.length > 0 && maxKey !== null && { ceiling: maxKey };
    return refuse(context, { reason, attributes: { value: value.length, limit: maxItems, ...ceiling } });
  };
  return z.preprocess(
    counted,
    z.array(item).meta({ minItems: 1, ...(typeof most === 'number' && { maxItems: most }) }),
  );
}

/** The schema of an object of variables. It passes the object on unchanged, because zod's copy would drop a key `__proto__`. */
export const variables = z
  .custom<Context>()
  .check(({ value, issues }) => {
    if (!isJsonObject(value)) issues.push({ code: 'invalid_type', expected: 'object', input: value });
  })
  .meta({ type: 'object' });

/** Padded base64 of the standard alphabet; `Buffer.from` alone would skip anything else. */
export const base64 = z
  .string()
  .refine(isBase64, 'must be base64 in its standard, padded form')
  .meta({ contentEncoding: 'base64' });

export const reason = orNull(text(500)).describe('Why, for the history.');

export const tokenId = orNull(
  z
    .custom<number>(
      (value) => Number.isSafeInteger(value) && Number(value) >= 0,
      'must be the number of a token of GET /sutra/instances/{id}',
    )
    .meta({ type: 'integer', minimum: 0 }),
);

export const flag = z.boolean().default(false);

export const dryRun = flag.describe('Nothing is written; the answer has a `preview`.');

export function whole(maximum: number): z.ZodType<number> {
  const isValid = (value: unknown): boolean =>
    Number.isInteger(value) && Number(value) >= 1 && Number(value) <= maximum;
  return z
    .custom<number>(isValid, `must be a whole number from 1 to ${maximum}`)
    .meta({ type: 'integer', minimum: 1, maximum });
}

export const namedTypes = z
  .record(z.string(), z.enum(['date', 'time', 'date-time', 'days-time-duration', 'years-months-duration']))
  .refine(
    (types) => Object.keys(types).length <= MAX_NAMED_TYPES,
    `must have at most ${MAX_NAMED_TYPES} entries`,
  )
  .optional()
  .describe('The strings at these paths, such as `order.due` or `value.due` of a record, get these types.');

/** A switch whose `true` always holds. As with a retired setting, `false` is refused, because the opposite would happen. */
export function retiredField(reason: string): z.ZodOptional<z.ZodLiteral<true>> {
  return z
    .literal(true, `is retired, and can only be true. ${reason} Leave it out`)
    .optional()
    .meta({ deprecated: true, description: `It does nothing. ${reason}` });
}

export const keepTypes = retiredField(
  'A string in the place of a date, a time or a duration is always read as one.',
);
