import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { openPgDatabase } from '../../../../engine/store/driver/pg-database.ts';
import { postgresqlOnly, type TestDatabase } from '../../../support/database.ts';

/** ReadyForQuery, outside a transaction. */
const READY = Buffer.from('Z\0\0\0\x05I');
const FAIL = { name: 'test_fail', text: 'SELECT 1 / $1::integer' };

/** What happens, in its order, when the server is ready only `delayMs` after a statement's error. */
async function eventsOfSlowAbort(serverUrl: string, delayMs: number): Promise<readonly string[]> {
  const url = new URL(serverUrl);
  const [port, host] = [Number(url.port || 5432), url.hostname];
  const events: string[] = [];
  let timer: NodeJS.Timeout | undefined;
  let hasFailed = false;
  const proxy = createServer((client) => {
    const server = connect(port, host);
    client.pipe(server);
    for (const socket of [client, server]) {
      socket.on('error', () => socket.destroy()).on('close', () => [client.destroy(), server.destroy()]);
    }
    server.on('data', (chunk: Buffer) => {
      hasFailed ||= chunk.includes('22012');
      const isHeld = hasFailed && chunk.subarray(-READY.length).equals(READY);
      client.write(isHeld ? chunk.subarray(0, -READY.length) : chunk);
      if (isHeld) timer = setTimeout(() => [events.push('ready'), client.write(READY)], delayMs);
    });
    proxy.once('ending', () => client.destroy());
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  url.host = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const database = await openPgDatabase({ url: url.href, poolMax: 1 });
  try {
    await assert.rejects(database.run(FAIL, [0]), { code: '22012' });
    return [...events, 'failed'];
  } finally {
    clearTimeout(timer);
    proxy.emit('ending');
    proxy.close();
    await database.close();
  }
}

for (const target of postgresqlOnly()) {
  describe(`a failure on ${target.name}`, () => {
    let store: TestDatabase;
    before(async () => {
      store = await target.create();
    });
    after(() => store.drop());

    it('R5: is told when the server has let go of its locks', async () => {
      assert.deepEqual(await eventsOfSlowAbort(store.url ?? '', 50), ['ready', 'failed']);
    });

    it('is told all the same when the server falls silent behind it', async () => {
      assert.deepEqual(await eventsOfSlowAbort(store.url ?? '', 600_000), ['failed']);
    });
  });
}
