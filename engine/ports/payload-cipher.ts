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
  /** Tells the database which keys the session has. Null: none. */
  readonly keyLabels: string | null;
  seal(value: Payload, owner: string): Payload;
  /** Seals JSON text into other JSON text, for a jsonb column that holds objects. */
  sealJson(json: string | null, owner: string): string | null;
  /**
   * Returns a value that was stored without encryption as it is.
   * @throws SUTRA.PERSISTENCE_UNAVAILABLE for a key that this replica lacks, SUTRA.ENCRYPTION.DATA_DAMAGED
   */
  open<Stored extends Payload>(stored: Stored, owner: string): Stored;
  /** @param stored as the driver has parsed it */
  openJson<Stored>(stored: Stored, owner: string): Stored;
  /** The size in bytes that a stored value has when it is open, from the first `HEAD_LENGTH` of it and its stored size. */
  openSize(head: string | Uint8Array, storedBytes: number): number;
  /** The forms in which a hash of content may be stored as a row's key. The first is the one to write. */
  keyedHashes(hash: string, owner: string): readonly [string, ...string[]];
}

/** So many bytes or characters say whether a value is encrypted, and with which key. */
export const HEAD_LENGTH = 28;
