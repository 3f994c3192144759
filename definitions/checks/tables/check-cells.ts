/** Reports cells of a decision table that are valid FEEL, but do not mean what a person reads in them. */
import type { Finding } from '../../../base/engine-error.ts';
import { asAdvice } from '../../advice.ts';
import type { DecisionTable, DmnDialect, SourceText, TableInput, TableOutput } from '../../dmn/model.ts';
import { looksLikeText, textReadAsNumber } from '../expressions/misread-constants.ts';
import { warning } from '../lint/lint-check.ts';
import { truthOf } from '../names/similar-words.ts';
import { readConstantTests } from './constant-tests.ts';
import { typeNameOf } from './declared-types.ts';

export interface Column {
  readonly isInput: boolean;
  /** The declared type in lower case, or the empty string. */
  readonly type: string;
  /** The values are known to have this type, which a remedy must fit. It may be the empty string. */
  readonly kind: string;
  readonly cells: readonly SourceText[];
}

const STRING = /"(?:\\.|[^"\\])*"/gs;
const NUMBER_TYPE = /^(?:number|integer|long|double)$/;

/** @param kindOf tells the kind of an input's values, if more is known than the column's own type */
export function columnsOf(
  { inputs, outputs, rules }: DecisionTable,
  kindOf: (input: TableInput) => string = () => '',
): readonly Column[] {
  const columnOf = (column: TableInput | TableOutput, cells: readonly SourceText[]): Column => {
    const isInput = 'source' in column;
    const type = typeNameOf(column.type).toLowerCase();
    return { isInput, type, kind: (isInput && kindOf(column)) || shownKindOf(type, cells), cells };
  };
  return [
    ...inputs.map((input, index) =>
      columnOf(
        input,
        rules.flatMap((rule) => rule.inputs[index] ?? []),
      ),
    ),
    ...outputs.map((output, index) =>
      columnOf(
        output,
        [...rules.map((rule) => rule.outputs[index]), output.defaultValue].flatMap((cell) => cell ?? []),
      ),
    ),
  ];
}

/** Modelers give every new column the type string, so only a cell in quotes confirms it. */
function shownKindOf(type: string, cells: readonly SourceText[]): string {
  if (type !== '' && type !== 'string') return type;
  return cells.some((cell) => bareText(cell).startsWith('""')) ? 'string' : '';
}

export function withoutStrings(text: string): string {
  return text.replace(STRING, '""');
}

/** Returns a cell's text without its strings, and without a `not(…)` around it. */
function bareText({ text }: SourceText): string {
  return withoutStrings(text)
    .trim()
    .replace(/^not ?\((.*)\)$/s, '$1')
    .trim();
}

/** A comma is suspect after a comparison, before a leading zero, and in a cell like `1,500`. `100,200` and `01,02` are lists. */
const COMMA =
  /(?<=[<>=] {0,9}-?)\d+(?:,\d+)+|(?<![\d.,])[1-9]\d*(?:,\d{3})*,0\d+|^-?[1-9]\d?(?:,\d{3})+(?:\.\d+)?$/;
const FRACTION = /(?<![\d.])\d+\.\d+|(?<=\.\.)\d+\.\d+/g;
const THOUSANDS = /^[1-9]\d{0,2}\.\d00$/;

