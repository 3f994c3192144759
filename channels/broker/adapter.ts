/**
 * What differs between RabbitMQ, NATS, MQTT and folders. An adapter opens one connection and translates messages. It never
 * reconnects, retries or decides what becomes of a message.
 */
import { isError } from '../../base/as-error.ts';
import type { BrokerAddress } from '../../base/broker-address.ts';

/** This timeout applies to connecting, and to each answer of the broker during the set-up. It is a guess. */
export const CONNECT_TIMEOUT_MS = 15_000;
/** A connection that is silent for about twice as long counts as lost. */
export const HEARTBEAT_SECONDS = 20;

/** One attempt to connect, with its secrets resolved. */
export interface Connection {
  readonly url: URL;
  readonly address: BrokerAddress;
  /** A null user means that the secret is a token. */
  readonly login: { readonly user: string | null; readonly secret: string } | null;
  /** PEM texts. */
  readonly tls: BrokerAddress['tls'];
  /** Aborts when the connection is lost, or is about to be closed. */
  readonly ended: AbortSignal;
  /** Aborts after the closing steps have run, or have taken too long: sockets are to be destroyed. */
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
  /** Where it goes, if the channel computes that from the data. */
  readonly target?: string;
  readonly contentType: string;
  /** Names in lower case. `correlation-id` and `reply-to` go where the protocol has a place for them. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

/** `dead-lettered`: the engine has kept it, and why. `rejected`: it is too large to be kept. */
export type Settlement =
  | { readonly kind: 'accepted' }
  | { readonly kind: 'dead-lettered' | 'rejected'; readonly reason: string };

export interface IncomingMessage {
  /** The sender's id for it. */
  readonly id: string | undefined;
  /** The broker's id for it, which is the same when it is delivered again. */
  readonly storedId?: string;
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
  /** Acknowledges or rejects it. A message that is never settled is delivered again. */
  settle(settlement: Settlement): void | Promise<void>;
  /** Sends an answer to the message's `reply-to`. */
  reply?(to: string, message: OutgoingMessage): Promise<void>;
}

/**
 * To be called in the broker's order, without waiting for the call before. Messages may be settled in another order.
 * Resolves when the message is settled or left to the broker. Never rejects.
 */
export type Receive = (message: IncomingMessage) => Promise<void>;

/** Resolves when the broker has stored the message. @throws UnsendableError; after any other error it is sent again. */
export type Publish = (message: OutgoingMessage) => Promise<void>;

/** Tells the broker to send no more messages, or to go on. The unsettled ones stay with this consumer. */
export type Flow = (isOpen: boolean) => Promise<unknown>;

export interface BrokerAdapter {
  readonly name: string;
  /** The optional packages that it imports. */
  readonly client: { readonly install: string; load(): Promise<unknown> } | null;
  /** A channel deploys even without the client, and its deployment warns if it is down. */
  readonly warnsWhenDown?: true;
  /** The broker gives all messages of a key to one consumer, so replicas can share a channel and keep their order. */
  readonly keepsOrder?: true;
  /** The id of the session in which it consumes, if the broker allows one client for each session. */
  sessionOf?(address: BrokerAddress): string;
  /**
   * Resolves when messages flow. At most `address.prefetch` of them are unsettled at a time.
   * @param isOrdered messages have keys and, unless `keepsOrder`, no other replica consumes. Those that the last one
   *   left unsettled must come before newer ones.
   * @returns a `Flow` if the broker takes back the messages that a consumer holds for too long
   */
  consume(connection: Connection, source: string, receive: Receive, isOrdered: boolean): Promise<Flow | void>;
  produce(connection: Connection, target: string): Promise<Publish>;
  /**
   * Removes what `consume` made for an address that is no longer declared, and reports what stays with `differs`. It removes
   * no message, and nothing that somebody else made. Every replica calls it.
   * @param kept the addresses of this transport that are still consumed, on any broker
   */
  remove?(connection: Connection, source: string, kept: readonly BrokerAddress[]): Promise<void>;
}

/** The broker will never take this message. */
export class UnsendableError extends Error {
  override readonly name = 'UnsendableError';
}

/** The `code` of a system's or a client library's error. */
export function codeOf(error: unknown): unknown {
  return isError(error) && 'code' in error ? error.code : undefined;
}
