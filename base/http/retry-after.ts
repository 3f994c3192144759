import { DateTime } from 'luxon';

/** Reads seconds, or an HTTP date in any of its three forms (RFC 9110 §5.6.7), as milliseconds from `nowMs`. Anything else gives null. */
export function parseRetryAfter(header: string | null, nowMs: number): number | null {
  if (header === null) return null;
  const text = header.trim();
  if (/^\d{1,9}$/.test(text)) return Number(text) * 1000;
  const at = DateTime.fromHTTP(text);
  return at.isValid ? Math.max(0, at.toMillis() - nowMs) : null;
}
