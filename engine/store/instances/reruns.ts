/** Links an ended instance and its copy, for operators and for erasure (migration 79). */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import { returningIds, returningOne, returningRows } from '../driver/returning.ts';
import { opening } from '../encryption/open-rows.ts';
import { keyData, printOf } from '../erasure/instance-keys.ts';
import { valueIdOf } from './values.ts';
import { guard } from './writes.ts';

/** A row of `instance_subject`: a subject key if it names no process, and otherwise the fingerprint of a key. */
export interface ErasureKey {
  readonly tenant: string;
  readonly deploymentId: string;
  readonly processId: string | null;
  readonly familyId: string | null;
  readonly data: string;
}

export interface RerunLink {
  readonly original: { readonly id: string; readonly deploymentId: string };
  readonly from: string | null;
  /** The original's keys. */
  readonly keys: readonly ErasureKey[];
}

interface Rerun extends RerunLink {
  readonly copy: Readonly<Record<'id' | 'tenant' | 'module' | 'deploymentId' | 'processId', string>>;
  /** The copy has ended, and the same commit keeps no row of it. */
  readonly isGone: boolean;
}

/** Uses `instance_subject_instance`. */
export const READ_ERASURE_KEYS: Statement = {
  name: 'read_erasure_keys',
  text: `
SELECT tenant, deployment_id AS "deploymentId", process_id AS "processId", family_id AS "familyId", data
FROM instance_subject
WHERE instance_id = $1::uuid`,
};

export const readErasureKeys = returningRows<ErasureKey, [instanceId: string]>(READ_ERASURE_KEYS, {
  open: opening<ErasureKey>((row) => row.tenant, ['data']),
});

/** Uses the primary key. Only the first rerun on a deployment changes and locks its row. */
export const MARK_FIRST_RERUN: Statement = {
  name: 'mark_first_rerun',
  text: `UPDATE deployment SET first_rerun_at = now() WHERE id = $1::text AND first_rerun_at IS NULL RETURNING id`,
};

/** Returns no row if the deployment had the mark already. */
export const markFirstRerun = returningRows<{ readonly id: string }, [deploymentId: string]>(
  MARK_FIRST_RERUN,
);

/** The deployments are those that had not retired at $2. Later ones count too, because a rollback overwrites `deployed_at`. */
export const READ_RERUN_FACTS: Statement = {
  name: 'read_rerun_facts',
  text: `
SELECT min(first_rerun_at) AS "firstRerunAt", count(first_rerun_at)::int AS "markCount",
  COALESCE(json_agg(id) FILTER (WHERE retired_at IS NULL OR retired_at >= $2::timestamptz), '[]') AS "deploymentIds"
FROM deployment
WHERE tenant = $1::text`,
};

export const readRerunFacts = returningOne<
  {
    readonly firstRerunAt: Date | null;
    readonly markCount: number;
    readonly deploymentIds: readonly string[];
  },
  [tenant: string, since: Date]
>(READ_RERUN_FACTS);

/** Fails the commit if an original already has a copy. A person's request follows the copy. Uses the tables' unique keys. */
export const LINK_RERUNS: Statement = {
  name: 'link_reruns',
  text: `
WITH originals AS (
  UPDATE instance
  SET rerun_as = ($2::uuid[])[array_position($1::uuid[], id)], rerun_from = ($3::text[])[array_position($1::uuid[], id)]
  WHERE id = ANY ($1::uuid[]) AND rerun_as IS NULL
  RETURNING id
), copies AS (
  UPDATE instance SET rerun_of = ($1::uuid[])[array_position($2::uuid[], id)] WHERE id = ANY ($2::uuid[])
  RETURNING rerun_of
), requests AS (
  UPDATE start_request SET instance_id = ($2::uuid[])[array_position($1::uuid[], instance_id)]
  WHERE instance_id = ANY (ARRAY(SELECT rerun_of FROM copies))
)
SELECT ${guard('(SELECT count(*) FROM originals) = cardinality($1::uuid[])')} AS guard`,
};

export const INSERT_ERASURE_KEYS: Statement = {
  name: 'insert_erasure_keys',
  text: `
INSERT INTO instance_subject (instance_id, id, tenant, deployment_id, process_id, family_id, data, gone_at)
SELECT w.instance_id, w.id, w.tenant, w.deployment_id, w.process_id, w.family_id, w.data, CASE WHEN w.is_gone THEN now() END
FROM unnest($1::uuid[], $2::text[], $3::text[], $4::text[], $5::text[], $6::uuid[], $7::text[], $8::boolean[])
  AS w (instance_id, id, tenant, deployment_id, process_id, family_id, data, is_gone)`,
};

/** Send this after the rows of the copies. */
export function linkReruns(runner: StatementRunner, reruns: readonly Rerun[]): Promise<unknown>[] {
  const { cipher } = runner;
  const rows = reruns.flatMap(newKeysOf);
  return [
    runner.run(LINK_RERUNS, [
      reruns.map(({ original }) => original.id),
      reruns.map(({ copy }) => copy.id),
      reruns.map(({ from }) => from),
    ]),
    runner.run(INSERT_ERASURE_KEYS, [
      rows.map(({ instanceId }) => instanceId),
      rows.map(({ data, tenant }) => cipher.keyedHashes(valueIdOf(data), tenant)[0]),
      rows.map(({ tenant }) => tenant),
      rows.map(({ deploymentId }) => deploymentId),
      rows.map(({ processId }) => processId),
      rows.map(({ familyId }) => familyId),
      rows.map(({ data, tenant }) => cipher.seal(data, tenant)),
      rows.map(({ isGone }) => isGone),
    ]),
  ];
}

type NewKey = ErasureKey & { readonly instanceId: string; readonly isGone: boolean };

/** The copy inherits the subject keys, because it has the data even if its version declares none, and it outlives the original. */
function newKeysOf({ original, copy, keys, isGone }: Rerun): readonly NewKey[] {
  const { tenant, module, deploymentId, processId } = copy;
  const known = keys.find(({ familyId }) => familyId !== null);
  const data = keyData(tenant, { module, name: 'rerun:family', print: printOf(`rerun:${original.id}`) });
  const family = known ?? {
    tenant,
    deploymentId: original.deploymentId,
    processId,
    familyId: original.id,
    data,
  };
  const subjects = keys.filter((key) => key.processId === null);
  const own = [family, ...subjects].map((key) => ({ ...key, deploymentId }));
  // As after a migration, each key also stays under the deployment that has declared it.
  const inherited = new Map([...own, ...subjects].map((key) => [`${key.deploymentId} ${key.data}`, key]));
  const ofCopy = [...inherited.values()].map((key) => ({ ...key, instanceId: copy.id, isGone }));
  return known === undefined ? [{ ...family, instanceId: original.id, isGone: false }, ...ofCopy] : ofCopy;
}

/** Uses `instance_subject_instance` and `instance_subject_family`. */
export const FIND_RELATIVES: Statement = {
  name: 'find_relatives',
  text: `
SELECT DISTINCT relative.instance_id AS id
FROM (SELECT family_id FROM instance_subject WHERE instance_id = ANY ($1::uuid[]) OFFSET 0) AS own
CROSS JOIN LATERAL (SELECT instance_id FROM instance_subject WHERE family_id = own.family_id OFFSET 0) AS relative
WHERE relative.instance_id <> ALL ($1::uuid[])
ORDER BY 1`,
};

/** Finds the other members of the instances' families. */
export const findRelatives = returningIds<[instanceIds: readonly string[]]>(FIND_RELATIVES);
