/** Gives each element of a process the words that its picture has for it, so that a history and timings can use them too. */
import { calledIdsOf } from '../../checks/lint/called-processes.ts';
import type { PackageFile } from '../../data/package-file.ts';
import { attributeOf } from '../../data/xml/document.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import { readBpmnXml } from '../../notations/bpmn/read/bpmn-xml.ts';
import { buildDocument } from '../../notations/flows/build/document.ts';
import { readFlow } from '../../notations/flows/read/read-flow.ts';
import { isFlow } from '../layout.ts';
import { flowGraph, nodeLabels, stepsById } from './flow-graph.ts';
import { graphOf, hasChild, idIn, isNamed, partsIn, type Graph, type GraphPart } from './graph.ts';
import { modelLabels } from './model-graph.ts';
import { SimplifiedGraph } from './simplify.ts';

export interface StepWords {
  readonly label: string;
  /** The author wrote this element, and it is more than a frame, a join, or a plain start or end without a name. */
  readonly isStep: boolean;
  /** The element is an undo step, or stands in one. */
  readonly isUndo: boolean;
  /** The labels of its outgoing sequence flows, in their order. A flow without words has an empty one. */
  readonly outgoingLabels: readonly string[];
  /** The element calls these processes by name, so their steps are inside it. */
  readonly calledProcessIds: readonly string[];
}

interface Labels {
  readonly byId: ReadonlyMap<string, string>;
  readonly stepIds: ReadonlySet<string>;
  readonly undoIds: ReadonlySet<string>;
}

const NO_LABELS: Labels = { byId: new Map(), stepIds: new Set(), undoIds: new Set() };

const known = new WeakMap<ProcessDefinition, Labels>();

/** @param files the files of the process's package */
export function stepWordsOf(
  process: ProcessDefinition,
  files: readonly PackageFile[],
  node: FlowNode,
): StepWords {
  const labels = known.get(process) ?? labelsOf(process, files);
  known.set(process, labels);
  const labelOf = (id: string): string => (labels.byId.get(id) ?? '').replaceAll(/\s+/g, ' ').trim();
  return {
    label: labelOf(node.id) || node.id,
    isStep: labels.stepIds.has(node.id),
    isUndo: labels.undoIds.has(node.id),
    outgoingLabels: node.outgoing.map(labelOf),
    calledProcessIds: node.kind === 'callActivity' ? calledIdsOf(node) : [],
  };
}

function labelsOf(process: ProcessDefinition, files: readonly PackageFile[]): Labels {
  const file = files.find(({ path }) => path === process.place.file);
  if (file === undefined) return NO_LABELS;
  return isFlow(file) ? flowLabels(file) : bpmnLabels(process, file);
}

function flowLabels(file: PackageFile): Labels {
  const { flow } = readFlow(file);
  if (flow === null) return NO_LABELS;
  const steps = stepsById(flow);
  const whole = flowGraph(flow, buildDocument(flow, []).root);
  const simplified = new SimplifiedGraph(whole, steps);
  // The picture has only a symbol for a choice without a question.
  const labelOf = ({ id, label }: GraphPart): string =>
    label || (steps.get(id)?.verb === 'choose' ? 'choose' : '');
  const drawn = new Map(partsIn(simplified.graph).map((part) => [part.id, labelOf(part)]));
  const plainStartIds = new Set(
    flow.starts.filter(({ trigger }) => trigger === null).map(({ id }) => id.text),
  );
  const isStep = (id: string): boolean =>
    Boolean(drawn.get(id)) &&
    !plainStartIds.has(id) &&
    !(steps.get(id)?.verb === 'try' && drawn.get(id) === 'try');
  return {
    byId: new Map(partsIn(whole).map(({ id }) => [id, drawn.get(simplified.drawnId(id)) ?? ''])),
    stepIds: new Set([...nodeLabels(flow).keys()].filter(isStep)),
    undoIds: new Set(undoIdsIn(whole)),
  };
}

function bpmnLabels(process: ProcessDefinition, file: PackageFile): Labels {
  const element = readBpmnXml(file).document?.root.children.find((child) => idIn(child) === process.id);
  if (element === undefined) return NO_LABELS;
  const graph = graphOf(element, { ...modelLabels(process), mainBranch: () => 0 });
  const parts = partsIn(graph);
  const isStep = (part: GraphPart): boolean => {
    const node = process.nodes.get(part.id);
    if (node === undefined || hasChild(part, 'linkEventDefinition')) return false;
    if (node.kind.endsWith('Gateway'))
      return node.outgoing.length > 1 && (node.kind !== 'parallelGateway' || isNamed(part));
    if (node.kind !== 'startEvent' && node.kind !== 'endEvent') return true;
    return isNamed(part) || hasChild(part, 'EventDefinition');
  };
  return {
    byId: new Map(parts.map(({ id, label }) => [id, label])),
    stepIds: new Set(parts.filter(isStep).map(({ id }) => id)),
    undoIds: new Set(undoIdsIn(graph)),
  };
}

function undoIdsIn({ nodes }: Graph): readonly string[] {
  return nodes.flatMap(({ id, element, inner }) => {
    if (attributeOf(element, 'isForCompensation') !== 'true') return inner === null ? [] : undoIdsIn(inner);
    return [id, ...(inner === null ? [] : partsIn(inner).map((part) => part.id))];
  });
}
