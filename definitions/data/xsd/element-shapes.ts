/** Applies a schema's types to the elements of a message, and to the keys of a message in JSON or YAML. */
import { FormatError } from '../formats/format-error.ts';
import { instanceAttribute, SCHEMA_INSTANCE, type XmlShape } from '../formats/xml-value.ts';
import { toText } from '../values/number-text.ts';
import { isFeelNumber } from '../values/number.ts';
import { isContext, type Value } from '../values/value.ts';
import type { XmlAttribute, XmlElement } from '../xml/document.ts';
import { qualifiedName, SchemaParts } from './schema-parts.ts';
import { isTrue, simpleValue } from './simple-types.ts';
import { TypeContents, type Content, type Member } from './type-contents.ts';

const UNDECLARED: Member = {
  namespace: '',
  type: 'anyType',
  isList: false,
  isOptional: false,
  needsNil: false,
  preset: null,
};
const NIL = { '@xmlns:xsi': SCHEMA_INSTANCE, '@xsi:nil': true };

export class ElementShape implements XmlShape {
  /** This shape leaves everything as text, such as the content of a wildcard that is skipped. */
  static readonly unknown = new ElementShape(UNDECLARED, new TypeContents(new SchemaParts([])));

  readonly #member: Member;
  readonly #contents: TypeContents;
  readonly #content: Content;

  constructor(member: Member, contents: TypeContents) {
    this.#member = member;
    this.#contents = contents;
    this.#content = contents.of(member.type);
  }

  /** An element that may have attributes or elements is always a context, so that a path into it does not depend on the sender. */
  is(type: string): boolean {
    return type === 'array' ? this.#member.isList : type === 'object' && this.#content.isComplex;
  }

  get declaration(): { readonly member: Member; readonly contents: TypeContents } {
    return { member: this.#member, contents: this.#contents };
  }

  get items(): ElementShape {
    return this;
  }

  property(name: string, namespace?: string): ElementShape {
    if (name === '#text' || this === ElementShape.unknown) return this;
    const contents = this.#contents;
    const named = this.#content.members.get(name);
    let member = named;
    while (member !== undefined && member.namespace !== (namespace ?? member.namespace)) member = member.twin;
    const kind = name.startsWith('@') ? 'attribute' : 'element';
    if (member === undefined && this.#content.openFor.has(kind)) {
      const global =
        namespace === undefined ? undefined : contents.parts.global(kind, [namespace, name.replace('@', '')]);
      member = global === undefined ? UNDECLARED : contents.memberOf(global);
    }
    member ??= named;
    return member === undefined ? ElementShape.unknown : new ElementShape(member, contents);
  }

  /** Source: XSD 1.0 Part 1, §2.6.1 for `xsi:type`, §3.3.5 for the default of an element and §3.4.5 for that of an attribute. */
  resolve(element: XmlElement): readonly [XmlElement, ElementShape] | null {
    if (this === ElementShape.unknown) return [element, this];
    if (isTrue(instanceAttribute(element, 'nil'))) return null;
    const chosen = instanceAttribute(element, 'type');
    const type =
      chosen === undefined ? undefined : this.#contents.parts.type(qualifiedName(chosen.trim(), element));
    const shape = type === undefined ? this : new ElementShape({ ...this.#member, type }, this.#contents);
    const text =
      element.text === '' && element.children.length === 0 ? (this.#member.preset ?? '') : element.text;
    const added = shape.#defaultAttributes(element);
    const isAsSent = text === element.text && added.length === 0;
    return [isAsSent ? element : { ...element, text, attributes: [...element.attributes, ...added] }, shape];
  }

  #defaultAttributes({ attributes }: XmlElement): readonly XmlAttribute[] {
    const added: XmlAttribute[] = [];
    for (const [key, { namespace, preset }] of this.#content.members) {
      if (preset === null || !key.startsWith('@')) continue;
      const name = key.slice(1);
      if (!attributes.some((each) => each.localName === name && each.namespace !== SCHEMA_INSTANCE))
        added.push({ name, localName: name, namespace, value: preset });
    }
    return added;
  }

  /** @throws FormatError for a number that cannot be kept exactly */
  typed(text: string, place: () => string): Value {
    return simpleValue(text, this.#content.text, () => {
      throw new FormatError(`${place()} must be a finite number of at most 34 digits`);
    });
  }

  /** Returns the value with its keys in the order of the schema, and with `@xmlns` wherever the namespace changes. */
  arranged(sent: Value, outerNamespace: string, isItem = false): Value {
    const isRepeated = this.#member.isList && !isItem;
    const value =
      sent === null && this.#member.needsNil ? NIL : isRepeated ? sent : this.#withListAsText(sent);
    if (Array.isArray(value))
      return (value as readonly Value[]).map((item) => this.arranged(item, outerNamespace, true));
    const given = isContext(sent) ? sent['@xmlns'] : undefined;
    const declared = this.#member === UNDECLARED ? outerNamespace : this.#member.namespace;
    const namespace = typeof given === 'string' ? given : declared;
    if (value === null || (!isContext(value) && namespace === outerNamespace)) return value;
    const order = [...this.#content.members.keys()];
    const rank = (key: string): number => (order.includes(key) ? order.indexOf(key) : order.length);
    const entries = Object.entries<Value>(isContext(value) ? value : { '#text': value })
      .sort(([one], [other]) => rank(one) - rank(other))
      .map(([key, inner]): [string, Value] => {
        const shape = this.property(key);
        return [key, /^[@#]/.test(key) ? shape.#withListAsText(inner) : shape.arranged(inner, namespace)];
      });
    if (namespace !== outerNamespace) entries.unshift(['@xmlns', namespace]);
    return Object.fromEntries(entries);
  }

  /** XML writes a value of a list type as one string, so an item cannot have a space. */
  #withListAsText(value: Value): Value {
    if (this.#content.text.kind !== 'list' || !Array.isArray(value)) return value;
    const items = (value as readonly Value[]).map((item) => (isFeelNumber(item) ? toText(item) : item));
    const words = items.filter(
      (item): item is string | boolean =>
        typeof item === 'boolean' || (typeof item === 'string' && /^\S+$/.test(item)),
    );
    return words.length === items.length ? words.join(' ') : items;
  }
}
