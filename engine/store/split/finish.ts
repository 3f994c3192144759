/**
 * `sutra split finish` gives every tenant one side, and lifts the fences. It is three commits, each of which is skipped if it has
 * been made, so it can be repeated after a kill:
 *
 * 1. The copy removes the tenants that stay, and is still fenced. The split can still be aborted.
 * 2. The old side removes the tenants that move, and opens. This decides the split.
 * 3. The copy opens.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { EngineError } from '../../../base/engine-error.ts';
import { newId } from '../../../base/new-id.ts';
import { openAuditEntry } from '../audit/entries.ts';
import type { Connection, Database, Statement } from '../driver/database.ts';
import { CHECK_FOR_OUTAGE } from '../driver/outage-check.ts';
import { addGuards, missingAmong, TENANT_GUARDS } from '../maintenance/guards.ts';
import { listRemovedTenants, markRemoved } from '../removal/removed-tenants.ts';
import { clearQueues } from '../removal/steps.ts';
import { READ_OUTAGE_GRACE } from '../tasks/outage-grace.ts';
import { pastFence } from './fence.ts';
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
import { lockSplit, readSplit, setSplitState, type Split } from './splits.ts';
import { listServedTenants } from './tenants.ts';

/** Nothing but a vacuum holds the tables of a fenced database for long. The value is a guess. */
const PATIENCE_MS = 20_000;
/** A promotion that was asked for just now gets this long. The value is a guess. */
const PROMOTION_MS = 3_000;
const POLL_MS = 100;
const MOVING_GRACE_MS = 15 * 60_000;
const OWNER = { authority: null, actorName: 'sutra split' };

export const SET_GRACE: Statement = {
  name: 'set_grace',
  text: 'UPDATE outage_grace SET grace_ms = $1::integer',
};

/**
 * No guard refuses a call that only updates a task, such as an unlock or a plain failure, and the tenant's side would never hear
 * of it. So the held tasks go with the removal's commit. It reads the locks as the outage grace does.
 */
export const DELETE_HELD_TASKS: Statement = {
  name: 'delete_held_tasks',
  text: `
WITH gone AS (
  DELETE FROM external_task
  WHERE id = ANY (ARRAY(SELECT id FROM locks_ending((SELECT seen_at FROM outage_grace), 'infinity')))
    AND tenant = ANY ($1::text[])
  RETURNING tenant, id
)
INSERT INTO removed_task (tenant, task_id)
SELECT tenant, id FROM gone`,
};

export interface FinishOptions {
  readonly hasFailedOver: boolean;
  /** Is called as soon as a side is open, to tell its replicas. */
  readonly onOpened: (database: Database) => Promise<void>;
}

export interface Finished extends SplitOutcome {
  readonly tenants: Readonly<Record<'old' | 'new', readonly string[]>>;
}

/** @throws EngineError with a code of `SUTRA.SPLIT` */
export async function finishSplit(sides: Sides, options: FinishOptions): Promise<Finished> {
  const { old, copy } = sides;
  const { id } = await checkSides(sides, options.hasFailedOver);
  const { copyId } = await removeOthers(copy, id, 'new', newId());
  const split = await removeOthers(old, id, 'old', copyId);
  requireDecidedFor(split, copyId);
  await pastFence(copy).transaction(async (transaction) => {
    if ((await lockSplit(transaction, id)).state !== 'taken') return;
    await grantMovingGrace(transaction);
    await setSplitState(transaction, id, 'finished', 'new', copyId);
  });
  const warnings = await Promise.all(
    [old, copy].map((database) =>
      tidyUp(database, async () => {
        await options.onOpened(database);
        for (const { operationId, isEmpty } of await listRemovedTenants(database))
          if (!isEmpty) await clearQueues(pastFence(database), operationId);
      }),
    ),
  );
  const tenants = { old: await listServedTenants(old), new: await listServedTenants(copy) };
  return { split, tenants, warnings: warnings.flat() };
}

