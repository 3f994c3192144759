export const KAFKA_PORT = '9092';
export const KAFKA_TOPIC = /^(?!\.\.?$)[\w.-]{1,249}$/;
/** The partitions of a replica that has died wait this long for another replica. */
export const DEFAULT_SESSION_TIMEOUT_MS = 30_000;

/** The header in which a delivery names the routing key, subject or topic that its channel has computed. */
export const TARGET_HEADER = ':target';

/** This header holds the key of a Kafka record. On every broker, sends with different keys need not wait for each other. */
export const KEY_HEADER = 'record-key';

/** This matches the name that the engine gives to a module's queue or consumer. */
export const OWN_NAME = /^sutra-[\w-]+-[0-9a-f]{12}$/;

/** An address locates a channel's messages on a broker or in a folder. It holds references to secrets, and never a secret. */
export interface BrokerAddress {
  /** The engine consumes this queue, subject, topic or subfolder. It is null if the channel only sends. */
  readonly source: string | null;
  /** The engine sends to this queue, routing key, subject, topic or subfolder. It is null if the channel only receives. */
  readonly target: string | null;
  /** `target` is an expression, and each message names its own. */
  readonly isComputed?: true;
  /** RabbitMQ. An inbound channel binds its queue to it with `routingKey`; any other publishes to it. */
  readonly exchange: string | null;
  readonly routingKey: string | null;
  /** NATS. */
  readonly stream: string | null;
  /** NATS: where a new consumer begins, if not at the first message: with new ones, at a sequence number, or at a time. */
  readonly startFrom?: 'new' | number | { readonly time: string };
  /** The name under which the broker remembers what the module has consumed of `source`. */
  readonly consumer: string;
  readonly mayCreate: boolean;
  /** Release 0.2.0 may have served it, which did not mark what it made. */
  readonly mayBeUnmarked?: true;
  /** One replica at a time consumes. */
  readonly isSingleton: boolean;
  /** Messages with the same key are taken one after another. */
  readonly isOrdered: boolean;
  /** One replica holds at most this many unacknowledged messages. */
  readonly prefetch: number;
  /** MQTT: a message that matches no subscription is not delivered. */
  readonly needsSubscriber: boolean;
  /** Files: how long one must be unchanged before it is taken. */
  readonly settleMs: number;
  readonly hasHeaderFiles: boolean;
  /** Files: each row of a CSV file is a message. The channel's options for CSV, with the names of its columns. */
  readonly rows?: {
    readonly delimiter: string | null;
    readonly decimal: '.' | ',' | null;
    readonly hasHeader: boolean;
    readonly charset: string | null;
    readonly names: readonly string[];
  };
  readonly kafka?: {
    /** The bootstrap servers after the one in the bind, as `host:port`. */
    readonly servers: readonly string[];
    readonly mechanism: 'plain' | 'scram-sha-256' | 'scram-sha-512';
    readonly offsetReset: 'earliest' | 'latest';
    readonly sessionTimeoutMs: number;
  };
  /** With `typed`, a structured CloudEvent must have its content type. With `structured`, every message is a CloudEvent. */
  readonly events?: 'none' | 'typed' | 'structured';
  /** References to PEM texts. */
  readonly tls: Readonly<Partial<Record<'ca' | 'cert' | 'key', string>>>;
}
