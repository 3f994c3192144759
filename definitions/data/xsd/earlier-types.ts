/** Finds the places where a schema gives a value a type that a package of edition 3 does not apply. */
import type { Finding } from '../../../base/engine-error.ts';
import { attributeOf } from '../xml/document.ts';
import { childrenOf, globalsOf, SchemaParts, type Part, type SchemaFile } from './schema-parts.ts';
import { isTrue } from './simple-types.ts';
import { presetOf, TypeContents } from './type-contents.ts';

/** A standard's schema has thousands of such places, so only the first of each kind in each file is listed. */
export function earlierTypes(
  files: readonly SchemaFile[],
): readonly { readonly effect: string; readonly place: Finding['place'] }[] {
  const parts = new SchemaParts(files);
  const all = files.flatMap(globalsOf);
  // The loop also visits the parts that it appends.
  for (const part of all) for (const child of childrenOf(part)) all.push(child);
  const editions = {
    now: new TypeContents(parts, true),
    before: new TypeContents(parts, false),
    bases: basesOf(files, parts),
  };
  const found = new Map<string, { effect: string; place: Finding['place'] }>();
  for (const part of all) {
    const { document } = part.file;
    const effect = effectOf(part, editions);
    const key = `${document.file} ${effect ?? ''}`;
    if (effect !== null && !found.has(key)) found.set(key, { effect, place: document.placeOf(part.element) });
  }
  return [...found.values()];
}

/** Lists the types in whose place `xsi:type` can name a complex type of the schema. */
function basesOf(files: readonly SchemaFile[], parts: SchemaParts): ReadonlySet<unknown> {
  const types = files.flatMap(globalsOf).filter(({ element }) => element.localName === 'complexType');
  const derivations = types.flatMap(childrenOf).flatMap(childrenOf);
  const complex = new Set<unknown>(types.map(({ element }) => element));
  // A simple base is left out, because the text of its extension has the same type in either edition.
  const bases = derivations
    .flatMap((each) => parts.typesIn(each, 'base'))
    .filter((base) => typeof base !== 'string' && complex.has(base.element));
  return new Set(['anyType', 'anySimpleType', ...bases]);
}

interface Editions {
  readonly now: TypeContents;
  readonly before: TypeContents;
  readonly bases: ReadonlySet<unknown>;
}

function effectOf(part: Part, { now, before, bases }: Editions): string | null {
  const { element } = part;
  if (element.localName !== 'element' && element.localName !== 'attribute') return null;
  if (presetOf(part) !== null && attributeOf(element, 'use') !== 'required')
    return 'default and fixed values are not filled in';
  if (attributeOf(element, 'ref') !== null) return null;
  const { type } = now.memberOf(part);
  if (before.memberOf(part).type === 'anyType' && type !== 'anyType')
    return 'an element does not get the type of its substitution group';
  if (element.localName === 'element' && bases.has(type))
    return 'the type that a message chooses with xsi:type is not applied';
  if (isTrue(attributeOf(element, 'nillable')))
    return 'null in JSON, and xsi:nil with white space, do not make an element nil';
  const { text, members, openFor } = now.of(type);
  if (text.kind === 'list' || text.kind === 'union') return `the value of a ${text.kind} stays text`;
  if (text.kind === 'string' && text.whiteSpace !== 'preserve')
    return 'a text keeps the white space that its type removes';
  if (openFor.size > 0 && element.localName === 'element') return 'the content of a wildcard stays text';
  const earlier = before.of(type).members;
  const differs = [...members].some(
    ([name, { isList, twin }]) => twin !== undefined || isList !== earlier.get(name)?.isList,
  );
  return differs ? 'a name that one type declares twice is read by its last declaration' : null;
}
