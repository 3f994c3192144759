/**
 * Translates JUEL's operators into FEEL.
 *
 * - An operand whose type only the data tells is converted at run time, as JUEL does it
 *   (feel/camunda/juel-conversions.ts). An operand that JUEL could never convert is refused.
 * - A boolean that is used as a value is never null, as in JUEL. A condition may be null, which acts as false.
 *
 * Source: JSR 245, Expression Language 2.2, 1.7 to 1.12 and 1.18.
 */
import { juelNumber } from '../juel-conversions.ts';
import {
  asValue,
  atLeast,
  called,
  converted,
  levels,
  withOperands,
  written,
  type FeelText,
} from './feel-text.ts';
import { JuelError } from './juel-error.ts';
import type { JuelBinaryOperator } from './tree.ts';

type Binary = (left: FeelText, right: FeelText, offset: number) => FeelText;

export const binaryOperators = {
  '||': (left, right, offset) => logical('or', levels.or, [left, right], offset),
  '&&': (left, right, offset) => logical('and', levels.and, [left, right], offset),
  '==': (left, right, offset) => equality('=', left, right, offset),
  '!=': (left, right, offset) => equality('!=', left, right, offset),
  '<': (left, right, offset) => ordering('<', left, right, offset),
  '<=': (left, right, offset) => ordering('<=', left, right, offset),
  '>': (left, right, offset) => ordering('>', left, right, offset),
  '>=': (left, right, offset) => ordering('>=', left, right, offset),
  '+': (left, right, offset) => arithmetic('+', levels.sum, [left, right], offset),
  '-': (left, right, offset) => arithmetic('-', levels.sum, [left, right], offset),
  '*': (left, right, offset) => arithmetic('*', levels.product, [left, right], offset),
  '/': (left, right, offset) => arithmetic('/', levels.product, [left, right], offset),
  '%': remainder,
} satisfies Record<JuelBinaryOperator, Binary>;

export const unaryOperators = {
  '!': negated,
  '-': (operand, offset) =>
    written(offset, ['-', atLeast(levels.primary, asNumber(operand))], {
      level: levels.negation,
      kind: 'number',
    }),
  empty: emptiness,
} satisfies Record<'!' | '-' | 'empty', (operand: FeelText, offset: number) => FeelText>;

/** Translates `condition ? consequent : alternative`. In both languages a null condition chooses the alternative. */
export function conditional(
  condition: FeelText,
  [consequent, alternative]: readonly [FeelText, FeelText],
  offset: number,
): FeelText {
  const test = atLeast(levels.or, asBoolean(condition));
  const isOneKind = consequent.kind === alternative.kind;
  const branch = (text: FeelText): FeelText => atLeast(levels.or, isOneKind ? text : asValue(text));
  return written(offset, ['if ', test, ' then ', branch(consequent), ' else ', branch(alternative)], {
    level: levels.conditional,
    kind: isOneKind ? consequent.kind : 'unknown',
    isTotal: consequent.isTotal && alternative.isTotal,
  });
}

/** Translates JUEL's `empty`, which is true for null, `""`, `[]` and `{}`. FEEL's `in` is used because it never gives null here. */
export function emptiness(operand: FeelText, offset: number): FeelText {
  return written(offset, [atLeast(levels.sum, asValue(asCollection(operand))), ' in (null, "", [], {})'], {
    level: levels.comparison,
    kind: 'boolean',
    isTotal: true,
  });
}

/** Fails at run time for a Java collection whose content cannot be read. */
export function asCollection(operand: FeelText): FeelText {
  return operand.kind === 'unknown' ? converted('juelCollection', operand) : operand;
}

/** Translates `!`. FEEL's `not(null)` is null but JUEL's `!null` is true, so an operand that may be null becomes `x != true`. */
function negated(given: FeelText, offset: number): FeelText {
  const operand = asBoolean(given);
  if (operand.isTotal) return called(offset, 'not', [operand], { kind: 'boolean', isTotal: true });
  return written(offset, [atLeast(levels.sum, operand), ' != true'], {
    level: levels.comparison,
    kind: 'boolean',
    isTotal: true,
  });
}

function logical(
  sign: 'and' | 'or',
  level: number,
  operands: readonly [FeelText, FeelText],
  offset: number,
): FeelText {
  const [left, right] = [asBoolean(operands[0]), asBoolean(operands[1])];
  // FEEL would read `date and time` as one name.
  const endsInName = /^\.?(?:date|years|days)$/.test(left.pieces.at(-1)?.text ?? '');
  return written(
    offset,
    [atLeast(endsInName ? levels.primary : level, left), ` ${sign} `, atLeast(level + 1, right)],
    {
      level,
      kind: 'boolean',
      isTotal: left.isTotal && right.isTotal,
    },
  );
}

