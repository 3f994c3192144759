/** Adds labels and a diagram to the text of a BPMN file. It only inserts, so the file runs as it did and can be deployed. */
import type { XmlElement } from '../../data/xml/document.ts';
import { readBpmnXml } from '../../notations/bpmn/read/bpmn-xml.ts';
import { attribute } from '../../notations/flows/convert/write-bpmn.ts';
import type { Flow } from '../../notations/flows/flow.ts';
import { flowGraph, stepsById } from './flow-graph.ts';
import { idIn, isNamed, partsIn, type Graph, type GraphPart } from './graph.ts';
import { MARK_NAMESPACE } from './label-marks.ts';
import { collapseFrames } from './simplify.ts';
import { DIAGRAM_NAMESPACES, writeDiagram } from './write-diagram.ts';

/** Draws the BPMN that was written for a flow. Returns null if that is too large or too deep to be read as a BPMN file. */
export function layoutFlowBpmn(flow: Flow, text: string): string | null {
  const root = readBpmnXml({ path: 'flow.bpmn', content: new TextEncoder().encode(text) }).document?.root;
  if (root === undefined) return null;
  return layoutBpmn(text, root, flow.id.text, collapseFrames(flowGraph(flow, root), stepsById(flow)));
}

/** @param root the parsed text, to which the elements of the graph belong */
export function layoutBpmn(
  text: string,
  root: XmlElement,
  processId: string,
  graph: Graph,
  position: 'first' | 'last' = 'first',
): string {
  const ids = new Set(idsIn(root));
  const freeId = (base: string): string => (ids.has(base) ? freeId(`${base}_`) : base);
  const parts = partsIn(graph);
  // A diagram can only refer to an arrow that has an id.
  const newIds = new Map(
    parts
      .filter(({ element }) => idIn(element) === '')
      .map((part, index) => [part, freeId(`flow_${index + 1}`)]),
  );
  const attributesOf = (part: GraphPart): readonly string[] => [
    attribute('id', freeId(`${newIds.get(part) ?? part.id}_di`)),
    attribute('bpmnElement', newIds.get(part) ?? part.id),
    ...(getsName(part) ? [attribute('added:name', part.label)] : []),
  ];
  const names = parts
    .filter(getsName)
    .map(({ element, label }) => inStartTag(text, element, attribute('name', label)));
  const namespaces = Object.entries({
    ...DIAGRAM_NAMESPACES,
    ...(names.length > 0 && { added: MARK_NAMESPACE }),
  });
  // Each diagram declares its prefixes, because the file may use them for something else.
  const declared = namespaces
    .filter(([prefix, uri]) => root.prefixes.get(prefix) !== uri)
    .map(([prefix, uri]) => ` xmlns:${prefix}="${uri}"`);
  const diagram = writeDiagram(processId, graph, { attributesOf, freeId })
    .map((line) => `  ${line.replace(/^<bpmndi:BPMNDiagram/, `$&${declared.join('')}`)}\n`)
    .join('');
  // A modeler opens the first diagram, and the schema wants diagrams before relationships.
  const next = root.children.find(
    ({ localName }) => (position === 'first' && localName === 'BPMNDiagram') || localName === 'relationship',
  );
  return withInsertions(text, [
    ...[...newIds].map(([{ element }, id]) => inStartTag(text, element, attribute('id', id))),
    ...names,
    { at: next?.offset ?? text.lastIndexOf(`</${root.name}`), text: diagram },
  ]);
}

function getsName(part: GraphPart): boolean {
  return part.label !== '' && !isNamed(part);
}

function idsIn(element: XmlElement): readonly string[] {
  return [idIn(element), ...element.children.flatMap(idsIn)];
}

interface Insertion {
  readonly at: number;
  readonly text: string;
}

/** Puts an attribute after the element's id if that comes first, and else after the element's name. */
function inStartTag(text: string, element: XmlElement, added: string): Insertion {
  const at = element.offset + 1 + element.name.length;
  const id = ` id="${idIn(element)}"`;
  return { at: text.startsWith(id, at) ? at + id.length : at, text: ` ${added}` };
}

function withInsertions(text: string, insertions: readonly Insertion[]): string {
  const sorted = insertions.toSorted((one, other) => one.at - other.at);
  const pieces = sorted.map((each, index) => each.text + text.slice(each.at, sorted[index + 1]?.at));
  return text.slice(0, sorted[0]?.at) + pieces.join('');
}
