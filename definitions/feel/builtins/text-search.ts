/**
 * Finds a substring in linear time.
 *
 * JavaScript's own search can take the product of both lengths on repetitive strings, as when a million `a` are searched for a
 * `b` between many `a`. So a substring of more than a few characters is found with the Knuth-Morris-Pratt algorithm.
 */
import type { Meter } from '../budget.ts';

/** A substring of up to this length is found with `indexOf`, whose worst case is then still linear in the text. */
const SHORT_LENGTH = 8;
/** The extra cost factor when searching for a long substring, which takes 5 to 10 ns for each character. */
const LONG_COST = 2;

/** Returns the first index of `searched` in `text`, or -1. It charges for the full length of both. */
export function indexOfText(text: string, searched: string, meter: Meter): number {
  meter.spendCharacters(text.length + searched.length);
  if (searched.length >= text.length) return text === searched ? 0 : -1;
  if (searched.length <= SHORT_LENGTH) return text.indexOf(searched);
  meter.spendCharacters((text.length + searched.length) * LONG_COST);
  return search(text, unitsOf(searched));
}

function unitsOf(text: string): Uint16Array {
  const units = new Uint16Array(text.length);
  for (let at = 0; at < text.length; at += 1) units[at] = text.charCodeAt(at);
  return units;
}

function search(text: string, searched: Uint16Array): number {
  const borders = bordersOf(searched);
  let matched = 0;
  for (let at = 0; at < text.length; at += 1) {
    const unit = text.charCodeAt(at);
    while (matched > 0 && searched[matched] !== unit) matched = borders[matched - 1] ?? 0;
    if (searched[matched] === unit) matched += 1;
    if (matched === searched.length) return at - matched + 1;
  }
  return -1;
}

/** Builds the Knuth-Morris-Pratt table: for each prefix, the length of the longest shorter prefix that is also its suffix. */
function bordersOf(text: Uint16Array): Uint32Array {
  const borders = new Uint32Array(text.length);
  let length = 0;
  for (let at = 1; at < text.length; at += 1) {
    const unit = text[at];
    while (length > 0 && text[length] !== unit) length = borders[length - 1] ?? 0;
    if (text[length] === unit) length += 1;
    borders[at] = length;
  }
  return borders;
}
