/**
 * Lets a caller undo the steps of a called flow that has `inputs`, as if they stood in the caller.
 *
 * F1 When the flow finishes or is interrupted, its compensation records move into one record of the call activity. That names the
 *    flow and keeps its variables. The flow's interrupted calls move with them.
 * F2 To run the handlers, the flow is reopened as a `called` scope without tokens, which belongs to the compensating token.
 * F3 The flow is no block. Its records take their turn among the caller's, and a throw event reaches them while the flow still runs.
 * F4 If the flow's last call is interrupted, it counts as the last call of the sub-process that the call activity ends.
 */
import { memorySize } from '../../../definitions/data/values/memory-size.ts';
import { mergeContext, type Context, type Value } from '../../../definitions/data/values/value.ts';
import { finishOf, type Finish } from '../../../definitions/model/calls/undoable-calls.ts';
import { isActivity } from '../../../definitions/model/model.ts';
import { isOnSidePath, mayGoOn } from '../calls/returned-flows.ts';
import { countCopy, ownContext, processScopeOf } from '../data/scope-variables.ts';
import { calledGraph } from '../state/called-instance.ts';
import type { Graph } from '../state/graph.ts';
import { lacksOutcome, type ProcessReference } from '../state/interrupted-call.ts';
import {
  isFlowWithInputs,
  isInside,
  keepsReturnedFlow,
  type LiveScope,
  type LiveToken,
} from '../state/live-state.ts';
import type { CompensationRecord } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';

type Records = readonly CompensationRecord[];

/** In a loop, a larger input is probably the same for all runs, such as the order of each line. The number is a guess. */
const MAX_SPARE_INPUT_BYTES = 1_024;

/** Whether the scope is a running flow whose caller takes over all that it leaves to undo, also when it is interrupted. */
export function isUndoneByCaller(scope: LiveScope): boolean {
  return isFlowWithInputs(scope) && scope.owner?.compensating === null;
}

/** Call this before the scope of a finished process is removed. */
export function keepFinishedFlow(step: Step, caller: LiveToken, flow: LiveScope): void {
  if (flow.graph.process.inputs === undefined) return;
  for (const record of wrapFlow(step, flow, step.compensations.take(flow.id, null)))
    step.compensations.add({ pendingTokenId: caller.id, ...record });
}

/** Removes and returns the records of the finished steps of the flows that run directly in the scope (F3). */
export function takeFromRunningFlows(step: Step, { tokens }: Pick<LiveScope, 'tokens'>): Records {
  const flows = [...tokens].flatMap(({ childScopes }) => [...(childScopes ?? [])].filter(isUndoneByCaller));
  return flows.flatMap((flow) =>
    wrapFlow(step, flow, [...step.compensations.take(flow.id, null), ...takeFromRunningFlows(step, flow)]),
  );
}

/** Does the same for the flows that have returned, whose call activities count as completed. A null id stands for all of those. */
export function takeFromReturnedFlows(step: Step, { tokens }: LiveScope, activityId: string | null): Records {
  const keepers = [...tokens].filter(
    (token) => keepsReturnedFlow(token) && token.elementId === (activityId ?? token.elementId),
  );
  return takeFromRunningFlows(step, { tokens: new Set(keepers) });
}

/** Wraps records that were taken from a flow in one record for the scope around it (F1). */
export function wrapFlow(step: Step, flow: LiveScope, records: Records): Records {
  const { parent, elementId } = flow;
  if (parent === null || records.length === 0) return [];
  const called = referTo(step, flow);
  for (const call of step.interruptedCalls?.within(records) ?? []) {
    const needsVariables =
      call.called === undefined && lacksOutcome(call) && evaluatesResult(flow.graph, call.elementId);
    const variables = needsVariables
      ? mergeContext(storable(flow, ownContext(flow)), call.variables)
      : call.variables;
    step.interruptedCalls?.set({ called, ...call, scopeId: processScopeOf(parent).id, variables });
  }
  const variables = storable(flow, isInLoop(flow) ? usedVariables(flow) : ownContext(flow));
  countCopy(flow, variables);
  const record = { id: step.allocate(), scopeId: parent.id, elementId, handlerId: null };
  return [step.compensations.values.share({ ...record, called, variables, records })];
}

