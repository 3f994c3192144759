/**
 * Sends one HTTP request for each delivery. The request is a POST to the bind, unless the channel is a connector.
 *
 * - No behaviour of a remote service makes `deliver` throw. The relay's signal bounds its time, and `maxPayloadBytes` its memory.
 * - No redirect is followed, so a remote service cannot send the engine and its credentials elsewhere.
 * - An error may quote the beginning of a failed response, without the request's secrets. It never quotes the request.
 * - The destination and the secret are checked for each request, because the settings may have changed since the deployment.
 */
import { addressDigestOf } from '../../base/http/address.ts';
import {
  channelGatesOf,
  channelLimitsOf,
  type Address,
  type ChannelEndpoint,
  type ChannelGates,
  type Delivery,
  type DeliveryResult,
  type NetworkSink,
  type OnReceived,
} from '../../engine/ports/transport.ts';
import type { Meter } from '../../engine/telemetry/observe.ts';
import { bindServices, destinationKey, targetOf, type RemoteService } from './bindings.ts';
import { Clients, type ClientOptions } from './clients.ts';
import { asCloudEvent } from './cloud-events.ts';
import { credentialHeaders, resolveCredentials, secretsIn, type Credentials } from './credentials.ts';
import { answerHeaders, HeaderUnsendableError, outboundHeaders } from './headers.ts';
import { failureOf, unanswered, readBounded, refused, untried, type Failure } from './responses.ts';
import { meaningOf } from './statuses.ts';

export interface HttpSinkOptions extends ClientOptions {
  readonly maxPayloadBytes: number;
  readonly meter: Meter;
}

/** Sends the delivery once. */
type Send = (
  credentials: Credentials,
) => Promise<{ readonly response: Response; readonly secrets: readonly string[] }>;

export class HttpSink implements NetworkSink {
  readonly kind = 'network';
  readonly #options: HttpSinkOptions;
  readonly #clients: Clients;
  #services: ReadonlyMap<string, RemoteService> = new Map();
  #limits: ReadonlyMap<string, number> = new Map();
  #gates: ChannelGates = new Map();

  constructor(options: HttpSinkOptions) {
    this.#options = options;
    this.#clients = new Clients(options);
  }

  bind(endpoints: readonly ChannelEndpoint[]): void {
    this.#services = bindServices(endpoints);
    this.#clients.keepOnly(endpoints);
    this.#limits = channelLimitsOf(endpoints);
    this.#gates = channelGatesOf(endpoints);
  }

  channelLimits(): ReadonlyMap<string, number> {
    return this.#limits;
  }

  channelGates(): ChannelGates {
    return this.#gates;
  }

  timeoutMsOf({ deploymentId, channel }: Pick<Delivery, 'deploymentId' | 'channel'>): number | undefined {
    return this.#services.get(destinationKey(deploymentId, channel))?.endpoint.timeoutMs;
  }

  addressOf({ deploymentId, channel, headers }: Delivery): Address | undefined {
    const service = this.#services.get(destinationKey(deploymentId, channel));
    if (service === undefined || service.endpoint.unresolved !== undefined) return undefined;
    const { ':url': target, ':base': base } = headers;
    const keepsUrl = target !== undefined && targetOf(service, target, base).href === new URL(target).href;
    const bind = keepsUrl ? base : service.url.href;
    if (bind === undefined) return undefined;
    return { digest: addressDigestOf(bind), isVariable: service.endpoint.variables !== undefined };
  }

  async deliver(delivery: Delivery, signal: AbortSignal, onReceived?: OnReceived): Promise<DeliveryResult> {
    const result = await this.#attempt(delivery, signal, onReceived);
    this.#options.meter.add('sutra_http_channel_deliveries_total', 1, { result: result.kind });
    return result;
  }

