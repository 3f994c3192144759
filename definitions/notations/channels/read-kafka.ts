/** Reads the keys that only a Kafka channel has. They have the names of Kafka's own client settings. */
import { DEFAULT_SESSION_TIMEOUT_MS, KAFKA_PORT, type BrokerAddress } from '../../../base/broker-address.ts';
import type { ChannelDefinition } from '../../model/package-model.ts';
import { withoutNulls } from '../yaml/forms.ts';
import type { ChannelEntry } from './channel-keys.ts';
import { INVALID } from './kinds.ts';

const SERVERS = 'bootstrap.servers';
const MAX_SERVERS = 20;
const MECHANISMS = {
  PLAIN: 'plain',
  'SCRAM-SHA-256': 'scram-sha-256',
  'SCRAM-SHA-512': 'scram-sha-512',
} as const;

function serversOf({ values }: ChannelEntry): string[] {
  return (values[SERVERS]?.split(',') ?? [])
    .map((server) => server.trim())
    .map((server) => (server.includes(':') ? server : `${server}:${KAFKA_PORT}`));
}

/** Returns the first of `bootstrap.servers` as a bind URL, or undefined if the channel has none. */
export function bootstrapBind(entry: ChannelEntry): string | undefined {
  const [first] = serversOf(entry);
  return first && `${entry.has('tls') ? 'kafkas' : 'kafka'}://${first}`;
}

export function readKafka(
  entry: ChannelEntry,
  { auth, bind }: Pick<ChannelDefinition, 'auth' | 'bind'>,
): Partial<Pick<BrokerAddress, 'consumer' | 'kafka'>> {
  const { values } = entry;
  if (entry.has('bind')) entry.refuse(SERVERS, 'takes the place of bind; remove one');
  if (bind.includes('[')) entry.errorAt('bind', INVALID, 'a Kafka server needs a name or an IPv4 address');
  if (auth === null) entry.refuse('sasl.mechanism', 'needs auth');
  const servers = serversOf(entry);
  const isServer = (server: string): boolean =>
    /^[\w.-]+:\d+$/.test(server) && URL.canParse(`kafka://${server}`);
  if (servers.length > MAX_SERVERS || !servers.every(isServer))
    entry.refuse(SERVERS, `must be up to ${MAX_SERVERS} of host:port, with commas between them`, INVALID);
  return {
    ...withoutNulls({ consumer: values['group.id'] }),
    kafka: {
      servers: servers.slice(1),
      mechanism: MECHANISMS[values['sasl.mechanism'] ?? 'PLAIN'],
      offsetReset: values['auto.offset.reset'] ?? 'earliest',
      sessionTimeoutMs: values['session.timeout.ms'] ?? DEFAULT_SESSION_TIMEOUT_MS,
    },
  };
}
