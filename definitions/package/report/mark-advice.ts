/** Marks the warnings that count for less under the package's edition (`new-findings.ts`). */
import type { Finding } from '../../../base/engine-error.ts';
import type { Edition } from '../../edition.ts';
import { ADVICE_CODES, asAdvice, countedFrom, NEW_CODES, newFinding } from '../../new-findings.ts';
import { findingCodes } from './finding-codes.ts';

/** Errors stay as they are, because a package that has one cannot run. */
export function markAdvice(
  holder: { readonly edition: Edition },
  findings: readonly Finding[],
): readonly Finding[] {
  return findings.map((finding) => {
    if (finding.severity !== 'warning') return finding;
    const countsFrom = finding.countsFrom ?? findingCodes[finding.code]?.countsFrom;
    const marked = countsFrom === undefined ? finding : countedFrom(holder, finding, countsFrom);
    if (ADVICE_CODES.includes(finding.code)) return asAdvice(marked);
    const since = NEW_CODES[finding.code];
    return since === undefined ? marked : newFinding(holder, marked, since);
  });
}
