import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { it } from 'node:test';
import { nodeFetch } from '../../base/http/node-fetch.ts';
import { fetchAnyPort } from '../../worker/http/any-port.ts';
import { eventually } from '../support/eventually.ts';
import { listen } from '../support/lines.ts';

/** The system's buffers hold far fewer pieces than this. */
const PIECE_COUNT = 512;

for (const [name, send] of [
  ["the SDK's fetch", fetchAnyPort(fetch)],
  ["the command's fetch", nodeFetch(() => undefined)],
]) {
  it(`${name} reports the pieces of a body only as the connection takes them`, async (t) => {
    const server = createServer();
    const body = 'x'.repeat(PIECE_COUNT * 65_536);
    let sentCount = 0;
    const answer = send(`http://127.0.0.1:${await listen(t, server)}`, {
      method: 'POST',
      redirect: 'manual',
      body,
      onSent: () => (sentCount += 1),
    });
    const [request, response] = await once(server, 'request');
    await eventually(() => sentCount > 0);
    assert.ok(sentCount < PIECE_COUNT);
    assert.deepEqual(
      [Number(request.headers['content-length']), (await text(request)).length],
      [body.length, body.length],
    );
    await eventually(() => sentCount === PIECE_COUNT);
    response.writeHead(401, { connection: 'close' }).end('who?');
    assert.equal(await (await answer).text(), 'who?');
  });
}

it("a program's replacement of the global fetch gets the body as a string", async () => {
  const send = fetchAnyPort(async (_url, { body }) => new Response(typeof body));
  assert.equal(await (await send('http://127.0.0.1', { body: 'x', onSent: () => {} })).text(), 'string');
});
