/** Reads the keys that only a Kafka channel has. They have the names of Kafka's own client settings. */
import { DEFAULT_SESSION_TIMEOUT_MS, KAFKA_PORT, type BrokerAddress } from '../../../base/broker-address.ts';
import type { ChannelDefinition } from '../../model/package-model.ts';
import type { YamlEntry } from '../yaml/reader.ts';

const INVALID = 'SUTRA.CHANNELS.VALUE_INVALID';
const NOT_APPLICABLE = 'SUTRA.CHANNELS.KEY_NOT_APPLICABLE';
const SERVERS = 'bootstrap.servers';
const MAX_SERVERS = 20;
/** Kafka's default for `group.max.session.timeout.ms`. */
const MAX_SESSION_TIMEOUT_MS = 1_800_000;
const MECHANISMS = {
  PLAIN: 'plain',
  'SCRAM-SHA-256': 'scram-sha-256',
  'SCRAM-SHA-512': 'scram-sha-512',
} as const;

function serversOf(entry: YamlEntry): string[] {
  const written = entry.text(SERVERS)?.split(',') ?? [];
  return written
    .map((server) => server.trim())
    .map((server) => (server.includes(':') ? server : `${server}:${KAFKA_PORT}`));
}

/** Returns the first of `bootstrap.servers` as a bind URL, or undefined if the channel has none. */
export function bootstrapBind(entry: YamlEntry): string | undefined {
  const [first] = serversOf(entry);
  return first && `${entry.has('tls') ? 'kafkas' : 'kafka'}://${first}`;
}

export function readKafka(
  entry: YamlEntry,
  { direction, auth, bind }: Pick<ChannelDefinition, 'direction' | 'auth' | 'bind'>,
): Partial<Pick<BrokerAddress, 'consumer' | 'kafka'>> {
  const refuse = (key: string, reason: string): void => {
    if (entry.has(key)) entry.error(NOT_APPLICABLE, `${key} ${reason}`, key);
  };
  if (entry.has('bind')) refuse(SERVERS, 'takes the place of bind; remove one');
  if (bind.includes('[')) entry.error(INVALID, 'a Kafka server needs a name or an IPv4 address', 'bind');
  if (auth === null) refuse('sasl.mechanism', 'needs auth');
  if (direction === 'outbound')
    for (const key of ['group.id', 'auto.offset.reset', 'session.timeout.ms'])
      refuse(key, 'is for channels that take messages in');
  const servers = serversOf(entry);
  const isServer = (server: string): boolean =>
    /^[\w.-]+:\d+$/.test(server) && URL.canParse(`kafka://${server}`);
  if (servers.length > MAX_SERVERS || !servers.every(isServer))
    entry.error(
      INVALID,
      `${SERVERS} must be up to ${MAX_SERVERS} of host:port, with commas between them`,
      SERVERS,
    );
  const group = entry.text('group.id');
  if (group !== undefined && !/^[^\p{Cc}]{1,255}$/u.test(group))
    entry.error(INVALID, 'group.id must have 1 to 255 characters', 'group.id');
  const mechanism = entry.choice('sasl.mechanism', ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const);
  return {
    ...(group !== undefined && { consumer: group }),
    kafka: {
      servers: servers.slice(1),
      mechanism: MECHANISMS[mechanism ?? 'PLAIN'],
      offsetReset: entry.choice('auto.offset.reset', ['earliest', 'latest'] as const) ?? 'earliest',
      sessionTimeoutMs:
        entry.integer('session.timeout.ms', 1_000, MAX_SESSION_TIMEOUT_MS) ?? DEFAULT_SESSION_TIMEOUT_MS,
    },
  };
}
