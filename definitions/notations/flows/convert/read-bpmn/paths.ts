/**
 * Walks the paths of one scope from its start, and converts them to steps. splits.ts and joins.ts handle the gateways.
 *
 * P1 Every flow node of the scope becomes part of a step, is implied by the steps (a gateway, start or end), or is refused.
 */
import { madeFor } from '../../../../data/xml/source-text.ts';
import type { FlowDraft, NodeDraft } from '../../../bpmn/graph.ts';
import { label } from '../../../bpmn/read/context.ts';
import type { EndStep, Step, StepBase, Steps } from '../../flow.ts';
import {
  along,
  END,
  isPlainEnd,
  type Next,
  type Open,
  type ConvertedPath,
  type BranchEnd,
  withoutLastEnd,
} from './branches.ts';
import { refuseCycles } from './cycles.ts';
import { readSubProcess } from './handlers.ts';
import { findJoin } from './joins.ts';
import { type BpmnSource, refuse } from './source.ts';
import {
  type PathWalk,
  readChoice,
  readEventChoice,
  readFork,
  type ReadNodes,
  type ConvertedNode,
} from './splits.ts';

/** The deepest nesting that is converted. The walk is recursive, and a deeper list of steps would be unreadable. */
const MAX_DEPTH = 200;

const GATEWAYS: ReadonlySet<string> = new Set(['exclusiveGateway', 'parallelGateway', 'inclusiveGateway']);

const BRANCHING: Readonly<Record<string, (paths: PathWalk, node: NodeDraft) => ConvertedNode>> = {
  exclusiveGateway: readChoice,
  parallelGateway: readFork,
  eventBasedGateway: readEventChoice,
  subProcess: readSubProcess,
};

export class PathReader implements PathWalk {
  readonly source: BpmnSource;
  readonly nodes: ReadNodes;
  readonly #lastEndId: string;
  readonly #taken = new Set<string>();
  #hasError = false;
  #depth = 0;

  /** @param lastEndId the id of the end event that a flow adds after its last step */
  constructor(source: BpmnSource, nodes: ReadNodes, lastEndId: string) {
    this.source = source;
    this.nodes = nodes;
    this.#lastEndId = lastEndId;
  }

