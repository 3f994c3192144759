/**
 * Wraps the values of a flow's file, each with its position, for the readers of kinds and forms.
 *
 * V1 An invalid value is reported and reads as null. It needs no placeholder, because a file with an error yields no flow.
 * V2 Keys are read from the YAML nodes. No object is built from them.
 */
import { isMap, isScalar, isSeq } from 'yaml';
import type { ParsedNode, YAMLMap } from 'yaml';
import type { Place } from '../../../../base/engine-error.ts';
import { nearestName } from '../../../../base/nearest-name.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import { trimmed, type Written } from '../../../data/xml/source-text.ts';
import type { PlaceSource } from '../../../data/xml/translated-document.ts';
import { unknownKeyMessage, type KeyHelp, type KeyPlace } from '../../yaml/key-places.ts';
import type { YamlFile } from '../../yaml/reader.ts';
import type { flowsCodes } from '../codes.ts';

export type FlowCode = keyof typeof flowsCodes;

/** A YAML value in a flow's file. `what` names it in error messages, such as `timeout of the call`. */
export class FlowValue {
  readonly file: YamlFile;
  readonly node: ParsedNode | null;
  readonly what: string;
  /** The value begins here. An empty value has the offset of its key. */
  readonly offset: number;

  constructor(file: YamlFile, node: ParsedNode | null, what: string, offset = node?.range[0] ?? 0) {
    this.file = file;
    this.node = node;
    this.what = what;
    this.offset = offset;
  }

  renamed(what: string): FlowValue {
    return new FlowValue(this.file, this.node, what, this.offset);
  }

  get place(): PlaceSource {
    return () => this.file.place(this.offset);
  }

  /** Whether nothing is written, or `~`, or `null`. */
  get isNothing(): boolean {
    return this.node === null || (isScalar(this.node) && this.node.value === null);
  }

  /** This is null for a list, a mapping or an empty value. */
  get scalarKind(): 'text' | 'number' | 'boolean' | null {
    if (!isScalar(this.node)) return null;
    const { value } = this.node;
    if (typeof value === 'string') return 'text';
    if (typeof value === 'number' || typeof value === 'bigint') return 'number';
    return typeof value === 'boolean' ? 'boolean' : null;
  }

  get isList(): boolean {
    return isSeq(this.node);
  }

  get isEmptyList(): boolean {
    return isSeq(this.node) && this.node.items.length === 0;
  }

  get isMapping(): boolean {
    return isMap(this.node);
  }

  /** Whether the value is a mapping with this key. It reports no error. */
  hasKey(key: string): boolean {
    return isMap(this.node) && this.node.has(key);
  }

  /** The scalar's text, with booleans in lower case. A block scalar is trimmed, because it ends with a line break. */
  get written(): Written | null {
    const { node, file } = this;
    if (!isScalar(node)) return null;
    const text = typeof node.value === 'string' ? node.value : node.source;
    const written: Written = {
      text: typeof node.value === 'boolean' ? text.toLowerCase() : text,
      place: this.place,
      inside: (index) => file.placeInScalar(node, index),
    };
    return node.type === 'BLOCK_LITERAL' || node.type === 'BLOCK_FOLDED' ? trimmed(written) : written;
  }

  /** Returns the items of a list, or null if the value is not a list. */
  items(describe: (index: number) => string): readonly FlowValue[] | null {
    if (!isSeq(this.node)) return null;
    return this.node.items.map((item, index) => new FlowValue(this.file, item, describe(index)));
  }

  /** Returns the value as a mapping that messages call `what`, or null if it is not a mapping. */
  mapping(what: string): FlowMapping | null {
    return isMap(this.node) ? FlowMapping.of(this.file, this.node, what) : null;
  }

  error(code: FlowCode, message: string, at: Place | number = this.offset): null {
    this.file.error(code, message, at);
    return null;
  }

  invalid(message: string, at?: Place): null {
    return this.error('SUTRA.FLOWS.VALUE_INVALID', message, at);
  }

  /** Reports that the value is not of the expected type. */
  mustBe(type: string): null {
    return this.isNothing
      ? this.invalid(`${this.what} is empty; write ${type}`)
      : this.invalid(`${this.what} must be ${type}`);
  }
}

