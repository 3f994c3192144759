/**
 * Wraps the values of a YAML file, each with its position, for the readers of kinds and forms.
 *
 * V1 An invalid value is reported and reads as null. It needs no placeholder, because a file with an error is refused.
 * V2 Keys are read from the YAML nodes. No object is built from them, so `__proto__` is just an unknown key.
 */
import { isMap, isScalar, isSeq } from 'yaml';
import type { ParsedNode, YAMLMap } from 'yaml';
import type { Place } from '../../../base/engine-error.ts';
import { nearestName } from '../../../base/nearest-name.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { trimmed, type Written } from '../../data/xml/source-text.ts';
import type { PlaceSource } from '../../data/xml/translated-document.ts';
import type { Unsupported } from '../original-words.ts';
import { unknownKeyMessage, type KeyPlace } from './key-places.ts';
import type { YamlFile } from './reader.ts';

/** A value in a YAML file. `what` names it in error messages, such as `timeout of the call`. */
export class YamlValue {
  readonly file: YamlFile;
  readonly node: ParsedNode | null;
  readonly what: string;
  readonly offset: number;
  /** The value stands under this key. It is empty for an item of a list. */
  readonly key: string;
  readonly keyOffset: number;

  constructor(
    file: YamlFile,
    node: ParsedNode | null,
    what: string,
    { offset = node?.range[0] ?? 0, key = '', keyOffset = 0 } = {},
  ) {
    this.file = file;
    this.node = node;
    this.what = what;
    this.offset = offset;
    this.key = key;
    this.keyOffset = keyOffset;
  }

  renamed(what: string): YamlValue {
    return new YamlValue(this.file, this.node, what, { offset: this.offset });
  }

  get place(): PlaceSource {
    return () => this.file.place(this.offset);
  }

  /** Returns the place of the character at `index` of a scalar's value. */
  placeInside(index: number): Place {
    return isScalar(this.node) ? this.file.placeInScalar(this.node, index) : this.place();
  }

  /** The string, number, boolean or null that YAML reads. It is undefined for a list or a mapping. */
  get scalar(): unknown {
    return isScalar(this.node) ? this.node.value : undefined;
  }

  /** The text of a scalar before YAML gives it a type, or null for a list or a mapping. */
  get source(): string | null {
    return isScalar(this.node) ? this.node.source : null;
  }

  /** Whether nothing is written, or `~`, or `null`. */
  get isNothing(): boolean {
    return this.node === null || this.scalar === null;
  }

  /** This is null for a list, a mapping or an empty value. */
  get scalarKind(): 'text' | 'number' | 'boolean' | null {
    const value = this.scalar;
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

  get isEmptyMapping(): boolean {
    return isMap(this.node) && this.node.items.length === 0;
  }

  /** Whether the value is a mapping with this key. It reports no error. */
  hasKey(key: string): boolean {
    return isMap(this.node) && this.node.has(key);
  }

  /** Returns the scalar under a key of this mapping, by which a reader chooses a form. It reports no error. */
  scalarAt(key: string): unknown {
    return isMap(this.node) ? this.node.get(key) : undefined;
  }

  /** The scalar's text, with booleans in lower case. A block scalar is trimmed, because it ends with a line break. */
  get written(): Written | null {
    const { node } = this;
    if (!isScalar(node)) return null;
    const text = typeof node.value === 'string' ? node.value : node.source;
    const written: Written = {
      text: typeof node.value === 'boolean' ? text.toLowerCase() : text,
      place: this.place,
      inside: (index) => this.placeInside(index),
    };
    return node.type === 'BLOCK_LITERAL' || node.type === 'BLOCK_FOLDED' ? trimmed(written) : written;
  }

  /** Returns the items of a list, or null if the value is not a list. */
  items(describe: (index: number) => string): readonly YamlValue[] | null {
    if (!isSeq(this.node)) return null;
    return this.node.items.map((item, index) => new YamlValue(this.file, item, describe(index)));
  }

  /** Returns the value as a mapping that messages call `what`, or null if it is not a mapping. */
  mapping(
    what = this.key === '' || this.file.format.isGuiding === true ? this.what : this.key,
  ): YamlMapping | null {
    return isMap(this.node) ? YamlMapping.of(this.file, this.node, what) : null;
  }

  error(code: string, message: string, at: Place | number = this.offset): null {
    this.file.error(code, message, at);
    return null;
  }

  invalid(message: string, at?: Place): null {
    return this.error(this.file.format.valueInvalid, message, at);
  }

  warn(code: string, message: string): void {
    this.file.note('warning', code, message, this.offset);
  }

  /** Reports that the value is not of the expected type. */
  mustBe(type: string): null {
    return this.isNothing && this.file.format.isGuiding === true
      ? this.invalid(`${this.what} is empty; write ${type}`)
      : this.invalid(`${this.what} must be ${type}`);
  }
}

export interface MappingEntry {
  readonly key: Written;
  /** The key as a `YamlValue`, so that a name that the author chose can be validated like a value. */
  readonly keyValue: YamlValue;
  readonly value: YamlValue;
}

/** The keys of one mapping with their values, in order. */
export class YamlMapping<Key extends string = string> {
  readonly file: YamlFile;
  readonly what: string;
  readonly offset: number;
  readonly entries: readonly MappingEntry[];

