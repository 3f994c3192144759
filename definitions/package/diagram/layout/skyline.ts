import { bottomOf, rightOf, type Box } from './drawing.ts';

/** Boxes that are nearer than this from side to side count as being above each other. */
const MARGIN = 8;

/** Remembers how far down a drawing reaches at each x. */
export class Skyline {
  readonly #boxes: Box[] = [];

  add(box: Box): void {
    this.#boxes.push(box);
  }

  /** Returns the y from which all is free downwards, over the width of the box. */
  below(box: Box): number {
    let y = 0;
    for (const other of this.#boxes)
      if (other.x < rightOf(box) + MARGIN && box.x < rightOf(other) + MARGIN)
        y = Math.max(y, bottomOf(other));
    return y;
  }
}
