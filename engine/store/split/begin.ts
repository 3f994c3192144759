/**
 * `sutra split begin` fences the old side, and waits until the standby has the fence.
 *
 * B1 Work goes on until the standby has the split's row. So a standby that lags, or follows another server, pauses nobody.
 * B2 The fence comes at a moment without work that would be done twice (`open-work.ts`).
 * B3 If it fails before the fence, it reopens the old side. It never lifts a fence, because another call may have told the
 *    operator to promote, and the standby would lose the fence too. If it is killed, it can be repeated.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { EngineError } from '../../../base/engine-error.ts';
import { formatDuration } from '../../../base/iso8601.ts';
import { newId } from '../../../base/new-id.ts';
import { advisoryLocks } from '../advisory-locks.ts';
import type { Connection, Database, Statement } from '../driver/database.ts';
import { MIN_GAP } from '../driver/outage-check.ts';
import { addGuards, FENCE_GUARDS, missingAmong } from '../maintenance/guards.ts';
import { withShortWaits, type Patience } from '../short-waits.ts';
import { readOutageGrace } from '../tasks/outage-grace.ts';
import { reopen } from './abort.ts';
import { pastFence } from './fence.ts';
import { findOpenWork, type OpenWork } from './open-work.ts';
import {
  hasTenantsOf,
  isOneDatabase,
  readOldSide,
  readSide,
  requireOriginal,
  sidesWrong,
  tidyUp,
  type Sides,
  type SplitOutcome,
} from './sides.ts';
import {
  insertSplit,
  lockSplit,
  readLatestSplit,
  readServerRole,
  readSplit,
  setSplitState,
  type Split,
} from './splits.ts';
import { listServedTenants } from './tenants.ts';

const POLL_MS = 50;

export interface BeginOptions {
  readonly moving: readonly string[];
  /** Each of the waits, for the standby and for work under way, takes at most this long. */
  readonly maxWaitMs: number;
  readonly readPaths: () => Promise<Split['paths']>;
}

export const LOCK_FENCE: Statement = {
  name: 'lock_fence',
  text: `SELECT pg_advisory_xact_lock(${advisoryLocks.fence})`,
};

/**
 * Dates the last heartbeat back, so that the pause is an outage from its first moment: no replica calls a lock expired during it,
 * and each side grants the grace afterwards. `check_split_fence` says why the format's row is rewritten.
 */
export const BEGIN_PAUSE: Statement = {
  name: 'begin_pause',
  text: `
WITH rewritten AS (UPDATE database_format SET number = number)
UPDATE outage_grace
SET seen_at = LEAST(seen_at, now() - ${MIN_GAP})`,
};

/** @throws EngineError with a code of `SUTRA.SPLIT`, SUTRA.TENANT.NOT_FOUND */
export async function beginSplit(sides: Sides, options: BeginOptions): Promise<SplitOutcome> {
  const { old, copy } = sides;
  const latest = await readOldSide(old);
  const copied = await readSide(copy, '--new');
  if (await isOneDatabase(old, copy)) throw sidesWrong('--old and --new name the same database');
  if (await hasTenantsOf(old, copied.latest))
    throw new EngineError(
      'SUTRA.SPLIT.FINISHED',
      `--new (${String(copy.address)}) is the new side of a finished split, and has the only copy of its tenants: keep it. ` +
        "If it is still fenced, repeat 'sutra split finish'",
    );
  const split = latest?.endedAt === null ? latest : await open(sides, copied.isStandby, options);
  requireOriginal(old, split, false);
  if (split.moving.join() !== sorted(options.moving).join())
    throw new EngineError(
      'SUTRA.SPLIT.UNDER_WAY',
      `a split that moves ${split.moving.join(', ')} is under way: finish or abort it first`,
    );
  try {
    if (split.state === 'closing') await awaitCopy(copy, split.id, 'closing', options.maxWaitMs);
    const { warnings } = await fence(old, split, options.maxWaitMs);
    await awaitCopy(copy, split.id, 'fenced', options.maxWaitMs);
    return { split: { ...split, state: 'fenced' }, warnings };
  } catch (error) {
    const { state } = await reopen(old, split.id, ['closing']);
    if (state === 'aborted') await tidyUp(old);
    if (!(error instanceof EngineError)) throw error;
    const outcome =
      state === 'fenced'
        ? "The old side stays fenced: repeat 'sutra split begin', or run 'sutra split abort'"
        : `The split is ${state}, and the old side is open`;
    throw new EngineError(error.code, `${error.message}. ${outcome}`, { cause: error.cause });
  }
}

function endedMeanwhile(): EngineError {
  return new EngineError('SUTRA.SPLIT.UNDER_WAY', 'another command has ended the split meanwhile');
}

