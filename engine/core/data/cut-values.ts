/**
 * Finds what is left of a value where a text was shortened. A worker, or the engine, cuts an error text long before a view
 * looks for sensitive values in it, and most of a card's number tells as much as all of it.
 */

/** This matches the marks that `quoteText` and `boundedText` leave where they cut a string. */
const CUT_MARK = /…| \[\d+ more characters (?:were )?cut\]/g;
/** Some cuts leave no mark, but none of those leaves a text that is shorter. */
const MIN_UNMARKED_LENGTH = 200;
/** Only so much of a long value is compared, which keeps the search linear. */
const MAX_COMPARED = 64;

export type Span = readonly [from: number, to: number];

/** The beginnings of values before a cut, and their ends at the start of a long text, of at least `minLength` characters. */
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
