/**
 * Call activities: another process runs as a scope of this instance. BPMN 2.0.2 §10.3.6, §13.3.5.
 *
 * The called process sees only the variables that the call passes, and returns only the results that the call maps.
 */
import { ownProperty, type Context } from '../../../definitions/data/values/value.ts';
import { firstNodesOf, type CallActivity, type ProcessDefinition } from '../../../definitions/model/model.ts';
import { offersAllVariables } from '../../../definitions/model/variables/reads-and-writes.ts';
import { bindingAt, whichIsMissing } from '../calls/call-binding.ts';
import { copyResults, withAll, type Entry } from '../calls/call-results.ts';
import { checkedInputs, onlyInputs } from '../calls/process-inputs.ts';
import { keepReturnedFlow } from '../calls/returned-flows.ts';
import { keepFinishedFlow } from '../compensation/called-flows.ts';
import { aliasText, isBusinessKeyHidden } from '../data/aliases.ts';
import { evaluateCopy } from '../data/copied-values.ts';
import { evaluate, holds, kindOf } from '../data/evaluate.ts';
import { visibleContext } from '../data/scope-variables.ts';
import { recordCall } from '../data/step-records.ts';
import type { Mark } from '../secrets/mark-types.ts';
import { join } from '../secrets/mark.ts';
import { markMerged, markOfVariables } from '../secrets/scope-marks.ts';
import { markOfParams, quotable } from '../secrets/site-marks.ts';
import { BUSINESS_KEY, calledInstanceEffect } from '../state/called-instance.ts';
import { ElementFailure } from '../state/element-failure.ts';
import { graphOf } from '../state/graph.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { armNewScope } from './event-waits.ts';
import { mergeUnfitCall } from './parts.ts';
import { beginProcessAt } from './place-tokens.ts';

/** The deepest nesting of call activities. It is a guess, so high that only a recursive process comes near it. */
export const MAX_CALL_DEPTH = 50;

/** @throws ElementFailure if the process cannot be found or started, or a parameter cannot be evaluated */
export function startCalledProcess(step: Step, token: LiveToken, node: CallActivity): 'done' | 'waits' {
  const processId = calledProcessId(step, token, node);
  if (processId === null) return 'done';
  const { deploymentId, process } = resolve(step, token, node, processId);
  checkDepth(token);
  const given = givenVariables(step, token, node, process, deploymentId);
  const declared = Object.fromEntries([...process.variables.keys()].map((name) => [name, null]));
  const graph = graphOf(process);
  const withoutRequester = Object.fromEntries(graph.startedByNames.map((name) => [name, null]));
  const position = step.placement?.takeInside(token);
  const mark = markOfGiven(token, node);
  const scope = step.newScope(
    token,
    { ...declared, ...given, ...position?.variables, ...withoutRequester },
    {
      kind: 'called',
      called: { deploymentId, graph, isInstance: node.isInstance === true },
    },
  );
  markMerged(scope, given, mark);
  mergeUnfitCall(step, scope);
  recordCall(step, token, node, 'inputRecorded', { called: scope, variables: given });
  if (node.isInstance === true)
    step.effects.push({
      ...calledInstanceEffect(scope, 'running', givenBusinessKey(node, scope)),
      ...(isBusinessKeyHidden(scope) && { isBusinessKeyHidden: true }),
    });
  if (deploymentId !== step.context.deploymentId) {
    step.effects.push({ kind: 'deploymentCalled', deploymentId });
  }
  if (position !== undefined) {
    beginProcessAt(step, scope, position);
    return 'waits';
  }
  const firstIds = firstNodesOf(process);
  armNewScope(step, scope, firstIds);
  for (const id of firstIds) step.newToken(scope, id, 'entering', null);
  return 'waits';
}

/** @throws ElementFailure */
function givenVariables(
  step: Step,
  token: LiveToken,
  node: CallActivity,
  process: ProcessDefinition,
  deploymentId: string,
): Context {
  const { id, inputs, result } = process;
  if (result === undefined && node.results?.some(({ needsResult }) => needsResult) === true)
    throw new ElementFailure(
      'SUTRA.CORE.SIGNATURE_MISMATCH',
      `${node.id} takes the result of ${id}, which has none`,
    );
  const named = (node.params ?? []).map(({ name, expression }): Entry => [
    name,
    evaluateCopy(step, token, expression),
  ]);
  const all = (): Context => visibleContext(token.scope);
  if (inputs === undefined) return node.params === null ? all() : withAll(named, node.paramsUnderAll, all);
  const under = offersAllVariables(node) ? (node.paramsUnderAll ?? 0) : undefined;
  const given = withAll(named, under, () => onlyInputs(process, all()));
  return checkedInputs(process, given, step.context.calls?.channelsOf(deploymentId));
}

