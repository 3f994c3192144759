/** A payload is the value of a column of type text or bytea. */
export type Payload = string | Uint8Array | null;

/**
 * Encrypts payloads on their way into the database, and decrypts them on their way out. Without encryption it returns what it
 * is given. `engine/store/catalogue/tables.ts` lists the columns.
 *
 * `owner` says what a value belongs to: the id of an instance, task or delivery, or else a tenant. A value opens only for the
 * owner that it was sealed for. SQL may copy it between rows of that owner, but cannot compare it or look into it.
 *
 * Seal with the cipher of the runner that runs the statement, and await nothing in between.
 */
export interface PayloadCipher {
  /** The labels by which the database learns which encryption keys this session has, or null if it has none. */
  readonly keyLabels: string | null;
  seal(value: Payload, owner: string): Payload;
  /** Seals JSON text into other JSON text, for a jsonb column that holds objects. */
  sealJson(json: string | null, owner: string): string | null;
  /**
   * Decrypts a value. An unencrypted value is returned unchanged.
   * @throws SUTRA.PERSISTENCE_UNAVAILABLE for a key that this replica lacks, SUTRA.ENCRYPTION.DATA_DAMAGED
   */
  open<Stored extends Payload>(stored: Stored, owner: string): Stored;
  /** Decrypts a jsonb value that the driver has already parsed. */
  openJson<Stored>(stored: Stored, owner: string): Stored;
  /** Computes a value's decrypted size in bytes from its stored size and its first `HEAD_LENGTH` bytes or characters. */
  openSize(head: string | Uint8Array, storedBytes: number): number;
  /** The forms in which a hash of content may be stored as a row's key. The first is the one to write. */
  keyedHashes(hash: string, owner: string): readonly [string, ...string[]];
}

/** The first bytes or characters of a value, up to this length, show whether it is encrypted and with which key. */
export const HEAD_LENGTH = 28;
