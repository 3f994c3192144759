/** Finds the parts of a word in a text. "483920771204" may be two secrets, and nothing tells where the first one ends. */
import type { Span } from './cut-values.ts';
import { MIN_CHARACTERS } from './text-search.ts';

/** Returns a search of lower-case texts, whose cost grows only with their length. It errs towards hiding: "tion" is in many words. */
export function searchForParts(
  words: Iterable<string>,
  isOrdinary: (word: string) => boolean,
): (text: string) => readonly Span[] {
  const parts = new Set<string>();
  for (const word of words) for (const part of shortestPartsOf(word)) parts.add(part);
  return (text) => {
    const spans: Span[] = [];
    for (const { 0: run, index } of text.matchAll(/[\p{L}\d]+/gu)) {
      if (isOrdinary(run)) continue;
      for (const [at, part] of shortestPartsOf(run).entries())
        if (parts.has(part)) spans.push([index + at, index + at + part.length]);
    }
    return spans;
  };
}

function shortestPartsOf(word: string): readonly string[] {
  return Array.from({ length: word.length - MIN_CHARACTERS + 1 }, (_, at) =>
    word.slice(at, at + MIN_CHARACTERS),
  );
}
