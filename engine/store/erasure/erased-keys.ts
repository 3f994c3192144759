/** The dedup keys of erased messages. Only a hash is left, by which a repetition is still known as a duplicate. */

/** Builds SQL for a dedup key's hash. It uses no secret, so the database can compute it, and only once a key has been erased. */
export const keyHashOf = (row: string): string =>
  `sha256(convert_to(jsonb_build_array(${row}.tenant, ${row}.module, ${row}.channel, ${row}.dedup_key)::text, 'UTF8'))`;

/** A query for the instance under which the key `k` is recorded. Uses `inbox_pkey` and `erased_key_pkey`. */
export const RECORDED_INSTANCE = `
    SELECT inbox.instance_id, inbox.content_digest, inbox.may_be_unhashed AND inbox.content_digest IS NULL AS is_unhashed
    FROM inbox
    WHERE inbox.tenant = k.tenant AND inbox.module = k.module
      AND inbox.channel = k.channel AND inbox.dedup_key = k.dedup_key
    UNION ALL
    SELECT erased_key.instance_id, NULL, erased_key.may_be_unhashed
    FROM erased_key
    WHERE (SELECT true FROM erased_key ORDER BY hash LIMIT 1) AND erased_key.hash = ${keyHashOf('k')}`;
