/**
 * Compensation in a depth-first process: the order of the handlers, and the variables that they see.
 * Source: Camunda 7, CompensationUtil.
 */
import type { Activity } from '../../../definitions/model/model.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { CompensationGroup, CompensationRecord, CompensationRun } from '../state/snapshot.ts';

/**
 * Merges compensation handlers into one group, so that all start before any is awaited. Tasks start first, the latest activity's
 * first; other handlers follow in the opposite order. The agenda is a stack, so the result lists the first to run last.
 */
export function allTogether({ graph }: LiveScope, groups: readonly CompensationGroup[]): CompensationGroup {
  const isTask = ({ record: { handlerId } }: CompensationRun): boolean =>
    handlerId !== null && /task$/i.test(graph.node(handlerId).kind);
  const runs = groups.flat();
  return [...runs.filter((run) => !isTask(run)), ...runs.filter(isTask).reverse()];
}

/**
 * The inputs of an activity are kept only for the handlers inside it. The item and the counter belong to the loop, so every
 * handler sees those of a sequential loop's last run, and none sees those of a parallel loop.
 * @param runs the records of the activity's runs, in order of completion
 */
export function withVisibleVariables(
  { graph }: LiveScope,
  { id, loop }: Activity,
  runs: readonly CompensationRecord[],
): readonly CompensationRecord[] {
  const names = loop?.kind === 'multiInstance' ? ['loopCounter', loop.itemVariable] : [];
  const last = loop?.kind === 'multiInstance' && loop.isSequential ? runs.at(-1)?.variables : undefined;
  const keepsInputs = graph.process.depthFirst?.loopInputIds.has(id) === true;
  const ofLoop = Object.entries(last ?? {}).filter(([name]) => keepsInputs || names.includes(name));
  return runs.map((run) => {
    const own = run.handlerId === null ? Object.entries(run.variables ?? {}) : [];
    return {
      ...run,
      variables: Object.fromEntries([...own.filter(([name]) => !names.includes(name)), ...ofLoop]),
    };
  });
}
