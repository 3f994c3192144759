/** Looks for likely mistakes in the decision tables of a model that compiles. */
import type { Finding } from '../../../base/engine-error.ts';
import type { Steps } from '../../../base/steps.ts';
import { logicsOf, objectsIn } from '../../dmn/model-parts.ts';
import type { DecisionTable, DmnModel, TableInput } from '../../dmn/model.ts';
import { anyType } from '../../feel/check/static-type.ts';
import { isProof } from '../../model/intended.ts';
import { messageTriggersOf, type ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { expressionsOf, readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import { checkMonths } from '../expressions/misread-constants.ts';
import { GAVE_UP, type LintCheck } from '../lint/lint-check.ts';
import {
  bareWordsOf,
  columnsOf,
  computedTexts,
  misreadNumbers,
  mistypedCells,
  openCells,
  unquotedWords,
  withoutStrings,
} from './check-cells.ts';
import { checkGivenValues, usesOfColumns, type Uses } from './check-given-values.ts';
import { checkCoverage, checkRules } from './check-rules.ts';
import { declaredTypesOf, type DeclaredType } from './declared-types.ts';
import { limitsOf } from './given-values.ts';
import { axesOf } from './table-space.ts';

/** One mistake, such as a wrong hit policy, can concern every row. */
const MAX_FINDINGS_OF_TABLE = 20;

/** What the rest of the package tells about a model's tables. */
interface Callers {
  /** The package's processes are known to have these variables. */
  readonly variables: ReadonlySet<string>;
  readonly uses: Uses;
  /** The model validates messages, and no rule matches a valid one. */
  readonly isValidator: boolean;
}

const NO_CALLERS: Callers = { variables: new Set(), uses: new Map(), isValidator: false };

export const checkPackageTables: LintCheck = (model) => {
  const { decisions, processes } = model;
  if (decisions.models.length === 0) return [];
  const variables = new Set([...processes.values()].flatMap(variablesOf));
  const uses = usesOfColumns(model);
  const validators = new Set([...processes.values()].flatMap(validatorFilesOf));
  const ofTables = decisions.models.flatMap(({ source }) =>
    checkTables(source, { variables, uses, isValidator: validators.has(source.file) }),
  );
  return [...ofTables, ...checkGivenValues(model, uses)];
};

export function checkTables(
  model: DmnModel,
  { variables, uses, isValidator } = NO_CALLERS,
): readonly Finding[] {
  const tables = tablesOf(model);
  const names = model.dialect !== 'standard' || model.isOpen === true ? namesIn(model, tables) : null;
  const isVariable = (name: string): boolean => names === null || names.has(name) || variables.has(name);
  const typeOf = declaredTypesOf(model);
  return tables.flatMap((table) => {
    const columns = columnsOf(table, (input) => kindOf(input, uses, typeOf));
    const findings = columns.flatMap((column) => [
      ...misreadNumbers(column),
      ...unquotedWords(column, isVariable),
      ...mistypedCells(column, model.dialect),
    ]);
    const added = columns.flatMap((column) => [...computedTexts(column), ...checkMonths(column.cells)]);
    fill(added, columns.flatMap(openCells));
    // A misread number causes overlaps and gaps, which go with it.
    if (!findings.some(({ code }) => code === 'SUTRA.LINT.NUMBER_MISREAD')) {
      fill(findings, checkRules(table, axesOf(table, typeOf)));
      if (!isValidator && findings.length + added.length < MAX_FINDINGS_OF_TABLE)
        fill(added, uncoveredValues(table, typeOf, uses));
    }
    // Proofs come first, and then the findings about types, words and rules, so that the limit never cuts one off for the others.
    const all = [...findings, ...added].toSorted(
      (one, other) => Number(isProof(other)) - Number(isProof(one)),
    );
    const shown = [...all.filter((each) => !isGivingUp(each)), ...all.filter(isGivingUp).slice(0, 1)];
    return shown.slice(0, MAX_FINDINGS_OF_TABLE);
  });
}

/** Runs only the checks that can prove a mistake, and only on standard models. */
export function* provingTableSteps(model: PackageModel): Steps<readonly Finding[]> {
  const sources = model.decisions.models
    .map(({ source }) => source)
    .filter(({ dialect }) => dialect === 'standard');
  if (sources.length === 0) return [];
  const uses = usesOfColumns(model);
  const findings: Finding[] = [];
  for (const source of sources) {
    const typeOf = declaredTypesOf(source);
    for (const table of tablesOf(source)) {
      yield;
      const columns = columnsOf(table, (input) => kindOf(input, uses, typeOf));
      const misread = columns.flatMap((column) => [...misreadNumbers(column)]);
      const found = [...misread, ...columns.flatMap(computedTexts), ...columns.flatMap(openCells)];
      if (table.hitPolicy === 'FIRST' && misread.length === 0)
        fill(found, checkRules(table, axesOf(table, typeOf)));
      findings.push(...found.filter(isProof).slice(0, MAX_FINDINGS_OF_TABLE));
    }
  }
  return findings;
}

function tablesOf(model: DmnModel): readonly DecisionTable[] {
  return [...logicsOf(model).values()]
    .map(({ logic }) => logic)
    .filter((logic) => logic.kind === 'decision-table');
}

function kindOf(input: TableInput, uses: Uses, typeOf: (input: TableInput) => DeclaredType): string {
  const [kind = 'any', other] = new Set(uses.get(input)?.map(({ type }) => type.kind));
  return kind !== 'any' && other === undefined ? kind : (typeOf(input).nameOfVariable ?? '');
}

function isGivingUp({ code }: Finding): boolean {
  return code === GAVE_UP;
}

function fill(findings: Finding[], more: Iterable<Finding>): void {
  for (const finding of more) {
    findings.push(finding);
    if (findings.filter((each) => !isGivingUp(each)).length >= MAX_FINDINGS_OF_TABLE) break;
  }
}

function uncoveredValues(
  table: DecisionTable,
  typeOf: (input: TableInput) => DeclaredType,
  uses: Uses,
): Iterable<Finding> {
  const axes = axesOf(table, (input) => {
    const { name, allowed } = typeOf(input);
    const given = limitsOf(uses.get(input)?.map(({ type }) => type) ?? [anyType]);
    // Camunda does not enforce the allowed values of a column, but they tell which ones its author expects.
    const all = [...allowed, ...given.allowed, input.allowedValues?.text ?? ''];
    return { name: given.name === 'integer' ? given.name : name, allowed: all };
  });
  const narrowed = table.inputs
    .filter((input) => uses.get(input)?.some(({ isTestedEarlier }) => isTestedEarlier))
    .map(({ source }) => source.text.trim());
  return checkCoverage(table, axes, ({ name }) => !narrowed.includes(name));
}

function validatorFilesOf({ nodes }: ProcessDefinition): readonly (string | undefined)[] {
  const sources = [...nodes.values()].flatMap(messageTriggersOf).map(({ source }) => source);
  return sources.flatMap(({ rules }) => rules?.validators ?? []).map(({ place }) => place.file);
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
  const cells = tables.flatMap((table) => columnsOf(table)).flatMap((column) => column.cells);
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
