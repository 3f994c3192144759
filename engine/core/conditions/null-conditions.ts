/** Tells people why a condition gave null. The reports hold only text of the model, and no data. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import {
  partOf,
  TurnBudget,
  type CompiledExpression,
  type VariableLookup,
  type Warning,
} from '../../../definitions/feel.ts';
import { childExpressions, type Expression } from '../../../definitions/feel/ast.ts';
import { excerpt, explainNull, type FailedOperation } from '../../../definitions/feel/failures.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';

type Site = Pick<LiveToken, 'scope' | 'elementId'>;

/** A loop may ask the same condition thousands of times in one turn, and one report is enough. */
const reported = new WeakMap<Step, Set<string>>();
/** The search for an operand has its own budget, so that it cannot fail a turn. */
const searchBudgets = new WeakMap<Step, TurnBudget>();

/** Reports a null that counts as false to the log. A missing name is often misspelt, so it gets a history entry too. */
export function reportNullCondition(
  step: Step,
  { scope, elementId }: Site,
  condition: CompiledExpression,
  find: VariableLookup,
  warnings: readonly Warning[],
): void {
  const names = missingNamesIn(condition, warnings);
  const { id: processId } = scope.graph.process;
  const key = `${processId} ${elementId} ${names || condition.text}`;
  const keys = getOrAdd(reported, step, () => new Set<string>());
  if (keys.has(key)) return;
  keys.add(key);
  if (names === '') {
    const detail = { processId, operand: nullOperandOf(step, condition, find) };
    step.effects.push({ kind: 'warning', event: 'conditionNull', elementId, detail });
  } else step.historyIn(scope, 'nameMissing', elementId, { processId, names });
}

function missingNamesIn(condition: CompiledExpression, warnings: readonly Warning[]): string {
  const missing = warnings.filter(({ code }) => code === 'NAME' || code === 'PROPERTY');
  // If `a` is missing, `a.b` also warns about `b`. Only `a` is reported.
  const causes = missing.filter(
    ({ from }) => !missing.some(({ to }) => to + 1 === from && condition.text[to] === '.'),
  );
  return [...new Set(causes.map((cause) => excerpt(condition.text, cause)))].join(', ');
}

/** Says which operand made a condition null. An operator also gives null for values of the wrong types, as in `"12" > 10`. */
export function nullCauseOf(
  step: Step,
  condition: CompiledExpression,
  find: VariableLookup,
  warnings: readonly Warning[],
  failure: FailedOperation | null,
): string {
  if (failure?.operand) return explainNull(failure, condition.text);
  const operand = nullOperandOf(step, condition, find);
  const mismatch = warnings.find(
    ({ code, from, to }) =>
      (code === 'COMPARE' || code === 'OPERAND') && condition.text.slice(from, to) === operand,
  );
  const reason = failure?.reason ?? mismatch?.message;
  return reason === undefined ? `${operand} is null` : `${operand} is null: ${reason}`;
}

/** Returns the text of the innermost operand that makes a condition null, such as `sum(paid)` in `total - sum(paid) > 0`. */
function nullOperandOf(step: Step, condition: CompiledExpression, find: VariableLookup): string {
  const budget = getOrAdd(searchBudgets, step, () => new TurnBudget(step.budget, step.budget.limits));
  const gives = (node: Expression, value: true | null): boolean => {
    try {
      return partOf(condition, node).evaluate(find, budget) === value;
    } catch {
      // The operand is a range or a function, or the budget is spent. The expression around it is then named.
      return false;
    }
  };
  const causeIn = (node: Expression): Expression => {
    if (node.kind === 'if') return causeIn(gives(node.condition, true) ? node.consequent : node.alternative);
    const operand = operandsOf(node).find((each) => gives(each, null));
    return operand === undefined ? node : causeIn(operand);
  };
  return excerpt(condition.text, causeIn(condition.tree));
}

/** Lists the parts of an expression that see the same names as the whole. */
function operandsOf(node: Expression): readonly Expression[] {
  const parts = childExpressions(node);
  switch (node.kind) {
    case 'filter':
    case 'for':
    case 'quantified':
      return parts.slice(0, 1);
    case 'invocation':
      return parts.slice(1);
    case 'in':
      return parts.flatMap((part) => (part.kind === 'range' ? childExpressions(part) : [part]));
    default:
      return parts;
  }
}
