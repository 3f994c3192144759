/** Expressions that give the same value whenever and wherever they are evaluated. */
import type { Value } from '../data/values/value.ts';
import { TurnBudget, type CompiledExpression, type VariableLookup } from '../feel.ts';
import { childExpressions, type Expression } from '../feel/ast.ts';

/** These built-in functions can return a different value each time. */
const changing: ReadonlySet<string> = new Set(['now', 'today', 'random number', 'uuid']);

/** Returns undefined if the value can vary, or if the expression cannot be evaluated. */
export function constantOf(expression: CompiledExpression): Value | undefined {
  if (expression.names.length > 0 || callsChanging(expression.tree)) return undefined;
  return valueOver(expression, () => undefined);
}

/** Evaluates the expression without any variables. Returns undefined if its value can vary for another reason. */
export function valueOfNothing(expression: CompiledExpression): Value | undefined {
  return callsChanging(expression.tree) ? undefined : valueOver(expression, () => undefined);
}

export function valueOver({ evaluate }: CompiledExpression, lookup: VariableLookup): Value | undefined {
  try {
    return evaluate(lookup, new TurnBudget(0));
  } catch {
    // The same error occurs in the instance too, and is reported there.
    return undefined;
  }
}

export function callsChanging(tree: Expression): boolean {
  if (tree.kind === 'name' && changing.has(tree.name)) return true;
  return childExpressions(tree).some(callsChanging);
}
