/**
 * Prepares a failure's message and details for storage. They are the only input that is changed rather than refused, because a
 * failure that cannot be reported is worse than one that loses its end.
 */
import { redactSecrets } from '../../base/redact-secrets.ts';

/** A failure's message is cut at this length. A longer message of a BPMN error is refused, because it is process data. */
export const MAX_MESSAGE_LENGTH = 4_000;
export const MAX_DETAILS_LENGTH = 100_000;

/** This many characters are reserved for the note that says how much was cut. */
const MARK_LENGTH = 60;

/** Redacts before it cuts, because half of a secret may no longer look like one. */
export function storedText(text: string, maxLength = MAX_MESSAGE_LENGTH): string {
  return boundedText(redactSecrets(text), maxLength);
}

/**
 * Cuts a string to `maxLength` characters, including a note of how much was cut. Characters that PostgreSQL cannot store (NUL,
 * half surrogate pairs) become U+FFFD.
 */
export function boundedText(text: string, maxLength = MAX_MESSAGE_LENGTH): string {
  if (text.length <= maxLength) return clean(text);
  let end = maxLength - MARK_LENGTH;
  // A pair that is cut in two would become a replacement character.
  if (/[\ud800-\udbff]/.test(text.charAt(end - 1))) end -= 1;
  return `${clean(text.slice(0, end))} [${text.length - end} more characters were cut]`;
}

function clean(text: string): string {
  return text.toWellFormed().replaceAll('\u0000', '\uFFFD');
}
