/** Cuts an XML file into the texts of its elements, from which it can be put together again exactly. */
import { EngineError } from '../../../base/engine-error.ts';
import { InvariantError } from '../../../base/invariant-error.ts';
import { decodeXmlBytes } from '../../data/xml/decode-bytes.ts';
import type { XmlElement } from '../../data/xml/document.ts';
import { readXml } from '../../data/xml/read-xml.ts';

export interface WrittenElement {
  readonly element: XmlElement;
  /** The white space, comments and text between the previous tag and this element. */
  readonly lead: string;
  readonly startTag: string;
  readonly children: readonly WrittenElement[];
  /** The content after the last child, or all content if there is no child. */
  readonly tail: string;
  /** This is empty if the start tag closes itself. */
  readonly endTag: string;
  /** The offset after the element. */
  readonly end: number;
}

const START_TAG = /<[^"'>]*(?:(?:"[^"]*"|'[^']*')[^"'>]*)*>/y;
const END_TAG_OR_OTHER_MARKUP = /<!--[^]*?-->|<!\[CDATA\[[^]*?\]\]>|<\?[^]*?\?>|(<\/[^>]*>)/g;

/** @throws EngineError SUTRA.XML.* */
export function readWritten(content: Uint8Array): { readonly text: string; readonly root: WrittenElement } {
  const { document, findings } = readXml({ path: '', content });
  const decoded = decodeXmlBytes(content, '');
  if (document !== null && decoded.ok)
    return { text: decoded.text, root: cut(decoded.text, document.root, 0) };
  const [finding] = findings;
  if (finding === undefined) throw new InvariantError('an XML file was refused without a finding');
  throw new EngineError(finding.code, `the model is not valid XML: ${finding.message}`);
}

function cut(text: string, element: XmlElement, from: number): WrittenElement {
  const lead = text.slice(from, element.offset);
  START_TAG.lastIndex = element.offset;
  const startTag = START_TAG.exec(text)?.[0] ?? '';
  let at = element.offset + startTag.length;
  const children = element.children.map((child) => {
    const written = cut(text, child, at);
    at = written.end;
    return written;
  });
  const [endTag, endTagAt] = startTag.endsWith('/>') ? ['', at] : nextEndTag(text, at);
  return {
    element,
    lead,
    startTag,
    children,
    tail: text.slice(at, endTagAt),
    endTag,
    end: endTagAt + endTag.length,
  };
}

function nextEndTag(text: string, from: number): readonly [tag: string, offset: number] {
  END_TAG_OR_OTHER_MARKUP.lastIndex = from;
  while (true) {
    const match = END_TAG_OR_OTHER_MARKUP.exec(text);
    if (match === null) return ['', text.length];
    if (match[1] !== undefined) return [match[1], match.index];
  }
}

/** Names an element or an attribute whatever its prefix is. */
export function fullName({ namespace, localName }: Pick<XmlElement, 'namespace' | 'localName'>): string {
  return `${namespace} ${localName}`;
}

export function childrenNamed(
  { element, children }: WrittenElement,
  localName: string,
): readonly WrittenElement[] {
  return children.filter(
    (child) => child.element.localName === localName && child.element.namespace === element.namespace,
  );
}

/** Lists an element and all that are inside it, in the order of the file. */
export function elementsIn(written: WrittenElement): readonly WrittenElement[] {
  return [written, ...written.children.flatMap(elementsIn)];
}

/** This text takes the place of that between two offsets. */
export interface Replacement {
  readonly from: number;
  readonly to: number;
  readonly text: string;
}

/** The replacements must not overlap. Those at one offset keep their order. */
export function withReplacements(original: string, replacements: readonly Replacement[]): string {
  let [result, at] = ['', 0];
  for (const { from, to, text } of replacements.toSorted((one, other) => one.from - other.from)) {
    result += original.slice(at, from) + text;
    at = to;
  }
  return result + original.slice(at);
}
