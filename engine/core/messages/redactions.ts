/**
 * Tracks the fields of a message that its redactors hide. Each is kept as `{name: value}` in a sensitive variable. So its copies
 * are hidden like any sensitive value, and a value too short to search for is still recognised by its name.
 */
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { isContext, type Value } from '../../../definitions/data/values/value.ts';
import {
  FeelEvaluationError,
  TurnBudgetError,
  type CompiledExpression,
  type TurnBudget,
} from '../../../definitions/feel.ts';
import { ALL_VARIABLES } from '../../../definitions/model/variables/template-names.ts';
import { partOf } from '../../../definitions/notations/templates/functions.ts';

export const REDACTED = '[REDACTED]';

/** Lists the fields that the redactors hide. A redactor that fails, or gives a line that is not a JSON Pointer, hides all fields. */
export function redactionsOf(
  budget: TurnBudget,
  redactors: readonly CompiledExpression[],
  payload: Value,
  earlier: Value | undefined,
): Value {
  const marks = new Map<string, Value>();
  const mark = (name: string, leaf: Value): Value => {
    if (leaf !== null) marks.set(keyOf(name, leaf), { [name]: leaf });
    return leaf;
  };
  mapLeaves(earlier ?? null, '', mark);
  for (const pointer of new Set(redactors.flatMap((redactor) => pointersOf(budget, redactor, payload)))) {
    const steps = pointer
      .split('/')
      .slice(1)
      .map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'));
    let [value, name] = [payload, 'payload'];
    for (const step of steps) [value, name] = [partOf(value, step), Array.isArray(value) ? name : step];
    mapLeaves(value, name, mark);
  }
  return [...marks.values()];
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

/** The fields that redactors have hidden in an instance, as pairs of name and value that can be masked in other data. */
export class Redactions {
  readonly #keys = new Set<string>();

  /** Adds the hidden fields that `redactionsOf` returned. */
  add(marks: Value): void {
    mapLeaves(marks, '', (name, leaf) => {
      this.#keys.add(keyOf(name, leaf));
      return leaf;
    });
  }

  /** Replaces hidden fields with `[REDACTED]`, or returns the same object if there are none. `name` is the value's own name. */
  applied(value: Value, name = 'payload'): Value {
    if (this.#keys.size === 0) return value;
    return mapLeaves(value, name, (own, leaf) =>
      leaf !== null && this.#keys.has(keyOf(own, leaf)) ? REDACTED : leaf,
    );
  }
}

function keyOf(name: string, leaf: Value): string {
  return toPlainJson([name, leaf]);
}

/** Applies `change` to each scalar with its property name; list items use the list's name. Unchanged objects are not copied. */
export function mapLeaves(value: Value, name: string, change: (name: string, leaf: Value) => Value): Value {
  if (Array.isArray(value)) {
    const items = value as readonly Value[];
    const changed = items.map((item) => mapLeaves(item, name, change));
    return changed.some((item, index) => item !== items[index]) ? changed : items;
  }
  if (!isContext(value)) return change(name, value);
  const entries = Object.entries(value).map(([key, inner]) => [key, mapLeaves(inner, key, change)] as const);
  return entries.some(([key, inner]) => inner !== value[key]) ? Object.fromEntries(entries) : value;
}
