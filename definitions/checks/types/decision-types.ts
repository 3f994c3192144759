/** Works out the type of a decision's result. The cells of a table often tell more than its declared types. */
import type { Decision } from '../../dmn/decisions.ts';
import type { DecisionTable } from '../../dmn/model.ts';
import type { ResultForm } from '../../feel/camunda/names.ts';
import {
  anyType,
  elementOf,
  listOf,
  simple,
  staticTypeOf,
  unionOf,
  type StaticType,
} from '../../feel/check/static-type.ts';

/** @param form Camunda 7 reshapes the result in this way; null leaves it as it is */
export function typeOfDecision(
  { sources, place, name, shape, resultType }: Decision,
  form: ResultForm | null,
): StaticType {
  const stated = staticTypeOf(resultType);
  const model = sources.find(({ file }) => file === place.file);
  const [element, namesake] = model?.decisions.filter((each) => each.name === name) ?? [];
  const table = element?.logic;
  if (table?.kind !== 'decision-table' || table.aggregation !== null || namesake !== undefined)
    return form === null ? stated : anyType;
  const isList = shape.rows === 'list';
  // A declared type may turn a list of one row into that row, or the other way round.
  if (stated.kind !== 'any' && isList !== (stated.kind === 'list')) return form === null ? stated : anyType;
  const statedRow = isList ? elementOf(stated) : stated;
  const isSingle = shape.names.length === 1;
  const columns = shape.names.map((output, index) => {
    const statedColumn =
      statedRow.kind === 'context' && !isSingle ? statedRow.entries.get(output) : statedRow;
    // Camunda 7 converts a cell to the type of its column, such as a string to a date.
    const cells = model?.dialect === 'camunda7' ? anyType : typeOfCells(table, index);
    return [output, cells.kind === 'any' ? (statedColumn ?? anyType) : cells] as const;
  });
  const row: StaticType = { kind: 'context', entries: new Map(columns), others: 'impossible' };
  const isBare = form === null ? isSingle : form === 'singleEntry' || form === 'collectEntries';
  const bare = isSingle ? (columns[0]?.[1] ?? anyType) : anyType;
  const one = isBare ? bare : row;
  return (form === null ? isList : form === 'resultList' || form === 'collectEntries') ? listOf(one) : one;
}

function typeOfCells({ rules, outputs }: DecisionTable, column: number): StaticType {
  const cells = [...rules.map((rule) => rule.outputs[column]), outputs[column]?.defaultValue];
  return unionOf(cells.flatMap((cell) => cell ?? []).map(({ text }) => typeOfLiteral(text.trim())));
}

function typeOfLiteral(text: string): StaticType {
  if (/^"[^"\\]*"$/.test(text)) return { kind: 'string', values: [text.slice(1, -1)] };
  if (/^-?\d+(?:\.\d+)?$/.test(text)) return simple('number');
  return text === 'true' || text === 'false' ? simple('boolean') : anyType;
}
