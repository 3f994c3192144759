/**
 * `auth:` of a channel: how it proves who calls. Secrets are references; nothing under `auth` is ever
 * repeated in a message.
 */
import { hasBehaviour, type Edition } from '../edition.ts';
import type { ChannelAuth } from '../model/package-model.ts';
import type { YamlEntry } from '../yaml/reader.ts';
import { readDuration } from './read-duration.ts';

const authKeys = ['kind', 'reference', 'name'] as const;
const authKinds = [
  'bearer',
  'basic',
  'api-key',
  'github',
  'standard-webhooks',
] as const satisfies readonly ChannelAuth['kind'][];
const newerKinds = ['stripe', 'slack', 'svix'] as const;
/** Their signatures have a time. */
const timedKinds: readonly string[] = ['standard-webhooks', ...newerKinds];
const REFERENCE = /^(?:env|secret):[A-Za-z_][A-Za-z0-9_.-]{0,199}$/;
/** A header field name (RFC 9110). */
export const HEADER_NAME = /^[A-Za-z0-9!#$%&'*+.^_`|~-]{1,100}$/;

/** Null when there is none, or when it is wrong, which is noted. */
export function readAuth(channel: YamlEntry, edition?: Edition): ChannelAuth | null {
  const entry = channel.entry('auth', 'auth');
  if (entry === undefined) return null;
  const isCurrent = hasBehaviour({ edition }, 'declared-formats');
  entry.refuseUnknownKeys(isCurrent ? [...authKeys, 'tolerance'] : authKeys);
  for (const key of ['kind', 'reference']) if (!entry.has(key)) entry.missing(key);
  const kind = entry.choice('kind', isCurrent ? [...authKinds, ...newerKinds] : authKinds, false);
  const reference = readReference(entry, 'reference', 'auth');
  if (reference === undefined && entry.has('reference')) return null;
  const name = readName(entry, kind);
  const toleranceMs = readDuration(entry, 'tolerance', ' of auth', 1, undefined);
  if (kind === undefined || reference === undefined) return null;
  if (toleranceMs !== null && !timedKinds.includes(kind))
    entry.error(
      'SUTRA.CHANNELS.KEY_NOT_APPLICABLE',
      `tolerance of auth is for ${timedKinds.join(', ')}`,
      'tolerance',
    );
  return { kind, reference, name, ...(toleranceMs !== null && { toleranceMs }) };
}

/** Undefined when there is none, or when it is wrong, which is noted. */
export function readReference(entry: YamlEntry, key: string, owner: string): string | undefined {
  const reference = entry.text(key);
  if (reference === undefined || REFERENCE.test(reference)) return reference;
  const message = `${key} of ${owner} must be env:NAME or secret:NAME; a secret itself is never written here`;
  entry.error('SUTRA.CHANNELS.SECRET_LITERAL', message, key);
  return undefined;
}

function readName(entry: YamlEntry, kind: ChannelAuth['kind'] | undefined): string | null {
  const name = entry.text('name');
  if (kind === undefined) return null;
  if (kind === 'bearer' || timedKinds.includes(kind)) {
    if (entry.has('name')) {
      entry.error(
        'SUTRA.CHANNELS.KEY_NOT_APPLICABLE',
        'name of auth is for basic and api-key, and may name the header of github',
        'name',
      );
    }
    return null;
  }
  if (!entry.has('name') && kind !== 'github') entry.missing('name');
  if (name === undefined) return null;
  const isRight = kind !== 'basic' ? HEADER_NAME.test(name) : /^[^\p{Cc}:]{1,200}$/u.test(name);
  if (isRight) return name;
  const message =
    kind !== 'basic' ? 'name of auth must be a header name' : 'name of auth must be a user name without ":"';
  entry.error('SUTRA.CHANNELS.VALUE_INVALID', message, 'name');
  return null;
}
