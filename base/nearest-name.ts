/** The known name that was probably meant, for messages about unknown ones. */

/** Longer names are not compared: nobody misspells one, and the comparison is quadratic. */
const MAX_LENGTH = 64;
/** At most this many names are compared, which takes up to 15 ms. Only a hostile file has more. */
const MAX_COMPARED = 500;

/** Returns the nearest known name, or null. A third of the letters may differ, and at least two (one in a name of up to three). */
export function nearestName(name: string, known: Iterable<string>): string | null {
  if (name.length > MAX_LENGTH) {
    return null;
  }
  const limit = Math.max(name.length < 4 ? 1 : 2, Math.floor(name.length / 3));
  let nearest: string | null = null;
  let nearestDistance = limit + 1;
  let comparedCount = 0;
  for (const candidate of known) {
    if (Math.abs(candidate.length - name.length) > limit) {
      continue;
    }
    comparedCount += 1;
    if (comparedCount > MAX_COMPARED) {
      break;
    }
    const distance = editDistance(name.toLowerCase(), candidate.toLowerCase());
    if (distance < nearestDistance) {
      nearest = candidate;
      nearestDistance = distance;
    }
  }
  return nearest;
}

/**
 * Works like `nearestName`, but also finds a name of which only some words were written, such as `score` for `score-request` or
 * `sutra.port` for `sutra.http.port`. It returns null rather than a far name, which would send the reader the wrong way.
 */
export function nearest(name: string, known: readonly string[]): string | null {
  const wordsOf = (text: string): string[] => text.toLowerCase().split(/[-_. ]/);
  const words = wordsOf(name.slice(0, MAX_LENGTH));
  const longer = known
    .slice(0, MAX_COMPARED)
    .filter((each) => words.every((word) => wordsOf(each).includes(word)));
  return nearestName(name, known) ?? longer.toSorted((one, other) => one.length - other.length)[0] ?? null;
}

/** Returns the end of a message that names the nearest of the known names, or nothing if none is near. */
export function nearestHint(
  name: string,
  known: readonly string[],
  show = (text: string): string => text,
): string {
  const near = nearest(name, known);
  return near === null ? '' : `; the nearest is ${show(near)}`;
}

/** Returns the Levenshtein distance: the number of insertions, deletions and replacements. */
export function editDistance(from: string, to: string): number {
  let previous = Array.from({ length: to.length + 1 }, (_, index) => index);
  for (let i = 1; i <= from.length; i += 1) {
    const current = [i];
    for (let j = 1; j <= to.length; j += 1) {
      const replaced = (previous[j - 1] ?? 0) + (from[i - 1] === to[j - 1] ? 0 : 1);
      current.push(Math.min(replaced, (previous[j] ?? 0) + 1, (current[j - 1] ?? 0) + 1));
    }
    previous = current;
  }
  return previous[to.length] ?? 0;
}
