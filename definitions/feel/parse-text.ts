/**
 * Rewrites the parts of an expression that the library parses differently from the standard. All offsets stay the same.
 *
 * M1 Comments and all kinds of white space become spaces, because the library ends a name at a line break unless the next line is
 *    indented.
 * M2 A typographic apostrophe becomes a plain one, because the library does not allow it in a name.
 * M3 `range<` in a type becomes `list <`, because the library has no range types. `isRangeAt` tells them apart.
 */
import { ParseError } from './check-text.ts';

export interface PreparedText {
  readonly written: string;
  readonly text: string;
  /** Whether the `list ` at this offset is a substitute for `range` in the source. */
  readonly isRangeAt: (offset: number) => boolean;
}

/** Matches comments and strings, even unterminated ones, typographic apostrophes and white space. */
const piece = /\/\/.*|\/\*[^]*?(?:\*\/|$)|"(?:\\.|[^"\\\n-\r])*("?)|\u2019|[\s\u0085\u180e\u200b]+/gu;

/** Matches `range<` where a type may begin, skipping strings. A false match, as in `{a: range < 5}`, is undone when names are read. */
const rangeType = /"(?:\\.|[^"\\])*"|((?:\binstance +of|->|[:<,]) *)range(?= *<)/g;

/**
 * @param masked the source with dialect syntax replaced by harmless characters, of the same length as `written`
 * @throws ParseError for a comment or a string that does not end
 */
export function prepareText(written: string, masked = written): PreparedText {
  const plain = masked.replace(piece, (found: string, close: string | undefined, offset: number) => {
    if (close === '') throw unendedString(written[offset + found.length], offset);
    if (close !== undefined) return found;
    if (found === '\u2019') return "'";
    if (found.startsWith('/*') && !/^\/\*[^]*\*\/$/.test(found))
      throw new ParseError('this comment does not end; close it with */', offset);
    return ' '.repeat(found.length);
  });
  const ranges = new Set<number>();
  const text = plain.replace(rangeType, (found: string, before: string | undefined, offset: number) => {
    if (before === undefined) return found;
    ranges.add(offset + before.length);
    return `${before}list `;
  });
  return { written, text, isRangeAt: (offset) => ranges.has(offset) };
}

function unendedString(next: string | undefined, offset: number): ParseError {
  const message =
    next === undefined || next === '\\'
      ? 'this string does not end; close it with "'
      : 'a string ends on its line; write \\n for a line break';
  return new ParseError(message, offset);
}
