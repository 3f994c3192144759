/** Refuses oversized expressions before they are parsed, because parsing time grows faster than their length. */

/** The most characters in a standard FEEL expression. */
export const MAX_EXPRESSION_LENGTH = 10_000;
/** The deepest nesting of brackets in an expression. */
export const MAX_BRACKET_DEPTH = 150;
/** The most words in one name. */
export const MAX_NAME_WORDS = 50;
/** The most tokens in an expression: words, numbers, strings and symbols. */
export const MAX_TOKENS = 3_000;
/** The most distinct words in an expression, not counting those inside strings. */
export const MAX_WORDS = 400;

/** A Camunda expression may be this many times longer, as Camunda has no limits and real models have long strings and `if` chains. */
export const LONG_FACTOR = 20;
/** A Camunda expression may have this many times more tokens and distinct words than a standard one. */
const LONG_TOKEN_FACTOR = 4;
/** The most context entries and `in`s in a long expression. Each can declare a name, and parsing time grows with their square. */
const MAX_DECLARATIONS = 1_000;

/** A syntax error at an offset in the expression. The caller converts the offset to a line and column. */
export class ParseError extends Error {
  readonly offset: number;

  constructor(message: string, offset: number) {
    super(message);
    this.offset = offset;
  }
}

const syntaxWords = [
  'for',
  'in',
  'return',
  'if',
  'then',
  'else',
  'some',
  'every',
  'satisfies',
  'or',
  'and',
  'between',
  'instance',
  'function',
];
/** The keywords that end a name of several words. */
export const keywords: ReadonlySet<string> = new Set([...syntaxWords, 'of']);
/** The words that cannot be a name by themselves. */
export const reservedWords: ReadonlySet<string> = new Set([
  ...syntaxWords,
  'external',
  'null',
  'true',
  'false',
]);

/** Matches one token: a comment or string (even an unterminated one), a bracket, a word, or any other visible character. */
const token = /\/\/.*|\/\*[^]*?(?:\*\/|$)|"(?:\\[^]|[^"\\])*"?|[()[\]{}]|[\p{L}\p{N}_]+|\S/gu;

const halfPair = /\p{Surrogate}/u;

/**
 * Checks an expression's size. `isLong` raises the limit on characters, and `hasManyTokens` those on tokens and words.
 * @throws ParseError
 */
export function checkText(text: string, isLong = false, hasManyTokens = isLong): void {
  const maxLength = MAX_EXPRESSION_LENGTH * (isLong ? LONG_FACTOR : 1);
  const times = hasManyTokens ? LONG_TOKEN_FACTOR : 1;
  if (text === '') throw new ParseError('the expression is empty', 0);
  if (text.length > maxLength) {
    throw new ParseError(`the expression is longer than ${maxLength} characters`, 0);
  }
  if (!text.isWellFormed()) {
    throw new ParseError('half of a surrogate pair is no character', text.search(halfPair));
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
      throw new ParseError(`the expression is nested deeper than ${MAX_BRACKET_DEPTH} levels`, index);
    }
    if (wordCount > MAX_NAME_WORDS) {
      throw new ParseError(`a name has more than ${MAX_NAME_WORDS} words`, index);
    }
    if (tokenCount > MAX_TOKENS * times) {
      throw new ParseError(`the expression has more than ${MAX_TOKENS * times} words and signs`, index);
    }
    if (found === ':' || found === 'in') declarationCount += 1;
    if (tokenCount > MAX_TOKENS && declarationCount > MAX_DECLARATIONS) {
      throw new ParseError(`the expression has more than ${MAX_DECLARATIONS} entries and iterations`, index);
    }
    if (words.size > MAX_WORDS * times) {
      throw new ParseError(`the expression has more than ${MAX_WORDS * times} different names`, index);
    }
  }
}
