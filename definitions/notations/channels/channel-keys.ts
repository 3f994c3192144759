/** The keys of a channel. A row has the key's kind, its sentence, and the transports and directions that take it. */
import { nearestHint } from '../../../base/nearest-name.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { checkExpression } from '../../feel/check/check-expression.ts';
import { anyType } from '../../feel/check/static-type.ts';
import { messageNames } from '../../model/expression-use.ts';
import type { ChannelDirection } from '../../model/package-model.ts';
import { MAX_HTTP_TIMEOUT_MS } from '../../model/service-policy.ts';
import { optional, required, type Field, type Filled, type PartialValues } from '../yaml/forms.ts';
import { checked, either, mapped, named, withSchema, type Kind } from '../yaml/kinds.ts';
import { choice, expression, flag, integer, matching, placeInExpression, text } from '../yaml/scalars.ts';
import type { YamlMapping } from '../yaml/value.ts';
import { auth, tls, writtenSecret } from './auth.ts';
import { charset, cloudEvents, codec, csv } from './format-keys.ts';
import { address, duration, HEADER_NAME, inRole, withVariables } from './kinds.ts';
import { handshake, query } from './query-keys.ts';
import { request, response } from './read-connector.ts';
import { serviceName, task } from './task-policy.ts';
import { transportKindOf, transportKinds, type TransportKind } from './transports.ts';

const MAX_CHANNEL_NAME_LENGTH = 255;
export const MAX_PREFETCH = 1_000;
/** One channel can reach this limit within the places that the relay shares among channels. */
const MAX_CONCURRENT_REQUESTS = 1_000;
const MAX_INSTANCES = 1_000_000_000;
const MAX_PAYLOAD_CAP_BYTES = 1_073_741_824;
/** Kafka's default for `group.max.session.timeout.ms`. */
const MAX_SESSION_TIMEOUT_MS = 1_800_000;

/** Returns the reason why a channel cannot have this name, or null. */
function nameProblem(name: string): string | null {
  if (name.trim() === '') return 'a channel name must not be blank';
  if (name.length > MAX_CHANNEL_NAME_LENGTH) {
    return `a channel name has ${name.length} characters; the limit is ${MAX_CHANNEL_NAME_LENGTH}`;
  }
  if (name !== name.trim()) return `the channel name ${quoteText(name)} begins or ends with white space`;
  return /[\p{Cc}\p{Surrogate}]/u.test(name)
    ? `the channel name ${quoteText(name)} holds a control character`
    : null;
}

const TRANSPORTS = transportKinds.map(({ name }) => name);
/** These transports are recognised, but the engine does not implement them. */
const NOT_BUILT_IN = ['amqp', 'jms', 'stomp', 'redis'];

const transport = mapped(withSchema(text, { enum: TRANSPORTS }), (name, value) => {
  if (NOT_BUILT_IN.includes(name)) {
    const message = `the transport ${name} is not supported, because it is not built in yet; use ${TRANSPORTS.join(', ')}`;
    return value.error('SUTRA.CHANNELS.TRANSPORT_NOT_BUILT_IN', message);
  }
  return (
    transportKindOf({ transport: name }) ??
    value.error(
      'SUTRA.CHANNELS.TRANSPORT_UNKNOWN',
      `there is no transport ${quoteText(name)}${nearestHint(name, TRANSPORTS)}`,
    )
  );
});

const dedupKey = mapped(expression, (read, value) => {
  const code = 'SUTRA.CHANNELS.DEDUP_KEY_INVALID';
  const { findings } = checkExpression(read.tree, { names: messageNames(anyType), unknownNames: 'error' });
  const stranger = findings.find((finding) => finding.code === 'SUTRA.FEEL.NAME_UNKNOWN');
  if (stranger !== undefined) {
    const name = quoteText(read.text.slice(stranger.from, stranger.to));
    const place = placeInExpression(value, read, stranger.from);
    return value.error(code, `dedup-key names ${name}; it sees only header, payload, event`, place);
  }
  if (read.names.length > 0) return read;
  return value.error(code, 'dedup-key is the same for every message, so only the first would ever be taken');
});

