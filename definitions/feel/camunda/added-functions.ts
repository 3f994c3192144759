/** Functions that Camunda's FEEL has and the standard lacks. Source: Camunda 8 manual, FEEL, built-in functions. */
import { parseExactJsonText } from '../../data/values/exact-json.ts';
import { isFeelNumber, type FeelNumber } from '../../data/values/number.ts';
import { toPlainJson } from '../../data/values/plain-json.ts';
import { Temporal } from '../../data/values/value.ts';
import { binary, custom, signatureOf, ternary, unary, type Builtin } from '../builtins/define.ts';
import {
  any,
  date,
  number,
  optional,
  refuse,
  text,
  wholeNumber,
  wrong,
  type Kind,
  type Parameter,
} from '../builtins/parameter.ts';
import { patternOf } from '../builtins/patterns.ts';
import { ValueKeys } from '../builtins/value-key.ts';
import { FeelEvaluationError } from '../errors.ts';
import { toVariableValue } from '../result.ts';
import type { FeelValue, Run } from '../runtime.ts';
import { temporalUnits } from '../temporal-units.ts';
import { civilDate, daysInMonth } from '../temporal/calendar.ts';
import { fieldsOf } from '../temporal/fields.ts';
import { dateOf } from '../temporal/functions.ts';
import { formatTemporal } from '../temporal/print.ts';
import { offsetZone } from '../temporal/shapes.ts';
import { isFeelContext, isList } from '../value-kind.ts';

type List = readonly FeelValue[];

/** Camunda does not read a single value as a list of one, so `is empty("")` is null and not false. */
const onlyList: Kind<List> = {
  what: 'a list',
  takes: new Set(['list']),
  isOptional: false,
  read: (given) => (given !== undefined && isList(given) ? given : wrong),
};

const value: Parameter<FeelValue> = ['value', any];
const string: Parameter<string> = ['string', text];
const list: Parameter<List> = ['list', onlyList];

/** A guess: JSON is scanned, parsed and allocated, at about one unit a character. */
const JSON_CHARACTER_COST = 8;
const MAX_CAUSE_LENGTH = 200;

/** @throws FeelEvaluationError when the condition is not true */
function asserted(result: FeelValue, condition: FeelValue, cause: string | null): FeelValue {
  if (condition === true) return result;
  const reason = cause
    ?.slice(0, MAX_CAUSE_LENGTH)
    .toWellFormed()
    .replace(/\p{Cc}/gu, ' ');
  throw new FeelEvaluationError(`assert() failed: ${reason ?? 'its condition is not true'}`);
}

/** Removes ASCII's spaces and control characters, as Java's `trim` does. */
function trimmed(given: string, run: Run): string {
  run.meter.spendCharacters(given.length);
  let [from, to] = [0, given.length];
  while (from < to && given.charCodeAt(from) <= 0x20) from += 1;
  while (to > from && given.charCodeAt(to - 1) <= 0x20) to -= 1;
  return given.slice(from, to);
}

/** A non-breaking space is not white space, as in Java's `isBlank`. */
function isBlank(given: string, run: Run): boolean {
  run.meter.spendCharacters(given.length);
  return !/[\S\u00a0\u2007\u202f\ufeff]/.test(given);
}

function extracted(searched: string, pattern: string, run: Run): FeelValue {
  const found = patternOf('extract', pattern, null, searched, run)?.findAll(searched, run.meter) ?? null;
  if (found !== null) run.meter.makeElements(found.length);
  return found;
}

/** Lists each value that occurs more than once, in order of first appearance. */
function duplicates(items: List, run: Run): FeelValue {
  const keys = new ValueKeys(run);
  const seen = new Map<string | number, { readonly first: FeelValue; count: number }>();
  run.meter.makeElements(items.length);
  for (const item of items) {
    const key = keys.keyOf(item);
    const entry = seen.get(key) ?? { first: item, count: 0 };
    entry.count += 1;
    seen.set(key, entry);
  }
  return [...seen.values()].filter(({ count }) => count > 1).map(({ first }) => first);
}

function partitioned(items: List, size: FeelNumber, run: Run): FeelValue {
  const length = wholeNumber(size);
  if (length === null || length < 1) return refuse(run, '"size" of partition() must be 1 or more');
  run.meter.makeElements(items.length);
  return Array.from({ length: Math.ceil(items.length / length) }, (_, index) =>
    items.slice(index * length, (index + 1) * length),
  );
}

