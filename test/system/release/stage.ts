/** The engine of one build, started through its public entry, and the one HTTP server that the fixture's packages send to. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type * as Library from '../../../server/index.ts';
import { eventually } from '../../support/eventually.ts';

/** The fixture's packages hold this address, so it is fixed. It lies below the range of ephemeral ports. */
const PEER_PORT = 28417;
export const PEER_URL = `http://127.0.0.1:${PEER_PORT}`;

/** Gives the longest durations that a release of this format allows, so that nothing in its fixture expires. */
export function lastingEnv(format: number): Record<string, string> {
  const names = [
    'EXTERNAL_TASK_MAX_LOCK_DURATION',
    'INBOX_RETENTION',
    'INSTANCE_RETENTION',
    'DEAD_LETTER_RETENTION',
  ];
  if (format >= 2)
    names.push('BUFFER_MAX_DURATION', 'RUN_RETENTION', 'RUN_IDLE_RETENTION', 'AUDIT_RETENTION');
  return Object.fromEntries(names.map((name) => [`SUTRA_${name}`, 'P36500D']));
}

export interface Peer {
  /** A status for each path that is not to be answered with 200. */
  readonly statuses: Map<string, number>;
  /** The idempotency key of the last request to each path. */
  readonly keys: Map<string, unknown>;
}

export interface Stage {
  readonly url: string;
  readonly peer: Peer;
  stop(): Promise<void>;
}

/** The engine starts only once the peer's port is ours, and stops before it is given up. */
export async function startStage(
  library: typeof Library,
  env: Readonly<Record<string, string>>,
  registered: Readonly<Record<string, Library.RegisteredFunction>>,
  statuses: Peer['statuses'] = new Map(),
): Promise<Stage> {
  const peer: Peer = { statuses, keys: new Map() };
  const server = createServer(({ url = '', headers }, response) => {
    peer.keys.set(url, headers['idempotency-key']);
    response.writeHead(peer.statuses.get(url) ?? 200, {
      'content-type': 'application/json',
      connection: 'close',
    });
    response.end('{"answered":true}');
  });
  // Another run of this test on the same machine may hold the port for a while.
  const listen = () => once(server.listen(PEER_PORT, '127.0.0.1'), 'listening').catch(() => null);
  await eventually(listen, `port ${PEER_PORT} is free`, 180_000);
  try {
    const { settings, secrets } = library.loadSettings({
      cwd: import.meta.dirname,
      env: {
        SUTRA_HTTP_PORT: '0',
        SUTRA_ADMIN_OPEN: 'true',
        SUTRA_COMPAT_CAMUNDA7: 'true',
        SUTRA_COMPAT_CAMUNDA8: 'true',
        SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT0.2S',
        ...lastingEnv(1),
        ORDERS_TOKEN: 'fixture-token',
        ...env,
      },
    });
    const log = {
      info: () => {},
      warn: () => {},
      error: (event: string, fields: unknown) => console.error(event, fields),
    };
    const engine = await library.startEngine({ settings, secrets, registered, log });
    const stop = async (): Promise<void> => {
      await engine.stop();
      await once(server.close(), 'close');
    };
    return { url: engine.url, peer, stop };
  } catch (error) {
    server.close();
    throw error;
  }
}
