/** Encryption keys by id, and `sutra db rekey` in the test's own process. */
import { createHash } from 'node:crypto';
import { loadSettings } from '../../config/load.ts';
import { rekeyDatabase } from '../../server/database-admin.ts';

export function keyList(...ids: string[]): string {
  const keyOf = (id: string) => `${id}:${createHash('sha256').update(id).digest('base64')}`;
  return ids.map((id) => (id === 'none' ? id : keyOf(id))).join(',');
}

export function keysEnv(...ids: string[]): Record<string, string> {
  return ids.length === 0 ? {} : { SUTRA_ENCRYPTION_KEYS: 'env:PAYLOAD_KEYS', PAYLOAD_KEYS: keyList(...ids) };
}

/** @param env names the database */
export function rekey(env: Readonly<Record<string, string>>, ...ids: string[]) {
  const { settings } = loadSettings({ env: { ...env, ...keysEnv(...ids) }, cwd: import.meta.dirname });
  return rekeyDatabase(settings, { isDecrypting: ids[0] === 'none', onProgress: () => {} });
}
