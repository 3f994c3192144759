/** Draws one node with its label, its boundary events and its content. Its left side is at x = 0, and its row's line at y = 0. */
import { hasChild, isActivity, PORT, type GraphNode } from '../graph.ts';
import {
  bottomOf,
  boxAround,
  boxesOf,
  extentOf,
  movedDrawing,
  rightOf,
  type Box,
  type Drawing,
  type Shape,
} from './drawing.ts';
import { innerText, outerText } from './text.ts';

export interface Figure {
  readonly shape: Shape;
  readonly events: readonly Shape[];
  readonly content: Drawing;
  /** This box also holds the events and the labels. */
  readonly extent: Box;
}

export interface FigureParts {
  /** The boundary events, from left to right. */
  readonly events: readonly GraphNode[];
  /** The inside of an expanded sub-process. */
  readonly content: Drawing | null;
  /** Several arrows enter or leave the node, and some will use its lower side. */
  readonly isJunction: boolean;
  /** The height of the label on the arrow that goes straight on. */
  readonly arrowLabelHeight: number;
}

// These are the sizes that modelers give their shapes.
const EVENT_SIZE = 36;
const GATEWAY_SIZE = 50;
const TASK = { width: 100, height: 80 };

const LABEL_GAP = 6;
const TEXT_PADDING = 7;
/** An activity keeps this much room above and below its label, for its icon, markers and events. */
const ICON_ROOM = 24;
const EVENT_GAP = 18;
const MARKER_ROOM = 12;
const FRAME_PADDING = 20;
const MIN_TITLE_WIDTH = 240;
const NOTHING: Drawing = { shapes: [], arrows: [] };

export function figureOf(node: GraphNode, parts: FigureParts): Figure {
  const figure = isActivity(node)
    ? activity(node, parts)
    : { shape: symbol(node, parts), events: [], content: NOTHING };
  return { ...figure, extent: boxAround(boxesOf([figure.shape, ...figure.events])) };
}

function symbol(node: GraphNode, { isJunction, arrowLabelHeight }: FigureParts): Shape {
  if (node.kind === PORT) return { node, box: { x: 0, y: 0, width: 0, height: 0 }, label: null };
  const size = node.kind.endsWith('Gateway') ? GATEWAY_SIZE : EVENT_SIZE;
  const box = { x: 0, y: -size / 2, width: size, height: size };
  if (node.label === '') return { node, box, label: null };
  const { width, height } = outerText(node.label);
  const y = isJunction ? -Math.max(size / 2, arrowLabelHeight) - LABEL_GAP - height : size / 2 + LABEL_GAP;
  return { node, box, label: { x: (size - width) / 2, y, width, height } };
}

function activity(node: GraphNode, parts: FigureParts): Omit<Figure, 'extent'> {
  const hasMarker = node.isCollapsed || node.kind === 'callActivity' || hasChild(node, 'LoopCharacteristics');
  // Markers and arrows use the middle of the lower side, so the events then keep to its left half.
  const isMiddleUsed = hasMarker || parts.isJunction;
  const events = eventRow(
    parts.events,
    isMiddleUsed && parts.content === null ? EVENT_SIZE / 2 + 2 : TASK.width / 2,
  );
  const lastX = events.at(-1)?.box.x ?? 0;
  const labelsEnd = Math.max(0, ...boxesOf(events).map(rightOf));
  const minWidth = Math.max(
    parts.isJunction ? 2 * labelsEnd : 0,
    isMiddleUsed ? 2 * (lastX + EVENT_SIZE + MARKER_ROOM) : lastX + (EVENT_SIZE + TASK.width) / 2,
    // A modeler puts the button that opens a collapsed frame below its right corner.
    node.isCollapsed ? labelsEnd + MARKER_ROOM : 0,
  );
  const { box, content } =
    parts.content === null
      ? { box: taskBox(node, minWidth), content: NOTHING }
      : frame(node, parts.content, minWidth);
  const { shapes } = movedDrawing({ shapes: events, arrows: [] }, { x: 0, y: bottomOf(box) });
  return { shape: { node, box, label: null }, events: shapes, content };
}

/** Lines boundary events up on y = 0. Each label stands between its event's arrow and that of the next. */
function eventRow(events: readonly GraphNode[], firstCentre: number): readonly Shape[] {
  const radius = EVENT_SIZE / 2;
  let centre = firstCentre;
  return events.map((node) => {
    const { width, height } = outerText(node.label);
    const box = { x: centre - radius, y: -radius, width: EVENT_SIZE, height: EVENT_SIZE };
    const label = node.label === '' ? null : { x: centre + 4, y: radius + 2, width, height };
    // An undo step below this event then fits beside the next arrow.
    centre += Math.max(width, TASK.width / 2) + EVENT_GAP;
    return { node, box, label };
  });
}

function taskBox({ label }: GraphNode, minWidth: number): Box {
  const text = innerText(label);
  const height = Math.max(TASK.height, text.height + 2 * ICON_ROOM);
  return {
    x: 0,
    y: -height / 2,
    width: Math.max(TASK.width, minWidth, text.width + 2 * TEXT_PADDING),
    height,
  };
}

/** Puts a frame around the content, so that the main line inside continues the line outside. */
function frame(node: GraphNode, inside: Drawing, minWidth: number): { box: Box; content: Drawing } {
  const extent = extentOf(inside);
  const title = innerText(node.label, [Math.max(extent.width, MIN_TITLE_WIDTH)]);
  const width = Math.max(minWidth, Math.max(extent.width, title.width) + 2 * FRAME_PADDING);
  const y = extent.y - title.height - FRAME_PADDING;
  const box = { x: 0, y, width, height: bottomOf(extent) + ICON_ROOM + LABEL_GAP - y };
  const { shapes, arrows } = movedDrawing(inside, {
    x: Math.round((width - extent.width) / 2) - extent.x,
    y: 0,
  });
  const ports = new Set(shapes.filter((shape) => shape.node.kind === PORT).map((shape) => shape.node.id));
  const stretched = arrows.map(({ edge, points, label }) => ({
    edge,
    label,
    points: points.map((point, index) => {
      if (index === 0 && ports.has(edge.sourceId)) return { ...point, x: 0 };
      return index === points.length - 1 && ports.has(edge.targetId) ? { ...point, x: width } : point;
    }),
  }));
  return { box, content: { shapes: shapes.filter((shape) => !ports.has(shape.node.id)), arrows: stretched } };
}
