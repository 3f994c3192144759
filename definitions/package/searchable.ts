/** `searchable` of `package.yaml`: the paths into variables whose values the engine keeps an index of. */
import type { Place } from '../../base/engine-error.ts';

/** Every turn reads each path, so their number is limited. The limit is a guess. */
export const MAX_SEARCHABLE_PATHS = 20;

export interface SearchablePath {
  readonly place: Place;
  /** Its values stay readable under encryption. */
  readonly isPlain: boolean;
}

export type SearchablePaths = ReadonlyMap<string, SearchablePath>;

/** Returns the first of the sensitive names that is in the path, if there is one. */
export function sensitiveNameIn(path: string, names: readonly string[]): string | undefined {
  return names.find((name) => `.${path}.`.includes(`.${name}.`));
}
