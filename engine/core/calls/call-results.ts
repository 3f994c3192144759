/** Evaluates what a process gives back: to the call activity that has run it, or to those who read its instance. */
import { redactSecrets } from '../../../base/redact-secrets.ts';
import type { Context, Value } from '../../../definitions/data/values/value.ts';
import type { CallActivity, CallResultDefinition } from '../../../definitions/model/model.ts';
import { RESULT_VARIABLE } from '../../../definitions/model/variables/signature.ts';
import { evaluateCopy } from '../data/copied-values.ts';
import { siteOf } from '../data/evaluate.ts';
import { assignAll, define, ownContext } from '../data/scope-variables.ts';
import { returnedVariables } from '../data/task-variables.ts';
import type { Mark } from '../secrets/mark-types.ts';
import { atPath, joinAll } from '../secrets/mark.ts';
import { markMerged, markOfVariables, markPath } from '../secrets/scope-marks.ts';
import { markOf, markOfParams } from '../secrets/site-marks.ts';
import { ElementFailure, unlessItFails } from '../state/element-failure.ts';
import { hasReturned, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';

export type Entry = readonly [name: string, value: Value];

/** Merges named values with `all()`, which overrides the first `under` of them. If `under` is undefined, `all` is not used. */
export function withAll(
  named: readonly (Entry | null)[],
  under: number | undefined,
  all: () => Context,
): Context {
  const entries =
    under === undefined ? named : [...named.slice(0, under), ...Object.entries(all()), ...named.slice(under)];
  return Object.fromEntries(entries.filter((entry) => entry !== null));
}

/** Returns the variables that the caller has got. @throws ElementFailure */
export function copyResults(step: Step, token: LiveToken, node: CallActivity, called: LiveScope): Context {
  const declared = (): Context | null => declaredResult(step, called);
  const values = (node.results ?? []).map((result) => resultOf(step, node, called, result, declared));
  return assignResults(token, node, called, values, declared);
}

/** Takes the results of a called process that has not ended. One that cannot be evaluated yet is left unset. */
export function takeEarlyResults(step: Step, token: LiveToken, called: LiveScope): void {
  const node = token.scope.graph.node(token.elementId);
  if (node.kind !== 'callActivity' || hasReturned(called)) return;
  const declared = (): Context | null => resultSoFar(step, called);
  const values: (Entry | null)[] = (node.results ?? []).map(() => null);
  for (const [index, result] of (node.results ?? []).entries()) {
    unlessItFails(() => {
      values[index] = resultOf(step, node, called, result, declared);
    });
  }
  assignResults(token, node, called, values, declared);
}

function resultOf(
  step: Step,
  { id }: CallActivity,
  called: LiveScope,
  { variable, expression }: CallResultDefinition,
  declared: () => Context | null,
): Entry {
  return [
    variable,
    expression === null
      ? (declared() ?? ownContext(called))
      : evaluateCopy(step, siteOf(called, id), expression),
  ];
}

function assignResults(
  { scope }: LiveToken,
  node: CallActivity,
  called: LiveScope,
  values: readonly (Entry | null)[],
  declared: () => Context | null,
): Context {
  const all = (): Context => declared() ?? returnedVariables(scope, node, called);
  const variables = node.results === null ? all() : withAll(values, node.resultsUnderAll, all);
  if (scope.writes.marks !== null) markMerged(scope, variables, markOfResults(node, called));
  assignAll(scope, variables);
  return variables;
}

function markOfResults({ id, results, resultsUnderAll }: CallActivity, called: LiveScope): Mark {
  const { result } = called.graph.process;
  const site = siteOf(called, id);
  const whole = result === undefined ? markOfVariables(called, called.variables) : markOfParams(site, result);
  const named = (results ?? []).map(({ variable, expression }) =>
    atPath([variable], expression === null ? whole : markOf(site, expression)),
  );
  return joinAll(results === null || resultsUnderAll !== undefined ? [whole, ...named] : named);
}

/** Evaluates the `result` of the scope's process, or returns null if it has none. @throws ElementFailure */
function declaredResult(step: Step, scope: LiveScope): Context | null {
  const { id, result } = scope.graph.process;
  if (result === undefined) return null;
  const site = siteOf(scope, id);
  return Object.fromEntries(
    result.map(({ name, expression }) => [name, evaluateCopy(step, site, expression)]),
  );
}

/** Does the same, but leaves out the fields that cannot be evaluated. */
function resultSoFar(step: Step, scope: LiveScope): Context | null {
  const { id, result } = scope.graph.process;
  if (result === undefined) return null;
  const fields: Entry[] = [];
  for (const { name, expression } of result)
    unlessItFails(() => fields.push([name, evaluateCopy(step, siteOf(scope, id), expression)]));
  return Object.fromEntries(fields);
}

/** Stores the `result` of an instance whose last token has ended. Returns false if that fails, so that the instance must stay. */
export function setInstanceResult(step: Step): boolean {
  const { root } = step;
  try {
    const result = declaredResult(step, root);
    if (result === null) return true;
    markPath(
      root,
      [RESULT_VARIABLE],
      markOfParams(siteOf(root, root.elementId), root.graph.process.result ?? []),
    );
    define(root, RESULT_VARIABLE, result);
    return true;
  } catch (error) {
    if (!(error instanceof ElementFailure)) throw error;
    // A retry needs a token. Like one that has run its last compensation handler, this one only ends.
    const { children } = root.graph.process;
    const elementId = children.findLast((id) => root.graph.node(id).kind === 'endEvent') ?? children[0] ?? '';
    const token = step.newWaitingToken(root, elementId);
    token.compensating = { groups: [], isDetached: true };
    token.state = 'failed';
    token.phase = 'leaving';
    const { code, message } = error;
    step.history('failed', elementId, { code });
    step.failures.push({
      code,
      message: redactSecrets(message),
      elementId,
      tokenId: token.id,
      atMs: step.context.nowMs,
    });
    return false;
  }
}
