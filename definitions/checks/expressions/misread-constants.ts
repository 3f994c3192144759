/** Reports constants that are valid FEEL, but have another value than a person reads in them. */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import type { ModelExpression } from '../../model/expression-use.ts';

const CODE = 'SUTRA.PACKAGE.TEXT_READ_AS_NUMBER';

/** Matches a date such as 2030-01-08, and a code such as 01234. YAML removes the quotes around them before FEEL reads them. */
const DATE_OR_CODE = /^(?:\d{4}([-/])\d\d?\1\d\d?|\d\d?([-/])\d\d?\2\d{4}|0\d+(?:-\d+)*)$/;
/** Matches 4100-20, 030/1234, 12/2030 and 007.5. A plain fraction such as 1/3 is meant to be computed. */
const GROUPS =
  /^(?=.*\d-\d)\d+(?:[-/]\d+)+$|^(?=(?:.*\/)?0\d)\d+(?:[./]\d+)?$|^\d\d?\/20[1-9]\d$|^20[1-9]\d\/\d\d?$/;
/** A shorter part of a longer expression may be a sum such as 24-1, or the month in `date(2030, 01, 08)`. */
const MIN_PART_LENGTH = 5;

export function looksLikeText(text: string): boolean {
  return DATE_OR_CODE.test(text) || GROUPS.test(text);
}

export function textReadAsNumber(text: string, place: Place, remedy: string): Finding {
  const message = `${quoteText(text)} is computed as a number; ${remedy}`;
  return { code: CODE, severity: 'warning', message, place };
}

export function checkUnquoted({ expression, role, placeAt }: ModelExpression): readonly Finding[] {
  const whole = expression.text.replace(/^\s*=/, '').trim();
  if (DATE_OR_CODE.test(whole)) {
    const message = `${quoteText(whole)} is computed as a number; for a string write =${quoteText(whole)}, and for a date =date("YYYY-MM-DD")`;
    return [{ code: CODE, severity: 'warning', message, place: placeAt(0) }];
  }
  if (role === 'cardinality' || role === 'taskPriority') return [];
  const findingsIn = (node: Expression): readonly Finding[] => {
    const text = expression.text.slice(node.from, node.to);
    const isNumber = node.kind === 'number' || node.kind === 'arithmetic';
    if (!isNumber || (text !== whole && text.length < MIN_PART_LENGTH) || !looksLikeText(text))
      return childExpressions(node).flatMap(findingsIn);
    const forDate = /^\d{4}-\d\d-\d\d$/.test(text) ? `, and for a date date("${text}")` : '';
    const remedy = `for a string write ${text === whole ? '=' : ''}"${text}"${forDate}`;
    return [textReadAsNumber(text, placeAt(node.from), remedy)];
  };
  return findingsIn(expression.tree);
}

/** Returns the number in `P5M`, also at the end of a cycle, or null for any other text. */
export function bareMonthsOf(text: string): number | null {
  const count = /(?:^|\/)P([1-9]\d{0,3})M$/.exec(text.trim())?.[1];
  return count === undefined ? null : Number(count);
}

/** People count months in quarters and years, and minutes in fives. */
export function isLikelyMinutes(months: number): boolean {
  return months % 5 === 0;
}

export function monthsForMinutes(count: number, place: Place): Finding {
  const message = `P${count}M is ${count} ${count === 1 ? 'month' : 'months'}; write PT${count}M for minutes, or P0Y${count}M if you mean months.`;
  return { code: 'SUTRA.LINT.MONTHS_FOR_MINUTES', severity: 'warning', message, place };
}

/** Minutes make no sense beside a date without a time, or beside other months. */
const CALENDAR =
  /\b(?:today|date|years and months duration) ?\(|"\d{4}-\d\d-\d\d"|\.(?:years|months)\b|"P\d+Y/;

/** Looks at the strings of expressions that belong together, such as the cells of a column. */
export function checkMonths(
  sources: readonly { readonly text: string; readonly placeAt: (offset: number) => Place }[],
): readonly Finding[] {
  const found = sources.flatMap(({ text, placeAt }) =>
    [...text.matchAll(/"([^"]*)"/g)].flatMap(({ 1: string = '', index }) => {
      const months = bareMonthsOf(string);
      return months === null ? [] : { months, place: placeAt(index) };
    }),
  );
  const areMinutes = found.every(({ months }) => isLikelyMinutes(months));
  if (!areMinutes || sources.some(({ text }) => CALENDAR.test(text))) return [];
  return found.map(({ months, place }) => monthsForMinutes(months, place));
}
