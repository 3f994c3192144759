export const KAFKA_PORT = '9092';
export const KAFKA_TOPIC = /^(?!\.\.?$)[\w.-]{1,249}$/;
/** The partitions of a replica that has died wait this long for another replica. */
export const DEFAULT_SESSION_TIMEOUT_MS = 30_000;

/** The header in which a delivery names the routing key, subject or topic that its channel has computed. */
export const TARGET_HEADER = ':target';
/** This pseudo-header lists the attributes of a CloudEvent that are numbers or booleans, because headers hold only text. */
export const TYPED_ATTRIBUTES_HEADER = ':ce-typed';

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
  /** True if `target` is an expression, so that each message has its own destination. */
  readonly isComputed?: true;
  /** The RabbitMQ exchange. An inbound channel binds its queue to it with `routingKey`, and other channels publish to it. */
  readonly exchange: string | null;
  readonly routingKey: string | null;
  /** The name of the NATS JetStream stream. */
  readonly stream: string | null;
  /** A new NATS consumer starts with new messages, at a sequence number, or at a time. Default: at the first message. */
  readonly startFrom?: 'new' | number | { readonly time: string };
  /** The name under which the broker remembers the module's position in `source`. */
  readonly consumer: string;
  readonly mayCreate: boolean;
  /** One replica at a time consumes. */
  readonly isSingleton: boolean;
  /** Messages with the same key are taken one after another. */
  readonly isOrdered: boolean;
  /** One replica holds at most this many unacknowledged messages. */
  readonly prefetch: number;
  /** If true, an MQTT message that matches no subscription does not count as delivered. */
  readonly needsSubscriber: boolean;
  /** A file must be unchanged for this long before the channel reads it. */
  readonly settleMs: number;
  readonly hasHeaderFiles: boolean;
  /** The CSV options and column names of a file channel that turns each row into a message. */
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
  /** Secret references to the certificates and the key, in PEM format. */
  readonly tls: Readonly<Partial<Record<'ca' | 'cert' | 'key', string>>>;
}
