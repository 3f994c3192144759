/**
 * Applies an author's changes to the text of a BPMN or DMN file. What is said of bpmn-js here holds for dmn-js too.
 *
 * bpmn-js writes a whole new file, without comments and without whatever it could not read. So the editor sends what bpmn-js wrote
 * before and after the changes, and only their difference is applied to the source. Everything else stays as it was written.
 */
import type { Edit } from '../../../base/operate/editor.ts';
import { escapeXml } from '../../data/formats/xml-value.ts';
import type { XmlAttribute, XmlElement } from '../../data/xml/document.ts';
import { isDmnNamespace } from '../../dmn/read/namespaces.ts';
import { encodeLike } from './encode-like.ts';
import { pairElements } from './pair-elements.ts';
import { fullName, readWritten, type WrittenElement } from './written-xml.ts';

type Pairs = ReadonlyMap<WrittenElement, WrittenElement>;
/** Maps the prefixes that the result has declared at some place to their namespaces. */
type Scope = ReadonlyMap<string, string>;

const ATTRIBUTE = /(\s+)([^\s=]+)\s*=\s*("[^"]*"|'[^']*')/g;
const TAG_END = /\s*\/?>$/;
const COMMENT_OR_CDATA = /<!\[CDATA\[[^]*?\]\]>|<!--[^]*?-->/g;
/** The author can move these parts of a decision table, and their order has a meaning. */
const MOVABLE = ['rule', 'input', 'output', 'inputEntry', 'outputEntry'];

/** Returns the new content of the file. @throws EngineError SUTRA.XML.* */
export function applyEdit(edit: Edit): Buffer {
  const original = Buffer.from(edit.source, 'base64');
  const { text, root: source } = readWritten(original);
  if (edit.before === edit.after) return original;
  const before = readWritten(Buffer.from(edit.before)).root;
  const after = readWritten(Buffer.from(edit.after)).root;
  const merge = new Merge(pairElements(after, before), pairElements(before, source));
  const content = encodeLike(original, source.lead + merge.write(after, new Map()) + text.slice(source.end));
  // This refuses a result that could not be opened again, such as one beyond the limits.
  readWritten(content);
  return content;
}

class Merge {
  readonly #beforeOf: Pairs;
  readonly #sourceOf: Pairs;
  /** bpmn-js has read these elements of the source, so the author has removed any that is missing afterwards. */
  readonly #understood: ReadonlySet<WrittenElement>;

  constructor(beforeOf: Pairs, sourceOf: Pairs) {
    this.#beforeOf = beforeOf;
    this.#sourceOf = sourceOf;
    this.#understood = new Set(sourceOf.values());
  }

  /** Writes an element of the edited model. An element without a source is written as it is. */
  write(after: WrittenElement, outer: Scope): string {
    const source = this.#originOf(after) ?? after;
    const before = source === after ? after : (this.#beforeOf.get(after) ?? after);
    const { name, tag, scope } = startTagOf(source, before, after, outer);
    const children =
      source === after
        ? after.children.map((child) => child.lead + this.write(child, scope)).join('')
        : this.#children(source, after, scope);
    const content = children + tailOf(source, before, after);
    if (content === '' && source.endTag === '') return tag;
    if (source.endTag === '') return `${tag.replace(TAG_END, '>')}${content}</${name}>`;
    return tag + content + (name === source.element.name ? source.endTag : `</${name}>`);
  }

  #originOf(after: WrittenElement): WrittenElement | undefined {
    const before = this.#beforeOf.get(after);
    return before && this.#sourceOf.get(before);
  }

  /** The source's order stays, because a gateway tries its flows in that order. Only movable children change places among themselves. */
  #placesIn(source: WrittenElement, after: WrittenElement): ReadonlyMap<WrittenElement, number> {
    const places = new Map(source.children.map((child, index) => [child, index]));
    const origins = after.children.flatMap((child) => this.#originOf(child) ?? []);
    for (const name of isDmnNamespace(source.element.namespace) ? MOVABLE : []) {
      const moved = origins.filter((origin) => origin.element.localName === name && places.has(origin));
      const taken = moved.flatMap((origin) => places.get(origin) ?? []).sort((one, other) => one - other);
      for (const [index, origin] of moved.entries()) places.set(origin, taken[index] ?? index);
    }
    return places;
  }

