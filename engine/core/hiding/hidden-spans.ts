/** Describes the hidden parts of a text by their positions, which can be stored in clear beside it. */
import type { Span } from './cut-values.ts';

export const WITHHELD_TEXT = '[withheld]';

/** The last of these spans also covers all later ones, so that the description stays small. */
const MAX_STORED_SPANS = 50;

export interface HiddenSpans {
  readonly textLength: number;
  readonly spans: readonly Span[];
}

/** @param spans in order, and without overlaps */
export function withoutSpans(text: string, spans: readonly Span[]): string {
  const starts = [0, ...spans.map(([, to]) => to)];
  return starts.map((start, index) => text.slice(start, spans[index]?.[0])).join(WITHHELD_TEXT);
}

/** Puts spans in order, and joins those that overlap. */
export function joinedSpans(spans: readonly Span[]): readonly Span[] {
  const joined: [number, number][] = [];
  for (const [from, to] of spans.toSorted(([one], [other]) => one - other)) {
    const last = joined.at(-1);
    if (last !== undefined && from <= last[1]) last[1] = Math.max(last[1], to);
    else joined.push([from, to]);
  }
  return joined;
}

/** Returns null if nothing is hidden. */
export function hiddenSpansOf(text: string, spans: readonly Span[]): HiddenSpans | null {
  const end = spans.at(-1)?.[1];
  if (end === undefined) return null;
  const kept = spans.slice(0, MAX_STORED_SPANS);
  return {
    textLength: text.length,
    spans: kept.map(([from, to], index) => [from, index === kept.length - 1 ? end : to]),
  };
}

/** A text of another length is withheld whole. It was stored anew without its spans, or the database's encoding has changed it. */
export function shownText(text: string | null, hidden: HiddenSpans | null = null): string | null {
  if (text === null || hidden === null) return text;
  return text.length === hidden.textLength ? withoutSpans(text, hidden.spans) : WITHHELD_TEXT;
}
