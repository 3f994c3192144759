/** Gives today's form to the rows that an edition has stored in another. */
import type { Connection, Statement } from '../driver/database.ts';

/**
 * Below edition 5, a buffered message of Camunda 8 had its `messageId` as its key. Today the key is a hash that also covers the name
 * and the correlation key (`engine/intake/publications.ts`), so a repeat would be buffered again. The buffer's size has a limit.
 */
const REKEY_PUBLICATIONS: Statement = {
  name: '',
  isLong: true,
  text: `
UPDATE buffered_message
SET dedup_key = encode(sha256(convert_to(
  format('[%s,%s,%s]', to_json(channel), to_json(correlation_keys[1]), to_json(dedup_key)), 'UTF8')), 'hex')
WHERE module = '' AND dedup_key !~ '^[0-9a-f]{64}$'`,
};

export async function rewriteRows(transaction: Connection): Promise<void> {
  await transaction.run(REKEY_PUBLICATIONS, []);
}
