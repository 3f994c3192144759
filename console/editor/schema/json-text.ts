/**
 * Edits JSON as text, so that all else stays as it was written: the layout, the order of keys, escapes and long numbers.
 *
 * jsonc-parser finds the places. Its own `modify` is not used, because it takes values as doubles and reformats the lines around them.
 */
import { applyEdits, findNodeAtLocation, parseTree, type Node, type ParseError } from 'jsonc-parser';

export type JsonPath = readonly (string | number)[];

/** The editor's functions recurse once for each level. */
const MAX_DEPTH = 100;

/** Every field on the page reads the same text. */
let latest: { readonly text: string; readonly root: Node } | undefined;

/** @throws Error with the line of the mistake, unless the text is a JSON object */
export function parseObject(text: string): Node {
  if (latest?.text === text) return latest.root;
  const refusal = (offset: number, problem: string): Error =>
    new Error(`Line ${text.slice(0, offset).split('\n').length} ${problem}.`);
  const errors: ParseError[] = [];
  let root: Node | undefined;
  try {
    root = parseTree(text, errors, { disallowComments: true });
  } catch (cause) {
    throw new Error(`The JSON is nested more than ${MAX_DEPTH} levels deep.`, { cause });
  }
  const [error] = errors;
  if (error !== undefined) {
    const found = text.slice(error.offset, error.offset + Math.min(error.length, 30));
    const before = text.slice(0, error.offset).trimEnd();
    if (/^[\]}]/.test(found) && before.endsWith(','))
      throw refusal(before.length, 'has a comma after the last item');
    throw refusal(error.offset, found === '' ? 'ends before the JSON does' : `is not valid JSON at ${found}`);
  }
  if (root?.type !== 'object') throw new Error('The JSON must be an object, in { and }.');
  const check = (node: Node, depth: number): void => {
    if (depth > MAX_DEPTH) throw refusal(node.offset, `is nested more than ${MAX_DEPTH} levels deep`);
    const keys = new Set<string>();
    for (const [key, value] of entriesOf(node)) {
      if (keys.has(key)) throw refusal(value.offset, `repeats the key "${key}"`);
      keys.add(key);
    }
    for (const child of childrenOf(node)) check(child, depth + 1);
  };
  check(root, 1);
  latest = { text, root };
  return root;
}

export function nodeAt(text: string, path: JsonPath): Node | undefined {
  return memberOf(parseObject(text), ...path);
}

export function memberOf(node: Node | undefined, ...path: JsonPath): Node | undefined {
  return node && findNodeAtLocation(node, [...path]);
}

/** Returns an empty list for anything but an object. */
export function entriesOf(node: Node | undefined): readonly (readonly [string, Node])[] {
  const properties = node?.type === 'object' ? (node.children ?? []) : [];
  return properties.flatMap(({ children: [key, value] = [] }) =>
    key && value ? [[String(key.value), value] as const] : [],
  );
}

/** Returns an empty list for anything but an array. */
export function itemsOf(node: Node | undefined): readonly Node[] {
  return node?.type === 'array' ? (node.children ?? []) : [];
}

/** Lists the values in an object or an array. */
export function childrenOf(node: Node | undefined): readonly Node[] {
  return node?.type === 'array' ? itemsOf(node) : entriesOf(node).map(([, value]) => value);
}

export function sourceOf(text: string, node: Node): string {
  return text.slice(node.offset, endOf(node));
}

export function replaceNodes(text: string, changes: readonly (readonly [Node, json: string])[]): string {
  return applyEdits(
    text,
    changes.map(([{ offset, length }, content]) => ({ offset, length, content })),
  );
}

/** Sets a key of the object at `path`, or removes it if `json` is undefined. A new key comes last. */
export function setMember(text: string, path: JsonPath, key: string, json: string | undefined): string {
  const old = nodeAt(text, [...path, key]);
  if (json === undefined) return old?.parent ? removeNode(text, old.parent) : text;
  return old ? replaceNodes(text, [[old, json]]) : append(text, path, `${JSON.stringify(key)}: ${json}`);
}

/** Adds an item to an array, or a key with its value to an object. It is laid out like the one before it. */
export function append(text: string, path: JsonPath, json: string): string {
  const parent = nodeAt(text, path);
  if (parent?.children === undefined) throw new Error(`Correct /${path.join('/')} in the JSON first.`);
  const last = parent.children.at(-1);
  if (last !== undefined) {
    const before = text.slice(0, last.offset);
    const space = before.slice(before.trimEnd().length) || ' ';
    return `${text.slice(0, endOf(last))},${space}${json}${text.slice(endOf(last))}`;
  }
  if (parent.type === 'array') return replaceNodes(text, [[parent, `[${json}]`]]);
  const isNested = json.endsWith('}') || path.length === 0;
  return replaceNodes(text, [[parent, isNested ? onLines(text, parent, [json]) : `{ ${json} }`]]);
}

/** Gives each key of an object its own line, if they are all on one. */
export function unfold(text: string, path: JsonPath): string {
  const node = nodeAt(text, path);
  if (!node?.children?.length || sourceOf(text, node).includes('\n')) return text;
  const members = node.children.map((child) => sourceOf(text, child));
  return replaceNodes(text, [[node, onLines(text, node, members)]]);
}

function onLines(text: string, object: Node, members: readonly string[]): string {
  const indent = /^[ \t]*/.exec(text.slice(text.lastIndexOf('\n', object.offset) + 1))?.[0] ?? '';
  const step = /^[ \t]+/m.exec(text)?.[0] ?? '  ';
  return `{\n${members.map((member) => indent + step + member).join(',\n')}\n${indent}}`;
}

/** Removes an array's item or an object's property, with its comma. */
export function removeNode(text: string, node: Node): string {
  const { parent = node } = node;
  const [previous, next] = [siblingOf(node, -1), siblingOf(node, 1)];
  if (next) return text.slice(0, node.offset) + text.slice(next.offset);
  if (previous) return text.slice(0, endOf(previous)) + text.slice(endOf(node));
  return replaceNodes(text, [[parent, parent.type === 'array' ? '[]' : '{}']]);
}

/** Swaps the key at `path` with the one before or after it. */
export function moveMember(text: string, path: JsonPath, step: -1 | 1): string {
  const one = nodeAt(text, path)?.parent;
  const other = one && siblingOf(one, step);
  if (!one || !other) return text;
  return replaceNodes(text, [
    [one, sourceOf(text, other)],
    [other, sourceOf(text, one)],
  ]);
}

function siblingOf(node: Node, step: number): Node | undefined {
  const siblings = node.parent?.children ?? [];
  return siblings[siblings.indexOf(node) + step];
}

function endOf({ offset, length }: Node): number {
  return offset + length;
}