function markOfGiven(token: LiveToken, node: CallActivity): Mark {
  const named = markOfParams(token, node.params ?? []);
  if (token.scope.writes.marks === null || (node.params !== null && node.paramsUnderAll === undefined))
    return named;
  const given = Object.fromEntries((node.params ?? []).map(({ name }) => [name, null]));
  return join(named, markOfVariables(token.scope, { ...visibleContext(token.scope), ...given }));
}

/** Returns the business key that a call passes by name. It is null if the key is only copied with all variables. */
function givenBusinessKey({ params, paramsUnderAll, data }: CallActivity, called: LiveScope): string | null {
  const names = [...data.locals, ...(params ?? []).map(({ name }) => name)];
  if ((params === null || paramsUnderAll !== undefined) && !names.includes(BUSINESS_KEY)) return null;
  const key = aliasText(ownProperty(called.variables, BUSINESS_KEY) ?? null);
  return key.kind === 'text' && key.text !== '' ? key.text : null;
}

/** Copies the results of a finished called process to its caller, and takes its scope from the token. @throws ElementFailure */
export function takeResults(step: Step, token: LiveToken, node: CallActivity): void {
  const [called] = token.childScopes ?? [];
  // There is no called scope if the activity chooses its process by cases and no case matched.
  if (called === undefined) return;
  const variables = copyResults(step, token, node, called);
  recordCall(step, token, node, 'resultRecorded', { called, variables });
  if (called.tokens.size > 0) {
    keepReturnedFlow(step, token, called);
    return;
  }
  keepFinishedFlow(step, token, called);
  step.removeScope(called, 'completed');
}

/** Returns null if the activity calls no process. */
function calledProcessId(step: Step, token: LiveToken, { id, called }: CallActivity): string | null {
  switch (called.kind) {
    case 'process':
      return called.processId;
    case 'expression': {
      const value = evaluate(step, token, called.expression);
      if (typeof value === 'string' && value !== '') return value;
      throw new ElementFailure(
        'SUTRA.CORE.CALLED_PROCESS_UNKNOWN',
        `the called process of ${id} must be the id of a process and is ${value === '' ? 'empty' : `a ${kindOf(value)}`}`,
      );
    }
    case 'dispatch': {
      const found = called.cases.find(({ when }) => holds(step, token, when, id));
      const processId = found?.processId ?? called.defaultProcessId;
      if (processId !== null || called.onNoMatch === 'skip') return processId;
      throw new ElementFailure(
        'SUTRA.CORE.DISPATCH_NO_MATCH',
        `no case of ${id} holds, and it has no default`,
      );
    }
  }
}

function resolve(
  step: Step,
  token: LiveToken,
  node: CallActivity,
  processId: string,
): { readonly deploymentId: string; readonly process: ProcessDefinition } {
  const { id, called } = node;
  const binding = bindingAt(step, token, node.binding, 'SUTRA.CORE.CALLED_PROCESS_UNKNOWN');
  const { deploymentId, graph } = token.scope;
  // Without a directory of deployed processes, a process can still call itself.
  const found =
    step.context.calls === undefined && graph.process.id === processId
      ? { deploymentId, process: graph.process }
      : (step.context.calls?.resolve(processId, binding, deploymentId) ?? null);
  if (found !== null && firstNodesOf(found.process).length > 0) return found;
  const shownId = quotable(token, called.kind === 'expression' ? called.expression : null, processId);
  if (found === null) {
    throw new ElementFailure(
      'SUTRA.CORE.CALLED_PROCESS_UNKNOWN',
      `${id} calls the process ${shownId}${whichIsMissing(token, node.binding, binding)}`,
    );
  }
  throw new ElementFailure(
    'SUTRA.CORE.CALLED_PROCESS_NOT_STARTABLE',
    `${id} calls the process ${shownId}, which has no none start event`,
  );
}

function checkDepth(token: LiveToken): void {
  let depth = 1;
  for (let scope: LiveScope | null = token.scope; scope !== null; scope = scope.parent) {
    if (scope.kind === 'called') depth += 1;
  }
  if (depth <= MAX_CALL_DEPTH) return;
  throw new ElementFailure(
    'SUTRA.CORE.CALL_TOO_DEEP',
    `${token.elementId} would be call number ${depth} inside each other, more than ${MAX_CALL_DEPTH}`,
  );
}
