/** The small part of XSLT 1.0 that packages of the original format use. Anything else is refused. */
import { quoteText } from '../../../base/quote-text.ts';
import { escapeXml, readXmlRoot } from '../../data/formats/xml-value.ts';
import type { PackageFile } from '../../data/package-file.ts';
import { isContext, type Value } from '../../data/values/value.ts';
import { attributeOf, type XmlDocument, type XmlElement } from '../../data/xml/document.ts';
import { readXml } from '../../data/xml/read-xml.ts';
import type { CompiledExpression } from '../../feel.ts';
import { SOURCE_TEXT, ANY_PART } from '../../model/variables/template-names.ts';
import { scalarText } from './escaping.ts';
import { partOf } from './functions.ts';
import { atTag, Reads, TemplateSyntaxError, templateOf, type Rendering } from './template.ts';

const XSL = 'http://www.w3.org/1999/XSL/Transform';
const PARAMETER = /^\$([\p{L}_][\p{L}\p{N}_.-]*(?:\/@?[\p{L}_][\p{L}\p{N}_.-]*)*)$/u;
const FIRST_ELEMENT = /^\/\/\*\[\s*local-name\(\)\s*=\s*(['"])([^'"]+)\1\s*\]$/;

type Part = string | ((rendering: Rendering) => string);

/** @throws TemplateSyntaxError */
export function compileXslt(file: PackageFile): CompiledExpression {
  const { document, findings } = readXml(file);
  if (document === null) throw new TemplateSyntaxError(findings[0]?.message ?? '', findings[0]?.place ?? {});
  const translation = new Translation(document);
  const parts = translation.stylesheet();
  const text = parts.filter((part) => typeof part === 'string').join(' ');
  return templateOf(file.path, text, translation.reads, (rendering) => {
    for (const part of parts) rendering.write(typeof part === 'string' ? part : part(rendering));
  });
}

class Translation {
  readonly reads = new Reads();
  readonly #document: XmlDocument;
  readonly #parameters = new Set<string | null>();
  #escape: (text: string) => string = escapeXml;

  constructor(document: XmlDocument) {
    this.#document = document;
  }

  stylesheet(): readonly Part[] {
    const { root } = this.#document;
    if (!isXsl(root, 'stylesheet') && !isXsl(root, 'transform'))
      throw this.#problem(root, 'it is no xsl:stylesheet');
    const [template, second] = root.children.filter(
      (child) => !isXsl(child, 'param') && !isXsl(child, 'output'),
    );
    if (
      template === undefined ||
      second !== undefined ||
      !isXsl(template, 'template') ||
      attributeOf(template, 'match') !== '/'
    )
      throw this.#problem(
        second ?? template ?? root,
        'it may have only xsl:output, xsl:param and one template that matches "/"',
      );
    for (const parameter of root.children.filter((child) => isXsl(child, 'param'))) {
      this.#allowOnly(parameter, 'name');
      this.#parameters.add(attributeOf(parameter, 'name'));
    }
    const output = root.children.find((child) => isXsl(child, 'output'));
    const isText = output !== undefined && attributeOf(output, 'method') === 'text';
    if (isText) this.#escape = (text) => text;
    const isBare = isText || (output !== undefined && attributeOf(output, 'omit-xml-declaration') === 'yes');
    return [isBare ? '' : '<?xml version="1.0" encoding="UTF-8"?>', ...this.#content(template, new Map())];
  }

  /** Compiles an element's content. @param declared the namespaces that the output has declared so far, by prefix */
  #content(parent: XmlElement, declared: ReadonlyMap<string, string>): readonly Part[] {
    const texts = [0, ...parent.children.map(({ textAt }) => textAt)].map((from, index) =>
      parent.text.slice(from, parent.children[index]?.textAt),
    );
    const text = (index: number): string =>
      (texts[index] ?? '').trim() === '' ? '' : this.#escape(texts[index] ?? '');
    return [
      text(0),
      ...parent.children.flatMap((child, index) => [...this.#element(child, declared), text(index + 1)]),
    ];
  }

  #element(element: XmlElement, outer: ReadonlyMap<string, string>): readonly Part[] {
    if (isXsl(element, 'value-of')) {
      this.#allowOnly(element, 'select');
      return [this.#select(element, attributeOf(element, 'select') ?? '')];
    }
    if (element.namespace === XSL)
      throw this.#problem(element, `xsl:${element.localName} is not supported; use Handlebars`);
    const declared = new Map(outer);
    const parts: Part[] = [`<${element.name}`];
    for (const { name, namespace } of [
      element,
      ...element.attributes.filter((each) => each.namespace !== ''),
    ]) {
      const prefix = name.includes(':') ? name.slice(0, name.indexOf(':')) : '';
      if (namespace === XSL) throw this.#problem(element, `the attribute ${name} is not supported`);
      if (prefix === 'xml' || (declared.get(prefix) ?? '') === namespace) continue;
      declared.set(prefix, namespace);
      parts.push(` xmlns${prefix === '' ? '' : `:${prefix}`}="${escapeXml(namespace)}"`);
    }
    for (const { name, value } of element.attributes)
      parts.push(` ${name}="`, ...this.#attribute(element, value), '"');
    const content = this.#content(element, declared).filter((part) => part !== '');
    return content.length === 0 ? [...parts, '/>'] : [...parts, '>', ...content, `</${element.name}>`];
  }

  #attribute(element: XmlElement, value: string): readonly Part[] {
    return [...value.matchAll(/\{\{|\}\}|\{([^{}]*)\}|[^{}]+|[{}]/g)].map(([whole, expression]) => {
      if (whole === '{' || whole === '}')
        throw this.#problem(element, 'a brace in an attribute has no partner');
      if (expression !== undefined) return this.#select(element, expression);
      return whole === '{{' || whole === '}}' ? whole.charAt(0) : escapeXml(whole);
    });
  }

  /** A missing value gives empty text, as in XPath. */
  #select(element: XmlElement, expression: string): Part {
    const [name = '', ...path] = PARAMETER.exec(expression.trim())?.[1]?.split('/') ?? [];
    const wanted = FIRST_ELEMENT.exec(expression.trim())?.[2];
    if (wanted === undefined && !this.#parameters.has(name)) {
      const supported = "$name or $name/Child of an xsl:param, or //*[local-name()='X']";
      throw this.#problem(
        element,
        `the expression ${quoteText(expression)} is not supported; write ${supported}`,
      );
    }
    for (const each of wanted === undefined ? [name] : [SOURCE_TEXT, 'payload']) this.reads.variable(each);
    for (const each of [...path, ANY_PART]) this.reads.mentions.add(each);
    const [place, escape] = [this.#document.placeOf(element), this.#escape];
    const read = (rendering: Rendering): Value =>
      wanted === undefined
        ? path.reduce((value, key) => partOf(firstOf(value), key), rendering.variable(name))
        : received(rendering, wanted);
    return (rendering) =>
      atTag(quoteText(expression), place, () => escape(stringOf(firstOf(read(rendering)))));
  }

  #allowOnly(element: XmlElement, attribute: string): void {
    const { attributes, children, text, localName } = element;
    if (attributes.some(({ name }) => name !== attribute) || children.length > 0 || text.trim() !== '')
      throw this.#problem(element, `xsl:${localName} may have only the attribute ${attribute}`);
  }

  #problem(element: XmlElement, message: string): TemplateSyntaxError {
    return new TemplateSyntaxError(message, this.#document.placeOf(element));
  }
}

function isXsl({ namespace, localName }: XmlElement, name: string): boolean {
  return namespace === XSL && localName === name;
}

function firstOf(value: Value): Value {
  return Array.isArray(value) ? ((value as readonly Value[])[0] ?? null) : value;
}

/** The string value of XPath: all text inside, without that of attributes. */
function stringOf(value: Value): string {
  if (Array.isArray(value)) return (value as readonly Value[]).map(stringOf).join('');
  if (!isContext(value)) return scalarText(value ?? '');
  return stringOf(Object.entries(value).flatMap(([key, inner]) => (key.startsWith('@') ? [] : [inner])));
}

const roots = new WeakMap<Rendering, XmlElement>();

/** The first element of that name in the received XML, or in the payload of a message that was no XML. */
function received(rendering: Rendering, name: string): Value {
  const source = rendering.variable(SOURCE_TEXT);
  if (typeof source !== 'string') return null;
  rendering.meter.spendCharacters(source.length);
  if (!source.trimStart().startsWith('<')) return propertyIn(rendering.variable('payload'), name) ?? null;
  if (!roots.has(rendering)) rendering.meter.spend(source.length);
  const root = roots.get(rendering) ?? readXmlRoot(source);
  roots.set(rendering, root);
  const textIn = ({ text, children }: XmlElement): string => text + children.map(textIn).join('');
  const search = (element: XmlElement): string | undefined =>
    element.localName === name ? textIn(element) : firstFound(element.children, search);
  return search(root) ?? null;
}

function propertyIn(value: Value, name: string): Value | undefined {
  if (!isContext(value) && !Array.isArray(value)) return undefined;
  const entries = Object.entries(value as Readonly<Record<string, Value>>);
  return firstFound(entries, ([key, inner]) => (key === name ? inner : propertyIn(inner, name)));
}

function firstFound<Item, Found>(
  items: readonly Item[],
  find: (item: Item) => Found | undefined,
): Found | undefined {
  for (const item of items) {
    const found = find(item);
    if (found !== undefined) return found;
  }
  return undefined;
}
