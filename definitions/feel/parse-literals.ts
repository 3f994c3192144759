/** Reads the values of literals. Source: OMG DMN 1.5, 10.3.1.2 (string literal, string escape sequence, numeric literal). */
import { ParseError } from './check-text.ts';

/** Matches an escape sequence. It also matches `\u` and `\U` without their digits, so that these can be reported as errors. */
const escape = /\\(?:u([\da-fA-F]{4})|U([\da-fA-F]{6})|([uU])|(["'\\nrt]))/g;

const signs: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };

/**
 * Removes a string literal's quotes and decodes its escapes. A backslash before any other character stays, as in
 * `matches(x, "\d")`: to the grammar it is a character like any other.
 * @param offset where the literal begins
 * @throws ParseError for a character that does not exist, and half of a surrogate pair
 */
export function unescapeString(literal: string, offset: number): string {
  const text = literal
    .slice(1, -1)
    .replace(
      escape,
      (
        found: string,
        four: string | undefined,
        six: string | undefined,
        bare: string | undefined,
        sign: string | undefined,
        at: number,
      ) => {
        if (sign !== undefined) return signs[sign] ?? sign;
        const code = parseInt(four ?? six ?? '', 16);
        if (bare !== undefined || !(code <= 0x10ffff)) throw badCode(found, bare, offset + 1 + at);
        return String.fromCodePoint(code);
      },
    );
  if (!text.isWellFormed())
    throw new ParseError('this string has half of a surrogate pair; write both, or one \\U', offset);
  return text;
}

function badCode(found: string, bare: string | undefined, offset: number): ParseError {
  const message =
    bare === undefined
      ? `there is no character ${found}`
      : `\\${bare} takes ${bare === 'u' ? 'four' : 'six'} hexadecimal digits`;
  return new ParseError(message, offset);
}
