/** The engine inside the servers that applications have: Express, Fastify and node:http. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http, { Agent, createServer, request } from 'node:http';
import { after, before, describe, it } from 'node:test';
import express from 'express';
import Fastify from 'fastify';
import { WebSocket } from 'ws';
import { loadSettings, startEngine } from '../../server/index.ts';
import { Client, Worker } from '../../worker/index.ts';
import { openTab } from '../console/tab.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { collectingLog, TestEngine } from '../support/engine.ts';
import { eventually } from '../support/eventually.ts';
import { offerUpgrade } from '../support/offer-upgrade.ts';

const files = {
  'package.yaml': "labels: { tenant: acme, module: shop, version: '1' }",
  'channels.yaml': `channels:
  - { name: quotes, transport: http, bind: 'POST /quotes' }
  - { name: price, transport: pull }`,
  'flows/quote.yaml': `steps:
  - start: quotes
    variable: asked
  - call: price
    input: { count: =asked.count }
    output: priced
  - reply: =priced`,
};

const FETCH_PATH = '/sutra/external-tasks/fetch-and-lock';
const FETCH = { workerId: 'java', channels: ['price'], asyncResponseTimeout: 'PT0S' };

async function listening(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}

/** Each has a route `/own` that reads a JSON body. */
const frameworks = {
  'Express, below a mount path': (handler) => {
    const app = express();
    app.use('/apps/flow', handler).use(express.json());
    app.post('/own', (given, response) => void response.json(given.body));
    return listening(createServer(app));
  },
  Fastify: async (handler) => {
    const app = Fastify();
    app.addHook('onRequest', (given, reply, done) => handler(given.raw, reply.raw, done));
    app.post('/own', (given) => given.body);
    await app.listen({ port: 0, host: '127.0.0.1' });
    return app.server;
  },
  'node:http': (handler) =>
    listening(createServer((given, response) => handler(given, response, () => given.pipe(response)))),
};

const post = (url, body) =>
  fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });

