/**
 * Reads one YAML file of a package by key, and notes every fault with line and column.
 *
 * R1 A wrong value is a finding and reads as absent; it is never coerced or defaulted silently, because a
 *    file with an error finding yields no package.
 * R2 Keys are read by name from the nodes; no object is built from them, so `__proto__` is just unknown.
 * R3 A value is shown in a message only when the caller says it cannot be a secret.
 */
import { isMap, isScalar, isSeq } from 'yaml';
import type { ParsedNode, Scalar, YAMLMap } from 'yaml';
import type { Finding, Place } from '../../../base/engine-error.ts';
import { decodeFileText } from '../../../base/file-text.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { composeYaml, type YamlLimits, type YamlText } from '../../data/yaml/document.ts';
import { offsetInScalar } from '../../data/yaml/scalar-places.ts';
import type { Edition } from '../../edition.ts';
import { compileExpression, FeelSyntaxError, type CompiledExpression } from '../../feel.ts';
import type { PackageFile } from '../../model/package-model.ts';
import { newKey } from '../../new-keys.ts';
import type { Unsupported } from '../original-words.ts';
import { unknownKeyMessage, type FileKind, type KeyPlace } from './key-places.ts';

/** One kind of YAML file: its error codes, and how its messages are worded. */
export interface YamlFormat {
  readonly fileKind?: FileKind;
  readonly yamlInvalid: string;
  readonly keyUnknown: string;
  readonly keyMissing: string;
  readonly valueInvalid: string;
  /** The code for a key that does not go with the others. Default: `valueInvalid`. */
  readonly keyMisplaced?: string;
  /**
   * A guiding format says what to write for a missing or empty value, names a mapping by its whole path, and does not report a
   * misspelt key as missing too. Only flows are guiding, because the other files keep the messages that they were released with.
   */
  readonly isGuiding?: true;
  /** Returns advice for an unknown key of a mapping that has the `known` keys, or null. */
  readonly hintFor?: (key: string, known: readonly string[]) => string | null;
  /** Returns the places outside a mapping to which a wrong key of it may belong. Default: `around`, those of the enclosing forms. */
  readonly placesAround?: (what: string, around: readonly KeyPlace[]) => readonly KeyPlace[];
}

/** Returns the format of a file that has one code for all its errors. */
export function formatWithCode(code: string): YamlFormat {
  return { yamlInvalid: code, keyUnknown: code, keyMissing: code, valueInvalid: code };
}

export type YamlCodes = YamlFormat;

/** The parser needs seconds for hostile text much larger than this; authors write a few kilobytes. */
export const MAX_FILE_BYTES = 262_144;
export const LIMITS: YamlLimits = { maxDepth: 16 };

/** A parsed YAML file. It converts offsets to positions, and collects findings. */
export class YamlFile {
  readonly path: string;
  readonly codes: YamlCodes;
  readonly format: YamlFormat;
  readonly findings: Finding[] = [];
  /** The package's edition decides which keys exist. */
  edition: Edition | undefined;
  /** This has the places of each form that is being read, the innermost first. */
  readonly #openForms: (() => readonly KeyPlace[])[] = [];
  readonly #text: YamlText | null;
  #source = '';
  #errorCount = 0;

  constructor(file: PackageFile, codes: YamlCodes, limits: YamlLimits = LIMITS) {
    this.path = file.path;
    this.codes = codes;
    this.format = codes;
    this.#text = this.#compose(file.content, limits);
  }

  get errorCount(): number {
    return this.#errorCount;
  }

  /** Returns the top-level mapping. Returns null if there is none, and reports that unless the file already has a finding. */
  root(what: string): YamlEntry | null {
    const root = this.rootNode(what);
    return root === null ? null : new YamlEntry(this, root, what);
  }

