/** A condition that gives null counts as false. If a missing name is the cause, the history says so, because it is often misspelt. */
import type { Value } from '../../../definitions/data/values/value.ts';
import type { CompiledExpression, Warning } from '../../../definitions/feel.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';

const MAX_NAME_LENGTH = 100;

/** A loop may ask the same condition thousands of times in one turn, and one entry is enough. */
const recorded = new WeakMap<Step, Set<string>>();

/** Writes a history entry if missing names made a condition null. The entry holds only names from the model, and no data. */
export function recordMissingNames(
  step: Step,
  { scope, elementId }: Pick<LiveToken, 'scope' | 'elementId'>,
  condition: CompiledExpression,
  value: Value,
  warnings: readonly Warning[],
): void {
  if (value !== null && !(value === true && isUntil(condition))) return;
  const missing = warnings.filter(({ code }) => code === 'NAME' || code === 'PROPERTY');
  // If `a` is missing, `a.b` also warns about `b`. Only `a` is reported.
  const causes = missing.filter(
    ({ from }) => !missing.some(({ to }) => to + 1 === from && condition.text[to] === '.'),
  );
  const texts = causes.map(({ from, to }) =>
    condition.text.slice(from, Math.min(to, from + MAX_NAME_LENGTH)).toWellFormed(),
  );
  const names = [...new Set(texts)].join(', ');
  const { id: processId } = scope.graph.process;
  const key = `${processId} ${elementId} ${names}`;
  const keys = recorded.get(step) ?? new Set();
  if (names === '' || keys.has(key)) return;
  recorded.set(step, keys.add(key));
  step.historyIn(scope, 'nameMissing', elementId, { processId, names });
}

/** A flow's `until: x` is compiled to `(x) != true`, which hides the null. */
function isUntil({ text }: CompiledExpression): boolean {
  return text.startsWith('(') && text.endsWith(') != true');
}
