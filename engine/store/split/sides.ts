import { asError } from '../../../base/as-error.ts';
/** What the three commands of a split share: the two servers, and the checks that they are the right way round. */
import { randomInt } from 'node:crypto';
import { EngineError } from '../../../base/engine-error.ts';
import { advisoryLocks } from '../advisory-locks.ts';
import { withServerReason } from '../driver/connection-errors.ts';
import type { Database, Statement } from '../driver/database.ts';
import { returningOne } from '../driver/returning.ts';
import { readMigrationStatus } from '../migrate.ts';
import { dropFence } from './fence.ts';
import { readLatestSplit, readServerRole, readSplit, type Split } from './splits.ts';

export interface Sides {
  readonly old: Database;
  readonly copy: Database;
}

export interface SplitOutcome {
  readonly split: Split;
  readonly warnings: readonly string[];
}

/** The triggers of an ended split get this long to go. Work has resumed by then. The value is a guess. */
const DROP_PATIENCE_MS = 20_000;

interface Side {
  readonly isStandby: boolean;
  readonly latest: Split | null;
}

/** @throws EngineError SUTRA.SPLIT.NOT_READY unless the database has exactly this release's tables, all of which the fence must cover */
export async function readSide(database: Database, flag: '--old' | '--new'): Promise<Side> {
  const subject = `${flag} (${String(database.address)})`;
  const { applied, pending, later } = await readMigrationStatus(database).catch((thrown: unknown) => {
    const error = withServerReason(thrown);
    throw error instanceof EngineError ? new EngineError(error.code, `${subject}: ${error.message}`) : error;
  });
  if (applied.length === 0)
    throw new EngineError(
      'SUTRA.SPLIT.NOT_READY',
      `no engine has used ${subject}: check its database and schema`,
    );
  if (pending.length > 0 || later.length > 0) {
    const remedy = later.length > 0 ? 'use the command of that release' : 'upgrade the installation first';
    const age = later.length > 0 ? 'a later' : 'an earlier';
    throw new EngineError('SUTRA.SPLIT.NOT_READY', `${subject} has the tables of ${age} release: ${remedy}`);
  }
  return { ...(await readServerRole(database)), latest: await readLatestSplit(database) };
}

/** @throws EngineError SUTRA.SPLIT.SIDES_WRONG */
export async function readOldSide(old: Database): Promise<Split | null> {
  const { isStandby, latest } = await readSide(old, '--old');
  if (isStandby) throw sidesWrong(`--old (${String(old.address)}) is a standby, and must name the primary`);
  return latest;
}

/**
 * Only the operator can tell the copy from a standby that has taken over from the old primary.
 * @throws EngineError SUTRA.SPLIT.SIDES_WRONG
 */
export function requireOriginal(
  old: Database,
  { side, server, endedAt }: Split,
  hasFailedOver: boolean,
): void {
  const subject = `--old (${String(old.address)})`;
  if (side === 'new') throw sidesWrong(`${subject} is the new side of this split`);
  if (server === 'original' || endedAt !== null || hasFailedOver) return;
  throw sidesWrong(
    `${subject} is not the primary on which the split began, so it is probably the copy. ` +
      'If it has replaced that primary in a failover or a restore, and is not the copy, add --old-failed-over to finish or abort',
  );
}

export const TRY_PROBE_LOCK: Statement = {
  name: 'try_probe_lock',
  text: `SELECT pg_try_advisory_xact_lock(${advisoryLocks.splitProbe('$1::integer')}) AS "isTaken"`,
};

const tryProbeLock = returningOne<{ readonly isTaken: boolean }, [number: number]>(TRY_PROBE_LOCK);

/** Two addresses may lead to one database, whose sessions share their locks. */
export function isOneDatabase(one: Database, other: Database): Promise<boolean> {
  const number = randomInt(2 ** 31);
  return one.transaction(async (transaction) => {
    await tryProbeLock(transaction, number);
    return !(await tryProbeLock(other, number)).isTaken;
  });
}

/** Whether the old side has finished a split for the server with this row, which then has the only copy of the moved tenants. */
export async function hasTenantsOf(old: Database, copied: Split | null): Promise<boolean> {
  const original = copied?.side === 'new' ? await readSplit(old, copied.id) : null;
  return original?.side === 'old' && original.copyId === copied?.copyId;
}

export function sidesWrong(message: string): EngineError {
  return new EngineError('SUTRA.SPLIT.SIDES_WRONG', message);
}

/** The split has ended by then, so a failure is only a warning. */
export async function tidyUp(database: Database, first?: () => Promise<void>): Promise<readonly string[]> {
  try {
    await first?.();
    const refusal = (): Error => new Error('other sessions have kept its tables busy');
    await dropFence(database, { until: performance.now() + DROP_PATIENCE_MS, refusal });
    return [];
  } catch (error) {
    const { message } = asError(withServerReason(error));
    return [
      `${String(database.address)} is open, but still has triggers of the fence, which slow its writes: ${message}. Run 'sutra db migrate' on it later.`,
    ];
  }
}
