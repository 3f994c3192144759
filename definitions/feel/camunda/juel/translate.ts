/**
 * Translates JUEL, the expression language of Camunda 7, Activiti, Flowable and Operaton, to FEEL.
 *
 * - Every translation compiles, and no input makes the translator throw.
 * - Where FEEL would silently give another result for values of the types that the text shows, it is written so that it
 *   gives the same, or the text is refused. Camunda 7 files also get exact.ts.
 * - Each offset in the FEEL text maps to an offset in the JUEL text.
 *
 * Source: JSR 245, Expression Language 2.2, and JUEL 2.2 where that says nothing: methods, escapes, null properties.
 */
import { compileExpression, FeelSyntaxError, type FeelDialect } from '../../../feel.ts';
import { LONG_FACTOR } from '../../check-text.ts';
import { exactly, exactText } from './exact.ts';
import { asValue, called, type FeelPiece, type FeelText, quoted, written } from './feel-text.ts';
import { functionCall } from './functions.ts';
import { javaCall } from './java-calls.ts';
import { JuelError, type JuelRefusalReason } from './juel-error.ts';
import { methodCall } from './methods.ts';
import { binaryOperators, conditional, unaryOperators } from './operators.ts';
import { parseJuel } from './parse.ts';
import { element, property, type Replacements, variable } from './paths.ts';
import type { JuelNode, JuelPart } from './tree.ts';

export type JuelTranslation =
  | {
      readonly kind: 'feel';
      readonly text: string;
      /** Maps each offset in the FEEL text, and its end, to the corresponding offset in the JUEL source. */
      readonly offsets: readonly number[];
    }
  | {
      readonly kind: 'refused';
      /** The message names the mistake and the remedy. */
      readonly message: string;
      /** The position of the error in the JUEL source. */
      readonly offset: number;
      readonly reason: JuelRefusalReason;
    };

export interface JuelOptions {
  /**
   * Maps JUEL names and paths to the FEEL that replaces them, as in `['nrOfInstances', 'numberOfInstances']` and
   * `['execution.processBusinessKey', 'businessKey']`. Default: none; names stay as they are.
   */
  readonly replacements?: Replacements;
  /** Whether the JUEL is from a Camunda 7 file, so that its translation is evaluated as Camunda's FEEL. Default: false. */
  readonly isExact?: boolean;
  /** Whether methods and indexes fail where Java throws, instead of giving null (java-calls.ts). Default: false. */
  readonly hasJavaCalls?: boolean;
}

/** The most characters in a JUEL string, unless the limit is raised for a Camunda 7 file. */
const MAX_LENGTH = 10_000;

/**
 * Translates JUEL into FEEL. A single `${…}` or `#{…}` becomes an expression, a mix of expressions and text becomes a
 * concatenation, and plain text becomes a string literal. Surrounding white space is dropped, as JUEL engines do.
 */
export function translateJuel(
  text: string,
  { replacements = new Map(), isExact = false, hasJavaCalls = false }: JuelOptions = {},
): JuelTranslation {
  try {
    const { pieces } = translation(
      text,
      { replacements, isExact, hasJavaCalls },
      MAX_LENGTH * (isExact ? LONG_FACTOR : 1),
    );
    return compiled(pieces, isExact ? 'camunda' : 'standard');
  } catch (error) {
    if (!(error instanceof JuelError)) throw error;
    const { reason, message, offset } = error;
    return { kind: 'refused', reason, message, offset: Math.min(offset, text.length) };
  }
}

function translation(
  text: string,
  { replacements, isExact, hasJavaCalls }: Required<JuelOptions>,
  maxLength: number,
): FeelText {
  if (text.length > maxLength) {
    throw new JuelError('size', `the text is longer than ${maxLength} characters; shorten it`, 0);
  }
  const end = text.trimEnd().length;
  const start = Math.min(end, text.length - text.trimStart().length);
  const parts = parseJuel(text, start, end);
  const translate = (node: JuelNode): FeelText =>
    (hasJavaCalls ? javaCall(node, translate, replacements, 'juel') : null) ??
    (isExact ? translateExactly : translated)(node, translate, replacements);
  const [first, second] = parts;
  return first?.kind === 'expression' && second === undefined
    ? translate(first.node)
    : joined(parts, start, (node) => asString(node, translate(node), isExact));
}

export function translateExactly(
  node: JuelNode,
  of: (inner: JuelNode) => FeelText,
  replacements: Replacements,
): FeelText {
  return exactly(node, of, replacements) ?? translated(node, of, replacements);
}

