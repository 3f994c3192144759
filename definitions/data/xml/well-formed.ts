/**
 * Checks that XML is well-formed, and reports the places of its errors.
 *
 * - Input with a document type declaration never reaches a parser.
 * - Accepted XML has one root, matching tags, unique attributes, declared prefixes and only the predefined entities.
 * - The bounds hold while the tree is built, so a hostile file costs one linear scan.
 */
import type * as Saxes from 'saxes';
import { commonJs } from '../../../base/load-package.ts';
import type { Steps } from '../../../base/steps.ts';
import { xmlBounds } from './bounds.ts';
import type { XmlCode } from './codes.ts';
import type { XmlProblem } from './decode-bytes.ts';
import type { LineIndex } from './line-index.ts';
import { shown } from './shown.ts';
import type { TreeBuilder } from './tree-builder.ts';

const { SaxesParser } = commonJs('saxes') as typeof Saxes;

/**
 * Each handler adds a property to the parser, and with nine of them V8 turns it into a dictionary, which parses four times
 * as slowly. An object of a subclass is made with room for more properties.
 */
class Parser extends SaxesParser<{ xmlns: true }> {}

const RESERVED_NAMES = new Set(['__proto__', 'constructor', 'prototype']);

/** The scan yields after this many characters, which take some tens of milliseconds. */
const STEP_LENGTH = 65_536;

/** Ends the scan from inside a handler. */
class ScanStopped extends Error {}

/** Returns the errors of the text, and gives its elements to `tree`. The tree is whole only if there is no error. */
export function* checkWellFormed(
  text: string,
  file: string,
  lines: LineIndex,
  tree: TreeBuilder,
): Steps<readonly XmlProblem[]> {
  if (text.trim() === '') {
    const message = 'the file is empty; export the model again';
    return [{ code: 'SUTRA.XML.EMPTY', message, place: { file, line: 1, column: 1 } }];
  }
  const doctypeAt = findDoctype(text);
  if (doctypeAt !== null) {
    const message = 'a document type declaration is not read; remove the <!DOCTYPE …>';
    return [{ code: 'SUTRA.XML.DOCTYPE_FORBIDDEN', message, place: { file, ...lines.placeAt(doctypeAt) } }];
  }
  return yield* new Scan(text, file, lines, tree).run();
}

/** Returns the offset of a document type declaration in the prolog, the only place where XML allows one, or null. */
export function findDoctype(text: string): number | null {
  let at = 0;
  for (;;) {
    at = skipSpace(text, at);
    const end = text.startsWith('<!--', at)
      ? text.indexOf('-->', at + 4)
      : text.startsWith('<?', at)
        ? text.indexOf('?>', at + 2)
        : -1;
    if (end === -1) {
      return /^<!doctype/i.test(text.slice(at, at + 9)) ? at : null;
    }
    at = text.indexOf('>', end) + 1;
  }
}

function skipSpace(text: string, from: number): number {
  let at = from;
  while (at < text.length && text.charCodeAt(at) <= 0x20) {
    at += 1;
  }
  return at;
}

class Scan {
  readonly #text: string;
  readonly #file: string;
  readonly #lines: LineIndex;
  readonly #parser = new Parser({ xmlns: true });
  readonly #problems: XmlProblem[] = [];
  readonly #tree: TreeBuilder;
  #elementCount = 0;
  #depth = 0;
  /** These fields hold the offset of the current start tag, and the number of its attributes so far. */
  #tagAt = 0;
  #attributeCount = 0;

  constructor(text: string, file: string, lines: LineIndex, tree: TreeBuilder) {
    this.#tree = tree;
    this.#text = text;
    this.#file = file;
    this.#lines = lines;
  }

