/** Gives the graph of a flow's BPMN, with the labels and the main path that only the flow itself can tell. */
import { InvariantError } from '../../../base/invariant-error.ts';
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { partsOf, stepsOf } from '../../notations/flows/flow-parts.ts';
import type { Flow, Step } from '../../notations/flows/flow.ts';
import { isOpen } from '../../notations/flows/read/reach.ts';
import { BARE_END } from '../../notations/flows/step-ids.ts';
import { graphOf, idIn, type Graph } from './graph.ts';
import { caseLabels, handlerLabel, namesLabel, stepLabel, triggerLabel, waitLabel } from './step-labels.ts';

/** @param root the root of the document that was built from the flow */
export function flowGraph(flow: Flow, root: XmlElement): Graph {
  const process = root.children.find(({ localName }) => localName === 'process');
  if (process === undefined) throw new InvariantError(`the document of ${flow.id.text} has no process`);
  const labels = nodeLabels(flow);
  const branchLabels = new Map<string, readonly string[]>();
  const mainBranches = new Map<string, number>();
  for (const step of stepsOf(flow)) {
    const id = step.id.text;
    if (step.verb === 'choose') branchLabels.set(id, caseLabels(step));
    if (step.verb === 'choose' || step.verb === 'wait-first') mainBranches.set(id, mainBranchOf(step));
    if (step.verb === 'parallel')
      mainBranches.set(step.until === 'any' ? `${id}-split` : id, mainBranchOf(step));
    // A branch that ends the flow begins with a gateway (B3 in `build/branches.ts`).
    if (step.verb === 'parallel' && step.until === 'all')
      for (const [index, { steps }] of step.branches.entries())
        if (!isOpen(steps)) branchLabels.set(`${id}-branch-${index + 1}`, ['always', 'never']);
  }
  return graphOf(process, {
    nodeLabel: (node) => labels.get(idIn(node)) ?? addedNodeLabel(flow, node),
    edgeLabel: (edge, index) => branchLabels.get(idIn(edge, 'sourceRef'))?.[index] ?? '',
    mainBranch: (id) => mainBranches.get(id) ?? 0,
  });
}

export type StepsById = ReadonlyMap<string, Step>;

export function stepsById(flow: Flow): StepsById {
  return new Map(stepsOf(flow).map((step) => [step.id.text, step]));
}

/**
 * Numbers the cases of each `choose` that has several. The first case that holds is taken, and the layout does not keep their order.
 * Only a picture gets the numbers, because in a file they would be wrong after an edit.
 */
export function withCaseNumbers({ nodes, edges }: Graph, steps: StepsById): Graph {
  return {
    nodes: nodes.map((node) => ({ ...node, inner: node.inner && withCaseNumbers(node.inner, steps) })),
    edges: edges.map((edge) => {
      const step = steps.get(edge.sourceId);
      const isNumbered = step?.verb === 'choose' && step.cases.length > 1 && edge.index < step.cases.length;
      return isNumbered ? { ...edge, label: `${edge.index + 1}. ${edge.label}` } : edge;
    }),
  };
}

/** Labels the elements that the author wrote. */
export function nodeLabels(flow: Flow): ReadonlyMap<string, string> {
  const { starts, inputs, handlers = [] } = flow;
  const labels = new Map(
    starts.map(({ id, trigger }) => [
      id.text,
      trigger === null ? namesLabel('takes', inputs) : triggerLabel(trigger),
    ]),
  );
  for (const handler of handlers) labels.set(handler.id.text, handlerLabel(handler));
  for (const step of stepsOf(flow)) {
    labels.set(step.id.text, stepLabel(step.verb, step));
    if (step.verb === 'try')
      for (const handler of step.handlers) labels.set(handler.id.text, handlerLabel(handler));
    if (step.verb === 'wait-first')
      for (const { id, trigger } of step.alternatives) labels.set(id.text, waitLabel(trigger));
  }
  return labels;
}

/** Labels a node that the compiler has added. */
function addedNodeLabel(flow: Flow, node: XmlElement): string {
  if (BARE_END.test(idIn(node))) return namesLabel('returns', flow.result);
  if (attributeOf(node, 'isForCompensation') !== null) return 'undo steps';
  if (attributeOf(node, 'triggeredByEvent') !== null) return 'handler';
  if (node.localName === 'subProcess') return 'branch';
  return node.children.some(({ localName }) => localName === 'compensateEventDefinition') ? 'undo' : '';
}

/** The main path takes the first branch after which the flow goes on, or else the first that does not fail. */
function mainBranchOf(step: Step): number {
  const branches = partsOf(step).map(({ steps }) => steps);
  if (step.verb === 'choose' && step.otherwise === null) branches.push([]);
  const open = branches.findIndex((steps) => isOpen(steps));
  return open === -1
    ? Math.max(
        0,
        branches.findIndex((steps) => steps.at(-1)?.verb !== 'fail'),
      )
    : open;
}
