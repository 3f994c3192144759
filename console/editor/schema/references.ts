/** Finds where the references of a JSON Schema lead, among the nodes of its text. */
import { getNodePath, type Node } from 'jsonc-parser';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { resolutionIn } from '../../../base/schema-references.ts';
import { entriesOf, itemsOf, memberOf, type JsonPath } from './json-text.ts';

export interface Reference {
  /** The value of `$ref`. */
  readonly node: Node;
  readonly target: readonly string[];
  /** An id or an anchor stands for this many keys of `target`. The reference spells out the others. */
  readonly namedCount: number;
}

const referencesByRoot = new WeakMap<Node, ReadonlyMap<Node, Reference>>();

/** Lists the references that lead to the schema at `path`, or into it. */
export function referencesInto(root: Node, path: JsonPath): readonly Reference[] {
  return [...referencesOf(root).values()].filter(({ target }) =>
    path.every((key, index) => target[index] === key),
  );
}

export function targetOf(root: Node, schema: Node): Node | undefined {
  return referencesOf(root)
    .get(schema)
    ?.target.reduce(
      (node: Node | undefined, key) => memberOf(node, node?.type === 'array' ? Number(key) : key),
      root,
    );
}

/** Returns the references into the same file, by the schema that has them. */
function referencesOf(root: Node): ReadonlyMap<Node, Reference> {
  return getOrAdd(referencesByRoot, root, () => {
    const nodes = new Map<unknown, Node>();
    const document = valueOf(root, nodes);
    const references = new Map<Node, Reference>();
    for (const [value, schema] of nodes) {
      const found = resolutionIn(document, value);
      const [node, start] = [memberOf(schema, '$ref'), nodes.get(found?.start)];
      if (!found || !node || !start) continue;
      const named = getNodePath(start).map(String);
      references.set(schema, { node, target: [...named, ...found.keys], namedCount: named.length });
    }
    return references;
  });
}

/** @param nodes receives the node of each object */
function valueOf(node: Node, nodes: Map<unknown, Node>): unknown {
  if (node.type === 'array') return itemsOf(node).map((item) => valueOf(item, nodes));
  if (node.type !== 'object') return node.value;
  const value = Object.fromEntries(entriesOf(node).map(([key, member]) => [key, valueOf(member, nodes)]));
  nodes.set(value, node);
  return value;
}