  async #attempt(delivery: Delivery, signal: AbortSignal, onReceived?: OnReceived): Promise<DeliveryResult> {
    const service = this.#services.get(destinationKey(delivery.deploymentId, delivery.channel));
    if (service === undefined)
      return untried(`channel ${delivery.channel} has no URL bound by a live deployment here`);
    const { access } = this.#options;
    const { connector, cloudEvent, keyHeader, unresolved } = service.endpoint;
    if (unresolved !== undefined) return untried(unresolved);
    const { ':method': method = 'POST', ':url': target, ':base': base, ...own } = delivery.headers;
    const headers = keyHeader === undefined ? own : { ...own, [keyHeader]: delivery.idempotencyKey };
    const url = targetOf(service, target, base);
    const isOtherHost = url.origin !== service.url.origin;
    if (isOtherHost && connector?.isAnyHost !== true)
      return refused("the URL is not under the channel's bind");
    const refusal = access.destinationRefusal(service.endpoint, url, isOtherHost);
    if (refusal !== null) return refused(refusal);
    const credentials = resolveCredentials(service.endpoint, access);
    if (credentials.kind === 'unresolved') {
      if (credentials.isForbidden)
        return refused(`the secret behind the auth of channel ${delivery.channel} is not allowed`);
      return untried(`the secret behind the auth of channel ${delivery.channel} is not set`);
    }
    if (service.url.username !== '' || service.url.password !== '') {
      return refused('the URL of the channel carries credentials; declare them as auth');
    }
    const plain = { ...delivery, headers };
    const sent = cloudEvent === undefined ? plain : asCloudEvent(plain, cloudEvent.mode);
    const fetch = this.#clients.fetchOf(service.endpoint);
    if (typeof fetch !== 'function') return fetch;
    const send: Send = async (proof) => ({
      response: await fetch(url, { signal, ...requestOf(sent, method, proof) }),
      secrets: secretsIn(proof),
    });
    try {
      const outcome = await (credentials.kind === 'oauth2'
        ? this.#sendWithToken(service, credentials, send, signal)
        : send(credentials));
      return 'error' in outcome ? outcome : await this.#read(outcome, delivery, service, onReceived);
    } catch (error) {
      if (error instanceof HeaderUnsendableError) return refused(error.message);
      return unanswered(error, signal);
    }
  }

  /** A token may be revoked before it expires, so a 401 for a cached token is retried once with a new token. */
  async #sendWithToken(
    { endpoint, url }: RemoteService,
    { client, secret, headerName }: Extract<Credentials, { kind: 'oauth2' }>,
    send: Send,
    signal: AbortSignal,
  ): Promise<Awaited<ReturnType<Send>> | Failure> {
    const sendWith = (token: string): ReturnType<Send> =>
      send({ kind: 'bearer', headerName, headerValue: `Bearer ${token}` });
    const tokens = this.#clients.tokensOf(endpoint, client);
    if (tokens === null) return sendWith(secret);
    const held = tokens.held();
    if (held !== null) {
      const first = await sendWith(held.value);
      if (first.response.status !== 401) return first;
      await first.response.body?.cancel().catch(() => {});
      tokens.discard(held);
    }
    const tokenUrl = new URL(client.tokenUrl);
    const refusal = this.#options.access.destinationRefusal(endpoint, tokenUrl);
    if (refusal !== null) return refused(refusal);
    const fetch = this.#clients.fetchOf(endpoint, tokenUrl.origin !== url.origin);
    if (typeof fetch !== 'function') return fetch;
    const token = tokens.held() ?? (await tokens.obtain(secret, fetch, signal));
    return token.kind === 'token' ? sendWith(token.value) : token;
  }

  async #read(
    { response, secrets }: Awaited<ReturnType<Send>>,
    delivery: Delivery,
    { url, endpoint }: RemoteService,
    onReceived?: OnReceived,
  ): Promise<DeliveryResult> {
    const { status, headers } = response;
    const { rule, marks } = meaningOf(status, endpoint, delivery);
    if (delivery.expectsAnswer && (rule === 'accept' || rule === 'error')) {
      const { maxPayloadBytes } = this.#options;
      const body = await readBounded(response, maxPayloadBytes, onReceived);
      if (body === null)
        return {
          mayHaveArrived: true,
          ...refused(`the answer of the peer exceeds ${String(maxPayloadBytes)} bytes`),
        };
      if (body.byteLength === 0 && status < 300 && rule === 'accept' && endpoint.connector?.waitsIfEmpty)
        return { kind: 'delivered', acceptedWith: status };
      return {
        kind: 'answered',
        status,
        contentType: headers.get('content-type'),
        headers: answerHeaders(headers),
        body,
      };
    }
    if (rule !== 'accept' && rule !== 'wait') {
      const failure = await failureOf('the peer', response, rule === 'retry', [
        ...secrets,
        ...secretsOfBind(url),
      ]);
      return { ...failure, ...marks };
    }
    // An unread body would hold its connection. A failure to cancel changes nothing about the delivery.
    await response.body?.cancel().catch(() => {});
    return delivery.expectsAnswer ? { kind: 'delivered', acceptedWith: status } : { kind: 'delivered' };
  }
}

/** The address of a webhook is often its secret: a long value in the query or segment of the path. */
function secretsOfBind({ searchParams, pathname }: URL): readonly string[] {
  const values = [...searchParams.values()].filter((value) => value.length >= 8);
  return [...values, ...pathname.split('/').filter((segment) => segment.length >= 16)];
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
