/** Makes a channel's definition of the values of its keys, and checks the rules that concern several of them. */
import type { ChannelDefinition, PackageIdentity } from '../../model/package-model.ts';
import { withoutNulls } from '../yaml/forms.ts';
import { resolveBind } from './bind.ts';
import { refuseMisplacedKeys, type ChannelEntry, type ChannelKey } from './channel-keys.ts';
import { NOT_APPLICABLE } from './kinds.ts';
import { checkTls, hostBind, readBroker, readLogin } from './read-broker.ts';
import { connectorOf } from './read-connector.ts';
import { brokerFormats, readFormats } from './read-formats.ts';
import { bootstrapBind, readKafka } from './read-kafka.ts';
import type { TransportKind } from './transports.ts';

type Unnamed = Omit<ChannelDefinition, 'name' | 'transport'>;

/** Returns null if the channel's name or transport is invalid, but still checks its other keys. */
export function readChannel(
  entry: ChannelEntry,
  identity: PackageIdentity,
  isOriginalFormat: boolean,
): ChannelDefinition | null {
  const { values } = entry;
  const { name, transport } = values;
  const { bind, direction } = readBind(entry, identity, isOriginalFormat);
  if (values.schema !== null && values.codec?.schemaName)
    entry.errorAt('schema', NOT_APPLICABLE, 'the codec names a schema already');
  const formats = readFormats(entry, direction, identity);
  const channel: Unnamed = {
    direction,
    bind,
    codec: values.codec?.codec ?? null,
    schemaName: values.codec?.schemaName ?? values.schema,
    ackMode: values['ack-mode'] ?? transport?.defaultAck ?? 'on-persist',
    ...(isOriginalFormat && { answersAtWait: true as const }),
    dedupKey: values['dedup-key'],
    isBroadcast: values.broadcast ?? false,
    maxConcurrentInstances: values['max-concurrent-instances'],
    payloadCapBytes: values['payload-cap-bytes'],
    auth: readLogin(entry) ?? values.auth,
    keepsDeadLetters: values['dead-letters'] ?? (transport?.broker !== undefined && direction !== 'outbound'),
    task: values.task,
    place: entry.place(),
    ...formats,
    ...readOptions(entry, bind),
  };
  if (transport === null) return null;
  warnOfIdleKeys(entry, transport, channel);
  refuseMisplacedKeys(entry, transport, direction);
  if (transport.bindForm === 'address') checkWebhook(entry, channel);
  else if (values.effect === 'once' && !transport.hasWorkers && direction !== 'inbound')
    entry.errorAt(
      'effect',
      NOT_APPLICABLE,
      `effect: once is for http and pull channels, because a ${transport.name} channel may deliver a message twice; let the receiver ignore a repeated key, and write effect: idempotent`,
    );
  const { broker, computedTarget } = readBroker(entry, transport.broker, channel, identity);
  const kafka = transport.broker?.isPartitioned && readKafka(entry, channel);
  const client = transport.bindForm === 'address' && readHttpClient(entry, channel);
  if (name === null) return null;
  return {
    name,
    transport: transport.name,
    ...channel,
    ...client,
    ...(broker && { broker: { ...broker, ...kafka, ...brokerFormats(formats) } }),
    ...(computedTarget && { computedTarget }),
  };
}

/** A channel has these members only if their keys are written. */
function readOptions(entry: ChannelEntry, bind: string): Partial<Unnamed> {
  const { values } = entry;
  return withoutNulls({
    keyHeader: values['idempotency-key-header'],
    connector: readConnector(entry, bind),
    handshake: values.handshake,
    query: values.query,
    bufferMs: values.buffer,
    effect: values.effect,
    maxConcurrentRequests: values['max-concurrent-requests'],
    isOpen: values.sensitive === false ? (true as const) : null,
  });
}

function readBind(
  entry: ChannelEntry,
  identity: PackageIdentity,
  isOriginalFormat: boolean,
): Pick<ChannelDefinition, 'bind' | 'direction'> {
  const { name, transport } = entry.values;
  const direction = entry.values.direction ?? undefined;
  const spelled = transport?.broker?.isPartitioned ? bootstrapBind(entry) : hostBind(entry);
  const bind = entry.values.bind ?? spelled;
  const unknown = { bind: '', direction: direction ?? 'both' } as const;
  if (name === null || transport === null || (entry.has('bind') && bind === undefined)) return unknown;
  const result = resolveBind({ transport, name, bind, direction, isOriginalFormat }, identity);
  if (result.ok) return result;
  if (result.problem === 'direction')
    entry.errorAt('direction', 'SUTRA.CHANNELS.DIRECTION_INVALID', result.message);
  else if (result.problem === 'missing') entry.error('SUTRA.CHANNELS.KEY_MISSING', result.message);
  else entry.errorAt('bind', 'SUTRA.CHANNELS.BIND_INVALID', result.message);
  return unknown;
}

