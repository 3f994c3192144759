/** Judges the conditions of an exclusive gateway, which is a `choose` in a flow, as a table with the hit policy FIRST. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { compileExpression, isFeel, type CompiledExpression } from '../../feel.ts';
import type { FlowNode, ProcessDefinition, SequenceFlow } from '../../model/model.ts';
import { namesWrittenBy } from '../../model/variables/reads-and-writes.ts';
import { gaveUp, warning, type LintCheck, type ProcessCheck } from '../lint/lint-check.ts';
import { flowsOf } from '../lint/scope-graph.ts';
import { PackageFacts } from '../types/package-facts.ts';
import { VariableTypes } from '../types/variable-types.ts';
import { hiddenAmong } from './check-rules.ts';
import { axesOfRows, rowsOf, type Row } from './condition-rows.ts';
import { coversAll } from './exhaustive-conditions.ts';
import { isTestedEarlier, limitsOf, typeOfGiven } from './given-values.ts';
import { likelyValuesOf, missingValues } from './missing-values.ts';
import { intersection, union } from './spans.ts';
import type { Axis } from './table-space.ts';

interface Case {
  readonly flow: SequenceFlow;
  readonly condition: CompiledExpression;
  readonly rows: readonly Row[];
}

interface Choice {
  readonly gateway: FlowNode;
  readonly cases: readonly Case[];
  readonly otherwise: SequenceFlow | undefined;
}

const MAX_LISTED = 5;

function choicesIn(process: ProcessDefinition): readonly Choice[] {
  return [...process.nodes.values()].flatMap((gateway) => {
    if (gateway.kind !== 'exclusiveGateway') return [];
    const flows = flowsOf(process, gateway.outgoing);
    const otherwise = flows.find(({ id }) => id === gateway.defaultFlowId);
    const others = flows.filter((flow) => flow !== otherwise);
    const cases = others.flatMap((flow) =>
      flow.condition === null ? [] : { flow, condition: flow.condition, rows: rowsOf(flow.condition) },
    );
    return cases.length < others.length ? [] : { gateway, cases, otherwise };
  });
}

export const checkIdleCases: ProcessCheck = (process) => choicesIn(process).flatMap(idleCasesOf);

function idleCasesOf({ gateway, cases }: Choice): readonly Finding[] {
  // A constant switches a case on or off, which is done on purpose.
  const tested = cases.filter(({ condition }) => condition.names.length > 0);
  const owners = tested.flatMap((each) => each.rows.map(() => each));
  const axes = axesOfRows(tested.flatMap(({ rows }) => rows));
  if (axes === null) return [tooManyCases(gateway)];
  const possible = [...owners.keys()].filter((row) =>
    axes.every(({ entries }) => entries[row]?.classes.length),
  );
  const hidden = hiddenAmong(axes, possible);
  if (hidden === null) return [tooManyCases(gateway)];
  const canHold = new Set(possible.map((row) => owners[row]));
  const canWin = new Set(possible.filter((row) => !hidden.has(row)).map((row) => owners[row]));
  return tested.flatMap((each) => {
    const { flow, rows } = each;
    const alwaysHolds =
      rows.length > 1 && isAboutOneOperand(rows) && coversAll(rows, ({ scale }) => [[0, scale.nullClass]]);
    if (alwaysHolds === null) return tooManyCases(flow);
    if (alwaysHolds) {
      const message = `This condition holds for every value of ${rows[0]?.[0]?.name ?? ''}; join its parts with \`and\` in place of \`or\``;
      return warning('SUTRA.LINT.TEST_ALWAYS_PASSES', flow.place, message);
    }
    if (rows.length === 0 || canWin.has(each)) return [];
    const message = canHold.has(each)
      ? 'This case is never taken, because earlier conditions hold whenever its own does; move it before them, or remove it'
      : 'This case is never taken, because no value passes all parts of its condition; correct a part, or join them with `or`';
    return warning('SUTRA.LINT.CASE_NEVER_TAKEN', flow.place, message);
  });
}

function tooManyCases({ place }: FlowNode | SequenceFlow): Finding {
  const message =
    'This choice has too many conditions for lint to compare, so it may miss a case that is never taken';
  return gaveUp(place, message);
}

/** A test of true and false is left out, because `done or not(done)` asks whether there is a value. */
function isAboutOneOperand(rows: readonly Row[]): boolean {
  const [key = 'boolean', other] = new Set(rows.flat().map((cell) => cell.key));
  return other === undefined && !key.startsWith('boolean');
}

export const checkMissingCases: LintCheck = (model) => {
  const typesOf = VariableTypes.ofPackage(PackageFacts.forCheck(model, 'a value that no case takes'));
  return [...model.processes.values()].flatMap((process) =>
    choicesIn(process).flatMap((choice) => missingCasesOf(choice, () => typesOf(process))),
  );
};

