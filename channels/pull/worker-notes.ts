/** Stores a worker's progress note or published values, without the sensitive values that they quote. */
import type { NoteHiding } from '../../engine/ports/task-completion.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import type { TaskClaimant } from '../../engine/store/tasks/lock.ts';
import type { StoredNote } from '../../engine/store/tasks/publish.ts';
import { readHeldTask } from '../../engine/store/workers/held-task.ts';
import { underLock } from '../../engine/tasks/known-tasks.ts';

export interface NoteDeps {
  readonly database: Database;
  readonly calls: { readonly secrets: NoteHiding };
}

/**
 * The first write applies only to deployments that are known to have no sensitive values. Their tasks need no other statement.
 * @param write returns null if it has changed nothing
 */
export function storeNote<Done>(
  { database, calls: { secrets } }: NoteDeps,
  claimant: TaskClaimant,
  { json, form }: { readonly json: string; readonly form: 'value' | 'list' },
  write: (note: StoredNote) => Promise<Done | null>,
): Promise<Done> {
  return underLock(database, claimant, async () => {
    const onlyDeploymentIds = secrets.plainDeploymentIdsFor(claimant.taskId);
    const done = onlyDeploymentIds.length === 0 ? null : await write({ json, onlyDeploymentIds });
    if (done !== null) return done;
    const task = await readHeldTask(database, claimant, false);
    if (task === null) return null;
    const needsHiding = task.hasSecrets || (await secrets.needsHiding(task.deploymentId));
    const shown = needsHiding ? await secrets.hiddenNote(claimant.taskId, json, form) : json;
    return write({ json: shown, onlyDeploymentIds: null });
  });
}
