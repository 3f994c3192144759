/** Parses the key list of `sutra.encryption.keys`: `id:base64[,id:base64…]`. Error messages quote only ids. */
import { createHmac } from 'node:crypto';

export interface EncryptionKey {
  readonly id: string;
  readonly secret: Buffer;
  /** Six bytes that identify the secret and reveal nothing of it. */
  readonly fingerprint: Buffer;
  /** The key's name in the database. */
  readonly label: string;
}

const KEY_BYTES = 32;
export const MAX_KEYS = 16;

/** The entry `none`. A replica whose list starts with it writes without encryption. Its secret is all zeros. */
export const NO_KEY: EncryptionKey = { ...keyOf('none', Buffer.alloc(KEY_BYTES)), label: 'none' };

export type ParsedKeys =
  | { readonly ok: true; readonly keys: readonly [EncryptionKey, ...EncryptionKey[]] }
  | { readonly ok: false; readonly message: string };

/** @param text is null if no keys are configured */
export function parseEncryptionKeys(text: string | null): ParsedKeys {
  const entries = (text ?? NO_KEY.id).trim().split(/\s*,\s*|\s+/);
  if (entries.length > MAX_KEYS) return refuse(`has ${entries.length} entries, and may have ${MAX_KEYS}`);
  const keys: EncryptionKey[] = [];
  for (const [index, entry] of entries.entries()) {
    const key = parseKey(entry);
    if (typeof key === 'string') return refuse(`has a wrong entry at position ${index + 1}: ${key}`);
    const twin = keys.find(({ id, secret }) => id === key.id || secret.equals(key.secret));
    if (twin?.id === key.id) return refuse(`has the id ${key.id} twice`);
    if (twin !== undefined) return refuse(`has the same key as ${twin.id} and as ${key.id}`);
    keys.push(key);
  }
  const [first = NO_KEY, ...others] = keys;
  return { ok: true, keys: [first, ...others] };
}

/** Returns the key, or an error message. */
function parseKey(entry: string): EncryptionKey | string {
  if (entry === NO_KEY.id) return NO_KEY;
  const [, id, base64] = /^([\w.-]{1,32}):(.*)$/.exec(entry) ?? [];
  if (id === undefined || base64 === undefined)
    return 'it must be id:base64, with an id of 1 to 32 letters, digits, ".", "_" or "-"';
  if (id === NO_KEY.id) return 'the id none stands for no encryption, and takes no key';
  const secret = Buffer.from(base64, 'base64');
  if (!/^[\w+/-]+={0,2}$/.test(base64) || secret.length !== KEY_BYTES)
    return `the key must be ${KEY_BYTES} bytes in base64, as "openssl rand -base64 ${KEY_BYTES}" prints them`;
  return secret.equals(NO_KEY.secret) ? 'the key has only zeros' : keyOf(id, secret);
}

function keyOf(id: string, secret: Buffer): EncryptionKey {
  const fingerprint = createHmac('sha256', secret).update('fingerprint').digest().subarray(0, 6);
  return { id, secret, fingerprint, label: `${id}:${fingerprint.toString('hex')}` };
}

/** Returns the key's id, which is the part of its label before the colon. */
export function keyIdOf(label: string): string {
  return label.replace(/:.*/, '');
}

function refuse(problem: string): ParsedKeys {
  return { ok: false, message: `the secret of sutra.encryption.keys ${problem}` };
}
