/**
 * Draws a diagram for a BPMN file that was generated from a flow.
 *
 * Only the diagram is taken from the library, so the model's text stays unchanged. Sub-processes are drawn expanded, because a
 * flow's blocks are read together with the steps around them. The library omits compensation associations, so this file draws
 * them.
 */
import { layoutProcess } from 'bpmn-auto-layout';
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { readXml } from '../../data/xml/read-xml.ts';

const NAMESPACES = [
  ['bpmndi', 'http://www.omg.org/spec/BPMN/20100524/DI'],
  ['dc', 'http://www.omg.org/spec/DD/20100524/DC'],
  ['di', 'http://www.omg.org/spec/DD/20100524/DI'],
] as const;
const START = '<bpmn:definitions ';
const END = '</bpmn:definitions>';
const DIAGRAM = /<bpmndi:BPMNDiagram[\s\S]*<\/bpmndi:BPMNDiagram>/;

/** Adds a diagram to the output of `writeBpmn`. Returns null if the library cannot draw one. */
export async function layoutBpmn(text: string): Promise<string | null> {
  const prefixes = NAMESPACES.map(([prefix, uri]) => `xmlns:${prefix}="${uri}"`).join(' ');
  const declared = text.replace(START, () => `${START}${prefixes} `);
  const elements = elementsIn(text);
  const sketches = listingOrders(elements).map((order) =>
    withDiagram(inOrder(declared, order), openParts(elements)),
  );
  const diagram = await diagramOf(sketches);
  return diagram === null
    ? null
    : withDiagram(declared, withGatewayLabels(withAssociations(diagram, elements), elements));
}

/** Returns the diagram of the first sketch that the library can draw. */
async function diagramOf([sketch, ...others]: readonly string[]): Promise<string | null> {
  if (sketch === undefined) return null;
  try {
    return DIAGRAM.exec(await layoutProcess(sketch))?.[0] ?? null;
  } catch (error) {
    // The library throws a TypeError without a useful message when it meets a node that it has not placed yet.
    if (!(error instanceof TypeError)) throw error;
    return diagramOf(others);
  }
}

function withDiagram(text: string, diagram: string): string {
  return text.replace(END, () => `  ${diagram}\n${END}`);
}

function elementsIn(text: string): readonly XmlElement[] {
  const { document } = readXml({ path: 'flow.bpmn', content: new TextEncoder().encode(text) });
  const inside = (element: XmlElement): readonly XmlElement[] => [
    element,
    ...element.children.flatMap(inside),
  ];
  return document === null ? [] : inside(document.root);
}

/** Builds a diagram that only marks each sub-process as expanded, which is how the library is told to draw it so. */
function openParts(elements: readonly XmlElement[]): string {
  const process = elements.find(({ localName }) => localName === 'process');
  const shapes = elements
    .filter(({ localName }) => localName === 'subProcess')
    .map((part) => {
      const bounds = '<dc:Bounds x="0" y="0" width="100" height="80"/>';
      return `<bpmndi:BPMNShape id="${idOf(part)}_di" bpmnElement="${idOf(part)}" isExpanded="true">${bounds}</bpmndi:BPMNShape>`;
    });
  const plane = `<bpmndi:BPMNPlane bpmnElement="${process === undefined ? '' : idOf(process)}">`;
  return `<bpmndi:BPMNDiagram>${plane}${shapes.join('')}</bpmndi:BPMNPlane></bpmndi:BPMNDiagram>`;
}

type ListingOrder = (flowIds: readonly string[]) => readonly string[];

/**
 * Returns the orders in which to try a gateway's outgoing flows. The library follows them as listed, and fails if one that leads
 * straight to a join comes before others. One in some hundred large flows also needs the reverse order.
 */
