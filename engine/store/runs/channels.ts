/** Channels that exist without a package: published contracts, and those made for a job. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { advisoryLocks } from '../advisory-locks.ts';
import type { DeploymentFile } from '../deployments.ts';
import type { Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';
import { SERVICES_HASH } from '../services/policies.ts';

export interface RunChannelRow {
  readonly id: string;
  readonly tenant: string;
  readonly module: string;
  readonly channel: string;
  readonly isContract: boolean;
  /** The text of each file by its path. */
  readonly files: Readonly<Record<string, string>>;
}

/** Takes the same lock as `LOCK_MODULE`, so that a package and a published contract cannot both take a channel. */
export const LOCK_RUN_CHANNELS: Statement = {
  name: 'lock_run_channels',
  text: `
SELECT pg_advisory_xact_lock(${advisoryLocks.module('$1::text', '$2::text')})`,
};

/** Uses the unique index. */
export const LIST_RUN_CHANNELS: Statement = {
  name: 'list_run_channels',
  text: `
SELECT id, channel, is_contract AS "isContract"
FROM run_channel
WHERE tenant = $1::text AND module = $2::text`,
};

/** Lists the generated channels of a module. Nobody can add one before the transaction ends. */
export async function lockRunChannels(
  transaction: StatementRunner,
  { tenant, module }: Pick<RunChannelRow, 'tenant' | 'module'>,
): Promise<readonly Pick<RunChannelRow, 'id' | 'channel' | 'isContract'>[]> {
  await transaction.run(LOCK_RUN_CHANNELS, [tenant, module]);
  return transaction.run(LIST_RUN_CHANNELS, [tenant, module]);
}

export const INSERT_RUN_CHANNEL: Statement = {
  name: 'insert_run_channel',
  text: `
INSERT INTO run_channel (id, tenant, module, channel, is_contract, files)
VALUES ($1::text, $2::text, $3::text, $4::text, $5::boolean, $6::text)`,
};

export function insertRunChannel(runner: StatementRunner, row: RunChannelRow): Promise<unknown> {
  const { id, tenant, module, channel, isContract, files } = row;
  return runner.run(INSERT_RUN_CHANNEL, [id, tenant, module, channel, isContract, JSON.stringify(files)]);
}

/** Uses the primary key. */
export const READ_RUN_CHANNEL_FILES: Statement = {
  name: 'read_run_channel_files',
  text: `
SELECT files
FROM run_channel
WHERE id = $1::text`,
};

/** Returns the files of a channel's generated package, or an empty list if there is no such channel. */
export async function readRunChannelFiles(runner: StatementRunner, id: string): Promise<DeploymentFile[]> {
  const [row] = await runner.run<{ files: string }>(READ_RUN_CHANNEL_FILES, [id]);
  return filesOf(JSON.parse(row?.files ?? '{}') as RunChannelRow['files']);
}

export function filesOf(texts: RunChannelRow['files']): DeploymentFile[] {
  return Object.entries(texts).map(([path, text]) => ({ path, content: Buffer.from(text) }));
}

export interface ServedRow {
  readonly id: string;
  readonly state: 'active' | 'draining';
  readonly deployedAt: Date;
  /** This is null for a package that somebody deployed. */
  readonly generatedFor: 'contract' | 'step' | null;
  /** Counts the replacements of the files that it runs. */
  readonly revision: number;
  /** The hash of the files against which its instances have been checked. Null stands for its id. */
  readonly checkedFiles: string | null;
  /** All rows have the same hash. It changes with the settings of any service, so replicas need no separate poll for those. */
  readonly servicesHash: string;
}

type UnservedRow = Omit<ServedRow, 'state'> & { readonly state: 'removed' | 'retired' };

/**
 * Scans the tables. A generated package counts as a deployment that drains for ever: it has tasks, and starts nothing.
 * Each removal of a tenant is a row too, whose id changes when it is done, so that replicas need no separate poll for those.
 * So is a retired deployment whose files were replaced, because a replica may have its model.
 */
export const LIST_SERVED_DEPLOYMENTS: Statement = {
  name: 'list_served_deployments',
  text: `
SELECT id, state, "deployedAt", "generatedFor", revision, "checkedFiles", ${SERVICES_HASH} AS "servicesHash"
FROM (
  SELECT id, state, deployed_at AS "deployedAt", NULL AS "generatedFor", revision, checked_files AS "checkedFiles"
  FROM deployment
  WHERE state IN ('active', 'draining') OR revision > 0
  UNION ALL
  SELECT id, 'draining', created_at, CASE WHEN is_contract THEN 'contract' ELSE 'step' END, 0, NULL
  FROM run_channel
  WHERE tenant NOT IN (SELECT tenant FROM removed_tenant)
  UNION ALL
  SELECT concat(operation_id, ' ', (emptied_at IS NOT NULL)::text), 'removed', removed_at, NULL, 0, NULL
  FROM removed_tenant
) served
ORDER BY "deployedAt", id`,
};

/** Lists the deployments and generated packages whose channels a replica serves, oldest first. */
export const listServedDeployments = returningRows<ServedRow | UnservedRow>(LIST_SERVED_DEPLOYMENTS);