function originOf(t, server) {
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${server.address().port}`;
}

for (const target of anyDatabase()) {
  const start = async (env = {}) => {
    const log = collectingLog();
    const loaded = loadSettings({
      env: { SUTRA_AUTH_MODE: 'off', SUTRA_ADMIN_OPEN: 'true', ...env },
      cwd: import.meta.dirname,
    });
    return Object.assign(
      await startEngine({ ...loaded, log, database: await target.open(), listen: false }),
      { log },
    );
  };

  describe(`a mounted engine on ${target.name}`, () => {
    let engine;
    before(async () => {
      engine = await start();
    });
    after(() => engine.stop());

    const mounted = async (t, framework = frameworks['node:http']) => {
      const handler = engine.handler('/apps/flow');
      const server = await framework(handler);
      const origin = originOf(t, server);
      const url = `${origin}/apps/flow`;
      const api = new TestEngine({ url }, null);
      await api.deploy(files);
      return { server, handler, origin, url, api };
    };

    it('has no port of its own', () => {
      assert.deepEqual([engine.port, engine.url], [0, '']);
      assert.ok(!process.getActiveResourcesInfo().includes('TCPServerWrap'));
      for (const prefix of ['flow', '/flow/', '/', '/a b', '/..', {}])
        assert.throws(() => engine.handler(prefix), TypeError);
    });

    it('cannot be mounted unless sutra.auth.mode is stated', async (t) => {
      const unstated = await start({ SUTRA_AUTH_MODE: undefined });
      t.after(() => unstated.stop());
      assert.throws(() => unstated.handler('/flow'), { code: 'SUTRA.CONFIG.AUTH_MODE_MISSING' });
    });

    it('listens on an address that other machines reach only if sutra.auth.mode is stated', async (t) => {
      const loaded = (env) =>
        loadSettings({
          env: { SUTRA_HTTP_PORT: '0', SUTRA_DATA_DIR: 'memory:', ...env },
          cwd: import.meta.dirname,
        });
      for (const host of ['0.0.0.0', '::'])
        await assert.rejects(startEngine(loaded({ SUTRA_HTTP_HOST: host })), {
          code: 'SUTRA.CONFIG.AUTH_MODE_MISSING',
          message: /can reach the host .* sutra\.auth\.mode/,
        });
      const stated = loaded({ SUTRA_HTTP_HOST: '0.0.0.0', SUTRA_AUTH_MODE: 'off' });
      const open = await startEngine({ ...stated, log: collectingLog(), database: await target.open() });
      t.after(() => open.stop());
      assert.equal((await fetch(`http://127.0.0.1:${open.port}/sutra/instances`)).status, 200);
    });

    it('refuses settings with an unknown field', async () => {
      const { settings, secrets } = loadSettings({ env: {}, cwd: import.meta.dirname });
      await assert.rejects(startEngine({ settings: { ...settings, port: 9 }, secrets, listen: false }), {
        code: 'SUTRA.CONFIG.INVALID',
        message: /no field "port" \[SUTRA\.CONFIG\.FIELD_UNKNOWN\]/,
      });
    });

    for (const [name, framework] of Object.entries(frameworks)) {
      it(`serves messages, long polls and streams in ${name}, and leaves the application its routes`, async (t) => {
        const { server, handler, origin, url: baseUrl, api } = await mounted(t, framework);
        server.on('upgrade', handler.upgrade);
        for (const transport of ['poll', 'stream']) {
          const channels = { price: ({ body }) => ({ total: body.count * 3, transport }) };
          const worker = new Worker({ baseUrl, transport, channels });
          await worker.start();
          const sent = await new Client({ baseUrl })
            .send('/quotes', { count: 2 })
            .finally(() => worker.stop());
          assert.deepEqual(sent.reply, { total: 6, transport });
        }
        assert.equal((await api.get('/sutra/instances?limit=1')).body.instances.length, 1);
        assert.equal((await api.get('?a=1')).body.code, 'SUTRA.HTTP.ROUTE_UNKNOWN');
        assert.deepEqual(await (await post(`${origin}/own`, { a: 1 })).json(), { a: 1 });
        await assert.rejects(once(new WebSocket(`${origin}/apps/flowers`), 'open'), /hang up/);
      });

      it(`serves requests that offer h2c in ${name}, with their bodies and on one connection`, async (t) => {
        const { server, handler, origin, url } = await mounted(t, framework);
        const sockets = [];
        server.on('upgrade', handler.upgrade).on('connection', (socket) => sockets.push(socket));
        const send = offerUpgrade(t);
        const listenerCounts = new Set();
        for (const headers of [
          {},
          { 'transfer-encoding': 'chunked' },
          { expect: '100-continue' },
          { upgrade: 'TLS/1.2' },
        ]) {
          for (const body of [{ a: 'é' }, { a: 'x'.repeat(90_000) }])
            assert.deepEqual(await send(`${origin}/own`, body, headers), [200, body]);
          assert.deepEqual(await send(`${url}${FETCH_PATH}`, FETCH, headers), [200, { tasks: [] }]);
          assert.equal((await send(`${url}/sutra/health/ready`))[0], 200);
          const socket = sockets.at(-1);
          listenerCounts.add(socket.eventNames().flatMap((event) => socket.listeners(event)).length);
        }
        assert.equal(listenerCounts.size, 1);
        // From Node 26 on, each of the 12 requests with a body ends its connection.
        assert.equal(sockets.length, Number.parseInt(process.versions.node, 10) < 26 ? 1 : 13);
      });
    }

    it("serves an offer of h2c once with two handlers, and leaves the application's listener its paths", async (t) => {
      const { server, handler, origin, url } = await mounted(t);
      const send = offerUpgrade(t);
      server.on('upgrade', handler.upgrade).on('upgrade', engine.handler('/other').upgrade);
      assert.deepEqual(await send(`${origin}/own`, { a: 1 }), [200, { a: 1 }]);
      server.on('upgrade', (given, socket) => {
        if (given.url === '/own') setImmediate(() => socket.end('HTTP/1.1 418 Mine\r\n\r\n'));
      });
      assert.deepEqual(await send(`${url}${FETCH_PATH}`, FETCH), [200, { tasks: [] }]);
      assert.deepEqual(await send(`${origin}/own`), [418, null]);
    });

    it("serves offers of h2c on a runtime that does not export Node's connection listener", async (t) => {
      const { server, handler, origin, url } = await mounted(t);
      server.on('upgrade', handler.upgrade);
      const listener = Reflect.get(http, '_connectionListener');
      assert.ok(Reflect.deleteProperty(http, '_connectionListener'));
      t.after(() => Reflect.set(http, '_connectionListener', listener));
      const send = offerUpgrade(t);
      assert.deepEqual(await send(`${origin}/own`, { a: 1 }), [200, { a: 1 }]);
      assert.equal((await send(`${url}/sutra/health/ready`))[0], 200);
    });

    it('refuses an offer of h2c with more headers than Node keeps', async (t) => {
      const { server, handler, origin } = await mounted(t);
      server.on('upgrade', handler.upgrade);
      const headers = { a: Array.from({ length: 1_100 }, () => '1') };
      assert.deepEqual(await offerUpgrade(t)(`${origin}/own`, {}, headers), [431, null]);
    });

    it('serves at the root, and says so if a body parser came first', async (t) => {
      const origin = originOf(
        t,
        await listening(createServer(express().use(express.json(), engine.handler()))),
      );
      assert.equal((await fetch(`${origin}/sutra/health/ready`)).status, 200);
      const answer = await post(`${origin}/sutra/runs`, { name: 'a' });
      assert.deepEqual([answer.status, (await answer.json()).code], [500, 'SUTRA.HTTP.BODY_CONSUMED']);
    });

    it('says what is missing if the server does not pass upgrades on', async (t) => {
      const { url } = await mounted(t);
      const [, answer] = await once(new WebSocket(`${url}/sutra/streams`), 'unexpected-response');
      assert.match(Buffer.concat(await answer.toArray()).toString(), /UPGRADE_REQUIRED.*handler\.upgrade/);
    });

    it('hands no task to a long poll whose client has left', async (t) => {
      const { api } = await mounted(t);
      const leaving = new AbortController();
      const demand = { workerId: 'gone', channels: ['late'], asyncResponseTimeout: 'PT20S' };
      const poll = api.call('POST', '/sutra/external-tasks/fetch-and-lock', demand, {}, leaving.signal);
      const openCount = async () =>
        Number(/^sutra_http_requests_open (\d+)/m.exec((await api.get('/metrics')).body)[1]);
      await eventually(async () => (await openCount()) === 2);
      leaving.abort();
      await assert.rejects(poll);
      await eventually(async () => (await openCount()) === 1);
      await new Client({ baseUrl: api.url }).enqueue('late', 1);
      assert.equal((await api.fetchTask('late')).attempts, 1);
    });

    if (!hasBrowser) return;

    it('shows its console below the prefix, by a deep link and by the links within', async (t) => {
      const { url, api } = await mounted(t, frameworks.Fastify);
      const browser = await launchBrowser();
      t.after(() => browser.close());
      const [{ id }] = (await api.get('/sutra/instances')).body.instances;
      const tab = await openTab(browser, `${url}/console/instances/${id}`);
      await tab.page.locator('.djs-container').waitFor();
      const links = await tab.page
        .locator('a[href^="/"]')
        .evaluateAll((all) => all.map((each) => each.getAttribute('href')));
      assert.deepEqual(
        links.filter((href) => !href.startsWith('/apps/flow/console')),
        [],
      );
      await tab.page.getByRole('link', { name: 'Deployments', exact: true }).click();
      await tab.page.waitForURL(`${url}/console/deployments`);
      await tab.see('shop');
      await tab.page.goto(`${url}/console`);
      await tab.loaded();
      await tab.close();
    });
  });

  it(`links to Camunda 7's resources with the prefix and the client's scheme, on ${target.name}`, async (t) => {
    const engine = await start({ SUTRA_COMPAT_CAMUNDA7: 'true' });
    t.after(() => engine.stop());
    const url = `${originOf(t, await frameworks['node:http'](engine.handler('/flow')))}/flow`;
    const href = `${url}/engine-rest/deployment/${await new TestEngine({ url }, null).deploy(files)}`;
    const linkWith = async (headers) => (await (await fetch(href, { headers })).json()).links[0].href;
    assert.equal(await linkWith({}), href);
    assert.equal(await linkWith({ 'x-forwarded-proto': 'https' }), href.replace('http:', 'https:'));
  });

  describe(`the end of a mounted engine on ${target.name}`, () => {
    it("answers what waits, and leaves the application's connections open", async (t) => {
      const engine = await start({ SUTRA_HTTP_MAX_HOLD: 'PT0S', SUTRA_LOG_LEVEL: 'warn' });
      t.after(() => engine.stop());
      const origin = originOf(t, await frameworks['node:http'](engine.handler('/flow')));
      const api = new TestEngine({ url: `${origin}/flow` }, null);
      await api.deploy(files);
      const running = await api.post('/quotes', { count: 1 });
      assert.equal(running.headers.get('location'), `/flow/sutra/instances/${running.body.instanceId}`);
      assert.equal(running.headers.get('keep-alive'), 'timeout=5');
      const agent = new Agent({ keepAlive: true });
      const get = async (path) => {
        const [answer] = await once(request(origin + path, { agent }).end(), 'response');
        await answer.toArray();
        return answer;
      };
      await get('/flow/sutra/health/ready');
      const poll = api.fetchTasks('idle');
      await eventually(async () => /^sutra_http_requests_open 2/m.test((await api.get('/metrics')).body));
      assert.deepEqual(await engine.stop(), { unfinished: [] });
      assert.deepEqual(await poll, []);
      assert.equal((await get('/own')).req.reusedSocket, true);
      assert.equal((await get('/flow/sutra/instances')).statusCode, 503);
      assert.deepEqual(
        engine.log.lines.filter((line) => !line.startsWith('warn ')),
        [],
      );
    });
  });
}
