/**
 * Tracks the variables that an expression requires. FEEL reads a missing variable as null, but JUEL does not.
 *
 * Translated JUEL is embedded in larger expressions, so its names are identified by their positions in the author's file.
 */
import type { Place } from '../../../base/engine-error.ts';
import { type CompiledExpression, FeelEvaluationError } from '../../feel.ts';
import { freeNamesOf } from '../../feel/compile/free-names.ts';

/** Says how an expression treats a missing variable. `null` reads it as null, and `asked` only tests whether it exists. */
export type WhenMissing = 'fails' | 'false' | 'null' | 'asked';

class MissingVariable extends FeelEvaluationError {}

/** The added names refer only to variables, and never to a function, message or loop count. */
export class RequiredVariables {
  readonly #places = new Map<string, WhenMissing>();

  add(place: Place, whenMissing: WhenMissing): void {
    this.#places.set(keyOf(place), whenMissing);
  }

  /** A name that is also read in another way, as in `execution.getVariable('a') != null and a > 1`, stays optional. */
  enforce(expression: CompiledExpression, placeAt: (offset: number) => Place): CompiledExpression {
    if (this.#places.size === 0) return expression;
    const required = new Set(expression.names);
    const variables = new Set(expression.names);
    const asked = new Set<string>();
    let isCondition = false;
    for (const { name, from, isCalled } of freeNamesOf(expression.tree)) {
      // The translation may call a function of the same name.
      if (isCalled || !(required.has(name) || variables.has(name))) continue;
      const whenMissing = this.#places.get(keyOf(placeAt(from)));
      if (whenMissing !== 'fails' && whenMissing !== 'false') required.delete(name);
      if (whenMissing === undefined) variables.delete(name);
      if (whenMissing === 'asked') asked.add(name);
      isCondition ||= whenMissing === 'false';
    }
    if (required.size + variables.size === 0) return expression;
    const evaluate: CompiledExpression['evaluate'] = (lookup, turn, onWarning) => {
      const find: typeof lookup = (name) => {
        const value = lookup(name, variables.has(name));
        if (value !== undefined) return value;
        if (required.has(name)) throw new MissingVariable(`the variable ${name} does not exist`);
        return variables.has(name) && !asked.has(name) ? null : undefined;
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
