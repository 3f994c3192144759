/**
 * A finding that a release adds must not fail a pipeline that passed, even a strict one. So the row of its code has `countsFrom`,
 * the first edition that the last release lacks. A new finding with an older code has that field itself.
 *
 * Releases up to 0.7.0 spared only pipelines without `--strict`. Their findings are advice, which `--strict` counts.
 */
import type { Finding } from '../base/engine-error.ts';
import { hasBehaviour, hasReached, type Edition } from './edition.ts';

type EditionHolder = { readonly edition?: Edition | undefined } | null | undefined;

/** Each warning with one of these codes is advice below this edition. The list is closed. */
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

/** Each warning with one of these codes is advice under every edition. `asAdvice` marks a single finding. */
export const ADVICE_CODES: readonly string[] = [
  'SUTRA.CHANGE.SENDERS_UNKNOWN',
  'SUTRA.CHANNELS.CODEC_MISSING',
  'SUTRA.CHANNELS.EFFECT_DROPPED',
  'SUTRA.CHANNELS.PATH_HAS_NO_PARAMETERS',
  'SUTRA.CHANNELS.QUERY_NOT_LISTED',
  'SUTRA.CHANNELS.WEBHOOK_KEY_MISSING',
  // `keptMeaning` reports this code.
  'SUTRA.DIALECT.EARLIER_EDITION',
  'SUTRA.FLOWS.NUMBER_QUOTED',
  'SUTRA.LINT.ALIAS_NEVER_MATCHES',
  'SUTRA.LINT.BUFFER_DROPS_MESSAGES',
  'SUTRA.LINT.CODE_MISSING',
  'SUTRA.LINT.DECISION_INPUT_MISSING',
  'SUTRA.LINT.DEDUP_KEY_CONSTANT',
  'SUTRA.LINT.DOUBT_REACHES_HANDLER',
  'SUTRA.LINT.EDITION_MISSING',
  'SUTRA.LINT.END_MISSING',
  'SUTRA.LINT.RESPONSE_CANNOT_COME',
  'SUTRA.LINT.TASK_FOR_NOBODY',
  'SUTRA.LINT.TASK_WITHOUT_KIND',
  'SUTRA.LINT.WAIT_HIDDEN_BY_START',
  'SUTRA.LINT.ZONE_ABBREVIATED',
  'SUTRA.LINT.ZONE_MISSING',
  'SUTRA.LINT.STORE_KEY_HAS_ZONE',
  'SUTRA.LINT.PATHS_NOT_JOINED',
  'SUTRA.LINT.ALL_FLOWS_TAKEN',
  'SUTRA.LINT.REMINDER_INTERRUPTS',
  'SUTRA.LINT.RESULT_OVERWRITTEN',
  'SUTRA.LINT.DECISION_IGNORED',
  'SUTRA.LINT.LOOP_CONDITION_FIXED',
  'SUTRA.LINT.ITEM_UNUSED',
  'SUTRA.LINT.WRITE_SKIPPED',
  'SUTRA.LINT.MESSAGE_ADDED_AGAIN',
  'SUTRA.LINT.CASES_SWAPPED',
  'SUTRA.LINT.LIST_GROWS',
  'SUTRA.LINT.CALL_NOT_AUDITED',
  'SUTRA.LINT.CONDITION_MAY_BE_NULL',
  'SUTRA.LINT.RESULT_SET_LATE',
  'SUTRA.LINT.INPUT_MISSING',
  'SUTRA.LINT.KEYS_NOT_STABLE',
  'SUTRA.LINT.NUMBER_MISREAD',
  'SUTRA.LINT.MONTHS_FOR_MINUTES',
  'SUTRA.LINT.VALUE_NOT_COVERED',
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

/**
 * Returns the finding as it is from that edition on, and below it as a warning that counts for nothing.
 * @param countsFrom may be an edition that no release has yet
 */
export function countedFrom(
  { edition }: { readonly edition: Edition },
  { countsFrom: _, ...finding }: Finding,
  countsFrom: number,
): Finding {
  return hasReached(edition, countsFrom) ? finding : { ...asAdvice(finding), countsFrom };
}

/** Whether a finding that `markAdvice` has seen can fail a command or a request, at least a strict one. */
export function isCounted({ countsFrom }: Finding): boolean {
  return countsFrom === undefined;
}
