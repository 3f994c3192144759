/** Reports the traces that a forgotten end leaves: a choice with one way, and undone or cancelled work that goes on as if it had succeeded. */
import type { Finding } from '../../../base/engine-error.ts';
import { sendsOf } from '../../model/channel-uses.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import { labelOf, warning, type ProcessCheck } from '../lint/lint-check.ts';

export const checkMissingEnds: ProcessCheck = (process) =>
  [...process.nodes.values()].flatMap(
    (node) => onlyDefault(node) ?? sharedEnd(process, node) ?? cancellingAlert(process, node) ?? [],
  );

/** Some tools give a default to a gateway that only merges. Such a gateway asks no question, so it has no name. */
function onlyDefault(node: FlowNode): Finding | null {
  if (node.kind !== 'exclusiveGateway' || node.defaultFlowId === null || node.outgoing.length > 1)
    return null;
  if (node.incoming.length > 1 && node.name === null) return null;
  const message = `${labelOf(node)} has only its default flow, so it decides nothing; add the flow for the other case, or remove the gateway`;
  return warning('SUTRA.LINT.END_MISSING', node.place, message);
}

/** Steps after the merge may be meant for both outcomes, so only a named end right after it counts. */
function sharedEnd(process: ProcessDefinition, node: FlowNode): Finding | null {
  const undoesAll =
    node.kind === 'intermediateThrowEvent' &&
    node.results.some((result) => result.kind === 'compensation' && result.activityId === null);
  const merge = undoesAll ? neighbourOf(process, node.outgoing, 'targetId') : undefined;
  const end = merge?.kind === 'exclusiveGateway' ? neighbourOf(process, merge.outgoing, 'targetId') : merge;
  if (merge === undefined || end?.kind !== 'endEvent' || end.name === null || end.results.length > 0)
    return null;
  const handler = neighbourOf(process, node.incoming, 'sourceId');
  if (handler?.kind !== 'boundaryEvent') return null;
  const sharesPath = followsActivity(process, merge, handler.attachedToId);
  const message = `After ${labelOf(node)} has undone the work, the instance ends at ${labelOf(end)} as it does after a success; give this path an end of its own`;
  return sharesPath ? warning('SUTRA.LINT.END_MISSING', node.place, message) : null;
}

/** A cron expression may be a deadline. If its path only sends a message and names no outcome, it is more likely a repeated alert. */
function cancellingAlert(process: ProcessDefinition, node: FlowNode): Finding | null {
  if (node.kind !== 'boundaryEvent' || !node.isInterrupting) return null;
  const isCron = node.triggers.some(
    (trigger) =>
      trigger.kind === 'timer' &&
      trigger.timer.kind === 'cycle' &&
      trigger.timer.cycle !== null &&
      !('intervalMs' in trigger.timer.cycle),
  );
  const alert = isCron ? neighbourOf(process, node.outgoing, 'targetId') : undefined;
  if (alert === undefined || sendsOf(alert).length === 0) return null;
  const next = neighbourOf(process, alert.outgoing, 'targetId');
  const isPlainEnd = next?.kind === 'endEvent' && next.name === null && next.results.length === 0;
  if (next === undefined || !(isPlainEnd || followsActivity(process, next, node.attachedToId))) return null;
  const message = `${labelOf(node)} occurs only once, because it cancels its activity, and nothing tells that outcome from a success; to repeat it, write cancelActivity="false", and end its path after the reminder, or else give this path an end with a name of its own`;
  return warning('SUTRA.LINT.END_MISSING', node.place, message);
}

function followsActivity({ flows }: ProcessDefinition, { incoming }: FlowNode, activityId: string): boolean {
  return incoming.some((id) => flows.get(id)?.sourceId === activityId);
}

function neighbourOf(
  { nodes, flows }: ProcessDefinition,
  [flowId = '', other]: readonly string[],
  end: 'sourceId' | 'targetId',
): FlowNode | undefined {
  return other === undefined ? nodes.get(flows.get(flowId)?.[end] ?? '') : undefined;
}
