/**
 * Waits for a process instance to end by polling its row, which works whichever replica ends it.
 *
 * W1 The wait ends at the caller's timeout, or when the call's signal aborts.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { EngineError } from '../../../../base/engine-error.ts';
import { readInstanceStanding } from '../../../../engine/store/queries/compat-jobs.ts';
import type { Services } from '../../services.ts';
import { keyOf } from './keys.ts';

/** Guesses: a process of tasks that others do ends within tens of milliseconds, or much later. */
const FIRST_LOOK_MS = 20;
const LAST_LOOK_MS = 500;

/** Resolves when it has completed. @throws SUTRA.COMPAT.COMPLETION_TIMEOUT, SUTRA.COMPAT.NOT_COMPLETED */
export async function awaitEnd(
  { database }: Pick<Services, 'database'>,
  instanceId: string,
  waitMs: number,
  signal: AbortSignal,
): Promise<void> {
  const endsAt = performance.now() + waitMs;
  for (let pauseMs = FIRST_LOOK_MS; ; pauseMs = Math.min(pauseMs * 1.5, LAST_LOOK_MS)) {
    const standing = await readInstanceStanding(database, instanceId);
    // What has ended is deleted at once where nothing is kept: it has ended one way or the other.
    if (standing === null || standing.status === 'completed') return;
    if (standing.status !== 'running') throw notCompleted(instanceId, standing.status, standing.failureCode);
    const leftMs = endsAt - performance.now();
    if (leftMs <= 0 || signal.aborted) throw timedOut(instanceId, waitMs);
    // Rejects only when it is aborted.
    await delay(Math.min(pauseMs, leftMs), undefined, { signal, ref: false }).catch(() => {});
  }
}

function notCompleted(instanceId: string, status: string, failureCode: string | null): EngineError {
  const why = failureCode === null ? status : `${status} with ${failureCode}`;
  return new EngineError(
    'SUTRA.COMPAT.NOT_COMPLETED',
    `Process instance ${keyOf(instanceId)} will not complete by itself: it is ${why}.`,
    {
      attributes: { instanceId },
    },
  );
}

function timedOut(instanceId: string, waitMs: number): EngineError {
  return new EngineError(
    'SUTRA.COMPAT.COMPLETION_TIMEOUT',
    `Process instance ${keyOf(instanceId)} was started and did not complete within ${waitMs} ms; it goes on.`,
    { attributes: { instanceId } },
  );
}
