/**
 * Adds the search data that instances of release 0.1.0 lack: their business key, the elements at which they wait, and rows for
 * their user tasks. No instance takes a turn for it, and no snapshot changes.
 */
import { EngineError } from '../base/engine-error.ts';
import { activeElementsOf, businessKeyOf } from '../engine/commit/write/search-columns.ts';
import { userTaskRows } from '../engine/commit/write/user-task-writes.ts';
import { summaryOf } from '../engine/deployments/version-summary.ts';
import type { Backfill } from '../engine/scheduler/backfill-loop.ts';
import { errorLabel, isOutage } from '../engine/scheduler/refusal.ts';
import { fillSearchColumns, listInstancesToFill } from '../engine/store/instances/search-backfill.ts';
import { insertMissingUserTasks } from '../engine/store/instances/user-tasks.ts';
import { readInstance, readInstanceAliases } from '../engine/store/queries/instances.ts';
import { wholeInstance, type WholeInstance } from '../engine/store/queries/whole-instance.ts';
import type { Services } from './api/services.ts';

type Deps = Pick<Services, 'database' | 'deployments' | 'instances' | 'log'>;

const BATCH_SIZE = 100;
const NOTHING_TO_LIST = [
  'SUTRA.CORE.WAIT_GONE',
  'SUTRA.CORE.INSTANCE_ENDED',
  'SUTRA.CORE.BLOCKED',
  'SUTRA.INSTANCE.NOT_FOUND',
];

export function instanceBackfill(deps: Deps): Backfill {
  return async (pass) => {
    const rows = await listInstancesToFill(deps.database, pass, BATCH_SIZE);
    let isWhole = true;
    // Instances are filled one at a time, which leaves connections for other work and keeps user tasks in order.
    for (const { id } of rows.filter(({ isWanted }) => isWanted)) {
      try {
        isWhole = (await fill(deps, id)) && isWhole;
      } catch (error) {
        if (isOutage(error)) throw error;
        deps.log.warn('backfill.failed', { cause: errorLabel(error), instanceId: id });
        isWhole = false;
      }
    }
    return { lastId: rows[BATCH_SIZE - 1]?.id ?? null, isWhole };
  };
}

/** Returns false if the instance has changed meanwhile and must be read again. */
async function fill(deps: Deps, id: string): Promise<boolean> {
  const { database, deployments } = deps;
  const row = await readInstance(database, id);
  const instance = row === null ? null : await wholeInstance(database, row);
  if (instance === null) return true;
  const { summary, snapshot } = instance;
  const isListed = summary.endedAt !== null || (await listUserTasks(deps, instance));
  const aliases = summary.endedAt === null ? await readInstanceAliases(database, id) : [];
  const process = (await deployments.model(summary.deploymentId))?.processes.get(summary.processId);
  const key = summary.businessKey ?? businessKeyOf(snapshot, aliases, process);
  if (key !== summary.businessKey || summary.activeElements === null)
    await fillSearchColumns(database, summary, key, activeElementsOf(snapshot));
  return isListed;
}

/** The waits of 0.1.0 lack the settings of their tasks, so a dry turn evaluates those. A task that has a row keeps it. */
async function listUserTasks(
  { database, deployments, instances }: Deps,
  { summary }: WholeInstance,
): Promise<boolean> {
  // A called process may be of any deployment.
  if (!deployments.live().some(({ model }) => summaryOf(model).hasUserTasks)) return true;
  try {
    const tasks = userTaskRows(summary, await instances.withUserTasksDescribed(summary.id));
    return tasks.length === 0 || (await insertMissingUserTasks(database, summary, tasks));
  } catch (error) {
    if (error instanceof EngineError && NOTHING_TO_LIST.includes(error.code)) return true;
    throw error;
  }
}
