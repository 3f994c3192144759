/**
 * Reads a configuration file into dotted keys, each with its text and its place.
 *
 * - Every error has a line and a column, and one error does not hide the others.
 * - Values stay as they were written, so `8_080`, `0x10` and `1e3` reach the key's own parser, which refuses them.
 * - Aliases are refused. Settings need none, and they can expand a small file into a huge one.
 */
import { isAlias, isMap, isScalar, isSeq, LineCounter } from 'yaml';
import type { ParsedNode } from 'yaml';
import type { Finding, Place } from '../base/engine-error.ts';
import { decodeFileText, findYamlTypo } from '../base/file-text.ts';
import { parseYaml } from '../base/parse-yaml.ts';
import { quoteText } from '../base/quote-text.ts';
import { isSettingKey, settingRows } from './schema.ts';

/** One value of the file. `text` is null where the key has nothing after its colon. */
export interface FileSetting {
  /** The full key with dots, however the file nests it. */
  readonly key: string;
  /** The kind is `group` if the value is an empty map. */
  readonly kind: 'scalar' | 'group';
  readonly text: string | null;
  readonly place: Place;
}

export interface FileReading {
  readonly settings: readonly FileSetting[];
  readonly faults: readonly Finding[];
}

/** A real file has a few kilobytes. A hostile one of this size, full of brackets, takes the parser a second. */
export const MAX_FILE_BYTES = 262_144;
/** The deepest key has five parts. */
const MAX_DEPTH = 16;

/** Parses the bytes of a YAML file. `file` is used only to say where a value or an error is. */
export function readSettingsFile(content: Uint8Array, file: string): FileReading {
  const reader = new Reader(file);
  reader.read(content);
  return reader;
}

class Reader implements FileReading {
  readonly settings: FileSetting[] = [];
  readonly faults: Finding[] = [];
  readonly #file: string;
  #lines = new LineCounter();

  constructor(file: string) {
    this.#file = file;
  }

  read(content: Uint8Array): void {
    if (content.byteLength > MAX_FILE_BYTES) {
      this.#addError(0, `the file has ${content.byteLength} bytes; the limit is ${MAX_FILE_BYTES}`);
      return;
    }
    const text = decodeFileText(content);
    if (text === null) {
      this.#addError(0, 'the file is not UTF-8');
      return;
    }
    const { root, problems, lines } = parseYaml(text, { maxDepth: MAX_DEPTH });
    this.#lines = lines;
    for (const { kind, offset, message } of problems) {
      this.#addError(
        offset,
        kind === 'too-deep'
          ? `the file nests deeper than ${MAX_DEPTH} levels`
          : `the file is not valid YAML: ${message}`,
      );
    }
    if (root === null || problems.length > 0) return;
    this.#readRoot(root);
    // With a no-break space after its colon, a key is valid YAML: it is read as the value of the key above it.
    const isSuspect = this.faults.length > 0 || this.settings.some((each) => each.text?.includes(':\u00a0'));
    const typo = isSuspect ? findYamlTypo(text) : null;
    if (typo !== null) this.#addError(typo.offset, typo.message);
  }

  #readRoot(root: ParsedNode): void {
    if (isScalar(root) && root.value === null) {
      return;
    }
    if (!isMap(root)) {
      this.#addError(root.range[0], 'the file must be a map of keys, as `sutra: {http: {port: 8080}}`');
      return;
    }
    this.#walk(root, '');
  }

  #walk(node: ParsedNode, prefix: string): void {
    if (!isMap(node)) {
      this.#readValue(node, prefix);
      return;
    }
    const lineOf = new Map<string, number>();
    for (const { key, value } of node.items) {
      if (!isScalar(key) || key.value === null) {
        this.#addError(key.range[0], 'a key must be plain text');
        continue;
      }
      const name = typeof key.value === 'string' ? key.value : key.source;
      const dotted = prefix === '' ? name : `${prefix}.${name}`;
      const place = this.#place(key.range[0]);
      const earlier = lineOf.get(name);
      if (earlier !== undefined && isMap(value)) {
        // Values that appear twice are found by their dotted key; groups would silently merge.
        this.#addError(
          key.range[0],
          `${quoteText(dotted)} appears twice in one map: first in line ${earlier}`,
        );
      }
      lineOf.set(name, place.line ?? 1);
      if (value === null || (isScalar(value) && value.value === null)) {
        this.settings.push({ key: dotted, kind: 'scalar', text: null, place });
      } else if (isMap(value) && value.items.length === 0) {
        this.settings.push({ key: dotted, kind: 'group', text: null, place });
      } else {
        this.#walk(value, dotted);
      }
    }
  }

  #readValue(node: ParsedNode, key: string): void {
    if (isScalar(node)) {
      const text = typeof node.value === 'string' ? node.value : node.source;
      this.settings.push({ key, kind: 'scalar', text, place: this.#place(node.range[0]) });
    } else if (isSeq(node) && isSettingKey(key) && settingRows[key].kind === 'list') {
      const text = node.items.map((item) => (isScalar(item) ? item.source : '')).join(',');
      const place = this.#place(node.range[0]);
      this.settings.push({ key, kind: 'scalar', text: node.items.length === 0 ? 'none' : text, place });
    } else if (isAlias(node)) {
      this.#addError(node.range[0], `${quoteText(key)} is a YAML alias: write the value itself`);
    } else {
      this.#addError(node.range[0], `${quoteText(key)} is a list: a key has a single value`);
    }
  }

  #addError(offset: number, message: string): void {
    this.faults.push({
      code: 'SUTRA.CONFIG.FILE_MALFORMED',
      severity: 'error',
      message,
      place: this.#place(offset),
    });
  }

  #place(offset: number): Place {
    const { line, col } = this.#lines.linePos(offset);
    return { file: this.#file, line: Math.max(line, 1), column: Math.max(col, 1) };
  }
}