  constructor(file: YamlFile, what: string, offset: number, entries: readonly MappingEntry[]) {
    this.file = file;
    this.what = what;
    this.offset = offset;
    this.entries = entries;
  }

  /** Returns the file's top-level mapping, or null after reporting that it has none. */
  static rootOf(file: YamlFile, what: string): YamlMapping | null {
    const root = file.rootNode(what);
    return root && YamlMapping.of(file, root, what);
  }

  /** Wraps a YAML mapping. Keys that are not strings are reported and left out. */
  static of(file: YamlFile, map: YAMLMap.Parsed, what: string): YamlMapping {
    const { keyUnknown, isGuiding = false } = file.format;
    const entries: MappingEntry[] = [];
    for (const { key, value } of map.items) {
      const offset = key.range[0];
      if (!isScalar(key) || typeof key.value !== 'string' || (isGuiding && key.value === '')) {
        file.error(keyUnknown, `a key of ${what} must be plain text`, offset);
        continue;
      }
      const keyValue = new YamlValue(file, key, `a key of ${what}`);
      const { written } = keyValue;
      if (written === null) continue;
      const isEmpty = value === null || (isScalar(value) && value.range[0] === value.range[1]);
      const at = {
        offset: value === null || (isEmpty && isGuiding) ? offset : value.range[0],
        key: key.value,
        keyOffset: offset,
      };
      const valueWhat = `${shortened(key.value)} of ${what}`;
      entries.push({
        key: written,
        keyValue,
        value: new YamlValue(file, value, valueWhat, at),
      });
    }
    return new YamlMapping(file, what, map.range[0], entries);
  }

  get place(): PlaceSource {
    return () => this.file.place(this.offset);
  }

  get(key: Key): YamlValue | null {
    return this.entries.find((entry) => entry.key.text === key)?.value ?? null;
  }

  has(key: Key): boolean {
    return this.get(key) !== null;
  }

  renamed(what: string): YamlMapping {
    const entries = this.entries.map((entry) => ({
      ...entry,
      value: entry.value.renamed(`${shortened(entry.key.text)} of ${what}`),
    }));
    return new YamlMapping(this.file, what, this.offset, entries);
  }

  without(...keys: readonly string[]): YamlMapping {
    const entries = this.entries.filter(({ key }) => !keys.includes(key.text));
    return new YamlMapping(this.file, this.what, this.offset, entries);
  }

  /** Returns this mapping with further entries, and reports any duplicate key. */
  and(others: readonly MappingEntry[]): YamlMapping {
    for (const { key } of others) {
      if (!this.has(key.text as Key)) continue;
      const message = `${quoteText(key.text)} of ${this.what} is written twice, beside the step's verb and under it; keep one`;
      this.error(this.file.format.valueInvalid, message, key.place());
    }
    return new YamlMapping(this.file, this.what, this.offset, [...this.entries, ...others]);
  }

  /** Reports unknown keys. In a guiding format, it returns the known keys that the author probably meant. */
  refuseUnknownKeys(
    known: readonly string[],
    hint: (key: string) => string | null,
    placesOf: () => readonly KeyPlace[] = () => [],
    unsupported?: Unsupported,
  ): ReadonlySet<string> {
    const { keyUnknown, fileKind, isGuiding = false } = this.file.format;
    const meant = new Set<string>();
    const unknown = this.entries.filter(({ key }) => !known.includes(key.text));
    if (unknown.length === 0) return meant;
    const free = isGuiding ? known.filter((key) => !this.has(key as Key)) : known;
    const help = { fileKind, free, places: placesOf(), show: isGuiding ? quoteText : String };
    for (const { key } of unknown) {
      const near = isGuiding ? nearestName(key.text, free) : null;
      if (near !== null) meant.add(near);
      const reason = unsupported?.(key.text) ?? null;
      const message =
        reason === null
          ? unknownKeyMessage(key.text, this.what, { hint: hint(key.text), ...help })
          : `${quoteText(key.text)} ${reason}`;
      this.error(keyUnknown, message, key.place());
    }
    return meant;
  }

  /** Reports the key if it is missing. A guiding format also names its `type`. */
  need(key: Key, type = ''): void {
    const { keyMissing, isGuiding = false } = this.file.format;
    if (!this.has(key))
      this.error(keyMissing, `${this.what} needs the key ${key}${isGuiding ? `: ${type}` : ''}`);
  }

  /** Reports the key if it is there. `reason` is the rest of a sentence that begins with the key. */
  refuse(key: Key, reason: string, code = this.file.format.keyMisplaced): void {
    this.get(key)?.error(code ?? this.file.format.valueInvalid, `${key} ${reason}`);
  }

  /** Reports an error at the key's value, or at the mapping if it lacks the key. */
  errorAt(key: Key, code: string, message: string): null {
    return this.error(code, message, this.get(key)?.offset);
  }

  error(code: string, message: string, at: Place | number = this.offset): null {
    this.file.error(code, message, at);
    return null;
  }
}

/** Truncates a key for an error message. */
function shortened(key: string): string {
  return key.length > 40 ? `${key.slice(0, 40)}…` : key;
}
