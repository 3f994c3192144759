/**
 * AES-256-GCM envelopes. In a text column an envelope is base64 without padding, in a jsonb column a string of that.
 *
 *   "enc1" (3 bytes) | marker (12) | key's fingerprint (6) | salt (12) | nonce (12) | ciphertext | tag (16)
 *
 * - A stored value is an envelope exactly if it begins with "enc1" and the database's random marker. A replica that writes
 *   without encryption puts a value that begins so into an envelope with the public key `none`.
 * - Random nonces are safe for 2^32 values under one key (NIST SP 800-38D §8.3), which a busy engine writes in a day. So
 *   values are encrypted with a key derived from a salt, and the salt changes long before that.
 * - Empty values stay as they are: an envelope shows the length anyway.
 */
import {
  createCipheriv,
  createDecipheriv,
  createHmac,
  createSecretKey,
  randomBytes,
  type KeyObject,
} from 'node:crypto';
import { NO_KEY, type EncryptionKey } from '../../../base/encryption-keys.ts';
import { EngineError } from '../../../base/engine-error.ts';
import { drawRandom } from '../../../base/random-bytes.ts';
import type { Payload, PayloadCipher } from '../../ports/payload-cipher.ts';
import type { Log } from '../../telemetry/observe.ts';
import { persistenceUnavailable } from '../driver/connection-errors.ts';

const ALGORITHM = 'aes-256-gcm';
const FORMAT = Buffer.from('enc1', 'base64');

/** The fields end at these offsets. The first two are multiples of 3, so their base64 does not depend on what follows. */
const MARKER_END = 15;
const FINGERPRINT_END = 21;
const SALT_END = 33;
const NONCE_END = 45;
const TAG_BYTES = 16;

const VALUES_PER_SALT = 2 ** 24;
const MAX_DERIVED_KEYS = 4_096;

export class AesCipher implements PayloadCipher {
  readonly keyLabels: string | null;
  /** Every envelope begins with these bytes. */
  readonly marker: Buffer;
  /** The envelopes that this cipher writes begin with these bytes. */
  readonly prefix: Buffer;
  readonly writer: EncryptionKey;
  readonly #markerText: string;
  readonly #keys: readonly EncryptionKey[];
  readonly #log: Log;
  /** Derived keys are cached by fingerprint and salt. */
  readonly #derived = new Map<string, KeyObject>();
  #writing: { readonly head: Buffer; readonly key: KeyObject; count: number } | null = null;

  /**
   * @param marker the database's random UUID, from the column `encryption.marker`
   * @param keys the first key encrypts, and all keys decrypt
   */
  constructor(marker: string, keys: readonly [EncryptionKey, ...EncryptionKey[]], log: Log) {
    const [writer] = keys;
    const labels = keys.map(({ label }) => label).join(',');
    // The middle of the UUID is left out, because some of its bits are not random.
    const random = Buffer.from(marker.slice(0, 8) + marker.slice(9, 13) + marker.slice(24), 'hex');
    this.keyLabels = labels === NO_KEY.label ? null : labels;
    this.marker = Buffer.concat([FORMAT, random]);
    this.prefix = Buffer.concat([this.marker, writer.fingerprint]);
    this.writer = writer;
    this.#markerText = this.marker.toString('base64');
    this.#keys = keys.includes(NO_KEY) ? keys : [...keys, NO_KEY];
    this.#log = log;
  }

