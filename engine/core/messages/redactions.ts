/** Finds the places of a message that its redactors hide. */
import type { Value } from '../../../definitions/data/values/value.ts';
import {
  FeelEvaluationError,
  TurnBudgetError,
  type CompiledExpression,
  type TurnBudget,
} from '../../../definitions/feel.ts';
import { ALL_VARIABLES } from '../../../definitions/model/variables/template-names.ts';
import { partOf } from '../../../definitions/notations/templates/functions.ts';
import type { Mark } from '../secrets/mark-types.ts';
import { atPath, hidden, joinAll, REDACTED } from '../secrets/mark.ts';

/** Every turn reads the marks of an instance, so more places than this hide the whole payload. The number is a guess. */
export const MAX_REDACTED_PLACES = 100;

/** A redactor that fails, or gives a line that is not a JSON Pointer, hides the whole payload. */
export function redactedMark(
  budget: TurnBudget,
  redactors: readonly CompiledExpression[],
  payload: Value,
): Mark {
  const paths = redactors
    .flatMap((redactor) => pointersOf(budget, redactor, payload))
    .map((pointer) => pathOf(pointer, payload));
  const distinct = [...new Map(paths.map((path) => [JSON.stringify(path), path])).values()];
  if (distinct.length > MAX_REDACTED_PLACES) return hidden(REDACTED);
  return joinAll(distinct.map((path) => atPath(path, hidden(REDACTED))));
}

/** Leaves out the indexes, because all items of a list have one mark. */
function pathOf(pointer: string, payload: Value): readonly string[] {
  const path: string[] = [];
  let value = payload;
  for (const step of pointer.split('/').slice(1)) {
    const key = step.replaceAll('~1', '/').replaceAll('~0', '~');
    if (!Array.isArray(value)) path.push(key);
    value = partOf(value, key);
  }
  return path;
}

function pointersOf(budget: TurnBudget, redactor: CompiledExpression, payload: Value): readonly string[] {
  try {
    const text = redactor.evaluate(
      (name) => partOf(payload, name) ?? (name === 'payload' || name === ALL_VARIABLES ? payload : undefined),
      budget,
    );
    const lines = (text as string).split('\n').flatMap((line) => line.trim() || []);
    return lines.every((line) => line.startsWith('/')) ? lines : [''];
  } catch (error) {
    if (error instanceof FeelEvaluationError || error instanceof TurnBudgetError) return [''];
    throw error;
  }
}