function listingOrders(elements: readonly XmlElement[]): readonly ListingOrder[] {
  const flows = elements.filter(({ localName }) => localName === 'sequenceFlow');
  const counts = new Map<string, number>();
  const targetOf = (flow: XmlElement): string => attributeOf(flow, 'targetRef') ?? '';
  flows.forEach((flow) => counts.set(targetOf(flow), (counts.get(targetOf(flow)) ?? 0) + 1));
  const joining = new Set(flows.filter((flow) => (counts.get(targetOf(flow)) ?? 0) > 1).map(idOf));
  const joinsLast: ListingOrder = (ids) => [
    ...ids.filter((id) => !joining.has(id)),
    ...ids.filter((id) => joining.has(id)),
  ];
  return [joinsLast, (ids) => joinsLast(ids).toReversed(), (ids) => ids, (ids) => ids.toReversed()];
}

/** Reorders the outgoing flows. It relies on `writeBpmn`, which puts each on its own line. */
function inOrder(text: string, order: ListingOrder): string {
  return text.replace(/(?: *<bpmn:outgoing>.*<\/bpmn:outgoing>\n)+/g, (listing) => {
    const ids = listing
      .replaceAll(/<[^>]*>| /g, '')
      .split('\n')
      .slice(0, -1);
    return order(ids)
      .map((id) => `<bpmn:outgoing>${id}</bpmn:outgoing>\n`)
      .join('');
  });
}

interface Bounds {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

/** The library lets flows leave a gateway downwards, through the place where a label is by default. */
function withGatewayLabels(diagram: string, elements: readonly XmlElement[]): string {
  const named = elements.filter((each) => each.localName.endsWith('Gateway') && attributeOf(each, 'name'));
  const ids = new Set(named.map(idOf));
  const shape = /bpmnElement="([^"]*)"[^>]*>\s*<dc:Bounds x="([^"]*)" y="([^"]*)"[^>]*>/g;
  return diagram.replace(shape, (whole, id: string, x: string, y: string) => {
    const bounds = `<dc:Bounds x="${Number(x) - 25}" y="${Number(y) - 34}" width="100" height="28"/>`;
    return ids.has(id) ? `${whole}<bpmndi:BPMNLabel>${bounds}</bpmndi:BPMNLabel>` : whole;
  });
}

function withAssociations(diagram: string, elements: readonly XmlElement[]): string {
  const edges = elements
    .filter(({ localName }) => localName === 'association')
    .flatMap((association) => {
      const from = boundsOf(diagram, attributeOf(association, 'sourceRef') ?? '');
      const to = boundsOf(diagram, attributeOf(association, 'targetRef') ?? '');
      return from === null || to === null ? [] : [edgeOf(idOf(association), waypoints(from, to))];
    });
  return diagram.replace('</bpmndi:BPMNPlane>', () => `${edges.join('')}</bpmndi:BPMNPlane>`);
}

/** Ids are XML names, which need no escaping in a pattern but for the dot. */
function boundsOf(diagram: string, id: string): Bounds | null {
  const pattern = `bpmnElement="${id.replaceAll('.', '\\.')}"[^>]*>\\s*<dc:Bounds x="([^"]*)" y="([^"]*)" width="([^"]*)" height="([^"]*)"`;
  const [, ...numbers] = new RegExp(pattern).exec(diagram) ?? [];
  const [x, y, width, height] = numbers.map(Number);
  return x === undefined || y === undefined || width === undefined || height === undefined
    ? null
    : { x, y, width, height };
}

/** Routes an association down from the boundary event, and then to the side of the compensation activity. */
function waypoints(from: Bounds, to: Bounds): readonly (readonly [number, number])[] {
  const x = from.x + from.width / 2;
  const middle = to.y + to.height / 2;
  const bottom: readonly [number, number] = [x, from.y + from.height];
  if (x >= to.x && x <= to.x + to.width) return [bottom, [x, to.y]];
  return [bottom, [x, middle], [x > to.x ? to.x + to.width : to.x, middle]];
}

function edgeOf(id: string, points: readonly (readonly [number, number])[]): string {
  const path = points.map(([x, y]) => `<di:waypoint x="${x}" y="${y}"/>`).join('');
  return `<bpmndi:BPMNEdge id="${id}_di" bpmnElement="${id}">${path}</bpmndi:BPMNEdge>`;
}

function idOf(element: XmlElement): string {
  return attributeOf(element, 'id') ?? '';
}
