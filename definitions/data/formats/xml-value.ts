/**
 * Converts between XML and values. An element becomes a property, and a repeated element a list. An attribute is `@name`, and
 * text beside attributes or elements is `#text`. The parser is that of models, with its limits and without DTDs.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { InvariantError } from '../../../base/invariant-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { toText } from '../values/number-text.ts';
import { isFeelNumber } from '../values/number.ts';
import { isContext, setProperty, Temporal, type Value } from '../values/value.ts';
import type { XmlElement } from '../xml/document.ts';
import { readXml } from '../xml/read-xml.ts';
import { FormatError } from './format-error.ts';
import type { Shape } from './shape.ts';
import { typedValue } from './typed-text.ts';

export const SCHEMA_INSTANCE = 'http://www.w3.org/2001/XMLSchema-instance';
const TEXT = '#text';
/** A repeated element takes two levels of a value, and a message's value may have 200 levels. */
export const MAX_XML_BODY_DEPTH = 90;

/** Tells the reader which types a schema gives to an element and its content. */
export interface XmlShape {
  is(type: 'array' | 'null' | 'object'): boolean;
  readonly items: XmlShape;
  property(name: string, namespace?: string): XmlShape;
  /** Returns the element with its defaults filled in and the shape of the type that it chooses, or null if it is nil. */
  resolve?(element: XmlElement): readonly [XmlElement, XmlShape] | null;
  /** Converts text to the element's type. @param place names the value in an error @throws FormatError */
  typed(text: string, place: () => string): Value;
}

/** Names lose their prefixes, because a sender may choose any. @throws FormatError */
export function readXmlValue(text: string, shape: Shape): Value {
  return childrenOf([readXmlRoot(text)], byJsonSchema(shape), {}, '');
}

function byJsonSchema(shape: Shape): XmlShape {
  return {
    is: (type) => shape.is(type),
    get items() {
      return byJsonSchema(shape.items);
    },
    property: (name) => byJsonSchema(shape.property(name)),
    typed: (text, place) => typedValue(text, shape, 'xml', place),
  };
}

/** Returns the content of the element as a value, without the element's name. @throws FormatError */
export function elementValue(element: XmlElement, shape: XmlShape): Value {
  return valueOf(element, shape, '', 1);
}

