import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { after, before, describe, it } from 'node:test';
import { decodeJwt } from 'jose';
import { compilePackage } from '../../../definitions/package/package.ts';
import { filesOf } from '../../definitions/package/scenarios/scenario-package.ts';
import { flowPackage } from '../../features/perimeter/packages.ts';
import { certificate } from '../../support/certificates.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { CLIENT_SECRET, startProvider } from '../../support/oidc-provider.ts';
import { startService } from './service.ts';

const CALL = 'steps: [{ call: api, output: answer }]';
const OAUTH = "kind: oauth2, client-id: shop, reference: 'env:CLIENT_SECRET'";

describe('a channel that calls a real API', () => {
  const [authority, stranger] = [certificate('private'), certificate('stranger')];
  const [own, client] = [certificate('localhost', authority), certificate('shop', authority)];
  let engine, database, service, issuer;
  let version = 0;
  before(async () => {
    [service, issuer] = [await startService(), await startService()];
    database = await anyDatabase()[0].open();
    const env = {
      ...{ CLIENT_SECRET, TOKEN: 'plain/words', CA: authority.cert, STRANGER: stranger.cert },
      ...{ CERT: client.cert, KEY: client.key, OTHER_KEY: stranger.key },
      SUTRA_OUTBOX_RETRY_BASE_DELAY: 'PT1H',
      SUTRA_OUTBOX_RETRY_MAX_DELAY: 'PT1H',
      SUTRA_OUTBOUND_ALLOW: '127.0.0.1,localhost',
    };
    engine = await TestEngine.start({ database, env });
  });
  after(async () => {
    await engine.stop();
    for (const { server } of [service, issuer]) server.close().closeAllConnections();
  });

  function deploy(keys, url = service.url, step = CALL) {
    for (const each of [service, issuer]) Object.assign(each, { seen: [], script: [] });
    const channel = `name: api, transport: http, bind: '${url}', response: {}, ${keys}`;
    return engine.deploy(flowPackage([channel], { step }, `m${(version += 1)}`));
  }
  const begin = async () =>
    (await engine.post(`/sutra/processes/step/start?module=m${version}`, {})).body.instanceId;
  const run = async () => (await engine.ended(await begin())).status;
  async function failure() {
    const id = await begin();
    const { state, lastError } = await eventually(async () =>
      (await engine.get(`/sutra/deliveries?instanceId=${id}`)).body.deliveries.find((each) => each.lastError),
    );
    return { id, text: `${state}: ${lastError}` };
  }
  async function listen(t, server) {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close().closeAllConnections());
    return server.address().port;
  }
  const token = (value, more = {}) => [
    200,
    JSON.stringify({ access_token: value, token_type: 'Bearer', ...more }),
  ];
  const bearers = () => service.seen.map(({ headers }) => headers.authorization.slice('Bearer '.length));

  it('gets one token from a real provider for many requests at once', async (t) => {
    const provider = await startProvider({ shop: {} });
    t.after(() => provider.stop());
    await deploy(`auth: { ${OAUTH}, token-url: '${provider.issuer}/token' }`);
    assert.deepEqual(new Set(await Promise.all(Array.from({ length: 12 }, run))), new Set(['completed']));
    assert.deepEqual([new Set(bearers()).size, decodeJwt(bearers()[0]).client_id], [1, 'shop']);
    await deploy(
      `auth: { kind: oauth2, client-id: shop, reference: 'env:TOKEN', token-url: '${provider.issuer}/token' }`,
    );
    assert.match((await failure()).text, /^poisoned: the token endpoint answered 401: .*invalid_client/);
  });

  it('renews a token that has expired or is refused, and gives up when the new one is refused too', async () => {
    await deploy(
      `auth: { ${OAUTH}, token-url: '${issuer.url}', scope: a b, audience: api, client-auth: body }`,
    );
    issuer.script = [
      token('brief', { expires_in: '0.001' }),
      token('second'),
      token('third'),
      token('fourth'),
    ];
    service.script = [[204], [204], [401], [204], [401], [401, 'fourth is no good']];
    for (let count = 0; count < 3; count += 1) assert.equal(await run(), 'completed');
    assert.equal((await failure()).text, 'poisoned: the peer answered 401: *** is no good');
    assert.deepEqual(bearers(), ['brief', 'second', 'second', 'third', 'third', 'fourth']);
    assert.deepEqual(Object.fromEntries(new URLSearchParams(issuer.seen[0].body)), {
      ...{ grant_type: 'client_credentials', scope: 'a b', audience: 'api' },
      ...{ client_id: 'shop', client_secret: CLIENT_SECRET },
    });
  });

  it('sends nothing without a token, and asks only where the operator allows', async () => {
    for (const [answer, expected] of [
      [
        [503, `down for ${CLIENT_SECRET}`],
        /^\w+(?<!poisoned): the token endpoint answered 503: down for \*\*\*$/,
      ],
      [[200, '{"jwt":"abc"}'], /^poisoned: .* has no access_token of the type Bearer$/],
      [[400, '{"error":"temporarily_unavailable"}'], /^\w+(?<!poisoned): .* answered 400/],
      [[403, '', { 'retry-after': '3600' }], /^\w+(?<!poisoned): .* answered 403/],
      [[200, '{"error":"server_error"}'], /^\w+(?<!poisoned): .* has no access_token/],
      [[200, '<h1>Back soon</h1>'], /^\w+(?<!poisoned): .* has no access_token/],
      [[400, '{"error":"invalid_scope","error_description":"unavailable"}'], /^poisoned: /],
      [[200, 'no healthy upstream'], /^\w+(?<!poisoned): .* has no access_token/],
      [[200, '{"access_token":"ab'], /^\w+(?<!poisoned): .* has no access_token/],
      [[200, 'null'], /no access_token of the type Bearer/],
      [token('a\r\nb'), /no access_token of the type Bearer/],
      [token('abc', { token_type: 'DPoP' }), /no access_token of the type Bearer/],
      [[302, '', { location: service.url }], /^poisoned: the token endpoint answered 302$/],
    ]) {
      await deploy(`auth: { ${OAUTH}, token-url: '${issuer.url}' }`);
      issuer.script = [answer];
      assert.match((await failure()).text, expected);
      assert.deepEqual(service.seen, []);
    }
    await assert.rejects(
      deploy(`auth: { ${OAUTH}, token-url: 'https://login.invalid' }`),
      /DESTINATION_FORBIDDEN/,
    );
  });

  it('retries whatever a token endpoint that has worked answers, unless it refuses the client', async () => {
    await deploy(`auth: { ${OAUTH}, token-url: '${issuer.url}' }`);
    issuer.script = [token('brief', { expires_in: '0.001' })];
    assert.equal(await run(), 'completed');
    for (const answer of [
      [302, '', { location: service.url }],
      [403, '<h1>Wartung</h1>'],
      [200, '{"ok":false}'],
    ]) {
      issuer.script = [answer];
      assert.doesNotMatch((await failure()).text, /^poisoned/);
    }
    issuer.script = [[403, '{"error":"unauthorized_client"}']];
    assert.match((await failure()).text, /^poisoned/);
  });

  it('trusts a private authority, and shows its own certificate to the API and the token endpoint', async (t) => {
    const seen = [];
    const options = { cert: own.cert, key: own.key, ca: authority.cert, requestCert: true };
    const answer = (request, response) => {
      seen.push(`${request.url} ${request.socket.getPeerCertificate().subject.CN}`);
      response.setHeader('content-type', 'application/json').end(token('abcdef')[1]);
    };
    const [api, login] = [
      await listen(t, createTlsServer(options, answer)),
      await listen(t, createTlsServer(options, answer)),
    ];
    const url = `https://localhost:${api}/a`.replace('localhost', '127.0.0.1');
    const pair = "cert: 'env:CERT', key: 'env:KEY'";
    await deploy(
      `tls: { ca: 'env:CA', ${pair} }, auth: { ${OAUTH}, token-url: 'https://127.0.0.1:${login}/token' }`,
      url,
    );
    assert.equal(await run(), 'completed');
    for (const [tls, expected] of [
      [pair, /could not be reached: .*(?:CERT|SIGNATURE)/],
      [`ca: 'env:STRANGER', ${pair}`, /could not be reached: .*(?:CERT|SIGNATURE)/],
      ["ca: 'env:CA'", /could not be reached/],
      ["ca: 'env:TOKEN'", /ca of tls is no certificate in PEM form/],
      ["ca: 'env:UNSET'", /ca of tls: .*UNSET is not set/],
      ["cert: 'env:CERT', key: 'env:OTHER_KEY'", /cert and key of tls are no certificate and its/],
    ]) {
      await deploy(`tls: { ${tls} }`, url);
      assert.match((await failure()).text, expected);
    }
    assert.deepEqual(seen, ['/token shop', '/a shop']);
  });

  it('ends a request at its own timeout, and hides a slow one from other replicas for as long', async (t) => {
    const held = [];
    const url = `http://127.0.0.1:${await listen(
      t,
      createServer((_, response) => held.push(response)),
    )}`;
    await deploy('timeout: PT0.2S', url);
    assert.match((await failure()).text, /the peer did not answer in time/);
    await deploy('timeout: PT5M', `${url}/slow`);
    const id = await begin();
    const response = await eventually(() => held.find(({ req }) => req.url === '/slow'));
    const text =
      'SELECT extract(epoch FROM visible_at - now())::float AS s FROM outbox WHERE instance_id = $1';
    const [{ s: seconds }] = await database.run({ name: 'hidden_for', text }, [id]);
    assert.ok(seconds > 300 && seconds <= 315, String(seconds));
    response.writeHead(204).end();
    assert.equal((await engine.ended(id)).status, 'completed');
  });

  it('quotes the answer in the incident: bounded, without secrets, and in no log', async (t) => {
    await deploy(
      "auth: { kind: bearer, reference: 'env:TOKEN' }",
      `${service.url}/T0123456789abcdefgh?k=query-value`,
    );
    const echo = 'plain/words plain\\/words plain%2Fwords /T0123456789abcdefgh?k=query-value';
    service.script = [
      [422, `{"why":"IBAN unknown","password":"hunter22"} \u001b[2J ${echo} ${'x'.repeat(1e6)}`],
    ];
    const { id } = await failure();
    const [{ message }] = (await engine.get(`/sutra/incidents?instanceId=${id}`)).body.incidents;
    assert.match(
      message,
      /^the peer answered 422: \{"why":"IBAN unknown","password":"\*\*\*"\} {2}\[2J \*\*\* \*\*\* \*\*\* \/\*\*\*\?k=\*\*\* x+ \[…\]$/,
    );
    assert.ok(message.length < 1_100);
    service.script = [[400, Buffer.from([1, 0, 2])]];
    assert.equal((await failure()).text, 'poisoned: the peer answered 400');
    const channels = [`name: api, transport: http, bind: '${service.url}'`, 'name: in, transport: http'];
    const step = 'steps: [{ start: in }, { call: api, retry: { max-attempts: 2, initial-delay: PT0.01S } }]';
    await engine.deploy(flowPackage(channels, { step }));
    service.script = [
      [422, 'IBAN unknown'],
      [422, 'IBAN unknown'],
    ];
    const { detail, attributes } = (await engine.post('/channels/t/shop/in', {})).body;
    assert.match(detail, /the peer answered 422$/);
    assert.match((await engine.instance(attributes.instanceId)).failure.message, /IBAN unknown/);
    const endless = createServer((_, response) => response.writeHead(400).write('IBAN unk'));
    await deploy('timeout: PT9S', `http://127.0.0.1:${await listen(t, endless)}`);
    assert.equal((await failure()).text, 'poisoned: the peer answered 400: IBAN unk');
    assert.doesNotMatch(engine.log.lines.join('\n'), /IBAN|invalid_client|plain\/words/);
  });
});

