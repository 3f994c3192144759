/**
 * The database's format number. It says which replicas may write: those that know at least that format.
 *
 * F1 The number never falls. A migration raises it if no older replica may run beside the new release (`stop.ts`). Otherwise the
 *    two releases share the database until the new one stores something that the older would mishandle.
 * F2 It does not rise while a replica that it would shut out is alive, so a deployment takes no replica down.
 * F3 The database refuses the writes of an older replica (migration 25). That covers one that F2 did not see.
 */
import { EngineError } from '../../../base/engine-error.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { returningNothing, returningOne } from '../driver/returning.ts';
import { NEWEST_FORMAT } from '../driver/session-settings.ts';
import { describeReplica, listReplicas } from './replicas.ts';

export const READ_FORMAT: Statement = {
  name: 'read_format',
  text: `
SELECT number
FROM database_format`,
};

const readFormatRow = returningOne<{ number: number }>(READ_FORMAT);

export const RAISE_FORMAT: Statement = {
  name: 'raise_format',
  text: `
UPDATE database_format
SET number = $1::integer
WHERE number < $1::integer`,
};

const raiseFormat = returningNothing<[format: number]>(RAISE_FORMAT);

export const GUARD_WRITES: Statement = {
  name: 'guard_writes',
  text: 'SELECT guard_writes($1::integer, $2::text[])::text',
};

/** @throws EngineError SUTRA.STORE.FORMAT_UNKNOWN if a later release has raised the number past this one's */
export async function readFormat(connection: Connection): Promise<number> {
  const { number: format } = await readFormatRow(connection);
  if (format <= NEWEST_FORMAT) return format;
  const message = `the database has format ${format}; this engine knows none after ${NEWEST_FORMAT}`;
  throw new EngineError('SUTRA.STORE.FORMAT_UNKNOWN', message, { attributes: { format } });
}

/**
 * Call this in the transaction that stores something which the previous release would mishandle. It raises the database's format
 * to this release's, which ends the way back.
 * @param feature the name for operators, such as `a new package`
 * @throws EngineError SUTRA.STORE.OLD_REPLICA_RUNNING while a replica of the previous release is alive
 */
export async function requireCurrent(transaction: Connection, feature: string): Promise<void> {
  if ((await readFormat(transaction)) === NEWEST_FORMAT) return;
  const older = (await listReplicas(transaction)).filter(({ format }) => format < NEWEST_FORMAT);
  if (older.length > 0) {
    const replicas = older.map(describeReplica);
    throw new EngineError(
      'SUTRA.STORE.OLD_REPLICA_RUNNING',
      `${feature} cannot be stored while replicas of an older release use the database. Stop them first: ${replicas.join(', ')}`,
      { attributes: { replicas } },
    );
  }
  await raiseFormat(transaction, NEWEST_FORMAT);
}
