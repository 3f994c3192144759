/**
 * Decides where a text quotes a short field of a sensitive object. A card's `year: 2027` is in the order "ORD-2027-0042" by
 * chance, so such a field counts only as a word of its own. All texts here are in lower case.
 */
import type { NamedValue } from '../state/snapshot.ts';

/** A longer field is recognised anywhere, as an account number of eight digits is inside an IBAN. */
export const MAX_SHORT_CHARACTERS = 7;

/** Ids, dates and decimals are one word each. Scripts without case put no spaces between words, so their letters join nothing. */
const WORD = /[\p{Ll}\d]+(?:[-_/.][\p{Ll}\d]+)*/gu;
const JOINED_BEFORE = /[\p{Ll}\d][-_/.]?$/u;
const JOINED_AFTER = /^[-_/.]?[\p{Ll}\d]/u;

export function wordsIn(text: string): readonly string[] {
  return text.match(WORD) ?? [];
}

/** Returns the positions at which the text quotes the value. */
export function quotationsIn(text: string, [form, name, field]: NamedValue): readonly number[] {
  if (text === form) return [0];
  if (field?.isCommon === true) {
    const labels = [field.key, name.toLowerCase()];
    if (!wordsIn(text).some((word) => labels.includes(word))) return [];
  }
  const positions: number[] = [];
  for (let at = text.indexOf(form); at !== -1; at = text.indexOf(form, at + form.length))
    if (field === undefined || standsOut(text, at, at + form.length, field.key)) positions.push(at);
  return positions;
}

/** Whether the span is a word of its own, or follows its key as in "pin-4711". */
function standsOut(text: string, from: number, to: number, key: string): boolean {
  if (text.endsWith(key, from) || text.endsWith(key, from - 1)) return true;
  return (
    !JOINED_BEFORE.test(text.slice(Math.max(0, from - 2), from)) && !JOINED_AFTER.test(text.slice(to, to + 2))
  );
}