  /** Returns the top mapping as the library's node, for readers of whole trees. */
  rootNode(what: string): YAMLMap.Parsed | null {
    if (this.#text === null || this.findings.length > 0) return null;
    const { root } = this.#text;
    if (root !== null && isMap(root)) return root;
    this.error(this.codes.valueInvalid, `${what} must be a mapping of keys`, root?.range[0] ?? 0);
    return null;
  }

  /** Reads a value inside a form. A wrong key in that value may belong to the form's `places`. */
  within<Value>(places: () => readonly KeyPlace[], read: () => Value): Value {
    this.#openForms.unshift(places);
    const value = read();
    this.#openForms.shift();
    return value;
  }

  placesAround(what: string): readonly KeyPlace[] {
    const around = this.#openForms.flatMap((places) => places());
    return this.format.placesAround?.(what, around) ?? around;
  }

  /** The place of the character at `index` of the scalar's value. */
  placeInScalar(scalar: Scalar.Parsed, index: number): Place {
    return this.place(offsetInScalar(this.#source, scalar, index));
  }

  error(code: string, message: string, at: number | Place): void {
    this.note('error', code, message, at);
  }

  note(severity: Finding['severity'], code: string, message: string, at: number | Place): void {
    const place = typeof at === 'number' ? this.place(at) : at;
    if (severity === 'error') this.#errorCount += 1;
    this.findings.push({ code, severity, message: `${message}.`, place });
  }

  place(offset: number): Place {
    const position = this.#text?.lines.linePos(offset);
    return {
      file: this.path,
      line: Math.max(position?.line ?? 1, 1),
      column: Math.max(position?.col ?? 1, 1),
    };
  }

  #compose(content: Uint8Array, limits: YamlLimits): YamlText | null {
    const start: Place = { file: this.path, line: 1, column: 1 };
    if (content.byteLength > MAX_FILE_BYTES) {
      const message = `the file has ${content.byteLength} bytes; the limit is ${MAX_FILE_BYTES}`;
      this.error(this.codes.yamlInvalid, message, start);
      return null;
    }
    const decoded = decodeFileText(content);
    if (decoded === null) {
      this.error(this.codes.yamlInvalid, 'the file is not UTF-8', start);
      return null;
    }
    this.#source = decoded;
    const text = composeYaml(decoded, limits);
    for (const problem of text.problems) {
      const { line, col } = text.lines.linePos(problem.offset);
      const place: Place = { file: this.path, line: Math.max(line, 1), column: Math.max(col, 1) };
      this.error(this.codes.yamlInvalid, `the file cannot be read: ${problem.message}`, place);
    }
    return text;
  }
}

/** One mapping of the file. `what` names it in messages: `channel "orders"`. */
export class YamlEntry {
  readonly file: YamlFile;
  readonly what: string;
  readonly offset: number;
  readonly #values = new Map<string, { readonly key: number; readonly value: ParsedNode | null }>();
  readonly #outerPlaces: readonly KeyPlace[];
  /** A wrong key of a mapping inside this one may belong to these places. */
  #places: readonly KeyPlace[];

  constructor(file: YamlFile, map: YAMLMap.Parsed, what: string, outerPlaces: readonly KeyPlace[] = []) {
    this.#outerPlaces = outerPlaces;
    this.#places = outerPlaces;
    this.file = file;
    this.what = what;
    this.offset = map.range[0];
    for (const { key, value } of map.items) {
      const offset = key.range[0];
      if (isScalar(key) && typeof key.value === 'string') this.#values.set(key.value, { key: offset, value });
      else file.error(file.codes.keyUnknown, `a key of ${what} must be plain text`, offset);
    }
  }

  get place(): Place {
    return this.file.place(this.offset);
  }

  has(key: string): boolean {
    return this.#values.has(key);
  }

  /** Marks the package as one that release 0.4.0 cannot read, if the mapping has this key. */
  markNewKey(key: string): void {
    if (this.has(key)) this.file.findings.push(newKey(key));
  }

  /** Returns the mapping's keys in file order. */
  keys(): readonly string[] {
    return [...this.#values.keys()];
  }

  /** Returns the offset of `key` itself, or of the mapping if it has no such key. */
  keyAt(key: string): number {
    return this.#values.get(key)?.key ?? this.offset;
  }

  /** Returns the library's node under `key`: null for an empty value, and undefined if there is no such key. */
  node(key: string): ParsedNode | null | undefined {
    return this.#values.get(key)?.value;
  }

  /** Returns the offset of the value of `key`. It falls back on the key, and then on the mapping. */
  at(key: string): number {
    const found = this.#values.get(key);
    return found === undefined ? this.offset : (found.value?.range[0] ?? found.key);
  }

  /**
   * @param inner the keys of the mappings that may stand inside this one, by their paths
   * @param unsupported explains a key that is no misspelling
   */
  refuseUnknownKeys(
    known: readonly string[],
    inner: Readonly<Record<string, readonly string[]>> = {},
    unsupported?: Unsupported,
  ): void {
    const below = Object.entries(inner).map(([path, keys]): KeyPlace => [`under ${path}`, keys]);
    const places = [...below, ...this.#outerPlaces];
    this.#places = [[`directly in ${this.what}`, known], ...places];
    for (const [key, { key: offset }] of this.#values) {
      if (known.includes(key)) continue;
      const reason = unsupported?.(key) ?? null;
      this.file.error(
        this.file.codes.keyUnknown,
        reason === null
          ? unknownKeyMessage(key, this.what, { fileKind: this.file.codes.fileKind, free: known, places })
          : `${quoteText(key)} ${reason}`,
        offset,
      );
    }
  }

  /** Wraps a nested mapping. Its own location is dropped from the hints, or a later edition's key would be told to move there. */
  #child(map: YAMLMap.Parsed, what: string, key: string): YamlEntry {
    return new YamlEntry(
      this.file,
      map,
      what,
      this.#places.filter(([where]) => !where.endsWith(` ${key}`) && !where.endsWith(`.${key}`)),
    );
  }

  error(code: string, message: string, key?: string): void {
    this.file.error(code, message, key === undefined ? this.offset : this.at(key));
  }

  /** Notes `key` as missing. */
  missing(key: string): void {
    this.error(this.file.codes.keyMissing, `${this.what} needs the key ${key}`);
  }

  text(key: string): string | undefined {
    return this.#typed(key, 'text (in quotes when it looks like a number)', (value) =>
      typeof value === 'string' ? value : undefined,
    );
  }

  /** Reads a value that must be one of `allowed`. If `isShown` is false, the error does not quote the value (R3). */
  choice<Choice extends string>(key: string, allowed: readonly Choice[], isShown = true): Choice | undefined {
    const text = this.text(key);
    const found = allowed.find((candidate) => candidate === text);
    if (text !== undefined && found === undefined) {
      const message = `${key} of ${this.what} ${isShown ? `is ${quoteText(text)}; it ` : ''}must be one of ${allowed.join(', ')}`;
      this.error(this.file.codes.valueInvalid, message, key);
    }
    return found;
  }

  /** Reports a value of the key that `unsupported` explains, and says whether it has. */
  refusesUnsupported(key: string, unsupported: Unsupported, code = this.file.codes.valueInvalid): boolean {
    const value: unknown = this.node(key)?.toJSON();
    const reason = typeof value === 'string' ? unsupported(value) : null;
    if (reason !== null) this.error(code, `the ${key} ${String(value)} ${reason}`, key);
    return reason !== null;
  }

  boolean(key: string): boolean | undefined {
    return this.#typed(key, 'true or false', (value) => (typeof value === 'boolean' ? value : undefined));
  }

  integer(key: string, min: number, max: number): number | undefined {
    const value = this.#typed(key, 'a whole number', (found) =>
      typeof found === 'number' && Number.isSafeInteger(found) ? found : undefined,
    );
    return this.#within(key, value, min, max);
  }

  number(key: string, min: number, max: number): number | undefined {
    const value = this.#typed(key, 'a number', (found) => (typeof found === 'number' ? found : undefined));
    return this.#within(key, value, min, max);
  }

  #within(key: string, value: number | undefined, min: number, max: number): number | undefined {
    if (value === undefined || (value >= min && value <= max)) return value;
    this.error(
      this.file.codes.valueInvalid,
      `${key} of ${this.what} is ${value}; it must be ${min} to ${max}`,
      key,
    );
    return undefined;
  }

