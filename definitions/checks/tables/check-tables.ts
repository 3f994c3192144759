/** Looks for likely mistakes in the decision tables of a model that compiles. */
import type { Finding } from '../../../base/engine-error.ts';
import { logicsOf, objectsIn } from '../../dmn/model-parts.ts';
import type { DecisionTable, DmnModel } from '../../dmn/model.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import { expressionsOf, readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import type { LintCheck } from '../lint/lint-check.ts';
import {
  bareWordsOf,
  columnsOf,
  misreadNumbers,
  mistypedCells,
  unquotedWords,
  withoutStrings,
} from './check-cells.ts';
import { checkRules } from './check-rules.ts';
import { declaredTypesOf } from './declared-types.ts';
import { axesOf } from './table-space.ts';

/** One mistake, such as a wrong hit policy, can concern every row. */
const MAX_FINDINGS_OF_TABLE = 20;

export const checkPackageTables: LintCheck = ({ decisions, processes }) => {
  if (decisions.models.length === 0) return [];
  const variables = new Set([...processes.values()].flatMap(variablesOf));
  return decisions.models.flatMap(({ source }) => checkTables(source, variables));
};

/** @param ofCallers the variables that the package's processes are known to have */
export function checkTables(model: DmnModel, ofCallers: ReadonlySet<string> = new Set()): readonly Finding[] {
  const tables = [...logicsOf(model).values()]
    .map(({ logic }) => logic)
    .filter((logic) => logic.kind === 'decision-table');
  const names = model.dialect !== 'standard' || model.isOpen === true ? namesIn(model, tables) : null;
  const isVariable = (name: string): boolean => names === null || names.has(name) || ofCallers.has(name);
  const typeOf = declaredTypesOf(model);
  return tables.flatMap((table) => {
    const findings = columnsOf(table).flatMap((column) => [
      ...misreadNumbers(column),
      ...unquotedWords(column, isVariable),
      ...mistypedCells(column, model.dialect),
    ]);
    // A misread number causes overlaps and gaps, which go with it.
    if (!findings.some(({ code }) => code === 'SUTRA.LINT.NUMBER_MISREAD')) {
      for (const finding of checkRules(table, axesOf(table, typeOf)))
        if (findings.push(finding) >= MAX_FINDINGS_OF_TABLE) break;
    }
    return findings.slice(0, MAX_FINDINGS_OF_TABLE);
  });
}

function variablesOf(process: ProcessDefinition): readonly string[] {
  const written = [...process.nodes.values()].flatMap((node) => {
    const { locals, writes } = readsAndWrites(node);
    const params = ('params' in node ? node.params : null) ?? [];
    return [...locals, ...writes.flatMap(({ path }) => path.slice(0, 1)), ...params.map(({ name }) => name)];
  });
  const declared = [...process.variables, ...(process.inputs ?? [])].map(([name]) => name);
  return [...declared, ...written, ...expressionsOf(process).flatMap(({ names }) => names)];
}

/** Lists the names that the model declares, or uses anywhere but alone in a cell. */
function namesIn(model: DmnModel, tables: readonly DecisionTable[]): ReadonlySet<unknown> {
  const cells = tables.flatMap(columnsOf).flatMap((column) => column.cells);
  const doubtful = new Set<object>(cells.filter((cell) => bareWordsOf(cell).length > 0));
  const names = new Set<unknown>();
  for (const node of objectsIn(model)) {
    if ('name' in node) names.add(node.name);
    if ('variable' in node) names.add(node.variable);
    if (!('placeAt' in node && 'text' in node) || doubtful.has(node)) continue;
    const text = withoutStrings(String(node.text));
    for (const name of [text.trim(), ...text.split(/[^\p{L}\p{M}\d_]+/u)]) names.add(name);
  }
  return names;
}