/** These headers are reserved, because they frame a request or carry its credentials. */
const RESERVED_HEADER = /^(?:content-.*|host|connection|transfer-encoding|authorization|cookie)$/i;

const keyHeader = mapped(text, (name, value) =>
  HEADER_NAME.test(name) && !RESERVED_HEADER.test(name)
    ? name.toLowerCase()
    : value.invalid(`${value.key} must be a header name such as X-Request-Id`),
);

const httpTimeout = checked(duration({ owner: '' }), (ms) =>
  ms <= MAX_HTTP_TIMEOUT_MS ? null : 'timeout must be at most PT10M; let a slower service respond later',
);

const INSTANT = /^(\d{4}-\d\d-\d\d)T(?:[01]\d|2[0-3]):\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d)$/;

const startFrom = either(
  ({ scalar }) => typeof scalar === 'number',
  integer(1, Number.MAX_SAFE_INTEGER),
  mapped(text, (time, value) => {
    if (time === 'first' || time === 'new') return time;
    const day = INSTANT.exec(time)?.[1];
    // `Date` takes 30 February for a day in March.
    if (day !== undefined && !Number.isNaN(Date.parse(time)) && new Date(day).toJSON().startsWith(day))
      return { time };
    return value.invalid(
      'start-from must be first, new, a sequence number, or a time such as 2026-01-31T08:00:00Z',
    );
  }),
);

const notSensitive = checked(withSchema(flag, { const: false }), (isSensitive) =>
  isSensitive
    ? 'sensitive can only be false on a channel; to hide a value, declare its name sensitive under variables'
    : null,
);

const channelName = checked(text, nameProblem, 'SUTRA.CHANNELS.NAME_INVALID');
const direction = choice(['inbound', 'outbound', 'both']);
const ackMode = choice(['on-persist', 'on-complete']);
const eventMode = choice(['auto', 'binary', 'structured', 'wrap', 'none']);
const payloadCap = integer(1, MAX_PAYLOAD_CAP_BYTES);
const instanceLimit = integer(1, MAX_INSTANCES);
const buffer = duration({ owner: '', ceiling: 'maxBufferMs' });
const settle = duration({ owner: '', mayBeZero: true });
const prefetch = integer(1, MAX_PREFETCH);
const port = withVariables(
  withSchema(integer(1, 65_535), { type: ['integer', 'string'], pattern: '\\$\\{' }),
);
const group = withVariables(matching(/^[^\p{Cc}]{1,255}$/u, 'group.id must have 1 to 255 characters'));
const offsetReset = choice(['earliest', 'latest']);
const sessionTimeout = integer(1_000, MAX_SESSION_TIMEOUT_MS);
const mechanism = choice(['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512']);

/** Says which channels take a key. Any other channel is refused. */
interface KeyScope {
  readonly transports: readonly string[];
  /** A key for `consuming` is like one for `receiving`, but an HTTP channel ignores it, as in the original format. */
  readonly role?: 'sending' | 'receiving' | 'consuming';
}

function only<Value, Context>(scope: KeyScope, kind: Kind<Value, Context>, about: string) {
  const { transports } = scope;
  const prefix = transports === TRANSPORTS ? '' : `For ${transports.join(', ')}: `;
  return { ...optional(kind, prefix + about), ...scope };
}

const BROKERS = ['rabbitmq', 'nats', 'mqtt', 'kafka'];
const CONSUMING = { role: 'consuming' } as const;

const anyReceiver = { transports: TRANSPORTS, role: 'receiving' } as const;
const receiver = { transports: ['http', 'local', ...BROKERS, 'file'], role: 'receiving' } as const;
const remote = { transports: ['http', ...BROKERS, 'file'] };
const networked = { transports: ['http', ...BROKERS] };
const httpClient = { transports: ['http'], role: 'sending' } as const;
const httpServer = { transports: ['http'], role: 'receiving' } as const;
const broker = { transports: [...BROKERS, 'file'] };
const rabbitMq = { transports: ['rabbitmq'] };
const nats = { transports: ['nats'] };
const mqtt = { transports: ['mqtt'] };
const kafka = { transports: ['kafka'] };
const kafkaGroup = { ...kafka, ...CONSUMING };
const folder = { transports: ['file'] };

