/** Matches the patterns of `like` filters. */

export const MAX_PATTERN_CHARACTERS = 500;

/** Matches a pattern in which `any` stands for any string and `one` for one character. It never backtracks, so cannot hang. */
export function isLike(text: string, pattern: string, any = '%', one = '_'): boolean {
  const parts = pattern.split(any);
  const [head = '', ...rest] = parts;
  const tail = rest.pop();
  if (tail === undefined) return text.length === pattern.length && fitsAt(text, pattern, 0, one);
  if (text.length < head.length + tail.length || !fitsAt(text, head, 0, one)) return false;
  const end = text.length - tail.length;
  if (!fitsAt(text, tail, end, one)) return false;
  let at = head.length;
  for (const part of rest) {
    at = indexOfPart(text, part, at, one);
    if (at < 0 || at + part.length > end) return false;
    at += part.length;
  }
  return true;
}

/** The shift-and search: it compares 32 characters of the part in one step. Trying each position took seconds for 10 MB. */
function indexOfPart(text: string, part: string, from: number, one: string): number {
  if (!part.includes(one)) return text.indexOf(part, from);
  const words = (part.length + 31) >> 5;
  const maskOf = (char: string): Int32Array => {
    const mask = new Int32Array(words);
    for (let index = 0; index < part.length; index += 1) {
      if (part[index] === char || part[index] === one)
        mask[index >> 5] = (mask[index >> 5] ?? 0) | (1 << index);
    }
    return mask;
  };
  const masks = new Map(part.split('').map((char) => [char, maskOf(char)]));
  const otherwise = maskOf(one);
  // Bit n is set if the first n + 1 characters of the part match the text that ends at the current position.
  const fits = new Int32Array(words);
  for (let at = from; at < text.length; at += 1) {
    const mask = masks.get(text.charAt(at)) ?? otherwise;
    for (let word = 0, carry = 1; word < words; word += 1) {
      const before = fits[word] ?? 0;
      fits[word] = ((before << 1) | carry) & (mask[word] ?? 0);
      carry = before >>> 31;
    }
    if ((fits[words - 1] ?? 0) & (1 << (part.length - 1))) return at + 1 - part.length;
  }
  return -1;
}

function fitsAt(text: string, part: string, at: number, one: string): boolean {
  for (let index = 0; index < part.length; index += 1) {
    if (part[index] !== one && part[index] !== text[at + index]) return false;
  }
  return true;
}