function lastDayOfMonth(day: Temporal, run: Run): FeelValue {
  run.meter.spend(temporalUnits(day));
  const fields = fieldsOf(day);
  if (fields.kind !== 'date' && fields.kind !== 'date-time') return null;
  const { year, month } = civilDate(fields.day);
  return dateOf(year, month, daysInMonth(year, month));
}

function fromJson(json: string, run: Run): FeelValue {
  run.meter.spendCharacters(json.length * JSON_CHARACTER_COST);
  const parsed = parseExactJsonText(json);
  // The cast is safe, because the JSON parser returns only FEEL values.
  return parsed.ok ? (parsed.value as FeelValue) : refuse(run, '"value" of from json() is no JSON');
}

function toJson(given: FeelValue, run: Run): string {
  // `toVariableValue` charges for each part and limits the depth, which makes the recursion safe.
  const json = toPlainJson(withJavaZones(toVariableValue(given, run.meter)));
  run.meter.spendCharacters(json.length);
  return json;
}

/** Writes a named zone as Java does, after its offset: `2026-01-05T10:00:00+01:00[Europe/Berlin]`. */
function withJavaZones(given: FeelValue): FeelValue {
  if (isFeelNumber(given)) return given;
  if (isList(given)) return given.map(withJavaZones);
  if (isFeelContext(given)) {
    return Object.fromEntries(Object.entries(given).map(([key, entry]) => [key, withJavaZones(entry)]));
  }
  if (!(given instanceof Temporal)) return given;
  const fields = fieldsOf(given);
  if (fields.kind !== 'date-time' || fields.zone?.kind !== 'iana') return formatTemporal(fields);
  return `${formatTemporal({ ...fields, zone: offsetZone(fields.offsetSeconds) })}[${fields.zone.id}]`;
}

function toBase64(given: string, run: Run): string {
  run.meter.spendCharacters(given.length * 4);
  return Buffer.from(given).toString('base64');
}

function fromBase64(given: string, run: Run): FeelValue {
  run.meter.spendCharacters(given.length * 4);
  // The string is validated first, because Node's Base64 decoder silently skips invalid characters.
  const digits = given.length % 4 === 0 ? given.replace(/==?$/, '') : given;
  if (digits.length % 4 !== 1 && !/[^A-Za-z0-9+/]/.test(digits))
    return Buffer.from(digits, 'base64').toString();
  return refuse(run, '"value" of from base64() is not Base64');
}

/** Implements `cycle()`, which builds an ISO 8601 repeating interval for a timer. Without a count it repeats for ever. */
function cycleOf(args: readonly (FeelValue | undefined)[], run: Run): FeelValue {
  const [repetitions = null, interval] = args.length === 1 ? [null, ...args] : args;
  if (!(interval instanceof Temporal) || !interval.kind.endsWith('duration'))
    return refuse(run, '"interval" of cycle() must be a duration');
  if (repetitions === null) return `R/${interval.text}`;
  const count = isFeelNumber(repetitions) ? wholeNumber(repetitions) : null;
  return count === null
    ? refuse(run, '"repetitions" of cycle() must be a whole number')
    : `R${count}/${interval.text}`;
}

/** `fromAi` returns its first argument. The others describe the value to an AI connector, which reads them from the model. */
const fromAi = signatureOf(
  value,
  ...['description', 'type', 'schema', 'options'].map((name) => [name, optional(any)] as const),
);

export const addedFunctions: readonly Builtin[] = [
  unary('is defined', value, (given) => given !== null),
  binary('get or else', value, ['default', any], (given, otherwise) => given ?? otherwise),
  ternary('assert', value, ['condition', any], ['cause', optional(text)], asserted),
  unary('trim', string, trimmed),
  unary('is blank', string, isBlank),
  binary('extract', string, ['pattern', text], extracted),
  unary('to base64', ['value', text], toBase64),
  unary('from base64', ['value', text], fromBase64),
  unary('is empty', list, (items) => items.length === 0),
  unary('duplicate values', list, duplicates),
  binary('partition', list, ['size', number], partitioned),
  unary('last day of month', ['date', date], lastDayOfMonth),
  custom(
    'cycle',
    [signatureOf(['interval', any]), signatureOf(['repetitions', any], ['interval', any])],
    cycleOf,
  ),
  unary('from json', ['value', text], fromJson),
  unary('to json', value, toJson),
  custom('fromAi', [fromAi], ([given]) => given ?? null),
];