export function* misreadNumbers(column: Column): Generator<Finding> {
  const { isInput, cells } = column;
  const fractions = cells.flatMap((cell) => bareText(cell).match(FRACTION) ?? []);
  // Beside 0.125, the number 1.000 is a fraction too.
  const hasThousands = fractions.every((fraction) => THOUSANDS.test(fraction));
  for (const cell of cells) {
    const text = bareText(cell);
    // In a call, commas separate arguments.
    if (/\p{L}\(/u.test(text)) continue;
    const problem = (isInput ? commaProblem(text) : null) ?? dashProblem(text, column);
    // 1.500 may be a price or a rate.
    const guess = hasThousands ? pointProblem(text) : null;
    if (problem !== null) yield warning('SUTRA.LINT.NUMBER_MISREAD', cell.placeAt(0), problem);
    else if (guess !== null) yield asAdvice(warning('SUTRA.LINT.NUMBER_MISREAD', cell.placeAt(0), guess));
  }
}

function commaProblem(text: string): string | null {
  const written = COMMA.exec(text)?.[0];
  if (written === undefined) return null;
  const isFraction = /^\d+,(?:\d\d?|\d{4,})$|^0,\d+$/.test(written);
  const number = written.replaceAll(',', isFraction ? '.' : '');
  return `${written} is not one number, because a comma separates alternatives; write ${number}, or put a space after the comma if you mean a list`;
}

function pointProblem(text: string): string | null {
  const written = text.match(FRACTION)?.[0];
  if (written === undefined) return null;
  const value = Number(written);
  return `${written} is the number ${value}, because a point begins the fraction; write ${written.replace('.', '')} or ${value}`;
}

function dashProblem(text: string, { isInput, kind }: Column): string | null {
  const date = /\b\d{4}-\d\d-\d\d\b/.exec(text)?.[0];
  if (date !== undefined) {
    const asDate = /^date.*time$/i.test(kind) ? `date and time("${date}T00:00:00")` : `date("${date}")`;
    return `${date} is a subtraction; write ${kind === 'string' && text === date ? `"${date}"` : asDate}`;
  }
  const [, low = '', high = ''] = /^([\d.]+) ?- ?([\d.]+)$/.exec(text) ?? [];
  const meant = kind === 'string' ? `"${text}"` : `[${low}..${high}]`;
  return isInput && Number(low) < Number(high) ? `${text} is a subtraction; write ${meant}` : null;
}

/** Reports codes such as 4100-20 and 007, unless the column is for numbers or `misreadNumbers` reports them. */
export function computedTexts(column: Column): readonly Finding[] {
  return column.cells.flatMap((cell) => {
    const text = bareText(cell);
    const code = text.split(/, ?/).find(looksLikeText);
    if (code === undefined || dashProblem(text, column) !== null || commaProblem(text) !== null) return [];
    // Months and hours are often written with a leading zero.
    if (NUMBER_TYPE.test(column.kind) || (column.kind !== 'string' && code.length <= 2)) return [];
    return textReadAsNumber(code, cell.placeAt(0), `for a string write "${code}"`);
  });
}

/** Reports a cell whose comma was meant as "and", so that every value passes one of its tests. */
export function openCells({ isInput, cells }: Column): readonly Finding[] {
  return (isInput ? cells : []).flatMap((cell) => {
    const meant = meantRangeOf(cell.text) ?? meantNegationOf(cell.text);
    if (meant === null) return [];
    const message = `a comma means "or", so \`${cell.text.trim()}\` leaves out no value; write ${meant}`;
    return warning('SUTRA.LINT.TEST_ALWAYS_PASSES', cell.placeAt(0), message);
  });
}

function meantRangeOf(text: string): string | null {
  const tests = /[<>].*,.*[<>]/s.test(text) ? readConstantTests(text) : null;
  if (tests?.isNegated !== false || tests.ranges.length !== 2) return null;
  const { start, isStartIncluded } = tests.ranges.find(({ end }) => end === null) ?? {};
  const { end, isEndIncluded } = tests.ranges.find((range) => range.start === null) ?? {};
  if (!start?.position || !end?.position || !start.position.lessThan(end.position)) return null;
  return `${isStartIncluded ? '[' : '('}${start.text}..${end.text}${isEndIncluded ? ']' : ')'}`;
}

const NEGATION = /(?:not ?\(|!=)\s*("(?:\\.|[^"\\])*"|[\w.-]+)\s*\)?/g;

function meantNegationOf(text: string): string | null {
  const values = new Set([...text.matchAll(NEGATION)].map(([, value]) => value));
  return values.size > 1 && /^[\s,]+$/.test(text.replace(NEGATION, ''))
    ? `not(${[...values].join(', ')})`
    : null;
}

const KEYWORD = /(?:^| )(?:true|false|null|if|and|or|in|between|instance)(?: |$)/;

/** Returns the alternatives of a cell that consist of words alone, if all its others are strings. */
export function bareWordsOf(cell: SourceText): readonly string[] {
  const items = bareText(cell)
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '""');
  const isWords = (item: string): boolean =>
    /^\p{L}(?:[ -]?[\p{L}\p{M}\d_])*$/u.test(item) && !KEYWORD.test(item);
  return items.every(isWords) ? items : [];
}

