/** Stores which short key of the Camunda 8 API stands for which long one. Both are strings of digits. */
import type { Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';
import { purgeOf, walking } from '../maintenance/purge-walk.ts';

export interface KeyPair {
  readonly shortKey: string;
  readonly longKey: string;
}

export interface KeyClaim extends KeyPair {
  /** The key is kept as long as this instance or run. With null it is kept for ever. */
  readonly instanceId: string | null;
}

const PAIR = 'short_key::text AS "shortKey", long_key::text AS "longKey"';

/** Uses both unique indexes. Replicas insert in the same order, so they do not deadlock. */
export const CLAIM_CAMUNDA_KEYS: Statement = {
  name: 'claim_camunda_keys',
  text: `
WITH added AS (
  INSERT INTO camunda_key (short_key, long_key, instance_id, checked_at)
  SELECT short_key, long_key, instance_id, CASE WHEN instance_id IS NOT NULL THEN now() END
  FROM unnest($1::bigint[], $2::numeric[], $3::uuid[]) AS claim (short_key, long_key, instance_id)
  ORDER BY long_key
  ON CONFLICT DO NOTHING
  RETURNING short_key, long_key)
SELECT ${PAIR} FROM added
UNION ALL
SELECT ${PAIR} FROM camunda_key WHERE long_key = ANY ($2::numeric[])`,
};

/**
 * Returns the short key of each long one: the one that it had, or else the claimed one. A long key is missing from the result if
 * its claim was taken, or if another transaction has stored it at the same moment.
 */
export const claimKeys = returningRows<KeyPair, [claims: readonly KeyClaim[]]>(CLAIM_CAMUNDA_KEYS, {
  bind: (claims) => [
    claims.map(({ shortKey }) => shortKey),
    claims.map(({ longKey }) => longKey),
    claims.map(({ instanceId }) => instanceId),
  ],
});

/** Uses the primary key. */
export const READ_CAMUNDA_KEYS: Statement = {
  name: 'read_camunda_keys',
  text: `
SELECT ${PAIR}
FROM camunda_key
WHERE short_key = ANY ($1::bigint[])`,
};

export const readKeys = returningRows<KeyPair, [shortKeys: readonly string[]]>(READ_CAMUNDA_KEYS);

const IS_UNUSED = `NOT EXISTS (SELECT FROM instance WHERE id = r.instance_id OFFSET 0)
      AND NOT EXISTS (SELECT FROM run WHERE id = r.instance_id OFFSET 0)
      AND NOT EXISTS (SELECT FROM external_task WHERE instance_id = r.instance_id OFFSET 0)`;

/** Uses `camunda_key_checked`. A key that is still in use gets a new time, so that the next sweeps do not read it again. */
export const PURGE_CAMUNDA_KEYS: Statement = {
  name: 'purge_camunda_keys',
  text: walking({
    table: 'camunda_key',
    time: 'checked_at',
    mayGo: IS_UNUSED,
    alongside: `, renewed AS (
  UPDATE camunda_key SET checked_at = now()
  WHERE ctid = ANY(ARRAY(
    SELECT r.ctid
    FROM camunda_key AS r
    WHERE r.ctid = ANY(ARRAY(SELECT address FROM seen)) AND (${IS_UNUSED}) IS FALSE
    FOR UPDATE OF r SKIP LOCKED)))`,
  }),
};

/** Purges the keys of instances and runs that are gone. Each is kept at least as long as a receipt, which a repeated report needs. */
export const purgeCamundaKeys = purgeOf(PURGE_CAMUNDA_KEYS);
