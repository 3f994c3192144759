/** Builds the tree of elements from the events of the parser. */
import type { SaxesTagNS } from 'saxes';
import type { XmlAttribute, XmlElement, XmlPrefixes } from './document.ts';
import { collapsed } from './schema-values.ts';

const XML_NAMESPACE = 'http://www.w3.org/XML/1998/namespace';

/** Returns whether a format's schema gives an attribute a type whose white space is collapsed. */
export type IsCollapsed = (element: string, attribute: Omit<XmlAttribute, 'value'>) => boolean;

interface OpenElement extends XmlElement {
  readonly children: XmlElement[];
  text: string;
}

export class TreeBuilder {
  /** The root is null until its start tag has been read. */
  root: XmlElement | null = null;
  readonly #isCollapsed: IsCollapsed;
  readonly #open: OpenElement[] = [];

  constructor(isCollapsed: IsCollapsed) {
    this.#isCollapsed = isCollapsed;
  }

  /** @param offset the position of the tag's `<` */
  open(tag: SaxesTagNS, offset: number): void {
    const parent = this.#open.at(-1);
    const attributes: XmlAttribute[] = [];
    for (const { name, prefix, local: localName, uri: namespace, value } of Object.values(tag.attributes)) {
      if (name === 'xmlns' || prefix === 'xmlns') continue;
      const isCollapsed = this.#isCollapsed(tag.uri, { name, namespace, localName });
      attributes.push({ value: isCollapsed ? collapsed(value) : value, name, namespace, localName });
    }
    const element: OpenElement = {
      name: tag.name,
      namespace: tag.uri,
      localName: tag.local,
      attributes,
      children: [],
      text: '',
      textAt: parent?.text.length ?? 0,
      offset,
      prefixes: withDeclared(parent?.prefixes ?? new Map([['xml', XML_NAMESPACE]]), tag.ns),
    };
    parent?.children.push(element);
    this.root ??= element;
    this.#open.push(element);
  }

  text(text: string): void {
    const element = this.#open.at(-1);
    if (element !== undefined) element.text += text;
  }

  close(): void {
    const element = this.#open.pop();
    if (element !== undefined && element.children.length > 0 && element.text.trim() === '') element.text = '';
  }
}

/** Links to the outer prefixes, because copying them for each element that declares a prefix would take quadratic memory. */
function withDeclared(outer: XmlPrefixes, declarations: Readonly<Record<string, string>>): XmlPrefixes {
  const entries = Object.entries(declarations);
  if (entries.length === 0) return outer;
  const declared = new Map(entries);
  return { get: (prefix) => declared.get(prefix) ?? outer.get(prefix), values: () => declared.values() };
}
