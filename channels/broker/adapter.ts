/**
 * An adapter holds the code that differs between Kafka, RabbitMQ, NATS, MQTT and folders. It opens one connection and translates
 * messages. It never reconnects, retries or decides whether a message is accepted.
 */
import { isError } from '../../base/as-error.ts';
import type { BrokerAddress } from '../../base/broker-address.ts';

/** This timeout applies to connecting, and to each answer of the broker during the set-up. It is a guess. */
export const CONNECT_TIMEOUT_MS = 15_000;
/** A connection counts as lost if it is silent for about two heartbeat intervals. */
export const HEARTBEAT_SECONDS = 20;

/** Describes one attempt to connect to a broker, with the channel's secrets resolved. */
export interface Connection {
  readonly url: URL;
  readonly address: BrokerAddress;
  /** A null user means that the secret is a token. */
  readonly login: { readonly user: string | null; readonly secret: string } | null;
  /** The certificates and the key are strings in PEM format. */
  readonly tls: BrokerAddress['tls'];
  /** Aborts when the connection is lost, or is about to be closed. */
  readonly ended: AbortSignal;
  /** Aborts after the closing steps have run or have taken too long. The adapter must then destroy its sockets. */
  readonly closed: AbortSignal;
  /** Returns why the operator does not allow another address of this broker, or null if it is allowed. */
  readonly refusalOf: (url: URL) => string | null;
  readonly lost: (cause: unknown) => void;
  /** Reports that the broker is not as the channel declares it. The connection stays open. */
  readonly differs: (how: string) => void;
  /** Shows a note in the state of the open connection, in place of the last one on that subject. Null removes the note. */
  readonly note: (subject: string, text: string | null) => void;
  /** Adds a closing step. The last one added runs first. */
  readonly onClose: (step: () => Promise<unknown>) => void;
}

export interface OutgoingMessage {
  readonly id: string;
  /** The message goes to this routing key, subject or topic if the channel computes its target from the data. */
  readonly target?: string;
  readonly contentType: string;
  /** Header names are in lower case. `correlation-id` and `reply-to` use the protocol's own fields where it has them. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

/** A `dead-lettered` message is stored with the reason for its refusal. A `rejected` message is not: it is too large, or the row of a repeated file. */
export type Settlement =
  | { readonly kind: 'accepted' }
  | { readonly kind: 'dead-lettered' | 'rejected'; readonly reason: string };

export interface IncomingMessage {
  /** The sender gave the message this id. */
  readonly id: string | undefined;
  /** The broker gave the message this id, which stays the same when the message is delivered again. */
  readonly storedId?: string;
  /** Only a broker that has no `storedId` says whether it may have delivered the message before. */
  readonly isRedelivered?: boolean;
  /** The message is a file, or one of its rows. The claim's id tells it from another file with the same name and content. */
  readonly claim?: { readonly id: string; readonly isRow: boolean };
  /** Messages with the same key are taken one after another, as those with the same alias value are. */
  readonly orderKey?: string;
  /** Messages of one partition are taken in their order, whatever their keys. */
  readonly partition?: number;
  readonly contentType: string | undefined;
  /** AMQP's `content_encoding`, which names a compression, a charset or both. */
  readonly contentEncoding?: string | undefined;
  /** A later entry replaces an earlier one. Undefined values are left out. */
  readonly headers: readonly (readonly [name: string, value: unknown])[];
  readonly body: Uint8Array;
  /** Acknowledges or rejects the message. A message that is never settled is delivered again. */
  settle(settlement: Settlement): void | Promise<void>;
  /** Sends an answer to the message's `reply-to`. */
  reply?(to: string, message: OutgoingMessage): Promise<void>;
}

/**
 * An adapter calls this function for each message in the broker's order, without awaiting the previous call. Messages may be
 * settled in another order. The promise resolves when the message is settled or left to the broker, and never rejects.
 */
export type Receive = (message: IncomingMessage) => Promise<void>;

/** Resolves when the broker has stored the message. @throws UnsendableError; after any other error it is sent again. */
export type Publish = (message: OutgoingMessage) => Promise<void>;

/** Tells the broker to send no more messages, or to go on. The unsettled ones stay with this consumer. */
export type Flow = (isOpen: boolean) => Promise<unknown>;

export interface BrokerAdapter {
  readonly name: string;
  /** Loads the optional client library that the adapter needs, and says how to install it. */
  readonly client: { readonly install: string; load(): Promise<unknown> } | null;
  /** A channel deploys even without the client, and its deployment warns if it is down. */
  readonly warnsWhenDown?: true;
  /** The broker gives all messages of a key to one consumer, so replicas can share a channel and keep their order. */
  readonly keepsOrder?: true;
  /** Returns the id of the consumer's session. Only brokers that allow one client for each session need this method. */
  sessionOf?(address: BrokerAddress): string;
  /**
   * Subscribes, and resolves when messages can arrive. At most `address.prefetch` messages are unsettled at a time.
   * @param isOrdered messages have keys and, unless `keepsOrder`, no other replica consumes. Messages that the previous consumer
   * left unsettled must come before newer ones.
   * @returns a `Flow` if the broker takes back the messages that a consumer holds for too long
   */
  consume(connection: Connection, source: string, receive: Receive, isOrdered: boolean): Promise<Flow | void>;
  produce(connection: Connection, target: string): Promise<Publish>;
  /**
   * Removes the broker objects that `consume` created for an address that is no longer declared, and reports any that stay with
   * `differs`. It removes no message, and no object that the engine did not create. Every replica calls it.
   * @param kept the addresses of this transport that are still consumed, on any broker
   */
  remove?(connection: Connection, source: string, kept: readonly BrokerAddress[]): Promise<void>;
}

/** The broker will never take this message. */
export class UnsendableError extends Error {
  override readonly name = 'UnsendableError';
}

/** Returns the `code` of an error from the operating system or a client library. */
export function codeOf(error: unknown): unknown {
  return isError(error) && 'code' in error ? error.code : undefined;
}
