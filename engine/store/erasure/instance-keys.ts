/**
 * The keys by which messages find an instance. Its aliases are deleted when it ends, and may be sensitive. So only a
 * fingerprint of each stays, in `instance_subject`, for as long as anything of the instance can be erased.
 */
import type { PayloadCipher } from '../../ports/payload-cipher.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';
import { SHOWN_BUSINESS_KEY } from '../instances/aliases.ts';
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
WHERE instance_id = ANY ($1::uuid[]) AND process_id IS NOT NULL AND family_id IS NULL`,
};

export const readInstanceKeys = returningRows<InstanceKeyRow, [ids: readonly string[]]>(READ_INSTANCE_KEYS);

/** Most fields are null once retention has deleted the instance's row. */
export interface DescribedInstance {
  readonly id: string;
  readonly tenant: string | null;
  readonly module: string | null;
  /** This is empty if nothing tells it any more. */
  readonly deploymentId: string;
  readonly processId: string | null;
  readonly businessKey: string | null;
  readonly status: string | null;
  readonly endedAt: Date | null;
  /** Whether each of its aliases has a fingerprint. It is null for a row that is older than this fact. */
  readonly hasKeyPrints: boolean | null;
  /** The number of different values that its subject keys have had. */
  readonly subjectCount: number;
  /** For an original or a copy, these deployments have declared its subject keys. A copy's own version may declare none. */
  readonly declaringIds: readonly string[] | null;
}

/** Reads no payload, so it works for a damaged instance. Uses the primary keys and `instance_subject_instance`. */
export const DESCRIBE_INSTANCES: Statement = {
  name: 'describe_instances',
  text: `
SELECT k.id, COALESCE(i.tenant, s.tenant) AS tenant, COALESCE(i.deployment_id, s.deployment_id, '') AS "deploymentId",
  COALESCE(i.module, (SELECT module FROM deployment WHERE id = s.deployment_id)) AS module, i.process_id AS "processId",
  i.business_key AS "businessKey", i.status, i.ended_at AS "endedAt", i.has_key_prints AS "hasKeyPrints", s.count AS "subjectCount",
  s.declaring_ids AS "declaringIds"
FROM unnest($1::uuid[]) AS k (id)
LEFT JOIN LATERAL (
  SELECT tenant, module, deployment_id, process_id, ${SHOWN_BUSINESS_KEY} AS business_key, status, ended_at, has_key_prints
  FROM instance WHERE id = k.id OFFSET 0
) AS i ON true
CROSS JOIN LATERAL (
  SELECT min(tenant) AS tenant, min(deployment_id) AS deployment_id, count(DISTINCT id) FILTER (WHERE process_id IS NULL) AS count,
    CASE WHEN count(family_id) > 0 THEN json_agg(DISTINCT deployment_id) END AS declaring_ids
  FROM instance_subject WHERE instance_id = k.id
) AS s
ORDER BY k.id`,
};

export const describeInstances = returningRows<DescribedInstance, [ids: readonly string[]]>(
  DESCRIBE_INSTANCES,
);
