/**
 * Conversion functions, `not` and `is`.
 *
 * Source: DMN 1.5, 10.3.4.1 (table 72), 10.3.4.2 (table 73), 10.3.4.6 (table 77).
 */
import { fromText } from '../../data/values/number-text.ts';
import type { Temporal } from '../../data/values/value.ts';
import { sameValues } from '../equality.ts';
import { FeelFunction, type FeelValue, type Run } from '../runtime.ts';
import * as temporals from '../temporal/functions.ts';
import { binary, overloaded, quaternary, signatureOf, ternary, unary, type Builtin } from './define.ts';
import {
  any,
  date,
  dateTime,
  either,
  nullable,
  number,
  optional,
  refuse,
  temporal,
  text,
  truth,
  type Parameter,
} from './parameter.ts';
import { rangeFromText } from './range-text.ts';
import { payForTemporalText } from './temporal-text-cost.ts';
import { writeValue } from './write-value.ts';
import { inZone } from './zone-conversion.ts';

const from: Parameter<string> = ['from', text];
const textOrTemporal: Parameter<string | Temporal> = ['from', either(text, temporal)];

/** The budget units for creating a date, time or duration, which includes formatting it. */
const MAKE_UNITS = 60;

/** Splitting and rejoining a string costs this many times as much as copying its characters. */
const COPY_COST = 4;

const examples: Readonly<Record<string, string>> = {
  date: '2030-01-31',
  time: '17:00:00',
  'date and time': '2030-01-31T17:00:00+01:00',
  duration: 'P1DT2H',
  number: '1234.5',
  range: '[1..5]',
};

function notValid(name: string): string {
  return `the argument is not a valid ${name}, such as "${examples[name] ?? ''}"`;
}

/** Converts the argument of `date()`, `time()` or a similar function. It warns and returns null if that is impossible. */
function converted(
  name: string,
  value: string | Temporal,
  convert: (value: string | Temporal) => Temporal | null,
  run: Run,
): FeelValue {
  if (typeof value === 'string') payForTemporalText(value, run);
  else run.meter.spend(MAKE_UNITS);
  return convert(value) ?? refuse(run, `"from" of ${name}() has no such value`, notValid(name));
}

function resultOrWarning(name: string, result: Temporal | null, run: Run): FeelValue {
  return (
    result ??
    refuse(run, `the arguments of ${name}() have no such value`, `the arguments make no valid ${name}`)
  );
}

function numberFrom(from: string, grouping: string | null, decimal: string | null, run: Run): FeelValue {
  if (grouping !== null && !/^[ ,.]$/.test(grouping)) {
    return refuse(run, '"grouping separator" of number() must be a space, a comma, a period or null');
  }
  if (decimal !== null && !/^[,.]$/.test(decimal)) {
    return refuse(run, '"decimal separator" of number() must be a comma, a period or null');
  }
  if (decimal !== null && decimal === grouping) {
    return refuse(run, 'the separators of number() must not be the same');
  }
  run.meter.spendCharacters(from.length * COPY_COST);
  const ungrouped = grouping === null ? from : from.replaceAll(grouping, '');
  const plain = decimal === null ? ungrouped : ungrouped.replaceAll(decimal, '.');
  return fromText(plain) ?? refuse(run, '"from" of number() spells no number', notValid('number'));
}

const [, standardDateTime] = overloaded('date and time', [
  unary('date and time', textOrTemporal, (value, run) =>
    converted('date and time', value, temporals.dateTimeFrom, run),
  ),
  binary('date and time', ['date', date], ['time', temporal], (day, time, run) => {
    // The time may name a time zone, whose look-up must be charged too.
    payForTemporalText(time.text, run);
    return resultOrWarning('date and time', temporals.dateTimeOf(day, time), run);
  }),
]);

export const conversions: readonly Builtin[] = [
  ternary(
    'number',
    from,
    ['grouping separator', nullable(text)],
    ['decimal separator', nullable(text)],
    numberFrom,
  ),
  unary('string', ['from', any], (value, run) => (value === null ? null : writeValue(value, run))),
  overloaded('date', [
    unary('date', textOrTemporal, (value, run) => converted('date', value, temporals.dateFrom, run)),
    ternary('date', ['year', number], ['month', number], ['day', number], (year, month, day, run) => {
      run.meter.spend(MAKE_UNITS);
      return resultOrWarning('date', temporals.dateOf(year, month, day), run);
    }),
  ]),
  overloaded('time', [
    unary('time', textOrTemporal, (value, run) => converted('time', value, temporals.timeFrom, run)),
    quaternary(
      'time',
      ['hour', number],
      ['minute', number],
      ['second', number],
      ['offset', optional(temporal)],
      (hour, minute, second, offset, run) => {
        run.meter.spend(MAKE_UNITS);
        return resultOrWarning('time', temporals.timeOf(hour, minute, second, offset), run);
      },
    ),
  ]),
  [
    'date and time',
    new FeelFunction(
      [...standardDateTime.signatures, signatureOf(['date', dateTime], ['timezone', text])],
      (args, run) => {
        const [given, second] = args;
        return typeof second === 'string' ? inZone(given, second, run) : standardDateTime.invoke(args, run);
      },
    ),
  ],
  unary('duration', from, (value, run) => {
    payForTemporalText(value, run);
    return (
      temporals.durationFrom(value) ??
      refuse(run, '"from" of duration() spells no duration', notValid('duration'))
    );
  }),
  binary('years and months duration', ['from', date], ['to', date], (start, end, run) => {
    payForTemporalText(start.text, run);
    return resultOrWarning('years and months duration', temporals.yearsMonthsBetween(start, end), run);
  }),
  unary(
    'range',
    from,
    (value, run) =>
      rangeFromText(value, run) ?? refuse(run, '"from" of range() spells no range', notValid('range')),
  ),
  unary('not', ['negand', nullable(truth)], (value) => (value === null ? null : !value)),
  binary('is', ['value1', any], ['value2', any], (left, right, run) => sameValues(left, right, run)),
];
