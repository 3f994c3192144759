/** Finds what a careful person would not draw. It reads only the text of a BPMN file, and shares no code with the layout. */
import { readXml } from '../../../../definitions/data/xml/read-xml.ts';
import { FLOW_NODES } from '../../../../definitions/notations/bpmn/elements.ts';

/** Gives the file's nodes and arrows by their ids, each with its attributes and its geometry. */
export function readDrawing(xml) {
  const all = [];
  const visit = ({ localName, attributes, children }, parent) => {
    const own = Object.fromEntries(attributes.map(({ name, value }) => [name, value]));
    const element = { ...own, kind: localName, parent };
    all.push(element);
    element.children = children
      .filter((child) => child.localName !== 'extensionElements')
      .map((child) => visit(child, element));
    return element;
  };
  visit(readXml({ path: 'p.bpmn', content: new TextEncoder().encode(xml) }).document.root, null);
  const kinds = new Set([...FLOW_NODES, 'sequenceFlow', 'association']);
  const parts = new Map(all.filter(({ kind }) => kinds.has(kind)).map((part) => [part.id, part]));
  for (const { kind, bpmnElement, parent, children } of all) {
    if (kind !== 'BPMNShape' && kind !== 'BPMNEdge') continue;
    const label = children.find((child) => child.kind === 'BPMNLabel')?.children[0];
    const points = children.filter((child) => child.kind === 'waypoint').map(boxOf);
    const geometry =
      kind === 'BPMNShape' ? { box: boxOf(children[0]) } : { points, segments: segmentsOf(points) };
    Object.assign(parts.get(bpmnElement) ?? {}, { plane: parent, label: label && boxOf(label) }, geometry);
  }
  return parts;
}

function boxOf({ x, y, width = '0', height = '0' }) {
  return {
    left: Number(x),
    top: Number(y),
    right: Number(x) + Number(width),
    bottom: Number(y) + Number(height),
  };
}

function segmentsOf(points) {
  return points.slice(1).map((to, index) => ({
    left: Math.min(points[index].left, to.left),
    right: Math.max(points[index].left, to.left),
    top: Math.min(points[index].top, to.top),
    bottom: Math.max(points[index].top, to.top),
  }));
}

const overlap = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
const touch = (a, b) => a.left <= b.right && b.left <= a.right && a.top <= b.bottom && b.top <= a.bottom;
const contains = (a, b) => a.left <= b.left && a.top <= b.top && a.right >= b.right && a.bottom >= b.bottom;
const isIn = (part, frame) => part.parent !== null && (part.parent === frame || isIn(part.parent, frame));
const bodyOf = ({ box, segments }) => segments ?? [box];

export function faultsOf(xml) {
  const parts = readDrawing(xml);
  const all = [...parts.values()];
  const drawn = all.filter(({ plane }) => plane !== undefined);
  return [
    ...all.filter(({ plane }) => plane === undefined).map(({ id }) => `not drawn: ${id}`),
    ...drawn.flatMap((part) => [...ownFaults(part, parts)].map((fault) => `${fault}: ${part.id}`)),
    ...drawn.flatMap((one) =>
      drawn.flatMap((other) => {
        const fault = one === other || one.plane !== other.plane ? null : collision(one, other);
        return fault === null ? [] : `${fault}: ${one.id}, ${other.id}`;
      }),
    ),
  ];
}

function* ownFaults(part, parts) {
  const { parent, plane, label, points, segments } = part;
  if (
    parent.plane === plane &&
    !bodyOf(part)
      .concat(label ?? [])
      .every((box) => contains(parent.box, box))
  )
    yield 'leaves its block';
  if (label && bodyOf(part).some((box) => overlap(box, label))) yield 'covers its label';
  const [source, target] = [parts.get(part.sourceRef), parts.get(part.targetRef)];
  if (!source?.box || !target?.box) return;
  if (segments.some(({ left, right, top, bottom }) => left !== right && top !== bottom)) yield 'slants';
  if (!touch(points[0], source.box) || !touch(points.at(-1), target.box)) yield 'hangs loose';
  if (source.kind === 'boundaryEvent' && points[1].top <= parts.get(source.attachedToRef).box.bottom)
    yield 'handler is not below its step';
}

function collision(one, other) {
  if (isIn(one, other) || isIn(other, one)) return null;
  const hits = (box) => bodyOf(one).some((each) => overlap(each, box));
  if (other.label && (hits(other.label) || (one.label && overlap(one.label, other.label))))
    return 'covers a label';
  if (other.box) {
    if (one.attachedToRef === other.id || other.attachedToRef === one.id || !hits(other.box)) return null;
    return one.box ? 'shapes overlap' : 'arrow crosses a shape';
  }
  if (
    one.box ||
    one.parent !== other.parent ||
    one.sourceRef === other.sourceRef ||
    one.targetRef === other.targetRef
  )
    return null;
  return one.segments.some((a) => other.segments.some((b) => touch(a, b))) ? 'arrows cross' : null;
}
