/** The result of a layout, and the geometry of its boxes. Units are pixels, and y grows downwards. */
import type { GraphEdge, GraphNode } from '../graph.ts';

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Size {
  readonly width: number;
  readonly height: number;
}

export interface Box extends Point, Size {}

export interface Shape {
  readonly node: GraphNode;
  readonly box: Box;
  /** This is null if the label is inside the shape, or if there is none. */
  readonly label: Box | null;
}

export interface Arrow {
  readonly edge: GraphEdge;
  readonly points: readonly Point[];
  readonly label: Box | null;
}

export interface Drawing {
  readonly shapes: readonly Shape[];
  readonly arrows: readonly Arrow[];
}

export const rightOf = ({ x, width }: Box): number => x + width;
export const bottomOf = ({ y, height }: Box): number => y + height;
export const centreOf = ({ x, width }: Box): number => x + width / 2;

export function moved<Thing extends Point>(thing: Thing, by: Point): Thing {
  return { ...thing, x: thing.x + by.x, y: thing.y + by.y };
}

export function movedDrawing({ shapes, arrows }: Drawing, by: Point): Drawing {
  return {
    shapes: shapes.map(({ node, box, label }) => ({
      node,
      box: moved(box, by),
      label: label && moved(label, by),
    })),
    arrows: arrows.map(({ edge, points, label }) => ({
      edge,
      points: points.map((point) => moved(point, by)),
      label: label && moved(label, by),
    })),
  };
}

/** Returns the smallest box around the boxes and points, of which there is at least one. */
export function boxAround(things: readonly (Point & Partial<Size>)[]): Box {
  let [left, top, right, bottom] = [Infinity, Infinity, -Infinity, -Infinity];
  for (const { x, y, width = 0, height = 0 } of things) {
    left = Math.min(left, x);
    top = Math.min(top, y);
    right = Math.max(right, x + width);
    bottom = Math.max(bottom, y + height);
  }
  return { x: left, y: top, width: right - left, height: bottom - top };
}

export function boxesOf(shapes: readonly Shape[]): readonly Box[] {
  return shapes.flatMap(({ box, label }) => (label === null ? [box] : [box, label]));
}

export function extentOf({ shapes, arrows }: Drawing): Box {
  const labels = arrows.flatMap(({ label }) => label ?? []);
  return boxAround([...boxesOf(shapes), ...labels, ...arrows.flatMap(({ points }) => points)]);
}

/** Boxes that only touch do not overlap. */
export function overlap(one: Box, other: Box): boolean {
  return (
    one.x < rightOf(other) && other.x < rightOf(one) && one.y < bottomOf(other) && other.y < bottomOf(one)
  );
}
