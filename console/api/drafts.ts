/** A draft holds the input that a person has typed into a task and not yet sent. Like the credential, it is kept for this tab only. */

const PREFIX = 'sutra.draft.';

export interface Draft {
  read(): string | null;
  /** Writing null discards the draft. */
  write(text: string | null): void;
}

export function draftOf(user: string | null, taskId: string): Draft {
  const key = `${PREFIX}${taskId}.${user ?? ''}`;
  return {
    read: () => sessionStorage.getItem(key),
    write(text) {
      // If the storage is full, an older draft must not come back in place of this one.
      sessionStorage.removeItem(key);
      try {
        if (text !== null) sessionStorage.setItem(key, text);
      } catch {
        dispatchEvent(
          new CustomEvent('toast', {
            detail: 'The browser has no room for your entries. Do not reload this page.',
          }),
        );
      }
    },
  };
}

export function discardDrafts(): void {
  for (const key of Object.keys(sessionStorage)) if (key.startsWith(PREFIX)) sessionStorage.removeItem(key);
}
