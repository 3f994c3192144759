/**
 * Reads `channels.yaml` into validated channel definitions.
 *
 * H1 Every error in the file is reported, with its line and column. One does not hide the others.
 * H2 A channel with a valid name and transport is in the result even if other keys are wrong, so that models that name it are not
 *    reported too. A result with errors is never deployed.
 * H3 No message quotes a URL or a value under `auth`.
 */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { nearestHint } from '../../../base/nearest-name.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { hasBehaviour, type Edition } from '../../edition.ts';
import type { CompiledExpression } from '../../feel.ts';
import { checkExpression } from '../../feel/check/check-expression.ts';
import { anyType } from '../../feel/check/static-type.ts';
import { type ChannelExpression, messageNames } from '../../model/expression-use.ts';
import type {
  ChannelDefinition,
  Codec,
  PackageFile,
  PackageIdentity,
  ServiceSeed,
} from '../../model/package-model.ts';
import { RETRY_KEYS } from '../../model/retry.ts';
import { YamlFile, type YamlCodes, type YamlEntry } from '../yaml/reader.ts';
import { HEADER_NAME, readAuth, authKeys } from './auth.ts';
import { listensAt, resolveBind } from './bind.ts';
import { hostBind, readLogin, readBroker, TLS_KEYS } from './read-broker.ts';
import { readConnector, requestKeys, responseKeys } from './read-connector.ts';
import { readDuration } from './read-duration.ts';
import { brokerFormats, readFormats, CSV_KEYS } from './read-formats.ts';
import { readHttpClient } from './read-http-client.ts';
import { bootstrapBind, readKafka } from './read-kafka.ts';
import { readServices, SERVICE_KEYS } from './read-services.ts';
import { schemaNameOf, BACKOFF_KEYS } from './task-contract.ts';
import { readTaskPolicy, type TaskCeilings, TASK_KEYS } from './task-policy.ts';
import { transportKeys, transportKindOf, transportKinds, type TransportKind } from './transports.ts';
import { replaceVariables, type PackageRules } from './variables.ts';

export type { TaskCeilings } from './task-policy.ts';
import { unsupportedIn } from '../original-words.ts';

export interface ChannelsReading {
  readonly channels: ReadonlyMap<string, ChannelDefinition>;
  readonly services?: readonly ServiceSeed[];
  readonly findings: readonly Finding[];
  /** False if a declared channel could not be read. Models then cannot be checked against the channels. */
  readonly isComplete: boolean;
  /** Lists the expressions of all channels with their places. */
  readonly expressions: readonly ChannelExpression[];
}

const yamlCodes: YamlCodes = {
  fileKind: 'channels',
  yamlInvalid: 'SUTRA.CHANNELS.YAML_INVALID',
  keyUnknown: 'SUTRA.CHANNELS.KEY_UNKNOWN',
  keyMissing: 'SUTRA.CHANNELS.KEY_MISSING',
  valueInvalid: 'SUTRA.CHANNELS.VALUE_INVALID',
};

const channelKeys = [
  'name',
  'transport',
  'direction',
  'bind',
  'codec',
  'schema',
  'csv',
  'charset',
  'cloudevents-mode',
  'ack-mode',
  'dedup-key',
  'idempotency-key-header',
  'broadcast',
  'payload-cap-bytes',
  ...transportKeys,
] as const;

/** An author who writes one of these keys beside a channel's name is told where it belongs. */
const innerKeys = {
  task: TASK_KEYS,
  'task.retry': RETRY_KEYS,
  'task.backoff': BACKOFF_KEYS,
  request: requestKeys,
  response: responseKeys,
  csv: [...CSV_KEYS, 'per-row'],
  auth: authKeys,
  tls: TLS_KEYS,
};

/** These transports are recognised, but the engine does not implement them. */
const notBuiltInTransports = ['amqp', 'jms', 'stomp', 'redis'];
const codecs = ['json', 'yaml', 'text', 'bytes', 'xml', 'csv', 'form'] as const satisfies readonly Codec[];
/** Formats that people ask for, and for which the engine has no decoder. */
const notBuiltInCodecs: readonly string[] = ['avro', 'protobuf', 'cbor', 'msgpack'];
/** These headers are reserved, because they frame a request or carry its credentials. */
const RESERVED_HEADER = /^(?:content-.*|host|connection|transfer-encoding|authorization|cookie)$/i;
const CODEC_URN = 'urn:sutra:codec:';

