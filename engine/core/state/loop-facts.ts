/** Inspects the loop of a token's activity. */
import { InvariantError } from '../../../base/invariant-error.ts';
import type { Value } from '../../../definitions/data/values/value.ts';
import { isActivity, type Activity, type MultiInstanceLoop } from '../../../definitions/model/model.ts';
import type { LiveLoop, LiveToken } from './live-state.ts';

export function activityAt(token: LiveToken): Activity {
  const node = token.scope.graph.node(token.elementId);
  if (!isActivity(node)) throw new InvariantError(`${node.id} is no activity`);
  return node;
}

/** Whether the token's activity is a multi-instance loop with an output collection. */
export function collectsOutput(token: LiveToken): boolean {
  const { loop } = activityAt(token);
  return loop?.kind === 'multiInstance' && loop.outputCollection !== null;
}

/** Lists the outputs of a multi-instance activity's runs in order, with null for each run that has not completed. */
export function outputsInOrder({ total, earlierOutputs, outputs }: LiveLoop): readonly Value[] {
  const list = Array.from({ length: total ?? 0 }, (): Value => null);
  for (const chunk of [...earlierOutputs, outputs ?? []])
    for (const [index, output] of chunk) list[index] = output;
  return list;
}

/** Whether each run of the activity needs a scope of its own, a frame, because the activity loops or has local data. */
export function hasFrames(node: Activity): boolean {
  return node.loop !== null || node.data.locals.length > 0 || node.data.isClosed;
}

export function isSequential(token: LiveToken): boolean {
  const { loop } = activityAt(token);
  return loop?.kind !== 'multiInstance' || loop.isSequential;
}

export function activeLimitOf({
  isSequential: isOneByOne,
  maxActiveRuns = Infinity,
}: MultiInstanceLoop): number {
  return isOneByOne ? 1 : maxActiveRuns;
}

/** Counts the active runs of the token's loop, including the parallel runs that it has yet to open. */
export function activeRunCount(token: LiveToken): number {
  const { loop } = token;
  if (loop === null) return 1;
  return loop.total === null || isSequential(token) ? loop.active : loop.active + loop.total - loop.started;
}
