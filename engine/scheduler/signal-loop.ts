/**
 * Delivers signals. A throw writes one row for each waiting instance and each start event, and every row becomes a turn.
 * `due-loop.ts` describes how replicas share the rows, sleep and recover. Source: BPMN 2.0.2 §10.5.5, signal events; §13.5.4.
 *
 * The commit of a throw wakes this replica's loop. The longest sleep only matters if the throwing replica crashes. Other
 * replicas are not notified, because they could only compete with the one that is already awake.
 *
 * D1 An instance gets its signals in the order in which they were thrown, unless a turn has to be repeated.
 * D2 If the instance no longer waits or has ended, the delivery is deleted. That is not a failure.
 * D3 The deliveries of a failed instance are held until its repair, whose commit wakes this loop.
 * D4 A start that is refused permanently becomes a dead letter. While those have no room, it is tried again.
 */
import { dueSignalDeliveries, isSignalDue, type DueSignal } from '../store/triggers/signals.ts';
import type { SignalPort } from '../turns/ports.ts';
import { DueLoop, type DueLoopOptions } from './due-loop.ts';
import { errorLabel } from './refusal.ts';

/** One page holds at most this many bytes of payloads, but always at least one signal. The size is a guess. */
const MAX_BATCH_BYTES = 8 * 1024 * 1024;

export interface SignalLoopOptions extends DueLoopOptions {
  readonly signals: SignalPort;
}

export class SignalLoop extends DueLoop<DueSignal> {
  constructor(options: SignalLoopOptions) {
    const { database, meter, log } = options;
    super(
      {
        take: async (setAside, count) => {
          const rows = await dueSignalDeliveries(database, setAside, count, MAX_BATCH_BYTES);
          // A page may be short because of its size in bytes, so only an empty page ends the pass.
          return { rows, hasMore: rows.length > 0 };
        },
        next: async () => ({ nowMs: 0, isOneDue: await isSignalDue(database), nextDueAtMs: null }),
        keyOf: ({ id }) => String(id),
        groupOf: ({ id, target }) => (target.kind === 'instance' ? target.instanceId : String(id)),
        settle: async (signal) => {
          const outcome = await options.signals.deliverSignal(signal);
          meter.add('sutra_signal_deliveries_total', 1, { outcome });
          return outcome === 'held' || outcome === 'dropped' ? 'gone' : outcome;
        },
        settled: ({ lagMs }) => meter.record('sutra_signal_lag_seconds', lagMs / 1000),
        failed: ({ name, target }, error) => {
          log.error('signal.delivery-failed', { name, ...target, cause: errorLabel(error) });
        },
        passFailure: { of: 'signals', event: 'signal.pass-failed' },
      },
      options,
    );
  }
}
