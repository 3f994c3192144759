/** Reports cells of a decision table that are valid FEEL, but do not mean what a person reads in them. */
import type { Finding } from '../../../base/engine-error.ts';
import type { DecisionTable, DmnDialect, SourceText } from '../../dmn/model.ts';
import { warning } from '../lint/lint-check.ts';
import { typeNameOf } from './declared-types.ts';

export interface Column {
  readonly isInput: boolean;
  /** The declared type in lower case, or the empty string. */
  readonly type: string;
  readonly cells: readonly SourceText[];
}

const STRING = /"(?:\\.|[^"\\])*"/gs;
const NUMBER_TYPE = /^(?:number|integer|long|double)$/;

export function columnsOf({ inputs, outputs, rules }: DecisionTable): readonly Column[] {
  return [
    ...inputs.map(({ type }, index) => ({
      isInput: true,
      type: typeNameOf(type).toLowerCase(),
      cells: rules.flatMap((rule) => rule.inputs[index] ?? []),
    })),
    ...outputs.map(({ type, defaultValue }, index) => ({
      isInput: false,
      type: typeNameOf(type).toLowerCase(),
      cells: [...rules.map((rule) => rule.outputs[index]), defaultValue].flatMap((cell) => cell ?? []),
    })),
  ];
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

export function* misreadNumbers({ isInput, cells }: Column): Generator<Finding> {
  const fractions = cells.flatMap((cell) => bareText(cell).match(FRACTION) ?? []);
  // Beside 0.125, the number 1.000 is a fraction too.
  const hasThousands = fractions.every((fraction) => THOUSANDS.test(fraction));
  for (const cell of cells) {
    const text = bareText(cell);
    // In a call, commas separate arguments.
    if (/\p{L}\(/u.test(text)) continue;
    const problem =
      (isInput ? commaProblem(text) : null) ??
      dashProblem(text, isInput) ??
      (hasThousands ? pointProblem(text) : null);
    if (problem !== null) yield warning('SUTRA.LINT.NUMBER_MISREAD', cell.placeAt(0), problem);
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

function dashProblem(text: string, isInput: boolean): string | null {
  const date = /\b\d{4}-\d\d-\d\d\b/.exec(text)?.[0];
  if (date !== undefined) return `${date} is a subtraction; write date("${date}")`;
  const [, low = '', high = ''] = /^([\d.]+) ?- ?([\d.]+)$/.exec(text) ?? [];
  return isInput && Number(low) < Number(high) ? `${text} is a subtraction; write [${low}..${high}]` : null;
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
  { type, cells }: Column,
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
      const value = isTruth ? String(/^[ty]/i.test(word)) : `"${word}"`;
      const message = `${word} is read as a variable, which is null unless the caller has it; write ${value}, or (${word}) if you mean the variable`;
      yield warning('SUTRA.LINT.WORD_UNQUOTED', cell.placeAt(0), message);
    }
  }
}

/** The compiler checks the types of cells only in standard models. */
export function* mistypedCells({ isInput, type, cells }: Column, dialect: DmnDialect): Generator<Finding> {
  const isText = type === 'string';
  // Camunda 8 ignores the type, so a right table may have kept the modeler's default.
  if (dialect === 'camunda8' && isText && !cells.some(({ text }) => text.includes('"'))) return;
  if (dialect === 'standard' || !isInput || !(isText || type === 'boolean' || NUMBER_TYPE.test(type))) return;
  const wrong = isText ? /^(?:[\d.]+|true|false)$/ : /^""$/;
  for (const cell of cells.filter(({ text }) => wrong.test(withoutStrings(text).trim()))) {
    const message = `no ${type} equals ${cell.text.trim()}; ${isText ? 'put it in quotes' : 'remove the quotes'}, or correct the type of the column`;
    yield warning('SUTRA.LINT.RULE_NEVER_MATCHES', cell.placeAt(0), message);
  }
}
