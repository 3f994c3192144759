/** Stores a worker's progress note or published values. If its request held a secret, a placeholder is stored for each. */
import { withheldText } from '../../engine/core/secrets/masking.ts';
import type { TextHiding } from '../../engine/ports/text-hiding.ts';
import type { Database } from '../../engine/store/driver/database.ts';
import type { TaskClaimant } from '../../engine/store/tasks/lock.ts';
import type { StoredNote } from '../../engine/store/tasks/publish.ts';
import { readHeldTask } from '../../engine/store/workers/held-task.ts';
import { underLock } from '../../engine/tasks/known-tasks.ts';

export interface NoteDeps {
  readonly database: Database;
  readonly calls: { readonly secrets: TextHiding };
}

interface Note {
  readonly json: string;
  /** Each item of a `list` is a note of its own. */
  readonly form: 'value' | 'list';
}

/**
 * The first write applies only to a task whose notes are shown, so such a task needs no other statement.
 * @param write returns null if it has changed nothing
 */
export function storeNote<Done>(
  { database, calls: { secrets } }: NoteDeps,
  claimant: TaskClaimant,
  note: Note,
  write: (note: StoredNote) => Promise<Done | null>,
): Promise<Done> {
  return underLock(database, claimant, async () => {
    const done = await write({ json: note.json, secretDeploymentIds: secrets.secretDeploymentIds() });
    if (done !== null) return done;
    const task = await readHeldTask(database, claimant, false);
    if (task === null) return null;
    const cause = await secrets.hiddenBy(task);
    return write({ json: cause === null ? note.json : hiddenNote(note, cause), secretDeploymentIds: null });
  });
}

function hiddenNote({ json, form }: Note, cause: string): string {
  const text = withheldText(cause, 'note');
  return JSON.stringify(form === 'list' ? (JSON.parse(json) as readonly unknown[]).map(() => text) : text);
}
