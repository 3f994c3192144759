/**
 * Takes out of a flow's graph what only the compiler needs.
 *
 * A file must keep every element, so it can only collapse a frame around one step. A picture drops that frame, the start and end
 * events of blocks, and paths that are never taken.
 */
import { attributeOf } from '../../data/xml/document.ts';
import type { StepsById } from './flow-graph.ts';
import { hasChild, isActivity, isNamed, PORT, type Graph, type GraphNode, type GraphPart } from './graph.ts';
import { nameSuffix } from './step-labels.ts';

export function collapseFrames({ nodes, edges }: Graph, steps: StepsById): Graph {
  const collapsed = nodes.map((node) => {
    if (node.inner === null) return node;
    const step = node.inner.nodes.length === 3 ? onlyStepIn(node, steps) : null;
    if (step === null || step.inner !== null) return { ...node, inner: collapseFrames(node.inner, steps) };
    return { ...node, label: step.label, isCollapsed: true };
  });
  return { nodes: collapsed, edges };
}

/** Returns the step that can stand for its frame, because nothing else is in there except its own undo step. */
function onlyStepIn(frame: GraphNode, steps: StepsById): GraphNode | null {
  if (frame.inner === null || hasChild(frame, 'LoopCharacteristics') || isHandler(frame)) return null;
  const undoing = frame.inner.edges.filter(({ kind }) => kind === 'association');
  const undoIds = new Set(undoing.flatMap(({ sourceId, targetId }) => [sourceId, targetId]));
  const [, step, end, other] = frame.inner.nodes.filter(({ id }) => !undoIds.has(id));
  if (step === undefined || end === undefined || other !== undefined || steps.has(end.id)) return null;
  if (isNamed(frame) && (isNamed(step) || step.inner !== null)) return null;
  const kind = activityKindOf(step);
  return kind === null ? null : { ...step, kind, label: isNamed(frame) ? frame.label : step.label };
}

function isHandler({ element }: GraphNode): boolean {
  return attributeOf(element, 'triggeredByEvent') !== null;
}

/** An event cannot have boundary events or be an undo step, so it is drawn as a task. The label of a timer needs its symbol. */
function activityKindOf(step: GraphNode): string | null {
  if (isActivity(step)) return step.kind;
  if (!step.kind.startsWith('intermediate') || hasChild(step, 'timerEventDefinition')) return null;
  if (!hasChild(step, 'messageEventDefinition')) return 'task';
  return step.kind === 'intermediateCatchEvent' ? 'receiveTask' : 'sendTask';
}

export class SimplifiedGraph {
  readonly graph: Graph;
  readonly #steps: StepsById;
  /** The keys are the elements that were taken out. Each value stands for its key, and may have been taken out later. */
  readonly #standIns = new Map<string, string>();

  constructor(graph: Graph, steps: StepsById) {
    this.#steps = steps;
    this.graph = this.#simplified(graph);
  }

  /** Returns the id of the node or edge that is drawn for an element. */
  drawnId(id: string): string {
    const standIn = this.#standIns.get(id);
    return standIn === undefined ? id : this.drawnId(standIn);
  }

  #simplified(graph: Graph): Graph {
    const { nodes, edges } = this.#withoutGates(graph);
    const undoneIds = new Set(
      nodes.filter((node) => hasChild(node, 'compensateEventDefinition')).map(({ hostId }) => hostId),
    );
    const parts = nodes.map((node) => {
      const step = this.#steps.get(node.id);
      const label = step === undefined ? node.label : node.label + nameSuffix(step);
      return this.#unframed({ ...node, label }, undoneIds.has(node.id));
    });
    return {
      nodes: parts
        .flatMap((part) => part.nodes)
        .map((node) => ({ ...node, hostId: node.hostId && this.drawnId(node.hostId) })),
      edges: [...edges, ...parts.flatMap((part) => part.edges)].map((edge) => ({
        ...edge,
        sourceId: this.drawnId(edge.sourceId),
        targetId: this.drawnId(edge.targetId),
      })),
    };
  }

  /** Returns what is drawn in the place of a node. */
  #unframed(node: GraphNode, hasUndo: boolean): Graph {
    if (node.inner === null) return { nodes: [node], edges: [] };
    const inner = this.#simplified(node.inner);
    if (isHandler(node)) return { nodes: [{ ...node, inner }], edges: [] };
    const isAdded = ({ id, kind }: GraphNode): boolean =>
      (kind === 'startEvent' || kind === 'endEvent') && !this.#steps.has(id);
    // The end of a handler that runs beside its step does not finish the block, so it keeps its shape.
    const handlerEnds = new Set(
      inner.nodes.filter(({ hostId }) => hostId !== null).map(({ id }) => `${id}-end`),
    );
    const ports = new Set(inner.nodes.filter((each) => isAdded(each) && !handlerEnds.has(each.id)));
    this.#hide([...ports], node.id);
    const step = onlyStepIn({ ...node, inner }, this.#steps);
    const undoing = inner.edges.filter(({ kind }) => kind === 'association');
    if (step === null || (hasUndo && undoing.length > 0)) {
      const nodes = inner.nodes.map((each) => (ports.has(each) ? { ...each, kind: PORT } : each));
      return { nodes: [{ ...node, inner: { ...inner, nodes } }], edges: [] };
    }
    this.#hide([node, ...inner.edges.filter((edge) => !undoing.includes(edge))], step.id);
    return {
      nodes: [step, ...inner.nodes.filter((each) => each.id !== step.id && !ports.has(each))],
      edges: undoing,
    };
  }

  /** Removes the gateways that give a parallel branch a path to its join which is never taken (B3 in `build/branches.ts`). */
  #withoutGates({ nodes, edges }: Graph): Graph {
    const targets = new Map<string, string>();
    for (const gate of nodes) {
      if (this.#steps.has(gate.id) || attributeOf(gate.element, 'default') === null) continue;
      const entering = edges.find(({ targetId }) => targetId === gate.id);
      const [taken, never] = edges.filter(({ sourceId }) => sourceId === gate.id);
      if (entering === undefined || taken === undefined || never === undefined) continue;
      targets.set(gate.id, taken.targetId);
      this.#hide([gate, taken, never], entering.id);
    }
    return {
      nodes: nodes.filter(({ id }) => !targets.has(id)),
      edges: edges
        .filter(({ sourceId }) => !targets.has(sourceId))
        .map((edge) => ({ ...edge, targetId: targets.get(edge.targetId) ?? edge.targetId })),
    };
  }

  #hide(parts: readonly GraphPart[], standInId: string): void {
    for (const { id } of parts) this.#standIns.set(id, standInId);
  }
}
