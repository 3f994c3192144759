/** Formats instants as RFC 3339 on the hot path. It is faster than `toISOString`, which formats every field each time. */

/** Caches each second's string up to the decimal point. The times of current tasks fall within a few seconds. */
const seconds = new Map<number, string>();
const MAX_SECONDS = 64;

/** Returns the same string as `instant.toISOString()`. @throws RangeError for an invalid `Date` */
export function instantText(instant: Date): string {
  const ms = instant.getTime();
  const second = Math.floor(ms / 1000);
  let text = seconds.get(second);
  if (text === undefined) {
    text = instant.toISOString().slice(0, -4);
    if (seconds.size >= MAX_SECONDS) seconds.clear();
    seconds.set(second, text);
  }
  return `${text}${String(ms - second * 1000).padStart(3, '0')}Z`;
}
