/**
 * Turns a request on a bound path into a delivery, and its outcome into a response. It is independent of the HTTP server.
 *
 * - A request is checked in this order: its channel, its credentials, the engine's capacity, and the size of its body. An early
 *   refusal reads no body, so it costs an overloaded engine little. Only a signature, or a secret in the body, is
 *   verified after the body.
 * - Credentials are compared in constant time, and never reach the delivery, a log or a response.
 * - A channel whose secret cannot be resolved refuses every request.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { EngineError } from '../../base/engine-error.ts';
import { isSigned } from '../../base/http/channel-auth.ts';
import type { PackageAccess } from '../../config/package-access.ts';
import type {
  AdmittingInboundPort,
  BufferedOutcome,
  ChannelEndpoint,
  InboundDelivery,
  InboundOutcome,
  InstanceOutcome,
  Source,
} from '../../engine/ports/transport.ts';
import type { Meter } from '../../engine/telemetry/observe.ts';
import { bindGuards, bindPaths, qualifiedName, type PathBinding } from './bindings.ts';
import { withoutBodySecret } from './body-secret.ts';
import { unpack, type Unpack } from './content-encoding.ts';
import { checkCredentials, type Credentials } from './credentials.ts';
import { inboundHeaders, replyContentType, replyHeaders } from './headers.ts';
import { queryHeader } from './query.ts';
import { withoutQuote } from './responses.ts';
import { requireSignature, verifySignature } from './signatures.ts';
import { NO_REPLY_HEADER, sendersWaitOf } from './wait-headers.ts';
import { readWebhook, senderOf, signatureAsKey } from './webhooks.ts';

export interface HttpIntakeRequest extends Pick<InboundDelivery, 'isImpatient'> {
  readonly headers: IncomingHttpHeaders;
  /** The query of the URL, as it was sent and without the `?`. */
  readonly rawQuery?: string | undefined;
  /** Aborts when the sender hangs up. */
  readonly signal: AbortSignal;
  /** Reads the body, and throws the server's error if it exceeds `maxBytes`. `unpacked` decompresses the received bytes. */
  readBody(maxBytes: number, unpacked?: Unpack): Promise<Uint8Array>;
  /** Gives the body's room in the heap to the next request. */
  releaseBody?(): void;
}

export type HttpIntakeAnswer =
  | {
      readonly kind: 'json';
      readonly status: number;
      readonly value: Readonly<Record<string, unknown>>;
      readonly headers: Readonly<Record<string, string>>;
    }
  | {
      readonly kind: 'reply';
      readonly status: number;
      readonly contentType: string;
      readonly body: Uint8Array;
      readonly headers: Readonly<Record<string, string>>;
    }
  /** A problem's `code` may be thrown by the user's model, so it need not be in a table of codes. */
  | {
      readonly kind: 'problem';
      readonly status: number;
      readonly code: string;
      readonly detail: string;
      readonly attributes: Readonly<Record<string, unknown>>;
    };

export type HttpIntake = Pick<BoundHttpIntake, 'match' | 'handle' | 'checkSender'>;

type ChannelAddress = Pick<InboundDelivery, 'tenant' | 'module' | 'channel'>;

export interface HttpIntakeOptions {
  /** An on-complete request is held for at most this long (`sutra.http.max-hold`). */
  readonly maxHoldMs: number;
  /** This size limit applies to every channel. A channel may declare a smaller limit. */
  readonly maxPayloadBytes: number;
  readonly meter: Meter;
  readonly access: PackageAccess;
}

/** These are the labels of the metric `sutra_http_channel_messages_total`. */
const ACCEPTED = Object.freeze({ result: 'accepted' });
const DUPLICATE = Object.freeze({ result: 'duplicate' });

export class BoundHttpIntake implements Source {
  readonly #options: HttpIntakeOptions;
  #bindings: ReadonlyMap<string, PathBinding> = new Map();
  #guards: ReadonlyMap<string, Credentials> = new Map();
  #inbound: AdmittingInboundPort | null = null;

  constructor(options: HttpIntakeOptions) {
    this.#options = options;
  }

  open(inbound: AdmittingInboundPort): void {
    this.#inbound = inbound;
  }

  /** Requests under way go on; the server waits for their answers. */
  drain(): Promise<void> {
    this.#inbound = null;
    return Promise.resolve();
  }

  /** Replaces all bindings at once: a request sees the old set or the new one. */
  bind(endpoints: readonly ChannelEndpoint[]): void {
    const { access } = this.#options;
    this.#guards = bindGuards(endpoints, access);
    this.#bindings = bindPaths(endpoints, this.#guards, access);
  }

