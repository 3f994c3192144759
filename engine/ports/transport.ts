/**
 * The one interface that a channel's transport implements. `engine` knows no transport by name:
 * the composition root hands it a list of these.
 *
 * T1 A *transactional* sink takes rows inside the commit of the turn that sends them, or moves outbox rows
 *    inside the relay's own transaction: a delivery is never in both places nor in neither.
 * T2 A *network* sink is dialled outside any transaction, under a visibility timeout on the row; it may
 *    see the same delivery again, with the same idempotency key.
 */
import type { BrokerAddress } from '../../base/broker-address.ts';
import type { ChannelAuth } from '../../base/http/channel-auth.ts';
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
  readonly body: Uint8Array;
  /** The body's large values are listed in their order. A body that has any is JSON that the engine wrote. */
  readonly bodyValues?: readonly BodyValue[] | undefined;
}

/** A large value of an instance, and where its JSON is in the body of a task. */
export interface BodyValue {
  /** The SHA-256 of that JSON, as base64url. */
  readonly id: string;
  /** The keys that lead to it. Empty: it is the body. */
  readonly path: readonly string[];
  /** The offset and the length are in bytes. */
  readonly offset: number;
  readonly length: number;
  /** The stored value within whose JSON it stands, and where. Undefined: it is stored itself. */
  readonly partOf?: { readonly id: string; readonly offset: number } | undefined;
}

/** One row of the outbox on its way out. */
export interface Delivery extends Omit<Sent, 'version' | 'processId'>, SentContent {
  /** Attempts are counted from 1. */
  readonly attempt: number;
  readonly expectsAnswer: boolean;
}

