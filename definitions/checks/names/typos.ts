/** Tells a typing mistake from two names that are only alike. */

/** Whether one letter was dropped, added or replaced, or two neighbours were swapped. */
export function isOneKeyApart(one: string, other: string): boolean {
  return differenceOf(one, other) !== null;
}

/** Words that differ only in these endings are usually both meant: `item` and `items`, `payer` and `payee`, `planA` and `planB`. */
const ENDING = /(?:(?<=e)[der]|(?<![A-Z])[A-Z])?s?$/;
/** Below these lengths, many real words are one letter apart: `to` and `top`, `date` and `rate`. */
const MIN_LENGTH = 4;
const MIN_LENGTH_IF_REPLACED = 6;

/** Whether the names are one key apart, in a way in which two real words seldom are. */
export function isLikelyTypo(one: string, other: string): boolean {
  const difference = differenceOf(one, other);
  const length = Math.max(one.length, other.length);
  if (difference === null || length < MIN_LENGTH) return false;
  const [stem, otherStem] = [one.replace(ENDING, ''), other.replace(ENDING, '')];
  if (stem === otherStem) return false;
  const { index, isReplaced } = difference;
  if (!isReplaced) return true;
  // Another system may write `Amount` for `amount`, or `orderID` for `orderId`.
  if (one.toLowerCase() === other.toLowerCase())
    return index > 0 && ![one, other].some((name) => name.endsWith('ID'));
  // A letter that is a word of its own is a prefix, as in `xOffset` and `yOffset`.
  return length >= MIN_LENGTH_IF_REPLACED && !wordsOf(one).includes(one.charAt(index));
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