/** @throws FormatError */
export function readXmlRoot(text: string): XmlElement {
  // The text is decoded already, whatever its declaration says.
  const content = Buffer.from(
    text.trimStart().replace(/^(<\?xml\s[^>]*?)\sencoding\s*=\s*(?:"[^"]*"|'[^']*')/, '$1'),
  );
  const { document, findings } = readXml({ path: 'body', content });
  if (document !== null) return document.root;
  const [first] = findings;
  if (first === undefined) throw new InvariantError('XML was refused without a finding');
  const { code, message, place } = first;
  const reason = code === 'SUTRA.XML.EMPTY' ? 'it is empty' : message.replace('the file', 'it');
  throw new FormatError(`${reason} (line ${place.line ?? 1})`, /TOO_(?:LARGE|MANY)/.test(code));
}

function childrenOf(
  children: readonly XmlElement[],
  shape: XmlShape,
  into: Record<string, Value>,
  path: string,
  depth = 0,
): Value {
  if (depth === MAX_XML_BODY_DEPTH && children.length > 0)
    throw new FormatError(`its elements are nested deeper than ${MAX_XML_BODY_DEPTH}`);
  const byName = new Map<string, XmlElement[]>();
  for (const child of children) getOrAdd(byName, child.localName, () => []).push(child);
  for (const [name, elements] of byName) {
    const values = elements.map((each) => {
      const own = shape.property(name, each.namespace);
      return valueOf(each, own.is('array') ? own.items : own, `${path}/${name}`, depth + 1);
    });
    setProperty(
      into,
      name,
      values.length > 1 || shape.property(name).is('array') ? values : (values[0] ?? null),
    );
  }
  return into;
}

/** Returns the value of an attribute such as `xsi:type`. */
export function instanceAttribute({ attributes }: XmlElement, name: string): string | undefined {
  return attributes.find(({ namespace, localName }) => namespace === SCHEMA_INSTANCE && localName === name)
    ?.value;
}

function valueOf(element: XmlElement, declared: XmlShape, path: string, depth: number): Value {
  const resolved =
    declared.resolve === undefined ? ([element, declared] as const) : declared.resolve(element);
  if (resolved === null || /^(?:true|1)$/.test(instanceAttribute(element, 'nil') ?? '')) return null;
  const [{ attributes, children, text }, shape] = resolved;
  const typed = (found: string, own: XmlShape, name = ''): Value =>
    found.trim() === '' && own.is('null') ? null : own.typed(found, () => quoteText(path + name));
  const own = attributes.filter(({ namespace }) => namespace !== SCHEMA_INSTANCE);
  if (own.length + children.length === 0 && !shape.is('object')) return typed(text, shape);
  const value: Record<string, Value> = {};
  // Attributes keep their prefixes only if two of them have the same local name.
  const hasClash = new Set(own.map(({ localName }) => localName)).size < own.length;
  for (const { name, namespace, localName, value: found } of own) {
    const key = `@${hasClash ? name : localName}`;
    value[key] = typed(found, shape.property(key, namespace), `/${key}`);
  }
  if (text.trim() !== '') value[TEXT] = typed(text, shape.property(TEXT));
  return childrenOf(children, shape, value, path, depth);
}

const NAME = /^[\p{L}_][\p{L}\p{Nd}_.-]*(?::[\p{L}_][\p{L}\p{Nd}_.-]*)?$/u;
/** Matches the characters that XML cannot carry, even when escaped. Source: XML 1.0 §2.2. */
const FORBIDDEN = /[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/u;
const ESCAPES: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' };

/** Writes XML without a declaration, so that only the content type names the charset. Null is left out. @throws FormatError */
export function writeXmlValue(value: Value): string {
  const [root, ...others] = isContext(value) ? Object.entries(value) : [];
  if (root === undefined || others.length > 0 || Array.isArray(root[1]))
    throw new FormatError('it must be a context with one entry, the root element');
  return elementOf(root[0], root[1] ?? '');
}

function elementOf(name: string, value: Value): string {
  if (value === null) return '';
  if (Array.isArray(value)) return (value as readonly Value[]).map((item) => elementOf(name, item)).join('');
  let [attributes, content] = ['', ''];
  for (const [key, inner] of isContext(value) ? Object.entries(value) : [[TEXT, value] as const]) {
    if (inner === null) continue;
    if (key.startsWith('@'))
      attributes += ` ${checkedName(key.slice(1))}="${escaped(inner, name, /[&<>"\t\n\r]/g)}"`;
    else content += key === TEXT ? escaped(inner, name, /[&<>\r]/g) : elementOf(key, inner);
  }
  return `<${checkedName(name)}${attributes}>${content}</${name}>`;
}

/** The result is safe as text, and in an attribute with either kind of quotes. @throws FormatError */
export function escapeXml(text: string): string {
  return escaped(requireXmlText(text), '', /[&<>"'\t\n\r]/g);
}

/** @throws FormatError if the text has a character that XML forbids everywhere */
export function requireXmlText(text: string): string {
  if (FORBIDDEN.test(text)) throw new FormatError('it has a character that XML cannot carry');
  return text;
}

function checkedName(name: string): string {
  if (NAME.test(name)) return name;
  throw new FormatError(`the key ${quoteText(name)} is no XML name`);
}

function escaped(value: Value, element: string, special: RegExp): string {
  const text = isFeelNumber(value) ? toText(value) : value instanceof Temporal ? value.text : value;
  if (typeof text === 'boolean') return String(text);
  if (typeof text !== 'string' || FORBIDDEN.test(text))
    throw new FormatError(
      `an attribute or the text of ${quoteText(element)} is a list or context, or has a control character`,
    );
  return text.replaceAll(special, (character) => ESCAPES[character] ?? `&#${character.charCodeAt(0)};`);
}
