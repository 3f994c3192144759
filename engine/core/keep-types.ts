/** JSON shows a date, a time or a duration as a string. This file gives an edited value back the types that it had. */
import { toPlainJson } from '../../definitions/data/values/plain-json.ts';
import { isContext, ownProperty, Temporal, type Value } from '../../definitions/data/values/value.ts';
import { temporalOf } from '../../definitions/feel/temporal/fields.ts';
import { fieldsFromText } from '../../definitions/feel/temporal/parse.ts';
import { ElementFailure } from './state/element-failure.ts';

/** @throws ElementFailure if a string stands in the place of a date, a time or a duration, and is not one */
export function withTypesOf(stored: Value | undefined, edited: Value, path: string): Value {
  if (stored instanceof Temporal && typeof edited === 'string') {
    const typed = edited === stored.text ? stored : temporalOf(fieldsFromText(stored.kind, edited));
    if (typed !== null) return typed;
    throw new ElementFailure(
      'SUTRA.CORE.TYPE_NOT_KEPT',
      `${path} is a ${stored.kind}, and its new text is not one`,
    );
  }
  if (Array.isArray(stored) && Array.isArray(edited))
    return itemsWithTypes(stored as Value[], edited as Value[], path);
  if (!isContext(stored) || !isContext(edited)) return edited;
  return Object.fromEntries(
    Object.entries(edited).map(([key, value]) => [
      key,
      withTypesOf(ownProperty(stored, key), value, `${path}.${key}`),
    ]),
  );
}

/**
 * Items may have been added, removed or moved, so an unchanged item is found by its JSON. The changed items take the types of
 * the remaining ones in order, and any further item takes those of the list's last.
 */
function itemsWithTypes(stored: readonly Value[], edited: readonly Value[], path: string): Value {
  const [storedTexts, editedTexts] = [stored.map(toPlainJson), edited.map(toPlainJson)];
  const byText = new Map(storedTexts.map((text, index) => [text, stored[index]]));
  const keptTexts = new Set(editedTexts);
  const remaining = stored.filter((_, index) => !keptTexts.has(storedTexts[index] ?? '')).reverse();
  return edited.map((item, index) => {
    const text = editedTexts[index] ?? '';
    const same = storedTexts[index] === text ? stored[index] : byText.get(text);
    if (same !== undefined) return same;
    return withTypesOf(remaining.pop() ?? stored.at(-1), item, `${path}[${index + 1}]`);
  });
}
