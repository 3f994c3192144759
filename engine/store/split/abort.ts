/** `sutra split abort` reopens the old side. It never touches the copy, which so stays fenced. */
import { EngineError } from '../../../base/engine-error.ts';
import type { Database } from '../driver/database.ts';
import { pastFence } from './fence.ts';
import { readOldSide, requireOriginal, tidyUp, type SplitOutcome } from './sides.ts';
import { lockSplit, setSplitState, type Split } from './splits.ts';

/** @throws EngineError SUTRA.SPLIT.NOT_BEGUN, SUTRA.SPLIT.SIDES_WRONG, SUTRA.SPLIT.FINISHED */
export async function abortSplit(old: Database, hasFailedOver: boolean): Promise<SplitOutcome> {
  const latest = await readOldSide(old);
  if (latest === null)
    throw new EngineError('SUTRA.SPLIT.NOT_BEGUN', `no split has begun on ${String(old.address)}`);
  requireOriginal(old, latest, hasFailedOver);
  const split = await reopen(old, latest.id, ['closing', 'fenced']);
  if (split.state !== 'aborted')
    throw new EngineError(
      'SUTRA.SPLIT.FINISHED',
      "the moving tenants have been removed from the old side, so there is no way back. If the new side is still fenced, repeat 'sutra split finish'",
    );
  return { split, warnings: await tidyUp(old) };
}

/** Aborts the split if it is in one of the states (S3), and returns its row. */
export function reopen(old: Database, id: string, states: readonly Split['state'][]): Promise<Split> {
  return pastFence(old).transaction(async (transaction) => {
    const { state } = await lockSplit(transaction, id);
    if (states.includes(state)) await setSplitState(transaction, id, 'aborted', null, null);
    return lockSplit(transaction, id);
  });
}
