import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { isJsonObject } from '../http/parse-request.ts';

/** JSON with sorted keys. The protocol compares a repeated request by its meaning, while receipts compare bytes. */
export function canonicalJson(value: unknown): string {
  return toPlainJson(sorted(value));
}

function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (!isJsonObject(value)) return value;
  return Object.fromEntries(
    Object.keys(value)
      .toSorted()
      .map((key) => [key, sorted(value[key])]),
  );
}
