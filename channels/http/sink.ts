/**
 * The outbound half of the HTTP channel: one request a delivery. It is a POST to the bind, unless the channel is a connector.
 *
 * K1 `deliver` never throws for what a peer does, and is bounded by the relay's signal in time and by
 *    `maxPayloadBytes` in memory.
 * K2 No redirect is followed: a peer cannot send the engine, with its credentials, elsewhere.
 * K3 No text that leaves here (errors, log lines) holds a URL's path or query, a header value or a body.
 * K4 The destination and the secret are checked for each request: the settings may have changed since the deployment.
 */
import { parseRetryAfter } from '../../base/http/retry-after.ts';
import type { PackageAccess } from '../../config/package-access.ts';
import type { ChannelEndpoint, Delivery, DeliveryResult, NetworkSink } from '../../engine/ports/transport.ts';
import type { Meter } from '../../engine/telemetry/observe.ts';
import { bindPeers, peerKey, targetOf, type Peer } from './bindings.ts';
import { asCloudEvent } from './cloud-events.ts';
import { credentialHeaders, resolveCredentials, type Credentials } from './credentials.ts';
import { answerHeaders, HeaderUnsendableError, outboundHeaders } from './headers.ts';

export interface HttpSinkOptions {
  readonly maxPayloadBytes: number;
  readonly meter: Meter;
  readonly access: PackageAccess;
  /** `nodeFetch`, or a scenario's scripted answers. It follows no redirect. */
  readonly fetch: typeof fetch;
}

/** Statuses below 500 that say "not now" rather than "never". */
const RETRYABLE_STATUSES: ReadonlySet<number> = new Set([408, 425, 429]);

export class HttpSink implements NetworkSink {
  readonly kind = 'network';
  readonly #options: HttpSinkOptions;
  #peers: ReadonlyMap<string, Peer> = new Map();

  constructor(options: HttpSinkOptions) {
    this.#options = options;
  }

  bind(endpoints: readonly ChannelEndpoint[]): void {
    this.#peers = bindPeers(endpoints);
  }

  async deliver(delivery: Delivery, signal: AbortSignal): Promise<DeliveryResult> {
    const result = await this.#attempt(delivery, signal);
    this.#options.meter.add('sutra_http_channel_deliveries_total', 1, { result: result.kind });
    return result;
  }

  async #attempt(delivery: Delivery, signal: AbortSignal): Promise<DeliveryResult> {
    const peer = this.#peers.get(peerKey(delivery.deploymentId, delivery.channel));
    if (peer === undefined) {
      return retry(`channel ${delivery.channel} has no URL bound by a live deployment here`);
    }
    const { access } = this.#options;
    const { connector, cloudEvent, keyHeader, unresolved } = peer.endpoint;
    if (unresolved !== undefined) return retry(unresolved);
    const { ':method': method = 'POST', ':url': target, ':base': base, ...own } = delivery.headers;
    const headers = keyHeader === undefined ? own : { ...own, [keyHeader]: delivery.idempotencyKey };
    const url = targetOf(peer, target, base);
    const isOtherHost = url.origin !== peer.url.origin;
    if (isOtherHost && connector?.isAnyHost !== true)
      return refused("the URL is not under the channel's bind");
    const refusal = access.destinationRefusal(peer.endpoint, url, isOtherHost);
    if (refusal !== null) return refused(refusal);
    const credentials = resolveCredentials(peer.endpoint, access);
    if (credentials.kind === 'unresolved') {
      if (credentials.isForbidden)
        return refused(`the secret behind the auth of channel ${delivery.channel} is not allowed`);
      return retry(`the secret behind the auth of channel ${delivery.channel} is not set`);
    }
    if (peer.url.username !== '' || peer.url.password !== '') {
      return refused('the URL of the channel carries credentials; declare them as auth');
    }
    const plain = { ...delivery, headers };
    const sent = cloudEvent === undefined ? plain : asCloudEvent(plain, cloudEvent.mode);
    try {
      const response = await this.#options.fetch(url, {
        signal,
        ...requestOf(sent, method, credentials),
      });
      return await this.#read(response, delivery, connector);
    } catch (error) {
      if (error instanceof HeaderUnsendableError) return refused(error.message);
      return retry(signal.aborted ? 'the peer did not answer in time' : networkReason(error));
    }
  }

  async #read(
    response: Response,
    delivery: Delivery,
    connector: ChannelEndpoint['connector'],
  ): Promise<DeliveryResult> {
    const { status, headers } = response;
    const rule = connector?.ruleOf(status) ?? plainRuleOf(status);
    if (delivery.expectsAnswer && (rule === 'accept' || rule === 'error')) {
      const { maxPayloadBytes } = this.#options;
      const body = await readBounded(response, maxPayloadBytes);
      if (body === null) return refused(`the answer of the peer exceeds ${String(maxPayloadBytes)} bytes`);
      if (body.byteLength === 0 && connector === undefined) return { kind: 'delivered' };
      return {
        kind: 'answered',
        status,
        contentType: headers.get('content-type'),
        headers: answerHeaders(headers),
        body,
      };
    }
    // An unread body would hold its connection. A failure to cancel changes nothing about the delivery.
    await response.body?.cancel().catch(() => {});
    if (rule === 'accept' || rule === 'wait') return { kind: 'delivered' };
    const error = `the peer answered ${String(status)}`;
    if (rule !== 'retry') return refused(error);
    return { kind: 'retry', error, retryAfterMs: parseRetryAfter(headers.get('retry-after'), Date.now()) };
  }
}

function plainRuleOf(status: number): 'accept' | 'wait' | 'retry' | 'fail' {
  if (status < 300) return status === 200 ? 'accept' : 'wait';
  return status >= 500 || RETRYABLE_STATUSES.has(status) ? 'retry' : 'fail';
}

function retry(error: string): DeliveryResult {
  return { kind: 'retry', error, retryAfterMs: null };
}

function refused(error: string): DeliveryResult {
  return { kind: 'refused', error };
}

function requestOf(delivery: Delivery, method: string, credentials: Credentials): RequestInit {
  const headers = new Headers();
  for (const [name, value] of outboundHeaders(delivery.headers, credentials.headerName))
    headers.set(name, value);
  headers.set('user-agent', 'sutra-engine');
  const hasBody = delivery.body.length > 0 || method.startsWith('P');
  if (hasBody) headers.set('content-type', delivery.contentType);
  headers.set('idempotency-key', delivery.idempotencyKey);
  for (const [name, value] of Object.entries(
    credentialHeaders(credentials, delivery.body, delivery.idempotencyKey),
  ))
    headers.set(name, value);
  return {
    method,
    headers,
    // The bytes of a delivery are never shared memory; a view on a pooled buffer is fine.
    body: hasBody ? new Uint8Array(delivery.body) : null,
  };
}

/** Null when the body is longer than `maxBytes`; what was read of it is dropped. */
async function readBounded(response: Response, maxBytes: number): Promise<Uint8Array | null> {
  if (response.body === null) return new Uint8Array(0);
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of response.body as AsyncIterable<Uint8Array>) {
    size += chunk.byteLength;
    // Leaving the loop cancels the stream.
    if (size > maxBytes) return null;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks, size);
}

/** The system's code of a failed dial (`ECONNREFUSED`), which names no address. */
function networkReason(error: unknown): string {
  const code = error instanceof Error && 'code' in error ? error.code : null;
  if (typeof code === 'string') return `the peer could not be reached: ${code}`;
  return 'the peer could not be reached';
}
