/** Collects the texts that a turn computes with, and that no sensitive name hides (read-copies.ts). */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { isContext, ownProperty, type Value } from '../../../../definitions/data/values/value.ts';
import { readsIn } from '../../../../definitions/model/variables/accesses.ts';
import type { Path } from '../../../../definitions/package/neighbours.ts';
import type { CutSecrets, ReadOperand } from '../read-secrets.ts';
import { namesIn } from '../scope-names.ts';
import { inputOf, type Find } from './computation-inputs.ts';
import { operandsOf, type Operand } from './operands.ts';
import { targetOf, type Target } from './option-values.ts';
import type { Evaluation } from './sendable-results.ts';

interface Reading extends Pick<Evaluation, 'scope' | 'elementId'> {
  readonly find: Find;
  readonly target: Target;
  /** The step gives these inputs a secret, which the model follows. */
  readonly followed: readonly string[];
  /** The fields beyond an operand's path that the computation can see, or null for all. */
  readonly fields: ReadonlySet<string> | null;
}

/** @param isSent the expression builds a part of a call's request */
export function noteOperandsOf(
  cuts: CutSecrets,
  evaluation: Evaluation,
  followed: readonly string[],
  isSent: boolean,
): void {
  const { expression, result, calls } = evaluation;
  // The rules for cuts need two characters to recognise one.
  const isLetter = typeof result === 'string' && result.length === 1;
  const operands = operandsOf(expression).map((each): Operand =>
    isLetter && each.use === 'cut' ? { ...each, use: 'computed' } : each,
  );
  // A template's tree does not show which of its helpers compare.
  if (expression.templateText !== undefined)
    for (const [call, texts] of calls.byCall(expression, () => true))
      if (texts.has('true') || texts.has('false'))
        for (const { path } of readsIn(call)) operands.push({ path, use: 'computed' });
  if (operands.length === 0) return;
  const target = isSent ? 'other' : targetOf(evaluation);
  noteOperands(cuts, { ...evaluation, target, followed, fields: null }, operands);
}

export function noteOperands(cuts: CutSecrets, reading: Reading, operands: readonly Operand[]): void {
  const { scope, elementId, find, target, followed, fields } = reading;
  if (target === 'open') return;
  const hidden = namesIn(scope);
  for (const { path, use } of operands) {
    const [variable = '', ...keys] = path;
    if (path.some((name) => hidden.has(name) || followed.includes(name))) continue;
    const value = find(variable) ?? null;
    if (use === 'added' && typeof firstAt(value, keys) === 'string') continue;
    const { others } = inputOf(value, keys, hidden, fields);
    if (others.size === 0) continue;
    const [isCut, isShown] = [use === 'cut', target === 'other'];
    const id = JSON.stringify([scope.graph.process.id, elementId, path, isCut, isShown]);
    const create = (): ReadOperand => ({
      scope,
      elementId,
      path,
      isCut,
      isShown,
      texts: new Set(),
      seen: new WeakSet(),
    });
    const { texts, seen } = getOrAdd(cuts.operands, id, create);
    if (!seen.has(others)) for (const text of others) texts.add(text);
    seen.add(others);
  }
}

/** Takes the first item of each list on the path, because the items are mostly of one kind. */
function firstAt(value: Value, path: Path): Value {
  if (Array.isArray(value)) return firstAt((value as readonly Value[])[0] ?? null, path);
  const [key, ...rest] = path;
  return key !== undefined && isContext(value) ? firstAt(ownProperty(value, key) ?? null, rest) : value;
}
