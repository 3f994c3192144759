/** Warns at the start of states in which the engine runs, but which an operator should change. */
import { errorLabel } from '../engine/scheduler/refusal.ts';
import type { Database } from '../engine/store/driver/database.ts';
import { describeGuard, findMissingGuards } from '../engine/store/maintenance/guards.ts';
import { findLaggingSequences } from '../engine/store/maintenance/sequences.ts';
import type { Log } from '../engine/telemetry/observe.ts';

/** A large table must not delay the start. A sequence that was never copied is behind its very first row. */
const MAX_SEQUENCE_ROWS = 100_000;

/** It never rejects, because the check must not prevent a start. */
export async function warnOfLaggingSequences(database: Database, log: Log): Promise<void> {
  if (database.kind === 'embedded') return;
  const notice =
    'the sequence is behind its table, so new rows come in the wrong order or are refused; run the remedy as its owner';
  try {
    for (const lagging of await findLaggingSequences(database, MAX_SEQUENCE_ROWS))
      log.warn('database.sequence-behind', { notice, ...lagging });
  } catch (error) {
    log.warn('database.sequences-unchecked', { cause: errorLabel(error) });
  }
}

/** It never rejects either. */
export async function warnOfMissingGuards(database: Database, log: Log): Promise<void> {
  if (database.kind === 'embedded') return;
  const notice =
    "the database lacks triggers that keep limits, or refuse the writes of removed tenants or of outdated replicas; run 'sutra db migrate'";
  try {
    const guards = (await findMissingGuards(database)).map(describeGuard);
    if (guards.length > 0) log.warn('database.guards-missing', { notice, guards });
  } catch (error) {
    log.warn('database.guards-unchecked', { cause: errorLabel(error) });
  }
}
