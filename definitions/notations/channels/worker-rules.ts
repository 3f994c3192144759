/** `task.release` and `task.credentials`: which workers get a channel's tasks, and which secrets they may lease. */
import { quoteText } from '../../../base/quote-text.ts';
import type { TaskPolicy } from '../../model/package-model.ts';
import { DIGEST_FORM, isReleaseDigest } from '../../model/release-digest.ts';
import type { YamlEntry } from '../yaml/reader.ts';

export const MAX_CREDENTIAL_SLOTS = 100;

/** The name of a credential slot or handle has no colon, so that it cannot be mistaken for a reference to a secret. */
const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/;
const NAME_FORM = 'at most 100 letters, digits, dots, hyphens and underscores';

/** Reads `release` and `credentials`. An absent key is left out, and an invalid one is reported and left out. */
export function readWorkerRules(task: YamlEntry): Pick<TaskPolicy, 'release' | 'credentials'> {
  const release = readRelease(task);
  const credentials = task.entry('credentials', 'credentials of task');
  return {
    ...(release === undefined ? {} : { release }),
    ...(credentials === undefined ? {} : { credentials: readSlots(credentials) }),
  };
}

function readRelease(task: YamlEntry): string | undefined {
  const digest = task.text('release');
  if (digest === undefined || isReleaseDigest(digest)) return digest;
  const message = `release of task is ${quoteText(digest)}; it must be ${DIGEST_FORM}`;
  task.error('SUTRA.CHANNELS.VALUE_INVALID', message, 'release');
  return undefined;
}

function readSlots(credentials: YamlEntry): ReadonlyMap<string, string> {
  const refuse = (message: string, key?: string): void =>
    credentials.error('SUTRA.CHANNELS.VALUE_INVALID', message, key);
  const slots = new Map<string, string>();
  for (const slot of credentials.keys()) {
    const handle = credentials.text(slot);
    if (!NAME.test(slot)) refuse(`the slot ${quoteText(slot)} must be a name of ${NAME_FORM}`, slot);
    else if (handle === undefined) continue;
    else if (NAME.test(handle)) slots.set(slot, handle);
    // The message does not quote the value, which may be the secret itself.
    else
      refuse(
        `the slot ${slot} must name a handle of sutra.credentials.handles (${NAME_FORM}), not a secret or a reference`,
        slot,
      );
  }
  if (slots.size > MAX_CREDENTIAL_SLOTS) {
    refuse(`credentials of task has ${slots.size} slots; at most ${MAX_CREDENTIAL_SLOTS} are taken`);
  }
  return slots;
}
