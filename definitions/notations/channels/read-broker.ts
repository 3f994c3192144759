/** Reads the keys of a channel on a broker or a folder. See docs/reference/transports.md. */
import { KAFKA_TOPIC, type BrokerAddress } from '../../../base/broker-address.ts';
import { sha256 } from '../../../base/sha256.ts';
import { compileExpression } from '../../feel.ts';
import type { ChannelDefinition, ComputedTarget, PackageIdentity } from '../../model/package-model.ts';
import { choice, expression } from '../yaml/scalars.ts';
import type { ChannelEntry } from './channel-keys.ts';
import { INVALID, isExpression, NOT_APPLICABLE } from './kinds.ts';
import type { BrokerKind } from './transports.ts';

/** The default number of unacknowledged messages: enough to fill a commit, and few to redeliver after a crash. */
const DEFAULT_PREFETCH = 64;
/** AMQP allows names of 255 bytes. This limit leaves room for the suffix of the default reply address. */
export const MAX_ADDRESS_BYTES = 240;
const DEFAULT_SETTLE_MS = 2_000;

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
export function hostBind(entry: ChannelEntry): string | undefined {
  const { host, port } = entry.values;
  if (entry.has('port')) entry.need('host');
  if (host === null) return undefined;
  if (entry.has('bind')) entry.refuse('host', 'takes the place of bind; remove one');
  if (!/^(?:[\w.-]+|\[[\da-f:.]+\])$/i.test(host))
    entry.refuse('host', 'must be a name or an address, without a scheme or a port', INVALID);
  return entry.has('tls') ? `amqps://${host}:${port ?? 5671}` : `amqp://${host}:${port ?? 5672}`;
}

/** Returns the auth that RabbitMQ's `username` and `password` stand for, or null if they are absent or wrong. */
export function readLogin(entry: ChannelEntry): ChannelDefinition['auth'] {
  if (!entry.has('username') && !entry.has('password')) return null;
  entry.need('username');
  entry.need('password');
  entry.get('auth')?.error(NOT_APPLICABLE, 'username and password take the place of auth; remove it');
  const name = readName(entry, 'username', AMQP_NAME);
  const secret = entry.values.password;
  return name === null || secret === null ? null : { kind: 'basic', name, ...secret };
}

type Bound = Pick<ChannelDefinition, 'direction' | 'auth' | 'cloudEvent' | 'bind' | 'keepsDeadLetters'>;

/** Reads a channel's broker settings. If it reports an error, the address that it returns must not be used. */
export function readBroker(
  entry: ChannelEntry,
  kind: BrokerKind | undefined,
  channel: Bound,
  identity: PackageIdentity,
): Pick<ChannelDefinition, 'broker' | 'computedTarget'> {
  const consuming = readConsuming(entry, kind);
  if (kind === undefined) return {};
  const computedTarget = readComputedTarget(entry, kind, channel.direction);
  const broker = {
    ...readAddress(entry, kind, channel, identity, computedTarget !== undefined),
    ...consuming,
    ...(computedTarget && { isComputed: true as const }),
  };
  return { broker, ...(computedTarget && { computedTarget }) };
}

type Consuming = Pick<BrokerAddress, 'prefetch' | 'isSingleton' | 'isOrdered' | 'startFrom'>;

function readConsuming(entry: ChannelEntry, kind: BrokerKind | undefined): Consuming {
  const { values } = entry;
  // On NATS, `consumer` is a consumer's name and not a mode.
  const mode = kind?.place === 'subject' || values.consumer === null ? null : entry.get('consumer');
  const isExclusive = mode !== null && choice(['exclusive']).read(mode, null) !== null;
  if (entry.has('prefetch')) entry.refuse('prefetch-count', 'is another name for prefetch; remove one');
  const startFrom = values['start-from'] ?? 'first';
  return {
    prefetch: values.prefetch ?? values['prefetch-count'] ?? DEFAULT_PREFETCH,
    isSingleton: values.singleton === true || isExclusive,
    isOrdered: values.ordered ?? true,
    ...(startFrom !== 'first' && { startFrom }),
  };
}

function readComputedTarget(
  entry: ChannelEntry,
  kind: BrokerKind,
  direction: Bound['direction'],
): ComputedTarget | undefined {
  const { place } = kind;
  if (place === 'folder') return undefined;
  const key = place === 'queue' ? 'routing-key' : place;
  const value = entry.get(key);
  if (value === null || !isExpression(value)) return undefined;
  if (direction === 'inbound') value.error(NOT_APPLICABLE, `only a channel that sends computes its ${key}`);
  if (direction === 'both') entry.need('reply-to');
  if (direction === 'outbound')
    entry.get('stream')?.error(NOT_APPLICABLE, 'no stream is created for a computed subject; remove stream');
  const form = place === 'queue' ? ROUTING_KEY : formsOf(kind).exact;
  // A topic that begins with `$` is a command to the broker, which a message's data must not be able to issue.
  const problemWith = (text: string): string | null =>
    place === 'topic' && text.startsWith('$') ? 'topic must not begin with $' : nameProblem(key, text, form);
  // An invalid expression has been reported. The placeholder keeps it from being reported as an invalid name too.
  return { expression: expression.read(value, null) ?? compileExpression('null'), problemWith };
}

