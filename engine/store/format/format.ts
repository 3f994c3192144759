/**
 * The database's format number. It says which replicas may write: those that know at least that format.
 *
 * F1 The number rises only in the commit of something that needs it, and never falls.
 * F2 It does not rise while a replica that it would shut out is alive, so trying a feature takes no replica down.
 * F3 The database refuses the writes of an older replica (migration 25). That covers one that F2 did not see,
 *    so the number does not rise before all tables have their guards.
 */
import { EngineError } from '../../../base/engine-error.ts';
import type { Connection, Database, Statement } from '../driver/database.ts';
import { NEWEST_FORMAT } from '../driver/session-settings.ts';
import * as format5 from '../migrations/0045-format-5.ts';
import * as format6 from '../migrations/0054-format-6.ts';
import * as format7 from '../migrations/0060-format-7.ts';
import * as format8 from '../migrations/0070-format-8.ts';
import { listBackfills } from './backfills.ts';
import { describeReplica, listReplicas, type Replica } from './replicas.ts';

/**
 * 1. Release 0.1.0.
 * 2. Release 0.2.0: packages of edition 2, authentication, encryption, services, releases, runs and policy blocks.
 * 3. Release 0.3.0: packages of edition 3.
 * 4. Release 0.4.0: packages that name their edition, or whose meaning it corrects.
 * 5. Release 0.5.0: packages of edition 5, or with a key of that release. Once it is reached, long loops are stored in pages,
 *    and instances may be packed.
 * 6. Release 0.6.0: a key or an option of that release.
 * 7. Release 0.7.0: a key, an option or a setting of that release.
 * 8. Release 0.8.0: packages of edition 6, and a key or an option of that release.
 */
export type Format = 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | typeof NEWEST_FORMAT;

/** These migrations guard their tables only after their commit (F3). */
const GUARDING_MIGRATIONS = [format5, format6, format7, format8];

/** With these codes a request is refused because the format cannot rise yet. */
export const FORMAT_REFUSALS: readonly string[] = [
  'SUTRA.STORE.OLD_REPLICA_RUNNING',
  'SUTRA.STORE.FORMAT_TOO_LOW',
];

export const READ_FORMAT: Statement = {
  name: 'read_format',
  text: `
SELECT number
FROM database_format`,
};

export const RAISE_FORMAT: Statement = {
  name: 'raise_format',
  text: `
UPDATE database_format
SET number = $1::integer
WHERE number < $1::integer
RETURNING number`,
};

export const GUARD_WRITES: Statement = {
  name: 'guard_writes',
  text: 'SELECT guard_writes($1::integer, $2::text[])::text',
};

export async function readFormat(connection: Connection): Promise<number> {
  const [row] = await connection.run<{ number: number }>(READ_FORMAT, []);
  if (row === undefined) throw new TypeError('the table database_format has no row');
  return row.number;
}

const known = new WeakMap<Database, number>();

/** Returns the format number that this replica last read. The database's number may have risen since. */
export function knownFormat(database: Database): number {
  return known.get(database) ?? 1;
}

/**
 * Reads the database's format number, and caches it for `knownFormat`.
 * @throws EngineError SUTRA.STORE.FORMAT_UNKNOWN
 */
export async function refreshFormat(database: Database): Promise<number> {
  const format = await readFormat(database);
  known.set(database, Math.max(format, knownFormat(database)));
  if (format <= NEWEST_FORMAT) return format;
  const message = `the database has format ${format}; this engine knows none after ${NEWEST_FORMAT}`;
  throw new EngineError('SUTRA.STORE.FORMAT_UNKNOWN', message, { attributes: { format } });
}

/**
 * Raises the database's format. Call it in the transaction that stores data which replicas below `format` would mishandle.
 * @param feature the feature's name for operators, such as `sutra.auth.mode: required`
 * @returns whether the transaction raises the format
 * @throws EngineError SUTRA.STORE.OLD_REPLICA_RUNNING, SUTRA.STORE.FORMAT_TOO_LOW
 */
export async function requireFormat(
  transaction: Connection,
  format: Format,
  feature: string,
): Promise<boolean> {
  return (await mustRaiseFormat(transaction, format, feature)) && raiseFormat(transaction, format);
}

/**
 * Call this in the transaction that stores something which the previous release would mishandle. It raises the database's format
 * to this release's, which ends the way back.
 * @param feature the name for operators, such as `a new package`
 * @throws EngineError SUTRA.STORE.OLD_REPLICA_RUNNING while a replica of the previous release is alive
 */
export async function requireCurrent(transaction: Connection, feature: string): Promise<void> {
  await requireFormat(transaction, NEWEST_FORMAT, feature);
}

/** Use this for a frequent write of one statement. It costs a transaction only until the database has the format. */
export function withFormat<Result>(
  database: Database,
  format: Format,
  feature: string,
  work: (connection: Connection) => Promise<Result>,
): Promise<Result> {
  if (knownFormat(database) >= format) return work(database);
  return database.transaction(async (transaction) => {
    await requireFormat(transaction, format, feature);
    return work(transaction);
  });
}

/** Returns whether the format must rise, and throws if an old replica or the operator prevents it. Turns share a commit, so call it earlier. */
export async function mustRaiseFormat(
  connection: Connection,
  format: Format,
  feature: string,
): Promise<boolean> {
  const current = await readFormat(connection);
  if (current >= format) return false;
  const pending = new Set((await listBackfills(connection)).map(({ name }) => name));
  const unfinished = GUARDING_MIGRATIONS.find(
    ({ name, guards }) => guards.format <= format && pending.has(name),
  );
  if (unfinished !== undefined)
    throw new EngineError(
      'SUTRA.STORE.FORMAT_TOO_LOW',
      `${feature} cannot be used yet: it needs format ${format}, and migration ${unfinished.name} has not yet closed all ` +
        "tables to older replicas. Try again, or run 'sutra db migrate' as the owner of the tables",
      { attributes: { feature, format } },
    );
  const isTooOld = (replica: Replica): boolean => replica.format >= current && replica.format < format;
  const replicas = (await listReplicas(connection)).filter(isTooOld).map(describeReplica);
  if (replicas.length === 0) return true;
  throw new EngineError(
    'SUTRA.STORE.OLD_REPLICA_RUNNING',
    `${feature} cannot be used yet: it needs format ${format}, and older replicas would ignore or misread it. ` +
      `Upgrade or stop them first: ${replicas.join(', ')}`,
    { attributes: { feature, format, replicaCount: replicas.length, replicas } },
  );
}

/** Raises the database's format without checking for older replicas. Call `mustRaiseFormat` first. */
export async function raiseFormat(transaction: Connection, format: Format): Promise<boolean> {
  return (await transaction.run(RAISE_FORMAT, [format])).length > 0;
}
