/** Refuses some texts before they are parsed, because the parser's time grows faster than the text. */

/** A longer text is refused. */
export const MAX_EXPRESSION_LENGTH = 10_000;
/** Brackets inside each other. */
export const MAX_BRACKET_DEPTH = 150;
/** Words of one name. */
export const MAX_NAME_WORDS = 50;
/** Words, numbers, strings and signs. */
export const MAX_TOKENS = 3_000;
/** Different words, those in strings left out. */
export const MAX_WORDS = 400;

/** Camunda has no limits, and real models have long texts and chains of `if`. A long text may have this many times the characters, */
export const LONG_FACTOR = 20;
/** and this many times the tokens and words. */
const LONG_TOKEN_FACTOR = 4;
/** Entries of contexts and `in`s. Each can declare a name, and the time for them grows with their square. */
const MAX_DECLARATIONS = 1_000;

/** A fault at an offset of the analysed text; the caller turns it into line and column. */
export class SyntaxFault extends Error {
  readonly offset: number;

  constructor(message: string, offset: number) {
    super(message);
    this.offset = offset;
  }
}

/** Words between which a name ends. */
const keywords: ReadonlySet<string> = new Set(
  'for in return if then else some every satisfies or and between instance of function'.split(' '),
);

/** Comments, strings (also those that do not end), brackets, words, and any other sign but a space. */
const token = /\/\/.*|\/\*[^]*?(?:\*\/|$)|"(?:\\[^]|[^"\\])*"?|[()[\]{}]|[\p{L}\p{N}_]+|\S/gu;

const halfPair = /\p{Surrogate}/u;

/** @param hasManyTokens false: a long text has only longer strings @throws SyntaxFault */
export function checkText(text: string, isLong = false, hasManyTokens = isLong): void {
  const maxLength = MAX_EXPRESSION_LENGTH * (isLong ? LONG_FACTOR : 1);
  const times = hasManyTokens ? LONG_TOKEN_FACTOR : 1;
  if (text === '') throw new SyntaxFault('the expression is empty', 0);
  if (text.length > maxLength) {
    throw new SyntaxFault(`the expression is longer than ${maxLength} characters`, 0);
  }
  if (!text.isWellFormed()) {
    throw new SyntaxFault('half of a surrogate pair is no character', text.search(halfPair));
  }
  let depth = 0;
  let wordCount = 0;
  let tokenCount = 0;
  let declarationCount = 0;
  const words = new Set<string>();
  for (const { 0: found, index } of text.matchAll(token)) {
    if (/^\/[/*]/.test(found)) continue;
    tokenCount += 1;
    const isWord = /^[\p{L}_]/u.test(found) && !keywords.has(found);
    wordCount = isWord ? wordCount + 1 : 0;
    if (isWord) words.add(found);
    if ('([{'.includes(found)) depth += 1;
    else if (')]}'.includes(found)) depth -= 1;
    if (depth > MAX_BRACKET_DEPTH) {
      throw new SyntaxFault(`the expression is nested deeper than ${MAX_BRACKET_DEPTH} levels`, index);
    }
    if (wordCount > MAX_NAME_WORDS) {
      throw new SyntaxFault(`a name has more than ${MAX_NAME_WORDS} words`, index);
    }
    if (tokenCount > MAX_TOKENS * times) {
      throw new SyntaxFault(`the expression has more than ${MAX_TOKENS * times} words and signs`, index);
    }
    if (found === ':' || found === 'in') declarationCount += 1;
    if (tokenCount > MAX_TOKENS && declarationCount > MAX_DECLARATIONS) {
      throw new SyntaxFault(`the expression has more than ${MAX_DECLARATIONS} entries and iterations`, index);
    }
    if (words.size > MAX_WORDS * times) {
      throw new SyntaxFault(`the expression has more than ${MAX_WORDS * times} different names`, index);
    }
  }
}

/** Why the text is too large without `LONG_FACTOR`. Null: it is not, or it is refused either way. */
export function shortLimitFault(text: string): string | null {
  const faultOf = (isLong: boolean): string | null => {
    try {
      checkText(text.replace(/^\s*=?\s*/, '').trimEnd(), isLong);
      return null;
    } catch (error) {
      if (error instanceof SyntaxFault) return error.message;
      throw error;
    }
  };
  const fault = faultOf(false);
  return fault !== null && faultOf(true) === null ? fault : null;
}
