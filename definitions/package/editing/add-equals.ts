/** Turns texts of a flow into expressions, and leaves the rest of the file as its author saved it. */
import type { Place } from '../../../base/engine-error.ts';
import { decodeFileText } from '../../../base/file-text.ts';
import { encodeLike } from './encode-like.ts';

/** @param places those of the first character of each text */
export function withEquals(content: Uint8Array, places: readonly Place[]): Uint8Array {
  const lines = (decodeFileText(content) ?? '').split(/\r?\n/);
  const lastFirst = places.toSorted((one, other) => (other.column ?? 0) - (one.column ?? 0));
  for (const { line = 1, column = 1 } of lastFirst) {
    const text = lines[line - 1] ?? '';
    lines[line - 1] = `${text.slice(0, column - 1)}=${text.slice(column - 1)}`;
  }
  return encodeLike(content, lines.join('\n'));
}
