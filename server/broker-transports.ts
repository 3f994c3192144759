/** The transports over brokers and folders, and the gauge of their connections. */
import { heapLimits } from '../base/heap-limits.ts';
import { MemoryGate } from '../base/memory-gate.ts';
import { BrokerTransport } from '../channels/broker/broker-transport.ts';
import type { ConsumerOptions } from '../channels/broker/consumer.ts';
import { file } from '../channels/broker/file.ts';
import { kafka } from '../channels/broker/kafka.ts';
import type { LeftoverOptions } from '../channels/broker/leftovers.ts';
import { mqtt } from '../channels/broker/mqtt.ts';
import { nats } from '../channels/broker/nats.ts';
import { rabbitmq } from '../channels/broker/rabbitmq.ts';
import type { Settings } from '../config/settings.ts';
import type { Transport } from '../engine/ports/transport.ts';
import type { GaugeValue } from '../engine/telemetry/observe.ts';

export function brokerTransports(
  settings: Settings,
  parts: Pick<ConsumerOptions, 'inbound' | 'meter'> & LeftoverOptions,
): readonly Transport[] {
  const { maxPayloadBytes } = settings.codec;
  const memory = new MemoryGate(heapLimits.requestBytes);
  const options = {
    ...parts,
    memory,
    maxPayloadBytes,
    get maxHoldMs() {
      return settings.http.maxHoldMs;
    },
  };
  const adapters = [rabbitmq, nats, mqtt(settings.mqtt.replicaName), kafka, file(maxPayloadBytes)];
  const transports = adapters.map((adapter) => new BrokerTransport(adapter, options));
  parts.meter.gauge('sutra_broker_up', () =>
    transports
      .flatMap((each) => each.connections())
      .map(({ transport, tenant, module, channel, direction, state }): GaugeValue => ({
        labels: { transport, tenant, module, channel, direction },
        value: state === 'down' || state === 'connecting' ? 0 : 1,
      }))
      // Two versions may report the same series. The last value wins, so a connection that is down is sorted last.
      .sort((one, other) => other.value - one.value),
  );
  parts.meter.gauge('sutra_broker_paused', () =>
    transports
      .flatMap((each) => each.connections())
      .filter(({ state }) => state === 'paused')
      .map(({ transport, tenant, module, channel }) => ({
        labels: { transport, tenant, module, channel },
        value: 1,
      })),
  );
  return transports;
}
