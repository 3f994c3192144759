/**
 * A finding that a release adds must not fail a pipeline that passed. Below that release's edition, such a finding is
 * advice: a warning that lint shows, but does not count for its exit code.
 */
import type { Finding } from '../base/engine-error.ts';
import { hasBehaviour, type Edition } from './edition.ts';

type EditionHolder = { readonly edition?: Edition | undefined } | null | undefined;

/** Each warning with one of these codes counts from this edition on. A new finding with an older code needs `newFinding`. */
export const NEW_CODES: Readonly<Record<string, 4 | 5>> = {
  'SUTRA.PACKAGE.ORIGINAL_UNSUPPORTED': 4,
  'SUTRA.TEMPLATE.ESCAPING_UNKNOWN': 4,
  'SUTRA.DIALECT.LOOP_IGNORED': 4,
  'SUTRA.FLOWS.KEY_IGNORED': 4,
  // Release 0.3.0 reported this code, but did not count it.
  'SUTRA.LINT.FAILURE_NOT_RETRIED': 4,
  'SUTRA.LINT.ERROR_NEVER_THROWN': 5,
  'SUTRA.LINT.ERROR_NOT_CAUGHT': 5,
};

/** Returns the finding as it is from edition `since` on, and as advice below. */
export function newFinding(holder: EditionHolder, finding: Finding, since: 4 | 5 = 4): Finding {
  if (hasBehaviour(holder, since === 4 ? 'new-findings-count' : 'newer-findings-count')) return finding;
  return { ...finding, severity: 'warning', isAdvice: true };
}

/** Applies `newFinding` to the warnings that have one of `NEW_CODES`. The warnings of `keptMeaning` are always advice. */
export function markAdvice(holder: EditionHolder, findings: readonly Finding[]): readonly Finding[] {
  return findings.map((finding) => {
    if (finding.code === 'SUTRA.DIALECT.EARLIER_EDITION') return { ...finding, isAdvice: true };
    const since = NEW_CODES[finding.code];
    return finding.severity === 'warning' && since !== undefined
      ? newFinding(holder, finding, since)
      : finding;
  });
}
