/** Sets of whole numbers, as ascending lists of spans that do not touch. */

export type Span = readonly [from: number, before: number];
export type Spans = readonly Span[];

export function union(spans: readonly Span[]): Spans {
  const joined: [number, number][] = [];
  for (const [from, before] of spans.toSorted(([one], [other]) => one - other)) {
    const last = joined.at(-1);
    if (last !== undefined && from <= last[1]) last[1] = Math.max(last[1], before);
    else if (from < before) joined.push([from, before]);
  }
  return joined;
}

/** Returns the numbers from 0 up to `before` that the set lacks. */
export function complement(spans: Spans, before = Infinity): Spans {
  const between = spans.map(([from], index): Span => [spans[index - 1]?.[1] ?? 0, Math.min(from, before)]);
  return union([...between, [spans.at(-1)?.[1] ?? 0, before]]);
}

export function intersection(one: Spans, other: Spans): Spans {
  return complement(union([...complement(one), ...complement(other)]));
}
