/** Takes the marks of an instance to another version of its process, for a migration or a rerun. */
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { InstanceMarks, NO_MARKS, type StoredMarks } from './instance-marks.ts';
import { hidden } from './mark.ts';

export interface CarriedMarks {
  readonly marks: StoredMarks | undefined;
  /** The new version declares this name, and the old one did not. Requests that are under way may hold it. */
  readonly newSecret: string | null;
}

/**
 * The old version's declared names stay sensitive. If the new one declares more, nobody has noted what was computed from those,
 * so all is marked that its model derives from them.
 */
export function carryMarks(
  stored: StoredMarks | undefined,
  processes: readonly ProcessDefinition[],
): CarriedMarks {
  const added = processes
    .flatMap(({ secrets }) => secrets?.names ?? [])
    .filter((name) => stored?.names.includes(name) !== true);
  const [newSecret = null] = added;
  if (stored?.isAll === true || processes.every(({ secrets }) => secrets === undefined))
    return { marks: stored, newSecret: null };
  const marks = new InstanceMarks(stored ?? NO_MARKS);
  if (newSecret === null) return { marks: marks.stored(), newSecret };
  marks.addNames(added);
  marks.giveAway(newSecret);
  for (const process of processes)
    for (const [name, cause] of process.secrets?.derived ?? []) marks.add(process, name, hidden(cause));
  return { marks: marks.stored(), newSecret };
}
