/** The part of a BPMN process that is drawn: its nodes and arrows, with a graph inside each sub-process. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { FLOW_NODES } from '../../notations/bpmn/elements.ts';
import { BPMN_NAMESPACE } from '../../notations/bpmn/namespaces.ts';

export interface GraphPart {
  readonly id: string;
  /** This is the name of a BPMN element, or `PORT`. */
  readonly kind: string;
  readonly label: string;
  readonly element: XmlElement;
}

export interface GraphNode extends GraphPart {
  /** This is the activity of a boundary event. */
  readonly hostId: string | null;
  readonly inner: Graph | null;
  readonly isCollapsed: boolean;
}

export interface GraphEdge extends GraphPart {
  readonly sourceId: string;
  readonly targetId: string;
  /** This is its place among the edges that leave the same node, in the order of the file. */
  readonly index: number;
}

export interface Graph {
  readonly nodes: readonly GraphNode[];
  /** The first edge that leaves a node goes straight on, and the others branch off. */
  readonly edges: readonly GraphEdge[];
}

/** A port is a start or an end without a shape. Its arrow begins or ends on the frame around it. */
export const PORT = 'port';

/** What a notation knows about its elements beyond their BPMN. */
export interface GraphHints {
  /** Gives the label of a node without a name. */
  readonly nodeLabel: (node: XmlElement) => string;
  /** Gives the label of a sequence flow without a name. `index` counts the flows that leave the same node. */
  readonly edgeLabel: (flow: XmlElement, index: number) => string;
  /** Gives the index of the flow that goes straight on from a node. */
  readonly mainBranch: (nodeId: string) => number;
  /** Gives the engine's id for a sequence flow that has none in its file. */
  readonly flowId?: (sourceId: string, index: number) => string | undefined;
}

const NODES: ReadonlySet<string> = new Set(FLOW_NODES);

export function graphOf(process: XmlElement, hints: GraphHints): Graph {
  // A file may have an arrow in another scope than its ends.
  const arrows = groupBy(arrowsIn(process), (arrow) => idIn(arrow, 'sourceRef'));
  const graphIn = (scope: XmlElement): Graph => {
    const nodes = scope.children.filter(isNode).map((element) => nodeOf(element, graphIn(element), hints));
    const ids = new Set(nodes.filter(({ hostId }) => hostId === null).map(({ id }) => id));
    const edges = nodes.flatMap(({ id, hostId }) => {
      const leaving = (arrows.get(id) ?? []).filter(
        (arrow) =>
          ids.has(idIn(arrow, 'targetRef')) && (arrow.localName === 'sequenceFlow' || hostId !== null),
      );
      return edgesOf(id, leaving, hints);
    });
    return { nodes, edges };
  };
  return graphIn(process);
}

function isNode({ namespace, localName }: XmlElement): boolean {
  return namespace === BPMN_NAMESPACE && NODES.has(localName);
}

function arrowsIn(scope: XmlElement): readonly XmlElement[] {
  return scope.children.flatMap((child) => {
    if (isNode(child)) return arrowsIn(child);
    return child.localName === 'sequenceFlow' || child.localName === 'association' ? [child] : [];
  });
}

function edgesOf(sourceId: string, leaving: readonly XmlElement[], hints: GraphHints): readonly GraphEdge[] {
  const branches = leaving.map((arrow, index): GraphEdge => {
    const part = partOf(arrow, hints.edgeLabel(arrow, index));
    const id = part.id || (hints.flowId?.(sourceId, index) ?? `${sourceId}#${index}`);
    return { ...part, id, sourceId, targetId: idIn(arrow, 'targetRef'), index };
  });
  const main = branches.splice(hints.mainBranch(sourceId), 1);
  return [...main, ...branches];
}

function nodeOf(element: XmlElement, inner: Graph, hints: GraphHints): GraphNode {
  return {
    ...partOf(element, hints.nodeLabel(element)),
    hostId: element.localName === 'boundaryEvent' ? idIn(element, 'attachedToRef') : null,
    inner: inner.nodes.length === 0 ? null : inner,
    isCollapsed: false,
  };
}

function partOf(element: XmlElement, label: string): GraphPart {
  return {
    id: idIn(element),
    kind: element.localName,
    label: attributeOf(element, 'name') ?? label,
    element,
  };
}

/** Reads an id, or a reference to one, which may have a prefix. */
export function idIn(element: XmlElement, attribute = 'id'): string {
  return (attributeOf(element, attribute) ?? '').trim().replace(/^[^:]*:/, '');
}

export function isNamed({ element }: GraphPart): boolean {
  return attributeOf(element, 'name') !== null;
}

export function hasChild({ element }: GraphPart, suffix: string): boolean {
  return element.children.some(({ localName }) => localName.endsWith(suffix));
}

export function isActivity({ kind }: GraphNode): boolean {
  return kind !== PORT && !/(?:Event|Gateway)$/.test(kind);
}

/** Lists the nodes and edges at every depth. */
export function partsIn({ nodes, edges }: Graph): readonly GraphPart[] {
  return [...nodes, ...edges, ...nodes.flatMap(({ inner }) => (inner === null ? [] : partsIn(inner)))];
}

/** `Map.groupBy` needs Node 21. */
export function groupBy<Item, Key>(items: readonly Item[], keyOf: (item: Item) => Key): Map<Key, Item[]> {
  const groups = new Map<Key, Item[]>();
  for (const item of items) getOrAdd(groups, keyOf(item), () => []).push(item);
  return groups;
}
