/** Compares the rules of a decision table, and reports overlaps, rules that never decide, and values without a rule. */
import type { Finding } from '../../../base/engine-error.ts';
import { asAdvice } from '../../advice.ts';
import type { DecisionTable, TableRule } from '../../dmn/model.ts';
import { gaveUp, warning } from '../lint/lint-check.ts';
import { constantsIn, isBlank, readConstantTests } from './constant-tests.ts';
import { missingValues } from './missing-values.ts';
import { RegionSearch, type Region } from './regions.ts';
import { intersection } from './spans.ts';
import { isConstant, type Axis } from './table-space.ts';

interface Space {
  readonly table: DecisionTable;
  readonly axes: readonly Axis[];
  /** The indexes of the rules that can match. */
  readonly rules: readonly number[];
}

export function* checkRules(table: DecisionTable, axes: readonly Axis[]): Generator<Finding> {
  const rules: number[] = [];
  for (const [index, rule] of table.rules.entries()) {
    const closed = axes.find(({ entries }) => entries[index]?.classes.length === 0);
    if (isEmptyRow(table, rule)) {
      const message = `rule ${index + 1} is empty, so it matches every input and gives null; fill it in, or remove it`;
      yield warning('SUTRA.LINT.RULE_EMPTY', rule.place, message);
    } else if (closed !== undefined) {
      const message = `rule ${index + 1} never matches, because no value that ${closed.name} can have passes \`${closed.entries[index]?.text ?? ''}\`; correct the entry, or remove the rule`;
      yield asAdvice(warning('SUTRA.LINT.RULE_NEVER_MATCHES', rule.place, message));
    } else rules.push(index);
  }
  const large = axes.find(({ isTooLarge }) => isTooLarge);
  if (large !== undefined) {
    const message = `${large.name} allows too many separate values for lint to compare, so it may miss an overlap, a gap or a rule that never decides`;
    yield gaveUp(table.place, message);
  }
  const space = { table, axes, rules };
  const { hitPolicy } = table;
  if (hitPolicy === 'UNIQUE' || hitPolicy === 'ANY') yield* overlaps(space);
  if (hitPolicy === 'FIRST') yield* hiddenRules(space);
  if (needsRule(table)) yield* gaps(space);
}

function needsRule({ hitPolicy, outputs }: DecisionTable): boolean {
  const givesOneRule = ['UNIQUE', 'ANY', 'FIRST', 'PRIORITY'].includes(hitPolicy);
  return givesOneRule && outputs.every(({ defaultValue }) => defaultValue === null);
}

/** @param axes have the limits of the values that the table is given; @param isJudged chooses the axes that must be covered */
export function* checkCoverage(
  table: DecisionTable,
  axes: readonly Axis[],
  isJudged: (axis: Axis) => boolean,
): Generator<Finding> {
  // A single rule is a filter, which need not cover anything.
  if (!needsRule(table) || table.rules.length < 2) return;
  const all = [...table.rules.keys()];
  const hasGap = gaps({ table, axes, rules: all }).next().done !== true;
  for (const missing of missingValues(axes, all, isJudged)) {
    if (missing === null) {
      yield tooManyRegions(table);
      return;
    }
    const { axis, value } = missing;
    const isInNoRule = axis.entries.every(
      ({ classes }) => intersection(classes, [[value, value + 1]]).length === 0,
    );
    // A gap between ranges has its own finding, and would be seen again along a listed axis.
    if (hasGap && axis.isListed && !isInNoRule) continue;
    const when = isInNoRule
      ? describe([axis], { rules: all, point: [value] })
      : describe(missing.axes, { rules: all, point: missing.point });
    const message = `no rule matches ${when}, so the table has no result; add a rule or widen one, or rule the value out in the schema`;
    yield warning('SUTRA.LINT.VALUE_NOT_COVERED', table.place, message);
  }
}

function tooManyRegions({ place }: DecisionTable): Finding {
  const message =
    'the rules cut the inputs into too many regions for lint to compare them all, so it may miss an overlap, a gap or a rule that never decides; split the table';
  return gaveUp(place, message);
}

/** A last row of dashes under FIRST says on purpose that all other inputs give null. */
function isEmptyRow({ hitPolicy, rules }: DecisionTable, rule: TableRule): boolean {
  const isMeant = hitPolicy === 'FIRST' && rule === rules.at(-1) && !rule.inputs.includes(null);
  return !isMeant && [...rule.inputs, ...rule.outputs].every((cell) => isBlank(cell?.text));
}

/** Describes a point by the axes that one of the rules tests. */
function describe(axes: readonly Axis[], { rules, point }: Region): string {
  const clauses = axes.flatMap(({ name, scale, entries }, index) => {
    const tested = rules.map((rule) => entries[rule]).find((entry) => entry?.kind !== 'blank');
    if (tested === undefined) return [];
    const value = scale.names[point[index] ?? 0];
    return value === undefined ? `${name} passes \`${tested.text}\`` : `${name} is ${value}`;
  });
  return clauses.length === 0 ? 'every input' : `when ${clauses.join(' and ')}`;
}

