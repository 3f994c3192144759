/**
 * What a schema says about the values of its elements: which are numbers, booleans or lists, and in which order they stand.
 * It decides nothing about validity, and it is used only on schemas that libxml2 has accepted.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { XmlShape } from '../formats/xml-value.ts';
import { readNumberLiteral } from '../values/number-literal.ts';
import { isContext, type Value } from '../values/value.ts';
import { attributeOf, type XmlElement } from '../xml/document.ts';

export const XS = 'http://www.w3.org/2001/XMLSchema';
const NUMBER_TYPE =
  /^(?:decimal|float|double|(?:non)?(?:positive|negative)integer|integer|(?:unsigned)?(?:long|int|short|byte))$/i;
const NUMBER = /^([-+]?)0*(\d*)(?:\.(\d*))?(e[-+]?\d+)?$/i;
const BOOLEANS: Readonly<Record<string, boolean>> = {
  __proto__: null as never,
  true: true,
  1: true,
  false: false,
  0: false,
};

/** A part of a schema. An included file without a target namespace has that of the file which includes it. */
export interface Part {
  readonly element: XmlElement;
  readonly schema: XmlElement;
  readonly namespace: string;
}

type Scalar = 'number' | 'boolean' | 'string';

interface Content {
  scalar: Scalar;
  /** By name, attributes with their `@`, in the order of the schema. */
  readonly members: Map<string, ElementShape>;
  isComplex: boolean;
}

/** The global definitions of a schema and of all that it imports. */
export class SchemaIndex {
  readonly #parts = new Map<string, Part>();
  readonly #contents = new Map<XmlElement, Content>();
  readonly #substitutes = new Map<Part | undefined, Part[]>();

  constructor(schemas: readonly Omit<Part, 'element'>[]) {
    const parts = schemas.flatMap((each) => childrenOf({ ...each, element: each.schema }));
    for (const part of parts)
      this.#parts.set(
        keyOf(part.element.localName, part.namespace, attributeOf(part.element, 'name') ?? ''),
        part,
      );
    for (const part of parts) {
      const head = this.#find(part, 'substitutionGroup', 'element');
      if (head !== undefined) getOrAdd(this.#substitutes, head, () => []).push(part);
    }
  }

  shapeOf(part: Part, isList = false): ElementShape {
    const form = attributeOf(part.element, 'form') ?? attributeOf(part.schema, 'elementFormDefault');
    const isQualified = form === 'qualified' || part.schema.children.includes(part.element);
    return new ElementShape(isQualified ? part.namespace : '', isList, () => this.#contentOf(part));
  }

  /** Of an element, an attribute or a type. */
  #contentOf(part: Part): Content {
    return getOrAdd(this.#contents, part.element, () => {
      const content: Content = { scalar: 'string', members: new Map(), isComplex: false };
      this.#collect(part, content, false);
      return content;
    });
  }

  #collect(part: Part, content: Content, repeats: boolean): void {
    const { element } = part;
    for (const attribute of ['type', 'base']) {
      const [namespace, name] = nameIn(part, attribute);
      const type =
        this.#parts.get(keyOf('complexType', namespace, name)) ??
        this.#parts.get(keyOf('simpleType', namespace, name));
      if (namespace === XS)
        content.scalar = NUMBER_TYPE.test(name) ? 'number' : name === 'boolean' ? 'boolean' : 'string';
      else if (type !== undefined)
        inherit(content, this.#contentOf(type), element.localName === 'restriction');
    }
    for (const child of childrenOf(part)) {
      const { localName } = child.element;
      const isRepeated = repeats || !/^0*[01]$/.test(attributeOf(child.element, 'maxOccurs')?.trim() ?? '1');
      const target = this.#find(child, 'ref', localName) ?? child;
      if (localName === 'element' || localName === 'attribute') this.#addMember(target, content, isRepeated);
      else if (localName === 'any') content.isComplex = true;
      // The members of a union or list stay text.
      else if (!['union', 'list', 'annotation'].includes(localName))
        this.#collect(target, content, isRepeated);
    }
  }

  #addMember(part: Part, content: Content, repeats: boolean): void {
    const isAttribute = part.element.localName === 'attribute';
    const name = `${isAttribute ? '@' : ''}${attributeOf(part.element, 'name') ?? ''}`;
    content.isComplex = true;
    content.members.set(
      name,
      this.shapeOf(part, !isAttribute && (repeats || content.members.get(name)?.is('array') === true)),
    );
    for (const substitute of this.#substitutes.get(part) ?? []) this.#addMember(substitute, content, repeats);
  }

  #find(part: Part, attribute: string, kind: string): Part | undefined {
    return attributeOf(part.element, attribute) === null
      ? undefined
      : this.#parts.get(keyOf(kind, ...nameIn(part, attribute)));
  }
}

