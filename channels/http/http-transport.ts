/** The HTTP transport receives requests on bound paths, and sends deliveries to bound URLs. */
import { connectionless, type ChannelEndpoint, type Transport } from '../../engine/ports/transport.ts';
import type { Log } from '../../engine/telemetry/observe.ts';
import { resolveCredentials } from './credentials.ts';
import { resolveHandshake } from './handshake.ts';
import { BoundHttpIntake, type HttpIntake, type HttpIntakeOptions } from './intake.ts';
import { HttpSink, type HttpSinkOptions } from './sink.ts';

export interface HttpTransportOptions extends HttpIntakeOptions, HttpSinkOptions {
  readonly log: Log;
}

export interface HttpTransport {
  /** The engine uses this part to bind channels and to send deliveries. */
  readonly transport: Transport;
  /** The server uses this part to answer requests on bound paths. */
  readonly intake: HttpIntake;
}

export function createHttpTransport(options: HttpTransportOptions): HttpTransport {
  const intake = new BoundHttpIntake(options);
  const sink = new HttpSink(options);
  const bind = (endpoints: readonly ChannelEndpoint[]): void => {
    for (const endpoint of endpoints) reportUnresolved(endpoint, options);
    intake.bind(endpoints);
    sink.bind(endpoints);
  };
  return { transport: { ...connectionless, name: 'http', sink, source: intake, bind }, intake };
}

function reportUnresolved(endpoint: ChannelEndpoint, options: HttpTransportOptions): void {
  const { deploymentId, name: channel } = endpoint;
  const report = (reference: string | undefined, reason: string): void =>
    options.log.error('http-channel.secret-unresolved', { deploymentId, channel, reference, reason });
  const credentials = resolveCredentials(endpoint, options.access);
  if (credentials.kind === 'unresolved' && endpoint.unresolved === undefined)
    report(endpoint.auth?.reference, credentials.reason);
  const handshake = resolveHandshake(endpoint, options.access);
  if (handshake?.secret?.ok === false) report(handshake.token?.reference, handshake.secret.message);
}
