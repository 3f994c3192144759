/** Tells a typing mistake from two names that are only alike. */
import { SIMILAR_WORDS } from './similar-words.ts';

/** Whether one letter was dropped, added or replaced, or two neighbours were swapped. Two known words do not count. */
export function isOneKeyApart(one: string, other: string): boolean {
  return differenceOf(one, other) !== null && !areBothKnown(one, other);
}

/** Matches the country or language in `sales-de` and `de_CH`. */
const REGION = /(?<=[-_])(?!id$)[a-z]{2}$/i;

function areBothKnown(one: string, other: string): boolean {
  if (one.toLowerCase() === other.toLowerCase()) return false;
  if (one.replace(REGION, '') === other.replace(REGION, '')) return true;
  const others = wordsOf(other);
  const isKnown = (word = ''): boolean => SIMILAR_WORDS.has(word.toLowerCase());
  return wordsOf(one).some((word, at) => word !== others[at] && isKnown(word) && isKnown(others[at]));
}

/** Words that differ only in these endings are usually both meant: `item` and `items`, `payer` and `payee`, `planA` and `planB`. */
const ENDING = /(?:(?<=e)[der]|(?<![A-Z])[A-Z])?s?$/;
/** Below these lengths, many real words are one letter apart: `to` and `top`, `date` and `rate`. */
const MIN_LENGTH = 4;
const MIN_LENGTH_IF_REPLACED = 6;

/** Whether the names are one key apart, and are not two forms of one word. */
export function mayBeTypo(one: string, other: string): boolean {
  const difference = differenceOf(one, other);
  if (difference === null || areFormsOfOneWord(one, other) || areBothKnown(one, other)) return false;
  // Another system may write `Amount` for `amount`, or `orderID` for `orderId`.
  if (one.toLowerCase() === other.toLowerCase())
    return difference.index > 0 && ![one, other].some((name) => name.endsWith('ID'));
  // A letter that is a word of its own is a prefix, as in `xOffset` and `yOffset`.
  return !difference.isReplaced || !wordsOf(one).includes(one.charAt(difference.index));
}

/** Whether the names may be a typo, and are so long that they are seldom two real words. */
export function isLikelyTypo(one: string, other: string): boolean {
  if (!mayBeTypo(one, other) || extendsCode(one, other) || extendsCode(other, one)) return false;
  const isReplaced = differenceOf(one.toLowerCase(), other.toLowerCase())?.isReplaced === true;
  return Math.max(one.length, other.length) >= (isReplaced ? MIN_LENGTH_IF_REPLACED : MIN_LENGTH);
}

/** One short code often begins with another, as `USDT` does with `USD`. */
function extendsCode(long: string, short: string): boolean {
  return /^[A-Z]{3}$/.test(short) && long.startsWith(short);
}

function areFormsOfOneWord(one: string, other: string): boolean {
  // Most nouns in -er leave no word without their last letter, as `order` and `number` show.
  if (one === `${other}r` || other === `${one}r`) return false;
  return one.replace(ENDING, '') === other.replace(ENDING, '');
}

function wordsOf(name: string): readonly string[] {
  return name.split(/[-_. ]|(?=[A-Z][a-z])/);
}

/** Only letters count, because `line1` and `line2`, or `order-id` and `order_id`, differ on purpose. */
function differenceOf(one: string, other: string): { index: number; isReplaced: boolean } | null {
  const [short, long] = one.length <= other.length ? [one, other] : [other, one];
  if (one === other || long.length - short.length > 1 || long.length < 2) return null;
  let index = 0;
  while (short[index] === long[index]) index += 1;
  if (!/\p{L}/u.test(long.charAt(index))) return null;
  const rest = long.slice(index + 1);
  if (short.length < long.length) return short.slice(index) === rest ? { index, isReplaced: false } : null;
  if (short.slice(index + 1) === rest) return { index, isReplaced: true };
  const swapped = rest.charAt(0) + long.charAt(index) + rest.slice(1);
  return short.slice(index) === swapped ? { index, isReplaced: false } : null;
}
