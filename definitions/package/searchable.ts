/** `searchable` of `package.yaml`: the paths into variables whose values the engine keeps an index of. */
import { isScalar, isSeq } from 'yaml';
import type { Finding, Place } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import { isValuePath, PATH_RULE } from '../data/values/value-path.ts';
import { hasBehaviour } from '../edition.ts';
import type { ProcessDefinition } from '../model/model.ts';
import type { YamlEntry } from '../notations/yaml/reader.ts';
import { declaredSensitiveNames, withSensitiveNames } from './sensitive-names.ts';

/** Every turn reads each path, so their number is limited. The limit is a guess. */
export const MAX_SEARCHABLE_PATHS = 20;

/** This maps each path to its place in the file. */
export type SearchablePaths = ReadonlyMap<string, Place>;

export function readSearchable(root: YamlEntry | null): SearchablePaths {
  const paths = new Map<string, Place>();
  const list = root?.node('searchable');
  if (root === null || list === undefined) return paths;
  const { file } = root;
  if (!isSeq(list) || list.items.length > MAX_SEARCHABLE_PATHS) {
    const message = `searchable must be a list of at most ${MAX_SEARCHABLE_PATHS} paths, such as [order.orderId]`;
    root.error(file.codes.valueInvalid, message, 'searchable');
    return paths;
  }
  for (const item of list.items) {
    const [at] = item.range;
    if (isScalar(item) && typeof item.value === 'string' && isValuePath(item.value))
      paths.set(item.value, file.place(at));
    else file.error(file.codes.valueInvalid, `a path of searchable must be ${PATH_RULE}`, at);
  }
  return paths;
}

/** The name in the path that the processes declare sensitive, if there is one. */
export function sensitiveNameIn(path: string, processes: Iterable<ProcessDefinition>): string | undefined {
  return declaredSensitiveNames(processes).find((name) => `.${path}.`.includes(`.${name}.`));
}

/** Nobody is shown a sensitive value, so nobody could search for it. */
export function checkSearchable(
  paths: SearchablePaths,
  processes: ReadonlyMap<string, ProcessDefinition>,
): readonly Finding[] {
  const [first] = processes.values();
  const marked =
    paths.size > 0 && hasBehaviour(first, 'computed-values-hidden')
      ? withSensitiveNames(processes)
      : processes;
  return [...paths].flatMap(([path, place]): Finding[] => {
    const name = sensitiveNameIn(path, marked.values());
    if (name === undefined) return [];
    const message = `${quoteText(path)} cannot be searchable, because the variable ${quoteText(name)} is sensitive`;
    return [{ code: 'SUTRA.PACKAGE.SEARCHABLE_SENSITIVE', severity: 'error', message, place }];
  });
}
