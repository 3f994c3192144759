/** Gives the graph of a BPMN process that nobody has drawn. */
import type { XmlElement } from '../../data/xml/document.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import { graphOf, idIn, type Graph, type GraphHints } from './graph.ts';
import { conditionWords, timerWords } from './words.ts';

/** @param element the element from which the process was compiled */
export function modelGraph(process: ProcessDefinition, element: XmlElement): Graph {
  const mainBranches = longestBranches(process);
  return graphOf(element, { ...modelLabels(process), mainBranch: (id) => mainBranches.get(id) ?? 0 });
}

export function modelLabels(process: ProcessDefinition): Omit<GraphHints, 'mainBranch'> {
  return {
    nodeLabel: (each) => {
      const node = process.nodes.get(idIn(each));
      return (node === undefined ? null : labelOf(node)) ?? expressionLabel(each);
    },
    edgeLabel: expressionLabel,
    flowId: (id, index) => process.nodes.get(id)?.outgoing[index],
  };
}

/** A task without a name would be an empty box, so it is labelled with its channel or its id. */
export function labelOf(node: FlowNode): string | null {
  if (node.name !== null || !/task$|^callActivity$/i.test(node.kind)) return node.name;
  return node.kind === 'serviceTask' && node.implementation.kind === 'channel'
    ? node.implementation.channel
    : node.id;
}

const WORDS: ReadonlyMap<string, (text: string) => string> = new Map([
  ['conditionExpression', conditionWords],
  ['condition', conditionWords],
  ['timeDuration', (text) => timerWords('after', text)],
  ['timeDate', (text) => timerWords('at', text)],
  ['timeCycle', (text) => timerWords('every', text)],
]);

/** Finds the condition or the time of a sequence flow or an event. */
export function expressionOf({ children }: XmlElement): XmlElement | undefined {
  return children
    .flatMap((child) => (child.localName.endsWith('EventDefinition') ? child.children : child))
    .find(({ localName }) => WORDS.has(localName));
}

function expressionLabel(element: XmlElement): string {
  const { localName = '', text = '' } = expressionOf(element) ?? {};
  return WORDS.get(localName)?.(text) ?? '';
}

/** BPMN does not say which path is the main one, so it is taken to be the longest that does not loop back. */
function longestBranches({ nodes, flows }: ProcessDefinition): ReadonlyMap<string, number> {
  const lengths = new Map<string, number>();
  const branches = new Map<string, number>();
  const lengthFrom = (id: string): number => {
    const known = lengths.get(id);
    if (known !== undefined) return known;
    lengths.set(id, -Infinity);
    const onward = (nodes.get(id)?.outgoing ?? []).map((flowId) =>
      lengthFrom(flows.get(flowId)?.targetId ?? ''),
    );
    const longest = onward.length === 0 ? 0 : Math.max(...onward);
    branches.set(id, Math.max(0, onward.indexOf(longest)));
    lengths.set(id, longest + 1);
    return longest + 1;
  };
  for (const { id, incoming } of nodes.values()) if (incoming.length === 0) lengthFrom(id);
  return branches;
}
