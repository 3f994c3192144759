/** The helpers of templates. Each is a pure function of values. */
import { FormatError } from '../../data/formats/format-error.ts';
import { compare, Decimal128, isFeelNumber, toDecimal } from '../../data/values/number.ts';
import { toPlainJson } from '../../data/values/plain-json.ts';
import { isContext, ownProperty, type Value } from '../../data/values/value.ts';
import type { Meter } from '../../feel/budget.ts';
import { escapeJson, scalarText, written, type Escaping } from './escaping.ts';

export interface Helper {
  /** The minimum and maximum number of arguments. */
  readonly arity: readonly [number, number];
  /** The helper's result is already escaped for this format. */
  readonly escapesFor?: Escaping;
  /** Set if the helper reads properties that the template does not name. */
  readonly isOpaque?: true;
  /** @throws FormatError */
  readonly call: (args: readonly Value[], meter: Meter) => Value;
}

export function isTruthy(value: Value): boolean {
  if (Array.isArray(value)) return value.length > 0;
  return value !== null && value !== false && value !== 0 && value !== '';
}

/** A property of a context, or an item of a list. Never a member of a prototype. */
export function partOf(value: Value, key: string): Value {
  if (isContext(value)) return ownProperty(value, key) ?? null;
  if (!Array.isArray(value)) return null;
  const items = value as readonly Value[];
  return key === 'length' ? items.length : /^\d+$/.test(key) ? (items[Number(key)] ?? null) : null;
}

function json(value: Value, meter: Meter): string {
  const text = toPlainJson(value);
  meter.spendCharacters(text.length * 4);
  return text;
}

function isEqual([one = null, other = null]: readonly Value[], meter: Meter): boolean {
  if (isFeelNumber(one) && isFeelNumber(other)) return compare(one, other) === 0;
  if (typeof one !== 'object' || typeof other !== 'object') return one === other;
  return json(one, meter) === json(other, meter);
}

function comparison(holds: (order: number) => boolean): Helper {
  const call = ([one, other]: readonly Value[]): boolean => {
    if (isFeelNumber(one) && isFeelNumber(other)) return holds(compare(one, other));
    if (typeof one !== 'string' || typeof other !== 'string') return false;
    return holds(one === other ? 0 : one < other ? -1 : 1);
  };
  return { arity: [2, 2], call };
}

function wholeNumber(value: Value | undefined, min: number, max: number, what: string): number {
  if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max) return value;
  throw new FormatError(`${what} is no whole number in range`);
}

function substring([text = null, from, to]: readonly Value[], meter: Meter): string {
  const characters = Array.from(scalarText(text));
  meter.spend(characters.length);
  const start = wholeNumber(from, 0, characters.length, 'its start');
  const end = to === undefined ? undefined : wholeNumber(to, start, characters.length, 'its end');
  return characters.slice(start, end).join('');
}

function replace([text = null, old = null, by = null]: readonly Value[], meter: Meter): string {
  if (old === '') throw new FormatError('the text to replace is empty');
  const [parts, replacement] = [scalarText(text).split(scalarText(old)), scalarText(by)];
  meter.spendCharacters(parts.length * (replacement.length + 8));
  return parts.join(replacement);
}

function fixed([value, places]: readonly Value[]): string {
  if (!isFeelNumber(value)) throw new FormatError('its first argument is no number');
  return toDecimal(value).toFixed(
    wholeNumber(places, 0, 34, 'the count of places'),
    Decimal128.ROUND_HALF_EVEN,
  );
}

function escaper(format: Escaping): Helper {
  return { arity: [1, 1], escapesFor: format, call: ([value = null]) => written(value, format, false) };
}

export const helpers: ReadonlyMap<string, Helper> = new Map<string, Helper>([
  ['eq', { arity: [2, 2], call: isEqual }],
  ['neq', { arity: [2, 2], call: (args, meter) => !isEqual(args, meter) }],
  ['gt', comparison((order) => order > 0)],
  ['gte', comparison((order) => order >= 0)],
  ['lt', comparison((order) => order < 0)],
  ['lte', comparison((order) => order <= 0)],
  ['and', { arity: [1, Infinity], call: (args) => args.every(isTruthy) }],
  ['or', { arity: [1, Infinity], call: (args) => args.some(isTruthy) }],
  ['not', { arity: [1, 1], call: ([value = null]) => !isTruthy(value) }],
  ['coalesce', { arity: [1, Infinity], call: (args) => args.find((each) => each !== null) ?? null }],
  [
    'lookup',
    { arity: [2, 2], isOpaque: true, call: ([from = null, key = null]) => partOf(from, scalarText(key)) },
  ],
  ['substring', { arity: [2, 3], call: substring }],
  ['replace', { arity: [3, 3], call: replace }],
  ['fixed', { arity: [2, 2], call: fixed }],
  [
    'json',
    {
      arity: [1, 1],
      escapesFor: 'json',
      isOpaque: true,
      call: ([value = null], meter) => json(value, meter),
    },
  ],
  ['escapeJson', { arity: [1, 1], escapesFor: 'json', call: ([value = null]) => escapeJson(value) }],
  ['escapeXml', escaper('xml')],
  ['escapeCsv', escaper('csv')],
  ['escapeUrl', escaper('form')],
]);
