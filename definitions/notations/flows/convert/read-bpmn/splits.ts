/** Converts each splitting gateway to a step whose branches are the gateway's outgoing paths. */
import { attributeOf } from '../../../../data/xml/document.ts';
import { filled, type Written } from '../../../../data/xml/source-text.ts';
import type { FlowDraft, NodeDraft } from '../../../bpmn/graph.ts';
import { EMPTY_ELSE, type Step, type Steps, type TryStep } from '../../flow.ts';
import {
  along,
  isOpen,
  mainOf,
  type Next,
  type Open,
  type ConvertedPath,
  type BranchEnd,
} from './branches.ts';
import type { HandlerHead } from './events.ts';
import { attribute, type BpmnSource, childText, headOf } from './source.ts';

/** These nodes of a scope are read before their order is known. An entry is null if its node was refused. */
export interface ReadNodes {
  readonly leaves: ReadonlyMap<string, Step | null>;
  readonly handlers: ReadonlyMap<string, HandlerHead | null>;
  /** For each compensation boundary event, this has the steps of the sub-process that undoes its activity. */
  readonly compensations: ReadonlyMap<string, NonNullable<TryStep['compensation']> | null>;
  /** Sub-processes that sequence flows lead to, as steps without their boundary events. */
  readonly parts: ReadonlyMap<string, Step | null>;
}

/** This is the result of reading one node of a path. */
export interface ConvertedNode {
  readonly step: Step | null;
  /** These steps follow the node, and have been read already. */
  readonly rest?: Steps;
  readonly next: Next;
  readonly mayEnd: boolean;
}

/** The reader of a node uses these operations of the walk that has reached it. */
export interface PathWalk {
  readonly source: BpmnSource;
  readonly nodes: ReadNodes;
  flowsOf(node: NodeDraft): readonly FlowDraft[];
  targetOf(flow: FlowDraft): NodeDraft | null;
  /** Returns the successor of a node that has at most one outgoing flow. */
  after(node: NodeDraft): Next;
  walk(from: Next): ConvertedPath;
  /** Returns the open end of a path that has not run any step yet, or null if it has none. */
  openOf(next: Next): Open | null;
  /** Closes the branch if it has reached the scope's final end event. */
  ended<Each extends ConvertedPath>(branch: Each): Each;
  /** If one branch reaches the final end event while others continue elsewhere, this makes that end an ordinary `end` step. */
  settled<Each extends ConvertedPath>(branches: readonly Each[]): readonly Each[];
  /** Finds where the paths of a split come together. */
  findJoin(split: NodeDraft, branches: readonly BranchEnd[], by: 'choice' | 'fork'): Next;
  /** Marks the node as converted. */
  take(id: string): void;
  /** Marks the steps as incomplete, for a cause that has been reported already. */
  fail(): void;
  refuse(node: NodeDraft, reason: string): void;
  /** Reports that the node cannot be converted, and ends the path there. */
  refuseAndStop(node: NodeDraft, reason: string): ConvertedNode;
}

export function readChoice(paths: PathWalk, node: NodeDraft): ConvertedNode {
  const { source } = paths;
  const otherwiseId = attributeOf(node.element, 'default');
  const flows = paths.flowsOf(node);
  const otherwise = flows.find(({ id }) => id === otherwiseId);
  if (otherwise === undefined) {
    return paths.refuseAndStop(
      node,
      'has no default flow, and a flow of steps always has a way on; make one the default',
    );
  }
  const branchPaths = flows.map((flow) => ({ flow, ...paths.walk(along(flow)) }));
  const branches = paths.settled(branchPaths);
  const cases = branches.filter(({ flow }) => flow !== otherwise);
  const main = mainOf(branches);
  const rest = branches.find(({ flow }) => flow === otherwise);
  const isEmpty = rest === undefined || rest === main || (rest.steps.length === 0 && rest.open !== null);
  const emptyElse = attributeOf(otherwise.element, 'name') === EMPTY_ELSE ? [] : null;
  const step: Step = {
    ...headOf(source, node),
    verb: 'choose',
    cases: cases.flatMap((branch) => {
      const when = childText(source, branch.flow.element, 'conditionExpression');
      const steps = branch === main ? [] : branch.steps;
      return when === null ? [] : [{ when, ...partHead(source, branch.flow), steps }];
    }),
    otherwise: isEmpty ? emptyElse : rest.steps,
  };
  return { ...split(paths, node, step, branches, 'choice'), rest: main?.steps ?? [] };
}

export function readFork(paths: PathWalk, node: NodeDraft): ConvertedNode {
  const branchPaths = paths.flowsOf(node).map((flow) => ({ flow, ...paths.walk(along(flow)) }));
  const branches = paths.settled(branchPaths);
  if (branches.some(({ steps }) => steps.length === 0)) {
    paths.refuse(
      node,
      'has a path on which nothing stands; remove it, a flow goes on without it all the same',
    );
  }
  const step: Step = {
    ...headOf(paths.source, node),
    verb: 'parallel',
    until: 'all',
    branches: branches.map(({ flow, steps }, index) => ({
      ...partHead(paths.source, flow),
      steps: withoutGate(steps, `${node.id}-branch-${index + 1}`),
    })),
  };
  return split(paths, node, step, branches, 'fork');
}

/** Removes the gateway that a flow puts before a branch which never reaches the join (B3 in build/branches.ts). */
function withoutGate(steps: Steps, id: string): Steps {
  const [gate, second] = steps;
  if (gate?.verb !== 'choose' || gate.id.text !== id || second !== undefined) return steps;
  return gate.cases[0]?.when.text === 'true' ? gate.cases[0].steps : steps;
}

export function readEventChoice(paths: PathWalk, node: NodeDraft): ConvertedNode {
  const events = paths.flowsOf(node).flatMap((flow) => paths.targetOf(flow) ?? []);
  if (events.length < 2) return paths.refuseAndStop(node, 'waits for one event only; remove the gateway');
  const branchPaths = events.map((event) => {
    paths.take(event.id);
    return { event, ...paths.walk(paths.after(event)) };
  });
  const alternatives = paths.settled(branchPaths);
  const main = mainOf(alternatives);
  const step: Step = {
    ...headOf(paths.source, node),
    verb: 'wait-first',
    alternatives: alternatives.flatMap((branch) => {
      const { event } = branch;
      const wait = paths.nodes.leaves.get(event.id) ?? null;
      const steps = branch === main ? [] : branch.steps;
      if (wait?.verb === 'wait') return [{ ...headOf(paths.source, event), trigger: wait.trigger, steps }];
      paths.fail();
      return [];
    }),
  };
  return { ...split(paths, node, step, alternatives, 'choice'), rest: main?.steps ?? [] };
}

function split(
  paths: PathWalk,
  node: NodeDraft,
  step: Step,
  branches: readonly BranchEnd[],
  by: 'choice' | 'fork',
): ConvertedNode {
  // A parallel join waits only for the branches that continue. If none does, all of them have ended.
  const counted = by === 'fork' && branches.some(isOpen) ? branches.filter(isOpen) : branches;
  return { step, next: paths.findJoin(node, branches, by), mayEnd: counted.some(({ mayEnd }) => mayEnd) };
}

function partHead(
  source: BpmnSource,
  { element }: FlowDraft,
): { readonly name: Written | null; readonly place: Step['place'] } {
  const { document } = source.context;
  return { name: filled(attribute(source, element, 'name')), place: () => document.placeOf(element) };
}
