/** Finds the credentials in a request, and defines the form of keys. No credential ever reaches a response or the log. */
import { hash, randomBytes } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';

/** Lets secret scanners recognise a leaked key, and us tell a key from a token. */
export const KEY_PREFIX = 'sutra_';

export function newKey(): string {
  return `${KEY_PREFIX}${randomBytes(32).toString('base64url')}`;
}

/**
 * The credentials of a request, as Node reads headers: one character a byte. There may be two, because a proxy or a
 * channel's own `auth` can occupy one of the headers.
 */
export function credentialsOf({ authorization = '', 'x-api-key': apiKey }: IncomingHttpHeaders): string[] {
  const bearer = /^bearer +(\S.*)$/i.exec(authorization)?.[1];
  const found = bearer === undefined ? [] : [bearer];
  if (typeof apiKey === 'string' && apiKey !== '') found.push(apiKey);
  const password = bearer === undefined ? basicPassword(authorization) : '';
  if (password !== '') found.push(password);
  return found;
}

/** Tells whether a header's value is the admin key, or has the form of a principal's key. */
export function isEngineKey(value: string, adminKey: string | null): boolean {
  if (adminKey !== null && digestOf(value) === digestOfSecret(adminKey)) return true;
  return value.startsWith(KEY_PREFIX) && /^[\w-]{43}$/.test(value.slice(KEY_PREFIX.length));
}

/** The user name is ignored: clients insist on one, and the key alone says who calls. */
function basicPassword(authorization: string): string {
  const encoded = /^basic +(\S+)$/i.exec(authorization)?.[1];
  if (encoded === undefined) return '';
  const pair = Buffer.from(encoded, 'base64').toString('latin1');
  return pair.includes(':') ? pair.slice(pair.indexOf(':') + 1) : '';
}

/** Credentials are only ever compared by this digest, so the time that a comparison takes tells nothing about them. */
export function digestOf(credential: string): string {
  return hash('sha256', credential, 'hex');
}

/** The digest of a configured secret, which a client sends in UTF-8. */
export function digestOfSecret(secret: string): string {
  return digestOf(Buffer.from(secret, 'utf8').toString('latin1'));
}
