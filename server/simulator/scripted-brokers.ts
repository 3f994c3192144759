/** In a scenario, a channel on a broker or a folder reaches the same scripted services as an HTTP channel. */
import { TARGET_HEADER } from '../../base/broker-address.ts';
import { HttpSink, type HttpSinkOptions } from '../../channels/http/sink.ts';
import { transportKinds } from '../../definitions/notations/channels/transports.ts';
import {
  connectionless,
  type ChannelEndpoint,
  type NetworkSink,
  type Transport,
} from '../../engine/ports/transport.ts';

export function scriptedBrokers(options: HttpSinkOptions): Transport[] {
  return transportKinds.flatMap(({ name, broker }) => {
    if (broker === undefined) return [];
    const sink = new HttpSink(options);
    const bind = (endpoints: readonly ChannelEndpoint[]): void =>
      sink.bind(endpoints.map((endpoint) => ({ ...endpoint, bind: 'http://broker.invalid/', auth: null })));
    const deliver: NetworkSink['deliver'] = (delivery, signal) => {
      const { [TARGET_HEADER]: _, ...headers } = delivery.headers;
      return sink.deliver({ ...delivery, headers }, signal);
    };
    return [{ ...connectionless, name, sink: { kind: 'network', deliver }, source: null, bind }];
  });
}
