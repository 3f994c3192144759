/** Reports the two cases in which a value cannot pass through the signature of a flow with `inputs`. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { enclosingIdsOf } from '../../model/compensation.ts';
import { isActivity, type CallActivity, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { nodesOf, sidePathIdsOf } from '../../model/paths.ts';
import { allAccessesOf, readsIn } from '../../model/variables/accesses.ts';
import { undoVariablesOf } from '../../model/variables/undo-variables.ts';
import { calledIdsOf } from '../lint/called-processes.ts';
import { warning, type LintCheck } from '../lint/lint-check.ts';
import { interruptionsIn } from './interruptions.ts';

interface Call {
  readonly caller: ProcessDefinition;
  readonly node: CallActivity;
}

export const checkSplitFlows: LintCheck = (model) =>
  [...model.processes.values()]
    .filter(({ inputs }) => inputs !== undefined)
    .flatMap((flow) => {
      const calls = callsLeadingTo(model, flow);
      return [...lateResults(flow, calls), ...undoStepsOnCopies(flow, calls)];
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

function returnedNamesOf(flow: ProcessDefinition, calls: readonly Call[]): readonly (string | undefined)[] {
  const outputs = calls.map(({ node }) => (calledIdsOf(node).includes(flow.id) ? node.results : null));
  return readsIn([flow.result, outputs]).map(({ path }) => path[0]);
}

function isOnSidePath(flow: ProcessDefinition, { id }: FlowNode): boolean {
  return [id, ...enclosingIdsOf(flow, id)].some((each) => sidePathIdsOf(flow).has(each));
}

function lateResults(flow: ProcessDefinition, calls: readonly Call[]): readonly Finding[] {
  if (calls.length === 0) return [];
  const returnedNames = returnedNamesOf(flow, calls);
  return [...flow.nodes.values()]
    .filter((node) => isOnSidePath(flow, node))
    .flatMap((node) => {
      const [name] =
        allAccessesOf(flow, node).find(({ kind, path }) => kind !== 'read' && returnedNames.includes(path[0]))
          ?.path ?? [];
      if (name === undefined) return [];
      const message = `The flow may return before this step of a handler has set ${quoteText(name)}; to wait for the handler, put its try into another try with an id`;
      return [warning('SUTRA.LINT.RESULT_SET_LATE', node.place, message)];
    });
}

function undoStepsOnCopies(flow: ProcessDefinition, calls: readonly Call[]): readonly Finding[] {
  const undoing = calls.filter(({ node }) => node.leavesUndoSteps === true);
  const running = undoing.find(({ caller, node }) => interruptionsIn(caller)(node).isUndoneBeside);
  // Otherwise only the flow's handlers can still run when it is undone.
  const beside = running ?? undoing[0];
  if (beside === undefined) return [];
  const { reads } = undoVariablesOf(flow);
  const returnedNames = running === undefined ? [] : returnedNamesOf(flow, calls);
  const uses = [...flow.nodes.values()].flatMap((node) => {
    const handlerId = nodesOf(flow, [node.id, ...enclosingIdsOf(flow, node.id)]).find(
      (each) => isActivity(each) && each.isForCompensation,
    )?.id;
    const accesses = [...allAccessesOf(flow, node), ...readsIn('triggers' in node ? node.triggers : null)];
    return accesses.map(({ kind, path: [name = ''] }) => ({ node, handlerId, kind, name }));
  });
  return [...reads].flatMap(([id, { latestNames }]) => {
    const others = uses.filter(
      ({ node, handlerId }) => handlerId !== id && (running !== undefined || isOnSidePath(flow, node)),
    );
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