/** In a model that reads any variable of its caller, a word without quotes is no error. */
export function* unquotedWords(
  { type, kind, cells }: Column,
  isVariable: (name: string) => boolean,
): Generator<Finding> {
  const quoted = new Set(cells.flatMap(({ text }) => text.match(STRING) ?? []));
  const has = (pattern: RegExp): boolean => cells.some((cell) => pattern.test(bareText(cell)));
  // Modelers give every new column the type string, and a single cell often passes a variable on.
  const isText = has(/^""/) || (type === 'string' && cells.length > 1 && !has(/^[^\p{L}-]/u));
  const isBoolean = type === 'boolean' || has(/^(?:true|false)$/);
  for (const cell of cells) {
    for (const word of bareWordsOf(cell)) {
      const isTruth = isBoolean && /^(?:true|false|yes|no)$/i.test(word);
      // A name such as `managerId` or `manager_id` is a variable, unless the column also has it in quotes.
      const isWord = quoted.has(`"${word}"`) || (isText && !/^\p{Ll}+[\p{Lu}_]/u.test(word));
      if (isVariable(word) || !(isTruth || isWord)) continue;
      const value = literalOf(word, isTruth && kind === '' ? 'boolean' : kind);
      const message = `${word} is read as a variable, which is null unless the caller has it; write ${value}, or (${word}) if you mean the variable`;
      yield warning('SUTRA.LINT.WORD_UNQUOTED', cell.placeAt(0), message);
    }
  }
}

/** Says how to write a word as a value of that kind. */
function literalOf(word: string, kind: string): string {
  const truth = truthOf(word);
  if (kind === 'boolean') return truth ?? 'true or false';
  if (NUMBER_TYPE.test(kind)) return 'a number';
  return kind === '' && truth !== null ? `${truth} for a boolean, "${word}" for a string` : `"${word}"`;
}

/** The compiler checks the types of cells only in standard models. */
export function* mistypedCells(
  { isInput, type, kind, cells }: Column,
  dialect: DmnDialect,
): Generator<Finding> {
  const isText = type === 'string';
  // Camunda 8 ignores the type, so a right table may have kept the modeler's default.
  if (dialect === 'camunda8' && isText && !cells.some(({ text }) => text.includes('"'))) return;
  if (dialect === 'standard' || !isInput || !(isText || type === 'boolean' || NUMBER_TYPE.test(type))) return;
  const wrong = isText ? /^(?:[\d.]+|true|false)$/ : /^""$/;
  for (const cell of cells.filter(({ text }) => wrong.test(withoutStrings(text).trim()))) {
    const text = cell.text.trim();
    const bare = text.slice(1, -1);
    const isLiteral = (type === 'boolean' ? /^(?:true|false)$/ : /^[-<>=[\]().\d\s]+$/).test(bare);
    const unquoted = isLiteral ? 'remove the quotes' : `write ${literalOf(bare, type)}`;
    const edit = isText ? 'put it in quotes' : unquoted;
    // If the values have another kind than the column declares, the cell is right.
    const isCellRight = isText ? kind === 'boolean' || NUMBER_TYPE.test(kind) : kind === 'string';
    const message = `no ${type} equals ${text}; ${isCellRight ? '' : `${edit}, or `}correct the type of the column`;
    yield asAdvice(warning('SUTRA.LINT.RULE_NEVER_MATCHES', cell.placeAt(0), message));
  }
}
