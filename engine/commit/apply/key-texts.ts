/** Encodes row keys as strings, for the maps of a batch. */
import type { AliasKey } from '../../store/instances/aliases.ts';
import type { InboxKey } from '../../store/instances/inbox.ts';

export function aliasText(key: AliasKey): string {
  return JSON.stringify([key.tenant, key.module, key.name, key.value]);
}

/** NUL separates the fields, because no string in the database can contain it. */
export function inboxText(key: InboxKey): string {
  return `${key.tenant}\0${key.module}\0${key.channel}\0${key.dedupKey}`;
}
