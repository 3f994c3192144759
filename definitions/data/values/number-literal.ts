/**
 * Reads and writes the number literals of JSON.
 *
 * - A literal is read exactly or not at all: nothing is rounded.
 * - `readNumberLiteral(numberLiteral(n))` is `n`, and a literal is short, however large the number.
 *
 * Source: RFC 8259, section 6.
 */
import { MAX_DIGITS } from './number-scaled.ts';
import { Decimal128, MAX_PLACES, settle, type FeelNumber } from './number.ts';

const LITERAL = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;

/** Holds a literal's significant digits, without leading and trailing zeros, and the power of ten of the last digit. */
interface Spelled {
  readonly sign: string;
  readonly digits: string;
  readonly exponent: number;
}

function spelledBy(literal: string): Spelled | null {
  const match = LITERAL.exec(literal);
  if (match === null) return null;
  const [, sign = '', whole = '', fraction = '', power = '0'] = match;
  const all = whole + fraction;
  let end = all.length;
  while (end > 0 && all.charCodeAt(end - 1) === 48) end -= 1;
  let start = 0;
  while (start < end && all.charCodeAt(start) === 48) start += 1;
  const digits = all.slice(start, end);
  const exponent = digits === '' ? 0 : Number(power) - fraction.length + (all.length - end);
  return { sign, digits, exponent };
}

/** Most numbers have an exponent below this, which is well within the range of canonical JS numbers (number.ts). */
const USUAL_EXPONENT = 100;

function isUsual({ digits, exponent }: Spelled): boolean {
  return digits.length <= MAX_DIGITS && Math.abs(exponent) <= USUAL_EXPONENT;
}

/**
 * Reads a JSON number literal exactly; -0 becomes 0. Returns null if the literal is invalid, has more than 34 significant digits,
 * or is outside the range of decimal128.
 */
export function readNumberLiteral(literal: string): FeelNumber | null {
  const spelled = spelledBy(literal);
  if (spelled === null) return null;
  const { sign, digits, exponent } = spelled;
  if (digits === '') return 0;
  if (isUsual(spelled)) return Number(literal);
  // One bound serves both signs, because a positive exponent above `MAX_PLACES` is out of range too.
  if (digits.length > Decimal128.precision || Math.abs(exponent) > MAX_PLACES) return null;
  // The copy has no spare room in its list of digits, which halves the memory of a body full of such numbers.
  return settle(new Decimal128(new Decimal128(`${sign}${digits}e${exponent}`)));
}

/**
 * Returns whether `JSON.parse` may disagree with `readNumberLiteral`, as it does for long literals, those out of range, and -0.
 * It returns false for an invalid literal, which `JSON.parse` refuses.
 */
export function mayBeDecimal(literal: string): boolean {
  const spelled = spelledBy(literal);
  if (spelled === null) return false;
  const { sign, digits, exponent } = spelled;
  if (digits === '') return sign === '-';
  return !isUsual(spelled) && !(exponent >= 0 && Number.isSafeInteger(Number(literal)));
}

/** Numbers in this range of magnitudes are written without an exponent, so that every reader sees long integers as integers. */
const PLAIN_EXPONENTS = { least: -7, most: 33 } as const;

/** Writes the number with all its digits, in at most 44 characters. */
export function numberLiteral(n: FeelNumber): string {
  if (typeof n === 'number') return String(n);
  const isPlain = n.e >= PLAIN_EXPONENTS.least && n.e <= PLAIN_EXPONENTS.most;
  return isPlain ? n.toFixed() : n.toExponential();
}

/** Returns the double whose shortest text equals the literal's value, or null if there is none, as for `9007199254740993`. */
export function readDoubleLiteral(literal: string): number | null {
  const written = spelledBy(literal);
  if (written === null) return null;
  if (written.digits === '') return 0;
  // A double has at most 17 significant digits in its shortest form.
  if (written.digits.length > 17) return null;
  const double = Number(literal);
  const kept = spelledBy(String(double));
  const isKept =
    kept !== null &&
    kept.sign === written.sign &&
    kept.digits === written.digits &&
    kept.exponent === written.exponent;
  return isKept ? double : null;
}
