/** Small questions about the loop of the activity at which a token is. */
import { InvariantError } from '../../../base/invariant-error.ts';
import { isActivity, type Activity } from '../../../definitions/model/model.ts';
import type { LiveToken } from './live-state.ts';

export function activityAt(token: LiveToken): Activity {
  const node = token.scope.graph.node(token.elementId);
  if (!isActivity(node)) throw new InvariantError(`${node.id} is no activity`);
  return node;
}

/** Whether its runs put something out that is collected. */
export function collectsOutput(token: LiveToken): boolean {
  const { loop } = activityAt(token);
  return loop?.kind === 'multiInstance' && loop.outputCollection !== null;
}

/** Whether its runs need frames. */
export function hasFrames(node: Activity): boolean {
  return node.loop !== null || node.data.locals.length > 0 || node.data.isClosed;
}

export function isSequential(token: LiveToken): boolean {
  const { loop } = activityAt(token);
  return loop?.kind !== 'multiInstance' || loop.isSequential;
}

/** The runs of the token's loop that have not ended. A depth-first process opens those of a parallel loop one by one. */
export function activeRunCount(token: LiveToken): number {
  const { loop } = token;
  if (loop === null) return 1;
  return loop.total === null || isSequential(token) ? loop.active : loop.active + loop.total - loop.started;
}