  /** A new child follows all that preceded it. */
  #children(source: WrittenElement, after: WrittenElement, scope: Scope): string {
    const places = this.#placesIn(source, after);
    // A removed element leaves its comments, which may be about more than itself.
    const texts = source.children.map((child) =>
      this.#understood.has(child) ? child.lead.trimEnd() : child.lead + this.write(child, scope),
    );
    const added = new Map<number, string>();
    let last = -1;
    for (const child of after.children) {
      const origin = this.#originOf(child) ?? child;
      const place = places.get(origin);
      const text = this.write(child, scope);
      if (place === undefined) added.set(last, (added.get(last) ?? '') + child.lead + text);
      else texts[place] = origin.lead + text;
      last = Math.max(last, place ?? -1);
    }
    return (added.get(-1) ?? '') + texts.map((text, place) => text + (added.get(place) ?? '')).join('');
  }
}

function tailOf(source: WrittenElement, before: WrittenElement, after: WrittenElement): string {
  // No field edits the text between elements, but bpmn-js indents it anew.
  const isUnchanged = before.element.text === after.element.text || after.children.length > 0;
  if (isUnchanged) return source.endTag === '' ? after.tail : source.tail;
  const comments = (source.tail.match(COMMENT_OR_CDATA) ?? []).filter((text) => text.startsWith('<!--'));
  return comments.join('') + after.tail;
}

function startTagOf(
  source: WrittenElement,
  before: WrittenElement,
  after: WrittenElement,
  outer: Scope,
): { readonly name: string; readonly tag: string; readonly scope: Scope } {
  const named = fullName(before.element) === fullName(after.element) ? source.element : after.element;
  const [inSource, inBefore, inAfter] = [attributesOf(source), attributesOf(before), attributesOf(after)];
  const quoted = quotedValues(after.startTag);
  const needed = new Map([[prefixOf(named.name), named.namespace]]);
  let tag = `<${named.name}${source.startTag.slice(1 + source.element.name.length)}`;
  for (const key of new Set([...inSource.keys(), ...inAfter.keys()])) {
    const [old, edited] = [inSource.get(key), inAfter.get(key)];
    const isChanged = inBefore.get(key)?.value !== edited?.value;
    if (isChanged)
      tag = withAttribute(tag, old?.name, edited && `${edited.name}=${quoted.get(edited.name) ?? ''}`);
    const uses = isChanged ? namespacesOf(edited, after.element) : namespacesOf(old, source.element);
    for (const [prefix, namespace] of uses) needed.set(prefix, namespace);
  }
  const scope = new Map([...outer, ...declarationsIn(tag)]);
  // bpmn-js declares a namespace on the root when the model first uses it.
  const known = declarationsIn(before.startTag);
  for (const [prefix, namespace] of declarationsIn(after.startTag))
    if (!known.has(prefix) && !scope.has(prefix)) needed.set(prefix, namespace);
  for (const [prefix, namespace] of needed) {
    if (prefix === 'xml' || (scope.get(prefix) ?? '') === namespace || declarationsIn(tag).has(prefix))
      continue;
    const value = escapeXml(namespace);
    tag = withAttribute(tag, undefined, `${prefix === '' ? 'xmlns' : `xmlns:${prefix}`}="${value}"`);
    scope.set(prefix, namespace);
  }
  return { name: named.name, tag, scope };
}

/** Replaces the attribute `name` by `written`. Without a name it adds one, and without `written` it removes one. */
export function withAttribute(tag: string, name: string | undefined, written: string | undefined): string {
  if (name === undefined)
    return written === undefined ? tag : tag.replace(TAG_END, (end) => ` ${written}${end}`);
  return tag.replace(ATTRIBUTE, (whole, space: string, found: string) => {
    if (found !== name) return whole;
    return written === undefined ? '' : space + written;
  });
}

/** An attribute needs the prefix of its name, and `xsi:type` also needs that of its value. */
function namespacesOf(
  attribute: XmlAttribute | undefined,
  { prefixes }: XmlElement,
): readonly (readonly [string, string])[] {
  if (attribute === undefined || attribute.namespace === '') return [];
  const names = attribute.localName === 'type' ? [attribute.name, attribute.value] : [attribute.name];
  return names.map(prefixOf).map((prefix) => [prefix, prefixes.get(prefix) ?? '']);
}

function attributesOf({ element }: WrittenElement): ReadonlyMap<string, XmlAttribute> {
  return new Map(element.attributes.map((attribute) => [fullName(attribute), attribute]));
}

export function quotedValues(tag: string): ReadonlyMap<string, string> {
  return new Map(Array.from(tag.matchAll(ATTRIBUTE), ([, , name = '', value = '']) => [name, value]));
}

function declarationsIn(tag: string): Scope {
  const declarations = [...quotedValues(tag)].filter(([name]) => /^xmlns(?::|$)/.test(name));
  return new Map(declarations.map(([name, value]) => [name.slice('xmlns:'.length), value.slice(1, -1)]));
}

function prefixOf(name: string): string {
  return name.slice(0, Math.max(0, name.indexOf(':')));
}
