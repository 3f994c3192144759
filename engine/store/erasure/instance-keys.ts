/**
 * The keys by which messages find an instance. Its aliases are deleted when it ends, and may be sensitive. So only a
 * fingerprint of each stays, in `instance_subject`, for as long as anything of the instance can be erased.
 */
import type { PayloadCipher } from '../../ports/payload-cipher.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import { returningIds, returningRows } from '../driver/returning.ts';
import { valueIdOf } from '../instances/values.ts';

/** Identifies a value by its hash. The length and the outline let a search skip most substrings without hashing them. */
export interface Fingerprint {
  readonly hash: string;
  readonly length: number;
  readonly outline: number;
}

export interface KeyPrint {
  readonly module: string;
  readonly name: string;
  readonly print: Fingerprint;
}

/** Returns five bits that depend on the first and last character of a part of the text. */
export function outlineOf(text: string, start: number, end: number): number {
  return (text.charCodeAt(start) * 7 + text.charCodeAt(end - 1)) & 31;
}

export function printOf(value: string): Fingerprint {
  return { hash: valueIdOf(value), length: value.length, outline: outlineOf(value, 0, value.length) };
}

/** Returns the string that is stored for a key. Equal keys give equal strings. */
export function keyData(tenant: string, { module, name, print }: KeyPrint): string {
  return JSON.stringify({ tenant, module, name, print });
}

/** Lists every id under which the key may be indexed. The first is the one to write. */
export function keyIds(cipher: PayloadCipher, tenant: string, key: KeyPrint): readonly [string, ...string[]] {
  return cipher.keyedHashes(valueIdOf(keyData(tenant, key)), tenant);
}

export interface KeyHolder {
  readonly id: string;
  readonly tenant: string;
  readonly deploymentId: string;
  readonly processId: string;
}

export const INSERT_KEY_PRINTS: Statement = {
  name: 'insert_key_prints',
  text: `
INSERT INTO instance_subject (instance_id, id, tenant, deployment_id, process_id, data, gone_at)
SELECT w.instance_id, w.id, w.tenant, w.deployment_id, w.process_id, w.data, CASE WHEN w.is_gone THEN now() END
FROM unnest($1::uuid[], $2::text[], $3::text[], $4::text[], $5::text[], $6::text[], $7::boolean[])
  AS w (instance_id, id, tenant, deployment_id, process_id, data, is_gone)`,
};

/** `isGone` says that the same commit deletes the instance's row. */
export function insertKeyPrints(
  runner: StatementRunner,
  rows: readonly { readonly instance: KeyHolder; readonly key: KeyPrint; readonly isGone: boolean }[],
): Promise<unknown> {
  const { cipher } = runner;
  return runner.run(INSERT_KEY_PRINTS, [
    rows.map(({ instance }) => instance.id),
    rows.map(({ instance, key }) => keyIds(cipher, instance.tenant, key)[0]),
    rows.map(({ instance }) => instance.tenant),
    rows.map(({ instance }) => instance.deploymentId),
    rows.map(({ instance }) => instance.processId),
    rows.map(({ instance, key }) => cipher.seal(keyData(instance.tenant, key), instance.tenant)),
    rows.map(({ isGone }) => isGone),
  ]);
}

/** A row is an alias with its value, a business key without a name, or the sealed `keyData` of an alias. */
export interface InstanceKeyRow extends KeyHolder {
  readonly module: string | null;
  readonly name: string | null;
  readonly value: string | null;
  readonly data: string | null;
}

/** Uses the indexes by instance. `is_unique` is selected so that the planner cannot answer by reading all of `alias_pkey`. */
export const READ_INSTANCE_KEYS: Statement = {
  name: 'read_instance_keys',
  text: `
WITH own AS MATERIALIZED (
  SELECT id, tenant, module, deployment_id, process_id, business_key FROM instance WHERE id = ANY ($1::uuid[])
), held AS MATERIALIZED (
  SELECT instance_id, module, name, value, is_unique FROM alias WHERE instance_id = ANY ($1::uuid[])
  UNION ALL
  SELECT instance_id, module, NULL, business_key, false FROM called_instance WHERE instance_id = ANY ($1::uuid[])
  UNION ALL
  SELECT id, module, NULL, business_key, false FROM own
)
SELECT i.id, i.tenant, i.deployment_id AS "deploymentId", i.process_id AS "processId", k.module, k.name, k.value, NULL AS data
FROM own AS i
JOIN held AS k ON k.instance_id = i.id
UNION ALL
SELECT instance_id, tenant, deployment_id, process_id, NULL, NULL, NULL, data
FROM instance_subject
WHERE instance_id = ANY ($1::uuid[]) AND process_id IS NOT NULL`,
};

export const readInstanceKeys = returningRows<InstanceKeyRow, [ids: readonly string[]]>(READ_INSTANCE_KEYS);

/** Uses the primary key. These instances registered aliases before fingerprints were kept, and have lost them by ending. */
export const FIND_INSTANCES_WITH_LOST_KEYS: Statement = {
  name: 'find_instances_with_lost_keys',
  text: `
SELECT id
FROM instance
WHERE id = ANY ($1::uuid[]) AND num_nulls(ended_at) = 0
  AND created_at - (SELECT applied_at FROM schema_migration WHERE version = 41) < interval '0'`,
};

export const findInstancesWithLostKeys = returningIds<[ids: readonly string[]]>(
  FIND_INSTANCES_WITH_LOST_KEYS,
);
