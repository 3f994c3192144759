/**
 * Variables that an expression cannot do without. FEEL reads a missing variable as null; JUEL does not.
 *
 * Translated JUEL is joined into larger texts, so its names are known by the places at which the author wrote them.
 */
import type { Place } from '../../base/engine-error.ts';
import { type CompiledExpression, FeelEvaluationError } from '../feel.ts';
import { freeNamesOf } from '../feel/compile/free-names.ts';

/** What a missing variable makes of the expression. */
export type WhenMissing = 'fails' | 'false';

class MissingVariable extends FeelEvaluationError {}

export class RequiredVariables {
  readonly #places = new Map<string, WhenMissing>();

  add(place: Place, whenMissing: WhenMissing): void {
    this.#places.set(keyOf(place), whenMissing);
  }

  /** A name that is also read in another way, as in `execution.getVariable('a') != null and a > 1`, stays optional. */
  enforce(expression: CompiledExpression, placeAt: (offset: number) => Place): CompiledExpression {
    if (this.#places.size === 0) return expression;
    const required = new Set(expression.names);
    let isCondition = false;
    for (const { name, from } of freeNamesOf(expression.tree)) {
      const whenMissing = required.has(name) ? this.#places.get(keyOf(placeAt(from))) : undefined;
      if (whenMissing === undefined) required.delete(name);
      isCondition ||= whenMissing === 'false';
    }
    if (required.size === 0) return expression;
    const evaluate: CompiledExpression['evaluate'] = (lookup, turn, onWarning) => {
      const find: typeof lookup = (name) => {
        const value = lookup(name);
        if (value !== undefined || !required.has(name)) return value;
        throw new MissingVariable(`the variable ${name} does not exist`);
      };
      try {
        return expression.evaluate(find, turn, onWarning);
      } catch (error) {
        if (isCondition && error instanceof MissingVariable) return false;
        throw error;
      }
    };
    return { ...expression, evaluate };
  }
}

function keyOf({ line, column }: Place): string {
  return `${line ?? 0}:${column ?? 0}`;
}
