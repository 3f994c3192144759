/** Searches for a simpler case that still fails, by trying the variants of the simplest one found so far. */

export interface Shortening<Case, Failed> {
  /** Lists the simpler cases that a failure suggests, the most promising first. */
  variantsOf(failed: Failed): readonly Case[];
  /** Cases with the same text are tried only once. */
  textOf(candidate: Case): string;
  /** Resolves with the failure of the case, or with null if it passes or is no simpler than `best`. */
  attempt(candidate: Case, best: Failed): Promise<Failed | null>;
  readonly maxRuns: number;
}

export async function shorten<Case, Failed>(
  first: Failed,
  search: Shortening<Case, Failed>,
): Promise<Failed> {
  const tried = new Set<string>();
  let best = first;
  while (tried.size < search.maxRuns) {
    const candidate = search.variantsOf(best).find((each) => !tried.has(search.textOf(each)));
    if (candidate === undefined) break;
    tried.add(search.textOf(candidate));
    best = (await search.attempt(candidate, best)) ?? best;
  }
  return best;
}
