/**
 * Lays out a graph. It is divided into rows, each cell moves as far left as it can, and each row then as far up as it can.
 *
 * L1 The main path is one straight line at y = 0, also through the frames on it. All branches are below it.
 * L2 No shapes or labels overlap, and a frame holds all that is in it.
 * L3 If the graph is a tree of blocks, as that of a flow is, no arrow crosses a shape, a label or another arrow. In other graphs,
 *    an arrow that jumps between blocks takes the best of a few detours.
 */
import { PORT, type Graph } from '../graph.ts';
import { arrowOf, entryX, labelOf, startOf } from './arrows.ts';
import {
  boxAround,
  boxesOf,
  centreOf,
  moved,
  movedDrawing,
  rightOf,
  type Box,
  type Drawing,
} from './drawing.ts';
import { Rows, type Cell, type Link, type Row } from './rows.ts';
import { Skyline } from './skyline.ts';

const ARROW_LENGTH = 36;
/** The least distance between labels, or between a label and a shape or line that it does not belong to. */
const CLEARANCE = 12;
const ROW_GAP = 24;
/** A cell moves at most this far to let an earlier branch end before it. A longer branch passes below it. */
const MAX_SHIFT = 280;
/** An arrow to a port is stretched to its frame, whose width is not known yet. */
const FAR_RIGHT = Number.MAX_SAFE_INTEGER;

export function layOut(graph: Graph): Drawing {
  const { rows, finished } = new Rows(graph, layOut);
  const cells = finished.toReversed();
  placeCells(cells);
  const skyline = new Skyline();
  for (const [index, row] of rows.entries()) {
    const boxes = boxesIn(row);
    if (index > 0) row.y = boxes.reduce((y, box) => Math.max(y, skyline.below(box) + ROW_GAP - box.y), 0);
    for (const cell of row.cells) cell.y = row.y;
    for (const box of boxes) skyline.add(moved(box, { x: 0, y: row.y }));
  }
  const obstacles = cells.flatMap((cell) =>
    boxesOf([cell.shape, ...cell.events]).map((box) => moved(box, cell)),
  );
  const arrows = rows.flatMap(({ links }) => links.map((link) => arrowOf(link, obstacles, skyline)));
  const figures = cells.map((cell) => {
    const { shape, content, events } = cell;
    return movedDrawing({ ...content, shapes: [shape, ...content.shapes, ...events] }, cell);
  });
  return {
    shapes: figures.flatMap(({ shapes }) => shapes),
    arrows: [...arrows, ...figures.flatMap((figure) => figure.arrows)],
  };
}

/** Sets each cell's x. In the order of `cells`, the inside of a block lies between its split and its join. */
function placeCells(cells: readonly Cell[]): void {
  const indexes = new Map<Cell, number>();
  const deadEnds = new Map<Row, number>();
  for (const [index, cell] of cells.entries()) {
    const links = cell.incoming.filter(({ source }) => indexes.has(source));
    cell.x = Math.max(0, ...links.map(leastXAfter));
    // The arrows that rise to a join must pass everything in its block.
    const merging = links.filter(({ isMerge }) => isMerge).map(({ source }) => indexes.get(source) ?? index);
    for (const passed of cells.slice(Math.min(index, ...merging), index))
      cell.x = Math.max(cell.x, endOf(passed) + CLEARANCE - entryX(cell));
    const clearX = (deadEnds.get(cell.row) ?? -Infinity) + ROW_GAP;
    const needsRoomBelow = cell.content.shapes.length > 0 || cell.outgoing.some(({ isBranch }) => isBranch);
    if (needsRoomBelow && clearX - cell.x <= MAX_SHIFT) cell.x = Math.max(cell.x, clearX);
    indexes.set(cell, index);
    const [first] = cell.row.links;
    if (first?.isBranch === true && cell.outgoing.length === 0 && !isPort(cell))
      deadEnds.set(first.source.row, Math.max(deadEnds.get(first.source.row) ?? 0, endOf(cell)));
  }
}

function leastXAfter(link: Link): number {
  const { edge, source, from, target } = link;
  const { x } = startOf(link);
  if (edge.kind === 'association') return Math.max(source.x, x - centreOf(target.shape.box));
  const isHandler = from !== source.shape;
  // The branches of a gateway begin one below the other, after the longest of their labels.
  const labels = source.outgoing.flatMap((each) => (each.from === from ? (labelOf(each) ?? []) : []));
  const length = isPort(source) || isPort(target) ? CLEARANCE : ARROW_LENGTH;
  // So do the handlers of a step, after the last of its events.
  const last = isHandler ? (source.events.at(-1) ?? from) : from;
  return Math.max(
    source.x + rightOf(last.box) + length,
    (isHandler ? x : endOf(source)) + CLEARANCE - target.extent.x,
    ...labels.map((label) => rightOf(label) + CLEARANCE - (hasLabelAbove(target) ? target.extent.x : 0)),
  );
}

/** Lists the room that a row takes, while its line is still at y = 0. */
function boxesIn({ cells, links }: Row): readonly Box[] {
  const lines = links.map((link) => {
    const { target } = link;
    const end = isPort(target) ? FAR_RIGHT : target.x + centreOf(target.shape.box);
    return { ...boxAround([startOf(link), { x: end, y: 0 }]), y: 0, height: 0 };
  });
  const labels = links.flatMap((link) => labelOf(link) ?? []);
  return [...cells.map((cell) => moved(cell.extent, cell)), ...lines, ...labels];
}

function endOf({ x, extent }: Cell): number {
  return x + rightOf(extent);
}

function isPort({ shape }: Cell): boolean {
  return shape.node.kind === PORT;
}

function hasLabelAbove({ shape }: Cell): boolean {
  return shape.label !== null && shape.label.y < 0;
}