export const channelFields = {
  name: required(channelName, '1 to 255 characters, without spaces if a `q:` attribute names it.'),
  transport: required(transport, "`pull` is for workers, and `local` connects a module's processes."),
  direction: optional(direction, 'Whether the channel receives, sends, or does both.'),
  bind: optional(address, 'The path to receive on, or the URL of a service, a broker or a folder.'),
  codec: optional(codec, 'The format of messages. `urn:<folder>` validates against `schemas/<folder>/`.'),
  schema: optional(text, 'A folder under `schemas/` that validates the payload, with any codec.'),
  csv: optional(csv, 'The options of the codec `csv`.'),
  charset: optional(charset, 'The charset of the text that the channel reads and writes.'),
  'cloudevents-mode': optional(eventMode, 'Which messages are CloudEvents. Default: `auto`.'),
  'ack-mode': optional(ackMode, 'When the sender is answered. Only `http` defaults to `on-complete`.'),
  'dedup-key': optional(
    inRole('dedupKey', dedupKey),
    'The idempotency key, from `payload`, `header` and `event`.',
  ),
  'idempotency-key-header': optional(keyHeader, 'Another header for that key, in both directions.'),
  broadcast: only(anyReceiver, flag, 'Whether one message may start several processes.'),
  'payload-cap-bytes': optional(payloadCap, 'A lower limit than `sutra.codec.max-payload-bytes`.'),
  sensitive: only(
    { transports: TRANSPORTS, role: 'sending' },
    notSensitive,
    'With `false`, errors, progress and published values are shown even if the request held a secret.',
  ),
  task: only({ transports: ['pull'] }, task, 'the task options.'),
  buffer: only(receiver, buffer, 'how long to keep a message that comes before any instance holds its key.'),
  'max-concurrent-instances': only(receiver, instanceLimit, 'a limit on the instances that it starts.'),
  'dead-letters': only(
    { ...remote, role: 'receiving' },
    flag,
    'whether messages are kept that are refused when they arrive.',
  ),
  cloudevents: only({ ...remote, role: 'sending' }, cloudEvents, 'sends each message as a CloudEvent.'),
  'max-concurrent-requests': only(
    { ...remote, role: 'sending' },
    integer(1, MAX_CONCURRENT_REQUESTS),
    'how many messages a replica sends at once. Default: 16.',
  ),
  effect: only(
    { transports: receiver.transports, role: 'sending' },
    choice(['once', 'idempotent', 'harmless']),
    'with `idempotent` or `once`, a flow never takes an unknown outcome for a failure. With `once`, which only `http` can keep, only a person repeats a request that may have had its effect. With `harmless`, the outcome does not matter.',
  ),
  auth: only(networked, named('auth', auth), 'the credentials that the engine demands or presents.'),
  tls: only(networked, tls, "the certificates of the engine's connections."),

  handshake: only(httpServer, handshake, 'how to answer the request with which a sender checks the URL.'),
  query: only(httpServer, query, 'the query parameters that expressions read under `event.query`.'),

  request: only(httpClient, request, "how a step's input becomes a request."),
  response: only(httpClient, response, "how the response becomes the step's result."),
  timeout: only(httpClient, httpTimeout, 'how long the engine waits for a response.'),
  service: only(
    httpClient,
    serviceName('service'),
    'the service whose options and limits the channel shares.',
  ),
  'key-lifetime': only(
    httpClient,
    duration({ owner: '' }),
    'how long the service remembers an idempotency key. Default: `PT24H` for a call.',
  ),

  'reply-to': only(broker, address, 'where the answers arrive, with `direction: both`.'),
  create: only(broker, flag, 'whether missing queues, streams and folders are created. Default: true.'),
  prefetch: only({ ...broker, ...CONSUMING }, prefetch, "a replica's unacknowledged messages. Default: 64."),
  'prefetch-count': only({ ...remote, ...CONSUMING }, prefetch, 'another name for `prefetch`.'),
  ordered: only({ ...broker, ...CONSUMING }, flag, 'whether order is kept. Default: true.'),
  singleton: only({ ...remote, ...CONSUMING }, flag, 'whether one replica receives at a time.'),
  consumer: only({ ...remote, ...CONSUMING }, address, '`exclusive` for `singleton`. On NATS it is a name.'),

  queue: only(rabbitMq, address, 'the queue.'),
  exchange: only(rabbitMq, address, 'the exchange to send to, or to bind the queue to.'),
  'routing-key': only(rabbitMq, address, 'the routing key, with `exchange`.'),
  host: only(rabbitMq, address, 'the host, in place of `bind`.'),
  port: only(rabbitMq, port, 'the port of `host`. Default: 5672, or 5671 with `tls`.'),
  username: only(rabbitMq, address, 'the user, in place of `auth`.'),
  password: only(rabbitMq, writtenSecret, 'its password, as a reference or as `${NAME}`.'),

  subject: only(nats, address, 'the subject.'),
  stream: only(nats, address, 'the stream that keeps its messages.'),
  'start-from': only({ ...nats, ...CONSUMING }, startFrom, 'where a new consumer begins.'),

  topic: only({ transports: ['mqtt', 'kafka'] }, address, 'the topic.'),
  'require-subscriber': only(mqtt, flag, 'whether a send needs a subscriber. Default: true.'),

  'bootstrap.servers': only(kafka, address, 'several servers with commas between them, in place of `bind`.'),
  'group.id': only(kafkaGroup, group, 'the consumer group. Default: one for the module and topic.'),
  'auto.offset.reset': only(
    kafkaGroup,
    offsetReset,
    'where a group without an offset starts. Default: `earliest`.',
  ),
  'session.timeout.ms': only(
    kafkaGroup,
    sessionTimeout,
    'how long a dead replica keeps its partitions. Default: 30000.',
  ),
  'sasl.mechanism': only(kafka, mechanism, 'how `auth` signs in. Default: `PLAIN`.'),

  settle: only({ ...folder, ...CONSUMING }, settle, 'how long a file must be unchanged. Default: `PT2S`.'),
  'header-files': only(folder, flag, "whether a message's headers are in a file of their own."),
};

