/** Reads the keys of a channel on a broker or a folder. See docs/reference/transports.md. */
import { KAFKA_TOPIC, type BrokerAddress } from '../../base/broker-address.ts';
import { sha256 } from '../../base/sha256.ts';
import type { ChannelDefinition, PackageIdentity } from '../model/package-model.ts';
import type { YamlEntry } from '../yaml/reader.ts';
import { readReference } from './auth.ts';
import { readDuration } from './read-duration.ts';
import type { BrokerKind } from './transports.ts';

const INVALID = 'SUTRA.CHANNELS.VALUE_INVALID';
const NOT_APPLICABLE = 'SUTRA.CHANNELS.KEY_NOT_APPLICABLE';

/** Enough to fill the engine's commits, and little to deliver again after a crash. */
const DEFAULT_PREFETCH = 64;
export const MAX_PREFETCH = 1_000;
/** AMQP allows 255, and the default name for replies is longer than the channel's own. */
export const MAX_ADDRESS_BYTES = 240;
const DEFAULT_SETTLE_MS = 2_000;

type Form = readonly [pattern: RegExp, description: string];

const AMQP_NAME: Form = [/^.+$/, 'a name'];
const NATS_NAME: Form = [/^[\w-]+$/, 'letters, digits, _ and -'];
const KAFKA_NAME: Form = [KAFKA_TOPIC, 'letters, digits, _, - and .'];

/** The form of a place that the engine sends to, and of one that it only consumes. */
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

type Bound = Pick<ChannelDefinition, 'direction' | 'auth' | 'cloudEvent' | 'bind' | 'keepsDeadLetters'>;

/** Notes what is wrong, and then returns an address that is not to be used. */
export function readBroker(
  entry: YamlEntry,
  kind: BrokerKind,
  channel: Bound,
  identity: PackageIdentity,
): BrokerAddress {
  const { direction } = channel;
  const exchange = readName(entry, 'exchange', AMQP_NAME);
  // A fanout exchange ignores the key, so it may be empty.
  const routingKey = readName(entry, 'routing-key', [/^/, 'a text']);
  const forms = kind.isPartitioned ? { exact: KAFKA_NAME, filter: KAFKA_NAME } : FORMS[kind.place];
  const named =
    kind.place === 'folder'
      ? '.'
      : readName(entry, kind.place, direction === 'inbound' ? forms.filter : forms.exact);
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
    consumer: readName(entry, 'consumer', NATS_NAME) ?? ownName(identity, [source]),
    mayCreate: entry.boolean('create') ?? true,
    prefetch: entry.integer('prefetch', 1, MAX_PREFETCH) ?? DEFAULT_PREFETCH,
    needsSubscriber: entry.boolean('require-subscriber') ?? true,
    settleMs: readDuration(entry, 'settle', '', 0, undefined) ?? DEFAULT_SETTLE_MS,
    hasHeaderFiles: entry.boolean('header-files') ?? direction === 'both',
    tls: readTls(entry, kind, channel.bind),
  };
}

/** It has neither the version nor the channel's name, so that a new version goes on where the old one stopped. */
function ownName({ tenant, module }: PackageIdentity, of: readonly (string | null)[]): string {
  const hash = sha256(JSON.stringify([tenant, module, ...of])).toString('hex');
  return `sutra-${`${tenant}-${module}`.replaceAll(/[^\w-]/g, '_').slice(0, 64)}-${hash.slice(0, 12)}`;
}

function readName(entry: YamlEntry, key: string, [pattern, description]: Form): string | null {
  const text = entry.text(key);
  if (text === undefined) return null;
  if (Buffer.byteLength(text) > MAX_ADDRESS_BYTES)
    entry.error(INVALID, `${key} is longer than ${MAX_ADDRESS_BYTES} bytes`, key);
  else if (/\p{Cc}/u.test(text) || !pattern.test(text))
    entry.error(INVALID, `${key} must be ${description}`, key);
  return text;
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
    for (const key of ['prefetch', 'consumer', 'settle'])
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
  const keys = ['ca', 'cert', 'key'] as const;
  entry.refuseUnknownKeys(keys);
  if (entry.has('cert') !== entry.has('key')) entry.missing(entry.has('cert') ? 'key' : 'cert');
  return Object.fromEntries(
    keys.flatMap((key) => {
      const reference = readReference(entry, key, 'tls');
      return reference === undefined ? [] : [[key, reference]];
    }),
  );
}
