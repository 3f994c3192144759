/**
 * Formats the results of scenarios as text or JSON. A scenario takes one line, and no name or value can start another. A failed
 * scenario also shows the path taken, and each mismatch with its place and its expected and actual values.
 */
import type { Finding } from '../base/engine-error.ts';
import { onOneLine } from '../definitions/package/report/format.ts';
import type { Mismatch, ScenarioResult } from '../server/simulator/run-scenarios.ts';

export function formatResult(result: ScenarioResult): string {
  const { name, file, durationMs, mismatches } = result;
  const status = result.isPassed ? 'passed' : 'FAILED';
  const lines = [`${status}  ${onOneLine(name)} (${onOneLine(file)}, ${String(durationMs)} ms)`];
  if (!result.isPassed) lines.push(...mismatches.flatMap(mismatchLines), ...instanceLines(result));
  return lines.join('\n');
}

function mismatchLines({ code, message, place, expected, found }: Mismatch): readonly string[] {
  const at = [place.file, place.line, place.column].filter((part) => part !== undefined).join(':');
  return [
    `    ${onOneLine(`${at} ${code} ${message}`.trimStart())}`,
    ...(expected === null ? [] : [`        expected: ${onOneLine(expected)}`]),
    ...(found === null ? [] : [`        found:    ${onOneLine(found)}`]),
  ];
}

function instanceLines({ instance }: ScenarioResult): readonly string[] {
  if (instance === null) return ['    no instance was started'];
  const { processId, status, path, waitingAt } = instance;
  const waits = waitingAt.length === 0 ? '' : `, waiting at ${waitingAt.join(', ')}`;
  return [`    ${onOneLine(`${processId} is ${status}${waits}; its path: ${path.join(' → ')}`)}`];
}

export function formatSummary(results: readonly ScenarioResult[], findings: readonly Finding[]): string {
  const failedCount = results.filter(({ isPassed }) => !isPassed).length;
  const unreadable = new Set(findings.map(({ place }) => place.file)).size;
  const parts = [
    `${String(results.length - failedCount)} passed`,
    `${String(failedCount)} failed`,
    ...(unreadable === 0 ? [] : [`${String(unreadable)} not run`]),
  ];
  return parts.join(', ');
}

/** docs/reference/testing.md describes this JSON. `findings` are the errors of scenario files that cannot be run. */
export function formatResultsJson(results: readonly ScenarioResult[], findings: readonly Finding[]): string {
  const failedCount = results.filter(({ isPassed }) => !isPassed).length;
  return JSON.stringify(
    { passedCount: results.length - failedCount, failedCount, findings, scenarios: results },
    null,
    2,
  );
}
