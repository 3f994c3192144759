/** Parses part of a request with a zod schema, and reports zod's first issue as a field and a reason. */
import type { ZodType, z } from 'zod';
import type { EngineError } from '../../../base/engine-error.ts';

export interface FieldError {
  /** The path of the invalid field, such as `moves[0].from`. It is empty if the whole value is invalid. */
  readonly field: string;
  /** Follows the field's name in the message. It repeats no string of the request, which may be a secret. */
  readonly reason: string;
  readonly isUnknown?: true;
  /** The `params` of a custom issue, such as a value and its limit. */
  readonly attributes?: Readonly<Record<string, unknown>> | undefined;
}

type Issue = z.core.$ZodIssue;
type Path = readonly PropertyKey[];

/** Parses the input with the schema. If it is invalid, this throws the error that `refuse` creates. */
export function parseWith<Value>(
  schema: ZodType<Value>,
  input: unknown,
  refuse: (error: FieldError) => EngineError,
): Value {
  const parsed = schema.safeParse(input);
  if (parsed.success) return parsed.data;
  throw refuse(firstError(parsed.error.issues, [], input));
}

const TYPE_NAMES: Readonly<Record<string, string>> = {
  string: 'a string',
  number: 'a whole number',
  boolean: 'true or false',
  array: 'an array',
  object: 'an object',
};

function firstError(issues: readonly Issue[], base: Path, input: unknown): FieldError {
  const issue = mostRelevant(issues);
  const path = [...base, ...(issue?.path ?? [])];
  const field = nameOf(path);
  const value = path.reduce<unknown>((inner, key) => Reflect.get(Object(inner) as object, key), input);
  const wrongType = (types: readonly string[]): FieldError => {
    const wanted = types.map((type) => TYPE_NAMES[type] ?? type).join(' or ');
    return { field, reason: value === undefined ? 'is required' : `is ${kindOf(value)}, not ${wanted}` };
  };
  switch (issue?.code) {
    case 'unrecognized_keys':
      // To zod, an exact decimal is an object with fields.
      if (!isJsonObject(value)) return wrongType(['object']);
      return {
        field: nameOf([...path, issue.keys[0]?.slice(0, 100) ?? '']),
        reason: issue.message,
        isUnknown: true,
      };
    case 'invalid_type':
      return wrongType([issue.expected]);
    case 'invalid_union': {
      const types = issue.errors.map(([first]) =>
        first?.code === 'invalid_type' && first.path.length === 0 ? first.expected : null,
      );
      const branch = issue.errors[types.indexOf(null)];
      return branch === undefined ? wrongType(types.map(String)) : firstError(branch, path, input);
    }
    case 'custom':
      return { field, reason: issue.message, attributes: issue.params };
    default:
      return { field, reason: issue?.message ?? 'is invalid' };
  }
}

/** The first issue, unless an object around it has an unknown field: a misspelt name explains a missing one. */
function mostRelevant(issues: readonly Issue[]): Issue | undefined {
  const [first] = issues;
  const isAround = ({ code, path }: Issue): boolean =>
    code === 'unrecognized_keys' && path.every((key, index) => key === first?.path[index]);
  return issues.findLast(isAround) ?? first;
}

function nameOf(path: Path): string {
  return path
    .map((key, index) => (typeof key === 'number' ? `[${key}]` : `${index === 0 ? '' : '.'}${String(key)}`))
    .join('');
}

function kindOf(value: unknown): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'an array';
  if (typeof value === 'number') return `the number ${value}`;
  if (isJsonObject(value)) return 'an object';
  return typeof value === 'object' ? 'a long number' : `a ${typeof value}`;
}

/** Returns false for an exact decimal, which is the only other kind of object that our JSON reader makes. */
export function isJsonObject(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}
