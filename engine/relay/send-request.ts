/** Sends one delivery through a network sink. It ends in bounded time even if the sink hangs or throws. */
import { setTimeout, clearTimeout } from 'node:timers';
import type { Delivery, DeliveryResult, NetworkSink, OnReceived } from '../ports/transport.ts';
import { errorLabel } from '../scheduler/refusal.ts';

/** A sink has this long to react to its AbortSignal before the relay stops waiting for it. */
const ABANDON_AFTER_MS = 1_000;

/**
 * Resolves when the sink answers or, for a sink that does not heed its signal, a moment after `signal` was
 * aborted. Never rejects: a sink that throws has not delivered.
 */
export function sendRequest(
  sink: NetworkSink,
  delivery: Delivery,
  signal: AbortSignal,
  onReceived: OnReceived,
): Promise<DeliveryResult> {
  return new Promise((resolve) => {
    let abandonTimer: NodeJS.Timeout | null = null;
    const finish = (result: DeliveryResult): void => {
      signal.removeEventListener('abort', onAbort);
      if (abandonTimer !== null) clearTimeout(abandonTimer);
      resolve(result);
    };
    const onAbort = (): void => {
      abandonTimer = setTimeout(() => finish(notDelivered('the request was abandoned')), ABANDON_AFTER_MS);
      abandonTimer.unref();
    };
    signal.addEventListener('abort', onAbort, { once: true });
    deliver(sink, delivery, signal, onReceived).then(finish, (error: unknown) => {
      finish(
        notDelivered(signal.aborted ? 'the request was ended' : `the transport failed: ${errorLabel(error)}`),
      );
    });
  });
}

/** This wrapper turns a sink's synchronous exception into a rejection. */
async function deliver(
  sink: NetworkSink,
  ...request: Parameters<NetworkSink['deliver']>
): Promise<DeliveryResult> {
  return await sink.deliver(...request);
}

function notDelivered(error: string): DeliveryResult {
  return { kind: 'retry', error, retryAfterMs: null, mayHaveArrived: true };
}
