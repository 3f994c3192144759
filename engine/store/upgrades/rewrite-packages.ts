/**
 * Rewrites the packages that releases before 0.9.0 stored, each of which had the rules of an edition.
 *
 * U1 A file is rewritten where today's rules would refuse it, or give it another meaning in silence. Where they raise an incident
 *    at a step, they apply.
 * U2 The deployment keeps its id and its own files. No snapshot is touched, so the upgrade needs no encryption key.
 * U3 Retired deployments are rewritten too, because a view of an instance without its model withholds the variables.
 * U4 A package that still does not compile does not stop the upgrade. Its instances are held until it is repaired.
 */
import type { Finding } from '../../../base/engine-error.ts';
import type { PackageFile } from '../../../definitions/data/package-file.ts';
import type { Log } from '../../telemetry/observe.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { addEquals, writeFlowsAsBpmn } from './flows/rewrite-flows.ts';
import { nameScriptLanguages, removeIgnoredSettings, stateDialects } from './rewrite-bpmn.ts';
import { keepSharingSecrets } from './rewrite-declarations.ts';
import { rewriteRows } from './rewrite-rows.ts';
import {
  keepWaitingForResponses,
  removeRefusedEdition,
  removeSearchForSecrets,
  removeUnreadFiles,
} from './rewrite-settings.ts';
import { StoredPackage } from './stored-package.ts';

/** Each rewrite gets the files as those before it have left them. */
const REWRITES: readonly ((stored: StoredPackage) => Promise<void> | void)[] = [
  removeRefusedEdition,
  removeUnreadFiles,
  addEquals,
  writeFlowsAsBpmn,
  stateDialects,
  nameScriptLanguages,
  removeIgnoredSettings,
  keepSharingSecrets,
  removeSearchForSecrets,
  keepWaitingForResponses,
];

/** @param format that of the release that stored the files */
export async function rewritePackage(files: readonly PackageFile[], format: number): Promise<StoredPackage> {
  const stored = new StoredPackage(files, format);
  for (const rewrite of REWRITES) await rewrite(stored);
  return stored;
}

interface DeploymentRow {
  readonly id: string;
  readonly label: string;
  readonly state: string;
  readonly format: number;
}

/** A dry run reads this before the migrations. The column is then named `edition`, and release 0.1.0 lacks it. */
const LIST_DEPLOYMENTS = `
SELECT d.id, concat(d.tenant, '/', d.module, ' ', d.version) AS label, d.state,
  COALESCE(columns ->> 'format', columns ->> 'edition', '1')::integer AS format
FROM deployment AS d, to_jsonb(d) AS columns
ORDER BY d.tenant, d.module, d.deployed_at`;

const READ_FILES = 'SELECT path, content FROM deployment_file WHERE deployment_id = $1::text';

const WRITE_FILES = `
WITH noted AS (UPDATE deployment SET rewrites = $4::jsonb WHERE id = $1::text)
INSERT INTO runnable_file (deployment_id, path, content)
SELECT $1::text, f.path, f.content
FROM unnest($2::text[], $3::bytea[]) AS f (path, content)`;

/** This scans the instances, once and only if a secret was searchable. Its hashes would otherwise confirm a guess. */
const DELETE_TERMS = `
WITH unindexed AS (UPDATE deployment SET searchable = NULL WHERE id = ANY ($1::text[]))
DELETE FROM instance_term
WHERE instance_id IN (SELECT id FROM instance WHERE deployment_id = ANY ($1::text[]))`;

function run<Row>(connection: Connection, text: string, ...values: unknown[]): Promise<readonly Row[]> {
  const statement: Statement = { name: '', text, isLong: true };
  return connection.run<Row>(statement, values);
}

/** Only one package is in memory at a time. */
async function* rewrittenPackages(
  connection: Connection,
): AsyncGenerator<readonly [DeploymentRow, StoredPackage]> {
  for (const row of await run<DeploymentRow>(connection, LIST_DEPLOYMENTS)) {
    const files = await run<PackageFile>(connection, READ_FILES, row.id);
    if (files.length > 0) yield [row, await rewritePackage(files, row.format)];
  }
}

/** Runs in the transaction of the migrations. */
export async function rewritePackages(transaction: Connection, log: Log): Promise<void> {
  const unindexedIds: string[] = [];
  for await (const [{ id }, stored] of rewrittenPackages(transaction)) {
    if (!stored.isRewritten) continue;
    const { files, rewrites } = stored;
    const [paths, contents] = [files.map(({ path }) => path), files.map(({ content }) => content)];
    await run(
      transaction,
      WRITE_FILES,
      id,
      paths,
      contents,
      rewrites.length > 0 ? JSON.stringify(rewrites) : null,
    );
    if (stored.hasLostSearch) unindexedIds.push(id);
    log.info('deployment-rewritten', { deploymentId: id, places: rewrites.length });
  }
  if (unindexedIds.length > 0) await run(transaction, DELETE_TERMS, unindexedIds);
  await rewriteRows(transaction);
}

/** Says what a person must do about the live packages, and how long their rewriting takes. It changes nothing. */
export async function planRewrites(
  connection: Connection,
): Promise<{ readonly steps: readonly string[]; readonly ms: number }> {
  const steps: string[] = [];
  const startedAt = performance.now();
  let ms = 0;
  for await (const [{ id, label, state }, stored] of rewrittenPackages(connection)) {
    ms = Math.ceil(performance.now() - startedAt);
    if (state === 'retired') continue;
    const [error] = (await stored.compile()).errors;
    if (error !== undefined)
      steps.push(
        `Repair ${id} (${label}) after the upgrade. Its instances are held until then. ${placed(error)}`,
      );
    if (state === 'active')
      for (const rewrite of stored.rewrites.filter(({ text }) => text === undefined))
        steps.push(`Before you deploy a change to ${label}, check ${placed(rewrite)}`);
  }
  return { steps, ms };
}

function placed({
  message,
  place: { file = 'the package', line },
}: Pick<Finding, 'message' | 'place'>): string {
  return `${file}${line === undefined ? '' : `:${line}`}: ${message}`;
}
