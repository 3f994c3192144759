/**
 * Splits the text of a long snapshot into pages, which are stored like large values under the hash of their text. A turn then
 * writes only the pages that it has changed, however many runs, outputs and compensation records a loop has gathered.
 *
 * - Where a page ends depends only on the text nearby, so a change leaves all other pages as they were.
 * - A page ends between two members of the JSON, so a search of the stored texts still finds every value whole.
 * - The list of the pages' ids is split in the same way, until it is short enough for the instance's row.
 */
import type { Value } from '../../../definitions/data/values/value.ts';

/** A shorter snapshot stays in its row. Its changed pages and their lists would be about as long as itself. */
const PAGED_FROM_LENGTH = 8_192;
const MAX_ROOT_LENGTH = 1_024;
/** A page is at least this long, and twice as long on average. */
const REACH = 512;

/** Earlier releases refuse a snapshot of this version. */
const ROOT_OPENING = '{"formatVersion":2,"depth":';
/** No JSON begins with this character, so it tells a page from a large value. */
const PAGE_MARK = '#';

/** A place where a page can end, with the hash of the member before it. */
interface Break {
  readonly at: number;
  readonly hash: number;
}

export function needsPages(text: string): boolean {
  return text.length >= PAGED_FROM_LENGTH;
}

export function isPaged(text: string): boolean {
  return text.startsWith(ROOT_OPENING);
}

export function isPage(text: string): boolean {
  return text.startsWith(PAGE_MARK);
}

/** Returns the text for the instance's row. @param keep stores a page and returns its id */
export function splitIntoPages(text: string, keep: (page: string) => string): string {
  if (!needsPages(text)) return text;
  let [list, depth] = [text, 0];
  while (list.length > MAX_ROOT_LENGTH) {
    list = JSON.stringify(pagesOf(list).map((page) => keep(PAGE_MARK + page)));
    depth += 1;
  }
  return `${ROOT_OPENING}${depth},"pages":${list}}`;
}

/**
 * Puts a paged snapshot together. If `find` lacks a page, the text is null: read the missing ones of `ids`, and call this again.
 * @param find gives a page by its id
 */
export function joinPages(
  root: string,
  find: (id: string) => Value | undefined,
): { readonly text: string | null; readonly ids: readonly string[] } {
  const { depth, pages } = JSON.parse(root) as { depth: number; pages: string[] };
  let [level, ids] = [pages, pages];
  for (let depthLeft = depth; ; depthLeft -= 1) {
    const found = level.map(find).filter((page) => typeof page === 'string');
    if (found.length < level.length) return { text: null, ids };
    const text = found.map((page) => page.slice(PAGE_MARK.length)).join('');
    if (depthLeft === 1) return { text, ids };
    level = JSON.parse(text) as string[];
    ids = ids.concat(level);
  }
}

/** A page ends at each break whose hash is the lowest within `REACH`. */
function pagesOf(text: string): readonly string[] {
  const breaks = breaksIn(text);
  const ends = breaks.filter(
    (own, index) => isLowest(breaks, own, index, -1) && isLowest(breaks, own, index, 1),
  );
  return [0, ...ends.map(({ at }) => at)].map((start, index) => text.slice(start, ends[index]?.at));
}

function isLowest(breaks: readonly Break[], own: Break, ownIndex: number, direction: 1 | -1): boolean {
  for (let index = ownIndex + direction; ; index += direction) {
    const other = breaks[index];
    if (other === undefined || Math.abs(other.at - own.at) >= REACH) return true;
    if (other.hash < own.hash) return false;
  }
}

/** Lists the breaks after the members that occur only once. A member that every run has, such as its state, marks no place. */
function breaksIn(text: string): readonly Break[] {
  const breaks: Break[] = [];
  const isRepeated = new Map<number, boolean>();
  for (let [start, comma] = [0, text.indexOf(',"')]; comma >= 0; comma = text.indexOf(',"', comma + 1)) {
    // The comma is the last character of a string if one of these follows the quote.
    if (',:]}'.includes(text.charAt(comma + 2))) continue;
    const hash = hashOf(text, start, comma);
    isRepeated.set(hash, isRepeated.has(hash));
    start = comma + 1;
    breaks.push({ at: start, hash });
  }
  return breaks.filter(({ hash }) => isRepeated.get(hash) === false);
}

/** FNV-1a, with one more round so that consecutive ids differ in the high bits. The result fits a small integer of V8. */
function hashOf(text: string, start: number, end: number): number {
  let hash = 0x811c9dc5;
  for (let index = start; index < end; index += 1)
    hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193);
  return Math.imul(hash ^ (hash >>> 15), 0x85ebca6b) >>> 2;
}