  /**
   * Converts the paths from the start events to steps. Returns null after reporting that a flow cannot express them.
   * @param isWhole no node was refused, so a node that the walk misses really is unreachable
   */
  read(starts: readonly NodeDraft[], children: readonly string[], isWhole: boolean): Steps | null {
    if (refuseCycles(this.source, children)) return null;
    const { steps, open } = this.walk(this.#begin(starts));
    if (this.#hasError) return null;
    if (open !== null && this.#isLastEnd(open.merge)) {
      this.#taken.add(open.merge.id);
    } else if (open !== null) {
      this.refuse(
        open.merge,
        'is joined by paths that do not begin in one place; let each split have its own join',
      );
      return null;
    }
    const left = isWhole ? children.filter((id) => !this.#taken.has(id)) : [];
    for (const id of left) {
      const node = this.source.graph.nodes.get(id);
      if (node !== undefined) this.refuse(node, 'is reached by no path from the start; connect or remove it');
    }
    return left.length === 0 ? withoutLastEnd(steps) : null;
  }

  /** Several start events come together before the first step. */
  #begin(starts: readonly NodeDraft[]): Next {
    const [first, second] = starts;
    starts.forEach(({ id }) => this.#taken.add(id));
    if (first === undefined) return END;
    if (second === undefined) return this.after(first);
    const branches = starts.map((start) => ({ open: this.openOf(this.after(start)), mayEnd: false }));
    return this.findJoin(first, branches, 'choice');
  }

  openOf(next: Next): Open | null {
    if (next.kind !== 'flow') return null;
    const merge = this.targetOf(next.flow);
    return merge === null ? null : { merge, flows: new Set([next.flow.id]), by: 'one' };
  }

  walk(from: Next): ConvertedPath {
    const steps: Step[] = [];
    let next = from;
    let mayEnd = false;
    this.#depth += 1;
    while (next.kind === 'flow' || next.kind === 'node') {
      if (next.kind === 'flow') {
        next = this.#along(next.flow);
        continue;
      }
      this.#taken.add(next.node.id);
      const taken = this.#read(next.node);
      if (taken.step !== null) steps.push(taken.step);
      steps.push(...(taken.rest ?? []));
      mayEnd ||= taken.mayEnd;
      next = taken.next;
    }
    this.#depth -= 1;
    if (next.kind === 'stop') {
      steps.push(this.#impliedEnd(next.node));
      mayEnd = true;
    }
    return { steps, open: next.kind === 'open' ? next.open : null, mayEnd };
  }

  /** Follows a sequence flow. It stops at a merge, as only the split's reader knows whether all paths have arrived. */
  #along(flow: FlowDraft): Next {
    const target = this.targetOf(flow);
    if (target === null) return END;
    return target.incoming.length > 1 || this.#isLastEnd(target)
      ? { kind: 'open', open: { merge: target, flows: new Set([flow.id]), by: 'one' } }
      : { kind: 'node', node: target };
  }

  /** Whether this is the plain end event that a flow adds after its last step, wherever it is in the diagram. */
  #isLastEnd({ id, incoming }: NodeDraft): boolean {
    const step = this.nodes.leaves.get(id) ?? null;
    return id === this.#lastEndId && incoming.length === 1 && step !== null && isPlainEnd(step);
  }

  settled<Each extends ConvertedPath>(branches: readonly Each[]): readonly Each[] {
    const isEnded = branches.some(({ open }) => open !== null && !this.#isLastEnd(open.merge));
    return isEnded ? branches.map((branch) => this.ended(branch)) : branches;
  }

  ended<Each extends ConvertedPath>(branch: Each): Each {
    if (branch.open === null || !this.#isLastEnd(branch.open.merge)) return branch;
    this.#taken.add(branch.open.merge.id);
    const { step } = this.#leaf(branch.open.merge);
    return {
      ...branch,
      steps: [...branch.steps, ...(step === null ? [] : [step])],
      open: null,
      mayEnd: true,
    };
  }

  #read(node: NodeDraft): ConvertedNode {
    if (this.#depth > MAX_DEPTH) {
      return this.refuseAndStop(
        node,
        `stands deeper than ${MAX_DEPTH} splits; move a part into a process of its own`,
      );
    }
    if (GATEWAYS.has(node.kind) && node.outgoing.length < 2) {
      return { step: null, next: this.after(node), mayEnd: false };
    }
    return BRANCHING[node.kind]?.(this, node) ?? this.#leaf(node);
  }

  after(node: NodeDraft): Next {
    const [flow, second] = this.flowsOf(node);
    if (flow === undefined) return { kind: 'stop', node };
    const problem =
      second !== undefined
        ? 'has several outgoing sequence flows; put a parallel or an exclusive gateway behind it'
        : flow.condition !== null
          ? 'has a conditional flow as its only way on; put an exclusive gateway behind it'
          : null;
    if (problem === null) return along(flow);
    this.refuse(node, problem);
    return END;
  }

  #leaf(node: NodeDraft): ConvertedNode {
    const step = this.nodes.leaves.get(node.id) ?? null;
    if (step === null) this.#hasError = true;
    if (node.kind !== 'endEvent') return { step, next: this.after(node), mayEnd: false };
    return { step, next: END, mayEnd: step?.verb === 'end' && !step.isTerminating && !step.endsFlow };
  }

  /** Creates an `end` step for a path that stops without an end event, as BPMN allows. */
  #impliedEnd({ element }: NodeDraft): EndStep {
    const { document } = this.source.context;
    const head: StepBase = {
      id: madeFor(document, element, 'end'),
      isIdGiven: false,
      name: null,
      place: () => document.placeOf(element),
    };
    return { ...head, verb: 'end', isTerminating: false, message: null, reply: null };
  }

  findJoin(split: NodeDraft, branches: readonly BranchEnd[], by: 'choice' | 'fork'): Next {
    const next = findJoin(split, branches, by);
    if (next.kind !== 'fault') return next;
    this.refuse(next.node, next.reason);
    return END;
  }

  flowsOf(node: NodeDraft): readonly FlowDraft[] {
    return node.outgoing.flatMap((id) => this.source.graph.flows.get(id) ?? []);
  }

  targetOf(flow: FlowDraft): NodeDraft | null {
    return this.source.graph.nodes.get(flow.targetId) ?? null;
  }

  take(id: string): void {
    this.#taken.add(id);
  }

  fail(): void {
    this.#hasError = true;
  }

  refuseAndStop(node: NodeDraft, reason: string): ConvertedNode {
    this.refuse(node, reason);
    return { step: null, next: END, mayEnd: false };
  }

  refuse({ element }: NodeDraft, reason: string): void {
    this.#hasError = true;
    refuse(this.source, element, `${label(element)} ${reason}`);
  }
}
