/** A caller cannot reach the undo steps of a flow that declares no `inputs`. This names those that it would leave behind. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { asAdvice } from '../../advice.ts';
import { enclosingIdsOf } from '../../model/compensation.ts';
import { isActivity, type CallActivity, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import { nodesOf } from '../../model/paths.ts';
import { mayThrowError } from '../lint/boundary-hosts.ts';
import { undoersIn, wouldBeUndone } from '../lint/idle-compensation.ts';
import { labelOf, warning, type LintCheck } from '../lint/lint-check.ts';
import { mayWait } from '../lint/waiting-nodes.ts';
import { PackageFacts } from '../types/package-facts.ts';
import { interruptionsIn, type Interruptions } from './interruptions.ts';
import { beforeUndo, nodesAfter } from './later-nodes.ts';

type Ending = 'has finished' | 'is interrupted' | 'fails';

interface LostStep {
  readonly id: string;
  /** These flows between the caller and the step lack `inputs`. */
  readonly flowIds: readonly string[];
}

const MAX_LISTED = 5;

export const checkLostUndoSteps: LintCheck = (model) => {
  const facts = PackageFacts.forCheck(model);
  return [...model.processes.values()].flatMap((caller) => {
    const interruptionsOf = interruptionsIn(caller);
    return [...caller.nodes.values()].flatMap((call) =>
      call.kind === 'callActivity' ? (findingOf(facts, caller, call, interruptionsOf) ?? []) : [],
    );
  });
};

function findingOf(
  facts: PackageFacts,
  caller: ProcessDefinition,
  call: CallActivity,
  interruptionsOf: (call: CallActivity) => Interruptions,
): Finding | null {
  for (const ending of ['has finished', 'is interrupted', 'fails'] as const) {
    const lost = lostStepsOf(facts, call, ending, [], new Set());
    if (lost.length === 0) continue;
    const isAsked = wouldBeUndone(caller, call.id, ending === 'has finished');
    const { isCancelled, isErrorCaught, hasErrorBeside } = interruptionsOf(call);
    const matters = {
      'has finished': isAsked && undoStepsOf(caller, call).length === 0,
      'is interrupted': isCancelled || (isAsked && isErrorCaught && hasErrorBeside),
      fails: isAsked && isErrorCaught,
    };
    if (!matters[ending]) continue;
    const remedy = `declare inputs in the flow ${listed(lost.flatMap(({ flowIds }) => flowIds))}`;
    const then = isAsked
      ? 'so that compensate reaches them'
      : 'and run compensate: all after the interruption';
    const message = `If ${labelOf(call)} ${ending}, nothing runs its undo steps (${listed(lost.map(({ id }) => id))}); ${remedy}, ${then}`;
    const finding = warning('SUTRA.LINT.UNDO_LEFT_BEHIND', call.place, message);
    // A caller that never compensates may mean to keep what has been done.
    return isAsked ? finding : asAdvice(finding);
  }
  return null;
}

function listed(ids: readonly string[]): string {
  const distinct = [...new Set(ids)].map((id) => quoteText(id));
  return `${distinct.slice(0, MAX_LISTED).join(', ')}${distinct.length > MAX_LISTED ? ' and more' : ''}`;
}

/** @param outerIds the flows without `inputs` through which the call was reached */
function lostStepsOf(
  facts: PackageFacts,
  call: CallActivity,
  ending: Ending,
  outerIds: readonly string[],
  visited: Set<ProcessDefinition>,
): readonly LostStep[] {
  const flow = facts.calledBy(call);
  if (flow === undefined || visited.has(flow) || !/\.ya?ml$/i.test(flow.place.file ?? '')) return [];
  visited.add(flow);
  const flowIds = flow.inputs === undefined ? [...outerIds, flow.id] : outerIds;
  const undoersOf = undoersIn(flow);
  const mayHaveFinished = (node: FlowNode, undoerIds: readonly string[] = []): boolean => {
    const open = undoerIds.length === 0 ? null : beforeUndo(flow, node, undoerIds);
    if (ending === 'has finished') return open?.canFinish ?? true;
    return nodesAfter(flow, node)
      .filter((later) => open?.nodes.has(later) ?? true)
      .some((later) => (ending === 'fails' ? mayThrowError(flow, later) : mayWait(later)));
  };
  return [...flow.nodes.values()].flatMap((node) => {
    if (node.kind === 'callActivity') {
      const isCovered = nodesOf(flow, enclosingIdsOf(flow, node.id)).some(
        (each) => undoStepsOf(flow, each).length > 0,
      );
      if (isCovered && ending === 'has finished') return [];
      return lostStepsOf(
        facts,
        node,
        !isCovered && mayHaveFinished(node) ? 'has finished' : ending,
        flowIds,
        visited,
      );
    }
    const steps = flowIds.length === 0 ? [] : undoStepsOf(flow, node);
    if (steps.length === 0 || !mayHaveFinished(node, undoersOf(node.id))) return [];
    if (ending === 'fails' && isUndoneBeforeFailure(flow, node, undoersOf(node.id))) return [];
    return steps.map(({ id }) => ({ id, flowIds }));
  });
}

/** Whether each later error meets a handler that undoes the step, or is thrown after that has been done. */
function isUndoneBeforeFailure(
  flow: ProcessDefinition,
  step: FlowNode,
  undoerIds: readonly string[],
): boolean {
  const afterUndo = new Set(nodesOf(flow, undoerIds).flatMap((undoer) => nodesAfter(flow, undoer)));
  const hasUndoingHandler = (node: FlowNode): boolean =>
    nodesOf(flow, isActivity(node) ? node.boundaryEventIds : [])
      .filter((event) => 'triggers' in event && event.triggers.some(({ kind }) => kind === 'error'))
      .some((event) => nodesAfter(flow, event).some(({ id }) => undoerIds.includes(id)));
  const isSafe = (node: FlowNode): boolean =>
    !mayThrowError(flow, node) ||
    undoerIds.includes(node.id) ||
    (node.kind === 'endEvent' && afterUndo.has(node)) ||
    nodesOf(flow, [node.id, ...enclosingIdsOf(flow, node.id)]).some(hasUndoingHandler) ||
    (node.kind === 'subProcess' &&
      nodesOf(flow, node.children).every(
        (child) => (isActivity(child) && child.isForCompensation) || isSafe(child),
      ));
  return undoerIds.length > 0 && nodesAfter(flow, step).every(isSafe);
}

function undoStepsOf(flow: ProcessDefinition, node: FlowNode): readonly FlowNode[] {
  const handlerIds = nodesOf(flow, isActivity(node) ? node.boundaryEventIds : [])
    .flatMap((event) => ('triggers' in event ? event.triggers : []))
    .flatMap((trigger) => (trigger.kind === 'compensation' ? (trigger.handlerId ?? []) : []));
  return nodesOf(flow, handlerIds)
    .flatMap((handler) => (handler.kind === 'subProcess' ? nodesOf(flow, handler.children) : [handler]))
    .filter((step) => isActivity(step) || step.kind === 'intermediateThrowEvent');
}
