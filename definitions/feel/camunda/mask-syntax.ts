/**
 * Hides from the parser the syntax that only Camunda's FEEL can read: names in backticks, line breaks in strings, and keywords that
 * are used as names. Each is replaced by as many harmless characters, so all offsets stay, and the tree reader takes
 * names and strings from the text as it was written.
 */
import { keywords, ParseError } from '../check-text.ts';

const COMMENT = String.raw`\/\/.*|\/\*[^]*?(?:\*\/|$)`;
const STRING = String.raw`"(?:\\[^]|[^"\\])*"?`;
const QUOTED_NAME = '`[^`]*`?';
const WORD = String.raw`[\p{L}_$][\p{L}\p{N}_$]*`;
const token = new RegExp(
  String.raw`${COMMENT}|${STRING}|${QUOTED_NAME}|get\s+or\s+else(?=\s*\()|${WORD}|\.\.|\S`,
  'gu',
);

const maskedKeywords: ReadonlySet<string> = new Set([...keywords, 'external']);

/** @throws ParseError for a name in backticks that is empty or does not end */
export function maskCamundaSyntax(written: string): string {
  let before = '';
  return written.replace(token, (found: string, offset: number) => {
    if (/^\/[/*]/.test(found)) return found;
    const shown = masked(found, before, written.slice(offset + found.length), offset);
    before = shown;
    return shown;
  });
}

function masked(found: string, before: string, rest: string, offset: number): string {
  if (found.startsWith('"')) return found.replace(/[\n-\r\u2028\u2029]/g, ' ');
  if (found.startsWith('`') && !/^`[^`]+`$/.test(found)) {
    throw new ParseError('this name in backticks is empty or does not end', offset);
  }
  const isName =
    /^`|^get\s|\$/.test(found) || (maskedKeywords.has(found) && isUsedAsName(found, before, rest));
  return isName && !rest.startsWith('{') ? '_'.repeat(found.length) : found;
}

/** Whether a keyword is used as a name: as a property (`order.return`), or as the function `and(…)` or `or(…)`. */
function isUsedAsName(keyword: string, before: string, rest: string): boolean {
  if (before === '.') return true;
  if ((keyword !== 'and' && keyword !== 'or') || !rest.trimStart().startsWith('(')) return false;
  return /^[({,:=<>]?$/.test(before) || maskedKeywords.has(before);
}
