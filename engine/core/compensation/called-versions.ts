/**
 * Finds the versions of a process that a call may have run. The history names only the process, but the store lists the
 * deployments that an instance has called, and keeps them for as long as it lives.
 */
import type { CallActivity } from '../../../definitions/model/model.ts';
import { graphOf } from '../state/graph.ts';
import { NeedsCalledDeployments } from '../state/incomplete.ts';
import type { DeployedGraph } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import type { AdvanceContext } from '../state/stimulus.ts';

export interface CalledVersions {
  readonly versions: readonly DeployedGraph[];
  /** The instance has called a deployment that can no longer be read, and that may have had the process too. */
  readonly isIncomplete: boolean;
}

/** @throws NeedsCalledDeployments, but only if the call can leave its own deployment */
export function calledVersions(
  { context, root, stimulus }: Step,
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
  const calledIds = stimulus?.kind === 'start' ? [] : calledDeploymentsOf(context);
  return {
    versions: [root.deploymentId, ...calledIds].flatMap(versionIn),
    isIncomplete: calledIds.some((id) => context.calls?.packageOf?.(id) === undefined),
  };
}

/** @throws NeedsCalledDeployments */
function calledDeploymentsOf(context: AdvanceContext): readonly string[] {
  const ids = context.calledDeployments === undefined ? [] : context.calledDeployments();
  if (ids === undefined) throw new NeedsCalledDeployments();
  return ids;
}

/** Lists the ids of the processes that the activity can call, or returns null if an expression computes the id. */
export function namedCallees({ called }: CallActivity): readonly string[] | null {
  if (called.kind === 'process') return [called.processId];
  if (called.kind !== 'dispatch') return null;
  const ids = [...called.cases.map(({ processId }) => processId), called.defaultProcessId];
  return [...new Set(ids)].filter((id) => id !== null);
}
