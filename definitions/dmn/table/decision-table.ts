/**
 * Compiles and evaluates decision tables.
 *
 * - Inputs are evaluated once, outputs only of rules that match. An input that is not of its type is null, and one that
 *   is not allowed leaves the table without a result; both are errors.
 * - One output is the value itself, several are a context.
 *
 * Source: DMN 1.5, 8.2 (decision tables), 8.3 (their metamodel), 10.3.2.11 (their semantics).
 */
import type { Place } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { isFeelNumber } from '../../data/values/number.ts';
import { guarded, nowhere, type Frame } from '../../feel/compile/evaluation.ts';
import { NameScope } from '../../feel/compile/scope.ts';
import type { FeelValue } from '../../feel/runtime.ts';
import { seenByFeel } from '../camunda/camunda7-types.ts';
import type { BoxedScope, Compiled } from '../compile/scope.ts';
import { compileTestText, compileText, type CompiledTests } from '../compile/text.ts';
import { fail, noteStep, textAt } from '../decision-run.ts';
import { placeKey } from '../model-parts.ts';
import type { DecisionTable, DmnDialect, TableInput } from '../model.ts';
import { namesOnly } from '../types/inferred-type.ts';
import { anyItem, listItem, type ItemType } from '../types/item-types.ts';
import { allowingNull, compileCell, type Cell } from './cells.ts';
import { ofColumnType } from './column-types.ts';
import { policyOf, type Hit, type Policy } from './hit-policies.ts';
import { createMatcher, type Matcher } from './matching.ts';
import { compileOutputs, type Outputs } from './outputs.ts';

/** A table adds this much to the stack height of its content. */
const OWN_HEIGHT = 6;
/** A table costs this many units, in addition to its inputs and the rules that are tested. */
const OWN_UNITS = 10;

const NO_MATCH =
  'no rule matches, and the table has no default; add a rule for this case, which may give null';

interface Input {
  readonly compiled: Compiled;
  readonly isAllowed: (value: FeelValue, frame: Frame) => boolean;
  readonly height: number;
  /** The cells of the column are compiled in this scope. */
  readonly cellScope: BoxedScope;
  /** The scope that holds the input's value if the column's cells can refer to it by name, and otherwise null. */
  readonly variable: NameScope | null;
}

interface Table {
  readonly dialect: DmnDialect;
  readonly place: Place;
  readonly key: string;
  readonly inputs: readonly Input[];
  readonly match: Matcher;
  readonly outputs: Outputs;
  readonly policy: Policy;
}

export function compileDecisionTable(node: DecisionTable, scope: BoxedScope): Compiled {
  const { place } = node;
  const policy = policyOf(node.hitPolicy, node.aggregation);
  const inputs = node.inputs.map((input) => compileInput(input, scope));
  const rules = node.rules.map((rule) =>
    rule.inputs.map((entry, index) =>
      compileCell(entry, inputs[index]?.compiled.type ?? anyItem, inputs[index]?.cellScope ?? scope),
    ),
  );
  // A column with a test for null is guarded, as an expression with such a test is.
  const takesNull = inputs.map((_, at) => rules.some((cells) => cells[at]?.isOfNull === true));
  const outputs = compileOutputs(node, policy.usesPriorities, scope);
  checkAggregation(node, scope);
  const table: Table = {
    dialect: scope.compilation.dialect,
    place,
    key: placeKey(place),
    inputs: inputs.map((input, at) => (takesNull[at] === true ? withGuard(input) : input)),
    match: createMatcher(
      rules.map((cells) => cells.map((cell, at) => (takesNull[at] === true ? allowingNull(cell) : cell))),
    ),
    outputs,
    policy,
  };
  return {
    code: (frame) => {
      frame.run.meter.spend(OWN_UNITS);
      return decide(table, frame);
    },
    type: typeOf(node, policy, outputs.type),
    height: OWN_HEIGHT + heightOf(inputs, rules, outputs),
  };
}

function withGuard(input: Input): Input {
  return { ...input, compiled: { ...input.compiled, code: guarded(input.compiled.code) } };
}

function heightOf(inputs: readonly Input[], rules: readonly (readonly Cell[])[], outputs: Outputs): number {
  let most = outputs.height;
  for (const { height } of inputs) most = Math.max(most, height);
  for (const cells of rules) for (const { height } of cells) most = Math.max(most, height);
  return most;
}

