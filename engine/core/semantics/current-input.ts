/** Finds the variables that the tasks of an instance see now, for the rule `handsOutCurrentVariables`. */
import type { Context } from '../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { graphOf } from '../state/graph.ts';
import { loadState, type DeployedGraph } from '../state/live-state.ts';
import type { Snapshot } from '../state/snapshot.ts';
import { allVariables } from './call.ts';

type Place = Pick<Snapshot, 'deploymentId' | 'processId'>;

/** Returns a look-up by a call's idempotency key. It gives null if the call has ended, or computes an input of its own. */
export function currentInputs(
  snapshot: Snapshot,
  processOf: (place: Place) => ProcessDefinition,
): (key: string) => Context | null {
  const graphAt = (place: Place): DeployedGraph => ({
    deploymentId: place.deploymentId,
    graph: graphOf(processOf(place)),
  });
  const { waits, tokens } = loadState(snapshot, graphAt(snapshot), graphAt);
  const calls = new Map(
    [...waits.values()].flatMap((wait) => (wait.kind === 'call' ? [[wait.idempotencyKey, wait]] : [])),
  );
  return (key) => {
    const call = calls.get(key);
    const token = tokens.get(call?.tokenId ?? -1);
    if (token === undefined) return null;
    const node = token.scope.graph.node(token.elementId);
    if (node.kind === 'serviceTask' && (node.params.length > 0 || node.hasNoInput || node.hasOriginalRequest))
      return null;
    // The job of a listener also sees the variables of its user task, and those with which that is being completed.
    const userTask = token.waits.find((wait) => wait.kind === 'user-task');
    return {
      ...allVariables(token.scope),
      ...userTask?.locals,
      ...call?.locals,
      ...userTask?.change?.variables,
    };
  };
}