export interface FlowEntry {
  readonly key: Written;
  /** The key as a `FlowValue`, so that a name that the author chose can be validated like a value. */
  readonly keyValue: FlowValue;
  readonly value: FlowValue;
}

/** The keys of one mapping with their values, in order. */
export class FlowMapping {
  readonly file: YamlFile;
  readonly what: string;
  readonly offset: number;
  readonly entries: readonly FlowEntry[];

  constructor(file: YamlFile, what: string, offset: number, entries: readonly FlowEntry[]) {
    this.file = file;
    this.what = what;
    this.offset = offset;
    this.entries = entries;
  }

  /** Wraps a YAML mapping. Keys that are not strings are reported and left out. */
  static of(file: YamlFile, map: YAMLMap.Parsed, what: string): FlowMapping {
    const entries: FlowEntry[] = [];
    for (const { key, value } of map.items) {
      const offset = key.range[0];
      if (!isScalar(key) || typeof key.value !== 'string' || key.value === '') {
        file.error('SUTRA.FLOWS.KEY_UNKNOWN', `a key of ${what} must be plain text`, offset);
        continue;
      }
      const keyValue = new FlowValue(file, key, `a key of ${what}`);
      const { written } = keyValue;
      if (written === null) continue;
      const isThere = value !== null && (!isScalar(value) || value.range[0] !== value.range[1]);
      const at = isThere ? value.range[0] : offset;
      const valueWhat = `${shortened(key.value)} of ${what}`;
      entries.push({ key: written, keyValue, value: new FlowValue(file, value, valueWhat, at) });
    }
    return new FlowMapping(file, what, map.range[0], entries);
  }

  get place(): PlaceSource {
    return () => this.file.place(this.offset);
  }

  get(key: string): FlowValue | null {
    return this.entries.find((entry) => entry.key.text === key)?.value ?? null;
  }

  has(key: string): boolean {
    return this.get(key) !== null;
  }

  renamed(what: string): FlowMapping {
    const entries = this.entries.map((entry) => ({
      ...entry,
      value: entry.value.renamed(`${shortened(entry.key.text)} of ${what}`),
    }));
    return new FlowMapping(this.file, what, this.offset, entries);
  }

  without(...keys: readonly string[]): FlowMapping {
    const entries = this.entries.filter(({ key }) => !keys.includes(key.text));
    return new FlowMapping(this.file, this.what, this.offset, entries);
  }

  /** Returns this mapping with further entries, and reports any duplicate key. */
  and(others: readonly FlowEntry[]): FlowMapping {
    for (const { key } of others) {
      if (!this.has(key.text)) continue;
      const message = `${quoteText(key.text)} of ${this.what} is written twice, beside the step's verb and under it; keep one`;
      this.error('SUTRA.FLOWS.VALUE_INVALID', message, key.place());
    }
    return new FlowMapping(this.file, this.what, this.offset, [...this.entries, ...others]);
  }

  /** Reports unknown keys, and returns the known keys that the author probably meant. */
  refuseUnknownKeys(
    known: readonly string[],
    hint: (key: string) => string | null = () => null,
    placesOf: () => readonly KeyPlace[] = () => [],
  ): ReadonlySet<string> {
    const meant = new Set<string>();
    const others = known.filter((key) => !this.has(key));
    for (const { key } of this.entries) {
      if (known.includes(key.text)) continue;
      const near = nearestName(key.text, others);
      if (near !== null) meant.add(near);
      const help: KeyHelp = {
        fileKind: 'flow',
        free: others,
        places: placesOf(),
        hint: hint(key.text),
        show: quoteText,
      };
      this.error('SUTRA.FLOWS.KEY_UNKNOWN', unknownKeyMessage(key.text, this.what, help), key.place());
    }
    return meant;
  }

  error(code: FlowCode, message: string, at: Place | number = this.offset): null {
    this.file.error(code, message, at);
    return null;
  }
}

/** Truncates a key for an error message. */
function shortened(key: string): string {
  return key.length > 40 ? `${key.slice(0, 40)}…` : key;
}
