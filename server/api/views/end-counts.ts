/** Counts the ended instances of one version at the ends of a process, including those that have called the process. */
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { processesCalledBy } from '../../../definitions/package/calls.ts';
import { calledEndId, endsOf } from '../../../definitions/package/ends.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { countEnds, type EndsCount } from '../../../engine/store/queries/ends.ts';

/** Returns `ended` of the answer `ElementStatistics`. */
export async function endCounts(
  database: Database,
  model: PackageModel,
  process: ProcessDefinition,
): Promise<object | null> {
  const callers = [...model.processes.values()].filter((each) => processesCalledBy(model, each).has(process));
  const processIds = [process, ...callers].map(({ id }) => id);
  const groups = await countEnds(database, model.deploymentId, processIds);
  if (groups === null) return null;
  const ends = [...endsOf(process).values()].map(({ id: elementId, countsForCallers }) => {
    const calledId = calledEndId(process.id, elementId);
    const reached = groups.filter(({ processId, ends: ids }) =>
      ids?.some((id) => id === calledId || (id === elementId && processId === process.id)),
    );
    return { elementId, countsCallers: countsForCallers, ...sumOf(reached) };
  });
  return { ends, unknown: sumOf(groups.filter((group) => group.ends === null)) };
}

function sumOf(groups: readonly EndsCount[]): { readonly instances: number; readonly isCut: boolean } {
  return {
    instances: groups.reduce((sum, { count }) => sum + count, 0),
    isCut: groups.some(({ isCut }) => isCut),
  };
}