export const MAX_CHANNELS = 1_000;
export const MAX_CHANNEL_NAME_LENGTH = 255;
const MAX_INSTANCES = 1_000_000_000;
const MAX_PAYLOAD_CAP_BYTES = 1_073_741_824;

/** Reads `channels.yaml`. Without `ceilings`, task policies are not checked against the operator's limits. */
export function readChannels(
  file: PackageFile,
  identity: PackageIdentity,
  ceilings: TaskCeilings | null = null,
  edition?: Edition,
  rules: PackageRules = {},
): ChannelsReading {
  const yaml = new YamlFile(file, yamlCodes);
  const channels = new Map<string, ChannelDefinition>();
  const root = yaml.root('channels.yaml');
  if (root === null) return { channels, findings: yaml.findings, isComplete: false, expressions: [] };
  root.refuseUnknownKeys(['channels', 'services'], {
    'an entry of channels': channelKeys,
    'an entry of services': SERVICE_KEYS,
  });
  if (!root.has('channels')) root.missing('channels');
  const findingCount = yaml.findings.length;
  const entries = root.entries('channels', (index) => `channel ${index + 1}`) ?? [];
  let isComplete = root.has('channels') && yaml.findings.length === findingCount;
  if (entries.length > MAX_CHANNELS) {
    root.error(
      yamlCodes.valueInvalid,
      `there are ${entries.length} channels; the limit is ${MAX_CHANNELS}`,
      'channels',
    );
    return { channels, findings: yaml.findings, isComplete: false, expressions: [] };
  }
  const expressions: ChannelExpression[] = [];
  for (const entry of entries) {
    const before = yaml.findings.length;
    const { names: variables, hasStandIn } = replaceVariables(entry, rules);
    const channel = new ChannelReader(entry, identity, ceilings, edition, rules).read();
    if (channel === null) {
      isComplete = false;
      continue;
    }
    if (channels.has(channel.name)) {
      const message = `the channel name ${quoteText(channel.name)} is used twice`;
      entry.error('SUTRA.CHANNELS.NAME_DUPLICATE', message, 'name');
      continue;
    }
    if (!hasStandIn) refuseSharedBind(entry, channel, channels);
    const problem = yaml.findings.slice(before).find(({ severity }) => severity === 'error');
    const unresolved = problem && { unresolved: problem.message.replace(/\.$/, '') };
    channels.set(channel.name, variables.length === 0 ? channel : { ...channel, variables, ...unresolved });
    expressions.push(...expressionsOf(entry, channel));
  }
  const services = readServices(root, isComplete ? channels : null, ceilings?.maxRetries);
  return { channels, services, findings: yaml.findings, isComplete, expressions };
}

function expressionsOf(entry: YamlEntry, { name, dedupKey, task }: ChannelDefinition): ChannelExpression[] {
  const placed: ChannelExpression[] = [];
  const place = (
    role: ChannelExpression['role'],
    expression: CompiledExpression | null,
    from: YamlEntry | undefined,
    key: string,
  ): void => {
    if (expression === null || from === undefined) return;
    const placeAt = (offset: number): Place => from.placeInExpression(key, expression, offset);
    placed.push({ role, channel: name, expression, placeAt });
  };
  place('dedupKey', dedupKey, entry, 'dedup-key');
  if (task !== null) place('priority', task.priority, entry.entry('task', 'task'), 'priority');
  if (task?.keyLimit)
    place('concurrencyKey', task.fairnessKey ?? null, entry.entry('task', 'task'), 'concurrency-key');
  else if (task?.fairnessKey)
    place('fairnessKey', task.fairnessKey, entry.entry('task', 'task'), 'fairness-key');
  return placed;
}

function refuseSharedBind(
  entry: YamlEntry,
  channel: ChannelDefinition,
  channels: ReadonlyMap<string, ChannelDefinition>,
): void {
  if (channel.direction === 'outbound') return;
  for (const other of channels.values()) {
    if (other.direction === 'outbound' || listensAt(other) !== listensAt(channel) || other.bind === '')
      continue;
    const message = `the channels ${quoteText(other.name)} and ${quoteText(channel.name)} are both bound to ${quoteText(listensAt(other))}`;
    entry.error('SUTRA.CHANNELS.BIND_DUPLICATE', message, 'bind');
  }
}

