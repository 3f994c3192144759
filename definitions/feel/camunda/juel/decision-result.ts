/**
 * The accessors of `decisionResult`, which the output parameters of a business rule task have in Camunda 7.
 * Here the variable is the list of the rows. Source: DmnDecisionResult and DmnDecisionResultEntries.
 */
import type { ResultForm } from '../names.ts';
import { type FeelText, quoted, written } from './feel-text.ts';
import { JuelError } from './juel-error.ts';
import { getterName } from './methods.ts';
import { element, type Replacements } from './paths.ts';
import type { JuelNode } from './tree.ts';

export const DECISION_RESULT = 'decisionResult';

const only = (list: string, what: string): string =>
  `assert(${list}, count(${list}) < 2, "the decision gives more than one ${what}")`;
const entriesOf = (rows: string): string =>
  `flatten(for row in ${rows} return if row = null then [] else get entries(row))`;
const singleEntryOf = (rows: string): string => `${only(entriesOf(rows), 'output')}[1].value`;
const SINGLE_ROW = only(DECISION_RESULT, 'row');
const ENTRIES = entriesOf(DECISION_RESULT);

/** For each value of Camunda's `mapDecisionResult`, the FEEL expression that computes it from the result rows. */
export const FORMS_OF_ROWS: Readonly<Record<ResultForm, string>> = {
  resultList: DECISION_RESULT,
  singleResult: `${SINGLE_ROW}[1]`,
  singleEntry: singleEntryOf(SINGLE_ROW),
  collectEntries: `assert(${ENTRIES}.value, count(distinct values(${ENTRIES}.key)) < 2, "the decision gives more than one output")`,
};

const OF_ROWS: ReadonlyMap<string | null, string> = new Map([
  ['resultList', FORMS_OF_ROWS.resultList],
  ['singleResult', FORMS_OF_ROWS.singleResult],
  ['singleEntry', FORMS_OF_ROWS.singleEntry],
  ['firstResult', `${DECISION_RESULT}[1]`],
]);

/** Returns null if the node does not read a decision's result. @throws JuelError for an accessor that gives a typed value of Java */
export function decisionAccessor(
  node: JuelNode,
  of: (inner: JuelNode) => FeelText,
  replacements: Replacements,
): FeelText | null {
  if (!replacements.has(DECISION_RESULT) || !('base' in node) || !isOfResult(node.base)) return null;
  const { base, offset } = node;
  const name = node.kind === 'method' ? (getterName(node.method) ?? node.method) : null;
  const [argument] = node.kind === 'method' ? node.args : [];
  if (name?.endsWith('Typed') === true)
    throw new JuelError('name', 'values have no Java type here; leave out Typed', offset);
  if (base.kind === 'name') {
    const feel =
      name === 'collectEntries' && argument?.kind === 'string'
        ? `${ENTRIES}[key = ${quoted(argument.value)}].value`
        : OF_ROWS.get(node.kind === 'property' ? node.name : name);
    return feel === undefined ? null : written(offset, [`(${feel})`]);
  }
  if (name === 'entry' && argument !== undefined)
    return element(of(base), of(argument), offset, replacements);
  if (name === 'entryMap') return of(base);
  if (name !== 'singleEntry' && name !== 'firstEntry') return null;
  const value = name === 'singleEntry' ? singleEntryOf('rows') : `${entriesOf('rows')}[1].value`;
  return written(offset, ['(for rows in [[', of(base), `]] return ${value})[1]`]);
}

function isOfResult(node: JuelNode): boolean {
  return 'base' in node ? isOfResult(node.base) : node.kind === 'name' && node.name === DECISION_RESULT;
}
