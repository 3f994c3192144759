/**
 * A finding that release 0.3.0 did not report must not fail a pipeline that passed. Unless the package names edition 4,
 * such a finding is advice: a warning that lint shows, but does not count for its exit code.
 */
import type { Finding } from '../base/engine-error.ts';
import { hasBehaviour, type Edition } from './edition.ts';

type EditionHolder = { readonly edition?: Edition | undefined } | null | undefined;

/** Every warning with one of these codes is new. A new finding with an older code needs `newFinding`. */
export const NEW_CODES: readonly string[] = [
  'SUTRA.PACKAGE.ORIGINAL_UNSUPPORTED',
  'SUTRA.TEMPLATE.ESCAPING_UNKNOWN',
  'SUTRA.DIALECT.LOOP_IGNORED',
  'SUTRA.FLOWS.KEY_IGNORED',
  'SUTRA.PACKAGE.MEANING_CHANGED',
  // Release 0.3.0 reported this code, but did not count it.
  'SUTRA.LINT.FAILURE_NOT_RETRIED',
];

export function newFinding(holder: EditionHolder, finding: Finding): Finding {
  if (hasBehaviour(holder, 'new-findings-count')) return finding;
  return { ...finding, severity: 'warning', isAdvice: true };
}

/** Applies `newFinding` to the warnings that have one of `NEW_CODES`. */
export function markNewCodes(holder: EditionHolder, findings: readonly Finding[]): readonly Finding[] {
  return findings.map((finding) =>
    finding.severity === 'warning' && NEW_CODES.includes(finding.code)
      ? newFinding(holder, finding)
      : finding,
  );
}