/** A restriction lists again the elements that it keeps. */
function inherit(content: Content, base: Content, isRestriction: boolean): void {
  content.scalar = base.scalar;
  content.isComplex ||= base.isComplex;
  for (const [name, shape] of base.members)
    if (!isRestriction || name.startsWith('@')) content.members.set(name, shape);
}

function childrenOf(part: Part): readonly Part[] {
  return part.element.children.flatMap((element) => (element.namespace === XS ? [{ ...part, element }] : []));
}

function keyOf(kind: string, namespace: string, name: string): string {
  return `${kind} ${name} ${namespace}`;
}

function nameIn({ element, schema, namespace }: Part, attribute: string): [namespace: string, name: string] {
  const text = attributeOf(element, attribute)?.trim();
  if (text === undefined) return ['', ''];
  const colon = text.indexOf(':');
  const own = element.prefixes.get(text.slice(0, Math.max(colon, 0))) ?? '';
  return [
    own === '' && attributeOf(schema, 'targetNamespace') === null ? namespace : own,
    text.slice(colon + 1),
  ];
}

const UNKNOWN: Content = { scalar: 'string', members: new Map(), isComplex: false };

export class ElementShape implements XmlShape {
  /** Of what the schema does not declare, such as the content of `xs:any`. It stays in the namespace around it. */
  static readonly unknown = new ElementShape(null, false, () => UNKNOWN);

  readonly namespace: string | null;
  readonly #isList: boolean;
  readonly #content: () => Content;

  constructor(namespace: string | null, isList: boolean, content: () => Content) {
    this.namespace = namespace;
    this.#isList = isList;
    this.#content = content;
  }

  /** An element that may have attributes or elements is always a context, so that a path into it does not depend on the sender. */
  is(type: string): boolean {
    return type === 'array' ? this.#isList : type === 'object' && this.#content().isComplex;
  }

  get items(): ElementShape {
    return this;
  }

  property(name: string): ElementShape {
    return name === '#text' ? this : (this.#content().members.get(name) ?? ElementShape.unknown);
  }

  /** What is not of its type stays text, and so does a number that cannot be kept exactly. */
  typed(text: string): Value {
    const { scalar } = this.#content();
    if (scalar === 'boolean') return BOOLEANS[text.trim()] ?? text;
    const match =
      scalar === 'number' && text.length <= 100 && /^\s*[-+]?\.?\d/.test(text)
        ? NUMBER.exec(text.trim())
        : null;
    if (match === null) return text;
    const [, sign, whole, fraction, exponent = ''] = match;
    return (
      readNumberLiteral(`${sign === '-' ? '-' : ''}${whole || '0'}.${fraction || '0'}${exponent}`) ?? text
    );
  }

  /** The value with its keys in the order of the schema, and with `@xmlns` wherever the namespace changes. */
  arranged(value: Value, outerNamespace: string): Value {
    if (Array.isArray(value))
      return (value as readonly Value[]).map((item) => this.arranged(item, outerNamespace));
    const given = isContext(value) ? value['@xmlns'] : undefined;
    const namespace = typeof given === 'string' ? given : (this.namespace ?? outerNamespace);
    if (value === null || (!isContext(value) && namespace === outerNamespace)) return value;
    const order = [...this.#content().members.keys()];
    const rank = (key: string): number => (order.includes(key) ? order.indexOf(key) : order.length);
    const entries = Object.entries(isContext(value) ? value : { '#text': value })
      .sort(([one], [other]) => rank(one) - rank(other))
      .map(
        ([key, inner]) =>
          [key, /^[@#]/.test(key) ? inner : this.property(key).arranged(inner, namespace)] as const,
      );
    return Object.fromEntries([
      ...(namespace === outerNamespace ? [] : [['@xmlns', namespace] as const]),
      ...entries,
    ]);
  }
}
