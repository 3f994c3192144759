/**
 * Describes each rule of a decision table by the classes of values (`value-scale.ts`) that it matches on each axis.
 *
 * An axis is an input. Columns with the same expression are one axis.
 * A cell is computed if it depends on more than constants, or if its input depends on that of another column. A rule with such
 * cells gets a class beyond the scale, which only blank cells and rules with the same computed cells share. So nothing is
 * claimed that depends on their results.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { DecisionTable, TableInput } from '../../dmn/model.ts';
import { constantsIn, hasRange, isBlank, readConstantTests, type ConstantTests } from './constant-tests.ts';
import type { DeclaredType } from './declared-types.ts';
import { complement, intersection, type Spans } from './spans.ts';
import { ValueScale } from './value-scale.ts';

export interface Axis {
  readonly name: string;
  readonly scale: ValueScale;
  /** The values that the model allows. Null is among them only if a cell names it. */
  readonly expected: Spans;
  /** The values are true and false, or those of an enumeration. */
  readonly isListed: boolean;
  /** The column allows too many separate values, so all its entries count as computed. */
  readonly isTooLarge: boolean;
  /** There is one entry for each rule. */
  readonly entries: readonly Entry[];
}

export interface Entry {
  readonly kind: 'blank' | 'computed' | 'values' | 'range';
  readonly text: string;
  readonly classes: Spans;
}

export const EVERYTHING: Spans = [[0, Infinity]];

/** A list of allowed values is applied to every cell, so a more ragged one makes its column computed. */
const MAX_ALLOWED_SPANS = 100;

interface Columns {
  readonly name: string;
  readonly type: DeclaredType;
  /** Each rule has the tests of its cells in these columns. */
  readonly cells: readonly (readonly string[])[];
}

export function axesOf(
  { inputs, rules }: DecisionTable,
  typeOf: (input: TableInput) => DeclaredType,
): readonly Axis[] {
  const byName = new Map<string, { readonly indexes: number[]; readonly type: DeclaredType }>();
  for (const [index, input] of inputs.entries()) {
    const name = input.source.text.trim();
    getOrAdd(byName, name, () => ({ indexes: [], type: typeOf(input) })).indexes.push(index);
  }
  const dependent = dependentInputs([...byName.keys()]);
  const axes = [...byName].map(([name, { indexes, type }]) => {
    const cells = rules.map((rule) =>
      indexes.map((index) => rule.inputs[index]?.text.trim() ?? '').filter((text) => !isBlank(text)),
    );
    return axisOf({ name, type, cells }, dependent.has(name));
  });
  const numbers = new Map<string, number>();
  const ownClasses = rules.map((_, rule) => {
    const texts = axes.map(({ entries }) => (entries[rule]?.kind === 'computed' ? entries[rule].text : null));
    return texts.every((text) => text === null)
      ? null
      : getOrAdd(numbers, JSON.stringify(texts), () => numbers.size);
  });
  return axes.map((axis) => ({
    ...axis,
    entries: axis.entries.map((entry, rule): Entry => {
      const own = ownClasses[rule] ?? null;
      if (own === null || isConstant(entry)) return entry;
      const from = axis.scale.names.length + own;
      return { ...entry, classes: [[from, from + 1]] };
    }),
  }));
}

export function isConstant(entry: Entry | undefined): boolean {
  return entry?.kind === 'values' || entry?.kind === 'range';
}

/** Returns the inputs that are constant, or that compute something from a path which another input has too. */
function dependentInputs(texts: readonly string[]): ReadonlySet<string> {
  const users = new Map<string, Set<string>>();
  for (const text of texts)
    for (const [path] of text.matchAll(/\p{L}[\p{L}\p{M}\d_.]*\(?/gu))
      if (!path.endsWith('(')) getOrAdd(users, path, () => new Set()).add(text);
  const isComputed = (text: string): boolean => /[^\p{L}\p{M}\d_. ]| (?:and|or) /u.test(text);
  const groups = [...users.values()].map((group) => [...group]);
  return new Set([
    ...groups.filter((group) => group.length > 1 && group.some(isComputed)).flat(),
    ...texts.filter((text) => readConstantTests(text) !== null),
  ]);
}

export function axisOf({ name, type, cells }: Columns, isDependent = false): Axis {
  const limits = type.allowed.filter((text) => !isBlank(text));
  const tests = new Map(
    [...new Set([...limits, ...cells.flat()])].map((text) => [text, readConstantTests(text)]),
  );
  const constants = [...tests.values()].flatMap(constantsIn);
  const kind = constants.find((each) => each.kind !== 'null')?.kind;
  const scale = new ValueScale(
    constants.filter((each) => each.kind === kind),
    /^(?:integer|long)$/.test(type.name),
  );
  const isComparable = (each: ConstantTests | null | undefined): each is ConstantTests =>
    !!each && constantsIn(each).every((constant) => constant.kind === kind || constant.kind === 'null');
  const classesOf = (texts: readonly string[]): Spans | null => {
    const all = texts.map((text) => tests.get(text));
    return all.every(isComparable)
      ? all.map((each) => scale.classesOf(each)).reduce(intersection, EVERYTHING)
      : null;
  };
  const listed = classesOf(limits);
  const isTooLarge = listed !== null && listed.length > MAX_ALLOWED_SPANS;
  const isKnown = !isDependent && listed !== null && !isTooLarge;
  // The engine lets null pass whatever is allowed.
  const allowed = isKnown ? complement(complement(listed, scale.nullClass)) : EVERYTHING;
  const entries = cells.map((texts): Entry => {
    const text = texts.join(' and ');
    const classes = isKnown && texts.length > 0 ? classesOf(texts) : null;
    if (classes === null) return { kind: texts.length === 0 ? 'blank' : 'computed', text, classes: allowed };
    const isRange = texts.some((each) => hasRange(tests.get(each) ?? null));
    return { kind: isRange ? 'range' : 'values', text, classes: intersection(classes, allowed) };
  });
  const notNull = complement([[scale.nullClass, scale.nullClass + 1]]);
  const namesNull = constants.some((each) => each.kind === 'null');
  const isListed =
    kind === 'boolean' ||
    limits.some((text) => tests.get(text)?.isNegated === false && !hasRange(tests.get(text) ?? null));
  const expected = namesNull ? allowed : intersection(allowed, notNull);
  return { name, scale, expected, isListed, isTooLarge, entries };
}
