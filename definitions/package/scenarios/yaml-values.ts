/**
 * Reads the YAML values of a scenario as JSON.
 *
 * A number keeps the digits that were written, and a value that JSON cannot express (`.inf`, `0x1F`) is refused. Null is a value,
 * which differs from a missing key.
 */
import { isMap, isScalar, isSeq } from 'yaml';
import type { ParsedNode, Scalar } from 'yaml';
import { quoteText } from '../../../base/quote-text.ts';
import { parseExactJsonText } from '../../data/values/exact-json.ts';
import { isContext, type Context, type Value } from '../../data/values/value.ts';
import { YamlEntry, type YamlFile } from '../../notations/yaml/reader.ts';
import type { ScenarioCode } from './codes.ts';

const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;

export interface YamlValue {
  readonly value: Value;
  readonly json: string;
}

/** Returns the value under `key`, or undefined if it is missing or has been reported as wrong. */
export function valueOf(entry: YamlEntry, key: string): YamlValue | undefined {
  const node = entry.node(key);
  if (node === undefined) return undefined;
  const findingCount = entry.file.findings.length;
  const json = jsonOf(entry.file, node, `${key} of ${entry.what}`);
  if (entry.file.findings.length > findingCount) return undefined;
  const read = parseExactJsonText(json);
  // The exact reader returns only valid values, so the cast is safe.
  if (read.ok) return { value: read.value as Value, json };
  entry.error(entry.file.codes.valueInvalid, `${key} of ${entry.what} cannot be kept: ${read.message}`, key);
  return undefined;
}

/** Reads a value that must be a mapping of names to values. */
export function contextOf(entry: YamlEntry, key: string): Context | undefined {
  const read = valueOf(entry, key);
  if (read === undefined || isContext(read.value)) return read?.value as Context | undefined;
  entry.error(
    entry.file.codes.valueInvalid,
    `${key} of ${entry.what} must be a mapping of names to values`,
    key,
  );
  return undefined;
}

/** Reads a mapping of header names to strings, and puts the names in lower case. */
export function textsOf(entry: YamlEntry, key: string): Readonly<Record<string, string>> {
  const texts = entry.entry(key, `${key} of ${entry.what}`);
  if (texts === undefined) return {};
  // fromEntries defines own properties, so a header called __proto__ is a header like any other.
  return Object.fromEntries(
    texts.keys().flatMap((name) => {
      const text = texts.text(name);
      return text === undefined ? [] : [[name.toLowerCase(), text] as const];
    }),
  );
}

/** Reads a key that has one mapping or a list of mappings. */
export function entriesOf(entry: YamlEntry, key: string, describe: (index: number) => string): YamlEntry[] {
  const node = entry.node(key);
  if (isMap(node)) return [new YamlEntry(entry.file, node, describe(0))];
  if (isSeq(node)) return entry.entries(key, describe) ?? [];
  if (entry.has(key)) {
    const message = `${key} of ${entry.what} must be a mapping of keys or a list of them`;
    entry.error(entry.file.codes.valueInvalid, message, key);
  }
  return [];
}

export interface PlacedText {
  readonly text: string;
  readonly offset: number;
}

/** Reads a key that has one string or a list of strings. Returns undefined if the key is missing. */
export function listOf(entry: YamlEntry, key: string): readonly PlacedText[] | undefined {
  const node = entry.node(key);
  if (node === undefined) return undefined;
  const items: readonly (ParsedNode | null)[] = isSeq(node) ? node.items : [node];
  return items.flatMap((item) => {
    if (isScalar(item) && typeof item.value === 'string')
      return [{ text: item.value, offset: item.range[0] }];
    const message = `${key} of ${entry.what} must be a list of names`;
    entry.file.error(entry.file.codes.valueInvalid, message, item?.range[0] ?? entry.at(key));
    return [];
  });
}

function jsonOf(file: YamlFile, node: ParsedNode | null, what: string): string {
  if (node === null) return 'null';
  if (isScalar(node)) return scalarJson(file, node, what);
  if (isSeq(node)) return `[${node.items.map((item) => jsonOf(file, item, what)).join(',')}]`;
  if (!isMap(node)) return 'null';
  const members = node.items.map(({ key, value }) => {
    if (!isScalar(key)) {
      file.error(file.codes.valueInvalid, `a key inside ${what} must be plain text`, key.range[0]);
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
  file.error(file.codes.valueInvalid, message, range[0]);
  return 'null';
}

export function refuseTogether(entry: YamlEntry, keys: readonly string[]): void {
  const [, second] = keys.filter((key) => entry.has(key));
  if (second === undefined) return;
  const code: ScenarioCode = 'SUTRA.SCENARIO.KEY_CONFLICT';
  entry.error(code, `${entry.what} takes only one of ${keys.join(', ')}`, second);
}
