/** Reads the text of a CSV cell or an XML element as the type that its shape asks for. */
import { readNumberLiteral } from '../values/number-literal.ts';
import type { Value } from '../values/value.ts';
import { FormatError } from './format-error.ts';
import type { Shape } from './shape.ts';

/** `usually-point` takes a decimal comma only where it is unambiguous, `unknown` takes either sign, and `xml` allows no comma. */
export type DecimalSign = '.' | ',' | 'usually-point' | 'unknown' | 'xml';

const BOOLEANS: ReadonlyMap<string, boolean> = new Map([
  ['true', true],
  ['yes', true],
  ['1', true],
  ['false', false],
  ['no', false],
  ['0', false],
]);

/** This length is far more than 34 digits and their separators need. */
const MAX_NUMBER_LENGTH = 100;
const NUMBER = {
  '.': /^([-+]?)(\d*|[1-9]\d{0,2}(?:[, '’]\d{3})+)(?:\.(\d*))?(e[-+]?\d+)?$/i,
  ',': /^([-+]?)(\d*|[1-9]\d{0,2}(?:[. '’]\d{3})+)(?:,(\d*))?(e[-+]?\d+)?$/i,
};

/** Text stays text unless the shape rules a string out. @param place names the value in an error @throws FormatError */
export function typedValue(text: string, shape: Shape, decimal: DecimalSign, place: () => string): Value {
  if (shape.is('string') || !(shape.is('number') || shape.is('boolean'))) return text;
  const trimmed = text.trim();
  const value =
    (shape.is('number') ? numberOf(trimmed, decimal, place) : null) ??
    (shape.is('boolean') ? BOOLEANS.get(trimmed.toLowerCase()) : null);
  if (value !== null && value !== undefined) return value;
  if (shape.lists(text) === true) return text;
  const wanted = shape.is('number')
    ? `a plain number of at most 34 digits, without a ${decimal === 'xml' ? 'comma, ' : ''}unit or currency`
    : 'true or false';
  throw new FormatError(`${place()} must be ${wanted}`);
}

function numberOf(text: string, decimal: DecimalSign, place: () => string): Value {
  if (text.length > MAX_NUMBER_LENGTH) return null;
  const plain = text.replace('\u2212', '-').replaceAll(/[\u00a0\u202f\u2009]/g, ' ');
  if (decimal === 'xml') return plain.includes(',') ? null : spelled(plain, '.');
  if (decimal === '.' || decimal === ',') return spelled(plain, decimal);
  if (!plain.includes(',') && (decimal === 'usually-point' || !plain.includes('.')))
    return spelled(plain, '.');
  const [withPoint, withComma] = [spelled(plain, '.'), spelled(plain, ',')];
  if (withPoint === null || withComma === null) return withPoint ?? withComma;
  throw new FormatError(
    `${place()} may have a decimal sign or a thousands separator; set csv.decimal of the channel`,
  );
}

function spelled(text: string, sign: '.' | ','): Value {
  const [, minus, whole = '', fraction = '', exponent = ''] = NUMBER[sign].exec(text) ?? [];
  if (whole === '' && fraction === '') return null;
  const digits = whole.replaceAll(/\D/g, '').replace(/^0+/, '') || '0';
  return readNumberLiteral(`${minus === '-' ? '-' : ''}${digits}.${fraction || '0'}${exponent}`);
}
