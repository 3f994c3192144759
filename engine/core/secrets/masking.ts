/** Makes the form of a value or a text that readers get. Every view and the history use these functions. */
import { isJavaObject } from '../../../definitions/data/values/java-object.ts';
import { isContext, type Value } from '../../../definitions/data/values/value.ts';
import type { Mark, Secrets } from './mark-types.ts';
import {
  CLEAN,
  fieldOf,
  flattened,
  hiddenBy,
  isClean,
  namesIn,
  REDACTED,
  UNKNOWN,
  type Names,
} from './mark.ts';

/** This stands for a hidden key, code or name. */
export const WITHHELD_TEXT = '[withheld]';

export function withheld(cause: string): Value {
  return cause === REDACTED ? REDACTED : { withheld: cause };
}

/** Only the last errors are stored as they were reported. */
const HOW_TO_SEE = {
  error: 'sutra instance reveal shows the last errors',
  note: 'sensitive: false on its channel would show it',
  reason: 'it is not stored',
} as const;

export type TextKind = keyof typeof HOW_TO_SEE;

/** Returns the text that stands for a hidden error, a worker's note, or the reason for a refusal or repair. */
export function withheldText(cause: string, kind: TextKind = 'error'): string {
  const origin = cause === UNKNOWN || cause === REDACTED ? 'a secret' : `the sensitive ${cause}`;
  return `${WITHHELD_TEXT} (it may tell ${origin}; ${HOW_TO_SEE[kind]})`;
}

/** Returns the value without its hidden parts. It is the same object if it has none. */
export function masked(value: Value, mark: Mark, names: Names): Value {
  if (isClean(mark) && namesIn(value, names).length === 0) return value;
  // A serialised object cannot be masked in part.
  const cause = hiddenBy(isJavaObject(value) ? flattened(mark, value, names) : mark);
  const isWhole = isJavaObject(value) || (cause !== null && mark.fields === undefined);
  if (isWhole || (!Array.isArray(value) && !isContext(value)))
    return cause === null ? value : withheld(cause);
  if (Array.isArray(value)) {
    const items = value as readonly Value[];
    const shown = items.map((item) => masked(item, mark, names));
    return shown.every((item, index) => item === items[index]) ? items : shown;
  }
  // The other keys of a hidden context may be data, so they are left out.
  const listed = cause === null ? null : new Set(mark.fields?.map(([key]) => key));
  const entries = Object.entries(value)
    .filter(([key]) => listed?.has(key) !== false)
    .map(([key, inner]) => [key, masked(inner, fieldOf(mark, key, names), names)] as const);
  if (cause !== null) return { ...Object.fromEntries(entries), withheld: cause };
  return entries.every(([key, inner]) => inner === (value as Record<string, Value>)[key])
    ? value
    : Object.fromEntries(entries);
}

export function maskedBody(body: Value, { names, body: mark = CLEAN }: Secrets): Value {
  return masked(body, mark, new Set(names));
}
