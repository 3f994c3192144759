/** Routes the arrows between cells that have their places. An arrow goes down to its row, along it, and up to a join. */
import {
  bottomOf,
  boxAround,
  centreOf,
  moved,
  overlap,
  rightOf,
  type Arrow,
  type Box,
  type Point,
} from './drawing.ts';
import type { Cell, Link } from './rows.ts';
import type { Skyline } from './skyline.ts';

type Route = readonly Point[];

const LABEL_GAP = 4;
/** A detour keeps this distance from the shapes that it passes. */
const DETOUR_GAP = 18;

export function startOf({ source, from, isBranch }: Link): Point {
  const { box } = from;
  return moved(isBranch ? { x: centreOf(box), y: bottomOf(box) } : { x: rightOf(box), y: 0 }, source);
}

/** A label stands on the arrow's row, right after its source. */
export function labelOf({ edge, labelSize, source, from, row }: Link): Box | null {
  if (edge.label === '') return null;
  const { width, height } = labelSize;
  return { x: source.x + rightOf(from.box) + LABEL_GAP, y: row.y - height - LABEL_GAP, width, height };
}

export function arrowOf(link: Link, obstacles: readonly Box[], skyline: Skyline): Arrow {
  const { edge, target, row } = link;
  const start = startOf(link);
  const turn = { x: start.x, y: row.y };
  const head = link.isBranch ? [start, turn] : [start];
  const label = labelOf(link);
  if (link.isMerge) {
    const route = clearest(mergeRoutes(link, turn, skyline), obstacles);
    skyline.add(boxAround(route));
    return { edge, label, points: [...head, ...route.slice(1)] };
  }
  if (target.x < start.x)
    return { edge, label, points: [start, { x: start.x, y: row.y + target.shape.box.y }] };
  return { edge, label, points: [...head, { x: target.x, y: row.y }] };
}

/** Yields the routes from a point on the link's row to its target, the simplest first. A flow needs only the first. */
function* mergeRoutes({ source, target, isBranch }: Link, from: Point, skyline: Skyline): Generator<Route> {
  for (const ending of endingsAt(target, from.y))
    if (isBranch || ending.every(({ x }) => x > from.x)) yield [from, ...ending];
  const ends = [source, target].map((cell) => moved(cell.extent, cell));
  const lanes = [
    skyline.below(boxAround(ends)) + DETOUR_GAP,
    ...ends.flatMap((box) => [bottomOf(box) + DETOUR_GAP, box.y - DETOUR_GAP]),
  ];
  const x = source.x + rightOf(source.extent) + DETOUR_GAP / 2;
  for (const y of lanes)
    for (const ending of endingsAt(target, y)) yield [from, { x, y: from.y }, { x, y }, ...ending];
}

/** Lists the ways into a cell from a line at `y`: from below unless branches leave there, from above, and from the left. */
function endingsAt(cell: Cell, y: number): readonly Route[] {
  const box = moved(cell.shape.box, cell);
  const left = cell.x + leftEntryX(cell);
  const fromLeft = [
    { x: left, y },
    { x: left, y: cell.y },
    { x: cell.x, y: cell.y },
  ];
  const isBelow = y > cell.y;
  if (isBelow && splits(cell)) return [fromLeft];
  const x = centreOf(box);
  return [
    [
      { x, y },
      { x, y: isBelow ? bottomOf(box) : box.y },
    ],
    fromLeft,
  ];
}

/** Returns the x, relative to the cell, at which an arrow rises to it. */
export function entryX(cell: Cell): number {
  return splits(cell) ? leftEntryX(cell) : centreOf(cell.shape.box);
}

function leftEntryX({ extent }: Cell): number {
  return Math.min(-DETOUR_GAP, extent.x);
}

function splits({ outgoing, shape }: Cell): boolean {
  return outgoing.some(({ isBranch, from }) => isBranch && from === shape);
}

function clearest(routes: Iterable<Route>, obstacles: readonly Box[]): Route {
  let best: Route = [];
  let fewest = Infinity;
  for (const route of routes) {
    const segments = route.slice(1).map((_, index) => boxAround(route.slice(index, index + 2)));
    const crossed = obstacles.filter((box) => segments.some((segment) => overlap(segment, box))).length;
    if (crossed === 0) return route;
    if (crossed < fewest) [best, fewest] = [route, crossed];
  }
  return best;
}
