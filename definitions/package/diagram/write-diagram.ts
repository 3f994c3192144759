/** Lays a graph out, and writes it as BPMN's diagram interchange. Source: BPMN 2.0.2 ch. 12. */
import { SUB_PROCESSES } from '../../notations/bpmn/elements.ts';
import { attribute } from '../../notations/flows/convert/write-bpmn.ts';
import type { Graph, GraphPart } from './graph.ts';
import { extentOf, movedDrawing, type Arrow, type Box, type Shape } from './layout/drawing.ts';
import { layOut } from './layout/lay-out.ts';

export const DIAGRAM_NAMESPACES = {
  bpmndi: 'http://www.omg.org/spec/BPMN/20100524/DI',
  dc: 'http://www.omg.org/spec/DD/20100524/DC',
  di: 'http://www.omg.org/spec/DD/20100524/DI',
} as const;

/** A modeler's palette covers the corner of its canvas. */
const ORIGIN = { x: 160, y: 80 };

export interface DiagramOptions {
  /** Gives the attributes that tie a shape or an edge to its element. */
  readonly attributesOf: (part: GraphPart) => readonly string[];
  /** Gives an id that nothing else in the file has. */
  readonly freeId: (base: string) => string;
}

/** Returns the lines of a diagram for the scope, and of one for each collapsed sub-process in it. */
export function writeDiagram(scopeId: string, graph: Graph, options: DiagramOptions): readonly string[] {
  const drawing = layOut(graph);
  const { x, y } = extentOf(drawing);
  const { shapes, arrows } = movedDrawing(drawing, { x: ORIGIN.x - x, y: ORIGIN.y - y });
  const idOf = (suffix: string): string => attribute('id', options.freeId(`${scopeId}_${suffix}`));
  const plane = tag(
    'bpmndi:BPMNPlane',
    [idOf('diagram_plane'), attribute('bpmnElement', scopeId)],
    [
      ...shapes.flatMap((shape) => shapeLines(shape, options)),
      ...arrows.flatMap((arrow) => arrowLines(arrow, options)),
    ],
  );
  return [
    ...tag('bpmndi:BPMNDiagram', [idOf('diagram')], plane),
    ...shapes.flatMap(({ node }) =>
      node.isCollapsed && node.inner !== null ? writeDiagram(node.id, node.inner, options) : [],
    ),
  ];
}

function shapeLines({ node, box, label }: Shape, { attributesOf }: DiagramOptions): readonly string[] {
  const attributes = [...attributesOf(node)];
  if (SUB_PROCESSES.some((kind) => kind === node.kind))
    attributes.push(`isExpanded="${node.inner !== null && !node.isCollapsed}"`);
  if (node.kind === 'exclusiveGateway') attributes.push('isMarkerVisible="true"');
  return tag('bpmndi:BPMNShape', attributes, [bounds(box), ...labelLines(label)]);
}

function arrowLines({ edge, points, label }: Arrow, { attributesOf }: DiagramOptions): readonly string[] {
  const waypoints = points.map(({ x, y }) => `<di:waypoint x="${x}" y="${y}"/>`);
  return tag('bpmndi:BPMNEdge', attributesOf(edge), [...waypoints, ...labelLines(label)]);
}

function labelLines(label: Box | null): readonly string[] {
  return label === null ? [] : [`<bpmndi:BPMNLabel>${bounds(label)}</bpmndi:BPMNLabel>`];
}

function bounds({ x, y, width, height }: Box): string {
  return `<dc:Bounds x="${x}" y="${y}" width="${width}" height="${height}"/>`;
}

/** Writes an XML element around the lines of its children. */
export function tag(
  name: string,
  attributes: readonly string[],
  lines: readonly string[] = [],
): readonly string[] {
  const start = [name, ...attributes].join(' ');
  return lines.length === 0
    ? [`<${start}/>`]
    : [`<${start}>`, ...lines.map((line) => `  ${line}`), `</${name}>`];
}
