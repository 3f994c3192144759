/** Servers on loopback that stand between a program and its engine: a slow line, a company's proxy, and an end of TLS. */
import { once } from 'node:events';
import { createServer as createHttpServer, request as httpRequest } from 'node:http';
import { connect, createServer } from 'node:net';
import { setTimeout } from 'node:timers/promises';
import { createServer as createTlsServer } from 'node:tls';

/** Only `forwardProxy` resolves this name. */
export const OUTSIDE_HOST = 'engine.test';
export const PROXY_PASSWORD = 'p@ss:w%rd';

/** Listens until the test ends, and returns the port. */
export async function listen(t, server) {
  const sockets = new Set();
  server.on('connection', (socket) => sockets.add(socket));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(async () => {
    for (const socket of sockets) socket.destroy();
    await once(server.close(), 'close');
  });
  return server.address().port;
}

/** Connects to the port, and closes each socket with the other. */
function farEnd(near, port) {
  const far = connect(Number(port), '127.0.0.1');
  near.on('error', () => {}).on('close', () => far.destroy());
  return far.on('error', () => {}).on('close', () => near.destroySoon());
}

/**
 * A line that takes bytes at once, as a proxy with a large buffer does, and delivers them at its rate and after its delay.
 * `onUpload` gets the bytes that a connection has sent so far, and `onDownload` those that have reached it. Each may return `cut`, and
 * `onUpload` also `freeze`.
 */
export async function slowLine(
  t,
  targetUrl,
  { bytesPerMs = Infinity, delayMs = 0, onUpload = (_bytes) => null, onDownload = (_bytes) => null },
) {
  const line = { url: '', deliveredBytes: 0 };
  const carry = (from, to, fateOf, onDelivered = (_bytes) => null) => {
    const closed = new AbortController();
    to.on('close', () => closed.abort());
    let [freeAt, sent] = [0, Promise.resolve()];
    const deliver = async (packet, dueAt) => {
      await setTimeout(Math.max(dueAt - performance.now(), 0), null, { signal: closed.signal });
      line.deliveredBytes += packet.length;
      to.write(packet);
      if (onDelivered(to.bytesWritten) === 'cut') to.destroy();
    };
    const send = (chunk) => {
      // A packet takes at most half a second.
      const packet = chunk.subarray(0, bytesPerMs * 500);
      freeAt = Math.max(freeAt, performance.now()) + packet.length / bytesPerMs;
      const dueAt = freeAt + delayMs;
      sent = sent.then(() => deliver(packet, dueAt)).catch(() => {});
      if (packet.length < chunk.length) send(chunk.subarray(packet.length));
    };
    from.on('data', (chunk) => {
      const fate = fateOf(from.bytesRead);
      if (fate === 'cut') from.destroy();
      else if (fate === 'freeze') from.pause();
      else send(chunk);
    });
  };
  const server = createServer((near) => {
    const far = farEnd(near, new URL(targetUrl).port);
    carry(near, far, onUpload);
    carry(far, near, () => null, onDownload);
  });
  line.url = `http://127.0.0.1:${await listen(t, server)}`;
  return line;
}

/** A proxy that asks for a password, and finds every name on loopback. `seen` lists the requests that it has let through. */
export async function forwardProxy(t) {
  const seen = [];
  const admits = ({ headers, method, url }) =>
    headers['proxy-authorization'] === `Basic ${btoa(`ada:${PROXY_PASSWORD}`)}` &&
    seen.push(`${method} ${url}`);
  const server = createHttpServer((request, response) => {
    if (!admits(request)) return response.writeHead(407).end();
    const { port, pathname, search } = new URL(request.url);
    return passOn(request, response, port, pathname + search);
  });
  server.on('connect', (request, near) => {
    if (!admits(request)) return near.on('error', () => {}).end('HTTP/1.1 407 Sign in\r\n\r\n');
    near.write('HTTP/1.1 200 OK\r\n\r\n');
    return near.pipe(farEnd(near, request.url.split(':').at(-1))).pipe(near);
  });
  return {
    url: `http://ada:${encodeURIComponent(PROXY_PASSWORD)}@127.0.0.1:${await listen(t, server)}`,
    seen,
  };
}

/** Passes a request on to a port. If `isLost` resolves with true, the answer is dropped with the connection. */
export function passOn(request, response, port, path = request.url, isLost = async () => false) {
  const { method, headers } = request;
  const onward = httpRequest({ host: '127.0.0.1', port, path, method, headers, agent: false });
  const answerWith = async (answer) =>
    (await isLost())
      ? response.destroy()
      : answer.pipe(response.writeHead(answer.statusCode, answer.headers));
  onward.on('response', (answer) => void answerWith(answer)).on('error', () => response.destroy());
  response.on('close', () => onward.destroy());
  request.pipe(onward);
}

/** Returns the engine's URL under `OUTSIDE_HOST`. With a certificate, TLS ends in front of the engine. */
export async function outsideUrl(t, engineUrl, certificate) {
  const { port } = new URL(engineUrl);
  if (certificate === undefined) return `http://${OUTSIDE_HOST}:${port}`;
  const { cert, key } = certificate;
  const server = createTlsServer({ cert, key }, (near) => near.pipe(farEnd(near, port)).pipe(near));
  return `https://${OUTSIDE_HOST}:${await listen(t, server)}`;
}
