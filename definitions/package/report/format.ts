/**
 * Formats findings as text for people, and as JSON for programs. SARIF is in sarif.ts.
 *
 * A finding is one line that editors can read: `file:line:column severity code message`. A message can neither begin another line
 * nor control the terminal.
 */
import type { CodeTable, Finding } from '../../../base/engine-error.ts';
import { hasOwnRemedy } from '../../../base/operate/change-report.ts';
import { lintCodes } from '../../checks/lint/codes.ts';
import { flowRemedy, isAboutFlowModel } from '../../notations/flows/flow-words.ts';

export interface TextOptions {
  /** If the codes are given, a finding's remedy follows it on an indented line. */
  readonly codes?: CodeTable;
  /** The text has no colours by default. */
  readonly isColoured?: boolean;
}

/** The lines of the findings and a summary, without a line break at the end. */
export function formatFindings(
  findings: readonly Finding[],
  { codes = {}, isColoured = false }: TextOptions = {},
): string {
  const { errorCount, warningCount } = countFindings(findings);
  const summary = `${inWords(errorCount, 'error')}, ${inWords(warningCount, 'warning')}`;
  const lines = findings.flatMap((finding) => {
    const remedy = remedyOf(finding.code, codes, finding.place);
    const isNews = remedy !== null && !messageHasRemedy(finding, remedy);
    const names = Object.entries(finding.names ?? {}).map(([id, name]) => `${id} is the ${name}.`);
    const notes = [...(isNews ? [remedy] : []), ...names.map(onOneLine)];
    return [formatFinding(finding, isColoured), ...notes.map((note) => `    ${note}`)];
  });
  return [...lines, summary].join('\n');
}

/** Formats the findings as docs/reference/lint.md describes. Each has its remedy, or null. */
export function formatFindingsJson(findings: readonly Finding[], codes: CodeTable): string {
  const listed = findings.map(({ code, severity, message, place, isAdvice, names }) => {
    const remedy = remedyOf(code, codes, place);
    return { code, severity, message, remedy, place, isAdvice, names };
  });
  return JSON.stringify({ ...countFindings(findings), findings: listed }, null, 2);
}

export function countFindings(findings: readonly Finding[]): {
  readonly errorCount: number;
  readonly warningCount: number;
} {
  const errorCount = findings.filter(({ severity }) => severity === 'error').length;
  return { errorCount, warningCount: findings.length - errorCount };
}

/** Remedies are written for a refused deployment. These parts of them tell a reader of lint's output nothing. */
const REDUNDANT_PARTS = [
  /^Nothing was deployed\. /,
  /^Correct the \w+ at the (?:named|reported) line and column\b.*$/,
] as const;

/** Returns the advice that the finding's own message does not give, or null. */
export function remedyOf(code: string, codes: CodeTable, place: Finding['place'] = {}): string | null {
  const row = Object.hasOwn(codes, code) ? codes[code] : undefined;
  const remedy = REDUNDANT_PARTS.reduce((text, part) => text.replace(part, ''), row?.remedy ?? '');
  if (remedy === '') return null;
  return isAboutFlowModel({ code, place }) ? flowRemedy(remedy) : remedy;
}

/** Tells whether the message already contains the remedy. The messages of lint's own checks, and of changes, always do. */
function messageHasRemedy({ code, message }: Finding, remedy: string): boolean {
  const advice = remedy.replace(/\.$/, '').toLowerCase();
  return Object.hasOwn(lintCodes, code) || hasOwnRemedy(code) || message.toLowerCase().includes(advice);
}

function inWords(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? '' : 's'}`;
}

const colours = { error: 31, warning: 33 } as const satisfies Record<Finding['severity'], number>;

function formatFinding({ code, severity, message, place }: Finding, isColoured: boolean): string {
  const position = [place.file ?? '(package)', place.line, place.column]
    .filter((part) => part !== undefined)
    .join(':');
  const element = place.elementId === undefined ? '' : ` [${place.elementId}]`;
  const shown = isColoured ? `\u001b[${colours[severity]}m${severity}\u001b[39m` : severity;
  return `${onOneLine(position)} ${shown} ${code}${onOneLine(`${element} ${message}`)}`;
}

/** Replaces line breaks and control characters, so that a message cannot forge a line or control the terminal. */
export function onOneLine(text: string): string {
  return text.replace(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, ' ');
}
