/**
 * Cuts the inputs of a decision table into regions, in each of which the same rules match.
 *
 * Tables of ranges and look-up tables need work in proportion to their size. Others can have exponentially many regions,
 * so a search stops when its budget is spent.
 */
import { intersection, type Spans } from './spans.ts';
import { EVERYTHING, isConstant, type Axis, type Entry } from './table-space.ts';

export interface Region {
  /** The indexes of the rules that match on all axes so far, in ascending order. */
  readonly rules: readonly number[];
  /** One class of values in the region, for each axis so far. */
  readonly point: readonly number[];
}

/** A step is one rule in one region. The numbers are guesses. */
const STEPS_PER_CELL = 300;
const MAX_STEPS = 2_000_000;

export class RegionSearch {
  #stepsLeft: number;
  readonly #classes: ReadonlyMap<Axis, readonly Spans[]>;

  /** @param classesOf gives the classes that an entry matches, for the purpose of this search */
  constructor(axes: readonly Axis[], classesOf: (entry: Entry, axis: Axis) => Spans) {
    const cellCount = axes.reduce((sum, { entries }) => sum + entries.length, 0);
    this.#stepsLeft = Math.min(MAX_STEPS, STEPS_PER_CELL * cellCount);
    this.#classes = new Map(axes.map((axis) => [axis, axis.entries.map((entry) => classesOf(entry, axis))]));
  }

  /** Searches only these values of each axis. A computed cell may match any of them. */
  static within(axes: readonly Axis[], valuesOf: (axis: Axis) => Spans): RegionSearch {
    const values = new Map(axes.map((axis) => [axis, valuesOf(axis)]));
    return new RegionSearch(axes, (entry, axis) =>
      intersection(isConstant(entry) ? entry.classes : EVERYTHING, values.get(axis) ?? []),
    );
  }

  get hasGivenUp(): boolean {
    return this.#stepsLeft < 0;
  }

  /** @param narrow returns the rules of a region that still matter. A region without any is dropped. */
  *regions(
    axes: readonly Axis[],
    all: readonly number[],
    narrow: (region: Region) => readonly number[],
  ): Generator<Region> {
    const seen = new Set<string>();
    const open: Region[] = [{ rules: all, point: [] }];
    for (let region = open.pop(); region !== undefined && !this.hasGivenUp; region = open.pop()) {
      const { point } = region;
      const rules = narrow(region);
      const key = `${point.length}:${rules.join()}`;
      if (rules.length === 0 || seen.has(key)) continue;
      seen.add(key);
      const axis = axes[point.length];
      if (axis === undefined) yield { rules, point };
      else for (const part of this.cut({ rules, point }, axis).toReversed()) open.push(part);
    }
  }

  /** Cuts a region along one more axis, into ascending parts. A part may have no rules. */
  cut({ rules, point }: Region, axis: Axis): readonly Region[] {
    const classes = this.#classes.get(axis) ?? [];
    const bounds = new Set<number>();
    for (const rule of rules) for (const [from, before] of classes[rule] ?? []) bounds.add(from).add(before);
    const sorted = [...bounds].sort((one, other) => one - other);
    const indexOf = new Map(sorted.map((bound, index) => [bound, index]));
    this.#stepsLeft -= sorted.length * (point.length + 1);
    if (this.#stepsLeft < 0) return [];
    const parts = sorted.map((bound) => ({ rules: new Array<number>(), point: [...point, bound] }));
    for (const rule of rules) {
      for (const [from, before] of classes[rule] ?? []) {
        const covered = parts.slice(indexOf.get(from), indexOf.get(before));
        this.#stepsLeft -= covered.length;
        if (this.hasGivenUp) return [];
        for (const part of covered) part.rules.push(rule);
      }
    }
    return parts;
  }
}