function arithmetic(
  sign: '+' | '-' | '*' | '/',
  level: number,
  [left, right]: readonly [FeelText, FeelText],
  offset: number,
): FeelText {
  const parts = [atLeast(level, asNumber(left)), ` ${sign} `, atLeast(level + 1, asNumber(right))];
  return written(offset, parts, { level, kind: 'number' });
}

/** Translates `%`, whose result has the sign of the dividend. FEEL's `modulo` has the sign of the divisor instead. */
function remainder(left: FeelText, right: FeelText, offset: number): FeelText {
  return withOperands(offset, [asNumber(left), asNumber(right)], ([dividend = left, divisor = right]) => {
    // A JUEL literal is never negative, so it needs no `abs`.
    const size = divisor.literal === null ? called(offset, 'abs', [divisor]) : divisor;
    const facts = { kind: 'number' } as const;
    const positive = called(offset, 'modulo', [dividend, size], facts);
    if (dividend.literal !== null) return positive;
    const negative = called(offset, 'modulo', [written(offset, ['-', dividend]), size]);
    const parts = ['if ', dividend, ' < 0 then -', negative, ' else ', positive];
    return written(offset, parts, { ...facts, level: levels.conditional });
  });
}

function ordering(sign: string, left: FeelText, right: FeelText, offset: number): FeelText {
  for (const { kind, offset: at } of [left, right]) {
    if (kind === 'null' || kind === 'boolean') {
      const message = `${kind === 'null' ? 'null' : 'a truth value'} has no order; compare it with == or !=`;
      throw new JuelError('coercion', message, at);
    }
  }
  return comparison(sign, left, right, offset);
}

function equality(sign: '=' | '!=', left: FeelText, right: FeelText, offset: number): FeelText {
  const isOneKind = left.kind === right.kind && left.kind !== 'unknown';
  if (isOneKind || left.kind === 'null' || right.kind === 'null') return equal(sign, left, right, offset);
  return comparison(sign, asValue(left), asValue(right), offset);
}

function comparison(sign: string, left: FeelText, right: FeelText, offset: number): FeelText {
  const isMixed = left.kind !== right.kind && left.kind !== 'unknown' && right.kind !== 'unknown';
  const other = left.kind === 'number' ? right : left;
  if (isMixed && [left.kind, right.kind].includes('number') && !mayBeNumber(other)) {
    const message = `this compares ${kindNames[left.kind]} with ${kindNames[right.kind]}, and JUEL cannot convert it; write both as one type`;
    throw new JuelError('coercion', message, right.offset);
  }
  const operands = [atLeast(levels.sum, left), `"${sign}"`, atLeast(levels.sum, right)];
  return called(offset, 'juelCompare', operands, { kind: 'boolean', isTotal: true });
}

/** Writes FEEL's plain `=` or `!=`, without JUEL's type conversions. */
export function equal(sign: '=' | '!=', left: FeelText, right: FeelText, offset: number): FeelText {
  const [one, other] = [asValue(left), asValue(right)];
  // FEEL's `=` gives null for values of different types, but never if one side is null or both have the same type.
  const isTotal =
    one.kind === 'null' || other.kind === 'null' || (one.kind === other.kind && one.kind !== 'unknown');
  return written(offset, [atLeast(levels.sum, one), ` ${sign} `, atLeast(levels.sum, other)], {
    level: levels.comparison,
    kind: 'boolean',
    isTotal,
  });
}

const kindNames = {
  unknown: 'a value',
  null: 'null',
  number: 'a number',
  string: 'a text',
  boolean: 'a truth value',
};

function asBoolean(operand: FeelText): FeelText {
  const { kind, offset } = operand;
  if (kind === 'boolean') return operand;
  if (kind === 'number') {
    const message = 'a number is neither true nor false; write true, false or a comparison';
    throw new JuelError('coercion', message, offset);
  }
  // The result is not marked as non-null, because the lenient conversion may give null.
  return converted('juelBoolean', operand, { kind: 'boolean' });
}

function mayBeNumber({ kind, literal }: FeelText): boolean {
  return kind !== 'boolean' && (literal === null || juelNumber(literal) !== undefined);
}

export function asNumber(operand: FeelText): FeelText {
  const { kind, offset } = operand;
  if (kind === 'number') return operand;
  if (!mayBeNumber(operand)) {
    const message =
      kind === 'boolean'
        ? 'JUEL cannot calculate with a truth value; write a number'
        : 'JUEL calculates with numbers only; write a number, and join texts as Order ${id}';
    throw new JuelError('coercion', message, offset);
  }
  return converted('juelNumber', operand, { kind: 'number' });
}
