/**
 * Finds the versions of a process that a call may have run. The history names only the process, but the store lists the
 * deployments that an instance has called, and keeps them for as long as it lives.
 */
import { isActivity, type CallActivity } from '../../../definitions/model/model.ts';
import { graphOf, type Graph } from '../state/graph.ts';
import { NeedsCalledDeployments } from '../state/incomplete.ts';
import type { DeployedGraph } from '../state/live-state.ts';
import type { AdvanceContext } from '../state/stimulus.ts';
import { handlerOf, hasEffect } from './undo-steps.ts';

export interface CalledVersions {
  readonly versions: readonly DeployedGraph[];
  /** The instance has called a deployment that can no longer be read, and that may have had the process too. */
  readonly isIncomplete: boolean;
}

/** @throws NeedsCalledDeployments, but only if the call can leave its own deployment */
export function calledVersions(
  context: AdvanceContext,
  rootDeploymentId: string,
  callerDeploymentId: string,
  { binding }: CallActivity,
  processId: string,
): CalledVersions {
  const versionIn = (deploymentId: string): readonly DeployedGraph[] => {
    const process = context.calls?.get(deploymentId, processId) ?? null;
    return process === null ? [] : [{ deploymentId, graph: graphOf(process) }];
  };
  const own = versionIn(callerDeploymentId);
  if (binding === 'caller' && own.length > 0) return { versions: own, isIncomplete: false };
  const calledIds = calledDeploymentsOf(context);
  return {
    versions: [rootDeploymentId, ...calledIds].flatMap(versionIn),
    isIncomplete: calledIds.some((id) => context.calls?.packageOf?.(id) === undefined),
  };
}

/** @throws NeedsCalledDeployments */
function calledDeploymentsOf(context: AdvanceContext): readonly string[] {
  const ids = context.calledDeployments === undefined ? [] : context.calledDeployments();
  if (ids === undefined) throw new NeedsCalledDeployments();
  return ids;
}

/** Whether a history tells the same about the undo steps of two versions of a process. Their data may differ. */
export function areAlike(one: Graph, other: Graph): boolean {
  return one === other || shapeOf(one) === shapeOf(other);
}

function shapeOf(graph: Graph): string {
  const { process, hasNestedCompensation, compensatesWithoutSnapshots } = graph;
  const nodes = [...process.nodes.values()].map((node) => ({
    id: node.id,
    kind: node.kind,
    parentId: node.parentId,
    handlerId: handlerOf(graph, node.id),
    hasEffect: hasEffect(graph, node),
    loops: isActivity(node) && node.loop !== null,
    next: graph.facts(node.id).outgoing.map(({ targetId, condition }) => [targetId, condition === null]),
    call: node.kind === 'callActivity' && [namedCallees(node), node.binding === 'caller'],
  }));
  const hasInputs = process.inputs !== undefined;
  return JSON.stringify([hasInputs, hasNestedCompensation, compensatesWithoutSnapshots, nodes]);
}

/** Lists the ids of the processes that the activity can call, or returns null if an expression computes the id. */
export function namedCallees({ called }: CallActivity): readonly string[] | null {
  if (called.kind === 'process') return [called.processId];
  if (called.kind !== 'dispatch') return null;
  const ids = [...called.cases.map(({ processId }) => processId), called.defaultProcessId];
  return [...new Set(ids)].filter((id) => id !== null);
}
