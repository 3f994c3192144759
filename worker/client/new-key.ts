/**
 * Generates an idempotency key: a UUID of version 7, which has the time and 74 random bits (RFC 9562 §5.7). Keys that rise with
 * the time go to the end of the engine's indexes. A random key changes a random page, which PostgreSQL then logs in full.
 */
export function newKey(): string {
  const time = Date.now().toString(16).padStart(12, '0');
  return `${time.slice(0, 8)}-${time.slice(8)}-7${crypto.randomUUID().slice(15)}`;
}

/** All tries of one call have the same id in this header. */
export const SUBMISSION_HEADER = 'sutra-submission-id';

/** Only the client's own repeat can have met a key that the client has made up, so the caller's call was no duplicate. */
export function firstOutcome<Answer extends { readonly duplicate: boolean }>(
  answer: Answer,
  givenKey: string | undefined,
): Answer {
  return givenKey === undefined && answer.duplicate ? { ...answer, duplicate: false } : answer;
}