export type ChannelKey = keyof typeof channelFields;
export type ChannelEntry = Filled<typeof channelFields, PartialValues<typeof channelFields>>;

const HTTP_RETRY_PLACE = 'beside the call, or under the entry of services that the channel names';

/** The general advice for these keys would lead to `task`, which an HTTP channel cannot have. */
export const HTTP_HINTS = { retry: `it belongs ${HTTP_RETRY_PLACE}` };

function hintOf(entry: YamlMapping, key: string, kind: TransportKind): string {
  const effect = (key === 'task' ? entry.get(key)?.mapping() : entry)?.get('effect')?.written?.text;
  if (key === 'effect' && effect !== undefined)
    return `, so write it under task, as in task: { effect: ${effect} }`;
  if (key === 'task' && effect !== undefined) return `, so write effect: ${effect} beside transport`;
  if (['service', 'effect'].includes(key) && kind.hasWorkers) return ', so write it under task';
  return key === 'task' && kind.bindForm === 'address'
    ? `, so write service beside bind, and retry ${HTTP_RETRY_PLACE}`
    : '';
}

/** Reports the keys that are not for this transport or this direction. */
export function refuseMisplacedKeys(entry: YamlMapping, kind: TransportKind, bound: ChannelDirection): void {
  const fields = Object.entries<Field<unknown> & Partial<KeyScope>>(channelFields);
  for (const [key, { transports = TRANSPORTS, role }] of fields) {
    if (!transports.includes(kind.name)) {
      const owners = transports.join(', ');
      const whom =
        key === 'dead-letters' ? `channels that take messages in over ${owners}` : `${owners} channels`;
      entry.refuse(key, `is for ${whom}; this one is ${kind.name}${hintOf(entry, key, kind)}`);
    } else if (role === 'sending' && bound === 'inbound') {
      entry.refuse(
        key,
        `is for channels that send${key === 'effect' || key === 'sensitive' ? '' : ' to a URL'}; this one is inbound`,
      );
    } else if (role === 'receiving' && bound === 'outbound') {
      entry.refuse(key, 'is for channels that take messages in; this one is outbound');
    } else if (role === 'consuming' && bound === 'outbound' && kind.broker !== undefined) {
      entry.refuse(key, 'is for channels that take messages in');
    }
  }
}
