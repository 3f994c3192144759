/**
 * Adds, renames and removes the fields of a JSON Schema. Each function takes the file's text and the path of an object's schema,
 * and returns the new text. It throws an error for the author rather than leave a rule that names a missing field.
 */
import { getNodePath, type Node } from 'jsonc-parser';
import {
  append,
  itemsOf,
  memberOf,
  nodeAt,
  parseObject,
  removeNode,
  replaceNodes,
  setMember,
  unfold,
  type JsonPath,
} from './json-text.ts';
import { locationOf, rulesNaming, valuesNaming } from './mentions.ts';
import { referencesInto } from './references.ts';

export function addField(
  given: string,
  group: JsonPath,
  name: string,
  json = '{ "type": "string" }',
): string {
  const path = [...group, 'properties'];
  const text = nodeAt(given, path) ? given : setMember(unfold(given, group), group, 'properties', '{}');
  return setMember(text, path, name, json);
}

export function unusedName(text: string, group: JsonPath): string {
  let count = 1;
  while (rulesNaming(parseObject(text), group, `field${count}`, true).length > 0) count++;
  return `field${count}`;
}

export function isRequiredIn(group: Node | undefined, name: string): boolean {
  return itemsOf(memberOf(group, 'required')).some(({ value }) => value === name);
}

export function setRequired(text: string, group: JsonPath, name: string, isRequired: boolean): string {
  const path = [...group, 'required'];
  const names = itemsOf(nodeAt(text, path));
  const listed = names.find(({ value }) => value === name);
  if (isRequired === (listed !== undefined)) return text;
  if (listed)
    return names.length > 1 ? removeNode(text, listed) : setMember(text, group, 'required', undefined);
  const json = JSON.stringify(name);
  return names.length > 0 ? append(text, path, json) : setMember(text, group, 'required', `[${json}]`);
}

export function renameField(text: string, group: JsonPath, from: string, to: string): string {
  if (to === from) return text;
  if (to === '') throw new Error('A field needs a name.');
  const root = parseObject(text);
  if (memberOf(root, ...group, 'properties', to)) throw new Error(`There is a field "${to}" already.`);
  const naming = (name: string): readonly Node[] => [
    ...rulesNaming(root, group, name, false),
    ...valuesNaming(root, group, name),
  ];
  const mentions = naming(from);
  // Other objects may use a definition too, so the name stays in it.
  const shared = rulesNaming(root, group, from, true).find((node) => !mentions.includes(node));
  if (shared) throw usedAt(shared, from);
  const containers = new Set(mentions.map(containerOf));
  const clash = naming(to).find((node) => containers.has(containerOf(node)));
  if (clash) throw usedAt(clash, to);
  const inPointer = encodeURIComponent(to.replaceAll('~', '~0').replaceAll('/', '~1'));
  const pointers = new Map<Node, readonly string[]>();
  for (const mention of mentions) {
    const path = getNodePath(mention).map(String);
    for (const { node, target, namedCount } of referencesInto(root, path)) {
      // An id or an anchor within the field moves with it.
      if (namedCount >= path.length) continue;
      const keys = pointers.get(node) ?? String(node.value).split('/');
      pointers.set(node, keys.with(path.length - target.length - 1, inPointer));
    }
  }
  return replaceNodes(text, [
    ...mentions.map((node) => [node, JSON.stringify(to)] as const),
    ...[...pointers].map(([node, keys]) => [node, JSON.stringify(keys.join('/'))] as const),
  ]);
}

export function removeField(given: string, group: JsonPath, name: string): string {
  let text = setMember(setRequired(given, group, name, false), [...group, 'properties'], name, undefined);
  const root = parseObject(text);
  const before = parseObject(given);
  const path = [...group, 'properties', name];
  const isOutside = (node: Node): boolean => path.some((key, index) => getNodePath(node)[index] !== key);
  const references = referencesInto(before, path).map(({ node }) => node);
  const [use] = [...rulesNaming(root, group, name, true), ...references.filter(isOutside)];
  if (use) throw usedAt(use, name);
  for (const key of valuesNaming(root, group, name))
    text = setMember(text, getNodePath(key).slice(0, -1), name, undefined);
  return text;
}

/** Returns the object of a key, or the array of an item. */
function containerOf({ parent }: Node): Node | undefined {
  return parent?.type === 'property' ? parent.parent : parent;
}

function usedAt(node: Node, name: string): Error {
  return new Error(`The schema also names "${name}" at ${locationOf(node)}. Change that in the JSON.`);
}
