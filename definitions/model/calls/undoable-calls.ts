/** Finds the calls that compensation must undo even if they succeed only after they were interrupted. */
import { enclosingIdsOf } from '../compensation.ts';
import {
  isActivity,
  isEventSubProcess,
  type Activity,
  type FlowNode,
  type ProcessDefinition,
} from '../model.ts';

type Model = Pick<ProcessDefinition, 'nodes' | 'flows' | 'inputs'>;

/**
 * Maps the id of each such call to the activities that finish with it, from the call outwards. The last one has the
 * compensation handler. In a flow that is a sub-process, because `compensate` on a step is short for a `try` around it.
 */
export function undoableCallsOf(model: Model): ReadonlyMap<string, readonly Activity[]> {
  const nodes = [...model.nodes.values()];
  const calls = undoesLateResults(model) ? nodes.filter(isActivity).filter(isCall) : [];
  return new Map(
    calls.flatMap((call) => {
      const finish = finishOf(model, call);
      return finish?.hasHandler === true ? [[call.id, finish.path] as const] : [];
    }),
  );
}

/** Tells whether the process undoes the late successes that no throw event has covered, before it ends. It may have no such event. */
export function undoesLateResults(model: Model): boolean {
  return (
    sharesUndoSteps(model) ||
    [...model.nodes.values()].some((node) => hasRulesOfFlows(node) || hasUndoStepsOfFlow(node))
  );
}

/** Tells whether the process leaves undo steps to its caller, or gets some from a process of its package. Both follow the rules of flows. */
export function sharesUndoSteps({ nodes, inputs }: Model): boolean {
  return [...nodes.values()].some((node) =>
    node.kind === 'callActivity'
      ? node.leavesUndoSteps === true
      : inputs !== undefined && catchesCompensation(node),
  );
}

export function catchesCompensation(node: FlowNode): boolean {
  return 'triggers' in node && node.triggers.some(({ kind }) => kind === 'compensation');
}

function hasUndoStepsOfFlow(node: FlowNode): boolean {
  return (
    node.kind === 'boundaryEvent' &&
    node.triggers.some((each) => each.kind === 'compensation' && each.hasSnapshot === true)
  );
}

function hasRulesOfFlows(node: FlowNode): boolean {
  return (
    (node.kind === 'intermediateThrowEvent' || node.kind === 'endEvent') &&
    node.results.some((each) => each.kind === 'compensation' && each.nested !== undefined)
  );
}

/** A flow with `inputs` counts, because its last step may be a call. */
function isCall(node: Activity): boolean {
  if (node.kind === 'callActivity') return node.callsFunction === true;
  if (node.kind !== 'serviceTask' && node.kind !== 'businessRuleTask') return false;
  return node.implementation.kind === 'channel' || node.implementation.kind === 'registered';
}

export interface Finish {
  /** These activities finish together, from the inside outwards. */
  readonly path: readonly Activity[];
  /** The last one has a compensation handler. If not, it ends a process with `inputs`, whose caller may have one. */
  readonly hasHandler: boolean;
}

/** Returns null if other work lies between the activity and any handler around it. With `endsPath`, its own flows are not taken. */
export function finishOf(model: Model, activity: Activity, endsPath = false): Finish | null {
  if (boundaryKindsOf(model, activity).includes('compensation'))
    return { path: [activity], hasHandler: true };
  // A file with repeated ids is refused, but until then one of its nodes may seem to enclose itself.
  if (enclosingIdsOf(model, activity.id).includes(activity.id)) return null;
  if (activity.loop !== null || activity.isForCompensation) return null;
  if (!endsPath && !leadsOnlyToEnd(model, activity)) return null;
  const parent = model.nodes.get(activity.parentId);
  const ofProcess = model.inputs === undefined ? null : { path: [], hasHandler: false };
  const outer = parent?.kind === 'subProcess' ? finishOf(model, parent) : ofProcess;
  if (outer === null || (!outer.hasHandler && isEventSubProcess(activity))) return null;
  return { ...outer, path: [activity, ...outer.path] };
}

/** Whether the node's own process has undo steps for it that cover no other step. */
export function hasOwnUndoSteps(model: Model, node: FlowNode): boolean {
  const finish = isActivity(node) ? finishOf(model, node) : null;
  return finish?.hasHandler === true && finish.path.slice(1).every((block) => hasOnlyOneStep(model, block));
}

export function hasOnlyOneStep({ nodes }: Model, holder: FlowNode | ProcessDefinition): boolean {
  const kinds = 'children' in holder ? holder.children.map((id) => nodes.get(id)?.kind) : [];
  return kinds.filter((kind) => kind !== 'startEvent' && kind !== 'endEvent').length === 1;
}

/** The branches of a choice may meet on the way. The set of nodes ends the search in a circle of gateways. */
function leadsOnlyToEnd({ nodes, flows }: Model, activity: Activity): boolean {
  const passed = new Set<FlowNode>([activity]);
  for (const { outgoing } of passed) {
    for (const flowId of outgoing) {
      const next = nodes.get(flows.get(flowId)?.targetId ?? '');
      if (next?.kind === 'exclusiveGateway') passed.add(next);
      else if (next?.kind !== 'endEvent' || next.results.length > 0) return false;
    }
  }
  return true;
}

function boundaryKindsOf({ nodes }: Model, { boundaryEventIds }: Activity): readonly string[] {
  return boundaryEventIds.flatMap((id) => {
    const event = nodes.get(id);
    return event?.kind === 'boundaryEvent' ? event.triggers.map(({ kind }) => kind) : [];
  });
}

/** Tells whether a timeout, an event or a parallel path of the model may end the call before its answer. */
export function canBeInterrupted(model: Model, callId: string): boolean {
  const aroundIds = new Set([callId, ...enclosingIdsOf(model, callId)]);
  return [...model.nodes.values()].some((node) =>
    aroundIds.has(node.id) && isActivity(node)
      ? mayEndEarly(model, node)
      : aroundIds.has(node.parentId) && startsParallelPath(node),
  );
}

function mayEndEarly(model: Model, activity: Activity): boolean {
  // The last call of a called flow may have a timeout.
  if (activity.kind === 'callActivity') return true;
  if ('timeoutMs' in activity && activity.timeoutMs !== null) return true;
  if (activity.loop?.kind === 'multiInstance' && !activity.loop.isSequential) return true;
  return boundaryKindsOf(model, activity).some((kind) => kind !== 'compensation' && kind !== 'error');
}

export function startsParallelPath(node: FlowNode): boolean {
  if (node.kind === 'boundaryEvent' && !node.isInterrupting) return true;
  if (node.kind === 'subProcess' && node.variant.kind === 'event') return true;
  return node.outgoing.length > 1 && node.kind !== 'exclusiveGateway' && node.kind !== 'eventBasedGateway';
}