  *run(): Steps<readonly XmlProblem[]> {
    const parser = this.#parser;
    parser.on('error', (error) => this.#onError(error));
    parser.on('xmldecl', ({ version }) => {
      if (version !== '1.0') {
        this.#stop(
          'SUTRA.XML.VERSION_UNSUPPORTED',
          `XML version ${shown(version ?? '')} is not read; declare version="1.0"`,
          0,
        );
      }
    });
    parser.on('doctype', () =>
      this.#stop(
        'SUTRA.XML.DOCTYPE_FORBIDDEN',
        'a document type declaration is not read; remove it',
        parser.position - 1,
      ),
    );
    parser.on('opentagstart', (tag) => this.#onOpenTagStart(tag.name));
    parser.on('attribute', ({ name, value }) => this.#onAttribute(name, value));
    parser.on('opentag', (tag) => {
      this.#elementCount += 1;
      this.#tree.open(tag, this.#tagAt);
    });
    parser.on('closetag', () => {
      this.#depth -= 1;
      this.#tree.close();
    });
    parser.on('text', (text) => this.#tree.text(text));
    parser.on('cdata', (text) => this.#tree.text(text));
    try {
      for (let at = 0; at < this.#text.length; at += STEP_LENGTH) {
        parser.write(this.#text.slice(at, at + STEP_LENGTH));
        yield;
      }
      parser.close();
    } catch (error) {
      if (!(error instanceof ScanStopped)) {
        throw error;
      }
    }
    return this.#problems;
  }

  #onError(error: Error): void {
    // The parser's line and column are removed from the message, because the finding has its own place.
    const message = error.message.replace(/^\d+:\d+: /, '').replace(/\.$/, '');
    // The parser notices these two errors only at the end of the start tag, so they are reported at its beginning.
    const at = /^(?:duplicate attribute|unbound namespace)/.test(message)
      ? this.#tagAt
      : this.#parser.position - 1;
    this.#add('SUTRA.XML.NOT_WELL_FORMED', `the file is not well-formed XML: ${message.slice(0, 200)}`, at);
    if (this.#problems.length >= xmlBounds.maxProblems) {
      throw new ScanStopped();
    }
  }

  #onOpenTagStart(name: string): void {
    // The parser has read `<`, the name and the character after it.
    const at = this.#parser.position - name.length - 2;
    this.#tagAt = at;
    this.#depth += 1;
    this.#attributeCount = 0;
    if (name.length > xmlBounds.maxNameLength) {
      this.#stop(
        'SUTRA.XML.VALUE_TOO_LONG',
        `the element name has ${name.length} characters, the limit is ${xmlBounds.maxNameLength}`,
        at,
      );
    }
    if (this.#depth > xmlBounds.maxDepth) {
      this.#stop(
        'SUTRA.XML.TOO_DEEP',
        `the elements are nested deeper than the limit of ${xmlBounds.maxDepth}`,
        at,
      );
    }
    if (this.#elementCount >= xmlBounds.maxElements) {
      this.#stop(
        'SUTRA.XML.TOO_MANY_ELEMENTS',
        `the file has more than the limit of ${xmlBounds.maxElements} elements`,
        at,
      );
    }
    this.#refuseReserved(name, at);
  }

  #onAttribute(name: string, value: string): void {
    this.#attributeCount += 1;
    const at = this.#parser.position - 1;
    if (this.#attributeCount > xmlBounds.maxAttributesPerElement) {
      this.#stop(
        'SUTRA.XML.TOO_MANY_ELEMENTS',
        `the element has more than the limit of ${xmlBounds.maxAttributesPerElement} attributes`,
        at,
      );
    }
    if (name.length > xmlBounds.maxNameLength) {
      this.#stop(
        'SUTRA.XML.VALUE_TOO_LONG',
        `the attribute name has ${name.length} characters, the limit is ${xmlBounds.maxNameLength}`,
        at,
      );
    }
    this.#refuseReserved(name, at);
    if (value.length > xmlBounds.maxAttributeLength) {
      const limit = xmlBounds.maxAttributeLength;
      this.#stop(
        'SUTRA.XML.VALUE_TOO_LONG',
        `the attribute ${shown(name)} has ${value.length} characters, the limit is ${limit}`,
        at,
      );
    }
  }

  /** These names are members of every JavaScript object's prototype, and readers look names up in objects. */
  #refuseReserved(name: string, at: number): void {
    if (RESERVED_NAMES.has(name)) {
      this.#add('SUTRA.XML.UNREADABLE', `the name ${shown(name)} is not read; choose another`, at);
    }
  }

  #add(code: XmlCode, message: string, offset: number): void {
    const place = this.#lines.placeAt(Math.min(Math.max(offset, 0), this.#text.length));
    this.#problems.push({ code, message, place: { file: this.#file, ...place } });
  }

  #stop(code: XmlCode, message: string, offset: number): never {
    this.#add(code, message, offset);
    throw new ScanStopped();
  }
}
