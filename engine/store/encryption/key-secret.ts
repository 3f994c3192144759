/** The database's secret, from which the idempotency keys of a loop's items are derived (`core/keys/item-ids.ts`). */
import { drawRandom } from '../../../base/random-bytes.ts';
import { sha256 } from '../../../base/sha256.ts';
import type { Connection, Statement } from '../driver/database.ts';

const OWNER = 'key-secret';
const SECRET_BYTES = 32;

export const READ_KEY_SECRET: Statement = {
  name: 'read_key_secret',
  text: `
SELECT (SELECT secret FROM key_secret) AS secret, EXISTS (SELECT FROM deployment) AS "isInUse",
  current_setting('transaction_read_only') = 'on' AS "isReadOnly"`,
};

interface SecretRow {
  readonly secret: string | null;
  readonly isInUse: boolean;
  readonly isReadOnly: boolean;
}

export const INSERT_KEY_SECRET: Statement = {
  name: 'insert_key_secret',
  text: `
INSERT INTO key_secret (secret)
VALUES ($1::text)
ON CONFLICT DO NOTHING`,
};

/**
 * Reads the secret, and creates it if there is none. A database that is in use has backups without a secret. Its secret is
 * therefore derived from the random marker, which those backups have, and from the encryption key if there is one.
 * @returns null if there is none, and the database is read-only
 */
export async function loadKeySecret(connection: Connection, marker: string): Promise<string | null> {
  for (;;) {
    const [row] = await connection.run<SecretRow>(READ_KEY_SECRET, []);
    const { cipher } = connection;
    if (typeof row?.secret === 'string') return cipher.open(row.secret, OWNER);
    if (row?.isReadOnly === true) return null;
    const [secret] =
      row?.isInUse === true
        ? cipher.keyedHashes(sha256(`${OWNER} ${marker}`).toString('base64url'), OWNER)
        : [drawRandom(SECRET_BYTES).toString('base64url')];
    await connection.run(INSERT_KEY_SECRET, [cipher.seal(secret, OWNER)]);
  }
}