  seal(value: Payload, owner: string): Payload {
    if (value === null || value.length === 0) return value;
    if (this.writer === NO_KEY && !this.#isEnvelope(value)) return value;
    const envelope = this.#encrypt(value, owner);
    if (typeof value !== 'string') return envelope;
    return envelope.toString('base64').slice(0, Math.ceil((envelope.length * 4) / 3));
  }

  sealJson(json: string | null, owner: string): string | null {
    if (json === null || json === '{}' || this.writer === NO_KEY) return json;
    return `"${String(this.seal(json, owner))}"`;
  }

  open<Stored extends Payload>(stored: Stored, owner: string): Stored {
    if (stored === null || !this.#isEnvelope(stored)) return stored;
    if (typeof stored === 'string')
      return this.#decrypt(Buffer.from(stored, 'base64'), owner).toString() as Stored;
    return this.#decrypt(
      Buffer.from(stored.buffer, stored.byteOffset, stored.length),
      owner,
    ) as Payload as Stored;
  }

  openJson<Stored>(stored: Stored, owner: string): Stored {
    if (typeof stored !== 'string' || !this.#isEnvelope(stored)) return stored;
    return JSON.parse(this.open(stored, owner)) as Stored;
  }

  openSize(head: string | Uint8Array, storedBytes: number): number {
    if (!this.#isEnvelope(head)) return storedBytes;
    return (
      (typeof head === 'string' ? Math.floor((storedBytes * 3) / 4) : storedBytes) - NONCE_END - TAG_BYTES
    );
  }

  keyedHashes(hash: string, owner: string): readonly [string, ...string[]] {
    const keyed = (key: EncryptionKey): string =>
      key === NO_KEY
        ? hash
        : createHmac('sha256', key.secret).update(`hash ${owner} ${hash}`).digest('base64url');
    return [keyed(this.writer), ...this.#keys.slice(1).map(keyed)];
  }

  #isEnvelope(value: string | Uint8Array): boolean {
    if (typeof value === 'string') return value.startsWith(this.#markerText);
    return value[0] === FORMAT[0] && this.marker.equals(value.subarray(0, MARKER_END));
  }

  #encrypt(value: string | Uint8Array, owner: string): Buffer {
    if (this.#writing === null || this.#writing.count === VALUES_PER_SALT) {
      const head = Buffer.concat([this.prefix, randomBytes(SALT_END - FINGERPRINT_END)]);
      this.#writing = { head, key: this.#keyOf(head), count: 0 };
    }
    this.#writing.count += 1;
    const nonce = drawRandom(NONCE_END - SALT_END);
    const cipher = createCipheriv(ALGORITHM, this.#writing.key, nonce).setAAD(ownerBytes(owner));
    const ciphertext = cipher.update(value);
    cipher.final();
    return Buffer.concat([this.#writing.head, nonce, ciphertext, cipher.getAuthTag()]);
  }

  #decrypt(envelope: Buffer, owner: string): Buffer {
    if (envelope.length < NONCE_END + TAG_BYTES) throw this.#damaged(owner, undefined);
    const key = this.#keyOf(envelope);
    try {
      const decipher = createDecipheriv(ALGORITHM, key, envelope.subarray(SALT_END, NONCE_END));
      decipher.setAAD(ownerBytes(owner)).setAuthTag(envelope.subarray(-TAG_BYTES));
      const plaintext = decipher.update(envelope.subarray(NONCE_END, -TAG_BYTES));
      decipher.final();
      return plaintext;
    } catch (error) {
      throw this.#damaged(owner, error);
    }
  }

  #keyOf(envelope: Buffer): KeyObject {
    const name = envelope.toString('latin1', MARKER_END, SALT_END);
    const known = this.#derived.get(name);
    if (known !== undefined) return known;
    const key = this.#keys.find(({ fingerprint }) =>
      fingerprint.equals(envelope.subarray(MARKER_END, FINGERPRINT_END)),
    );
    if (key === undefined)
      throw persistenceUnavailable('this replica lacks the encryption key of a stored value', undefined);
    const salt = envelope.subarray(FINGERPRINT_END, SALT_END);
    const derived = createSecretKey(
      createHmac('sha256', key.secret).update('payload ').update(salt).digest(),
    );
    if (this.#derived.size === MAX_DERIVED_KEYS) this.#derived.clear();
    this.#derived.set(name, derived);
    return derived;
  }

  #damaged(owner: string, cause: unknown): EngineError {
    this.#log.error('encryption.data-damaged', { owner });
    const message = `an encrypted value of ${owner} is damaged, or belongs to another row`;
    return new EngineError('SUTRA.ENCRYPTION.DATA_DAMAGED', message, { cause });
  }
}

/** The owner is put in lower case, because PostgreSQL accepts a UUID in either case. */
function ownerBytes(owner: string): Buffer {
  return Buffer.from(owner.toLowerCase());
}