describe('lint of such a channel', () => {
  const URL = "bind: 'https://a.example'";
  const errorsOf = (keys) =>
    compilePackage(
      filesOf(flowPackage([`name: api, transport: http, ${keys}`], { step: 'steps: [{ end: a }]' })),
    )
      .findings.map(({ message }) => message)
      .join('\n');

  for (const [keys, message] of [
    [`${URL}, timeout: PT11M`, /at most PT10M/],
    [`${URL}, timeout: 30s`, /^timeout: /],
    ['timeout: PT1S', /this one is inbound/],
    [`auth: { ${OAUTH}, token-url: 'https://b.example' }`, /oauth2 is for channels that send/],
    [`${URL}, auth: { ${OAUTH} }`, /needs the key token-url/],
    [`${URL}, auth: { ${OAUTH}, token-url: 'https://me:pw@b.example' }`, /without credentials/],
    ["bind: 'http://a.example', tls: { ca: 'env:A' }", /begins with https/],
    [`${URL}, tls: { cert: 'env:A' }`, /needs the key key/],
    [`${URL}, tls: { cert: 'env:A', key: 'env:B' }, request: { url: =a, any-host: true }`, /whatever host/],
  ])
    it(`refuses ${String(keys)}`, () => assert.match(errorsOf(keys), message));

  it('takes these keys', () => {
    for (const keys of [
      'timeout: PT1S',
      "tls: { ca: 'env:A' }",
      `auth: { ${OAUTH}, token-url: 'https://b.example' }`,
    ]) {
      assert.equal(errorsOf(`${URL}, ${keys}`), '');
    }
  });
});
