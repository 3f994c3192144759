import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { Worker, WorkerOptionsError } from '../../worker/index.ts';
import { eventually } from '../support/eventually.ts';
import { KEPT_LOCK } from '../support/locks.ts';
import { done, scene } from './scene.ts';
import { answer, handOut, refuse, task, usual } from './scripted-peer.ts';
import { nextEvent } from './watching.ts';

const jwtFor = (ms) =>
  `e30.${Buffer.from(JSON.stringify({ exp: (Date.now() + ms) / 1000 })).toString('base64url')}.x`;
const empty = (call) => answer(call, 200, { tasks: [] });

async function withServer(port, listener, act) {
  const server = createServer(listener);
  await new Promise((resolve, reject) => server.once('error', reject).listen(port, '127.0.0.1', resolve));
  try {
    await act(`http://127.0.0.1:${server.address().port}`);
  } finally {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  }
}

describe("a worker's credentials", () => {
  it('sends a key with every call', () =>
    scene(
      { 'fetch-and-lock': handOut(task('t1')) },
      done,
      async ({ peer }) => {
        await peer.until('complete', 1);
        assert.deepEqual(
          new Set(peer.calls.map(({ headers }) => headers.authorization)),
          new Set(['Bearer key-1']),
        );
      },
      { auth: 'key-1' },
    ));

  it('asks its function again after a 401, and only then', async () => {
    let count = 0;
    const check = (call) =>
      call.headers.authorization === 'Bearer token-1'
        ? refuse(call, 401, 'SUTRA.AUTH.UNAUTHENTICATED')
        : usual(call);
    await scene(
      { 'fetch-and-lock': check },
      done,
      async ({ worker }) => {
        await worker.ready();
        assert.equal(count, 2);
      },
      { auth: () => `token-${(count += 1)}` },
    );
  });

  it('renews a token by client credentials before it expires', async () => {
    const asked = [];
    const provider = async (request, response) => {
      asked.push([request.headers.authorization, await text(request)]);
      response.end(JSON.stringify({ access_token: `token-${asked.length}`, expires_in: 4 }));
    };
    await withServer(
      0,
      (...args) => void provider(...args),
      (tokenUrl) =>
        scene(
          { 'fetch-and-lock': empty },
          done,
          async ({ peer, lines }) => {
            await eventually(() => peer.calls.at(-1)?.headers.authorization === 'Bearer token-2');
            assert.deepEqual(asked[0], [
              `Basic ${btoa('a%3Ab:s3cret')}`,
              'grant_type=client_credentials&scope=work',
            ]);
            assert.deepEqual(lines, []);
          },
          { auth: { tokenUrl, clientId: 'a:b', clientSecret: 's3cret', scope: 'work' } },
        ),
    );
  });

  it("says why it has no token, without the provider's text", () =>
    withServer(
      0,
      (_request, response) => response.writeHead(401).end('{"error":"invalid_client","hint":"s3cret"}'),
      (tokenUrl) =>
        scene(
          {},
          done,
          async ({ peer, lines }) => {
            await eventually(() => lines.length > 0);
            assert.match(lines[0], /the token endpoint answered 401 invalid_client/);
            assert.doesNotMatch(lines.join(), /s3cret/);
            assert.equal(peer.calls.length, 0);
          },
          { auth: { tokenUrl, clientId: 'a', clientSecret: 's3cret' } },
        ),
    ));

  it('stops before any fetch when its fixed token is too short', () =>
    scene(
      {},
      done,
      async ({ peer, worker }) => {
        await eventually(() => worker.state === 'stopped');
        assert.match(worker.health().lastError, /expires within tokenMargin/);
        assert.equal(peer.calls.length, 0);
      },
      { auth: jwtFor(200_000) },
    ));

  it('stops fetching when its fixed token nears its end, and finishes its task first', async () => {
    const work = {};
    work.promise = new Promise((resolve) => (work.resolve = resolve));
    await scene(
      {
        'fetch-and-lock': (call) =>
          call.number === 1 ? answer(call, 200, { tasks: [task('t1')] }) : empty(call),
      },
      () => work.promise,
      async ({ peer, worker }) => {
        const stopped = nextEvent(worker, 'stopped');
        await eventually(() => worker.state === 'draining');
        await peer.until('extend-lock', peer.callsOf('extend-lock').length + 1);
        work.resolve({ ok: true });
        assert.match((await stopped).reason.message, /could not be renewed/);
        assert.deepEqual([peer.callsOf('complete').length, peer.callsOf('unlock').length], [1, 0]);
      },
      { auth: jwtFor(102_000), tokenMargin: 'PT100S', pollTimeout: 'PT0S', lockDuration: KEPT_LOCK },
    );
  });

  it('fetches nothing while renewals fail and the token is about to expire, and resumes after one succeeds', async () => {
    let state = 'first';
    const auth = () => {
      if (state === 'down') throw new Error('the provider is down');
      const token = {
        token: state,
        expiresAt: new Date(Date.now() + (state === 'first' ? 3_000 : 3_600_000)),
      };
      if (state === 'first') state = 'down';
      return token;
    };
    await scene(
      { 'fetch-and-lock': empty },
      done,
      async ({ peer, worker }) => {
        await nextEvent(worker, 'poll-failed');
        const count = peer.calls.length;
        await nextEvent(worker, 'poll-failed');
        assert.equal(peer.calls.length, count);
        state = 'second';
        await eventually(() => peer.calls.at(-1).headers.authorization === 'Bearer second');
      },
      { auth },
    );
  });

  it('goes on fetching while its function returns a cached token', async () => {
    let count = 0;
    const auth = () => {
      count += 1;
      return { token: 'cached', expiresAt: new Date(Date.now() + 2_000) };
    };
    await scene(
      { 'fetch-and-lock': empty },
      done,
      async ({ peer, lines }) => {
        await eventually(() => count >= 2);
        const callCount = peer.calls.length;
        await eventually(() => peer.calls.length > callCount + 1 || lines.length > 0);
        assert.deepEqual(lines, []);
      },
      { auth },
    );
  });

  it('refuses options that cannot work, and shows no secret', () => {
    const make = (more) => () =>
      new Worker({ baseUrl: 'http://127.0.0.1', channels: { work: done }, ...more });
    assert.throws(
      make({ auth: 'a\nsecret' }),
      (error) => error instanceof WorkerOptionsError && !/secret/.test(error.message),
    );
    assert.throws(
      make({ auth: { tokenUrl: 'http://127.0.0.1', clientId: 'a' } }),
      /auth\.clientSecret must be/,
    );
    assert.throws(make({ tenant: 'acme' }), /tenant has an effect only together with release/);
  });
});

describe('a worker whose engine listens on a port that browsers block', () => {
  it('reaches it', () =>
    withServer(
      10_080,
      (_request, response) => response.end('{"tasks":[]}'),
      async (baseUrl) => {
        const worker = new Worker({ transport: 'poll', baseUrl, channels: { work: done }, log: () => {} });
        const failed = new Promise((resolve) =>
          worker.on('poll-failed', ({ error }) => resolve(error.message)),
        );
        await worker.start();
        const failure = await Promise.race([worker.ready(), failed]);
        await worker.stop();
        assert.equal(failure, undefined);
      },
    ));
});
