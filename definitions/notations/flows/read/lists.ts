/** The lists and short forms of flows. Each reads as null if one of its parts is invalid. */
import { joined, type Written } from '../../../data/xml/source-text.ts';
import { either, mapped, shortOrLong } from '../../yaml/kinds.ts';
import type { Pair } from '../flow.ts';
import type { Kind } from './kinds.ts';
import { anyValue } from './values.ts';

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
  const one = mapped(kind, (read): readonly Value[] => [read]);
  const both = either((value) => !value.isList, one, list(kind, describe));
  return { ...both, what: `${kind.what}, or a list of such` };
}

/** Works like `shortOrLong`, but the error for a list names both forms. */
export function shortOr<Value>(short: Kind<Value>, long: Kind<Value>): Kind<Value> {
  const both = shortOrLong(short, long);
  return {
    ...both,
    read: (value, reader) => (value.isList ? value.mustBe(both.what) : both.read(value, reader)),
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
  return mapped(entriesOf(what, key, anyValue), (entries) =>
    entries.map(([name, value]): Pair => ({ name, value })),
  );
}

/** Joins the texts with spaces, which is how `q:retry` lists them. */
export function spaced(texts: readonly Written[]): Written | null {
  const [first] = texts;
  return first === undefined
    ? null
    : joined(
        first,
        texts.flatMap((text, index) => (index === 0 ? [text] : [' ', text])),
      );
}
