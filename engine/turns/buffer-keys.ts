/**
 * The keys under which buffered messages are looked up. They are digests, so an index entry has a fixed size.
 *
 * A wait key leaves out the module and the alias name. It may therefore match a message that the wait cannot take,
 * which costs one turn and changes nothing.
 */
import { createHash } from 'node:crypto';
import { aliasText } from '../core/data/aliases.ts';

/** The digest has 132 bits. */
function digest(parts: readonly unknown[]): string {
  return createHash('sha256').update(JSON.stringify(parts)).digest('base64url').slice(0, 22);
}

/** @param value the value of an alias, or the id of the instance whose implicit key the message echoes */
export function waitKeyOf(tenant: string, channel: string, value: string): string {
  return digest(['wait', tenant, channel, value]);
}

/** @param matchedBy everything else that decides which waits the message fits */
export function queueKeyOf(tenant: string, module: string, channel: string, matchedBy: unknown): string {
  return digest(['queue', tenant, module, channel, matchedBy]);
}

/** The key itself, or its digest if an alias cannot hold it. */
export function storableKey(key: string): string {
  return aliasText(key).kind === 'text' ? key : digest([key]);
}
