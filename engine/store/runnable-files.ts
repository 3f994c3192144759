/** Replaces the files that a deployment runs, and records against which files its instances have been checked. */
import type { StatementRunner } from '../ports/statement-runner.ts';
import { LOCK_MODULE, type NewDeployment } from './deployments.ts';
import { returningFirst, returningNothing, returningOne } from './driver/returning.ts';
import type { Rewrite } from './rewrites.ts';

/** Uses the primary key. */
export const READ_REVISION = {
  name: 'read_revision',
  text: `
SELECT revision
FROM deployment
WHERE id = $1::text`,
};

export const readRevision = returningFirst<{ readonly revision: number }, [id: string]>(READ_REVISION);

/** Scans the table, which has only one row for each deployment. */
export const COUNT_REVISIONS = {
  name: 'count_revisions',
  text: `
SELECT COALESCE(sum(revision), 0)::integer AS count
FROM deployment`,
};

/** Counts the replacements in all deployments. */
export const countRevisions = returningOne<{ readonly count: number }>(COUNT_REVISIONS);

/** Uses the primary key. */
export const MARK_CHECKED_FILES = {
  name: 'mark_checked_files',
  text: `
UPDATE deployment
SET checked_files = $3::text
WHERE id = $1::text AND revision = $2::integer`,
};

/** Does nothing if the files have been replaced since that revision. An empty `hash` says that a check is owed. */
export const markCheckedFiles =
  returningNothing<[id: string, revision: number, hash: string]>(MARK_CHECKED_FILES);

export interface RepairTarget {
  readonly tenant: string;
  readonly module: string;
  readonly version: string;
  readonly state: 'active' | 'draining' | 'retired';
  readonly revision: number;
  readonly searchable: readonly string[] | null;
  /** Any release may have written it. */
  readonly summary: string | null;
  readonly rewrites: readonly Rewrite[] | null;
}

/** Uses the primary key. */
export const READ_REPAIR_TARGET = {
  name: 'read_repair_target',
  text: `
SELECT tenant, module, version, state, revision, searchable, summary, rewrites
FROM deployment
WHERE id = $1::text`,
};

export const readRepairTarget = returningFirst<RepairTarget, [id: string]>(READ_REPAIR_TARGET);

/** Uses the primary key. */
export const RAISE_REVISION = {
  name: 'raise_revision',
  text: `
UPDATE deployment
SET revision = revision + 1, checked_files = '', searchable = $4::text[], retention = $5::jsonb, store_tables = $6::jsonb,
  sends_notices = $7::boolean, plain_paths = $8::text[]
WHERE id = $1::text AND revision = $2::integer AND (state = 'active') = $3::boolean
RETURNING id`,
};

/** Uses the primary key. */
export const DELETE_RUNNABLE_FILES = {
  name: 'delete_runnable_files',
  text: `
DELETE FROM runnable_file
WHERE deployment_id = $1::text`,
};

export const INSERT_REPAIRED_FILES = {
  name: 'insert_repaired_files',
  text: `
INSERT INTO runnable_file (deployment_id, path, content)
SELECT $1::text, f.path, f.content
FROM unnest($2::text[], $3::bytea[]) AS f (path, content)`,
};

/**
 * Replaces the files, and the columns that follow from them, under the module's lock.
 * @returns false, and changes nothing, if the deployment has been repaired, activated or drained since `before` was read
 */
export async function replaceRunnableFiles(
  transaction: StatementRunner,
  before: RepairTarget,
  { id, files, searchable, plainPaths, retention, storeTables, sendsNotices }: NewDeployment,
): Promise<boolean> {
  await transaction.run(LOCK_MODULE, [id]);
  const raised = await transaction.run(RAISE_REVISION, [
    id,
    before.revision,
    before.state === 'active',
    searchable ?? null,
    retention === undefined ? null : JSON.stringify(Object.fromEntries(retention)),
    storeTables?.size ? JSON.stringify([...storeTables]) : null,
    sendsNotices === true,
    plainPaths ?? null,
  ]);
  if (raised.length === 0) return false;
  await transaction.run(DELETE_RUNNABLE_FILES, [id]);
  await transaction.run(INSERT_REPAIRED_FILES, [
    id,
    files.map((file) => file.path),
    files.map((file) => file.content),
  ]);
  return true;
}
