/**
 * Functions of the standard that take other arguments in Camunda's FEEL, or give a value where the standard gives null.
 * Each handles Camunda's cases and leaves the rest to the standard function.
 *
 * Source: Camunda 8 manual, FEEL, built-in functions; for positions outside of a list or string, the source of feel-scala.
 */
import type { FeelNumber } from '../../data/values/number.ts';
import { codePointCount } from '../builtins/code-points.ts';
import { payForProperties } from '../builtins/cost.ts';
import {
  binary,
  custom,
  quaternary,
  signatureOf,
  ternary,
  unary,
  variadicSignatureOf,
  type Builtin,
} from '../builtins/define.ts';
import { builtins } from '../builtins/index.ts';
import {
  any,
  context,
  date,
  list,
  number,
  omittable,
  optional,
  refuse,
  text,
  wholeNumber,
  type Parameter,
} from '../builtins/parameter.ts';
import { writeValue } from '../builtins/write-value.ts';
import { FeelFunction, type FeelValue, type Invoke, type Run, type Signature } from '../runtime.ts';
import { isFeelContext, isList, propertyOf } from '../value-kind.ts';

type Arguments = readonly (FeelValue | undefined)[];
type List = readonly FeelValue[];

const items: Parameter<List> = ['list', list];
const n: Parameter<FeelNumber> = ['n', number];
const position: Parameter<FeelNumber> = ['position', number];

function standard(name: string): FeelFunction {
  const fn = builtins.get(name);
  if (fn === undefined) throw new TypeError(`FEEL has no function ${name}`);
  return fn;
}

/** The standard function with more signatures and, if given, another body. */
function extended(name: string, more: readonly Signature[], invoke: Invoke = standard(name).invoke): Builtin {
  return [name, new FeelFunction([...standard(name).signatures, ...more], invoke)];
}

function numberOf(from: string, grouping: string | null, decimal: string | null, run: Run): FeelValue {
  return standard('number').invoke([from, grouping, decimal], run);
}

function timeOf([first, ...rest]: Arguments, run: Run): FeelValue {
  return standard('time').invoke([typeof first === 'string' ? first.replace(/^T/, '') : first, ...rest], run);
}

/** A Camunda file may pass a plain date with a zone. The result is null, but lint does not refuse the file. */
function lenientDateTime(): Builtin {
  const { signatures, invoke } = standard('date and time');
  const withoutZone = signatures.filter(({ names }) => !names.includes('timezone'));
  const withZone = signatureOf(['date', date], ['timezone', text]);
  return ['date and time', new FeelFunction([...withoutZone, withZone], invoke)];
}

function substring(args: Arguments, run: Run): FeelValue {
  const [whole, start, length] = args;
  if (typeof whole === 'string' && typeof start === 'number') {
    run.meter.spendCharacters(whole.length);
    const count = codePointCount(whole);
    if (start === 0 || start === count + 1 || (length === 0 && Math.abs(start) <= count)) return '';
  }
  return standard('substring').invoke(args, run);
}

function joined(
  all: List,
  delimiter: string | null,
  prefix: string | null,
  suffix: string | null,
  run: Run,
): FeelValue {
  const middle = standard('string join').invoke([all, delimiter], run);
  if (typeof middle !== 'string') return null;
  run.meter.spendCharacters((prefix?.length ?? 0) + (suffix?.length ?? 0));
  return `${prefix ?? ''}${middle}${suffix ?? ''}`;
}

/** Converts a FEEL position (from 1, or negative from the end) to an index, which may be outside the list. */
function indexIn({ length }: List, place: FeelNumber): number {
  const whole = wholeNumber(place) ?? Infinity;
  return whole > 0 ? whole - 1 : length + whole;
}

function sublist(all: List, start: FeelNumber, length: FeelNumber | null, run: Run): FeelValue {
  const from = indexIn(all, start);
  const to = length === null ? Infinity : from + (wholeNumber(length) ?? Infinity);
  const part = all.slice(Math.max(from, 0), Math.max(to, 0));
  run.meter.makeElements(part.length);
  return part;
}

function inserted(all: List, place: FeelNumber, item: FeelValue, run: Run): FeelValue {
  run.meter.makeElements(all.length + 1);
  return all.toSpliced(Math.max(indexIn(all, place), 0), 0, item);
}

