import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { describe, it } from 'node:test';
import { loadSettings } from '../../../config/load.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { flowPackage } from './packages.ts';

const CHROME = 'Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 Chrome/140.0 Safari/537.36';
const FIREFOX = 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0';
const APP = 'https://app.example';
const HOOKS = { 'user-agent': 'shop-hooks/2.1' };
const LANGUAGE = { 'accept-language': 'en' };
const JSON_TYPE = { 'content-type': 'application/json' };
const TOKEN = { authorization: 'Bearer abc' };
const [ORIGIN, HOST] = ['SUTRA.HTTP.ORIGIN_REFUSED', 'SUTRA.HTTP.HOST_REFUSED'];

const page = `steps:
  - start: page
  - reply: ="<script>alert(1)</script>"
    content-type: text/html
    headers: { Content-Security-Policy: ="default-src *", access-control-allow-origin: ="*", x-own: ="kept" }`;

async function start(t, env = {}) {
  const engine = await TestEngine.start({ database: await anyDatabase()[0].open(), env });
  t.after(() => engine.stop());
  const flows = { page, idle: 'steps: [{ wait: { timer: P1D } }]' };
  await engine.deploy(flowPackage(["name: page, transport: http, bind: 'POST /page'"], flows));
  // Not `fetch`, which sets the Host itself.
  const send = async (method, headers, path = method === 'GET' ? '/sutra/instances' : '/page') => {
    const [response] = await once(
      request(engine.url + path, { method, headers, agent: false }).end(headers['content-type'] && '{}'),
      'response',
    );
    const text = Buffer.concat(await response.toArray()).toString();
    return { status: response.statusCode, headers: response.headers, code: /"code":"(.*?)"/.exec(text)?.[1] };
  };
  const check = async (rows) => {
    for (const [code, method, headers] of rows) {
      const answer = await send(method, headers);
      assert.deepEqual(
        [answer.status, answer.code],
        [code ? 403 : 200, code ?? undefined],
        JSON.stringify(headers),
      );
    }
  };
  return { engine, send, check };
}

