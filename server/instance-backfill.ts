/** The backfills that read the snapshots of stored instances, one at a time. None changes a snapshot. */
import { EngineError } from '../base/engine-error.ts';
import { activeElementsOf, businessKeyOf } from '../engine/commit/write/search-columns.ts';
import { searchableValuesOf, searchedIn } from '../engine/commit/write/term-writes.ts';
import { userTaskRows } from '../engine/commit/write/user-task-writes.ts';
import { mayHaveStoredDoubts, WAKE_UP_ID } from '../engine/core/calls/stored-doubts.ts';
import { summaryOf } from '../engine/deployments/version-summary.ts';
import { processesOf } from '../engine/intake/instance-secrets.ts';
import type { Backfill } from '../engine/scheduler/backfill-loop.ts';
import { errorLabel, isOutage } from '../engine/scheduler/refusal.ts';
import {
  fillSearchColumns,
  listInstancesToFill,
  type BackfillRow,
} from '../engine/store/instances/search-backfill.ts';
import { insertMissingUserTasks } from '../engine/store/instances/user-tasks.ts';
import { readInstance } from '../engine/store/queries/instances.ts';
import { wholeInstance, type WholeInstance } from '../engine/store/queries/whole-instance.ts';
import {
  listSearchableInstances,
  replaceSearchableValues,
} from '../engine/store/searchable/searchable-values.ts';
import { wakeInstance } from '../engine/store/triggers/timers.ts';
import type { Services } from './api/services.ts';

type Deps = Pick<Services, 'database' | 'deployments' | 'instances' | 'log'>;

const BATCH_SIZE = 100;
/** After this many tries, a busy instance is left to the next pass. The number is a guess. */
const MAX_FILL_TRIES = 20;
const NOTHING_TO_LIST = [
  'SUTRA.CORE.WAIT_GONE',
  'SUTRA.CORE.INSTANCE_ENDED',
  'SUTRA.CORE.BLOCKED',
  'SUTRA.INSTANCE.NOT_FOUND',
];

/**
 * Adds the search data that instances of release 0.1.0 lack: their business key, the elements at which they wait, and rows for
 * their user tasks.
 */
export function searchBackfill(deps: Deps): Backfill {
  return instanceBackfill(deps, ({ id }) => fill(deps, id));
}

/** Sets a timer for each instance that may have a call in doubt without an incident. The timer's turn raises it. */
export function doubtBackfill(deps: Deps): Backfill {
  return instanceBackfill(deps, async ({ id, hasEnded }) => {
    const instance = hasEnded ? null : await readWhole(deps, id);
    if (instance !== null && mayHaveStoredDoubts(instance.snapshot))
      await wakeInstance(deps.database, id, WAKE_UP_ID);
    return true;
  });
}

/** Writes the typed values at the searchable paths anew. */
export function valueBackfill(deps: Deps): Backfill {
  return instanceBackfill(deps, ({ id }) => fillValues(deps, id), listSearchableInstances);
}

/** @param visit returns false if the instance must be visited again */
function instanceBackfill(
  deps: Deps,
  visit: (row: BackfillRow) => Promise<boolean>,
  list = listInstancesToFill,
): Backfill {
  return async (pass) => {
    const rows = await list(deps.database, pass, BATCH_SIZE);
    let isWhole = true;
    // Instances are filled one at a time, which leaves connections for other work and keeps user tasks in order.
    for (const row of rows.filter(({ isWanted }) => isWanted)) {
      try {
        isWhole = (await visit(row)) && isWhole;
      } catch (error) {
        if (isOutage(error)) throw error;
        deps.log.warn('backfill.failed', { cause: errorLabel(error), instanceId: row.id });
        isWhole = false;
      }
    }
    return { lastId: rows[BATCH_SIZE - 1]?.id ?? null, isWhole };
  };
}

async function readWhole({ database }: Deps, id: string): Promise<WholeInstance | null> {
  const row = await readInstance(database, id);
  return row === null ? null : wholeInstance(database, row);
}

/** A turn that changes no value writes no row. So if one comes in between, the instance is read again. */
async function fillValues(deps: Deps, id: string): Promise<boolean> {
  for (let tries = 0; tries < MAX_FILL_TRIES; tries += 1) {
    const instance = await readWhole(deps, id);
    if (instance === null) return true;
    const { summary, snapshot } = instance;
    const model = await deps.deployments.model(summary.deploymentId);
    const searched = searchedIn(snapshot, await processesOf(deps, snapshot));
    if (
      await replaceSearchableValues(
        deps.database,
        summary,
        searchableValuesOf(summary, searched, model ?? {}),
      )
    )
      return true;
  }
  return false;
}

/** Returns false if the instance has changed meanwhile and must be read again. */
async function fill(deps: Deps, id: string): Promise<boolean> {
  const { database, deployments } = deps;
  const instance = await readWhole(deps, id);
  if (instance === null) return true;
  const { summary, snapshot } = instance;
  const isListed = summary.endedAt !== null || (await listUserTasks(deps, instance));
  const process = (await deployments.model(summary.deploymentId))?.processes.get(summary.processId) ?? null;
  const key = businessKeyOf(snapshot, summary.endedAt === null ? snapshot.aliases : [], process);
  if ((summary.businessKey === null && key.businessKey !== null) || summary.activeElements === null)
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
