/** Reports the two cases in which steps of a flow with `inputs` do not behave as they would in its caller. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { enclosingIdsOf } from '../../model/compensation.ts';
import { isActivity, type CallActivity, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { nodesOf } from '../../model/paths.ts';
import { leadsOnlyToEnd } from '../../model/undoable-calls.ts';
import { allAccessesOf, readsIn } from '../../model/variables/accesses.ts';
import { undoVariablesOf } from '../../model/variables/undo-variables.ts';
import { calledIdsOf } from '../lint/called-processes.ts';
import { warning, type LintCheck } from '../lint/lint-check.ts';
import { mayWait } from '../lint/waiting-nodes.ts';
import { interruptionsIn } from './interruptions.ts';
import { nodesAfter } from './later-nodes.ts';

interface Call {
  readonly caller: ProcessDefinition;
  readonly node: CallActivity;
}

export const checkSplitFlows: LintCheck = (model) =>
  [...model.processes.values()]
    .filter(({ inputs }) => inputs !== undefined)
    .flatMap((flow) => {
      const calls = callsLeadingTo(model, flow);
      return [...awaitedHandlers(flow, calls), ...undoStepsOnCopies(flow, calls)];
    });

/** Lists the calls of the flow, and those of each flow with `inputs` that calls it. */
function callsLeadingTo({ processes }: PackageModel, flow: ProcessDefinition): readonly Call[] {
  const calls: Call[] = [];
  const flowIds = new Set([flow.id]);
  for (const id of flowIds)
    for (const caller of processes.values())
      for (const node of caller.nodes.values()) {
        if (node.kind !== 'callActivity') continue;
        if (node.called.kind !== 'expression' && !calledIdsOf(node).includes(id)) continue;
        calls.push({ caller, node });
        if (caller.inputs !== undefined) flowIds.add(caller.id);
      }
  return calls;
}

/** A handler inside a block is left out, because that block would wait for it in the caller too. */
function awaitedHandlers(flow: ProcessDefinition, calls: readonly Call[]): readonly Finding[] {
  const delayed = calls.find(({ caller, node }) => !leadsOnlyToEnd(caller, node));
  if (delayed === undefined) return [];
  const waits = (node: FlowNode): boolean =>
    node.kind === 'subProcess'
      ? !node.isForCompensation && nodesOf(flow, node.children).some(waits)
      : mayWait(node) && !node.kind.endsWith('Gateway');
  const message = `The flow returns only when this handler has ended too, so the steps after ${quoteText(delayed.node.id)} in ${quoteText(delayed.caller.id)} wait for it; move the handler to the caller, or let it only send`;
  return nodesOf(flow, flow.children)
    .filter((node) => node.kind === 'boundaryEvent' && !node.isInterrupting)
    .filter((handler) => nodesAfter(flow, handler).some(waits))
    .map(({ place }) => warning('SUTRA.LINT.HANDLER_DELAYS_CALLER', place, message));
}

function undoStepsOnCopies(flow: ProcessDefinition, calls: readonly Call[]): readonly Finding[] {
  const beside = calls.find(
    ({ caller, node }) => node.leavesUndoSteps === true && interruptionsIn(caller)(node).isUndoneBeside,
  );
  if (beside === undefined) return [];
  const { reads } = undoVariablesOf(flow);
  const outputs = calls.map(({ node }) => (calledIdsOf(node).includes(flow.id) ? node.results : null));
  const returnedNames = readsIn([flow.result, outputs]).map(({ path }) => path[0]);
  const uses = [...flow.nodes.values()].flatMap((node) => {
    const handlerId = nodesOf(flow, [node.id, ...enclosingIdsOf(flow, node.id)]).find(
      (each) => isActivity(each) && each.isForCompensation,
    )?.id;
    const accesses = [...allAccessesOf(flow, node), ...readsIn('triggers' in node ? node.triggers : null)];
    return accesses.map(({ kind, path: [name = ''] }) => ({ node, handlerId, kind, name }));
  });
  return [...reads].flatMap(([id, { latestNames }]) => {
    const others = uses.filter(({ handlerId }) => handlerId !== id);
    const shared = uses.find(({ handlerId, kind, name }) => {
      if (handlerId !== id) return false;
      if (kind === 'read') return latestNames.includes(name) && others.some((other) => other.name === name);
      return (
        returnedNames.includes(name) || others.some((each) => each.name === name && each.kind !== 'write')
      );
    });
    if (shared === undefined) return [];
    const message = `${quoteText(beside.caller.id)} may run this undo step while the flow still runs, and the step then works on a copy of ${quoteText(shared.name)}; compensate after ${quoteText(beside.node.id)} has ended or was interrupted, or keep these steps in the caller`;
    return [warning('SUTRA.LINT.UNDO_ON_COPY', shared.node.place, message)];
  });
}
