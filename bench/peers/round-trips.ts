/** Counts an engine's round trips to the database, in a proxy between the two. The connection must not use TLS. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { pipeline } from 'node:stream';
import { onCleanup } from '../harness/cleanup.ts';

/** PostgreSQL ends each round trip with the message ReadyForQuery, which begins like this. */
const READY_FOR_QUERY = 'Z\0\0\0\x05';

export interface CountingProxy {
  readonly url: string;
  roundTripCount(): number;
}

export async function startCountingProxy(databaseUrl: string): Promise<CountingProxy> {
  const url = new URL(databaseUrl);
  const target = { host: url.hostname, port: Number(url.port || 5432), noDelay: true };
  let count = 0;
  const server = createServer({ noDelay: true }, (engine) => {
    const database = connect(target);
    database.on(
      'data',
      (chunk: Buffer) => (count += chunk.toString('latin1').split(READY_FOR_QUERY).length - 1),
    );
    // An error closes both sockets, and the engine reports that.
    pipeline(engine, database, engine, () => {});
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onCleanup(() => once(server.close(), 'close'));
  url.host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { url: url.href, roundTripCount: () => count };
}