/** Joins the translated pieces and checks that they compile. @throws JuelError if the FEEL is too long or too deeply nested */
export function compiled(
  pieces: readonly FeelPiece[],
  dialect: FeelDialect = 'standard',
): Extract<JuelTranslation, { kind: 'feel' }> {
  const text = pieces.map((piece) => piece.text).join('');
  const offsets = pieces.flatMap(({ text: { length }, offset }) => new Array<number>(length).fill(offset));
  offsets.push(offsets.at(-1) ?? 0);
  try {
    compileExpression(text, dialect);
  } catch (error) {
    if (!(error instanceof FeelSyntaxError)) throw error;
    // The translation is a single line, so the error's column gives its offset.
    const offset = offsets[error.column - 1] ?? 0;
    throw new JuelError('size', `in FEEL ${error.message}; make several expressions of it`, offset);
  }
  return { kind: 'feel', text, offsets };
}

/** Concatenates literal text and expressions into one FEEL string. Null adds nothing, as in JUEL. */
function joined(
  parts: readonly JuelPart[],
  start: number,
  translate: (node: JuelNode) => FeelText,
): FeelText {
  const texts: FeelText[] = [];
  for (const part of parts) {
    const next = part.kind === 'text' ? stringLiteral(part.text, part.offset) : translate(part.node);
    const last = texts.at(-1);
    if (last === undefined || last.literal === null || next.literal === null) texts.push(next);
    else texts[texts.length - 1] = stringLiteral(last.literal + next.literal, last.offset);
  }
  const [first, second] = texts;
  if (first === undefined) return stringLiteral('', start);
  if (second === undefined && first.literal !== null) return first;
  const listed = texts.flatMap((text, index) => (index === 0 ? [text] : [', ', text]));
  return written(start, ['string join([', ...listed, '])'], { kind: 'string' });
}

/** Converts a translated expression to a string, and to a string literal if its value is a simple constant. */
function asString(node: JuelNode, value: FeelText, isExact: boolean): FeelText {
  const { offset } = node;
  if (value.kind === 'string') return value;
  if (node.kind === 'null') return stringLiteral('', offset);
  if (node.kind === 'boolean') return stringLiteral(String(node.value), offset);
  if (node.kind === 'number' && /^(?:0|[1-9]\d*)$/.test(node.text)) return stringLiteral(node.text, offset);
  return isExact ? exactText(node, value) : called(offset, 'string', [asValue(value)]);
}

function stringLiteral(text: string, offset: number): FeelText {
  if (!text.isWellFormed()) {
    throw new JuelError(
      'syntax',
      'this text has half of a surrogate pair; write the whole character',
      offset,
    );
  }
  return written(offset, [quoted(text)], { kind: 'string', literal: text, isPlain: true });
}

function translated(node: JuelNode, of: (inner: JuelNode) => FeelText, replacements: Replacements): FeelText {
  const { offset } = node;
  switch (node.kind) {
    case 'string':
      return stringLiteral(node.value, offset);
    case 'number':
      return numberLiteral(node.text, offset);
    case 'boolean':
      return written(offset, [String(node.value)], { kind: 'boolean', isTotal: true, isPlain: true });
    case 'null':
      return written(offset, ['null'], { kind: 'null', isPlain: true });
    case 'name':
      return variable(node.name, offset, replacements);
    case 'property':
      return property(of(node.base), node.name, offset, replacements);
    case 'index':
      return element(of(node.base), of(node.index), offset, replacements);
    case 'method':
      return methodCall({
        base: of(node.base),
        method: node.method,
        args: node.args.map(of),
        offset,
        replacements,
      });
    case 'function':
      return functionCall({ name: node.name, args: node.args.map(of), offset, replacements });
    case 'unary':
      return unaryOperators[node.operator](of(node.operand), offset);
    case 'binary':
      return binaryOperators[node.operator](of(node.left), of(node.right), offset);
    case 'conditional':
      return conditional(of(node.condition), [of(node.consequent), of(node.alternative)], offset);
  }
}

/** Translates a number, without leading zeros. JUEL limits integers to 64 bits, and other numbers to IEEE 754 doubles. */
function numberLiteral(text: string, offset: number): FeelText {
  const [, whole = '', fraction = '', exponent = ''] = /^(\d*)\.?(\d*)(?:[eE]\+?(-?\d+))?$/.exec(text) ?? [];
  const isWhole = /^\d+$/.test(text);
  if (isWhole ? BigInt(text) > 2n ** 63n - 1n : !Number.isFinite(Number(text))) {
    throw new JuelError('syntax', 'this number is larger than those that JUEL reads', offset);
  }
  const feel =
    (whole.replace(/^0+(?=\d)/, '') || '0') +
    (fraction === '' ? '' : `.${fraction}`) +
    (exponent === '' ? '' : `e${exponent}`);
  return written(offset, [feel], { kind: 'number', literal: feel, isPlain: true });
}
