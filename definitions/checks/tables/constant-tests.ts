/** Reads the cells of a decision table that only compare their input with constants. */
import { Decimal128, isFeelNumber, toDecimal } from '../../data/values/number.ts';
import { Temporal } from '../../data/values/value.ts';
import { argumentValues, type Expression, type UnaryTests } from '../../feel/ast.ts';
import { ParseError } from '../../feel/check-text.ts';
import { constantOf } from '../../feel/compile/constants.ts';
import { parseUnaryTests } from '../../feel/parse-expression.ts';
import { pointOf } from '../../feel/temporal/date-time.ts';
import { fieldsOf } from '../../feel/temporal/fields.ts';
import { temporalFromText } from '../../feel/temporal/functions.ts';
import { NANOS_PER_DAY, NANOS_PER_SECOND } from '../../feel/temporal/shapes.ts';

type Decimal = ReturnType<typeof toDecimal>;

export interface Constant {
  /** Only constants of one kind can be compared. */
  readonly kind: string;
  /** Equal constants of one kind have the same key. */
  readonly key: string;
  /** The number itself, or the days, months or seconds of a temporal value. Other kinds have no position. */
  readonly position: Decimal | null;
  readonly text: string;
}

/** A single value is a range whose ends are the same object. An open end is null. */
export interface ConstantRange {
  readonly start: Constant | null;
  readonly end: Constant | null;
  readonly isStartIncluded: boolean;
  readonly isEndIncluded: boolean;
}

export interface ConstantTests {
  readonly isNegated: boolean;
  readonly ranges: readonly ConstantRange[];
}

export function isBlank(text = ''): boolean {
  return /^\s*-?\s*$/.test(text);
}

/** Returns null if the tests depend on more than constants. */
export function readConstantTests(text: string): ConstantTests | null {
  const tree = parse(text);
  if (tree?.kind !== 'tests') return null;
  const [first] = tree.tests;
  const isUnequal = tree.tests.length === 1 && first?.kind === 'equality-test' && first.operator === '!=';
  const ranges = (isUnequal ? [first.operand] : tree.tests).map((node) => rangeOf(node, text));
  return ranges.every((range) => range !== null) ? { isNegated: tree.isNegated !== isUnequal, ranges } : null;
}

export function constantsIn(tests: ConstantTests | null): readonly Constant[] {
  return (tests?.ranges ?? []).flatMap(({ start, end }) => [start, end]).filter((end) => end !== null);
}

export function hasRange(tests: ConstantTests | null): boolean {
  return tests?.ranges.some(({ start, end }) => start !== end) ?? false;
}

function parse(text: string): UnaryTests | null {
  try {
    return parseUnaryTests(text);
  } catch (error) {
    // Some names can be parsed only with the list of the model's names, and a name is no constant.
    if (error instanceof ParseError) return null;
    throw error;
  }
}

function rangeOf(node: Expression, text: string): ConstantRange | null {
  if (node.kind !== 'range') {
    const value = constantAt(
      node.kind === 'equality-test' && node.operator === '=' ? node.operand : node,
      text,
    );
    return value && { start: value, end: value, isStartIncluded: true, isEndIncluded: true };
  }
  const start = node.start && constantAt(node.start, text);
  const end = node.end && constantAt(node.end, text);
  if ((node.start && !start?.position) || (node.end && !end?.position)) return null;
  return { start, end, isStartIncluded: node.isStartIncluded, isEndIncluded: node.isEndIncluded };
}

function constantAt(node: Expression, source: string): Constant | null {
  const text = source.slice(node.from, node.to);
  const value = temporalOfCall(node) ?? constantOf(node);
  if (value === null) return { kind: 'null', key: '', position: null, text };
  if (typeof value === 'string' || typeof value === 'boolean')
    return { kind: typeof value, key: String(value), position: null, text };
  const ordered = isFeelNumber(value)
    ? { kind: 'number', position: toDecimal(value) }
    : value instanceof Temporal && positionOf(value);
  return ordered ? { key: ordered.position.toString(), text, ...ordered } : null;
}

const FUNCTION_OF_KIND = {
  date: 'date',
  time: 'time',
  'date-time': 'date and time',
  'days-time-duration': 'duration',
  'years-months-duration': 'duration',
} as const;

/** Reads a call such as `date("2026-01-31")`, which is how modelers write a temporal value. */
function temporalOfCall(node: Expression): Temporal | null {
  if (node.kind !== 'invocation' || node.callee.kind !== 'name') return null;
  const [argument, second] = argumentValues(node.arguments);
  const value = argument?.kind === 'string' && second === undefined ? temporalFromText(argument.value) : null;
  return value !== null && FUNCTION_OF_KIND[value.kind] === node.callee.name ? value : null;
}

/** A time in a zone has no position, because its offset may depend on the day. */
function positionOf(value: Temporal): { readonly kind: string; readonly position: Decimal } | null {
  const fields = fieldsOf(value);
  const { kind } = fields;
  const seconds = (nanos: bigint | number): Decimal => new Decimal128(String(nanos)).div(NANOS_PER_SECOND);
  if (kind === 'date') return { kind, position: toDecimal(fields.day) };
  if (kind === 'years-months-duration') return { kind, position: toDecimal(fields.months) };
  if (kind === 'time' && fields.zone !== null) return null;
  if (kind !== 'date-time') return { kind, position: seconds(fields.nanos) };
  const { day, nanos } = pointOf(fields);
  const position = seconds(BigInt(day) * BigInt(NANOS_PER_DAY) + BigInt(nanos));
  return { kind: fields.zone === null ? kind : 'zoned date-time', position };
}
