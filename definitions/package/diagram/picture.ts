/**
 * The picture of a process is BPMN for a viewer only: it has one shape for one step, and nothing that runs.
 *
 * Every node and sequence flow of the process belongs to exactly one of its `shapes`. So whatever is known by an element's id,
 * such as a token or a finding, can be shown on it.
 */
import type { XmlElement } from '../../data/xml/document.ts';
import { BPMN_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import { attribute } from '../../notations/flows/convert/write-bpmn.ts';
import { writeOutlines } from '../../notations/flows/convert/write-yaml.ts';
import type { Flow } from '../../notations/flows/flow.ts';
import { flowGraph, stepsById, withCaseNumbers } from './flow-graph.ts';
import { groupBy, idIn, isActivity, isNamed, partsIn, PORT, type Graph, type GraphPart } from './graph.ts';
import { drawnText, outerText } from './layout/text.ts';
import { expressionOf } from './model-graph.ts';
import { SimplifiedGraph } from './simplify.ts';
import { DIAGRAM_NAMESPACES, tag, writeDiagram } from './write-diagram.ts';

export interface Picture {
  readonly xml: string;
  readonly shapes: readonly PictureShape[];
}

/** A shape or an arrow. */
export interface PictureShape {
  /** This is its id in the picture's XML. */
  readonly id: string;
  /** The first is the element that is drawn, and the others are hidden in it. */
  readonly elementIds: readonly string[];
  /** This is the full text of which the label is a summary. */
  readonly detail: string | null;
}

/** @param root the root of the document that was built from the flow */
export function flowPicture(flow: Flow, root: XmlElement): Picture {
  const steps = stepsById(flow);
  const whole = withCaseNumbers(flowGraph(flow, root), steps);
  const simplified = new SimplifiedGraph(whole, steps);
  const outlines = writeOutlines(flow);
  const detailOf = (part: GraphPart): string | null => {
    const own = outlines.get(part.id) ?? expressionText(part);
    if (own !== null || part.label === '' || isNamed(part)) return own;
    // The last end is explained by the flow's result, and a default branch by the other cases of its gateway.
    return outlines.get(part.kind === 'endEvent' ? flow.id.text : idIn(part.element, 'sourceRef')) ?? null;
  };
  return pictureOf(whole, simplified.graph, (id) => simplified.drawnId(id), detailOf);
}

export function modelPicture(graph: Graph): Picture {
  return pictureOf(graph, graph, (id) => id, expressionText);
}

function expressionText({ element }: GraphPart): string | null {
  return expressionOf(element)?.text.trim() ?? null;
}

function pictureOf(
  whole: Graph,
  drawn: Graph,
  drawnId: (id: string) => string,
  detailOf: (part: GraphPart) => string | null,
): Picture {
  const groups = groupBy(
    partsIn(whole).map(({ id }) => id),
    drawnId,
  );
  const freeId = (base: string): string => (groups.has(base) ? freeId(`${base}_`) : base);
  const parts = partsIn(drawn).filter(({ kind }) => kind !== PORT);
  const renamed = new Map(
    parts.filter(({ id }) => !isModelerId(id)).map(({ id }, index) => [id, freeId(`shape_${index}`)]),
  );
  const shapeId = (id: string): string => renamed.get(drawnId(id)) ?? drawnId(id);
  const processId = freeId('picture');
  const attributesOf = ({ id }: GraphPart): readonly string[] => [attribute('bpmnElement', shapeId(id))];
  const namespaces = Object.entries(DIAGRAM_NAMESPACES).map(([prefix, uri]) => `xmlns:${prefix}="${uri}"`);
  const lines = tag(
    'definitions',
    [`xmlns="${BPMN_NAMESPACE}"`, ...namespaces],
    [
      ...tag('process', [attribute('id', processId), 'isExecutable="false"'], scopeLines(drawn, shapeId)),
      ...writeDiagram(processId, drawn, { attributesOf, freeId }),
    ],
  );
  const shapes = parts.map((part) => ({
    id: shapeId(part.id),
    elementIds: [...new Set([part.id, ...(groups.get(part.id) ?? [])])],
    detail: detailOf(part),
  }));
  return { xml: lines.join('\n'), shapes };
}

/** bpmn-js drops an element whose id has a letter outside ASCII, although XML allows it. */
export function isModelerId(id: string): boolean {
  return /^[a-z_][\w.-]*$/i.test(id);
}

function scopeLines({ nodes, edges }: Graph, shapeId: (id: string) => string): readonly string[] {
  const reference = (name: string, id: string | null): readonly string[] =>
    id === null || id === '' ? [] : [attribute(name, shapeId(id))];
  const undoIds = new Set(edges.filter(({ kind }) => kind === 'association').map(({ targetId }) => targetId));
  const labelledIds = new Set(edges.filter(({ label }) => label !== '').map(({ id }) => id));
  const nodeLines = nodes
    .filter(({ kind }) => kind !== PORT)
    .flatMap((node) => {
      const { id, kind, label, element, inner } = node;
      const defaultId = idIn(element, 'default');
      const attributes = [
        ...reference('id', id),
        attribute('name', isActivity(node) ? drawnText(label) : withBreaks(label)),
        ...reference('attachedToRef', node.hostId),
        // The slash of a default flow may stand on a line that other branches share, so a label replaces it.
        ...(labelledIds.has(defaultId) ? [] : reference('default', defaultId)),
        ...(undoIds.has(id) ? ['isForCompensation="true"'] : []),
        ...lookOf(element),
      ];
      const markers = element.children
        .filter(({ localName }) =>
          localName.endsWith(isActivity(node) ? 'LoopCharacteristics' : 'EventDefinition'),
        )
        .flatMap((marker) => tag(marker.localName, lookOf(marker)));
      return tag(kind, attributes, [...markers, ...(inner === null ? [] : scopeLines(inner, shapeId))]);
    });
  const edgeLines = edges.flatMap(({ id, kind, label, sourceId, targetId }) =>
    tag(kind, [
      ...reference('id', id),
      kind === 'association' ? 'associationDirection="One"' : attribute('name', withBreaks(label)),
      ...reference('sourceRef', sourceId),
      ...reference('targetRef', targetId),
    ]),
  );
  return [...nodeLines, ...edgeLines];
}

/** Breaks a label where the layout did, so that it has the same lines in every font. */
function withBreaks(label: string): string {
  return outerText(label).lines.join('\n');
}

const LOOKS =
  /^(?:cancelActivity|isInterrupting|triggeredByEvent|isSequential|parallelMultiple|instantiate|eventGatewayType)$/;

/** Copies the attributes that change how an element looks. */
function lookOf({ attributes }: XmlElement): readonly string[] {
  return attributes.filter(({ name }) => LOOKS.test(name)).map(({ name, value }) => attribute(name, value));
}
