/** The transports as data, so that packages are checked without loading one. Other code asks this table and compares no names. */

export interface TransportKind {
  readonly name: string;
  /** Whether the transport exchanges messages with other systems. */
  readonly isRemote: boolean;
  /** A sender can wait for the reply of the instance that its message starts. */
  readonly canReply: boolean;
  /** Whether a message sent on this transport becomes a task that workers fetch. */
  readonly hasWorkers: boolean;
  readonly defaultAck: 'on-persist' | 'on-complete';
  /** The form of a channel's bind: an HTTP path or URL, a broker's or folder's URL, or derived from the package (see bind.ts). */
  readonly bindForm: 'address' | 'broker' | 'derived';
  /** Only the transport of a broker or a folder has this. */
  readonly broker?: BrokerKind;
}

export interface BrokerKind {
  readonly schemes: readonly [plain: string, secure?: string];
  readonly example: string;
  /** The broker's term for a destination. Except for a folder, it is also the YAML key that names one. */
  readonly place: 'queue' | 'subject' | 'topic' | 'folder';
  /** This suffix turns the name of the request destination into that of the default reply destination. */
  readonly replySuffix: string;
  /** Whether every module that listens at a destination gets its own copy of each message. */
  readonly isFanOut: boolean;
  /** Set for Kafka, whose topics are partitioned logs on a cluster. */
  readonly isPartitioned?: true;
  readonly authKinds: readonly string[];
  /** A CloudEvent's attributes may travel as headers. */
  readonly hasBinaryEvents: boolean;
}

export const http: TransportKind = {
  name: 'http',
  isRemote: true,
  canReply: true,
  hasWorkers: false,
  defaultAck: 'on-complete',
  bindForm: 'address',
};
const internal = { isRemote: false, canReply: false, defaultAck: 'on-persist', bindForm: 'derived' } as const;
export const pull: TransportKind = { name: 'pull', hasWorkers: true, ...internal };
export const local: TransportKind = { name: 'local', hasWorkers: false, ...internal };

function brokerKind(name: string, broker: BrokerKind): TransportKind {
  const fixed = { isRemote: true, hasWorkers: false, defaultAck: 'on-persist', bindForm: 'broker' } as const;
  return { name, broker, canReply: broker.place !== 'folder', ...fixed };
}

export const transportKinds: readonly TransportKind[] = [
  http,
  pull,
  local,
  brokerKind('rabbitmq', {
    schemes: ['amqp', 'amqps'],
    example: 'amqp://host:5672/vhost',
    place: 'queue',
    replySuffix: '.replies',
    isFanOut: false,
    authKinds: ['basic'],
    hasBinaryEvents: true,
  }),
  brokerKind('nats', {
    schemes: ['nats', 'tls'],
    example: 'nats://host:4222',
    place: 'subject',
    replySuffix: '.replies',
    isFanOut: true,
    authKinds: ['basic', 'bearer'],
    hasBinaryEvents: true,
  }),
  brokerKind('mqtt', {
    schemes: ['mqtt', 'mqtts'],
    example: 'mqtt://host:1883',
    place: 'topic',
    replySuffix: '/replies',
    isFanOut: true,
    authKinds: ['basic'],
    hasBinaryEvents: true,
  }),
  brokerKind('kafka', {
    schemes: ['kafka', 'kafkas'],
    example: 'kafka://host:9092',
    place: 'topic',
    replySuffix: '.replies',
    isFanOut: true,
    isPartitioned: true,
    authKinds: ['basic'],
    hasBinaryEvents: true,
  }),
  brokerKind('file', {
    schemes: ['file'],
    example: 'file:///folder',
    place: 'folder',
    replySuffix: '',
    isFanOut: false,
    authKinds: [],
    hasBinaryEvents: false,
  }),
];

/** Undefined without a channel, or for an unknown transport. */
export function transportKindOf(
  channel: { readonly transport: string } | undefined,
): TransportKind | undefined {
  return transportKinds.find(({ name }) => name === channel?.transport);
}

/** Tells whether a channel belongs to a service. Every pull channel does, and an HTTP channel only if it names one. */
export function hasService(channel: { readonly transport: string; readonly service?: string }): boolean {
  return channel.service !== undefined || transportKindOf(channel)?.hasWorkers === true;
}