function sorted(tenants: readonly string[]): readonly string[] {
  return [...new Set(tenants)].sort();
}

/** Checks all that can be checked beforehand, adds the triggers, and stores the row. */
async function open({ old, copy }: Sides, isStandby: boolean, options: BeginOptions): Promise<Split> {
  if (!isStandby)
    throw sidesWrong(
      `--new (${String(copy.address)}) is no standby. If it is one that you have promoted before this command, it ` +
        'lacks later work and would repeat earlier work: start no replica on it, and make a new standby',
    );
  const served = await listServedTenants(old);
  const tenant = options.moving.find((name) => !served.includes(name));
  if (tenant !== undefined) {
    const message = `${String(old.address)} serves no tenant ${JSON.stringify(tenant)}`;
    throw new EngineError('SUTRA.TENANT.NOT_FOUND', message, { attributes: { tenant } });
  }
  if (((await readOutageGrace(old))?.graceMs ?? 0) === 0)
    throw new EngineError(
      'SUTRA.SPLIT.NOT_READY',
      "workers' locks would not outlast the pause: first run the replicas with a sutra.external-task.outage-grace above zero",
    );
  const paths = JSON.stringify(await options.readPaths());
  try {
    await addGuards(old, await missingAmong(old, FENCE_GUARDS), patienceOf(options.maxWaitMs));
  } catch (error) {
    await tidyUp(old);
    throw error;
  }
  return old.transaction(async (transaction) => {
    await insertSplit(transaction, newId(), sorted(options.moving), paths);
    // The insert keeps `dropFence` away from here on, but it may have run since the triggers were added.
    const split = await readLatestSplit(transaction);
    if (split?.endedAt === null && (await missingAmong(transaction, FENCE_GUARDS)).length === 0) return split;
    throw new EngineError(
      'SUTRA.SPLIT.UNDER_WAY',
      'another command has changed the fence meanwhile: try again',
    );
  });
}

function patienceOf(maxWaitMs: number): Patience {
  const message =
    `a transaction that has written work stayed open for ${formatDuration(maxWaitMs)}. ` +
    'It may be that of an application which has called sutra_send or sutra_enqueue';
  return {
    until: performance.now() + maxWaitMs,
    refusal: () => new EngineError('SUTRA.SPLIT.WORK_UNDER_WAY', message),
  };
}

/** Waits until the copy has the row, in the state `fenced` or later if that is asked for. */
async function awaitCopy(
  copy: Database,
  id: string,
  state: 'closing' | 'fenced',
  maxWaitMs: number,
): Promise<void> {
  const subject = `--new (${String(copy.address)})`;
  for (const until = performance.now() + maxWaitMs; performance.now() < until; await sleep(POLL_MS)) {
    const { isStandby } = await readServerRole(copy);
    const found = await readSplit(copy, id);
    if (found?.state === 'aborted') throw endedMeanwhile();
    if (found !== null && (found.state !== 'closing' || (state === 'closing' && isStandby))) return;
    if (!isStandby)
      throw new EngineError('SUTRA.SPLIT.COPY_INCOMPLETE', `${subject} was promoted before it had the fence`);
  }
  throw new EngineError(
    'SUTRA.SPLIT.STANDBY_BEHIND',
    `${subject} has not caught up within ${formatDuration(maxWaitMs)}, or follows another server. Do not promote it`,
  );
}

/** Tries until it finds a moment without obstacles (B2), unless the fence stands already. */
async function fence(old: Database, { id, moving }: Split, maxWaitMs: number): Promise<OpenWork> {
  const patience = patienceOf(maxWaitMs);
  const tryFence = async (transaction: Connection): Promise<OpenWork> => {
    const { state } = await lockSplit(transaction, id);
    if (state === 'fenced') return { ...(await findOpenWork(transaction, moving)), obstacles: [] };
    if (state !== 'closing') throw endedMeanwhile();
    await transaction.run(LOCK_FENCE, []);
    const work = await findOpenWork(transaction, moving);
    if (work.obstacles.length > 0) return work;
    await transaction.run(BEGIN_PAUSE, []);
    await setSplitState(transaction, id, 'fenced', null, null);
    return work;
  };
  for (; ; await sleep(POLL_MS)) {
    // The first look stops nobody.
    let work = await findOpenWork(old, moving);
    if (work.obstacles.length === 0) work = await withShortWaits(pastFence(old), patience, tryFence);
    if (work.obstacles.length === 0) return work;
    if (performance.now() >= patience.until)
      throw new EngineError('SUTRA.SPLIT.WORK_UNDER_WAY', work.obstacles.join('; '));
  }
}
