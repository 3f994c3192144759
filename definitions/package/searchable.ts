/** `searchable` of `package.yaml`: the paths into variables whose values the engine keeps an index of. */
import type { Finding, Place } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import type { ProcessDefinition } from '../model/model.ts';
import { declaredSensitiveNames, withSensitiveNames } from './sensitive-names.ts';

/** Every turn reads each path, so their number is limited. The limit is a guess. */
export const MAX_SEARCHABLE_PATHS = 20;

/** This maps each path to its place in the file. */
export type SearchablePaths = ReadonlyMap<string, Place>;

/** Returns the first of the sensitive names that is in the path, if there is one. */
export function sensitiveNameIn(path: string, names: readonly string[]): string | undefined {
  return names.find((name) => `.${path}.`.includes(`.${name}.`));
}

/** Nobody is shown a sensitive value, so nobody could search for it. */
export function checkSearchable(
  paths: SearchablePaths,
  processes: ReadonlyMap<string, ProcessDefinition>,
): readonly Finding[] {
  const marked = paths.size > 0 ? withSensitiveNames(processes) : processes;
  return [...paths].flatMap(([path, place]): Finding[] => {
    const name = sensitiveNameIn(path, declaredSensitiveNames(marked.values()));
    if (name === undefined) return [];
    const message = `${quoteText(path)} cannot be searchable, because the variable ${quoteText(name)} is sensitive`;
    return [{ code: 'SUTRA.PACKAGE.SEARCHABLE_SENSITIVE', severity: 'error', message, place }];
  });
}