/** Names the scope's process for the time after the scope has gone, and makes later turns load its deployment. */
export function referTo(step: Step, { deploymentId, graph }: LiveScope): ProcessReference {
  const ids = step.undoDeploymentIds ?? [];
  if (deploymentId !== step.root.deploymentId && !ids.includes(deploymentId))
    step.undoDeploymentIds = [...ids, deploymentId];
  return { deploymentId, processId: graph.process.id };
}

/** Leaves out the transient variables of the scope's process. */
export function storable({ graph: { transientVariables } }: LiveScope, variables: Context): Context {
  if (transientVariables.length === 0) return variables;
  return Object.fromEntries(Object.entries(variables).filter(([name]) => !transientVariables.includes(name)));
}

function isInLoop({ owner }: LiveScope): boolean {
  return owner !== null && owner.compensating === null && (owner.loop !== null || isInLoop(owner.scope));
}

/** Like a loop's run, a flow in a loop keeps only the variables that its undo steps use. Their records have what they read of an input. */
function usedVariables(flow: LiveScope): Context {
  const { process, undoVariables } = flow.graph;
  const names = undoVariables.runNames.get(process.id);
  if (names === undefined) return ownContext(flow);
  const isCopied = (name: string): boolean =>
    !undoVariables.givenNames.has(name) &&
    [...undoVariables.reads].every(
      ([id, { latestNames }]) => undoVariables.snapshots.has(id) && !latestNames.includes(name),
    );
  const isSpare = (name: string, value: Value): boolean =>
    process.inputs?.has(name) === true && isCopied(name) && memorySize(value) > MAX_SPARE_INPUT_BYTES;
  return Object.fromEntries(
    Object.entries(flow.variables).filter(([name, value]) => names.has(name) && !isSpare(name, value)),
  );
}

/** Opens the scope of a flow's record (F2). */
export function reopenFlow(
  step: Step,
  runner: LiveToken,
  parent: LiveScope,
  record: CompensationRecord,
  flow: ProcessReference,
): LiveScope {
  const called = { isInstance: false, ...calledGraph(step.context, flow) };
  const variables = step.compensations.values.variablesOf(record);
  return step.newScope(runner, variables, { kind: 'called', elementId: record.elementId, parent, called });
}

/**
 * Lists the call activities between a call and the handler that undoes its late success, innermost first (F4). The list is empty if
 * the call's own process has that handler, and null if there is none.
 */
export function callersUpToHandler(call: LiveToken): readonly LiveToken[] | null {
  const { graph } = call.scope;
  if (graph.undoableCalls?.has(call.elementId) === true) return [];
  if (graph.process.inputs === undefined || graph.node(call.elementId).kind === 'userTask') return null;
  const callers: LiveToken[] = [];
  // No step follows a handler that outlives its flow, wherever the call activity stands.
  let outlivesFlow = false;
  for (let token = call; ;) {
    const finish = finishAt(token.scope.graph, token.elementId, outlivesFlow);
    if (finish?.hasHandler === true) return callers;
    const flow = processScopeOf(token.scope);
    if (finish === null || flow.owner === null || !isUndoneByCaller(flow)) return null;
    const path = [...flow.tokens].find((each) => isInside(token, each)) ?? token;
    outlivesFlow = mayGoOn(flow.owner) && (isOnSidePath(path) || (outlivesFlow && path === token));
    token = flow.owner;
    callers.push(token);
  }
}

export function finishAt(graph: Graph, elementId: string, endsPath = false): Finish | null {
  const node = graph.node(elementId);
  return isActivity(node) ? finishOf(graph.process, node, endsPath) : null;
}

/** Whether the activities that finish with this one have expressions over its result, which may also read other variables. */
export function evaluatesResult(graph: Graph, elementId: string): boolean {
  const { path = [], hasHandler = true } = finishAt(graph, elementId) ?? {};
  return (
    !hasHandler ||
    path.some((each) => each.data.outputs.length > 0 || ('throws' in each && each.throws.length > 0))
  );
}
