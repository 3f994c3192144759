/** Represents an XML document as a tree, with resolved namespaces and the exact place of each part in its file. */
import type { Place } from '../../../base/engine-error.ts';
import { decodeAttribute, decodeText, rawIndex } from './entities.ts';
import type { LineIndex } from './line-index.ts';

export interface XmlAttribute {
  /** The name is as the file has it, with its prefix. */
  readonly name: string;
  /** The namespace is empty for an attribute without a prefix. */
  readonly namespace: string;
  readonly localName: string;
  readonly value: string;
}

export interface XmlElement {
  /** The name is as the file has it, with its prefix. */
  readonly name: string;
  /** The namespace is empty if none is declared. */
  readonly namespace: string;
  readonly localName: string;
  /** The attributes do not include namespace declarations. */
  readonly attributes: readonly XmlAttribute[];
  readonly children: readonly XmlElement[];
  /** Holds the element's own text, with CDATA and spaces. It is empty if there is only white space between child elements. */
  readonly text: string;
  /** Counts the characters of the parent's text before this element. It is absent if the element was not read from a file. */
  readonly textAt?: number;
  /** This is the offset of the start tag's `<` in the decoded file. */
  readonly offset: number;
  /** A value that is a QName is resolved by these prefixes. */
  readonly prefixes: XmlPrefixes;
}

export interface XmlPrefixes {
  /** Returns the namespace that a prefix has inside the element. The default namespace has the empty prefix. */
  get(prefix: string): string | undefined;
  /** Lists the namespaces that the element declares, or else those of its nearest ancestor that declares any. */
  values(): Iterable<string>;
}

/** Returns the value of the attribute that has this name and no namespace, or null. */
export function attributeOf(element: XmlElement, localName: string): string | null {
  return findAttribute(element, localName)?.value ?? null;
}

export function findAttribute(element: XmlElement, localName: string): XmlAttribute | null {
  return (
    element.attributes.find((attribute) => attribute.namespace === '' && attribute.localName === localName) ??
    null
  );
}

const ATTRIBUTE = /\s+([^\s=/>]+)\s*=\s*(?:"([^"]*)"|'([^']*)')/y;

/** Holds a tree of elements, and finds the place of each part in the author's file. */
export interface XmlDocument {
  readonly file: string;
  readonly root: XmlElement;
  /** Returns the place of the element's start tag. */
  placeOf(element: XmlElement): Place;
  /** Returns the place of the attribute's name in the start tag. */
  placeOfAttribute(element: XmlElement, attribute: XmlAttribute): Place;
  /** Returns the place of the character at `index` of the attribute's value. */
  placeInAttribute(element: XmlElement, attribute: XmlAttribute, index: number): Place;
  /** Returns the place of the character at `index` of the element's text, provided that no child element comes before it. */
  placeInText(element: XmlElement, index: number): Place;
}

export class ParsedXmlDocument implements XmlDocument {
  readonly file: string;
  readonly root: XmlElement;
  readonly #text: string;
  readonly #lines: LineIndex;

  constructor(file: string, root: XmlElement, text: string, lines: LineIndex) {
    this.file = file;
    this.root = root;
    this.#text = text;
    this.#lines = lines;
  }

  placeOf(element: XmlElement): Place {
    return this.#placeAt(element.offset);
  }

  placeOfAttribute(element: XmlElement, attribute: XmlAttribute): Place {
    return this.#placeAt(this.#findAttribute(element, attribute)?.nameAt ?? element.offset);
  }

  placeInAttribute(element: XmlElement, attribute: XmlAttribute, index: number): Place {
    const found = this.#findAttribute(element, attribute);
    if (found === null) {
      return this.#placeAt(element.offset);
    }
    // A value whose white space was collapsed may begin later than the written value.
    const start = Math.max(0, decodeAttribute(found.raw).indexOf(attribute.value));
    return this.#placeAt(found.valueAt + rawIndex(found.raw, start + index));
  }

  placeInText(element: XmlElement, index: number): Place {
    return this.#placeAt(this.#textOffset(this.#startTagEnd(element), index));
  }

  #placeAt(offset: number): Place {
    return { file: this.file, ...this.#lines.placeAt(offset) };
  }

  #findAttribute(
    element: XmlElement,
    attribute: XmlAttribute,
  ): { nameAt: number; valueAt: number; raw: string } | null {
    ATTRIBUTE.lastIndex = element.offset + 1 + element.name.length;
    for (let match = ATTRIBUTE.exec(this.#text); match !== null; match = ATTRIBUTE.exec(this.#text)) {
      const [whole, name = ''] = match;
      if (name === attribute.name) {
        const raw = match[2] ?? match[3] ?? '';
        return {
          nameAt: match.index + whole.length - whole.trimStart().length,
          valueAt: match.index + whole.length - 1 - raw.length,
          raw,
        };
      }
    }
    return null;
  }

  /** Returns the offset after the start tag's `>`. */
  #startTagEnd(element: XmlElement): number {
    let at = element.offset + 1 + element.name.length;
    ATTRIBUTE.lastIndex = at;
    while (ATTRIBUTE.test(this.#text)) {
      at = ATTRIBUTE.lastIndex;
    }
    return this.#text.indexOf('>', at) + 1;
  }

  /** Finds a text character's offset in the file, across references, CDATA sections and comments. It stops at the first tag. */
  #textOffset(from: number, index: number): number {
    const text = this.#text;
    let at = from;
    let left = index;
    while (at < text.length) {
      if (text.startsWith('<![CDATA[', at)) {
        const start = at + '<![CDATA['.length;
        const end = text.indexOf(']]>', start);
        if (left < end - start) {
          return start + left;
        }
        left -= end - start;
        at = end + ']]>'.length;
      } else if (text.startsWith('<!--', at)) {
        at = text.indexOf('-->', at + 4) + '-->'.length;
      } else if (text.startsWith('<?', at)) {
        at = text.indexOf('?>', at) + '?>'.length;
      } else {
        const next = text.indexOf('<', at);
        const run = text.slice(at, next === -1 ? text.length : next);
        const decodedLength = decodeText(run).length;
        if (left < decodedLength || next === -1 || !/^<[!?]/.test(text.slice(next, next + 2))) {
          return at + Math.min(rawIndex(run, left), run.length);
        }
        left -= decodedLength;
        at = next;
      }
    }
    return at;
  }
}
