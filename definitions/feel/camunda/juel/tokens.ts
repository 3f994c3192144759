/**
 * Splits a JUEL expression into tokens.
 *
 * Source: JSR 245, Expression Language 2.2, 1.19; what an identifier is and which escapes there are, from JUEL 2.2.
 */
import { shown } from '../../../data/xml/shown.ts';
import { JuelError } from './juel-error.ts';
import type { JuelBinaryOperator } from './tree.ts';

export type JuelSign = JuelBinaryOperator | '!' | 'empty' | '?' | ':' | '.' | ',' | '(' | ')' | '[' | ']';

export type JuelToken = {
  readonly offset: number;
  /** This is the token's text in the source. */
  readonly written: string;
} & (
  | { readonly kind: 'sign'; readonly sign: JuelSign }
  /** A name, or one of `true`, `false` and `null`. */
  | { readonly kind: 'word' }
  | { readonly kind: 'string'; readonly value: string }
  | { readonly kind: 'number' }
  /** The closing brace of the expression. */
  | { readonly kind: 'end' }
);

/** The most tokens in one expression. It also bounds the depth of the tree, which is walked recursively. */
export const MAX_JUEL_TOKENS = 1_000;

/** Operators that are written as words. */
const signWords: ReadonlyMap<string, JuelSign> = new Map([
  ['and', '&&'],
  ['or', '||'],
  ['not', '!'],
  ['eq', '=='],
  ['ne', '!='],
  ['lt', '<'],
  ['le', '<='],
  ['gt', '>'],
  ['ge', '>='],
  ['div', '/'],
  ['mod', '%'],
  ['empty', 'empty'],
]);

const signs: ReadonlySet<string> = new Set<JuelSign>([
  '||',
  '&&',
  '==',
  '!=',
  '<',
  '<=',
  '>',
  '>=',
  '+',
  '-',
  '*',
  '/',
  '%',
  '!',
  '?',
  ':',
  '.',
  ',',
  '(',
  ')',
  '[',
  ']',
]);

function isSign(text: string): text is JuelSign {
  return signs.has(text);
}

const space = /\s*/y;
const number = /(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?/y;
/** The pattern matches an identifier of Java. */
const word = /[\p{L}\p{Nl}\p{Sc}\p{Pc}][\p{L}\p{Nl}\p{Sc}\p{Pc}\p{Nd}\p{Mn}\p{Mc}]*/uy;
/** Matches a two-character operator, including those of later versions of the language, or else any single character. */
const anySign = /->|\+=|&&|\|\||==|!=|<=|>=|[^]/uy;

function matchAt(pattern: RegExp, text: string, offset: number): string | null {
  pattern.lastIndex = offset;
  return pattern.exec(text)?.[0] ?? null;
}

/**
 * The tokens of one expression, up to its closing brace.
 * @param open the offset of `${` or `#{`
 * @throws JuelError
 */
export function tokensOf(text: string, open: number): readonly JuelToken[] {
  const tokens: JuelToken[] = [];
  let offset = open + 2;
  while (true) {
    offset += matchAt(space, text, offset)?.length ?? 0;
    if (offset >= text.length) {
      const message = `this expression does not end; close it with }`;
      throw new JuelError('syntax', message, open);
    }
    const token = tokenAt(text, offset);
    tokens.push(token);
    if (token.kind === 'end') return tokens;
    if (tokens.length > MAX_JUEL_TOKENS) {
      const message = `the expression has more than ${MAX_JUEL_TOKENS} words and signs`;
      throw new JuelError('size', message, offset);
    }
    offset += token.written.length;
  }
}

function tokenAt(text: string, offset: number): JuelToken {
  const first = text[offset] ?? '';
  if (first === '}') return { kind: 'end', offset, written: first };
  if (first === '"' || first === "'") return stringAt(text, offset, first);
  const digits = matchAt(number, text, offset);
  if (digits !== null) return { kind: 'number', offset, written: digits };
  const written = matchAt(word, text, offset);
  if (written === null) return signAt(text, offset);
  if (written === 'instanceof') {
    const message =
      'JUEL reserves instanceof and has no such operator; write the test in FEEL: x instance of number';
    throw new JuelError('syntax', message, offset);
  }
  const sign = signWords.get(written);
  return sign === undefined ? { kind: 'word', offset, written } : { kind: 'sign', sign, offset, written };
}

/** Reads a string literal, in which only the quote and the backslash may be escaped. */
function stringAt(text: string, offset: number, quote: string): JuelToken {
  let value = '';
  for (let at = offset + 1; at < text.length; at += 1) {
    const sign = text[at] ?? '';
    if (sign === quote) return { kind: 'string', value, offset, written: text.slice(offset, at + 1) };
    if (sign !== '\\') {
      value += sign;
      continue;
    }
    at += 1;
    const escaped = text[at] ?? '';
    if (escaped !== '\\' && escaped !== quote) {
      const message = `JUEL knows no escape ${shown(`\\${escaped}`)} in this string; write the sign itself`;
      throw new JuelError('syntax', message, at - 1);
    }
    value += escaped;
  }
  throw new JuelError('syntax', `this string does not end; close it with ${quote}`, offset);
}

function signAt(text: string, offset: number): JuelToken {
  const written = matchAt(anySign, text, offset) ?? '';
  if (isSign(written)) return { kind: 'sign', sign: written, offset, written };
  if (written === '=') {
    const message = 'an expression sets no variable; write == to compare, or set it in an output mapping';
    throw new JuelError('assignment', message, offset);
  }
  if (written === '->') {
    const message =
      'JUEL has no lambdas; write FEEL: for x in list return …, some x in list satisfies …, list[item > 1]';
    throw new JuelError('lambda', message, offset);
  }
  if (written === '+=') {
    const message = 'JUEL does not join texts with +=; write one expression behind the other: ${a}${b}';
    throw new JuelError('syntax', message, offset);
  }
  throw new JuelError('syntax', `unexpected ${shown(written)} in a JUEL expression`, offset);
}