function removed(all: List, place: FeelNumber, run: Run): FeelValue {
  run.meter.makeElements(all.length);
  const index = indexIn(all, place);
  return index < 0 ? all : all.toSpliced(index, 1);
}

/** If entries have the same key, the last one counts. */
function contextOf(entries: List, run: Run): FeelValue {
  const parts = entries.map((entry) => standard('context').invoke([[entry]], run));
  return parts.includes(null) ? null : standard('context merge').invoke([[parts]], run);
}

/** Implements Camunda's `context put`, which creates the contexts that are missing along the path. */
function contextPut(args: Arguments, run: Run, byNames?: Signature): FeelValue {
  const [start, keys, value] = args;
  const { invoke } = standard('context put');
  if (keys === undefined || !isList(keys) || value === undefined) return invoke(args, run, byNames);
  let inner: FeelValue = start ?? null;
  let depth = 0;
  for (const key of keys) {
    if (typeof key !== 'string' || !isFeelContext(inner)) break;
    inner = propertyOf(inner, key) ?? null;
    depth += 1;
  }
  const missing = keys.slice(depth).filter((key) => typeof key === 'string');
  if (depth + missing.length < keys.length) return invoke(args, run, byNames);
  for (const _key of missing) payForProperties(run.meter, 1);
  const nested = missing.reduceRight((inside, key): FeelValue => ({ [key]: inside }), value);
  return invoke([start, keys.slice(0, depth), nested], run, byNames);
}

/** Maps Java's names of rounding modes to the FEEL functions that round that way. */
const roundings: ReadonlyMap<string, string> = new Map([
  ['UP', 'round up'],
  ['DOWN', 'round down'],
  ['CEILING', 'ceiling'],
  ['FLOOR', 'floor'],
  ['HALF_UP', 'round half up'],
  ['HALF_DOWN', 'round half down'],
  ['HALF_EVEN', 'decimal'],
]);

function decimal(given: FeelNumber, scale: FeelNumber, mode: string | null, run: Run): FeelValue {
  run.meter.spendCharacters(mode?.length ?? 0);
  const name = roundings.get(mode?.toUpperCase() ?? 'HALF_EVEN');
  if (name !== undefined) return standard(name).invoke([given, scale], run);
  return refuse(run, `"mode" of decimal() must be one of ${[...roundings.keys()].join(', ')}`);
}

function withOptionalScale(name: string): Builtin {
  return binary(name, n, ['scale', omittable(number)], (given, scale, run) =>
    standard(name).invoke([given, scale ?? 0], run),
  );
}

export const changedFunctions: readonly Builtin[] = [
  ternary(
    'number',
    ['from', text],
    ['grouping separator', optional(text)],
    ['decimal separator', optional(text)],
    numberOf,
  ),
  unary('string', ['from', any], (given, run) => (given === null ? null : writeValue(given, run, true))),
  extended('time', [], timeOf),
  lenientDateTime(),
  extended('substring', [], substring),
  quaternary(
    'string join',
    items,
    ['delimiter', optional(text)],
    ['prefix', optional(text)],
    ['suffix', optional(text)],
    joined,
  ),
  ternary('sublist', items, ['start position', number], ['length', optional(number)], sublist),
  ternary('insert before', items, position, ['newItem', any], inserted),
  binary('remove', items, position, removed),
  extended('append', [variadicSignatureOf(1, items, ['items', any])]),
  extended('concatenate', [variadicSignatureOf(1, ['lists', list])]),
  unary('context', ['entries', list], contextOf),
  extended('context put', [], contextPut),
  extended('get value', [signatureOf(['context', context], ['key', text])]),
  extended('get entries', [signatureOf(['context', context])]),
  extended('abs', [signatureOf(['number', number])]),
  ternary('decimal', n, ['scale', number], ['mode', optional(text)], decimal),
  ...['round up', 'round down', 'round half up', 'round half down'].map(withOptionalScale),
  // These are older names of functions, which Camunda still accepts.
  ['and', standard('all')],
  ['or', standard('any')],
  ['put all', standard('context merge')],
  custom('put', standard('context put').signatures, contextPut),
];
