/** Searches a parsed decision model for the logic at a recorded place. */
import type { Place } from '../../base/engine-error.ts';
import type { BoxedExpression, DmnModel } from './model.ts';

/** Names a boxed expression within its package. */
export function placeKey({ file = '', line = 0, column = 0 }: Place): string {
  return `${file}:${line}:${column}`;
}

/** Yields the root and every object nested in it. The walk is generic, so that it cannot miss a kind of expression. */
export function* objectsIn(root: object): Generator<object> {
  const open: unknown[] = [root];
  while (open.length > 0) {
    const node = open.pop();
    if (typeof node !== 'object' || node === null) continue;
    yield node;
    for (const [key, inner] of Object.entries(node)) if (key !== 'place') open.push(inner);
  }
}

export interface NamedLogic {
  /** This is the name of the decision or knowledge model that contains the logic. */
  readonly name: string;
  readonly logic: BoxedExpression;
}

const logics = new WeakMap<DmnModel, ReadonlyMap<string, NamedLogic>>();

/** The logic of each decision, and each table wherever it is, by `placeKey`. */
export function logicsOf(model: DmnModel): ReadonlyMap<string, NamedLogic> {
  const known = logics.get(model);
  if (known !== undefined) return known;
  const found = new Map<string, NamedLogic>();
  for (const { name, logic: whole } of [...model.decisions, ...model.knowledgeModels]) {
    for (const node of whole === null ? [] : objectsIn(whole)) {
      const logic = node as BoxedExpression;
      if (logic === whole || logic.kind === 'decision-table')
        found.set(placeKey(logic.place), { name, logic });
    }
  }
  logics.set(model, found);
  return found;
}
