/**
 * The interface that a channel's transport implements. `engine` knows no transport by name, and gets a list of them at start.
 *
 * T1 A *transactional* sink takes rows inside the commit of the turn that sends them, or moves outbox rows inside the relay's own
 * transaction. A delivery is thus always in exactly one place.
 * T2 A *network* sink is called outside any transaction, under a visibility timeout on the row. It may see the same delivery
 * again, with the same idempotency key.
 */
import type { BrokerAddress } from '../../base/broker-address.ts';
import type { ChannelAuth } from '../../base/http/channel-auth.ts';
import type { Handshake } from '../../base/http/channel-query.ts';
import type { RequestSecrets } from '../core/secrets/mark-types.ts';
import type { Service } from './service.ts';
import type { StatementRunner } from './statement-runner.ts';

/** A row that an element has sent to a channel: a delivery in the outbox, or a task. */
export interface Sent {
  readonly id: string;
  readonly deploymentId: string;
  readonly tenant: string;
  readonly module: string;
  readonly version: string;
  readonly processId: string;
  readonly channel: string;
  readonly instanceId: string;
  readonly elementId: string;
  readonly idempotencyKey: string;
}

export interface SentContent {
  readonly headers: Readonly<Record<string, string>>;
  readonly contentType: string;
  readonly body: Uint8Array | BodyPieces;
  /** The body's large values are listed in their order. A body that has any is JSON that the engine wrote. */
  readonly bodyValues?: readonly BodyValue[] | undefined;
}

/** A body with `bodyValues`. Its tasks share the bytes of each value, so nothing is copied until a reader needs it whole. */
export interface BodyPieces {
  /** The bytes of the whole body. */
  readonly length: number;
  /** These come before, between and after the values, so there is one more of them. */
  readonly around: readonly Uint8Array[];
  readonly values: readonly Uint8Array[];
}

/** A large value of an instance, and where its JSON is in the body of a task. */
export interface BodyValue {
  /** The SHA-256 of the value's JSON, as base64url. */
  readonly id: string;
  /** The keys that lead from the body to the value. The path is empty if the value is the whole body. */
  readonly path: readonly string[];
  /** The offset and the length are in bytes. */
  readonly offset: number;
  readonly length: number;
  /** If the value is stored only as part of a larger value, this is that value's id and the offset in its JSON. */
  readonly partOf?: { readonly id: string; readonly offset: number } | undefined;
}

/** Names a call that has undo steps, for the incident that its result raises if it comes too late for them. */
export interface UndoableCall extends Pick<
  Sent,
  'tenant' | 'module' | 'processId' | 'instanceId' | 'elementId' | 'channel' | 'idempotencyKey'
> {
  /** Operators name the call by this number, which is the id of its wait. */
  readonly number: number;
}

/** One row of the outbox on its way out. */
export interface Delivery extends Omit<Sent, 'version' | 'processId'>, SentContent {
  readonly body: Uint8Array;
  /** Attempts are counted from 1. */
  readonly attempt: number;
  /** Tells two claims apart that have the same `attempt`, because a requeue counts from 1 again. */
  readonly claimId?: string | null;
  readonly expectsAnswer: boolean;
  readonly undoableCall?: UndoableCall | null;
  /** The `retry` of a call or of its service. Any other delivery follows the operator's settings. */
  readonly retry?: DeliveryRetry | null;
  /** The marks of the request, if its instance has any. */
  readonly secrets?: RequestSecrets | null;
  /** Every request over HTTP has terms, and no other delivery. */
  readonly terms?: DeliveryTerms | null;
  /** An earlier attempt may have had its effect. The first such attempt began this long before the claim. */
  readonly doubtMs?: number | null;
  /** So many earlier attempts count towards no limit. Both `attempt` and the `maxAttempts` of `retry` include them. */
  readonly freeAttempts?: number;
  /** This attempt is the probe of an open circuit. */
  readonly probe?: Probe | null;
}

/** The latest attempt that a task or delivery has made as the probe of an open circuit. */
export interface Probe {
  readonly attempt: number;
  /** So many attempts in a row were probes. The first began at `sinceMs`, by the database's clock. */
  readonly count: number;
  readonly sinceMs: number;
  /** If the probe fails, the next attempt waits at least this long. It is null if the probe counts like any attempt. */
  readonly delayMs: number | null;
}

