/** Reports cells of a decision table that can match no value which the package's tasks give. */
import type { Finding } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { asAdvice } from '../../advice.ts';
import type { SourceText, TableInput } from '../../dmn/model.ts';
import { listChoices } from '../../feel/check/choices.ts';
import { choicesOf, describe, mayBe, type StaticType } from '../../feel/check/static-type.ts';
import type { FlowNode } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { warning } from '../lint/lint-check.ts';
import { PackageFacts } from '../types/package-facts.ts';
import { VariableTypes } from '../types/variable-types.ts';
import { withoutStrings } from './check-cells.ts';
import { typeNameOf } from './declared-types.ts';
import { givenColumnsOf, type GivenColumn } from './given-columns.ts';
import { isTestedEarlier, typeOfGiven } from './given-values.ts';

const CODE = 'SUTRA.LINT.RULE_NEVER_MATCHES';

export interface Use extends GivenColumn {
  readonly task: FlowNode;
  readonly type: StaticType;
  readonly isTestedEarlier: boolean;
}

export type Uses = ReadonlyMap<TableInput, readonly Use[]>;

export function usesOfColumns(model: PackageModel): Uses {
  const uses = new Map<TableInput, Use[]>();
  if (model.isOriginalFormat === true) return uses;
  const typesOf = VariableTypes.ofPackage(
    PackageFacts.forCheck(model, 'a value that a table lacks or is never given'),
  );
  for (const process of model.processes.values()) {
    for (const task of process.nodes.values()) {
      for (const column of givenColumnsOf(task)) {
        getOrAdd(uses, column.input, () => []).push({
          ...column,
          task,
          type: typeOfGiven(column, task, typesOf(process)),
          isTestedEarlier: isTestedEarlier(column, task, typesOf(process)),
        });
      }
    }
  }
  return uses;
}

export function checkGivenValues(model: PackageModel, uses: Uses): readonly Finding[] {
  // Camunda 7 converts a value to the type of its column.
  const converting = new Set<string | undefined>(
    model.decisions.models.flatMap(({ source }) => (source.dialect === 'camunda7' ? source.file : [])),
  );
  return [...uses]
    .flatMap(([{ place }, ofColumn]) => [
      ...(converting.has(place.file) ? [] : ofColumn.flatMap(wrongKind)),
      ...unknownWord(ofColumn),
    ])
    .map(asAdvice);
}

/** Returns null unless the cell has only constants of one kind. */
function kindOfCell({ text }: SourceText): 'string' | 'number' | 'boolean' | null {
  const test = withoutStrings(text).trim();
  if (/^[",\s]+$/.test(test)) return 'string';
  if (/^[<>=[\]().,\d\s-]+$/.test(test)) return 'number';
  return test === 'true' || test === 'false' ? 'boolean' : null;
}

function wrongKind({ input, cells, task, type }: Use): readonly Finding[] {
  const [kind = null, ...others] = new Set(cells.map(kindOfCell));
  // A list of one element can stand for that element.
  if (kind === null || others.length > 0 || mayBe(type, kind, 'list')) return [];
  // If the column declares the type that it is given, the cells are wrong.
  const isGivenRight = type.kind !== 'string' && typeNameOf(input.type).toLowerCase() === type.kind;
  const remedy = isGivenRight ? 'correct the cells of that column' : `give it a ${kind}`;
  const message = `The table compares ${quoteText(input.source.text.trim())} with a ${kind}, but is given ${describe(type)}; ${remedy}`;
  return [warning(CODE, task.place, message)];
}

/** A table may know more words than its callers, so a word is suspect only while one of theirs has no cell. */
function unknownWord(uses: readonly Use[]): readonly Finding[] {
  if (uses.some(({ type }) => type.kind !== 'string' || choicesOf(type) === null)) return [];
  const given = new Set(uses.flatMap(({ type }) => choicesOf(type) ?? []));
  const words = (uses[0]?.cells ?? [])
    .filter((cell) => kindOfCell(cell) === 'string' && !cell.text.includes('\\'))
    .flatMap((cell) => [...cell.text.matchAll(/"([^"]*)"/g)].map(([, word = '']) => ({ cell, word })));
  const unknown = words.find(({ word }) => !given.has(word));
  const untested = new Set(given);
  for (const { word } of words) untested.delete(word);
  if (unknown === undefined || untested.size === 0) return [];
  const message = `${quoteText(unknown.word)} is not among the values that the table is given, ${listChoices([...given])}; correct the word, or add it to the schema`;
  return [warning(CODE, unknown.cell.placeAt(0), message)];
}
