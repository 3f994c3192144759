/** Records a span for each attempt to deliver, and makes it the parent of the remote service's spans. */
import { traceOf } from '../../base/http/trace-context.ts';
import type { NetworkSink } from '../ports/transport.ts';
import type { Tracer } from '../telemetry/tracer.ts';

export function tracedSink(sink: NetworkSink, transport: string, tracer: Tracer): NetworkSink {
  return {
    kind: 'network',
    keepsOrder: sink.keepsOrder,
    timeoutMsOf: (delivery) => sink.timeoutMsOf?.(delivery),
    addressOf: (delivery) => sink.addressOf?.(delivery),
    channelLimits: () => sink.channelLimits?.(),
    channelGates: () => sink.channelGates?.(),
    deliver: async (delivery, signal, onReceived) => {
      const { channel, instanceId, attempt, headers } = delivery;
      const parent = traceOf(headers);
      if (parent === null) return sink.deliver(delivery, signal, onReceived);
      const attributes = {
        'sutra.transport': transport,
        'sutra.channel': channel,
        'sutra.instance.id': instanceId,
        'sutra.attempt': attempt,
      };
      const span = tracer.start({ name: `deliver ${channel}`, kind: 'client', parent, attributes });
      // The span gets only the kind of failure, because its text may quote the remote service's answer.
      let error: string | null = 'retry';
      try {
        const result = await sink.deliver(
          { ...delivery, headers: { ...headers, ...span.context } },
          signal,
          onReceived,
        );
        error = 'error' in result ? result.kind : null;
        return result;
      } finally {
        span.end(error);
      }
    },
  };
}