/** The rules that a request over HTTP is stored with. Only a migration of its instance can tighten them. */
export interface DeliveryTerms {
  /** The request has no effect, so it is never in doubt. */
  readonly isReadOnly?: true;
  /** The channel has `effect: once`. */
  readonly isOnce?: true;
  /** The service recognises a repeated request for this long. */
  readonly keyLifetimeMs?: number;
  /** The digest of the `bind` that the latest attempt went to. Null: a person has allowed another. Release 0.7.0 stored none. */
  readonly address?: string | null;
}

export interface DeliveryRetry {
  readonly maxAttempts: number;
  readonly initialMs: number;
  readonly multiplier: number;
  readonly maxMs: number;
  readonly jitterPercent: number;
}

export interface RemoteResponse {
  /** This is an HTTP status. It is a 2xx, except in a connector's response. */
  readonly status: number;
  readonly contentType: string | null;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

export type DeliveryResult =
  /** The delivery succeeded, and its outbox row is deleted. */
  | { readonly kind: 'delivered' }
  /** The same, but the delivery is a call over HTTP, and this status has left it waiting for a later response. */
  | { readonly kind: 'delivered'; readonly acceptedWith: number }
  /** The delivery succeeded with a response, which enters the engine under the delivery's idempotency key. */
  | ({ readonly kind: 'answered' } & RemoteResponse)
  | DeliveryFailure;

export type DeliveryFailure =
  /** The delivery failed and is retried after a backoff. `retryAfterMs` is the delay that the remote service asked for. */
  | ({ readonly kind: 'retry'; readonly retryAfterMs: number | null } & FailedDelivery)
  /** The remote service will never take the delivery, so it is poisoned at once. */
  | ({ readonly kind: 'refused' } & FailedDelivery);

interface FailedDelivery {
  readonly error: string;
  /** The request has left and no usable response came, so the service may have done the work. */
  readonly mayHaveArrived?: true;
  /** The status leaves open whether the service has done the work. */
  readonly isAmbiguous?: true;
  /** The channel's author has declared that this refusal means that no attempt has done the work. */
  readonly isConclusive?: true;
  /** This replica lacks the channel, or one of its secrets or variables, so the failure says nothing about the remote service. */
  readonly isUntried?: true;
  /** The relay has sent no request, because the delivery's terms or attempts allow none. */
  readonly isWithheld?: true;
  /** The engine itself has failed, so no handler of the call may take the failure. */
  readonly isOfEngine?: true;
  /** A refusal by the engine has the code of its incident. */
  readonly code?: string;
}

/** Returns the key under which the requests of all versions of a channel are counted. */
export function channelKey(delivery: Pick<Delivery, 'tenant' | 'module' | 'channel'>): string {
  return `${delivery.tenant}/${delivery.module}/${delivery.channel}`;
}

/** Collects the result of `channelLimits`. */
export function channelLimitsOf(endpoints: readonly ChannelEndpoint[]): ReadonlyMap<string, number> {
  return byChannelKey(endpoints, ({ maxConcurrentRequests }) => maxConcurrentRequests);
}

/** Collects the result of `channelGates`. */
export function channelGatesOf(endpoints: readonly ChannelEndpoint[]): ChannelGates {
  return byChannelKey(endpoints, ({ service, gate }) => (service === undefined ? undefined : (gate ?? null)));
}

/** The gate of each channel that names a service, by `channelKey`. It is null until this replica has read the service. */
export type ChannelGates = ReadonlyMap<string, ServiceGate | null>;

/** The endpoints come in order of preference, so a channel's active version decides. */
function byChannelKey<Value>(
  endpoints: readonly ChannelEndpoint[],
  valueOf: (endpoint: ChannelEndpoint) => Value | undefined,
): ReadonlyMap<string, Value> {
  const values = new Map<string, Value>();
  for (const endpoint of endpoints.toReversed()) {
    const key = channelKey({ tenant: endpoint.tenant, module: endpoint.module, channel: endpoint.name });
    const value = valueOf(endpoint);
    if (value === undefined) values.delete(key);
    else values.set(key, value);
  }
  return values;
}

/** A sink reports each piece of a response that it keeps, and waits before it reads on. This bounds the memory of all responses. */
export type OnReceived = (bytes: number) => Promise<void>;

/** Where this replica would send a delivery. */
export interface Address {
  readonly digest: string;
  /** The channel reads environment variables, so an earlier attempt may have gone elsewhere. */
  readonly isVariable: boolean;
}

export interface NetworkSink {
  readonly kind: 'network';
  /** The receiver keeps the order of its messages, so a send waits for the earlier ones with its key. */
  readonly keepsOrder?: boolean | undefined;
  /** Sends the delivery until `signal` aborts. A failure of the remote service is returned, never thrown. */
  deliver(delivery: Delivery, signal: AbortSignal, onReceived?: OnReceived): Promise<DeliveryResult>;
  /** Returns the limits that channels set on their requests in flight, by `channelKey`. */
  channelLimits?(): ReadonlyMap<string, number> | undefined;
  channelGates?(): ChannelGates | undefined;
  /** Returns undefined if the delivery's address cannot change, or if this replica does not know it. */
  addressOf?(delivery: Delivery): Address | undefined;
  /** Returns the channel's timeout for one attempt, or undefined if it sets none. */
  timeoutMsOf?(delivery: Pick<Delivery, 'deploymentId' | 'channel'>): number | undefined;
}

/** A turn's send becomes this row, which goes into the outbox or directly to a transactional sink. */
export interface OutgoingRow extends Sent, SentContent {
  readonly transport: string;
  readonly expectsAnswer: boolean;
  readonly retries: number;
  readonly priority: number;
  readonly policy: object;
  /** Milliseconds since the epoch by the database's clock, or null. */
  readonly deadlineMs: number | null;
}

/** The pending write of new tasks inside a transaction. */
export interface Parking {
  readonly written: Promise<void>;
  /** This is called once, when the transaction has committed or failed. */
  settled(isCommitted: boolean): void;
}

export interface TransactionalSink {
  readonly kind: 'transactional';
  /**
   * Writes sent rows directly into the sink's table, in the commit of their turns, so they never enter the outbox. Rows of
   * `failedInstances` are held until those instances are repaired.
   */
  park(runner: StatementRunner, rows: readonly OutgoingRow[], failedInstances: ReadonlySet<string>): Parking;
  /** Moves at most `limit` due outbox rows of this transport in one statement, and returns how many it moved for each channel. */
  move(runner: StatementRunner, limit: number): Promise<ReadonlyMap<string, number>>;
  /** This is called after the commit with the counts that `move` returned. */
  moved(counts: ReadonlyMap<string, number>): void;
}

/** Delivers into this same engine: each row becomes a turn that settles the row in its own commit. */
export interface LoopbackSink {
  readonly kind: 'loopback';
}

export type Sink = NetworkSink | TransactionalSink | LoopbackSink;

/** A service that is paused or has a limit, so that its tasks are handed out only by a claim that asks its gate. */
export interface ServiceGate {
  readonly id: string;
  readonly tenant: string;
  readonly module: string;
  readonly name: string;
  /** The service limits how many tasks are locked at once, in total or for each key. */
  readonly hasLimit: boolean;
  readonly hasCircuit: boolean;
}

/** An endpoint holds all that a transport needs to serve one channel. */
export interface ChannelEndpoint {
  readonly deploymentId: string;
  readonly tenant: string;
  readonly module: string;
  readonly version: string;
  readonly name: string;
  readonly direction: 'inbound' | 'outbound' | 'both';
  readonly bind: string;
  readonly ackMode: 'on-persist' | 'on-complete';
  readonly payloadCapBytes: number | null;
  readonly auth: ChannelAuth | null;
  readonly handshake?: Handshake | undefined;
  /** These query parameters become part of a message. */
  readonly query?: readonly string[] | undefined;
  readonly answersAtWait?: true | undefined;
  readonly codec?: string | null | undefined;
  readonly keyHeader?: string | undefined;
  readonly timeoutMs?: number | undefined;
  readonly maxConcurrentRequests?: number | undefined;
  /** These are the TLS settings of an HTTP channel. A broker's are in `broker`. */
  readonly tls?: BrokerAddress['tls'] | undefined;
  /** The reason why this replica cannot resolve the channel's addresses. If it is set, the channel must not be used. */
  readonly unresolved?: string | undefined;
  /** The channel reads these environment variables. */
  readonly variables?: readonly string[] | undefined;
  /** The service that an HTTP channel names. Its requests pass the `gate` even while that has no limit. */
  readonly service?: string | undefined;
  readonly gate?: ServiceGate;
  /** The channel's tasks have a fairness key. */
  readonly isFair?: true;
  /** The limits that apply to each fairness key. Such a channel has a `gate`, and channels with the same `scope` share their keys. */
  readonly keyLimit?: {
    readonly scope: string;
    readonly maxConcurrent: number | null;
    readonly perMinute: number | null;
  };
  /** A channel with a `task:` block has these terms, which decide which workers may serve it. */
  readonly task?: {
    /** The digest of the only worker release that may fetch the channel's tasks, or null if any worker may. */
    readonly release: string | null;
    readonly effect: string | null;
    /** A task waits this long for the worker that ran the previous task of its instance. */
    readonly stickyMs?: number;
    /** This maps each credential slot of the task to the operator's handle for that credential. */
    readonly credentials: ReadonlyMap<string, string>;
  };
  readonly broker?: BrokerAddress;
  /** The channel reads no message as a CloudEvent. */
  readonly ignoresEvents?: boolean;
  /** The channel's deliveries leave as CloudEvents, and carry the attributes as `ce-*` headers. */
  readonly cloudEvent?: { readonly mode: 'binary' | 'structured' };
  /** This is set for an HTTP connector, whose deliveries name their method and URL in the headers `:method` and `:url`. */
  readonly connector?: {
    readonly isAnyHost: boolean;
    ruleOf(status: number): 'accept' | 'error' | 'wait' | 'retry' | 'fail';
    /** The rule is for this very status, and not for its class. */
    namesStatus(status: number): boolean;
    /** An accepted 2xx without a body only acknowledges a call. */
    readonly waitsIfEmpty: boolean;
  };
}

export interface ChannelName {
  readonly tenant: string;
  readonly module: string;
  readonly channel: string;
}

/** A message as it came in, before decoding. */
export interface InboundDelivery extends ChannelName {
  /** The header names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly contentType: string | null;
  readonly body: Uint8Array;
  /** If the message's instance is locked, it is refused as busy instead of waiting. */
  readonly isImpatient?: boolean | undefined;
  /** The sender only waits on for a message that was accepted under this id, of an instance or of a buffered message. */
  readonly acceptedAs?: string | undefined;
  /** A key among the headers is the sender's own choice. Default: true for an HTTP channel that verifies no signature. */
  readonly hasSendersKey?: boolean | null;
  /** The JSON of values that are not in the body, but count as content under the sender's key. */
  readonly furtherContent?: string;
}

/** This describes a message that an instance has taken. A refusal is an `EngineError` thrown by `deliver`. */
export interface InboundOutcome {
  readonly instanceId: string;
  /** This identifies the called process, inside the instance, that received the message. */
  readonly callId?: number | undefined;
  readonly isDuplicate: boolean;
  /** The duplicate is another try of the call that sent the first message. */
  readonly isOwnRepeat?: boolean;
  /** The start event's own `ack`, else the channel's. */
  readonly ackMode: 'on-persist' | 'on-complete';
  /** Call at once after `deliver`. Resolves when the instance has replied, ended or failed, or when `holdMs` has passed. */
  readonly settled: (holdMs: number, signal: AbortSignal) => Promise<InstanceOutcome>;
}

/** No instance waits for the message yet. It is stored, and will be delivered when one does. */
export interface BufferedOutcome extends Pick<InboundOutcome, 'isOwnRepeat'> {
  readonly instanceId: null;
  readonly messageId: string;
  readonly isDuplicate: boolean;
  /**
   * This is present if the sender is to be held. It resolves as `settled` does, or with null if the message is still buffered.
   * @throws EngineError SUTRA.BUFFER.NOT_TAKEN
   */
  readonly answered?: (
    holdMs: number,
    signal: AbortSignal,
  ) => Promise<{ readonly instanceId: string; readonly settled: InstanceOutcome } | null>;
}

/** A Camunda 8 publication. Its headers `correlation-key` and `idempotency-key` carry its key and its id. */
export type PublishedDelivery = Omit<InboundDelivery, 'module'>;

export type InstanceOutcome =
  | {
      readonly kind: 'replied';
      readonly contentType: string;
      readonly headers: Readonly<Record<string, string>>;
      readonly body: Uint8Array;
    }
  /** The status is absent if the instance has gone without a record of how it ended, as after an erasure. */
  | { readonly kind: 'ended'; readonly status?: 'completed' | 'terminated' }
  | { readonly kind: 'failed'; readonly code: string; readonly message: string }
  /** The handler that took the message was interrupted before it replied. */
  | { readonly kind: 'interrupted' }
  /** The instance was still running when the wait ended. With `isUnanswered`, the message's handler has finished without a reply. */
  | { readonly kind: 'running'; readonly isUnanswered?: true };

export interface InboundPort {
  /** @throws EngineError if the message is refused */
  deliver(delivery: InboundDelivery): Promise<InboundOutcome | BufferedOutcome>;
}

/** Why a message has to wait. */
export interface Obstacle {
  readonly obstacle: string;
  /** The message would start an instance. */
  readonly needsPlace: boolean;
}

export interface QueuedMessage {
  /** The message must be delivered after the earlier messages that have one of these keys. */
  readonly keys: readonly string[];
  /** @throws EngineError if the message is refused */
  deliver(sequence?: PlaceInSequence): Promise<InboundOutcome | BufferedOutcome | Obstacle>;
}

/**
 * Lets messages share a commit and keep their order. One with an index above 0 is taken only in the commit that takes all
 * those before it. Otherwise it is refused as busy, whatever the reason.
 */
export interface PlaceInSequence {
  readonly id: string;
  readonly index: number;
}

/** This port takes the messages of brokers and folders, which come in an order and have no sender to receive a refusal. */
export interface QueuePort {
  /** Tells whether the channel's processes derive keys from its messages, by which they must stay in order. */
  hasKeys(channel: ChannelName): boolean;
  /**
   * Decodes the message, and never rejects. A large message may resolve after later ones. `orderKey` is the broker's ordering
   * key.
   */
  open(delivery: InboundDelivery, isOrdered: boolean, orderKey?: string): Promise<QueuedMessage>;
  /** Stores the message for later delivery. Returns false if the channel has reached its limit of waiting messages. */
  store(delivery: InboundDelivery, keys: readonly string[], obstacle: Obstacle): Promise<boolean>;
  /** Stores a refused message as a dead letter. Returns false if that is not possible now. */
  keepRefused(delivery: InboundDelivery, error: unknown): Promise<boolean>;
  /** From now on, the messages that other replicas store are counted and delivered too. */
  watch(): void;
  /** Returns the last count of the channel's waiting messages, or null if it has none. */
  waitingOn(channel: ChannelName): { readonly count: number; readonly oldestAgeMs: number } | null;
  /**
   * Tells whether the channel can store another waiting message. Call it before subscribing. @throws if the database takes no
   * writes
   */
  hasRoom(channel: ChannelName): Promise<boolean>;
  /** Returns an error code if the database refused a write probe within the last second, or else null. */
  outage(): Promise<string | null>;
}

export interface AddressedInboundPort extends InboundPort {
  /** Delivers without counting against the tenant's rate, like all methods here, because one request may make many calls. */
  deliverOrBuffer(delivery: InboundDelivery): Promise<InboundOutcome | BufferedOutcome>;
  /** Refuses a message that no instance waits for, even if its channel has a buffer. */
  deliverNow(delivery: InboundDelivery): Promise<InboundOutcome>;
  /**
   * Delivers a message to one instance regardless of keys, where the oldest wait on the channel takes it. It starts nothing.
   * @param callId restricts the waits to those of one called process, or of the root if it is 0
   * @param whole the sender's whole request, by whose key a repeat is known
   * @throws EngineError as `deliver`; SUTRA.INBOUND.NOT_CORRELATED if the instance does not wait on the channel
   */
  deliverTo(
    instanceId: string,
    delivery: InboundDelivery,
    callId: number | undefined,
    whole: InboundDelivery,
  ): Promise<InboundOutcome>;
  /** Whether `deliverTo` would know a repeat of this request. */
  heedsKey(whole: InboundDelivery): boolean;
  readonly contents: {
    /** Finds the instance that has taken the `dedup-key` which the channel would give this request. */
    holderOfOwnKey(whole: InboundDelivery): Promise<string | null>;
    /** Finds the instance that has already taken this request under its sender's key. It delivers nothing. */
    receiverOf(whole: InboundDelivery, checkSender: () => void): Promise<string | null>;
  };
  /** Waits until the instance ends or fails, whatever it replies meanwhile. */
  awaitEnd(instanceId: string, holdMs: number, signal: AbortSignal): Promise<InstanceOutcome>;
  /**
   * Correlates a message by Camunda 8's rules with the tenant's Camunda 8 models, and keeps it for `keepMs`.
   * @param checked the modules whose channel has admitted the sender; a channel with `auth` of any other never gets it
   * @throws EngineError as `deliver`; SUTRA.INBOUND.NOT_CORRELATED when nobody receives it and `keepMs` is zero.
   */
  publish(
    delivery: PublishedDelivery,
    keepMs: number,
    checked: readonly string[],
  ): Promise<InboundOutcome | BufferedOutcome>;
}

/**
 * The inbound half of a transport. It acknowledges a message to its sender after `deliver` has resolved, or when the refusal
 * was kept as a dead letter. It pauses while `admit` throws, lets the sender repeat after any other retryable refusal, and
 * passes the sender's message id as the idempotency key.
 */
export interface Source {
  /** Messages go to `inbound` from now on. Called after the intake has started. */
  open(inbound: AdmittingInboundPort): void;
  /** Begins no more deliveries, and lets waiting clients go. Called before the intake stops; legal before `open`. */
  drain(): Promise<void>;
}

export interface AdmittingInboundPort extends InboundPort {
  /** Checks that the engine has room, before a body is read. @throws EngineError if a message would be refused now */
  admit(tenant: string): void;
}

/** A transport starts before the intake and the relay, and stops after them. */
export interface Transport extends Service {
  readonly name: string;
  /** The sink is null if the transport sends nothing. */
  readonly sink: Sink | null;
  /** The source is null if the transport receives nothing from outside. */
  readonly source: Source | null;
  /** Gives the transport all its channels of live deployments, whenever they change. It may be called before `start`. */
  bind(endpoints: readonly ChannelEndpoint[]): void;
  /** A replica with a transport that is down is not ready. `detail` says why, without secrets. */
  health(): { readonly isUp: boolean; readonly detail: string | null };
  /** This replica's connections to brokers and folders. One that is down does not make the replica unready. */
  connections?(): readonly ConnectionStatus[];
  /** Returns the package that must be installed before a channel can use this transport, or null. */
  missingClient?(): Promise<string | null>;
  /** Lists the connections of a newly deployed module that are down, so that the deployment can warn of them. */
  downAtFirst?(owner: Pick<ConnectionStatus, 'tenant' | 'module'>): Promise<readonly ConnectionStatus[]>;
}

export interface ConnectionStatus {
  readonly transport: string;
  readonly tenant: string;
  readonly module: string;
  readonly channel: string;
  readonly direction: 'inbound' | 'outbound';
  readonly bind: string;
  /** `paused`: connected, and holding messages that the engine cannot take now. `standby`: another replica is connected. */
  readonly state: 'connecting' | 'up' | 'paused' | 'standby' | 'down';
  /** This says why the connection is not up, or how the broker's settings differ from the channel's. It contains no secrets. */
  readonly detail: string | null;
  /** The time at which the connection was last made or lost. */
  readonly since: Date;
  /** The channel's stored messages that wait for room, across all replicas. It is absent if there are none. */
  readonly waiting?: { readonly count: number; readonly oldestAt: Date };
}

/** The life cycle of a transport that holds no connection of its own. */
export const connectionless: Pick<Transport, 'start' | 'stop' | 'health'> = {
  start: () => Promise.resolve(),
  stop: () => Promise.resolve(),
  health: () => ({ isUp: true, detail: null }),
};