function readAddress(
  entry: ChannelEntry,
  kind: BrokerKind,
  channel: Bound,
  identity: PackageIdentity,
  isComputed: boolean,
): Omit<BrokerAddress, keyof Consuming> {
  const { values } = entry;
  const { direction } = channel;
  const readPlace = (key: NameKey, form: Form): string | null =>
    isComputed && key !== 'queue' ? values[key] : readName(entry, key, form);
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
    entry.errorAt('reply-to', INVALID, `reply-to must differ from the ${kind.place}`);
  // Without a bind the direction is not known either.
  if (channel.bind !== '') {
    checkPlace(entry, kind, direction);
    checkKeys(entry, kind, channel);
  }
  checkTls(entry, kind.schemes, channel.bind);
  return {
    source,
    target: direction === 'inbound' ? null : place,
    exchange,
    routingKey,
    stream: readName(entry, 'stream', NATS_NAME),
    consumer:
      (kind.place === 'subject' ? readName(entry, 'consumer', NATS_NAME) : null) ??
      ownName(identity, [source]),
    mayCreate: values.create ?? true,
    needsSubscriber: values['require-subscriber'] ?? true,
    settleMs: values.settle ?? DEFAULT_SETTLE_MS,
    hasHeaderFiles: values['header-files'] ?? direction === 'both',
    tls: values.tls ?? {},
  };
}

/** Derives a default queue or consumer name. It omits the version and channel, so a new version resumes after the old one. */
function ownName({ tenant, module }: PackageIdentity, of: readonly (string | null)[]): string {
  const hash = sha256(JSON.stringify([tenant, module, ...of])).toString('hex');
  return `sutra-${`${tenant}-${module}`.replaceAll(/[^\w-]/g, '_').slice(0, 64)}-${hash.slice(0, 12)}`;
}

type NameKey =
  | 'queue'
  | 'exchange'
  | 'routing-key'
  | 'subject'
  | 'stream'
  | 'consumer'
  | 'topic'
  | 'reply-to';

function readName(entry: ChannelEntry, key: NameKey | 'username', form: Form): string | null {
  const text = entry.values[key];
  const problem = text === null ? null : nameProblem(key, text, form);
  if (problem !== null) entry.errorAt(key, INVALID, problem);
  return text;
}

function nameProblem(key: string, text: string, [pattern, description]: Form): string | null {
  if (Buffer.byteLength(text) > MAX_ADDRESS_BYTES) return `${key} is longer than ${MAX_ADDRESS_BYTES} bytes`;
  // An MQTT broker disconnects a client that sends a control character, a surrogate or a noncharacter.
  const isRight = !/[\p{Cc}\p{Surrogate}\p{Noncharacter_Code_Point}]/u.test(text) && pattern.test(text);
  return isRight ? null : `${key} must be ${description}`;
}

function checkPlace(entry: ChannelEntry, { place }: BrokerKind, direction: Bound['direction']): void {
  if (place === 'queue' && (entry.has('exchange') || entry.has('routing-key'))) {
    entry.need('exchange');
    entry.need('routing-key');
    if (direction !== 'inbound')
      entry.get('queue')?.error(NOT_APPLICABLE, 'a channel sends to a queue or to an exchange; remove one');
  } else if (place !== 'folder') entry.need(place);
  if (place === 'subject' && direction !== 'outbound') entry.need('stream');
}

function checkKeys(
  entry: ChannelEntry,
  kind: BrokerKind,
  { direction, auth, cloudEvent, keepsDeadLetters }: Bound,
): void {
  if (direction !== 'both') entry.refuse('reply-to', 'needs direction: both');
  if (direction === 'inbound') entry.refuse('require-subscriber', 'is for channels that send');
  if (direction !== 'outbound' && !keepsDeadLetters)
    entry.refuse('dead-letters', 'cannot be false: no sender would learn that its message was refused');
  if (auth !== null && kind.authKinds.length > 0 && !kind.authKinds.includes(auth.kind))
    entry.refuse('auth', `must be of the kind ${kind.authKinds.join(' or ')}`);
  const eventKey = entry.has('cloudevents') ? 'cloudevents' : 'cloudevents-mode';
  if (cloudEvent?.mode === 'binary' && !kind.hasBinaryEvents)
    entry.refuse(eventKey, 'needs mode: structured on this transport');
}

export function checkTls(entry: ChannelEntry, [plain, secure]: BrokerKind['schemes'], bind: string): void {
  if (entry.values.tls !== null && secure !== undefined && bind.toLowerCase().startsWith(`${plain}:`))
    entry.refuse('tls', `needs a bind that begins with ${secure}://`);
}
