/**
 * `paid.fee + 1000` names no secret, but tells one if an answer has repeated it as `fee`. The two may also be equal by chance, and a
 * hidden result can take the options from a form or the business key from a called flow. So the log names the element, and the
 * author decides. Only the end of a turn knows what views withhold, so the turn collects its operands for shown-results.ts.
 */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import type { Value } from '../../../../definitions/data/values/value.ts';
import type { CompiledExpression } from '../../../../definitions/feel.ts';
import type { Expression } from '../../../../definitions/feel/ast.ts';
import type { Connector } from '../../../../definitions/model/connector.ts';
import type { ProcessDefinition } from '../../../../definitions/model/model.ts';
import type { Origin } from '../../../../definitions/model/variables/variable-writes.ts';
import type { Path } from '../../../../definitions/package/neighbours.ts';
import { openNamesOf, shownExpressionsOf } from '../../../../definitions/package/sensitive-names.ts';
import { usesOf } from '../../../../definitions/package/store-uses.ts';
import type { LiveScope } from '../../state/live-state.ts';
import type { Step } from '../../state/step.ts';
import { namesIn } from '../scope-names.ts';
import { callBeingBuilt, paramsAt, type Site } from './built-request.ts';
import type { Find } from './computation-inputs.ts';
import type { CallResults } from './computed-parts.ts';
import { operandsOf, pathsReadBy } from './operands.ts';
import { writesAt } from './option-values.ts';
import { ReadOperand, type Reach } from './shown-results.ts';
import { secretNamesIn } from './tiny-results.ts';

interface Reading {
  readonly step: Step;
  readonly scope: LiveScope;
  readonly elementId: string;
  readonly find: Find;
  /** The step gives a secret to these inputs, so the model hides what comes from them. */
  readonly followed: readonly string[];
  /** No view masks the result, so a plain copy counts too, as does a sensitive name. */
  readonly isUnmasked: boolean;
}

function readingAt(step: Step, site: Site, find: Find, isUnmasked: boolean): Reading {
  const [{ scope }, call] = [site, callBeingBuilt(step)];
  const inputs = (call?.params ?? paramsAt(site)).filter(
    ({ expression }) => secretNamesIn(expression, scope).length > 0,
  );
  const { elementId } = call?.token ?? site;
  return { step, scope, elementId, find, followed: inputs.map(({ name }) => name), isUnmasked };
}

/** Whether the element writes the result into a variable that is sensitive, or that has `sensitive: false`. */
function isSettled({ scope, elementId }: Site, isResult: (origin: Origin) => boolean): boolean {
  const open = openNamesOf(scope.graph.process);
  return writesAt(scope, elementId).some(
    ({ origin, path }) =>
      isResult(origin) && path.some((name) => namesIn(scope).has(name) || open.includes(name)),
  );
}

export function noteOperandsOfExpression(
  step: Step,
  site: Site,
  expression: CompiledExpression,
  find: Find,
  result: Value,
  calls: CallResults,
): void {
  if (shownExpressionsIn(site.scope.graph.process).has(expression))
    return noteUnmasked(step, site, expression, find);
  const isOwn = (origin: Origin): boolean =>
    origin.kind === 'template'
      ? expression.templateText !== undefined
      : 'expression' in origin && origin.expression === expression;
  if (callBeingBuilt(step) === undefined && isSettled(site, isOwn)) return;
  const reading = readingAt(step, site, find, false);
  const textsByCall = new Map(calls.byCall(expression, () => true).map(([{ tree }, texts]) => [tree, texts]));
  // A template computes only with its helpers.
  const { parts, owners } =
    expression.templateText === undefined
      ? operandsOf(expression)
      : { parts: [...textsByCall.keys()], owners: [] };
  const resultsOf = (part: Expression): Iterable<Value> =>
    textsByCall.get(part) ?? [part === expression.tree ? result : null];
  for (const part of parts)
    for (const path of pathsReadBy(expression, part)) noteOperand(reading, path, resultsOf(part));
  for (const path of owners) noteOperand(reading, path, [null], true);
}

export function noteUnmasked(step: Step, site: Site, expression: CompiledExpression, find: Find): void {
  if (!site.scope.writes.hasSecrets) return;
  const reading = readingAt(step, site, find, true);
  for (const path of pathsReadBy(expression, expression.tree)) noteOperand(reading, path);
}

export function noteOperandsOfDecision(step: Step, site: Site, names: Iterable<string>, find: Find): void {
  if (isSettled(site, ({ kind }) => kind === 'decision')) return;
  const isMerged = writesAt(site.scope, site.elementId).some(({ path }) => path.length === 0);
  const reading = readingAt(step, site, find, isMerged);
  for (const name of names) noteOperand(reading, [name]);
}

/** A channel computes with its response outside the turn, where nothing tells whether that repeats a secret of the request. */
export function noteComputedAnswer(step: Step, site: Site, connector: Connector, input: Value): void {
  if (!site.scope.writes.hasSecrets) return;
  const expressions = [
    isSettled(site, ({ kind }) => kind === 'answer') ? null : connector.result,
    ...[...connector.statuses.values()].map((rule) => (rule.kind === 'error' ? rule.variables : null)),
  ];
  const computes = (expression: CompiledExpression): boolean =>
    operandsOf(expression)
      .parts.flatMap((part) => pathsReadBy(expression, part))
      .some(([name]) => name !== 'status');
  if (!expressions.some((each) => each !== null && computes(each))) return;
  const reading = readingAt(step, site, () => input, true);
  const operand = operandAt(reading, 'answerComputed', 'body', 'named');
  operand.add(input, [], new Set([...namesIn(site.scope), ...reading.followed]));
  operand.addResults([null]);
}

const shownOfProcesses = new WeakMap<ProcessDefinition, ReadonlySet<CompiledExpression>>();

function shownExpressionsIn(process: ProcessDefinition): ReadonlySet<CompiledExpression> {
  return getOrAdd(shownOfProcesses, process, () => {
    const keys = usesOf(process).map(({ reference }) => reference.key);
    return new Set([...[...process.nodes.values()].flatMap(shownExpressionsOf), ...keys]);
  });
}

/** @param isOwner only a property of the value is read, which tells something only about a scalar */
function noteOperand(reading: Reading, path: Path, results: Iterable<Value> = [null], isOwner = false): void {
  const { scope, find, followed, isUnmasked } = reading;
  const [hidden, [variable = '', ...keys]] = [namesIn(scope), path];
  if (openNamesOf(scope.graph.process).includes(variable)) return;
  const isNamed = path.some(
    (name, at) => hidden.has(name) || ((isUnmasked || at === 0) && followed.includes(name)),
  );
  if (isNamed && !isUnmasked) return;
  const operand = operandAt(reading, 'resultShown', path.join('.'), isOwner ? 'scalars' : 'unnamed');
  operand.isNamed ||= isNamed;
  operand.add(find(variable) ?? null, keys, hidden);
  operand.addResults(results);
}

function operandAt(
  { step, scope, elementId }: Reading,
  event: ReadOperand['event'],
  operand: string,
  reach: Reach,
): ReadOperand {
  const detail = { processId: scope.graph.process.id, operand };
  const create = (): ReadOperand => new ReadOperand(event, elementId, detail, reach);
  step.operands ??= new Map<string, ReadOperand>();
  return getOrAdd(step.operands, JSON.stringify([event, elementId, detail, reach]), create);
}
