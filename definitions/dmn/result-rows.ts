/**
 * The value of a decision as Camunda 7 has it: a list of rows, one for each matching rule, each with its outputs by name.
 *
 * Source: Camunda 7 manual, "Invoke Decisions from Processes and Cases", the decision result and its predefined mappers.
 */
import type { ResultForm } from '../feel/camunda/names.ts';
import type { FeelContext, FeelValue } from '../feel/runtime.ts';
import { isFeelContext, isList, propertyOf } from '../feel/value-kind.ts';
import type { DecisionElement } from './model.ts';
import { policyOf } from './table/hit-policies.ts';

/** Describes how a decision's value splits into result rows and named outputs. */
export interface ResultShape {
  /** The names of the outputs. With one output a row is its bare value. */
  readonly names: readonly string[];
  /** `list`: the value is a list of rows. `optional`: it is one row, or null when no rule matched. `one`: always one row. */
  readonly rows: 'list' | 'optional' | 'one';
}

export function shapeOf({ logic, variable }: DecisionElement): ResultShape {
  if (logic?.kind !== 'decision-table') return { names: [variable.name], rows: 'one' };
  const names = logic.outputs.map(({ name }) => name ?? variable.name);
  if (logic.aggregation !== null) return { names: names.slice(0, 1), rows: 'optional' };
  return { names, rows: policyOf(logic.hitPolicy, null).givesList ? 'list' : 'optional' };
}

export function rowsOf(value: FeelValue, { names, rows }: ResultShape): readonly FeelContext[] {
  if (value === null && rows !== 'one') return [];
  const values = rows === 'list' && isList(value) ? value : [value];
  const [only = '', other] = names;
  return other === undefined ? values.map((each) => ({ [only]: each })) : values.filter(isFeelContext);
}

/** Lists the values of one output, skipping the rows that lack it. */
export function columnOf(rows: readonly FeelContext[], name: string): readonly FeelValue[] {
  return rows.map((row) => propertyOf(row, name)).filter((value) => value !== undefined);
}

/** Converts result rows to one of Camunda 7's result forms, such as `singleEntry`, or explains why they do not fit it. */
export function inForm(
  rows: readonly FeelContext[],
  form: ResultForm,
): { readonly value: FeelValue } | { readonly reason: string } {
  if (form === 'resultList') return { value: rows };
  if (form !== 'collectEntries' && rows.length > 1) return { reason: `${rows.length} rules match` };
  if (form === 'singleResult') return { value: rows[0] ?? null };
  const [name = '', ...others] = new Set(rows.flatMap((row) => Object.keys(row)));
  if (others.length > 0) return { reason: `it has ${others.length + 1} outputs` };
  const values = columnOf(rows, name);
  return { value: form === 'collectEntries' ? values : (values[0] ?? null) };
}
