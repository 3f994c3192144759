/**
 * Splits the text of a long snapshot into pages, which are stored like large values under the hash of their text. A turn then
 * writes only the pages that it has changed, however many runs, outputs and compensation records a loop has gathered.
 *
 * - A stored page is kept wherever its text still occurs. So only the text around a change is searched, cut and hashed.
 * - A page ends between two members of the JSON, so a search of the stored texts still finds every value whole.
 * - The list of the pages' ids is split in the same way, until it is short enough for the instance's row.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { Value } from '../../../definitions/data/values/value.ts';
import { storageSizes } from './storage-sizes.ts';

/** So many stored pages with the same head are compared at one place. It bounds the work if all of them have changed. */
const MAX_COMPARED = 8;

/** The root of a paged snapshot has this version, so that it is never taken for a whole snapshot. */
const ROOT_OPENING = '{"formatVersion":2,"depth":';
/** No JSON begins with this character, so it tells a page from a large value. */
const PAGE_MARK = '#';

/** The stored pages that have not been found again, by their heads and in their order. Their texts lack the mark. */
type StoredPages = Map<string, { readonly id: string; readonly text: string }[]>;

export function needsPages(text: string): boolean {
  return text.length >= storageSizes.pagedFromLength;
}

export function isPaged(text: string): boolean {
  return text.startsWith(ROOT_OPENING);
}

export function isPage(text: string): boolean {
  return text.startsWith(PAGE_MARK);
}

/**
 * Returns the text for the instance's row, and all pages by their ids.
 * @param stored the pages that the instance has, in the order of `joinPages`
 */
export function splitIntoPages(
  text: string,
  stored: ReadonlyMap<string, string>,
  idOf: (page: string) => string,
): { readonly root: string; readonly pages: ReadonlyMap<string, string> } {
  const pages = new Map<string, string>();
  if (!needsPages(text)) return { root: text, pages };
  const byHead: StoredPages = new Map();
  for (const [id, page] of stored) {
    const own = page.slice(PAGE_MARK.length);
    if (own.length >= storageSizes.pageHeadLength)
      getOrAdd(byHead, own.slice(0, storageSizes.pageHeadLength), () => []).push({ id, text: own });
  }
  const keep = (own: string, id = idOf(PAGE_MARK + own)): string => {
    pages.set(id, PAGE_MARK + own);
    return id;
  };
  let [list, depth] = [text, 0];
  while (list.length > storageSizes.maxRootLength) {
    list = JSON.stringify(pagesOf(list, byHead).map((page) => keep(page.text, page.id)));
    depth += 1;
  }
  return { root: `${ROOT_OPENING}${depth},"pages":${list}}`, pages };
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

/** Cuts the text into pages. Those that are stored already have their ids. */
function pagesOf(
  text: string,
  stored: StoredPages,
): readonly { readonly id?: string; readonly text: string }[] {
  const pages: { readonly id?: string; readonly text: string }[] = [];
  let start = 0;
  for (let at = 0; start < text.length;) {
    const alike =
      stored.size === 0 ? undefined : stored.get(text.slice(at, at + storageSizes.pageHeadLength));
    const index = alike?.slice(0, MAX_COMPARED).findIndex((page) => isPageAt(text, at, page.text)) ?? -1;
    const found = index < 0 ? undefined : alike?.splice(0, index + 1).at(-1);
    if (at > start && (found !== undefined || at - start >= storageSizes.pageLength || at === text.length)) {
      pages.push({ text: text.slice(start, at) });
      start = at;
    }
    if (found === undefined) {
      at = nextBreak(text, at + 1);
      continue;
    }
    pages.push(found);
    start = at += found.text.length;
  }
  return pages;
}

function isPageAt(text: string, at: number, page: string): boolean {
  const end = at + page.length;
  return text.slice(at, end) === page && nextBreak(text, end) === end;
}

/** Returns the first place from `from` on where a member of the JSON begins with a string, or else the end of the text. */
function nextBreak(text: string, from: number): number {
  for (let comma = text.indexOf(',"', from - 1); comma >= 0; comma = text.indexOf(',"', comma + 1)) {
    // The comma is the last character of a string if one of these follows the quote.
    if (!',:]}'.includes(text.charAt(comma + 2))) return comma + 1;
  }
  return text.length;
}
