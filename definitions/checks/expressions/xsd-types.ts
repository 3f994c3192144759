/** Reads an XSD as the FEEL type of its decoded messages, by the rules of `data/xsd/element-shapes.ts`. */
import type { SimpleType } from '../../data/xsd/simple-types.ts';
import type { Content, Member, TypeContents } from '../../data/xsd/type-contents.ts';
import type { XsdCodec } from '../../data/xsd/xsd-codec.ts';
import { anyType, listOf, simple, unionOf, type StaticType } from '../../feel/check/static-type.ts';

/** An element that is nested more deeply has no known type. */
const MAX_DEPTH = 50;

/** Each complex type is read once, because it may contain itself. */
const knownTypes = new WeakMap<Content, StaticType>();

/** @param messageType the name of the root element, or null for any */
export function payloadTypeOfXsd(xsd: XsdCodec, messageType: string | null): StaticType {
  const roots = xsd.rootsOf(messageType).map(({ declaration }) => declaration);
  return unionOf(roots.map(({ member, contents }) => typeOfMember(member, contents, 0)));
}

function typeOfMember(member: Member, contents: TypeContents, depth: number): StaticType {
  if (member.twin !== undefined || depth > MAX_DEPTH) return anyType;
  const type = typeOfContent(member, contents, depth);
  if (!member.isList) return type;
  return member.isOptional ? listOf(type) : { kind: 'list', element: type, hasItems: true };
}

function typeOfContent({ type }: Member, contents: TypeContents, depth: number): StaticType {
  if (type === 'anyType' || type === 'anySimpleType') return anyType;
  const content = contents.of(type);
  // With `xsi:type`, a sender may choose a derived type that has more members.
  const isOpen = content.hasWildcard || contents.parts.hasDerivedTypes(type);
  if (!content.isComplex) return isOpen ? anyType : typeOfText(content.text);
  const known = knownTypes.get(content);
  if (known !== undefined) return known;
  const entries = new Map([['#text', typeOfText(content.text)]]);
  const context: StaticType = {
    kind: 'context',
    entries,
    others: isOpen ? 'possible' : 'impossible',
    required: [],
    optional: [...content.members].flatMap(([name, { isOptional, isList }]) =>
      isOptional && !isList ? [name] : [],
    ),
  };
  knownTypes.set(content, context);
  for (const [name, member] of content.members) entries.set(name, typeOfMember(member, contents, depth + 1));
  return context;
}

function typeOfText({ kind, members, choices }: SimpleType): StaticType {
  switch (kind) {
    case 'list':
      return listOf(unionOf(members.map(typeOfText)));
    case 'union':
      return unionOf(members.map(typeOfText));
    case 'temporal':
      return simple('string');
    default:
      return kind === 'string' && choices !== undefined ? { kind, values: choices } : simple(kind);
  }
}