  isMapping(key: string): boolean {
    return isMap(this.#values.get(key)?.value);
  }

  entry(key: string, what: string): YamlEntry | undefined {
    const found = this.#values.get(key);
    if (found === undefined) return undefined;
    if (isMap(found.value)) return this.#child(found.value, what, key);
    this.#wrongType(key, 'a mapping of keys');
    return undefined;
  }

  /** Reads a list of mappings. An item that is not a mapping is reported and left out. */
  entries(key: string, describe: (index: number) => string): YamlEntry[] | undefined {
    const found = this.#values.get(key);
    if (found === undefined) return undefined;
    if (!isSeq(found.value)) {
      this.#wrongType(key, 'a list');
      return undefined;
    }
    const entries: YamlEntry[] = [];
    for (const [index, item] of found.value.items.entries()) {
      if (isMap(item)) entries.push(this.#child(item, describe(index), key));
      else
        this.file.error(
          this.file.codes.valueInvalid,
          `${describe(index)} must be a mapping of keys`,
          item.range[0],
        );
    }
    return entries;
  }

  /** Reads a FEEL expression. A plain number, as in `priority: 5`, also counts as one. */
  expression(key: string): CompiledExpression | undefined {
    const source = this.#typed(key, 'a FEEL expression', (value) =>
      typeof value === 'string' || typeof value === 'number' ? value : undefined,
    );
    if (source === undefined) return undefined;
    try {
      return compileExpression(String(source));
    } catch (error) {
      if (!(error instanceof FeelSyntaxError)) throw error;
      this.file.error(
        error.code,
        `${key} of ${this.what}: ${error.message}`,
        this.#placeInside(key, indexOf(String(source), error)),
      );
      return undefined;
    }
  }

  /** The place of the character at `offset` of the text of the expression that `key` has. */
  placeInExpression(key: string, { text }: CompiledExpression, offset: number): Place {
    const value = this.#values.get(key)?.value;
    const written = isScalar(value) ? String(value.value).trimEnd() : '';
    // Only white space and an equals sign can precede the expression.
    return this.#placeInside(key, written.length - text.length + offset);
  }

  #placeInside(key: string, index: number): Place {
    const scalar = this.#values.get(key)?.value;
    return isScalar(scalar) ? this.file.placeInScalar(scalar, index) : this.file.place(this.at(key));
  }

  #typed<Type>(key: string, type: string, read: (value: unknown) => Type | undefined): Type | undefined {
    const found = this.#values.get(key);
    if (found === undefined) return undefined;
    const value = isScalar(found.value) ? read(found.value.value) : undefined;
    if (value === undefined) this.#wrongType(key, type);
    return value;
  }

  #wrongType(key: string, type: string): void {
    this.error(this.file.codes.valueInvalid, `${key} of ${this.what} must be ${type}`, key);
  }
}

/** The index in `text` of the place that the error names. */
function indexOf(text: string, { line, column }: FeelSyntaxError): number {
  const lines = text.split(/\r\n|\r|\n/);
  const before = lines.slice(0, line - 1).reduce((length, one) => length + one.length + 1, 0);
  return before + column - 1;
}
