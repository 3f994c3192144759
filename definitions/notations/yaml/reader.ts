/** Parses one YAML file of a package, and collects the findings of its readers, each with its line and column. */
import { isMap, type Scalar, type YAMLMap } from 'yaml';
import type { Finding, Place } from '../../../base/engine-error.ts';
import { decodeFileText } from '../../../base/file-text.ts';
import { composeYaml, type YamlLimits, type YamlText } from '../../data/yaml/document.ts';
import { offsetInScalar } from '../../data/yaml/scalar-places.ts';
import type { PackageFile } from '../../model/package-model.ts';
import type { FileKind, KeyPlace } from './key-places.ts';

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
  readonly placesAround?: (what: string, around: () => readonly KeyPlace[]) => readonly KeyPlace[];
}

/** Returns the format of a file that has one code for all its errors. */
export function formatWithCode(code: string): YamlFormat {
  return { yamlInvalid: code, keyUnknown: code, keyMissing: code, valueInvalid: code };
}

/** The parser needs seconds for hostile text much larger than this; authors write a few kilobytes. */
export const MAX_FILE_BYTES = 262_144;
export const LIMITS: YamlLimits = { maxDepth: 16 };

/** A parsed YAML file. It converts offsets to positions, and collects findings. */
export class YamlFile {
  readonly path: string;
  readonly format: YamlFormat;
  readonly findings: Finding[] = [];
  /** This has the places of each form that is being read, the innermost first. */
  readonly #openForms: (() => readonly KeyPlace[])[] = [];
  #text: YamlText | null = null;
  #source = '';
  #errorCount = 0;

  constructor(file: PackageFile, format: YamlFormat, limits: YamlLimits = LIMITS) {
    this.path = file.path;
    this.format = format;
    this.#compose(file.content, limits);
  }

  get errorCount(): number {
    return this.#errorCount;
  }

  /** Returns the top-level mapping. Returns null if there is none, and reports that unless the file already has a finding. */
  rootNode(what: string): YAMLMap.Parsed | null {
    if (this.#text === null || this.findings.length > 0) return null;
    const { root } = this.#text;
    if (root !== null && isMap(root)) return root;
    this.error(this.format.valueInvalid, `${what} must be a mapping of keys`, root?.range[0] ?? 0);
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
    const around = () => this.#openForms.flatMap((places) => places());
    return this.format.placesAround?.(what, around) ?? around();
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
    this.findings.push({ code, severity, message: message.endsWith('?') ? message : `${message}.`, place });
  }

  place(offset: number): Place {
    const position = this.#text?.lines.linePos(offset);
    return {
      file: this.path,
      line: Math.max(position?.line ?? 1, 1),
      column: Math.max(position?.col ?? 1, 1),
    };
  }

  #compose(content: Uint8Array, limits: YamlLimits): void {
    const refuse = (message: string, offset = 0): void =>
      this.error(this.format.yamlInvalid, message, offset);
    if (content.byteLength > MAX_FILE_BYTES)
      return refuse(`the file has ${content.byteLength} bytes; the limit is ${MAX_FILE_BYTES}`);
    const decoded = decodeFileText(content);
    if (decoded === null) return refuse('the file is not UTF-8');
    this.#source = decoded;
    this.#text = composeYaml(decoded, limits);
    for (const { message, offset } of this.#text.problems)
      refuse(`the file cannot be read: ${message}`, offset);
  }
}
