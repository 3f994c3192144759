/**
 * Finds fragments of sensitive values in a truncated string. A worker or the engine truncates an error message long before a view
 * searches it, and most of a card number reveals as much as the whole number.
 */

/** This matches the marks that `quoteText` and `boundedText` leave where they cut a string. */
const CUT_MARK = /…| \[\d+ more characters (?:were )?cut\]/g;
/** A string of at least this length may have been truncated without a mark. No unmarked truncation leaves a shorter string. */
const MIN_UNMARKED_LENGTH = 200;
/** Only so much of a long value is compared, which keeps the search linear. */
const MAX_COMPARED = 64;

export type Span = readonly [from: number, to: number];

export function mayBeCut(text: string): boolean {
  return text.length >= MIN_UNMARKED_LENGTH || text.search(CUT_MARK) !== -1;
}

/** Finds fragments of `minLength` or more characters: a value's beginning before a cut, or its end at the start of a long string. */
export function cutValuesIn(text: string, values: readonly string[], minLength: number): readonly Span[] {
  const isLong = text.length >= MIN_UNMARKED_LENGTH;
  const cuts = [...text.matchAll(CUT_MARK)].map(({ index }) => index);
  if (isLong) cuts.push(text.length);
  const spans: Span[] = [];
  for (const value of values) {
    for (const [index, to] of cuts.entries()) {
      const first = Math.max(cuts[index - 1] ?? 0, to - value.length);
      for (let from = first; from <= to - minLength; from += 1) {
        if (!value.startsWith(text.slice(from, Math.min(to, from + MAX_COMPARED)))) continue;
        spans.push([from, to]);
        break;
      }
    }
    for (let to = isLong ? Math.min(value.length, text.length) : 0; to >= minLength; to -= 1) {
      if (!value.endsWith(text.slice(Math.max(0, to - MAX_COMPARED), to))) continue;
      spans.push([0, to]);
      break;
    }
  }
  return spans;
}