function missingCasesOf(choice: Choice, typesOf: () => VariableTypes): readonly Finding[] {
  const { gateway, cases } = choice;
  const rows = cases.flatMap((each) => each.rows);
  const name = rows[0]?.[0]?.name ?? '';
  // A single case is an "if", which need not cover anything.
  if (cases.length < 2 || !isAboutOneOperand(rows) || rows.some((row) => row.length === 0) || !isFeel(name))
    return [];
  const types = typesOf();
  const given = { expression: compileExpression(name), path: [] };
  if (isTestedEarlier(given, gateway, types)) return [];
  const limits = limitsOf([typeOfGiven(given, gateway, types)]);
  // A value that is compared only with whole numbers may be a count.
  const mayBeWhole = limits.name === '' && rows.flat().every(({ test }) => !/\d\.\d/.test(test));
  const [axis] = axesOfRows(rows, mayBeWhole ? { ...limits, name: 'integer' } : limits) ?? [];
  if (axis === undefined || axis.isTooLarge) {
    const message =
      'This choice has too many values for lint to compare, so it may miss one that no case takes';
    return [gaveUp(gateway.place, message)];
  }
  const missing = suspectValuesOf(choice, axis, types.graph.process).map((value) => axis.scale.names[value]);
  if (missing.length === 0) return [];
  const values = missing.slice(0, MAX_LISTED).join(' or ') + (missing.length > MAX_LISTED ? ' and more' : '');
  const isFlow = /\.ya?ml$/i.test(gateway.place.file ?? '');
  const [kind, silencer] = isFlow ? ['step', 'add `else: []`'] : ['gateway', 'name the default flow'];
  const meant = isIdle(choice, types.graph.process) ? `, or ${silencer} if nothing should happen then` : '';
  const message = `No condition of ${kind} ${quoteText(gateway.id)} holds when ${name} is ${values}; add a case or widen one${meant}`;
  return [warning('SUTRA.LINT.VALUE_NOT_COVERED', gateway.place, message)];
}

/** Of the values that no case takes, returns those that seem to be forgotten. */
function suspectValuesOf(choice: Choice, axis: Axis, process: ProcessDefinition): readonly number[] {
  const missing = [...missingValues([axis], [...axis.entries.keys()], () => true)].flatMap(
    (each) => each?.value ?? [],
  );
  const isUnhandled = isIdle(choice, process);
  const mustCover = isUnhandled && setsOneVariable(choice, process);
  if (axis.isListed) {
    const count = likelyValuesOf(axis).reduce((sum, [from, before]) => sum + before - from, 0);
    const isMostlyCovered = 2 * missing.length < count;
    return choice.otherwise === undefined || mustCover || (isUnhandled && isMostlyCovered) ? missing : [];
  }
  // Without a default, `missing-defaults.ts` reports the gateway. A default that has no outer band to take is for the borders.
  if (choice.otherwise === undefined || (!isUnhandled && missing.length === 0)) return [];
  const covered = union(axis.entries.flatMap(({ classes }) => classes));
  // `< 10` and `< 100` may single out small values, but `>= 10 and < 100` is a band among others.
  const top = covered.at(-1)?.[1] ?? 0;
  const endsWithBand = axis.entries.some(
    ({ kind, classes: [span] }) => kind === 'range' && span?.[1] === top && span[0] > (covered[0]?.[0] ?? 0),
  );
  const bands = missing.filter((value) => mustCover || (isUnhandled && endsWithBand && value >= top));
  return [...bordersOf(axis), ...bands].toSorted((one, other) => one - other);
}

/** Returns the narrow gaps between ranges. A wide gap is the normal case between two extremes, and so is zero. */
function bordersOf(axis: Axis): readonly number[] {
  const { entries, scale } = axis;
  if (scale.kind !== 'number' || entries.filter(({ kind }) => kind === 'range').length < 2) return [];
  const covered = union(entries.flatMap(({ classes }) => classes));
  const likely = likelyValuesOf(axis);
  return covered.slice(1).flatMap(([before], index) => {
    const from = covered[index]?.[1] ?? 0;
    const [low, high] = [scale.bounds[from]?.[0] ?? NaN, scale.bounds[before - 1]?.[1] ?? NaN];
    const isNarrow = low !== 0 && (low === high || (Number.isInteger(low) && high - low === 1));
    return isNarrow ? (intersection([[from, before]], likely)[0]?.[0] ?? []) : [];
  });
}

/** Tells whether the default flow has no name and no step of its own. A `choose` without `else` has such a flow. */
function isIdle({ otherwise }: Choice, { nodes }: ProcessDefinition): boolean {
  const target = otherwise?.name === null ? nodes.get(otherwise.targetId) : undefined;
  if (target === undefined) return false;
  const isPlainEnd = target.kind === 'endEvent' && target.name === null && target.results.length === 0;
  return isPlainEnd || target.incoming.length > 1;
}

/** Tells whether each case begins by setting the same variable, which nothing else sets. */
function setsOneVariable({ cases }: Choice, { nodes }: ProcessDefinition): boolean {
  const targets = new Set(cases.flatMap(({ flow }) => nodes.get(flow.targetId) ?? []));
  const [first] = targets;
  return (first === undefined ? [] : namesWrittenBy(first).after).some((name) =>
    [...nodes.values()].every((node) => namesWrittenBy(node).after.includes(name) === targets.has(node)),
  );
}
