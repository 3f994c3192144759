/** Hides sensitive values in the data that a turn stores beside an instance: its history's payloads, and the summaries of tasks. */
import { isContext, type Value } from '../../../definitions/data/values/value.ts';
import { mapLeaves } from '../messages/redactions.ts';
import { keysIn } from './former-names.ts';
import { WITHHELD_TEXT } from './hidden-spans.ts';
import { searchableText, type SensitiveValues } from './sensitive-values.ts';

/** The payload keeps its shape, on which the readers of a decision's record rely. */
export function withHiddenScalars(payload: Value, values: SensitiveValues): Value {
  const isHidden = (text: string): boolean => values.quotedIn(text).length > 0 || values.hasOptionIn(text);
  return mapLeaves(withoutQuotingKeys(payload, values), '', (key, leaf) =>
    key !== 'withheld' && isHidden(searchableText(leaf)) ? WITHHELD_TEXT : leaf,
  );
}

/** Whether a key has an option in it, or is a secret itself. A short field of a secret is often the name of another field. */
export function hasSecretKey(payload: Value, values: SensitiveValues): boolean {
  return [...keysIn(payload)]
    .map((key) => key.toLowerCase())
    .some((key) => values.hasOptionIn(key) || values.hasWhole(key));
}

function withoutQuotingKeys(value: Value, values: SensitiveValues): Value {
  if (Array.isArray(value))
    return (value as readonly Value[]).map((item) => withoutQuotingKeys(item, values));
  if (!isContext(value)) return value;
  // The names of a record's own parts have no space, and must stay.
  const texts = Object.keys(value).filter((key) => key.includes(' '));
  if (texts.some((text) => values.quotedIn(text.toLowerCase()).length > 0)) return WITHHELD_TEXT;
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [key, withoutQuotingKeys(inner, values)]),
  );
}