  /**
   * For a route that delivers to a channel by its name: checks the request against the channel's `auth`, if it has one.
   * @throws EngineError SUTRA.HTTP_CHANNEL.CREDENTIALS_REQUIRED, CREDENTIALS_INVALID, AUTH_UNRESOLVED
   */
  checkSender({ tenant, module, channel: name }: ChannelAddress, headers: IncomingHttpHeaders): void {
    const guard = this.#guards.get(qualifiedName({ tenant, module, name }));
    if (guard !== undefined) checkCredentials(guard, headers);
  }

  /** Returns null if no live channel is bound to this path. */
  match(path: string): PathBinding | null {
    return this.#bindings.get(path) ?? null;
  }

  /** @throws EngineError with the code of the refusal; nothing was kept then. */
  async handle(binding: PathBinding, request: HttpIntakeRequest): Promise<HttpIntakeAnswer> {
    try {
      return forSender(binding, await this.#answer(binding, request));
    } catch (refusal) {
      const receipt = deadLetterReceipt(binding, refusal);
      if (receipt === null) throw refusal;
      return forSender(binding, receipt);
    }
  }

  async #answer(binding: PathBinding, request: HttpIntakeRequest): Promise<HttpIntakeAnswer> {
    const arrivedAt = performance.now();
    let messageType = '';
    const wait = sendersWaitOf(request.headers);
    const taken = await this.#deliver(binding, request, wait.acceptedAs, (type) => (messageType = type));
    if ('challenge' in taken) return plainAnswer(taken.challenge, {});
    this.#options.meter.add('sutra_http_channel_messages_total', 1, taken.isDuplicate ? DUPLICATE : ACCEPTED);
    const outcome = taken.isOwnRepeat === true ? { ...taken, isDuplicate: false } : taken;
    const sender = binding.kind === 'channel' ? senderOf(binding.credentials.kind) : undefined;
    if (outcome.instanceId !== null && outcome.ackMode === 'on-persist') return persisted(outcome);
    request.releaseBody?.();
    const isAtWait = binding.kind === 'channel' && binding.endpoint.answersAtWait === true;
    const usualMs = sender?.holdMsByType?.get(messageType) ?? sender?.holdMs ?? Infinity;
    const limitMs = Math.min(usualMs, wait.maxHoldMs);
    // The sender's clock has also run while the body was read and committed.
    const leftMs = Math.max(0, Math.ceil(limitMs - (performance.now() - arrivedAt)));
    const holdMs = isAtWait ? 0 : Math.min(this.#options.maxHoldMs, leftMs);
    return outcome.instanceId === null
      ? await bufferedAnswer(outcome, holdMs, request.signal)
      : settledAnswer(outcome, await outcome.settled(holdMs, request.signal), isAtWait ? 200 : 202);
  }

  /** This is a separate method, so that a request that is held for its reply does not keep its body in memory. */
  async #deliver(
    binding: PathBinding,
    request: HttpIntakeRequest,
    acceptedAs: string | undefined,
    onWebhookType: (type: string) => void,
  ): Promise<InboundOutcome | BufferedOutcome | { readonly challenge: string }> {
    if (binding.kind === 'ambiguous') {
      throw new EngineError(
        'SUTRA.HTTP_CHANNEL.PATH_AMBIGUOUS',
        `several modules are bound to ${binding.path}; the message was not taken`,
        { attributes: { path: binding.path, channels: binding.channels } },
      );
    }
    const { endpoint, reader, credentials } = binding;
    const signing = 'keys' in credentials ? credentials : null;
    if (signing !== null) requireSignature(signing, request.headers);
    else if (credentials.kind !== 'body-secret') checkCredentials(credentials, request.headers);
    const inbound = this.#inbound;
    if (inbound === null)
      throw new EngineError('SUTRA.SHUTTING_DOWN', 'this replica is stopping; send the request again');
    inbound.admit(endpoint.tenant);
    const capBytes = Math.min(endpoint.payloadCapBytes ?? Infinity, this.#options.maxPayloadBytes);
    const encoding = request.headers['content-encoding'];
    let packed: Uint8Array | undefined;
    const sent = await (encoding === undefined
      ? request.readBody(capBytes)
      : request.readBody(capBytes, (bytes) => unpack((packed = bytes), encoding, capBytes)));
    const body = credentials.kind === 'body-secret' ? withoutBodySecret(credentials, sent) : sent;
    const contentType = request.headers['content-type'] ?? null;
    // Some senders sign before they compress, and some after.
    const webhook =
      signing &&
      readWebhook(
        signing.kind,
        verifySignature(signing, request.headers, packed ? [packed, body] : [body]),
        request.headers,
        body,
      );
    if (webhook !== null && 'challenge' in webhook) return webhook;
    if (webhook !== null) onWebhookType(webhook.headers['message-type'] ?? '');
    const headers = Object.assign(
      inboundHeaders(request.headers, credentials.headerName),
      webhook?.headers,
      signing && signatureAsKey(signing, reader.keyHeader, body),
      reader.query && queryHeader(request.rawQuery ?? '', reader.query),
    );
    return inbound.deliver({
      tenant: endpoint.tenant,
      module: endpoint.module,
      channel: endpoint.name,
      headers,
      contentType,
      body,
      ...(request.isImpatient === true && { isImpatient: true }),
      ...(acceptedAs !== undefined && { acceptedAs }),
    });
  }
}

/** A sender of webhooks repeats a refused event for days. Only a refusal whose dead letter was stored has the letter's id. */
function deadLetterReceipt(binding: PathBinding, refusal: unknown): HttpIntakeAnswer | null {
  if (binding.kind !== 'channel' || !(refusal instanceof EngineError)) return null;
  const { deadLetterId } = refusal.attributes;
  if (deadLetterId === undefined || !isSigned(binding.credentials.kind)) return null;
  const value = { instanceId: null, deadLetterId, code: refusal.code, duplicate: false };
  return { kind: 'json', status: 202, value, headers: {} };
}

/** Gives a receipt the form that the channel's sender takes for a success. */
function forSender(binding: PathBinding, answer: HttpIntakeAnswer): HttpIntakeAnswer {
  if (binding.kind !== 'channel' || answer.kind !== 'json') return answer;
  const sender = senderOf(binding.credentials.kind);
  if (sender?.needs200 === true) return { ...answer, status: 200 };
  if (sender?.showsAnswer !== true) return answer;
  const { instanceId, duplicate } = answer.value;
  return plainAnswer('', {
    ...(typeof instanceId === 'string' && { 'sutra-instance-id': instanceId }),
    ...(duplicate === true && { 'sutra-duplicate': 'true' }),
  });
}

function plainAnswer(text: string, headers: Readonly<Record<string, string>>): HttpIntakeAnswer {
  return {
    kind: 'reply',
    status: 200,
    contentType: 'text/plain; charset=utf-8',
    body: Buffer.from(text),
    headers,
  };
}

async function bufferedAnswer(
  { messageId, isDuplicate, answered }: BufferedOutcome,
  holdMs: number,
  signal: AbortSignal,
): Promise<HttpIntakeAnswer> {
  const taken = await answered?.(holdMs, signal);
  if (taken) return settledAnswer({ instanceId: taken.instanceId, isDuplicate }, taken.settled, 202);
  const value = { instanceId: null, buffered: true, messageId, duplicate: isDuplicate };
  return { kind: 'json', status: 202, value, headers: {} };
}

function persisted(outcome: InboundOutcome): HttpIntakeAnswer {
  const { instanceId, isDuplicate } = outcome;
  return { kind: 'json', status: 202, value: { instanceId, duplicate: isDuplicate }, headers: {} };
}

function settledAnswer(
  outcome: Pick<InboundOutcome, 'instanceId' | 'isDuplicate'>,
  settled: InstanceOutcome,
  runningStatus: number,
): HttpIntakeAnswer {
  const { instanceId, isDuplicate } = outcome;
  const marks: Record<string, string> = isDuplicate ? { 'sutra-duplicate': 'true' } : {};
  switch (settled.kind) {
    case 'replied':
      // The process wrote the body, so only a header can mark a duplicate.
      return {
        kind: 'reply',
        status: 200,
        contentType: replyContentType(settled.contentType),
        body: settled.body,
        headers: { ...replyHeaders(settled.headers), ...marks, 'sutra-instance-id': instanceId },
      };
    case 'ended':
      return {
        kind: 'json',
        status: 200,
        value: { instanceId, status: settled.status, duplicate: isDuplicate },
        headers: marks,
      };
    case 'failed':
      return {
        kind: 'problem',
        status: 422,
        code: settled.code,
        detail: withoutQuote(settled.message),
        attributes: { instanceId, duplicate: isDuplicate },
      };
    case 'interrupted':
      return {
        kind: 'problem',
        status: 410,
        code: 'SUTRA.INBOUND.HANDLER_INTERRUPTED',
        detail: 'The handler of this message was interrupted before it replied.',
        attributes: { instanceId, duplicate: isDuplicate },
      };
    case 'running': {
      const statusUrl = `/sutra/instances/${instanceId}`;
      return {
        kind: 'json',
        status: runningStatus,
        value: { instanceId, status: 'running', statusUrl, duplicate: isDuplicate },
        headers: {
          ...marks,
          location: statusUrl,
          ...(settled.isUnanswered && { [NO_REPLY_HEADER]: 'true' }),
        },
      };
    }
  }
}