describe('web pages', () => {
  it('of another origin get the same code from the open admin routes', async (t) => {
    const { send } = await start(t, { SUTRA_ADMIN_OPEN: 'true' });
    assert.equal((await send('POST', { origin: APP }, '/admin/deployments')).code, ORIGIN);
  });

  it('of another origin cannot drive a default engine', async (t) => {
    const { engine, check } = await start(t);
    await check([
      [ORIGIN, 'POST', { origin: APP, 'sec-fetch-site': 'cross-site' }],
      [ORIGIN, 'POST', { origin: APP }],
      [ORIGIN, 'POST', { origin: 'null' }],
      [ORIGIN, 'POST', { origin: 'http://127.0.0.1:1', 'sec-fetch-site': 'same-site' }],
      [
        ORIGIN,
        'POST',
        { origin: APP, 'sec-fetch-site': 'cross-site', 'user-agent': `${CHROME} Electron/30` },
      ],
      [ORIGIN, 'POST', { 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': 'document' }],
      [ORIGIN, 'GET', { 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': 'iframe' }],
      [ORIGIN, 'OPTIONS', { origin: APP, 'access-control-request-method': 'POST' }],
      [HOST, 'POST', { host: 'app.example', origin: 'http://app.example' }],
      [HOST, 'GET', { host: 'app.example', 'user-agent': CHROME }],
      [
        HOST,
        'GET',
        { host: 'localhost.app.example', 'user-agent': FIREFOX, 'x-forwarded-host': 'localhost' },
      ],
      [HOST, 'GET', { host: '127.0.0.1.app.example', 'sec-fetch-site': 'same-origin' }],
      // Over plain HTTP a browser sends no Sec-Fetch-Site, and it may have another name.
      [ORIGIN, 'POST', { origin: APP, 'user-agent': FIREFOX, 'content-type': 'text/plain' }],
      [ORIGIN, 'POST', { origin: APP, 'user-agent': CHROME, ...LANGUAGE, ...JSON_TYPE, ...TOKEN }],
      [
        ORIGIN,
        'POST',
        { origin: APP, ...HOOKS, ...LANGUAGE, 'content-type': 'Text/Plain; application/json' },
      ],
      [ORIGIN, 'POST', { origin: APP, ...HOOKS, ...LANGUAGE, authorization: 'Basic YTpi' }],
      [ORIGIN, 'OPTIONS', { origin: APP, ...HOOKS, 'access-control-request-method': 'PUT' }],
      ...['null', 'http://app.example'].flatMap((origin) => [
        [HOST, 'POST', { host: 'app.example', origin, ...HOOKS, ...LANGUAGE, ...JSON_TYPE, ...TOKEN }],
        [HOST, 'POST', { host: 'app.example', origin, 'user-agent': CHROME, ...TOKEN }],
      ]),
    ]);
    assert.deepEqual((await engine.get('/sutra/instances')).body.instances, []);
    await check([
      [null, 'POST', { origin: engine.url, 'user-agent': CHROME }],
      [null, 'GET', { host: 'localhost:9', 'user-agent': CHROME, 'sec-fetch-site': 'none' }],
      [null, 'GET', { 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': 'document' }],
      [null, 'POST', { host: 'sutra.internal', origin: 'file://', 'user-agent': CHROME }],
      [null, 'GET', { host: 'sutra.internal', 'user-agent': `${CHROME} Electron/30` }],
      [null, 'POST', { host: 'sutra.internal', 'x-forwarded-for': '192.0.2.7' }],
      [
        null,
        'POST',
        { host: 'sutra.internal', 'user-agent': 'Mozilla/5.0 (Windows NT 10.0) PowerShell/7.4' },
      ],
      [null, 'POST', { 'sec-fetch-site': 'cross-site', 'user-agent': `${CHROME} Electron/30` }],
    ]);
  });

  it('are told from programs that send an Origin, on every API and under any host name', async (t) => {
    const { engine, send, check } = await start(t, {
      SUTRA_COMPAT_CAMUNDA7: 'true',
      SUTRA_COMPAT_CAMUNDA8: 'true',
    });
    const programs = [
      HOOKS,
      { ...HOOKS, 'content-type': 'text/plain' },
      { ...HOOKS, host: 'sutra.internal' },
      { ...HOOKS, host: 'sutra.internal', origin: 'http://sutra.internal' },
      { ...HOOKS, origin: 'null' },
      { ...HOOKS, ...LANGUAGE, ...JSON_TYPE },
      { 'user-agent': CHROME, ...TOKEN },
      JSON_TYPE,
      TOKEN,
    ];
    await check(programs.map((headers) => [null, 'POST', { origin: APP, ...headers }]));
    for (const path of ['/sutra/instances', '/engine-rest/process-definition', '/v2/topology']) {
      const { status, headers } = await send('GET', { origin: APP, host: 'sutra.internal', ...HOOKS }, path);
      assert.deepEqual([status, headers['access-control-allow-origin']], [200, undefined], path);
    }
    assert.equal(
      (await fetch(`${engine.url}/page`, { method: 'POST', headers: { origin: APP } })).status,
      200,
    );
  });

  it('of listed origins can, under listed names', async (t) => {
    const { send, check } = await start(t, {
      SUTRA_HTTP_CORS_ORIGINS: APP,
      SUTRA_HTTP_ALLOWED_HOSTS: 'sutra.example',
    });
    const asked = {
      origin: APP,
      'access-control-request-method': 'POST',
      'access-control-request-headers': 'authorization',
    };
    const { status, headers } = await send('OPTIONS', asked);
    assert.deepEqual(
      [status, headers['access-control-allow-origin'], headers['access-control-allow-headers']],
      [204, APP, 'authorization'],
    );
    for (const path of ['/page', '/nothing', '/sutra/external-tasks/fetch-and-lock'])
      assert.equal(
        (await send('POST', { origin: APP, 'sec-fetch-site': 'cross-site' }, path)).headers[
          'access-control-allow-origin'
        ],
        APP,
      );
    await check([
      [ORIGIN, 'POST', { origin: `${APP}:8443` }],
      [HOST, 'GET', { host: 'other.example' }],
      [null, 'GET', { host: 'Sutra.example:8080', 'user-agent': CHROME }],
      [null, 'POST', { origin: 'http://sutra.example' }],
      [ORIGIN, 'POST', { origin: 'http://sutra.example:3000' }],
    ]);
    for (const wrong of ['*', 'null', `${APP}/`, 'https://*.example'])
      assert.throws(() => loadSettings({ env: { SUTRA_HTTP_CORS_ORIGINS: wrong } }), /must be an origin/);
  });

  it("are never made of users' data", async (t) => {
    const { engine, send } = await start(t, { SUTRA_COMPAT_CAMUNDA7: 'true' });
    const { headers } = await send('POST', {});
    assert.match(headers['content-security-policy'], /^default-src 'none'.*sandbox$/);
    assert.deepEqual([headers['x-own'], headers['access-control-allow-origin']], ['kept', undefined]);
    const file = {
      type: 'File',
      value: btoa('alert(1)'),
      valueInfo: { filename: 'a.js', mimeType: 'text/javascript' },
    };
    const { id } = (
      await engine.post('/engine-rest/process-definition/key/idle/tenant-id/t/start', { variables: { file } })
    ).body;
    const read = async (more) =>
      (await send('GET', more, `/engine-rest/process-instance/${id}/variables/file/data`)).headers;
    assert.equal((await read({}))['content-type'], 'text/javascript');
    const script = await read({ 'sec-fetch-dest': 'script' });
    assert.deepEqual(
      [script['content-type'], script['x-content-type-options']],
      ['application/octet-stream', 'nosniff'],
    );
    assert.match(script['content-disposition'], /^attachment/);
  });
});
