/**
 * Combines the readers of simple values (kinds) into readers of mappings, lists and values with a short form.
 *
 * R1 Each key is read only by its field. An unknown key is refused, with the closest known one as a suggestion.
 * R2 A form reports all its errors before it returns null.
 */
import type { Written } from '../../../data/xml/source-text.ts';
import type { KeyPlace } from '../../yaml/key-places.ts';
import type { Pair } from '../flow.ts';
import { expression, NamedSchema, type Kind, type Schema, type StepsReader } from './kinds.ts';
import type { FlowMapping, FlowValue } from './value.ts';

export interface Field<Value, IsRequired extends boolean = boolean> {
  readonly kind: Kind<Value>;
  readonly isRequired: IsRequired;
  /** The field's description in the JSON Schema, which editors show. */
  readonly about: string;
}

export type Fields = Readonly<Record<string, Field<unknown>>>;

/** These are the values of a form's fields. An optional field that is absent is null. */
export type FieldValues<Of extends Fields> = {
  readonly [Key in keyof Of]: Of[Key] extends Field<infer Value, infer IsRequired>
    ? IsRequired extends true
      ? Value
      : Value | null
    : never;
};

export function required<Value>(kind: Kind<Value>, about: string): Field<Value, true> {
  return { kind, isRequired: true, about };
}

export function optional<Value>(kind: Kind<Value>, about: string): Field<Value, false> {
  return { kind, isRequired: false, about };
}

export interface FormRules {
  /** Exactly one of these keys must be there. */
  readonly oneOf?: readonly string[];
  /** At least one of these keys must be there. */
  readonly anyOf?: readonly string[];
  /** Pairs of keys that must not be used together. */
  readonly exclusive?: readonly (readonly [string, string])[];
  /** This has advice for keys that authors easily confuse with others. */
  readonly hints?: Readonly<Record<string, string>>;
}

export interface Form<Of extends Fields> {
  readonly fields: Of;
  readonly rules: FormRules;
}

/** Reads the fields of a form out of a mapping. Keys that are `readElsewhere` are left alone. */
export function readForm<const Of extends Fields>(
  mapping: FlowMapping,
  { fields, rules }: Form<Of>,
  reader: StepsReader,
  readElsewhere: readonly string[] = [],
): FieldValues<Of> | null {
  const known = [...Object.keys(fields), ...readElsewhere];
  const meant = mapping.refuseUnknownKeys(
    known,
    (key) => rules.hints?.[key] ?? hintAt(key, fields, reader),
    () => [...placesUnder(fields), ...reader.placesAround(mapping.what)],
  );
  let isWhole = keepsRules(mapping, rules, meant);
  const read = Object.entries(fields).map(([key, { kind, isRequired }]) => {
    const value = mapping.get(key);
    if (value === null && isRequired && !meant.has(key)) {
      mapping.error('SUTRA.FLOWS.KEY_MISSING', `${mapping.what} needs the key ${key}: ${kind.what}`);
    }
    const found = value === null ? null : kind.read(value, reader);
    if (found === null && isRequired) isWhole = false;
    return [key, found] as const;
  });
  return isWhole ? asValues<Of>(Object.fromEntries(read)) : null;
}

/** Casts the values that were read to the types of their fields. Every form shares this one cast. */
function asValues<Of extends Fields>(values: Readonly<Record<string, unknown>>): FieldValues<Of> {
  return values as FieldValues<Of>;
}

/** Returns a hint if an unknown key is a verb, because the author has probably forgotten the key `steps`. */
function hintAt(key: string, fields: Fields, reader: StepsReader): string | null {
  return 'steps' in fields && reader.isVerb(key) ? 'put steps into a list under steps' : null;
}

function placesUnder(fields: Fields): readonly KeyPlace[] {
  return Object.entries(fields).map(([key, { kind }]) => [`under ${key}`, keysOf(kind.schema)]);
}

/** Returns the keys that a value of the schema, or an item of it, may have. */
function keysOf(schema: unknown): readonly string[] {
  if (schema instanceof NamedSchema) return keysOf(schema.content);
  if (typeof schema !== 'object' || schema === null) return [];
  const { properties, anyOf, items } = schema as Schema;
  return [...Object.keys(properties ?? {}), ...[anyOf, items].flat().flatMap(keysOf)];
}

function keepsRules(
  mapping: FlowMapping,
  { oneOf = [], anyOf = [], exclusive = [] }: FormRules,
  meant: ReadonlySet<string>,
): boolean {
  const present = oneOf.filter((key) => mapping.has(key));
  if (oneOf.length > 0 && present.length === 0 && !oneOf.some((key) => meant.has(key))) {
    mapping.error('SUTRA.FLOWS.KEY_MISSING', `${mapping.what} needs one of the keys ${oneOf.join(', ')}`);
  }
  if (present.length > 1) tooMany(mapping, present);
  const hasAny = anyOf.length === 0 || anyOf.some((key) => mapping.has(key));
  if (!hasAny && !anyOf.some((key) => meant.has(key))) {
    mapping.error(
      'SUTRA.FLOWS.KEY_MISSING',
      `${mapping.what} needs at least one of the keys ${anyOf.join(', ')}`,
    );
  }
  const both = exclusive.filter((pair) => pair.every((key) => mapping.has(key)));
  both.forEach((pair) => tooMany(mapping, pair));
  return hasAny && both.length === 0 && (oneOf.length === 0 || present.length === 1);
}

