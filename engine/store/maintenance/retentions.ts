/** Stores and reads the retentions that packages give their processes. */
import type { Statement } from '../driver/database.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';

export interface ActivatedPackage {
  readonly identity: { readonly tenant: string; readonly module: string };
  readonly processes: ReadonlyMap<string, unknown>;
  readonly retention?: ReadonlyMap<string, number> | undefined;
}

/** Uses `process_retention_pkey`. */
export const RECORD_RETENTIONS: Statement = {
  name: 'record_retentions',
  text: `
INSERT INTO process_retention (tenant, module, process_id, retention_ms)
SELECT $1::text, $2::text, p.id, p.retention_ms
FROM unnest($3::text[], $4::double precision[]) AS p (id, retention_ms)
ON CONFLICT (tenant, module, process_id) DO UPDATE SET retention_ms = excluded.retention_ms`,
};

/** Run this in the transaction that makes a version active, or that repairs the active one. */
export const recordRetentions = returningNothing<[model: ActivatedPackage]>(RECORD_RETENTIONS, {
  bind: ({ identity, processes, retention }) => {
    const ids = [...processes.keys()];
    return [identity.tenant, identity.module, ids, ids.map((id) => retention?.get(id) ?? null)];
  },
});

/** The retentions of one process in one deployment. Null means that the version states none. */
export interface StatedRetention {
  readonly deploymentId: string;
  readonly processId: string;
  readonly ownMs: number | null;
  /** That of the version that was last active with this process. */
  readonly latestMs: number | null;
}

/** Scans the deployments, which happens only once in each sweep. A process without a recorded version has only its own. */
export const LIST_STATED_RETENTIONS: Statement = {
  name: 'list_stated_retentions',
  text: `
SELECT d.id AS "deploymentId", p.id AS "processId", (d.retention ->> p.id)::float8 AS "ownMs",
  CASE WHEN latest.process_id IS NULL THEN (d.retention ->> p.id)::float8 ELSE latest.retention_ms END AS "latestMs"
FROM deployment AS d
CROSS JOIN LATERAL (
  SELECT jsonb_object_keys(d.retention)
  UNION
  SELECT process_id FROM process_retention WHERE tenant = d.tenant AND module = d.module AND retention_ms IS NOT NULL
) AS p (id)
LEFT JOIN process_retention AS latest ON (latest.tenant, latest.module, latest.process_id) = (d.tenant, d.module, p.id)`,
};

/** Lists the processes for which either version states a retention. */
export const listStatedRetentions = returningRows<StatedRetention>(LIST_STATED_RETENTIONS);
