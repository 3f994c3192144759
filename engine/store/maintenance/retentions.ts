/** Stores and reads the retentions that packages give their processes. */
import type { Statement } from '../driver/database.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';
import { hasInstances } from '../queries/instance-walks.ts';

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
  bind: packageValues,
});

function packageValues({ identity, processes, retention }: ActivatedPackage): unknown[] {
  const ids = [...processes.keys()];
  return [identity.tenant, identity.module, ids, ids.map((id) => retention?.get(id) ?? null)];
}

/** The retentions of one process in one deployment. Null means that the version states none. */
export interface StatedRetention {
  readonly deploymentId: string;
  readonly processId: string;
  readonly ownMs: number | null;
  /** That of the version that was last active with this process. */
  readonly latestMs: number | null;
}

/** These are `sutra.instance.retention` and `sutra.instance.max-retention`. */
export interface RetentionSettings {
  readonly retentionMs: number | null;
  readonly maxRetentionMs: number | null;
}

/**
 * Returns how long an ended instance is kept, which is the longer of its two retentions. Infinity is for ever. A version that
 * states none has the setting. Without the setting, only the latest version's silence means for ever.
 */
export function keptMsOf(
  { ownMs, latestMs }: Pick<StatedRetention, 'ownMs' | 'latestMs'>,
  { retentionMs, maxRetentionMs }: RetentionSettings,
): number {
  const allowed = (statedMs: number | null): number | null =>
    statedMs === null ? retentionMs : Math.min(statedMs, maxRetentionMs ?? Infinity);
  return Math.max(allowed(ownMs) ?? 0, allowed(latestMs) ?? Infinity);
}

/** These fragments are about the process `p.id` of the deployment `d`. A process without a recorded version has only its own. */
const OWN_MS = '(d.retention ->> p.id)::float8';
const LATEST_MS = `CASE WHEN latest.process_id IS NULL THEN ${OWN_MS} ELSE latest.retention_ms END`;
const STATED_COLUMNS = `d.id AS "deploymentId", p.id AS "processId", ${OWN_MS} AS "ownMs",
  ${LATEST_MS} AS "latestMs"`;
const JOIN_LATEST = `LEFT JOIN process_retention AS latest ON (latest.tenant, latest.module, latest.process_id) = (d.tenant, d.module, p.id)`;

/** Scans the deployments, which happens only once in each sweep. */
export const LIST_STATED_RETENTIONS: Statement = {
  name: 'list_stated_retentions',
  text: `
SELECT ${STATED_COLUMNS}
FROM deployment AS d
CROSS JOIN LATERAL (
  SELECT jsonb_object_keys(d.retention)
  UNION
  SELECT process_id FROM process_retention WHERE tenant = d.tenant AND module = d.module AND retention_ms IS NOT NULL
) AS p (id)
${JOIN_LATEST}`,
};

/** Lists the processes for which either version states a retention. */
export const listStatedRetentions = returningRows<StatedRetention>(LIST_STATED_RETENTIONS);

/** Uses `instance_live_by_process` and `instance_ended_by_process`. */
export const LIST_CHANGED_RETENTIONS: Statement = {
  name: 'list_changed_retentions',
  text: `
SELECT d.version, ${STATED_COLUMNS}
FROM deployment AS d
CROSS JOIN unnest($3::text[], $4::double precision[]) AS p (id, retention_ms)
${JOIN_LATEST}
WHERE d.tenant = $1::text AND d.module = $2::text
  AND CASE WHEN ${LATEST_MS} IS DISTINCT FROM p.retention_ms THEN ${hasInstances('d.id', 'p.id')} END
ORDER BY d.deployed_at`,
};

/** Lists the versions, the oldest first, that have instances of a process to which the package gives another retention. */
export const listChangedRetentions = returningRows<
  StatedRetention & { readonly version: string },
  [model: ActivatedPackage]
>(LIST_CHANGED_RETENTIONS, { bind: packageValues });