/** Returns the reason why a channel cannot have this name, or null. */
function nameProblem(name: string): string | null {
  if (name.trim() === '') return 'a channel name must not be blank';
  if (name.length > MAX_CHANNEL_NAME_LENGTH) {
    return `a channel name has ${name.length} characters; the limit is ${MAX_CHANNEL_NAME_LENGTH}`;
  }
  if (name !== name.trim()) return `the channel name ${quoteText(name)} begins or ends with white space`;
  if (/[\p{Cc}\p{Surrogate}]/u.test(name))
    return `the channel name ${quoteText(name)} holds a control character`;
  return null;
}

class ChannelReader {
  readonly #entry: YamlEntry;
  readonly #identity: PackageIdentity;
  readonly #ceilings: TaskCeilings | null;
  readonly #edition: Edition | undefined;
  readonly #rules: PackageRules;

  constructor(
    entry: YamlEntry,
    identity: PackageIdentity,
    ceilings: TaskCeilings | null,
    edition: Edition | undefined,
    rules: PackageRules,
  ) {
    this.#rules = rules;
    this.#entry = entry;
    this.#identity = identity;
    this.#ceilings = ceilings;
    this.#edition = edition;
  }

  /** Reads the channel. Returns null if its name or transport is invalid, but still checks its other keys. */
  read(): ChannelDefinition | null {
    const entry = this.#entry;
    if (!this.#checkKeys()) return null;
    const name = this.#name();
    const transport = this.#transport();
    const bound = this.#bind(name, transport);
    const { codec, schemaName } = this.#codec();
    const defaultAck = transport?.defaultAck ?? 'on-persist';
    const bufferMs = readDuration(entry, 'buffer', '', 1, this.#ceilings?.maxBufferMs);
    const connector = readConnector(entry, bound.bind);
    const formats = readFormats(
      entry,
      { name: name ?? '', codec, ...bound },
      transport,
      this.#identity,
      this.#edition,
    );
    const channel = {
      direction: bound.direction,
      bind: bound.bind,
      codec,
      schemaName: this.#schemaName(schemaName),
      ackMode: entry.choice('ack-mode', ['on-persist', 'on-complete'] as const) ?? defaultAck,
      ...(this.#rules.isOriginalFormat === true && { answersAtWait: true as const }),
      dedupKey: this.#dedupKey(),
      ...this.#keyHeader(),
      isBroadcast: entry.boolean('broadcast') ?? false,
      maxConcurrentInstances: entry.integer('max-concurrent-instances', 1, MAX_INSTANCES) ?? null,
      payloadCapBytes: entry.integer('payload-cap-bytes', 1, MAX_PAYLOAD_CAP_BYTES) ?? null,
      auth: readLogin(entry) ?? readAuth(entry),
      keepsDeadLetters:
        entry.boolean('dead-letters') ?? (transport?.broker !== undefined && bound.direction !== 'outbound'),
      task: readTaskPolicy(entry, this.#ceilings),
      place: entry.place,
      ...(connector === null ? {} : { connector }),
      ...formats,
      ...(bufferMs === null ? {} : { bufferMs }),
    } satisfies Omit<ChannelDefinition, 'name' | 'transport'>;
    if (transport !== null) this.#warnOfIdleKeys(transport, channel);
    if (transport !== null) this.#refuseMisplacedKeys(transport, bound.direction);
    const { broker, computedTarget } = readBroker(entry, transport, channel, this.#identity, this.#edition);
    const kafka = transport?.broker?.isPartitioned && readKafka(entry, channel);
    const client = transport?.bindForm === 'address' && readHttpClient(entry, channel);
    if (name === null || transport === null) return null;
    return {
      name,
      transport: transport.name,
      ...channel,
      ...client,
      ...(broker && { broker: { ...broker, ...kafka, ...brokerFormats(formats, this.#edition) } }),
      ...(computedTarget && { computedTarget }),
    };
  }

  /** Returns false for a transport that only the original format has, whose keys would all be taken for misspellings. */
  #checkKeys(): boolean {
    const entry = this.#entry;
    if (
      entry.refusesUnsupported(
        'transport',
        unsupportedIn('transport'),
        'SUTRA.CHANNELS.TRANSPORT_NOT_BUILT_IN',
      )
    )
      return false;
    entry.refuseUnknownKeys(
      channelKeys,
      innerKeys,
      this.#rules.isOriginalFormat === true ? unsupportedIn('channel') : undefined,
    );
    return true;
  }

  #name(): string | null {
    const entry = this.#entry;
    if (!entry.has('name')) entry.missing('name');
    const name = entry.text('name');
    if (name === undefined) return null;
    const problem = nameProblem(name);
    if (problem === null) return name;
    entry.error('SUTRA.CHANNELS.NAME_INVALID', problem, 'name');
    return null;
  }

  #transport(): TransportKind | null {
    const entry = this.#entry;
    if (!entry.has('transport')) entry.missing('transport');
    const text = entry.text('transport');
    if (text === undefined) return null;
    const transport = transportKindOf({ transport: text });
    if (transport !== undefined) return transport;
    const transports = transportKinds.map(({ name }) => name);
    if (notBuiltInTransports.includes(text)) {
      const message = `the transport ${text} is not supported, because it is not built in yet; use ${transports.join(', ')}`;
      entry.error('SUTRA.CHANNELS.TRANSPORT_NOT_BUILT_IN', message, 'transport');
    } else {
      const message = `there is no transport ${quoteText(text)}${nearestHint(text, transports)}`;
      entry.error('SUTRA.CHANNELS.TRANSPORT_UNKNOWN', message, 'transport');
    }
    return null;
  }

  #bind(name: string | null, transport: TransportKind | null): Pick<ChannelDefinition, 'bind' | 'direction'> {
    const entry = this.#entry;
    const direction = entry.choice('direction', ['inbound', 'outbound', 'both'] as const);
    const spelled = transport?.broker?.isPartitioned ? bootstrapBind(entry) : hostBind(entry);
    const bind = entry.text('bind') ?? spelled;
    const unknown = { bind: '', direction: direction ?? 'both' } as const;
    if (name === null || transport === null || (entry.has('bind') && bind === undefined)) return unknown;
    const { isOriginalFormat } = this.#rules;
    const result = resolveBind({ transport, name, bind, direction, isOriginalFormat }, this.#identity);
    if (result.ok) return result;
    if (result.problem === 'direction') {
      entry.error('SUTRA.CHANNELS.DIRECTION_INVALID', result.message, 'direction');
    } else if (result.problem === 'missing') {
      entry.error('SUTRA.CHANNELS.KEY_MISSING', result.message);
    } else {
      entry.error('SUTRA.CHANNELS.BIND_INVALID', result.message, 'bind');
    }
    return unknown;
  }

  #codec(): Pick<ChannelDefinition, 'codec' | 'schemaName'> {
    const entry = this.#entry;
    const none = { codec: null, schemaName: null };
    const text = entry.text('codec');
    if (text === undefined) return none;
    const name = text.startsWith(CODEC_URN) ? text.slice(CODEC_URN.length) : text;
    const codec = codecs.find((candidate) => candidate === name);
    if (codec !== undefined) return { codec, schemaName: null };
    if (notBuiltInCodecs.includes(name)) {
      entry.error(
        'SUTRA.CHANNELS.CODEC_NOT_BUILT_IN',
        `the codec ${name} is not built in; use bytes`,
        'codec',
      );
      return none;
    }
    const isPath =
      text.startsWith('schemas/') && hasBehaviour({ edition: this.#edition }, 'original-messages');
    const schemaName = schemaNameOf(isPath ? text.replace('schemas', 'urn').replaceAll('/', ':') : text);
    if (schemaName !== null) return { codec: null, schemaName };
    const unsupported = unsupportedIn('codec')(name);
    const message =
      unsupported !== null
        ? `the codec ${name} ${unsupported}`
        : `there is no codec ${quoteText(text)}${nearestHint(name, codecs)}`;
    entry.error('SUTRA.CHANNELS.CODEC_UNKNOWN', message, 'codec');
    return none;
  }

  #schemaName(ofCodec: string | null): string | null {
    const own = this.#entry.text('schema');
    if (own !== undefined && ofCodec !== null)
      this.#entry.error('SUTRA.CHANNELS.KEY_NOT_APPLICABLE', 'the codec names a schema already', 'schema');
    return ofCodec ?? own ?? null;
  }

  /** Warns of keys that have no effect on this channel. They are not errors, because release 0.1.0 accepted them. */
  #warnOfIdleKeys(
    { name, canReply, hasWorkers, broker }: TransportKind,
    { direction, ackMode, codec }: Omit<ChannelDefinition, 'name' | 'transport'>,
  ): void {
    const entry = this.#entry;
    // Only an outbound broker channel receives nothing. An outbound HTTP channel still reads responses.
    const unread =
      broker !== undefined && direction === 'outbound' && 'it applies only to messages that arrive';
    const isUnbound =
      direction === 'inbound' && entry.has('queue') && entry.node('create')?.toJSON() === false;
    const idle = {
      'ack-mode':
        (!canReply || direction === 'outbound') &&
        ackMode === 'on-complete' &&
        'no sender waits for an answer here',
      'dedup-key': (hasWorkers || direction === 'outbound') && "an answer has its request's key",
      'idempotency-key-header':
        (hasWorkers && "an answer has its request's key") ||
        unread ||
        (direction !== 'outbound' && entry.has('dedup-key') && 'dedup-key replaces it'),
      'payload-cap-bytes': (hasWorkers && 'only sutra.codec.max-payload-bytes bounds a result') || unread,
      schema: unread,
      codec: !['csv', 'xml', 'json', 'form'].includes(codec ?? '') && unread,
      create: broker?.place === 'topic' && !broker.isPartitioned && 'a topic needs no creating',
      exchange: isUnbound && 'with create: false the queue is not bound to it',
    };
    for (const [key, reason] of Object.entries(idle)) {
      if (reason === false || !entry.has(key)) continue;
      const message = `${key} has no effect on this ${name} channel: ${reason}; remove it`;
      entry.file.note('warning', 'SUTRA.CHANNELS.KEY_NOT_EXECUTED', message, entry.at(key));
    }
  }

  #keyHeader(): Pick<ChannelDefinition, 'keyHeader'> {
    const key = 'idempotency-key-header';
    const name = this.#entry.text(key);
    if (name === undefined) return {};
    if (!HEADER_NAME.test(name) || RESERVED_HEADER.test(name))
      this.#entry.error(yamlCodes.valueInvalid, `${key} must be a header name such as X-Request-Id`, key);
    return { keyHeader: name.toLowerCase() };
  }

  #dedupKey(): CompiledExpression | null {
    const entry = this.#entry;
    const expression = entry.expression('dedup-key');
    if (expression === undefined) return null;
    const scope = { names: messageNames(anyType), unknownNames: 'error' } as const;
    const stranger = checkExpression(expression.tree, scope).findings.find(
      ({ code }) => code === 'SUTRA.FEEL.NAME_UNKNOWN',
    );
    if (stranger !== undefined) {
      const name = expression.text.slice(stranger.from, stranger.to);
      const message = `dedup-key names ${quoteText(name)}; it sees only header, payload, event`;
      const place = entry.placeInExpression('dedup-key', expression, stranger.from);
      entry.file.error('SUTRA.CHANNELS.DEDUP_KEY_INVALID', message, place);
      return null;
    }
    if (expression.names.length === 0) {
      const message = 'dedup-key is the same for every message, so only the first would ever be taken';
      entry.error('SUTRA.CHANNELS.DEDUP_KEY_INVALID', message, 'dedup-key');
    }
    return expression;
  }

  #refuseMisplacedKeys({ name, keys }: TransportKind, direction: ChannelDefinition['direction']): void {
    const entry = this.#entry;
    const refuse = (key: string, reason: string): void => {
      if (entry.has(key)) entry.error('SUTRA.CHANNELS.KEY_NOT_APPLICABLE', `${key} ${reason}`, key);
    };
    for (const key of transportKeys) {
      const owners = transportKinds.flatMap((kind) => (kind.keys.includes(key) ? kind.name : [])).join(', ');
      const whom =
        key === 'dead-letters' ? `channels that take messages in over ${owners}` : `${owners} channels`;
      if (!keys.includes(key)) refuse(key, `is for ${whom}; this one is ${name}`);
    }
    for (const key of ['request', 'response', 'cloudevents'] as const)
      if (direction === 'inbound' && keys.includes(key))
        refuse(key, 'is for channels that send to a URL; this one is inbound');
    if (direction !== 'outbound') return;
    const reason = 'is for channels that take messages in; this one is outbound';
    refuse('broadcast', reason);
    for (const key of ['dead-letters', 'buffer', 'max-concurrent-instances'] as const)
      if (keys.includes(key)) refuse(key, reason);
  }
}