/** Returns the copy's row if the two servers are the two sides of one split, and the copy is complete. */
async function checkSides({ old, copy }: Sides, hasFailedOver: boolean): Promise<Split> {
  const latest = await readOldSide(old);
  let side = await readSide(copy, '--new');
  for (const until = performance.now() + PROMOTION_MS; side.isStandby && performance.now() < until;) {
    await sleep(POLL_MS);
    side = await readSide(copy, '--new');
  }
  const { isStandby, latest: copied } = side;
  const subject = `--new (${String(copy.address)})`;
  const isOpen = latest?.endedAt === null;
  if (copied !== null && (await hasTenantsOf(old, copied))) {
    if (copied.state === 'taken' || !isOpen) return copied;
    throw sidesWrong(`${subject} is the new side of an earlier split, and has the only copy of its tenants`);
  }
  const original = isOpen || copied === null ? latest : await readSplit(old, copied.id);
  if (original === null || (!isOpen && copied?.state !== 'finished' && copied?.endedAt !== null))
    throw new EngineError(
      'SUTRA.SPLIT.NOT_BEGUN',
      `no split of these two servers is under way. If you have promoted ${subject} without 'sutra split begin', start no replica on it, and make a new standby`,
    );
  requireOriginal(old, original, hasFailedOver);
  if (copied?.id === original.id && (copied.server === 'original' || copied.side === 'old'))
    throw sidesWrong(`${subject} is the old side of this split`);
  if (original.state === 'closing')
    throw new EngineError(
      'SUTRA.SPLIT.NOT_BEGUN',
      "the old side is not fenced yet: repeat 'sutra split begin'",
    );
  if (isStandby)
    throw new EngineError(
      'SUTRA.SPLIT.NOT_PROMOTED',
      `${subject} is still a standby. Once 'sutra split begin' has succeeded, promote it with SELECT pg_promote(false)`,
    );
  if (await isOneDatabase(old, copy)) throw sidesWrong('--old and --new name the same database');
  if (copied?.id !== original.id || copied.state === 'closing')
    throw new EngineError(
      'SUTRA.SPLIT.COPY_INCOMPLETE',
      `${subject} does not have the fence of this split, so it lacks work that the old side has accepted`,
    );
  if (!isOpen) requireDecidedFor(original, copied.copyId);
  return copied;
}

/** @throws EngineError SUTRA.SPLIT.COPY_ABANDONED unless the old side has given its tenants to this copy (S3) */
function requireDecidedFor({ state, copyId }: Split, ownId: string | null): void {
  if (state === 'finished' && copyId === ownId) return;
  const reason = state === 'finished' ? 'has finished with another copy' : 'was aborted';
  throw new EngineError('SUTRA.SPLIT.COPY_ABANDONED', `the split ${reason}, so this copy stays fenced`);
}

/** Removes the other side's tenants if the side is still `fenced`, and returns its row (S4). */
async function removeOthers(
  database: Database,
  id: string,
  side: 'old' | 'new',
  copyId: string | null,
): Promise<Split> {
  const message = `a transaction has held a table of ${String(database.address)} for ${PATIENCE_MS / 1000} s`;
  await addGuards(database, await missingAmong(database, TENANT_GUARDS), {
    until: performance.now() + PATIENCE_MS,
    refusal: () => new EngineError('SUTRA.SPLIT.WORK_UNDER_WAY', message),
  });
  return pastFence(database).transaction(async (transaction) => {
    const { state, moving, paths } = await lockSplit(transaction, id);
    if (state === 'fenced') {
      const served = await listServedTenants(transaction);
      const leaving = side === 'old' ? moving : served.filter((tenant) => !moving.includes(tenant));
      const pathsOf = new Map(Object.entries(paths));
      for (const tenant of leaving) {
        await markRemoved(transaction, { tenant, paths: pathsOf.get(tenant) ?? [], hasMoved: true }, OWNER);
        await audit(transaction, id, tenant);
      }
      await transaction.run(DELETE_HELD_TASKS, [leaving]);
      await setSplitState(transaction, id, side === 'old' ? 'finished' : 'taken', side, copyId);
    }
    return lockSplit(transaction, id);
  });
}

/** Keeps the moved tenants' locks for as long as the SDKs repeat a report, because their host name may still lead to the old side. */
async function grantMovingGrace(transaction: Connection): Promise<void> {
  const [before] = await transaction.run<{ graceMs: number }>(READ_OUTAGE_GRACE, []);
  if (before === undefined) return;
  await transaction.run(SET_GRACE, [Math.max(before.graceMs, MOVING_GRACE_MS)]);
  await transaction.run(CHECK_FOR_OUTAGE, []);
  await transaction.run(SET_GRACE, [before.graceMs]);
}

function audit(transaction: Connection, splitId: string, tenant: string): Promise<void> {
  const place = { tenant, module: null, tenants: null };
  return openAuditEntry(
    transaction,
    { id: newId(), actor: null, action: 'sutra split finish', target: tenant },
    { place, status: 200, code: null, detail: { event: 'TENANT_REMOVED', splitId } },
  );
}
