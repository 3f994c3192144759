/**
 * A finding that a release adds must not fail a pipeline that passed. Below that release's edition, such a finding is
 * advice: a warning that lint shows, but does not count for its exit code. A release without an edition adds only advice.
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

/** Each warning with one of these codes is advice under every edition. A new finding with an older code needs `asAdvice`. */
export const ADVICE_CODES: readonly string[] = [
  'SUTRA.CHANNELS.EFFECT_DROPPED',
  // `keptMeaning` reports this code.
  'SUTRA.DIALECT.EARLIER_EDITION',
  'SUTRA.LINT.ALIAS_NEVER_MATCHES',
  'SUTRA.LINT.BUFFER_DROPS_MESSAGES',
  'SUTRA.LINT.CODE_MISSING',
  'SUTRA.LINT.DECISION_INPUT_MISSING',
  'SUTRA.LINT.DEDUP_KEY_CONSTANT',
  'SUTRA.LINT.EDITION_MISSING',
  'SUTRA.LINT.TASK_FOR_NOBODY',
  'SUTRA.LINT.TASK_WITHOUT_KIND',
  'SUTRA.LINT.ZONE_MISSING',
  'SUTRA.LINT.CALL_NOT_AUDITED',
  'SUTRA.LINT.CONDITION_MAY_BE_NULL',
  'SUTRA.LINT.RESULT_SET_LATE',
  'SUTRA.LINT.INPUT_MISSING',
  'SUTRA.LINT.KEYS_NOT_STABLE',
  'SUTRA.LINT.NUMBER_MISREAD',
  'SUTRA.LINT.NAME_MISSPELT',
  'SUTRA.LINT.FIELD_NOT_SENT',
  'SUTRA.LINT.VALUE_MAY_BE_NULL',
  'SUTRA.LINT.RULES_LEAVE_GAP',
  'SUTRA.LINT.RULES_OVERLAP',
  'SUTRA.LINT.RULE_EMPTY',
  'SUTRA.LINT.RULE_NEVER_MATCHES',
  'SUTRA.LINT.WORD_UNQUOTED',
  'SUTRA.LINT.UNDO_DATA_OVERWRITTEN',
  'SUTRA.LINT.UNDO_LEFT_BEHIND',
  'SUTRA.LINT.UNDO_ON_COPY',
];

export function asAdvice(finding: Finding): Finding {
  return { ...finding, severity: 'warning', isAdvice: true };
}

/** Returns the finding as it is from edition `since` on, and as advice below. */
export function newFinding(holder: EditionHolder, finding: Finding, since: 4 | 5 = 4): Finding {
  if (hasBehaviour(holder, since === 4 ? 'new-findings-count' : 'newer-findings-count')) return finding;
  return asAdvice(finding);
}

/** Applies `newFinding` to the warnings that have one of `NEW_CODES`, and `asAdvice` to those with one of `ADVICE_CODES`. */
export function markAdvice(holder: EditionHolder, findings: readonly Finding[]): readonly Finding[] {
  return findings.map((finding) => {
    if (finding.severity !== 'warning') return finding;
    if (ADVICE_CODES.includes(finding.code)) return asAdvice(finding);
    const since = NEW_CODES[finding.code];
    return since === undefined ? finding : newFinding(holder, finding, since);
  });
}
