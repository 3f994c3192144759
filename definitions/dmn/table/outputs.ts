/**
 * Compiles the output entries of a decision table's rules, and its default outputs.
 *
 * - An output that is not of its type, or none of the values listed for it, is null, and that is an error.
 */
import type { Place } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { Code, Frame } from '../../feel/compile/evaluation.ts';
import { buildContext, type EntryCode } from '../../feel/compile/literals.ts';
import type { Test } from '../../feel/compile/tests.ts';
import type { FeelValue } from '../../feel/runtime.ts';
import { isFeelContext, propertyOf } from '../../feel/value-kind.ts';
import { nothing } from '../compile/context.ts';
import type { BoxedScope, Compiled } from '../compile/scope.ts';
import { compileEachTest, compileTestText, compileText, type CompiledTests } from '../compile/text.ts';
import { fail } from '../decision-run.ts';
import type { DecisionTable, SourceText, TableOutput } from '../model.ts';
import { anyItem, contextItem, type ItemType } from '../types/item-types.ts';
import { ofColumnType } from './column-types.ts';
import type { Hit } from './hit-policies.ts';

/** The budget units for a rule's result context, and again for each of its entries. */
const ENTRY_UNITS = 3;

export interface Outputs {
  /** This is the type of one rule's result. */
  readonly type: ItemType;
  readonly height: number;
  /** Evaluates the outputs of a rule. Rules are numbered from 0. */
  readonly of: (rule: number, frame: Frame) => Hit;
  /** Computes the default result for when no rule matches. It is null if the table has no default. */
  readonly otherwise: Code | null;
}

interface Column {
  readonly output: TableOutput;
  readonly type: ItemType;
  readonly subject: string;
  /** If this is null, the column allows any value. */
  readonly allowed: CompiledTests | null;
  /** These tests match the column's values in order of falling priority. Without any, all values rank the same. */
  readonly ranks: readonly Test[];
}

export function compileOutputs(node: DecisionTable, usesPriorities: boolean, scope: BoxedScope): Outputs {
  const columns = node.outputs.map((output) => compileColumn(output, usesPriorities, scope));
  const { dialect } = scope.compilation;
  if (dialect === 'standard' && usesPriorities && columns.every(({ ranks }) => ranks.length === 0)) {
    const message = `the hit policy ${node.hitPolicy} takes the order of output values, and no output lists any`;
    scope.error('SUTRA.DMN.PRIORITIES_MISSING', node.place, message);
  }
  const rules = node.rules.map(({ outputs }) =>
    columns.map((column, index) => compileOutput(outputs[index] ?? null, column, scope)),
  );
  const values = rules.map((outputs) => combineOutputs(columns, outputs, dialect === 'camunda7'));
  const defaults = columns.map((column) => compileOutput(column.output.defaultValue, column, scope));
  const hasDefault = node.outputs.some(({ defaultValue }) => defaultValue !== null);
  const [only] = columns;
  return {
    type:
      only !== undefined && columns.length === 1
        ? only.type
        : dialect === 'camunda7'
          ? anyItem
          : contextItem(new Map(columns.map(({ output, type }) => [output.name ?? '', type]))),
    height: heightOf([...rules.flat(), ...defaults]),
    of: (rule, frame) => {
      const value = values[rule]?.(frame) ?? null;
      return { ruleNumber: rule + 1, value, priorities: prioritiesOf(value, columns, frame) };
    },
    otherwise: hasDefault ? combineOutputs(columns, defaults, false) : null,
  };
}

function heightOf(outputs: readonly Compiled[]): number {
  return outputs.reduce((most, { height }) => Math.max(most, height), 0) + 2;
}

function compileColumn(output: TableOutput, usesPriorities: boolean, scope: BoxedScope): Column {
  const { allowedValues, name } = output;
  // Camunda does not enforce a column's output values. It uses them only as suggestions in the Modeler and to rank priorities.
  const isStandard = scope.compilation.dialect === 'standard';
  const type = isStandard ? scope.typeOf(output.type) : anyItem;
  const subject = name === null ? 'the output' : `the output ${quoteText(name)}`;
  const isRead = allowedValues !== null && (isStandard || usesPriorities);
  const allowed = isRead ? compileTestText(allowedValues, type, scope) : null;
  const isRanked = usesPriorities && allowed !== null && allowedValues !== null;
  return {
    output,
    type,
    subject,
    allowed: isStandard ? allowed : null,
    ranks: isRanked ? compileEachTest(allowed, allowedValues, scope) : [],
  };
}

function compileOutput(
  source: SourceText | null,
  { output, subject, allowed }: Column,
  scope: BoxedScope,
): Compiled {
  if (source === null) return nothing;
  const place = source.placeAt(0);
  const compiled = ofColumnType(compileText(source, scope), output.type, subject, place, scope);
  return allowed === null ? compiled : checked(compiled, allowed, subject, place);
}

/** Checks a value against the column's allowed values. Null is always allowed. */
function checked(compiled: Compiled, allowed: CompiledTests, subject: string, place: Place): Compiled {
  const { code, type } = compiled;
  const { test, units } = allowed;
  return {
    code: (frame) => {
      const value = code(frame);
      frame.run.meter.spend(units);
      if (value === null || test(frame, value) === true) return value;
      const message = `${subject} is none of the output values of the table`;
      return fail(frame, 'SUTRA.DMN.VALUE_NOT_ALLOWED', place, message);
    },
    type,
    height: 1 + Math.max(compiled.height, allowed.height),
  };
}

/** Combines a rule's outputs: one stays a bare value, and several form a context. With `omitsBlank`, a blank cell has no entry. */
function combineOutputs(columns: readonly Column[], outputs: readonly Compiled[], omitsBlank: boolean): Code {
  const [only, ...others] = outputs;
  if (only !== undefined && others.length === 0) return only.code;
  const entries = outputs
    .map(({ code }, index): EntryCode => ({
      key: columns[index]?.output.name ?? '',
      value: code,
      slot: null,
    }))
    .filter((_, index) => !omitsBlank || outputs[index] !== nothing);
  const units = (entries.length + 1) * ENTRY_UNITS;
  return (frame) => {
    frame.run.meter.spend(units);
    return buildContext(entries, frame);
  };
}

function prioritiesOf(value: FeelValue, columns: readonly Column[], frame: Frame): readonly number[] {
  if (columns.every(({ ranks }) => ranks.length === 0)) return [];
  return columns.map(({ ranks, output }) => {
    const own = columns.length === 1 || !isFeelContext(value) ? value : propertyOf(value, output.name ?? '');
    return rankOf(own ?? null, ranks, frame);
  });
}

function rankOf(value: FeelValue, ranks: readonly Test[], frame: Frame): number {
  frame.run.meter.spend(ranks.length);
  const rank = ranks.findIndex((test) => test(frame, value) === true);
  return rank < 0 ? ranks.length : rank;
}