function typeOf({ aggregation }: DecisionTable, policy: Policy, output: ItemType): ItemType {
  if (aggregation !== null) return namesOnly(output);
  return policy.givesList ? listItem(output) : output;
}

function checkAggregation({ aggregation, outputs, place }: DecisionTable, scope: BoxedScope): void {
  if (aggregation === null || aggregation === 'COUNT' || outputs.length === 1) return;
  const message = `the table has ${outputs.length} outputs, and ${aggregation} is of one; take the others out, or collect a list`;
  scope.error('SUTRA.DMN.AGGREGATION_INVALID', place, message);
}

function compileInput(input: TableInput, scope: BoxedScope): Input {
  const { source, place, allowedValues } = input;
  const subject = `the input ${quoteText(source.text)}`;
  const compiled = ofColumnType(compileText(source, scope), input.type, subject, place, scope);
  const name = input.variable;
  const variable = name === undefined ? null : new NameScope(scope.scope, name);
  const allowed = allowedValues === null ? null : compileTestText(allowedValues, compiled.type, scope);
  return {
    compiled,
    variable,
    cellScope: variable === null ? scope : scope.declaring(variable, new Map([[name ?? '', anyItem]])),
    isAllowed:
      allowed === null ? () => true : (value, frame) => passes(allowed, value, subject, place, frame),
    height: Math.max(compiled.height, allowed?.height ?? 0),
  };
}

/** Checks a value against the column's allowed values. Null is always allowed. */
function passes(
  { test, units }: CompiledTests,
  value: FeelValue,
  subject: string,
  place: Place,
  frame: Frame,
): boolean {
  frame.run.meter.spend(units);
  if (value === null || test(frame, value) === true) return true;
  fail(frame, 'SUTRA.DMN.VALUE_NOT_ALLOWED', place, `${subject} has a value that is not among those allowed`);
  return false;
}

function decide(table: Table, frame: Frame): FeelValue {
  const { key, policy, outputs, match } = table;
  const { inputs, areAllowed } = readInputs(table, frame);
  if (!areAllowed) return noteStep(frame.run, { key, inputs, hits: [], value: null });
  const hits = match(inputs, frame, policy.limit).map((number): Hit => outputs.of(number, frame));
  return noteStep(frame.run, { key, inputs, hits, value: valueOf(table, hits, frame) });
}

function valueOf({ dialect, policy, outputs, place }: Table, hits: readonly Hit[], frame: Frame): FeelValue {
  if (hits.length === 0) {
    const value = outputs.otherwise?.(frame);
    if (value === undefined && !policy.collects)
      frame.run.noteFailure(nowhere, NO_MATCH, null, textAt(place));
    // If no rule matches, Camunda 8 gives the default or null, and never an empty list or a count of 0.
    if (dialect === 'camunda8') return value ?? null;
    if (value !== undefined) return policy.givesList ? [value] : value;
  }
  const isAggregated = policy.collects && !policy.givesList;
  if (dialect === 'camunda8' && isAggregated) {
    const value = policy.choose(hits, place, frame);
    // Camunda 8 fails here. So does a task with the rule `checksResultTypes`, which takes this warning for an error.
    if (!isFeelNumber(value))
      fail(
        frame,
        'SUTRA.DMN.TYPE_MISMATCH',
        place,
        'an output that the table aggregates is no number',
        'warning',
      );
    return value;
  }
  // Camunda 7 collects nothing from a blank cell.
  const isCollected = dialect === 'camunda7' && policy.collects;
  return policy.choose(isCollected ? hits.filter(({ value }) => value !== null) : hits, place, frame);
}

function readInputs(
  { dialect, inputs }: Table,
  frame: Frame,
): { readonly inputs: readonly FeelValue[]; readonly areAllowed: boolean } {
  const values: FeelValue[] = [];
  let areAllowed = true;
  for (const { compiled, isAllowed, variable } of inputs) {
    const value = dialect === 'camunda7' ? seenByFeel(compiled.code(frame)) : compiled.code(frame);
    const slot = variable?.slot ?? null;
    if (slot !== null) frame.slots[slot] = value;
    values.push(value);
    areAllowed = isAllowed(value, frame) && areAllowed;
  }
  return { inputs: values, areAllowed };
}
