/** Reads the keys of a channel on a broker or a folder. See docs/reference/transports.md. */
import { KAFKA_TOPIC, type BrokerAddress } from '../../../base/broker-address.ts';
import { sha256 } from '../../../base/sha256.ts';
import { hasBehaviour, keptMeaning, type Edition } from '../../edition.ts';
import { compileExpression } from '../../feel.ts';
import type { ChannelDefinition, ComputedTarget, PackageIdentity } from '../../model/package-model.ts';
import type { YamlEntry } from '../yaml/reader.ts';
import { readReference, readWrittenSecret } from './auth.ts';
import { readDuration } from './read-duration.ts';
import type { BrokerKind, TransportKind } from './transports.ts';

const INVALID = 'SUTRA.CHANNELS.VALUE_INVALID';
export const TLS_KEYS = ['ca', 'cert', 'key'] as const;
const NOT_APPLICABLE = 'SUTRA.CHANNELS.KEY_NOT_APPLICABLE';

/** The default number of unacknowledged messages: enough to fill a commit, and few to redeliver after a crash. */
const DEFAULT_PREFETCH = 64;
export const MAX_PREFETCH = 1_000;
/** AMQP allows names of 255 bytes. This limit leaves room for the suffix of the default reply address. */
export const MAX_ADDRESS_BYTES = 240;
const DEFAULT_SETTLE_MS = 2_000;
const NEWER_KEYS = [
  'ordered',
  'singleton',
  'prefetch-count',
  'start-from',
  'host',
  'port',
  'username',
  'password',
];
const INSTANT = /^(\d{4}-\d\d-\d\d)T(?:[01]\d|2[0-3]):\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d)$/;

type Form = readonly [pattern: RegExp, description: string];

const AMQP_NAME: Form = [/^.+$/, 'a name'];
/** A fanout exchange ignores the key, so it may be empty. */
const ROUTING_KEY: Form = [/^/, 'a text without control characters'];
const NATS_NAME: Form = [/^[\w-]+$/, 'letters, digits, _ and -'];
const KAFKA_NAME: Form = [KAFKA_TOPIC, 'letters, digits, _, - and .'];