function tooMany(mapping: FlowMapping, keys: readonly string[]): void {
  const second = mapping.entries.filter(({ key }) => keys.includes(key.text))[1];
  const message = `${mapping.what} has ${keys.join(' and ')}, of which one excludes the other; keep one`;
  mapping.error('SUTRA.FLOWS.VALUE_INVALID', message, second?.key.place());
}

/** Creates the reader of a mapping with the given fields. */
export function form<const Of extends Fields>(
  fields: Of,
  rules: FormRules = {},
): Kind<FieldValues<Of>> & Form<Of> {
  return {
    fields,
    rules,
    what: `a mapping of ${Object.keys(fields).join(', ')}`,
    schema: formSchema({ fields, rules }),
    read: (value, reader) => {
      const mapping = value.mapping(value.what);
      if (mapping === null) return value.mustBe(`a mapping of ${Object.keys(fields).join(', ')}`);
      return readForm(mapping, { fields, rules }, reader);
    },
  };
}

/** Returns the JSON Schema of a form, for editors. */
export function formSchema({ fields, rules }: Form<Fields>): Schema {
  const { oneOf = [], anyOf = [], exclusive = [] } = rules;
  const requiredKeys = Object.entries(fields).flatMap(([key, { isRequired }]) => (isRequired ? [key] : []));
  const all = [
    ...(anyOf.length === 0 ? [] : [{ anyOf: anyOf.map((key) => ({ required: [key] })) }]),
    ...exclusive.map((pair) => ({ not: { required: pair } })),
  ];
  return {
    type: 'object',
    properties: Object.fromEntries(
      Object.entries(fields).map(([key, { kind, about }]) => [key, described(kind.schema, about)]),
    ),
    ...(requiredKeys.length === 0 ? {} : { required: requiredKeys }),
    ...(oneOf.length === 0 ? {} : { oneOf: oneOf.map((key) => ({ required: [key] })) }),
    ...(all.length === 0 ? {} : { allOf: all }),
    additionalProperties: false,
  };
}

/** Adds a description to a schema. A `$ref` is wrapped in `allOf`, because draft-07 ignores its sibling keywords. */
export function described(schema: Schema | NamedSchema, about: string): Schema {
  const isReference = schema instanceof NamedSchema || '$ref' in schema;
  return isReference ? { description: about, allOf: [schema] } : { description: about, ...schema };
}

/** Converts the value that a kind reads. `change` returns null after it has reported an error. */
export function mapped<From, To>(
  kind: Kind<From>,
  change: (from: From, value: FlowValue) => To | null,
): Kind<To> {
  return {
    what: kind.what,
    schema: kind.schema,
    read: (value, reader) => {
      const from = kind.read(value, reader);
      return from === null ? null : change(from, value);
    },
  };
}

/** Creates the reader of a list with at least `least` items. */
export function list<Value>(kind: Kind<Value>, describe: string, least = 1): Kind<readonly Value[]> {
  return {
    what: 'a list',
    schema: { type: 'array', items: kind.schema, minItems: least },
    read: (value, reader) => {
      const items = value.items((index) => `${describe} ${index + 1} of ${value.what}`);
      if (items === null) return value.mustBe(`a list, each item ${kind.what}`);
      if (items.length === 0 && least > 0) {
        return value.error('SUTRA.FLOWS.EMPTY', `${value.what} is an empty list`);
      }
      if (items.length < least) {
        return value.invalid(
          `${value.what} has only ${items.length} ${describe}; it needs at least ${least}`,
        );
      }
      const read = items.map((item) => kind.read(item, reader));
      const whole = read.filter((item) => item !== null);
      return whole.length === read.length ? whole : null;
    },
  };
}

/** Creates a reader that accepts a single value or a list of values. */
export function oneOrMore<Value>(kind: Kind<Value>, describe: string): Kind<readonly Value[]> {
  const several = list(kind, describe);
  const one = mapped(kind, (read): readonly Value[] => [read]);
  return {
    what: `${kind.what}, or a list of such`,
    schema: { anyOf: [kind.schema, several.schema] },
    read: (value, reader) => (value.isList ? several : one).read(value, reader),
  };
}

/** Creates a reader that uses `long` for a mapping, and `short` for any other value. */
export function shortOr<Value>(short: Kind<Value>, long: Kind<Value>): Kind<Value> {
  return {
    what: `${short.what}, or ${long.what}`,
    schema: { anyOf: [short.schema, long.schema] },
    read: (value, reader) => {
      if (value.isMapping) return long.read(value, reader);
      return value.isList ? value.mustBe(`${short.what}, or ${long.what}`) : short.read(value, reader);
    },
  };
}

/** A mapping whose keys the author chooses. */
export function entriesOf<Value>(
  what: string,
  key: Kind<Written>,
  kind: Kind<Value>,
): Kind<readonly (readonly [Written, Value])[]> {
  return {
    what,
    schema: {
      type: 'object',
      propertyNames: key.schema,
      additionalProperties: kind.schema,
    },
    read: (value, reader) => {
      const mapping = value.mapping(value.what);
      if (mapping === null) return value.mustBe(what);
      const read = mapping.entries.map((entry) => {
        const found = kind.read(entry.value, reader);
        const name = key.read(entry.keyValue, reader);
        return found === null || name === null ? null : ([name, found] as const);
      });
      const whole = read.filter((entry) => entry !== null);
      return whole.length === read.length ? whole : null;
    },
  };
}

/** `{ name: =expression }`, as input, headers and assignments have it. */
export function pairs(what: string, key: Kind<Written>): Kind<readonly Pair[]> {
  return mapped(entriesOf(what, key, expression), (entries) =>
    entries.map(([name, value]): Pair => ({ name, value })),
  );
}
