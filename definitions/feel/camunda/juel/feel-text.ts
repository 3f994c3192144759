/**
 * Builds translated FEEL from pieces. Each piece keeps its offset in the JUEL source, and each expression has the facts that are
 * known about its value.
 */
import { reservedWords } from '../../check-text.ts';
/** The precedence levels of FEEL's operators; a higher level binds tighter. Source: OMG DMN 1.5, 10.3.1.2. */
export const levels = {
  conditional: 0,
  or: 1,
  and: 2,
  comparison: 3,
  sum: 4,
  product: 5,
  negation: 7,
  primary: 9,
} as const;

/** Names the kind of a value, where the text alone tells it. The value may still be null, unless that is ruled out separately. */
export type FeelKind = 'unknown' | 'number' | 'string' | 'boolean' | 'null';

export interface FeelPiece {
  readonly text: string;
  /** The offset in the JUEL source that this piece was translated from. */
  readonly offset: number;
}

export interface FeelText {
  readonly pieces: readonly FeelPiece[];
  /** The offset in the JUEL source at which an error about this expression is reported. */
  readonly offset: number;
  readonly level: number;
  readonly kind: FeelKind;
  /** Whether a boolean expression is never null. JUEL's booleans never are, but a FEEL comparison with null can be. */
  readonly isTotal: boolean;
  /** Holds the content of a string literal or the text of a number literal, and null for anything else. */
  readonly literal: string | null;
  /** Whether the expression is short and cheap, so that a translation may repeat it. */
  readonly isPlain: boolean;
  /** The dotted path in the JUEL source, such as `order.total`, or null if the expression is not a plain path. */
  readonly path: string | null;
}

type ExpressionFacts = Partial<Omit<FeelText, 'pieces' | 'offset'>>;

const defaultFacts = {
  level: levels.primary,
  kind: 'unknown',
  isTotal: false,
  literal: null,
  isPlain: false,
  path: null,
} satisfies ExpressionFacts;

/** Concatenates parts into one FEEL expression. Parts that are plain strings are mapped to `offset` in the JUEL source. */
export function written(
  offset: number,
  parts: readonly (string | FeelText)[],
  facts: ExpressionFacts = {},
): FeelText {
  const pieces = parts.flatMap((part) => (typeof part === 'string' ? [{ text: part, offset }] : part.pieces));
  return { ...defaultFacts, ...facts, pieces, offset };
}

/** Wraps the expression in parentheses if its precedence is lower than `level`. */
export function atLeast(level: number, text: FeelText): FeelText {
  if (text.level >= level) return text;
  const { pieces, offset } = text;
  const open = { text: '(', offset: pieces[0]?.offset ?? offset };
  return { ...text, pieces: [open, ...pieces, { text: ')', offset }], level: levels.primary };
}

/** Turns a boolean that may be null into true or false, because JUEL's booleans are never null. */
export function asValue(text: FeelText): FeelText {
  if (text.kind !== 'boolean' || text.isTotal) return text;
  const facts: ExpressionFacts = { level: levels.comparison, kind: 'boolean', isTotal: true };
  return written(text.offset, [atLeast(levels.sum, text), ' = true'], facts);
}

/** Writes a FEEL call of a built-in function. */
export function called(
  offset: number,
  name: string,
  args: readonly (string | FeelText)[],
  facts: ExpressionFacts = {},
): FeelText {
  const listed = args.flatMap((arg, index) => (index === 0 ? [arg] : [', ', arg]));
  return written(offset, [`${name}(`, ...listed, ')'], facts);
}

/** Wraps the operand in a call of one of JUEL's type conversions (feel/camunda/juel-conversions.ts). */
export function converted(name: string, operand: FeelText, facts: ExpressionFacts = {}): FeelText {
  return called(operand.offset, name, [operand], { isPlain: operand.isPlain, ...facts });
}

/**
 * Writes an expression that uses its operands more than once. If any is too costly to repeat, all become arguments of an inline
 * function, so that its parameters cannot hide a variable that an operand names.
 */
export function withOperands(
  offset: number,
  operands: readonly FeelText[],
  body: (operands: readonly FeelText[]) => FeelText,
): FeelText {
  if (operands.every(({ isPlain }) => isPlain)) return body(operands);
  const names = ['value', 'other'].slice(0, operands.length);
  const parameters = operands.map((operand, index) => ({
    ...operand,
    pieces: [{ text: names[index] ?? '', offset: operand.offset }],
    level: levels.primary,
  }));
  const inner = body(parameters);
  const callee = written(offset, [`(function(${names.join(', ')}) `, inner, ')']);
  const call = called(offset, '', operands);
  return { ...inner, pieces: [...callee.pieces, ...call.pieces], level: levels.primary };
}

/** Matches the characters that must be escaped in a FEEL string. */
const unsafe = /["\\\n-\r]/g;
const escapes: Readonly<Record<string, string>> = { '"': '\\"', '\\': '\\\\', '\n': '\\n', '\r': '\\r' };

/** Writes a string as a FEEL literal, with quotes and escapes. */
export function quoted(text: string): string {
  const inner = text.replace(
    unsafe,
    (sign) => escapes[sign] ?? `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
  return `"${inner}"`;
}

/** Whether the string can be written in FEEL as a variable or property name without backticks. Asking the parser would be slow. */
export function isFeelName(name: string): boolean {
  return /^[\p{L}_][\p{L}\p{N}_]*$/u.test(name) && !reservedWords.has(name) && !name.includes('__proto__');
}

/**
 * A context whose values see no other entries. In a literal, an entry hides the variable of its name from the later
 * ones. The literal is still used where it can be, because only it keeps the Java class of an `Object`.
 */
export function contextParts<Text>(
  entries: ReadonlyMap<string, Text>,
  sourceOf: (value: Text) => string,
): readonly (string | Text)[] {
  const isHidden = hidesName(entries, sourceOf);
  const listed = [...entries].flatMap(([key, value], index) => [
    index === 0 ? '' : ', ',
    ...(isHidden ? ['{value: ', value, `, key: ${quoted(key)}}`] : [`${quoted(key)}: `, value]),
  ]);
  return isHidden ? ['context([', ...listed, '])'] : ['{', ...listed, '}'];
}

function hidesName<Text>(
  entries: Iterable<readonly [string, Text]>,
  sourceOf: (value: Text) => string,
): boolean {
  const wordsOf = (text: string): readonly string[] => text.match(/[\p{L}\p{N}_]+/gu) ?? [];
  const keyWords = new Set<string>();
  for (const [key, value] of entries) {
    const names = sourceOf(value).replaceAll(/`[^`]*`|"(?:\\.|[^"\\])*"/gs, (found) =>
      found.startsWith('`') ? found : '',
    );
    if (wordsOf(names).some((word) => keyWords.has(word))) return true;
    for (const word of wordsOf(key)) keyWords.add(word);
  }
  return false;
}
