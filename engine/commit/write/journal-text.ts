/**
 * Serialises the history entries of a turn for its history row.
 *
 * J1 Whatever an audited payload contains, the row can be written, and can be cast to `jsonb` in SQL.
 */
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import type { JournalEntry } from '../../turns/instance-work.ts';

/** This bounds all payloads of one turn together. A row could hold far more, but a turn may send ten thousand. It is a guess. */
const MAX_TURN_BYTES = 4 * 1024 * 1024;

/** @param maxPayloadBytes a larger payload is replaced by its size */
export function journalText(entries: readonly JournalEntry[], maxPayloadBytes: number): string {
  if (entries.every(({ payload }) => payload === undefined)) return JSON.stringify(entries);
  let left = MAX_TURN_BYTES;
  const written = entries.map(({ detail, payload, ...place }) => {
    if (payload === undefined) return { ...place, detail };
    const text = toPlainJson(payload);
    const bytes = Buffer.byteLength(text);
    if (bytes > Math.min(left, maxPayloadBytes) || UNSTORABLE.test(text)) {
      return { ...place, detail: { ...detail, payload: { omitted: bytes } } };
    }
    left -= bytes;
    return { ...place, detail: { ...detail, payload } };
  });
  return toPlainJson(written);
}

/** `jsonb` refuses a NUL and half of a surrogate pair, both of which JSON writes as an escape. */
const UNSTORABLE = /\\u(?:0000|d[89a-f])/;