/** The valid names of queues, subjects and topics: `exact` if the engine sends to one, and `filter` if it only consumes. */
const FORMS: Readonly<Record<BrokerKind['place'], { readonly exact: Form; readonly filter: Form }>> = {
  queue: { exact: AMQP_NAME, filter: AMQP_NAME },
  subject: {
    exact: [/^(?!\$)[^\s.*>]+(?:\.[^\s.*>]+)*$/, 'words between dots, without wildcards or a leading $'],
    filter: [
      /^(?!\$)(?:(?:[^\s.*>]+|\*)\.)*(?:[^\s.*>]+|[*>])$/,
      'words between dots, without a leading $; * stands for a word, and a final > for the rest',
    ],
  },
  topic: {
    exact: [/^(?!\$share\/)[^+#]+$/, 'a topic without wildcards or $share'],
    filter: [
      /^(?!\$share\/|$)(?:(?:[^/+#]*|\+)\/)*(?:[^/+#]*|[+#])$/,
      'a topic without $share; + stands for a level, and a final # for the rest',
    ],
  },
  folder: {
    exact: [/^(?!(?:done|failed|headers)$)\w[\w.-]*$/, 'the name of a subfolder'],
    filter: AMQP_NAME,
  },
};

function formsOf({ place, isPartitioned }: BrokerKind): (typeof FORMS)[BrokerKind['place']] {
  return isPartitioned ? { exact: KAFKA_NAME, filter: KAFKA_NAME } : FORMS[place];
}

/** Returns the bind that RabbitMQ's `host` and `port` stand for, or undefined if the channel has no host. */
export function hostBind(entry: YamlEntry): string | undefined {
  if (entry.has('port') && !entry.has('host')) entry.missing('host');
  const host = entry.text('host');
  if (host === undefined) return undefined;
  if (entry.has('bind')) entry.error(NOT_APPLICABLE, 'host takes the place of bind; remove one', 'host');
  if (!/^(?:[\w.-]+|\[[\da-f:.]+\])$/i.test(host))
    entry.error(INVALID, 'host must be a name or an address, without a scheme or a port', 'host');
  const [scheme, port] = entry.has('tls') ? ['amqps', 5671] : ['amqp', 5672];
  return `${scheme}://${host}:${entry.integer('port', 1, 65_535) ?? port}`;
}

/** Returns the auth that RabbitMQ's `username` and `password` stand for, or null if they are absent or wrong. */
export function readLogin(entry: YamlEntry): ChannelDefinition['auth'] {
  const keys = ['username', 'password'];
  if (!keys.some((key) => entry.has(key))) return null;
  for (const key of keys) if (!entry.has(key)) entry.missing(key);
  if (entry.has('auth'))
    entry.error(NOT_APPLICABLE, 'username and password take the place of auth; remove it', 'auth');
  const name = readName(entry, 'username', AMQP_NAME);
  const secret = readWrittenSecret(entry, 'password');
  return name === null || secret === undefined ? null : { kind: 'basic', name, ...secret };
}

type Bound = Pick<ChannelDefinition, 'direction' | 'auth' | 'cloudEvent' | 'bind' | 'keepsDeadLetters'>;

/** Reads a channel's broker settings. If it reports an error, the address that it returns must not be used. */
export function readBroker(
  entry: YamlEntry,
  transport: TransportKind | null,
  channel: Bound,
  identity: PackageIdentity,
  edition: Edition | undefined,
): Pick<ChannelDefinition, 'broker' | 'computedTarget'> {
  const isCurrent = hasBehaviour({ edition }, 'broker-keys');
  const kind = transport?.broker;
  const consuming = readConsuming(entry, kind, isCurrent);
  if (kind === undefined) return {};
  const computedTarget = readComputedTarget(entry, kind, channel.direction, isCurrent);
  const broker = {
    ...readAddress(entry, kind, channel, identity, computedTarget !== undefined),
    ...consuming,
    ...(computedTarget && { isComputed: true as const }),
    ...(!isCurrent && { mayBeUnmarked: true as const }),
  };
  return { broker, ...(computedTarget && { computedTarget }) };
}

type Consuming = Pick<BrokerAddress, 'prefetch' | 'isSingleton' | 'isOrdered' | 'startFrom'>;

function readConsuming(entry: YamlEntry, kind: BrokerKind | undefined, isCurrent: boolean): Consuming {
  // On NATS, `consumer` is a consumer's name and not a mode.
  const isExclusive = kind?.place !== 'subject' && entry.choice('consumer', ['exclusive']) !== undefined;
  for (const key of [...NEWER_KEYS, ...(isExclusive ? ['consumer'] : [])])
    if (!isCurrent && entry.has(key)) entry.error(INVALID, `${key} needs release 0.3.0`, key);
  if (entry.has('prefetch') && entry.has('prefetch-count'))
    entry.error(NOT_APPLICABLE, 'prefetch-count is another name for prefetch; remove one', 'prefetch-count');
  const prefetch = entry.integer(entry.has('prefetch') ? 'prefetch' : 'prefetch-count', 1, MAX_PREFETCH);
  const startFrom = readStartFrom(entry);
  return {
    prefetch: prefetch ?? DEFAULT_PREFETCH,
    isSingleton: entry.boolean('singleton') === true || isExclusive,
    isOrdered: entry.boolean('ordered') ?? true,
    ...(startFrom !== undefined && { startFrom }),
  };
}

function readStartFrom(entry: YamlEntry): BrokerAddress['startFrom'] {
  if (typeof entry.node('start-from')?.toJSON() === 'number')
    return entry.integer('start-from', 1, Number.MAX_SAFE_INTEGER);
  const text = entry.text('start-from') ?? 'first';
  if (text === 'first' || text === 'new') return text === 'new' ? text : undefined;
  const day = INSTANT.exec(text)?.[1];
  // `Date` takes 30 February for a day in March.
  if (day !== undefined && !Number.isNaN(Date.parse(text)) && new Date(day).toJSON().startsWith(day))
    return { time: text };
  const message = 'start-from must be first, new, a sequence number, or a time such as 2026-01-31T08:00:00Z';
  entry.error(INVALID, message, 'start-from');
  return undefined;
}

function readComputedTarget(
  entry: YamlEntry,
  kind: BrokerKind,
  direction: Bound['direction'],
  isCurrent: boolean,
): ComputedTarget | undefined {
  const { place } = kind;
  const key = place === 'queue' ? 'routing-key' : place;
  const written: unknown = entry.node(key)?.toJSON();
  if (typeof written !== 'string' || !written.startsWith('=')) return undefined;
  if (!isCurrent) {
    const { code, message } = keptMeaning(`the ${key} is no expression`);
    entry.file.note('warning', code, message, entry.at(key));
    return undefined;
  }
  if (direction === 'inbound')
    entry.error(NOT_APPLICABLE, `only a channel that sends computes its ${key}`, key);
  if (direction === 'both' && !entry.has('reply-to')) entry.missing('reply-to');
  if (direction === 'outbound' && entry.has('stream'))
    entry.error(NOT_APPLICABLE, 'no stream is created for a computed subject; remove stream', 'stream');
  // An invalid expression has been reported. The placeholder keeps it from being reported as an invalid name too.
  const expression = entry.expression(key) ?? compileExpression('null');
  const form = place === 'queue' ? ROUTING_KEY : formsOf(kind).exact;
  // A topic that begins with `$` is a command to the broker, which a message's data must not be able to issue.
  const problemWith = (text: string): string | null =>
    place === 'topic' && text.startsWith('$') ? 'topic must not begin with $' : nameProblem(key, text, form);
  return { expression, problemWith };
}

function readAddress(
  entry: YamlEntry,
  kind: BrokerKind,
  channel: Bound,
  identity: PackageIdentity,
  isComputed: boolean,
): Omit<BrokerAddress, keyof Consuming> {
  const { direction } = channel;
  const readPlace = (key: string, form: Form): string | null =>
    isComputed && key !== 'queue' ? (entry.text(key) ?? null) : readName(entry, key, form);
  const exchange = readName(entry, 'exchange', AMQP_NAME);
  const routingKey = readPlace('routing-key', ROUTING_KEY);
  const forms = formsOf(kind);
  const named =
    kind.place === 'folder'
      ? '.'
      : readPlace(kind.place, direction === 'inbound' ? forms.filter : forms.exact);
  const place =
    named ?? (direction === 'inbound' ? ownName(identity, [exchange, routingKey]) : (routingKey ?? ''));
  const replyTo =
    readName(entry, 'reply-to', forms.exact) ??
    (kind.place === 'folder' ? 'replies' : `${place || (exchange ?? '')}${kind.replySuffix}`);
  const source = { inbound: place, outbound: null, both: replyTo }[direction];
  if (direction === 'both' && replyTo === named)
    entry.error(INVALID, `reply-to must differ from the ${kind.place}`, 'reply-to');
  // Without a bind the direction is not known either.
  if (channel.bind !== '') {
    checkPlace(entry, kind, direction);
    checkKeys(entry, kind, channel);
  }
  return {
    source,
    target: direction === 'inbound' ? null : place,
    exchange,
    routingKey,
    stream: readName(entry, 'stream', NATS_NAME),
    consumer:
      (kind.place === 'subject' ? readName(entry, 'consumer', NATS_NAME) : null) ??
      ownName(identity, [source]),
    mayCreate: entry.boolean('create') ?? true,
    needsSubscriber: entry.boolean('require-subscriber') ?? true,
    settleMs: readDuration(entry, 'settle', '', 0, undefined) ?? DEFAULT_SETTLE_MS,
    hasHeaderFiles: entry.boolean('header-files') ?? direction === 'both',
    tls: readTls(entry, kind, channel.bind),
  };
}

/** Derives a default queue or consumer name. It omits the version and channel, so a new version resumes after the old one. */
function ownName({ tenant, module }: PackageIdentity, of: readonly (string | null)[]): string {
  const hash = sha256(JSON.stringify([tenant, module, ...of])).toString('hex');
  return `sutra-${`${tenant}-${module}`.replaceAll(/[^\w-]/g, '_').slice(0, 64)}-${hash.slice(0, 12)}`;
}

function readName(entry: YamlEntry, key: string, form: Form): string | null {
  const text = entry.text(key);
  const problem = text === undefined ? null : nameProblem(key, text, form);
  if (problem !== null) entry.error(INVALID, problem, key);
  return text ?? null;
}

function nameProblem(key: string, text: string, [pattern, description]: Form): string | null {
  if (Buffer.byteLength(text) > MAX_ADDRESS_BYTES) return `${key} is longer than ${MAX_ADDRESS_BYTES} bytes`;
  // An MQTT broker disconnects a client that sends a control character, a surrogate or a noncharacter.
  const isRight = !/[\p{Cc}\p{Surrogate}\p{Noncharacter_Code_Point}]/u.test(text) && pattern.test(text);
  return isRight ? null : `${key} must be ${description}`;
}

function checkPlace(entry: YamlEntry, { place }: BrokerKind, direction: Bound['direction']): void {
  const need = (...keys: readonly string[]): void => {
    for (const key of keys) if (!entry.has(key)) entry.missing(key);
  };
  if (place === 'queue' && (entry.has('exchange') || entry.has('routing-key'))) {
    need('exchange', 'routing-key');
    if (direction !== 'inbound' && entry.has('queue'))
      entry.error(NOT_APPLICABLE, 'a channel sends to a queue or to an exchange; remove one', 'queue');
  } else if (place !== 'folder') need(place);
  if (place === 'subject' && direction !== 'outbound') need('stream');
}

function checkKeys(
  entry: YamlEntry,
  kind: BrokerKind,
  { direction, auth, cloudEvent, keepsDeadLetters }: Bound,
): void {
  const refuse = (key: string, reason: string): void => {
    if (entry.has(key)) entry.error(NOT_APPLICABLE, `${key} ${reason}`, key);
  };
  if (direction !== 'both') refuse('reply-to', 'needs direction: both');
  if (direction === 'inbound') refuse('require-subscriber', 'is for channels that send');
  if (direction === 'outbound')
    for (const key of [
      'prefetch',
      'prefetch-count',
      'consumer',
      'singleton',
      'ordered',
      'start-from',
      'settle',
    ])
      refuse(key, 'is for channels that take messages in');
  if (direction !== 'outbound' && !keepsDeadLetters)
    refuse('dead-letters', 'cannot be false: no sender would learn that its message was refused');
  if (auth !== null && kind.authKinds.length > 0 && !kind.authKinds.includes(auth.kind))
    refuse('auth', `must be of the kind ${kind.authKinds.join(' or ')}`);
  if (cloudEvent?.mode === 'binary' && !kind.hasBinaryEvents)
    refuse(
      entry.has('cloudevents') ? 'cloudevents' : 'cloudevents-mode',
      'needs mode: structured on this transport',
    );
}

export function readTls(
  channel: YamlEntry,
  { schemes }: Pick<BrokerKind, 'schemes'>,
  bind: string,
): BrokerAddress['tls'] {
  const entry = channel.entry('tls', 'tls');
  const [plain, secure] = schemes;
  if (entry === undefined || secure === undefined) return {};
  if (bind.toLowerCase().startsWith(`${plain}:`))
    channel.error(NOT_APPLICABLE, `tls needs a bind that begins with ${secure}://`, 'tls');
  entry.refuseUnknownKeys(TLS_KEYS);
  if (entry.has('cert') !== entry.has('key')) entry.missing(entry.has('cert') ? 'key' : 'cert');
  return Object.fromEntries(
    TLS_KEYS.flatMap((key) => {
      const reference = readReference(entry, key, 'tls');
      return reference === undefined ? [] : [[key, reference]];
    }),
  );
}
