/**
 * The kinds of value that the parts of a scenario share.
 *
 * A payload is read as JSON. A number keeps the digits that were written, and a value that JSON cannot express (`.inf`, `0x1F`) is refused.
 * Null is a value, which differs from a missing key.
 */
import { isMap, isScalar, isSeq } from 'yaml';
import type { ParsedNode, Scalar } from 'yaml';
import { quoteText } from '../../../base/quote-text.ts';
import { parseExactJsonText } from '../../data/values/exact-json.ts';
import { isContext, type Context, type Value } from '../../data/values/value.ts';
import { listOf, mapOf, mapped, type Kind } from '../../notations/yaml/kinds.ts';
import type { YamlFile } from '../../notations/yaml/reader.ts';
import { integer, text } from '../../notations/yaml/scalars.ts';
import type { YamlMapping, YamlValue } from '../../notations/yaml/value.ts';
import type { Expected } from './scenario.ts';

const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;

export const json: Kind<{ readonly value: Value; readonly json: string }> = {
  what: 'any value',
  schema: {},
  read: (value) => {
    const { file, node, what } = value;
    const { errorCount } = file;
    const written = jsonOf(file, node, what);
    if (file.errorCount > errorCount) return null;
    const read = parseExactJsonText(written);
    // The exact reader returns only valid values, so the cast is safe.
    return read.ok
      ? { value: read.value as Value, json: written }
      : value.invalid(`${what} cannot be kept: ${read.message}`);
  },
};

export const context: Kind<Context> = mapped({ ...json, schema: { type: 'object' } }, (read, value) =>
  isContext(read.value) ? read.value : value.mustBe('a mapping of names to values'),
);

/** A mapping of header names to strings. The names are put in lower case. */
export const headers: Kind<Readonly<Record<string, string>>> = mapped(
  mapOf(text, ({ what }) => what),
  // fromEntries defines own properties, so a header called __proto__ is a header like any other.
  (read) => Object.fromEntries([...read].map(([name, value]) => [name.toLowerCase(), value])),
);

export const httpStatus = integer(100, 599);

/** One string or a list of strings. */
export const names: Kind<readonly Expected<string>[]> = {
  what: 'a list of names',
  schema: { type: ['array', 'string'], items: text.schema },
  read: (value) =>
    (value.items(() => value.what) ?? [value])
      .map((item) =>
        typeof item.scalar === 'string'
          ? { value: item.scalar, place: item.place() }
          : item.mustBe(names.what),
      )
      .filter((name) => name !== null),
};

/** Creates the reader of one mapping, which `describe` names, or of a list of mappings. */
export function oneOrMore<Item>(
  one: Kind<readonly Item[]>,
  several: Kind<readonly Item[]>,
  describe: (value: YamlValue) => string,
): Kind<readonly Item[]> {
  const what = 'a mapping of keys or a list of them';
  return {
    what,
    schema: { anyOf: [one.schema, several.schema] },
    read: (value) => {
      if (value.isMapping) return one.read(value.renamed(describe(value)), null);
      return value.isList ? several.read(value, null) : value.mustBe(what);
    },
  };
}

/** Works like `oneOrMore`, where a single mapping means the same as a list of one. */
export function mappings<Item>(
  kind: Kind<Item>,
  describe: (number: number, list: YamlValue) => string,
): Kind<readonly Item[]> {
  const one = mapped(kind, (item) => [item]);
  return oneOrMore(one, listOf(kind, describe), (value) => describe(1, value));
}

function jsonOf(file: YamlFile, node: ParsedNode | null, what: string): string {
  if (node === null) return 'null';
  if (isScalar(node)) return scalarJson(file, node, what);
  if (isSeq(node)) return `[${node.items.map((item) => jsonOf(file, item, what)).join(',')}]`;
  if (!isMap(node)) return 'null';
  const members = node.items.map(({ key, value }) => {
    if (!isScalar(key)) {
      file.error(file.format.valueInvalid, `a key inside ${what} must be plain text`, key.range[0]);
      return '"":null';
    }
    // A key that looks like a number is the text that was written, as in JSON.
    const name = typeof key.value === 'string' ? key.value : key.source;
    return `${JSON.stringify(name)}:${jsonOf(file, value, what)}`;
  });
  return `{${members.join(',')}}`;
}

function scalarJson(file: YamlFile, { value, source, range }: Scalar.Parsed, what: string): string {
  if (value === null || typeof value === 'boolean' || typeof value === 'string') return JSON.stringify(value);
  if (JSON_NUMBER.test(source)) return source;
  const message = `${quoteText(source)} inside ${what} is no number that JSON can say; put text in quotes`;
  file.error(file.format.valueInvalid, message, range[0]);
  return 'null';
}

export function refuseTogether<Key extends string>(entry: YamlMapping<Key>, keys: readonly Key[]): void {
  const [, second] = keys.filter((key) => entry.has(key));
  if (second === undefined) return;
  entry.errorAt(second, 'SUTRA.SCENARIO.KEY_CONFLICT', `${entry.what} takes only one of ${keys.join(', ')}`);
}
