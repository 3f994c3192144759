/**
 * Gives a replica's database the cipher for its keys.
 *
 * - A key is recorded as needed before anything is written with it. From then on the database refuses the writes, claims
 *   and readiness probes of replicas without it.
 * - A replica that lacks a needed key records nothing, so a wrong key cannot lock the others out.
 * - The first key writes, unless `sutra db rekey` has retired it and the replica has a writable one. So a replica with an
 *   outdated order neither stops nor undoes a rotation.
 */
import { keyIdOf, NO_KEY, parseEncryptionKeys, type EncryptionKey } from '../../../base/encryption-keys.ts';
import { EngineError } from '../../../base/engine-error.ts';
import type { Log } from '../../telemetry/observe.ts';
import type { Database } from '../driver/database.ts';
import { AesCipher } from './aes-cipher.ts';
import { loadKeySecret } from './key-secret.ts';
import { guardTables, readKeyState, writeKeyState, type KeyState } from './key-state.ts';

export type Keys = readonly [EncryptionKey, ...EncryptionKey[]];

/** A replica whose keys the database refuses reloads the key state at most once in this interval. */
const REREAD_MS = 1_000;

/** @throws SUTRA.ENCRYPTION.KEYS_INVALID */
export function keysOf(text: string | null): Keys {
  const parsed = parseEncryptionKeys(text);
  if (parsed.ok) return parsed.keys;
  throw new EngineError('SUTRA.ENCRYPTION.KEYS_INVALID', parsed.message);
}

/** Says which needed keys are not among `keys`, or null. */
export function missingKeys({ needed }: KeyState, keys: Keys): string | null {
  const missing = needed.filter((label) => !keys.some((key) => key.label === label)).map(keyIdOf);
  const reasons = missing.map((id) =>
    keys.some((key) => key.id === id)
      ? `has another key as ${id} than the database uses`
      : `lacks the key ${id}`,
  );
  return reasons.length === 0 ? null : `sutra.encryption.keys ${reasons.join(' and ')}`;
}

/** Adds the key's label to the list of needed keys, unless the key is `none`. */
export function neededWith(needed: readonly string[], key: EncryptionKey): readonly string[] {
  return key === NO_KEY || needed.includes(key.label) ? needed : [...needed, key.label];
}

export class Keyring {
  readonly #database: Database;
  readonly #keys: Keys;
  readonly #log: Log;
  #revision: number | null = null;
  #rereadAt = 0;
  #keySecret: string | null = null;

  /** @throws SUTRA.ENCRYPTION.KEYS_INVALID */
  constructor(database: Database, keys: string | null, log: Log) {
    this.#database = database;
    this.#keys = keysOf(keys);
    this.#log = log;
  }

  /** Call it after the migrations, and before anything reads or writes a payload. */
  async load(): Promise<void> {
    const state = await readKeyState(this.#database);
    if (state.revision === this.#revision) return;
    const [first] = this.#keys;
    const missing = missingKeys(state, this.#keys);
    const writable = this.#keys.find(({ label }) => state.writable.includes(label));
    const writer = state.retired.includes(first.label) ? (writable ?? first) : first;
    if (missing === null && !(await this.#record(state, writer))) return this.load();
    const keys: Keys = [writer, ...this.#keys.filter((key) => key !== writer)];
    this.#database.useCipher(new AesCipher(state.marker, keys, this.#log), () => this.#refused());
    if (missing === null) this.#keySecret = await loadKeySecret(this.#database, state.marker);
    // A standby cannot create the secret, so the next call must try again.
    if (missing !== null || this.#keySecret !== null) this.#revision = state.revision;
    this.#report(missing, writer);
  }

  /** @throws SUTRA.PERSISTENCE_UNAVAILABLE if the replica lacks an encryption key, or has started on a standby without the secret */
  keySecret(): string {
    if (this.#keySecret !== null) return this.#keySecret;
    this.#refused();
    throw new EngineError(
      'SUTRA.PERSISTENCE_UNAVAILABLE',
      "this replica cannot read the database's secret yet",
    );
  }

  /** Returns false if the state has changed and must be read again. */
  async #record(state: KeyState, writer: EncryptionKey): Promise<boolean> {
    const needed = neededWith(state.needed, writer);
    if (needed.length > 0) await guardTables(this.#database, state);
    if (state.writable.includes(writer.label)) return true;
    const retired = state.retired.filter((label) => label !== writer.label);
    await writeKeyState(this.#database, {
      ...state,
      needed,
      writable: [...state.writable, writer.label],
      retired,
    });
    return false;
  }

  #report(missing: string | null, writer: EncryptionKey): void {
    const [first] = this.#keys;
    if (missing !== null) {
      const notice = `${missing}: this replica is not ready and takes no work`;
      this.#log.error('encryption.key-missing', { notice });
    } else if (writer !== first) {
      const notice = `${first.id} is first in sutra.encryption.keys, but sutra db rekey has retired it: ${writer.id} writes`;
      this.#log.warn('encryption.key-retired', { notice });
    } else if (this.#keys.some((key) => key !== NO_KEY)) {
      this.#log.info('encryption.keys', { writes: writer.id, reads: this.#keys.map(({ id }) => id) });
    }
  }

  #refused(): void {
    if (performance.now() < this.#rereadAt) return;
    this.#rereadAt = performance.now() + REREAD_MS;
    // A failed reload is ignored, because the next refused write starts another.
    this.load().catch(() => {});
  }
}
