/** A duration in `channels.yaml`. */
import { formatDuration, parseDuration } from '../../../base/iso8601.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { YamlEntry } from '../yaml/reader.ts';

/** Reads a duration. Returns null if it is absent, or after reporting an error. @param owner follows the key in messages */
export function readDuration(
  entry: YamlEntry,
  key: string,
  owner: string,
  minMs: number,
  ceilingMs: number | undefined,
): number | null {
  const text = entry.text(key);
  if (text === undefined) return null;
  const result = parseDuration(text);
  if (!result.ok) {
    entry.error('SUTRA.CHANNELS.VALUE_INVALID', `${key}${owner}: ${result.message}`, key);
    return null;
  }
  if (result.ms < minMs) {
    entry.error(
      'SUTRA.CHANNELS.VALUE_INVALID',
      `${key}${owner} is ${quoteText(text)}; it must be longer than PT0S`,
      key,
    );
    return null;
  }
  if (ceilingMs !== undefined && result.ms > ceilingMs) {
    const message = `${key}${owner} is ${text}; the operator's ceiling is ${formatDuration(ceilingMs)}`;
    entry.error('SUTRA.CHANNELS.CEILING_EXCEEDED', message, key);
    return null;
  }
  return result.ms;
}
