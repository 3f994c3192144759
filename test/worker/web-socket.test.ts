import assert from 'node:assert/strict';
import { once } from 'node:events';
import { it } from 'node:test';
import { WebSocketServer } from 'ws';
import { openWebSocket } from '../../worker/stream/web-socket.ts';

/** Listens on the first free one of some ports that the standard `WebSocket` refuses. */
async function listenOnBlockedPort() {
  for (const port of [10_080, 6_665, 6_666, 6_667, 6_668]) {
    const server = new WebSocketServer({ host: '127.0.0.1', port });
    if (await once(server, 'listening').catch(() => null)) return server;
  }
  return assert.fail('all of the ports are in use');
}

it('a stream reaches a port that browsers block, on every version of Node', async (t) => {
  const server = await listenOnBlockedPort();
  t.after(() => new Promise((resolve) => server.close(resolve)));
  const socket = openWebSocket(`ws://127.0.0.1:${server.address().port}`, {});
  const first = await new Promise((resolve) => {
    for (const name of ['open', 'error']) socket.addEventListener(name, () => resolve(name));
  });
  socket.close();
  assert.equal(first, 'open');
});