export interface PeerAnswer {
  /** This is an HTTP status. It is always 200, except in a connector's response. */
  readonly status: number;
  readonly contentType: string | null;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

export type DeliveryResult =
  /** Delivered: the row goes. */
  | { readonly kind: 'delivered' }
  /** Delivered, and the answer came with it: it re-enters under the delivery's own key. */
  | ({ readonly kind: 'answered' } & PeerAnswer)
  /** The delivery failed and is retried after a backoff. `retryAfterMs` is the delay that the remote service asked for. */
  | ({ readonly kind: 'retry'; readonly retryAfterMs: number | null } & FailedDelivery)
  /** The remote service will never take the delivery, so it is poisoned at once. */
  | ({ readonly kind: 'refused' } & FailedDelivery);

interface FailedDelivery {
  readonly error: string;
  /** The request has left and no usable response came, so the service may have done the work. */
  readonly mayHaveArrived?: true;
}

export interface NetworkSink {
  readonly kind: 'network';
  /** The receiver keeps the order of its messages, so a send waits for the earlier ones with its key. */
  readonly keepsOrder?: boolean | undefined;
  /** Sends the delivery until `signal` aborts. A failure of the remote service is returned, never thrown. */
  deliver(delivery: Delivery, signal: AbortSignal): Promise<DeliveryResult>;
  /** How long the delivery's channel lets one attempt take. Undefined: it does not say. */
  timeoutMsOf?(delivery: Delivery): number | undefined;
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

/** Rows on their way into a commit. */
export interface Parking {
  readonly written: Promise<void>;
  /** Called once, when the commit is durable or will never be. */
  settled(isCommitted: boolean): void;
}

export interface TransactionalSink {
  readonly kind: 'transactional';
  /**
   * Writes what turns send where it is kept, in the turns' own commit: such a row is never in the outbox. Rows of
   * `failedInstances` are held until the repair, by the same commit.
   */
  park(runner: StatementRunner, rows: readonly OutgoingRow[], failedInstances: ReadonlySet<string>): Parking;
  /**
   * Moves at most `limit` due outbox rows of this transport, in one statement of `runner`.
   * Answers how many were moved, per channel, for the wake after the commit.
   */
  move(runner: StatementRunner, limit: number): Promise<ReadonlyMap<string, number>>;
  /** Called after the commit with what `move` answered. */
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
  /** On the number of locks, of the service or of each key. */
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
  readonly answersAtWait?: true | undefined;
  readonly codec?: string | null | undefined;
  readonly keyHeader?: string | undefined;
  readonly timeoutMs?: number | undefined;
  /** These are the TLS settings of an HTTP channel. A broker's are in `broker`. */
  readonly tls?: BrokerAddress['tls'] | undefined;
  /** Why the channel must not be used: its addresses are not known on this replica. */
  readonly unresolved?: string | undefined;
  readonly gate?: ServiceGate;
  /** The channel's tasks have a fairness key. */
  readonly isFair?: true;
  /** Each of those keys has these limits, and the channel has a `gate`. Channels with one `scope` share their keys. */
  readonly keyLimit?: {
    readonly scope: string;
    readonly maxConcurrent: number | null;
    readonly perMinute: number | null;
  };
  /** A channel with a `task:` block has these terms, which decide which workers may serve it. */
  readonly task?: {
    /** The digest of the only release that may. Null: any worker may. */
    readonly release: string | null;
    readonly effect: string | null;
    /** How long a task waits for the worker that had its instance's last one. */
    readonly stickyMs?: number;
    /** The operator's handle for each slot. */
    readonly credentials: ReadonlyMap<string, string>;
  };
  readonly broker?: BrokerAddress;
  /** The channel's deliveries leave as CloudEvents, and carry the attributes as `ce-*` headers. */
  readonly cloudEvent?: { readonly mode: 'binary' | 'structured' };
  /** This is set for an HTTP connector, whose deliveries name their method and URL in the headers `:method` and `:url`. */
  readonly connector?: {
    readonly isAnyHost: boolean;
    ruleOf(status: number): 'accept' | 'error' | 'wait' | 'retry' | 'fail';
  };
}

export interface ChannelName {
  readonly tenant: string;
  readonly module: string;
  readonly channel: string;
}

/** A message as it came in, before decoding. */
export interface InboundDelivery extends ChannelName {
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly contentType: string | null;
  readonly body: Uint8Array;
}

/** This describes a message that an instance has taken. A refusal is an `EngineError` thrown by `deliver`. */
export interface InboundOutcome {
  readonly instanceId: string;
  /** The called instance in it that has received the message. */
  readonly callId?: number | undefined;
  readonly isDuplicate: boolean;
  /** The start event's own `ack`, else the channel's. */
  readonly ackMode: 'on-persist' | 'on-complete';
  /** Call at once after `deliver`. Resolves when the instance has replied, ended or failed, or when `holdMs` has passed. */
  readonly settled: (holdMs: number, signal: AbortSignal) => Promise<InstanceOutcome>;
}

/** No instance waits for the message yet. It is stored, and will be delivered when one does. */
export interface BufferedOutcome {
  readonly instanceId: null;
  readonly messageId: string;
  readonly isDuplicate: boolean;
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
  /** Still under way when the hold ended. */
  | { readonly kind: 'running' };

export interface InboundPort {
  /** @throws EngineError with the code of the refusal; nothing was kept then. */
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
  /** @throws EngineError with the code of the refusal; nothing was kept then. */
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
  /** Whether the channel's models give its messages keys. */
  hasKeys(channel: ChannelName): boolean;
  /** Decodes the message, and never rejects. A large one takes longer than those after it. @param orderKey a key that the broker gives it */
  open(delivery: InboundDelivery, isOrdered: boolean, orderKey?: string): Promise<QueuedMessage>;
  /** Stores the message, and delivers it when it can. False: the channel has as many such messages as it may. */
  store(delivery: InboundDelivery, keys: readonly string[], obstacle: Obstacle): Promise<boolean>;
  /** Stores a refused message as a dead letter. False: that is not possible now. */
  keepRefused(delivery: InboundDelivery, error: unknown): Promise<boolean>;
  /** From now on, the messages that other replicas store are counted and delivered too. */
  watch(): void;
  /** The stored messages, as last counted. Null: there is none. */
  waitingOn(channel: ChannelName): { readonly count: number; readonly oldestAgeMs: number } | null;
  /** Whether one more could be stored. To be asked before each subscription. @throws when the database takes no writes */
  hasRoom(channel: ChannelName): Promise<boolean>;
  /** The code of the error, if the database has taken no writes within the last second. */
  outage(): Promise<string | null>;
}

export interface AddressedInboundPort extends InboundPort {
  /** Delivers without counting against the tenant's rate, like all methods here, because one request may make many calls. */
  deliverOrBuffer(delivery: InboundDelivery): Promise<InboundOutcome | BufferedOutcome>;
  /** Refuses a message that no instance waits for, even if its channel has a buffer. */
  deliverNow(delivery: InboundDelivery): Promise<InboundOutcome>;
  /**
   * A message for one instance of the module, whatever keys it has: the oldest wait for a message on the channel takes
   * it. It starts nothing and has no dedup key.
   * @param callId only the waits of this called instance count; 0: only those of the root
   * @throws EngineError as `deliver`; SUTRA.INBOUND.NOT_CORRELATED when the instance does not wait there.
   */
  deliverTo(instanceId: string, delivery: InboundDelivery, callId?: number): Promise<InboundOutcome>;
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
  /** Asked before a body is read. @throws EngineError when a message would not be taken now */
  admit(tenant: string): void;
}

/** Started before the intake and the relay, and stopped after them. */
export interface Transport extends Service {
  readonly name: string;
  /** The sink is null if the transport sends nothing. */
  readonly sink: Sink | null;
  /** The source is null if the transport receives nothing from outside. */
  readonly source: Source | null;
  /** The wanted state: all its endpoints of live deployments, whenever that set changes. May come before `start`. */
  bind(endpoints: readonly ChannelEndpoint[]): void;
  /** A replica with a transport that is down is not ready. `detail` says why, without secrets. */
  health(): { readonly isUp: boolean; readonly detail: string | null };
  /** This replica's connections to brokers and folders. One that is down does not make the replica unready. */
  connections?(): readonly ConnectionStatus[];
  /** Returns the package that must be installed before a channel can use this transport, or null. */
  missingClient?(): Promise<string | null>;
  /** The connections of a module that was just deployed which the deployment should warn of. */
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
  /** Why it is not up, or else how the broker differs from the channel. Without secrets. */
  readonly detail: string | null;
  /** When it last connected or lost its connection. */
  readonly since: Date;
  /** The channel's stored messages that wait for room, of all replicas. Absent: there is none. */
  readonly waiting?: { readonly count: number; readonly oldestAt: Date };
}

/** The life cycle of a transport that holds no connection of its own. */
export const connectionless: Pick<Transport, 'start' | 'stop' | 'health'> = {
  start: () => Promise.resolve(),
  stop: () => Promise.resolve(),
  health: () => ({ isUp: true, detail: null }),
};
