/** bpmn-js holds a file as a tree of moddle objects, for which it has no types. */

export interface ModdleNode {
  readonly $type: string;
  readonly $attrs?: Record<string, string>;
  readonly $descriptor: {
    readonly isGeneric?: boolean;
  };
  $parent?: ModdleNode | undefined;
  $instanceOf(type: string): boolean;
  [property: string]: unknown;
}

export type Properties = Readonly<Record<string, unknown>>;

export interface NodeFactory {
  create(type: string, properties?: Properties): ModdleNode;
}

export function isNode(value: unknown): value is ModdleNode {
  return typeof value === 'object' && value !== null && '$type' in value;
}

/** Returns the nodes of a property, whether it holds a list, one node or none. */
export function nodesIn(node: ModdleNode | undefined, property: string): readonly ModdleNode[] {
  return [node?.[property]].flat().filter(isNode);
}

export function stringIn(node: ModdleNode | undefined, property: string): string {
  const value = node?.[property];
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
    ? String(value)
    : '';
}

/** `bpmn:ServiceTask` gives `serviceTask`, as a file has it. */
export function tagOf({ $type }: ModdleNode): string {
  return $type.replace(/^.*:(.)/, (_, first: string) => first.toLowerCase());
}