function* overlaps({ table, axes, rules: all }: Space): Generator<Finding> {
  const isUnique = table.hitPolicy === 'UNIQUE';
  const outputs = isUnique ? [] : table.rules.map(constantOutputsOf);
  const differ = (one: number, other: number): boolean =>
    outputs[one]?.some((key, index) => key !== null && key !== (outputs[other]?.[index] ?? key)) ?? false;
  const reported = new Set<number>();
  const narrow = ({ rules }: Region): readonly number[] => {
    const open = rules.filter((rule) => !reported.has(rule));
    return open.length > 1 ? open : [];
  };
  const search = new RegionSearch(axes, ({ classes }, { expected }) => intersection(classes, expected));
  for (const { rules, point } of search.regions(axes, all, narrow)) {
    const [first = 0, ...others] = rules;
    for (const other of others.filter((rule) => isUnique || differ(first, rule))) {
      reported.add(other);
      const when = describe(axes, { rules: [first, other], point });
      const policy = isUnique ? 'UNIQUE' : 'ANY, as their outputs differ';
      const message = `rules ${first + 1} and ${other + 1} both match ${when}, which fails under the hit policy ${policy}; narrow one of them, or choose the hit policy FIRST`;
      yield warning('SUTRA.LINT.RULES_OVERLAP', (table.rules[other] ?? table).place, message);
    }
  }
  if (search.hasGivenUp) yield tooManyRegions(table);
}

/** Returns a key for each output that is a constant, and null for any other. */
function constantOutputsOf({ outputs }: TableRule): readonly (string | null)[] {
  return outputs.map((cell) => constantsIn(readConstantTests(cell?.text ?? 'null'))[0]?.key ?? null);
}

function* hiddenRules({ table, axes, rules }: Space): Generator<Finding> {
  const hidden = hiddenAmong(axes, rules);
  if (hidden === null) yield tooManyRegions(table);
  for (const rule of hidden ?? []) {
    const message = `rule ${rule + 1} never decides, because the hit policy is FIRST and earlier rules match all that it matches; move it up, or remove it`;
    const finding = warning('SUTRA.LINT.RULE_NEVER_MATCHES', (table.rules[rule] ?? table).place, message);
    // A rule for all other inputs is a precaution.
    yield table.rules[rule]?.inputs.every((cell) => isBlank(cell?.text)) === true
      ? asAdvice(finding)
      : finding;
  }
}

/** Returns the rules that match only where an earlier one does, or null if the search gives up. */
export function hiddenAmong(axes: readonly Axis[], all: readonly number[]): ReadonlySet<number> | null {
  const lastTested = Array.from({ length: (all.at(-1) ?? 0) + 1 }, (_, rule) =>
    axes.some(({ entries }) => entries[rule]?.kind === 'computed')
      ? axes.length - 1
      : axes.findLastIndex(({ entries }) => isConstant(entries[rule])),
  );
  const hidden = new Set(all);
  const narrow = ({ rules, point }: Region): readonly number[] => {
    // The first rule of a region wins somewhere in it, and none wins behind a rule that matches all of it.
    hidden.delete(rules[0] ?? -1);
    const total = rules.findIndex((rule) => (lastTested[rule] ?? 0) < point.length);
    const open = total === -1 ? rules : rules.slice(0, total + 1);
    return open.slice(0, open.findLastIndex((rule) => hidden.has(rule)) + 1);
  };
  const search = new RegionSearch(axes, ({ classes }) => classes);
  // `narrow` settles each region, so the first step of the search is all of it.
  search.regions(axes, all, narrow).next();
  return search.hasGivenUp ? null : hidden;
}

function* gaps({ table, axes, rules: all }: Space): Generator<Finding> {
  const search = RegionSearch.within(axes, ({ expected }) => expected);
  const reported = new Set<string>();
  for (const axis of axes) {
    const others = axes.filter((other) => other !== axis);
    const isRange = (rule: number): boolean => axis.entries[rule]?.kind === 'range';
    const narrow = ({ rules }: Region): readonly number[] => (rules.filter(isRange).length > 1 ? rules : []);
    for (const region of search.regions(others, all, narrow)) {
      for (const gap of gapsAmong(search.cut(region, axis), axis, isRange)) {
        const key = `${axis.name} ${gap.point.at(-1) ?? ''}`;
        if (reported.has(key)) continue;
        reported.add(key);
        const [below = 0, above = 0] = gap.rules;
        const when = describe([...others, axis], { rules: all, point: gap.point });
        const message = `no rule matches ${when}, in the gap between rules ${below + 1} and ${above + 1}, so the result is null; let the ranges meet, or add a rule`;
        yield warning('SUTRA.LINT.RULES_LEAVE_GAP', (table.rules[above] ?? table).place, message);
      }
    }
    if (search.hasGivenUp) break;
  }
  if (search.hasGivenUp) yield tooManyRegions(table);
}

/** Yields a point of each gap that has ranges on both sides, with the rule below and the rule above it. */
function* gapsAmong(
  parts: readonly Region[],
  { scale, expected }: Axis,
  isRange: (rule: number) => boolean,
): Generator<Region> {
  const areRanges = parts.map(
    ({ rules, point }) => (point.at(-1) ?? 0) < scale.nullClass && rules.some(isRange),
  );
  const last = areRanges.lastIndexOf(true);
  for (let index = areRanges.indexOf(true) + 1; index < last; index += 1) {
    const [below, part, above] = parts.slice(index - 1, index + 2);
    if (below === undefined || above === undefined || part?.rules.length !== 0) continue;
    // One cell that has both sides, such as `< 0, > 100`, leaves out the middle on purpose.
    if (new Set([...below.rules, ...above.rules]).size < below.rules.length + above.rules.length) continue;
    const [missing] = intersection([[part.point.at(-1) ?? 0, above.point.at(-1) ?? 0]], expected);
    if (missing === undefined) continue;
    const value = scale.tooFine.has(missing[0]) ? missing[0] + 1 : missing[0];
    if (value < missing[1])
      yield { rules: [below.rules[0] ?? 0, above.rules[0] ?? 0], point: part.point.with(-1, value) };
  }
}
