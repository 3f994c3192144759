/**
 * Handles the checks of the message buffer, and sweeps the buffer every few seconds. Each replica runs one; see
 * `due-loop.ts`. The commit that writes a check wakes its own replica's loop. Other replicas find the checks of one
 * that died within their longest sleep.
 */
import type { Service } from '../ports/service.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import { takeBufferChecks, type BufferCheck } from '../store/buffer/checks.ts';
import type { Log, Meter } from '../telemetry/observe.ts';
import type { BufferPort, BufferSweep } from '../turns/ports.ts';
import { DueLoop, type DueLoopOptions, type TakenRows } from './due-loop.ts';
import { errorLabel } from './refusal.ts';

/** Below the loop's longest sleep, so that an idle loop sweeps each time it wakes. */
const SWEEP_INTERVAL_MS = 4_000;

export interface BufferLoopOptions extends DueLoopOptions {
  readonly database: StatementRunner;
  readonly buffer: BufferPort;
  /** Whether a message could be buffered now. While none can and the buffer is empty, the loop runs no statement. */
  readonly isInUse: () => boolean;
  readonly meter: Meter;
  readonly log: Log;
}

export class BufferLoop extends DueLoop<BufferCheck> implements Service {
  constructor(options: BufferLoopOptions) {
    const { buffer, meter, log } = options;
    super(
      {
        take: checksOf(options),
        next: () => Promise.resolve({ nowMs: 0, isOneDue: false, nextDueAtMs: null }),
        keyOf: ({ lookupKey }) => lookupKey,
        settle: (check) => buffer.check(check),
        settled: () => {},
        failed: (_, error) => log.error('buffer.delivery-failed', { cause: errorLabel(error) }),
        passFailed: (error, failures, retryInMs) => {
          meter.add('sutra_clock_failures_total', 1, { of: 'buffer' });
          log.error('buffer.pass-failed', { failures, retryInMs, cause: errorLabel(error) });
        },
      },
      options,
    );
  }
}

/** The sweep is part of taking, because under load a pass of the loop does not end. */
function checksOf({ database, buffer, isInUse }: BufferLoopOptions) {
  let swept: BufferSweep = 'more';
  let sweptAtMs = 0;
  return async (away: ReadonlySet<string>, count: number): Promise<TakenRows<BufferCheck>> => {
    if (swept === 'empty' && !isInUse()) return { rows: [], hasMore: false };
    if (swept === 'more' || performance.now() - sweptAtMs >= SWEEP_INTERVAL_MS) {
      swept = await buffer.sweep();
      sweptAtMs = performance.now();
    }
    const { rows, hasMore } = await takeBufferChecks(database, [...away], count);
    return { rows, hasMore: hasMore || swept === 'more' };
  };
}
