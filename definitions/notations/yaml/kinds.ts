/**
 * A kind is a type of YAML value. It has both its reader and its JSON Schema, so an editor and the engine cannot disagree.
 * The functions here make new kinds of existing ones.
 */
import type { Place } from '../../../base/engine-error.ts';
import type { Unsupported } from '../original-words.ts';
import { NamedSchema, type Schema } from './schema.ts';
import type { YamlValue } from './value.ts';

/** `Context` is whatever the kind must know beyond its value, such as the operator's ceilings. */
export interface Kind<Value, Context = unknown> {
  /** Describes the kind in error messages, such as `a FEEL expression`. */
  readonly what: string;
  readonly schema: Schema | NamedSchema;
  /** Returns null after reporting that the value is not of this kind. */
  readonly read: (value: YamlValue, context: Context) => Value | null;
}

export type KindValue<Of> = Of extends Kind<infer Value, never> ? Value : never;

/** Gives the kind's schema a name, so that it is written only once. */
export function named<Value, Context>(name: string, kind: Kind<Value, Context>): Kind<Value, Context> {
  return { ...kind, schema: new NamedSchema(name, kind.schema) };
}

/** Adds keywords to the kind's schema. They tell an editor of a rule that other code checks. */
export function withSchema<Value, Context>(kind: Kind<Value, Context>, more: Schema): Kind<Value, Context> {
  return { ...kind, schema: Object.assign({}, kind.schema, more) };
}

/** Converts the value that a kind reads. `change` returns null after it has reported an error. */
export function mapped<From, To, Context>(
  kind: Kind<From, Context>,
  change: (from: From, value: YamlValue, context: Context) => To | null,
): Kind<To, Context> {
  return {
    what: kind.what,
    schema: kind.schema,
    read: (value, context) => {
      const from = kind.read(value, context);
      return from === null ? null : change(from, value, context);
    },
  };
}

/** Adds a rule to a kind. `problemOf` returns the error message, or null for a valid value. */
export function checked<Value, Context>(
  kind: Kind<Value, Context>,
  problemOf: (read: Value, value: YamlValue) => string | null,
  code?: string,
): Kind<Value, Context> {
  return mapped(kind, (read, value) => {
    const problem = problemOf(read, value);
    return problem === null ? read : value.error(code ?? value.file.format.valueInvalid, problem);
  });
}

/** Refuses a word of the original package format with our way to do the same, before the kind takes it for a misspelling. */
export function supported<Value>(kind: Kind<Value>, unsupported: Unsupported, code?: string): Kind<Value> {
  return {
    ...kind,
    read: (value) => {
      const { scalar, key, file } = value;
      const reason = typeof scalar === 'string' ? unsupported(scalar) : null;
      if (reason === null) return kind.read(value, null);
      return value.error(code ?? file.format.valueInvalid, `the ${key} ${String(scalar)} ${reason}`);
    },
  };
}

/** Reads a value by the first kind if it passes the test, and otherwise by the second. */
export function either<First, Second, Context>(
  isFirst: (value: YamlValue) => boolean,
  first: Kind<First, Context>,
  second: Kind<Second, Context>,
): Kind<First | Second, Context> {
  return {
    what: `${first.what}, or ${second.what}`,
    schema: { anyOf: [first.schema, second.schema] },
    read: (value, context) => (isFirst(value) ? first : second).read(value, context),
  };
}

/** Reads a mapping by the kind `long`, and any other value by `short`. */
export function shortOrLong<Short, Long, Context>(short: Kind<Short, Context>, long: Kind<Long, Context>) {
  return either((value) => !value.isMapping, short, long);
}

export interface Placed<Value> {
  readonly value: Value;
  readonly place: Place;
}

/** Keeps the place of a value, for an error that only a later check can find. */
export function placed<Value, Context>(kind: Kind<Value, Context>): Kind<Placed<Value>, Context> {
  return mapped(kind, (read, { place }) => ({ value: read, place: place() }));
}

/** Creates the reader of a list. An invalid item is reported and left out. `describe` names an item by its number, from 1. */
export function listOf<Value, Context>(
  kind: Kind<Value, Context>,
  describe: (number: number, list: YamlValue) => string,
  limit?: { readonly maxItems: number; readonly tooMany: (count: number) => string },
): Kind<readonly Value[], Context> {
  return {
    what: 'a list',
    schema: { type: 'array', items: kind.schema },
    read: (value, context) => {
      const items = value.items((index) => describe(index + 1, value));
      if (items === null) return value.mustBe('a list');
      if (limit !== undefined && items.length > limit.maxItems)
        return value.invalid(limit.tooMany(items.length));
      return items.map((item) => kind.read(item, context)).filter((item) => item !== null);
    },
  };
}

/** Creates the reader of a mapping whose keys the author chooses. An invalid entry is reported and left out. */
export function mapOf<Value, Context>(
  kind: Kind<Value, Context>,
  describe?: (value: YamlValue) => string,
): Kind<ReadonlyMap<string, Value>, Context> {
  return {
    what: 'a mapping of keys',
    schema: { type: 'object', additionalProperties: kind.schema },
    read: (value, context) => {
      const mapping = value.mapping(describe?.(value));
      if (mapping === null) return value.mustBe('a mapping of keys');
      const values = new Map<string, Value>();
      for (const { key, value: entry } of mapping.entries) {
        const read = kind.read(entry, context);
        if (read !== null) values.set(key.text, read);
      }
      return values;
    },
  };
}
