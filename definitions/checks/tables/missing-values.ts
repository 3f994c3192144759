/** Finds the values that rules leave out: those of an enumeration, and the numbers below or above all ranges. */
import { RegionSearch } from './regions.ts';
import { complement, intersection, union, type Span, type Spans } from './spans.ts';
import { isConstant, type Axis } from './table-space.ts';

export interface Missing {
  readonly axis: Axis;
  readonly value: number;
  /** No rule matches at this point, which has one class for each of `axes`. */
  readonly point: readonly number[];
  readonly axes: readonly Axis[];
}

/** Yields each missing value once, with one place where it is missing. `isJudged` chooses the axes to look along. It ends with null if it gives up. */
export function* missingValues(
  axes: readonly Axis[],
  all: readonly number[],
  isJudged: (axis: Axis) => boolean,
): Generator<Missing | null> {
  const search = RegionSearch.within(axes, likelyValuesOf);
  // A hole can be seen along several axes. It is reported along a range if it has one.
  const judged = axes
    .filter(isJudged)
    .toSorted((one, other) => Number(one.isListed) - Number(other.isListed));
  const reported = new Map(judged.map((axis) => [axis, new Set<number>()]));
  const holes: Missing[] = [];
  const isInHole = (axis: Axis, value: number): boolean =>
    axis.isListed && holes.some((hole) => hole.point[hole.axes.indexOf(axis)] === value);
  for (const axis of judged) {
    const others = axes.filter((other) => other !== axis);
    const order = [...others, axis];
    const likely = likelyValuesOf(axis);
    for (const { rules, point: place } of search.regions(others, all, (region) => region.rules)) {
      for (const value of leftOut(axis, rules, likely)) {
        const point = [...place, value];
        if (order.some((each, index) => reported.get(each)?.has(point[index] ?? 0))) continue;
        if (isInHole(axis, value)) continue;
        reported.get(axis)?.add(value);
        const missing = { axis, value, axes: order, point };
        if (!axis.isListed) holes.push(missing);
        yield missing;
      }
    }
    if (search.hasGivenUp) break;
  }
  if (search.hasGivenUp || judged.some(({ isTooLarge }) => isTooLarge)) yield null;
}

function leftOut(
  { entries, scale, isListed }: Axis,
  rules: readonly number[],
  likely: Spans,
): readonly number[] {
  const own = rules.flatMap((rule) => entries[rule] ?? []);
  if (!own.every(isConstant)) return [];
  const covered = union(own.flatMap(({ classes }) => classes));
  if (isListed)
    return intersection(likely, complement(covered)).flatMap(([from, before]) =>
      Array.from({ length: before - from }, (_, index) => from + index),
    );
  if (scale.kind !== 'number' || own.every(({ kind }) => kind !== 'range')) return [];
  const numbers = intersection(covered, [[0, scale.nullClass]]);
  const below = intersection(likely, [[0, numbers[0]?.[0] ?? 0]]).at(-1);
  const [above] = intersection(likely, [[numbers.at(-1)?.[1] ?? Infinity, Infinity]]);
  return [...(below === undefined ? [] : [below[1] - 1]), ...(above === undefined ? [] : [above[0]])];
}

/** Leaves out the values that a right table often has no rule for, because its author knows that they never come. */
export function likelyValuesOf({ scale, expected, entries, isListed }: Axis): Spans {
  if (!entries.some(isConstant)) return expected;
  const { kind, nullClass, bounds, tooFine } = scale;
  const lowest = bounds[0]?.[1] ?? NaN;
  const highest = bounds.at(-1)?.[0] ?? NaN;
  const unlikely: Span[] = [[nullClass, Infinity], ...[...tooFine].map((index): Span => [index, index + 1])];
  if (!isListed) {
    // Amounts and counts begin at 0 or 1, and percentages end at 100.
    if (kind === 'number' && lowest <= 1) unlikely.push([0, bounds.findIndex(([, high]) => high > lowest)]);
    if (kind === 'string' || (lowest === 0 && (highest === 1 || highest === 100)))
      unlikely.push([nullClass - 1, nullClass]);
  }
  return intersection(expected, complement(union(unlikely)));
}
