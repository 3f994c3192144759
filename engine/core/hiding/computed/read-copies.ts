/**
 * `paid.fee + 1000` names no secret, but tells one if an answer has repeated it as `fee`. The two may also be equal by chance, and a
 * hidden result can take the options from a form or the business key from a called flow. So the log names the element, and the
 * author decides. Only the end of a turn knows what views withhold, so the turn collects its operands for shown-values.ts.
 */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import type { CompiledExpression } from '../../../../definitions/feel.ts';
import type { Expression } from '../../../../definitions/feel/ast.ts';
import type { ProcessDefinition } from '../../../../definitions/model/model.ts';
import type { Path } from '../../../../definitions/package/neighbours.ts';
import { shownExpressionsOf } from '../../../../definitions/package/sensitive-names.ts';
import { usesOf } from '../../../../definitions/package/store-uses.ts';
import { NO_NAMES } from '../quoted-values.ts';
import type { CutSecrets, ReadOperand } from '../read-secrets.ts';
import { namesIn } from '../scope-names.ts';
import { searchableText } from '../sensitive-values.ts';
import { inputOf } from './computation-inputs.ts';
import { operandsOf, pathsReadBy } from './operands.ts';
import type { Evaluation } from './sendable-results.ts';

/** The step gives a secret to the inputs that are `followed`, so the model hides what comes from them. */
type Reading = Pick<Evaluation, 'scope' | 'elementId' | 'find'> & { readonly followed: readonly string[] };

/** No secret is found in this text, so it stands for a result that views may show. */
const ANY_RESULT = '';

export function noteOperandsOf(cuts: CutSecrets, evaluation: Evaluation & Reading): void {
  const { scope, expression, result, calls } = evaluation;
  if (shownExpressionsIn(scope.graph.process).has(expression)) {
    for (const path of pathsReadBy(expression, expression.tree)) noteOperand(cuts, evaluation, path);
    return;
  }
  const textsByCall = new Map(calls.byCall(expression, () => true).map(([{ tree }, texts]) => [tree, texts]));
  // A template computes only with its helpers and look-ups.
  const lookups = expression.templateChoices?.filter(({ kind }) => kind === 'filter') ?? [];
  const { parts, owners } =
    expression.templateText === undefined
      ? operandsOf(expression)
      : { parts: [...textsByCall.keys(), ...lookups], owners: [] };
  const resultsOf = (part: Expression): Iterable<string> =>
    textsByCall.get(part) ?? [part === expression.tree ? searchableText(result) : ANY_RESULT];
  for (const part of parts)
    for (const path of pathsReadBy(expression, part)) noteOperand(cuts, evaluation, path, resultsOf(part));
  for (const path of owners) noteOperand(cuts, evaluation, path, [ANY_RESULT], NO_NAMES);
}

const shownOfProcesses = new WeakMap<ProcessDefinition, ReadonlySet<CompiledExpression>>();

/** Views do not mask the results of these expressions, so even a plain copy is shown. */
function shownExpressionsIn(process: ProcessDefinition): ReadonlySet<CompiledExpression> {
  return getOrAdd(shownOfProcesses, process, () => {
    const keys = usesOf(process).map(({ reference }) => reference.key);
    return new Set([...[...process.nodes.values()].flatMap(shownExpressionsOf), ...keys]);
  });
}

/** @param fields the fields beyond the path that the computation can see, or null for all */
export function noteOperand(
  cuts: CutSecrets,
  { scope, elementId, find, followed }: Reading,
  path: Path,
  results: Iterable<string> = [ANY_RESULT],
  fields: ReadonlySet<string> | null = null,
): void {
  const [hidden, [variable = '', ...keys]] = [namesIn(scope), path];
  if (followed.includes(variable) || path.some((name) => hidden.has(name))) return;
  const { others } = inputOf(find(variable) ?? null, keys, hidden, fields);
  if (others.size === 0) return;
  const detail = { processId: scope.graph.process.id, operand: path.join('.') };
  const create = (): ReadOperand => ({ elementId, detail, texts: new Set(), results: new Set() });
  const operand = getOrAdd(cuts.operands, JSON.stringify([elementId, detail]), create);
  operand.texts.add(others);
  for (const text of results) operand.results.add(text);
}