function readConnector(
  entry: ChannelEntry,
  bind: string,
): NonNullable<ChannelDefinition['connector']> | null {
  if (!entry.has('request') && !entry.has('response')) return null;
  if (/[{}]/.test(bind))
    entry.errorAt(
      'bind',
      'SUTRA.CHANNELS.BIND_INVALID',
      'the bind is not computed; put {…} into path of request',
    );
  return connectorOf(bind, entry.values.request, entry.values.response, entry.has('auth'));
}

function readHttpClient(
  entry: ChannelEntry,
  { bind, direction, auth, connector }: Unnamed,
): Pick<Unnamed, 'timeoutMs' | 'tls' | 'service' | 'keyLifetimeMs'> {
  const { timeout: timeoutMs, tls, service, effect, 'key-lifetime': keyLifetimeMs } = entry.values;
  if (direction === 'inbound') {
    const reason = 'is for channels that send to a URL; this one is inbound';
    entry.refuse('tls', reason);
    if (auth?.kind === 'oauth2') entry.refuse('auth', `of the kind oauth2 ${reason}`);
  }
  checkTls(entry, ['http', 'https'], bind);
  if (tls?.cert !== undefined && connector?.isAnyHost === true)
    entry.errorAt(
      'tls',
      NOT_APPLICABLE,
      'any-host would sign in with this certificate at whatever host the data names',
    );
  if (effect === 'once' && keyLifetimeMs !== null)
    entry.errorAt(
      'key-lifetime',
      NOT_APPLICABLE,
      'key-lifetime limits the repetition of a request in doubt, which effect: once forbids; remove one of them',
    );
  return withoutNulls({ timeoutMs, tls, service, keyLifetimeMs });
}

function checkWebhook(entry: ChannelEntry, { direction, auth, codec, handshake, query }: Unnamed): void {
  if (auth?.kind === 'body-secret' && direction === 'outbound')
    entry.refuse(
      'auth',
      'of the kind body-secret is for channels that take messages in; this one is outbound',
    );
  else if (auth?.kind === 'body-secret' && (codec ?? 'json') !== 'json')
    entry.refuse('codec', 'must be json, because auth of the kind body-secret reads a field of a JSON body');
  else if (auth?.kind === 'body-secret')
    entry.refuse('charset', 'cannot be set, because body-secret reads UTF-8');
  if (handshake === undefined || query === undefined) return;
  if (handshake.token !== undefined && query.includes(handshake.token.parameter))
    entry.refuse('query', 'must not have the token of the handshake, which is a secret');
  if (handshake.method === 'POST' && query.includes(handshake.echo))
    entry.refuse('query', 'must not have the echo of the handshake, because a POST with it is no message');
}

/** Warns of keys that have no effect on this channel. They do no harm, so they are not errors. */
function warnOfIdleKeys(
  entry: ChannelEntry,
  { name, canReply, hasWorkers, broker }: TransportKind,
  { direction, ackMode, codec }: Unnamed,
): void {
  // Only an outbound broker channel receives nothing. An outbound HTTP channel still reads responses.
  const unread =
    broker !== undefined && direction === 'outbound' && 'it applies only to messages that arrive';
  const isUnbound = direction === 'inbound' && entry.has('queue') && entry.values.create === false;
  const warn = (key: ChannelKey, reason: string | false): void => {
    if (reason === false) return;
    const message = `${key} has no effect on this ${name} channel: ${reason}; remove it`;
    entry.get(key)?.warn('SUTRA.CHANNELS.KEY_NOT_EXECUTED', message);
  };
  const isUnanswered = !canReply || direction === 'outbound';
  warn('ack-mode', isUnanswered && ackMode === 'on-complete' && 'no sender waits for an answer here');
  warn('dedup-key', (hasWorkers || direction === 'outbound') && "an answer has its request's key");
  const replaced = direction !== 'outbound' && entry.has('dedup-key') && 'dedup-key replaces it';
  warn('idempotency-key-header', (hasWorkers && "an answer has its request's key") || unread || replaced);
  warn('payload-cap-bytes', (hasWorkers && 'only sutra.codec.max-payload-bytes bounds a result') || unread);
  warn('schema', unread);
  warn('codec', !['csv', 'xml', 'json', 'form'].includes(codec ?? '') && unread);
  warn('create', broker?.place === 'topic' && !broker.isPartitioned && 'a topic needs no creating');
  warn('exchange', isUnbound && 'with create: false the queue is not bound to it');
}
