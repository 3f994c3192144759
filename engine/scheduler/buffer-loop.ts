/**
 * Handles the checks of the message buffer, and sweeps the buffer every few seconds. Each replica runs one; see
 * `due-loop.ts`. The commit that writes a check wakes its own replica's loop. Other replicas find the checks of one
 * that died within their longest sleep.
 */
import { takeBufferChecks, type BufferCheck } from '../store/buffer/checks.ts';
import type { BufferPort, BufferSweep } from '../turns/ports.ts';
import { DueLoop, type DueLoopOptions } from './due-loop.ts';
import type { TakenRows } from './due-rows.ts';
import { errorLabel, isOutage } from './refusal.ts';

/** The interval is shorter than the loop's longest sleep, so that an idle loop sweeps each time it wakes. */
const SWEEP_INTERVAL_MS = 4_000;

export interface BufferLoopOptions extends DueLoopOptions {
  readonly buffer: BufferPort;
  /** Whether a message could be buffered now. While none can and the buffer is empty, the loop runs no statement. */
  readonly isInUse: () => boolean;
}

export class BufferLoop extends DueLoop<BufferCheck> {
  constructor(options: BufferLoopOptions) {
    const { buffer, log } = options;
    super(
      {
        take: checksOf(options),
        next: () => Promise.resolve({ nowMs: 0, isOneDue: false, nextDueAtMs: null }),
        keyOf: ({ lookupKey }) => lookupKey,
        settle: (check) => buffer.check(check),
        failed: (_, error) => log.error('buffer.delivery-failed', { cause: errorLabel(error) }),
        passFailure: { of: 'buffer', event: 'buffer.pass-failed' },
      },
      options,
    );
  }
}

/** Returns the reader of due buffer checks. It also sweeps the buffer, because under load a pass of the loop never ends. */
function checksOf({ database, buffer, isInUse, log }: BufferLoopOptions) {
  let swept: BufferSweep = 'more';
  let sweptAtMs = 0;
  return async (setAside: readonly string[], count: number): Promise<TakenRows<BufferCheck>> => {
    if (swept === 'empty' && !isInUse()) return { rows: [], hasMore: false };
    if (swept === 'more' || performance.now() - sweptAtMs >= SWEEP_INTERVAL_MS) {
      swept = await buffer.sweep().catch((error: unknown) => {
        if (isOutage(error)) throw error;
        // A message that cannot be expired must not keep the others from being delivered.
        log.error('buffer.pass-failed', { cause: errorLabel(error) });
        return 'done' as const;
      });
      sweptAtMs = performance.now();
    }
    const { rows, hasMore } = await takeBufferChecks(database, setAside, count);
    return { rows, hasMore: hasMore || swept === 'more' };
  };
}
