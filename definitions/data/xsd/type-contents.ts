/**
 * Works out what an element of each type may hold: its text's type, and its attributes and elements in their order.
 * It decides nothing about validity, and it is used only on schemas that libxml2 has accepted.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { attributeOf } from '../xml/document.ts';
import { childrenOf, nameOf, type Part, type SchemaParts, type Type } from './schema-parts.ts';
import {
  builtInType,
  composedType,
  isTrue,
  restrictedType,
  STRING,
  type SimpleType,
} from './simple-types.ts';

/** Describes an element or attribute as one type uses it. */
export interface Member {
  readonly namespace: string;
  readonly type: Type;
  readonly isList: boolean;
  /** The element's own `minOccurs` is 0. */
  readonly isOptional: boolean;
  /** The schema requires the element, but lets it be nil. */
  readonly needsNil: boolean;
  /** Holds the default or fixed value, if the schema gives one. */
  readonly preset: string | null;
  /** An earlier member of the type has the same name in another namespace. */
  readonly twin?: Member | undefined;
}

/** An attribute's name begins with `@`. */
type Members = Map<string, Member>;

export interface Content {
  text: SimpleType;
  members: Members;
  isComplex: boolean;
  hasWildcard: boolean;
  /** A wildcard lets the global declarations apply to elements, or to attributes, that are no members. */
  readonly openFor: Set<string>;
}

interface Occurrence {
  readonly repeats: boolean;
  readonly isOptional: boolean;
}

const ONCE: Occurrence = { repeats: false, isOptional: false };

export class TypeContents {
  readonly parts: SchemaParts;
  /** An included file can be a part of several namespaces, but one schema reads it only once. */
  readonly #contents = new Map<unknown, Content>();

  constructor(parts: SchemaParts) {
    this.parts = parts;
  }

  of(type: Type): Content {
    return getOrAdd(this.#contents, typeof type === 'string' ? type : type.element, () => {
      const openFor = new Set(type === 'anyType' ? ['element', 'attribute'] : []);
      const content: Content = {
        text: STRING,
        members: new Map(),
        isComplex: false,
        hasWildcard: type === 'anyType',
        openFor,
      };
      if (typeof type === 'string') content.text = builtInType(type);
      else content.members = this.#collect(type, content, ONCE);
      return content;
    });
  }

  /** @param use the reference to the declaration, which may give an attribute another default */
  memberOf(declaration: Part, use = declaration, { repeats, isOptional } = ONCE): Member {
    const { element, file } = declaration;
    const { root } = file.document;
    const form = attributeOf(element, 'form') ?? attributeOf(root, `${element.localName}FormDefault`);
    return {
      namespace: form === 'qualified' || root.children.includes(element) ? file.namespace : '',
      type: this.#typeOf(declaration),
      isList: repeats,
      isOptional: attributeOf(use.element, 'minOccurs') === '0',
      needsNil: !isOptional && isTrue(attributeOf(element, 'nillable')),
      preset:
        attributeOf(use.element, 'use') === 'prohibited' ? null : (presetOf(use) ?? presetOf(declaration)),
    };
  }

  #typeOf(declaration: Part): Type {
    const head = this.parts.referredTo(declaration, 'substitutionGroup');
    return this.parts.ownTypeOf(declaration) ?? (head === undefined ? 'anyType' : this.#typeOf(head));
  }

  /** Returns the members that a part of a type declares, and notes everything else that it says in `content`. */
  #collect(use: Part, content: Content, outer: Occurrence): Members {
    const part = this.parts.referredTo(use, 'ref') ?? use;
    const kind = part.element.localName;
    const occurrence = {
      repeats:
        outer.repeats || Number(attributeOf(use.element, 'maxOccurs')?.replace('unbounded', '2') ?? 1) > 1,
      isOptional:
        outer.isOptional || kind === 'choice' || Number(attributeOf(use.element, 'minOccurs') ?? 1) === 0,
    };
    content.isComplex ||= kind === 'element' || kind === 'attribute' || kind === 'any';
    content.hasWildcard ||= kind === 'any' || kind === 'anyAttribute';
    if (kind === 'element' || kind === 'attribute') return this.#declared(part, use, occurrence);
    if (kind === 'list' || kind === 'union') {
      const named = this.parts.typesIn(part, kind === 'list' ? 'itemType' : 'memberTypes');
      content.text = composedType(
        kind,
        [...named, ...childrenOf(part)].map((type) => this.of(type).text),
      );
      return new Map();
    }
    if (
      (kind === 'any' || kind === 'anyAttribute') &&
      attributeOf(part.element, 'processContents') !== 'skip'
    )
      content.openFor.add(kind === 'any' ? 'element' : 'attribute');
    const members = this.#inherited(part, content);
    for (const child of childrenOf(part))
      for (const [name, member] of this.#collect(child, content, occurrence))
        members.set(
          name,
          this.#joined(members.get(name), member, kind !== 'choice' && !name.startsWith('@')),
        );
    if (kind === 'restriction') content.text = restrictedType(content.text, facetsOf(part));
    return members;
  }

  /** An element that a sequence names twice can repeat, unlike one that two branches of a choice name. */
  #joined(earlier: Member | undefined, member: Member, canBothOccur: boolean): Member {
    if (earlier === undefined) return member;
    const isList = earlier.isList || member.isList || canBothOccur;
    const twin = earlier.namespace === member.namespace ? earlier.twin : earlier;
    return { ...member, isList, twin };
  }

  #declared(declaration: Part, use: Part, occurrence: Occurrence): Members {
    const prefix = declaration.element.localName === 'attribute' ? '@' : '';
    const members: Members = new Map([
      [prefix + nameOf(declaration), this.memberOf(declaration, use, occurrence)],
    ]);
    for (const substitute of this.parts.substitutesOf(declaration))
      for (const [name, member] of this.#declared(substitute, substitute, occurrence))
        members.set(name, this.#joined(members.get(name), member, false));
    return members;
  }

  /** A restriction lists again the elements and wildcards that it keeps, so it inherits only attributes. */
  #inherited(part: Part, content: Content): Members {
    const [type] = this.parts.typesIn(part, 'base');
    if (type === undefined) return new Map();
    const base = this.of(type);
    const isExtension = part.element.localName === 'extension';
    content.text = base.text;
    content.isComplex ||= base.isComplex;
    content.hasWildcard ||= isExtension && base.hasWildcard;
    if (isExtension) for (const kind of base.openFor) content.openFor.add(kind);
    return new Map([...base.members].filter(([name]) => isExtension || name.startsWith('@')));
  }
}

export function presetOf({ element }: Part): string | null {
  return attributeOf(element, 'default') ?? attributeOf(element, 'fixed');
}

function facetsOf(restriction: Part): Map<string, string[]> {
  const facets = new Map<string, string[]>();
  for (const { element } of childrenOf(restriction)) {
    const value = attributeOf(element, 'value');
    if (value !== null) getOrAdd(facets, element.localName, () => []).push(value);
  }
  return facets;
}
