/**
 * Stops the parser soon after the first syntax error.
 *
 * The library tries to recover at every character after an error, which takes seconds for 6,000 hostile characters. Only the
 * first error is reported, so that work is not needed.
 */
import type { parser } from 'lezer-feel';
import type { SyntaxTree } from './parse-nodes.ts';

/** The parser may read this many characters after a syntax error, which it needs to tell what is missing. */
const CHARACTERS_AFTER_ERROR = 200;

/** In strict mode the library throws this message at a mistake. */
const NO_PARSE = /^No parse at (\d+)$/;

/**
 * Parses a text. If it has a syntax error, the tree covers only its beginning, including the first error.
 * @param read a parser that is fully configured, except for strict mode
 */
export function parseToFirstError(read: typeof parser, text: string): SyntaxTree {
  const at = mistakeIn(read, text);
  if (typeof at !== 'number') return at;
  const rest = text.slice(at);
  const spaceLength = rest.length - rest.trimStart().length;
  const beginning = read.parse(text.slice(0, at + spaceLength + CHARACTERS_AFTER_ERROR));
  // If the shortened text has no error, its tree would be mistaken for a valid expression, so the whole text is parsed.
  return hasMistake(beginning) ? beginning : read.parse(text);
}

function hasMistake(tree: SyntaxTree): boolean {
  let isFound = false;
  tree.iterate({
    enter({ type }) {
      isFound ||= type.isError;
      return !isFound;
    },
  });
  return isFound;
}

/** Parses in strict mode, and returns the tree or the offset of the first syntax error. */
function mistakeIn(read: typeof parser, text: string): SyntaxTree | number {
  try {
    return read.configure({ strict: true }).parse(text);
  } catch (error) {
    const at = error instanceof SyntaxError ? NO_PARSE.exec(error.message)?.[1] : undefined;
    if (at === undefined) throw error;
    return Number(at);
  }
}
