/** Gives the expressions of a decision as they are written, for a check that needs only to know which words they have. */
import { getOrAdd } from '../../base/get-or-add.ts';
import type { Decision } from './decisions.ts';
import type { DmnModel } from './model.ts';

const textsOfModels = new WeakMap<DmnModel, string>();

/** Returns one lower-case text for each file that the decision may use. */
export function writtenTextsOf({ sources, place }: Decision): readonly string[] {
  const own = sources.find(({ file }) => file === place.file);
  return (own?.imports.length === 0 ? [own] : sources).map((model) =>
    getOrAdd(textsOfModels, model, () => expressionsIn(model).join('\n').toLowerCase()),
  );
}

function expressionsIn(model: DmnModel): readonly string[] {
  const texts: string[] = [];
  const parts = new Set<unknown>([model]);
  for (const part of parts) {
    if (typeof part !== 'object' || part === null) continue;
    if ('placeAt' in part && 'text' in part) texts.push(String(part.text));
    else for (const inner of Object.values(part)) parts.add(inner);
  }
  return texts;
}
