/** Checks at the start what a move by logical replication, or by a dump of the data, leaves out. */
import { EngineError } from '../base/engine-error.ts';
import type { Database } from '../engine/store/driver/database.ts';
import { describeGuard, findMissingGuards } from '../engine/store/maintenance/guards.ts';
import { findLaggingSequences } from '../engine/store/maintenance/sequences.ts';
import type { Log } from '../engine/telemetry/observe.ts';
import { repairGuards } from './database-admin.ts';

/** A large table must not delay the start. A sequence that was never copied is behind its very first row. */
const MAX_SEQUENCE_ROWS = 100_000;
/** The start waits this long for the sessions that use a table. The time is a guess. */
const GUARD_WAIT_MS = 30_000;

/**
 * The engine does not move a sequence itself, because the rows of the copy may still be arriving.
 * @throws EngineError SUTRA.STORE.DATABASE_UNSUITABLE if new rows would come in the wrong order
 */
export async function requireCurrentSequences(database: Database): Promise<void> {
  if (database.kind === 'embedded') return;
  const lagging = await findLaggingSequences(database, MAX_SEQUENCE_ROWS);
  if (lagging.length === 0) return;
  const remedies = lagging.map(({ remedy }) => remedy).join(' ');
  throw new EngineError(
    'SUTRA.STORE.DATABASE_UNSUITABLE',
    `a sequence is behind its table, so new rows would come in the wrong order; run this as the owner of the tables: ${remedies}`,
  );
}

/** Without its guards, a database breaks limits and takes the work of removed tenants. So this rejects if it cannot add one. */
export async function restoreMissingGuards(database: Database, log: Log): Promise<void> {
  if (database.kind === 'embedded' || (await findMissingGuards(database)).length === 0) return;
  const restored = await repairGuards(database, GUARD_WAIT_MS);
  log.info('database.guards-restored', { guards: restored.map(describeGuard) });
}
