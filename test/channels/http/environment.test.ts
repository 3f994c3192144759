import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { compilePackage } from '../../../definitions/package/package.ts';
import { lintFiles } from '../../../definitions/package/report/lint.ts';
import { withEnvironment } from '../../../definitions/package/with-environment.ts';
import { filesOf } from '../../definitions/package/scenarios/scenario-package.ts';
import { flowPackage } from '../../features/perimeter/packages.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { startService } from './service.ts';

const ORIGINAL = 'engine: { minContract: 1 }';
const CALL = { step: 'steps: [{ call: api, output: answer }]' };

function packageOf(declaration, channels, flows = { step: 'steps: [{ end: done }]' }, module = 'shop') {
  const files = flowPackage(channels, flows, module);
  return { ...files, 'package.yaml': `${files['package.yaml']}\n${declaration}` };
}

function read(declaration, channel, env) {
  const { model, findings } = compilePackage(filesOf(packageOf(declaration, [`name: a, ${channel}`])));
  const variable = (_, name) =>
    name in env ? { ok: true, secret: env[name] } : { ok: false, isForbidden: false, message: 'not set' };
  const here = model && withEnvironment(model, env && variable);
  const notes = [...findings, ...(here?.faults ?? [])].map(
    (each) => `${each.severity} ${each.code} ${each.message}`,
  );
  return { channel: here?.model.channels.get('a'), notes: notes.join('\n') };
}

describe('variables in channels.yaml', () => {
  const env = { HOST: 'mq.example', STAGE: 'live', DIR: '/spool', URL: 'https://a.example/v2' };
  const LIST = 'environment: [HOST, STAGE, DIR, URL, PORT]';

  for (const [channel, bind, source] of [
    [
      "transport: rabbitmq, bind: 'amqp://${HOST}:${PORT:5673}', queue: 'in-${STAGE}'",
      'amqp://mq.example:5673',
      'in-live',
    ],
    [
      "transport: nats, bind: 'nats://${HOST}', subject: '${STAGE}.*', stream: '${STAGE}'",
      'nats://mq.example',
      'live.*',
    ],
    ["transport: mqtt, bind: 'mqtt://${HOST:localhost}', topic: '${STAGE}/#'", 'mqtt://mq.example', 'live/#'],
    ["transport: file, bind: 'file://${DIR}/in'", 'file:///spool/in', '.'],
    ["transport: http, bind: '${URL}/orders'", 'https://a.example/v2/orders'],
    ["transport: http, bind: 'POST /in/${STAGE}'", 'POST /in/live'],
    ["transport: http, bind: 'POST ${DIR}'", 'POST /spool'],
  ])
    it(`gives ${bind}, and needs no value to be checked`, () => {
      const { channel: found, notes } = read(LIST, channel, env);
      assert.deepEqual([found.bind, found.broker?.source, notes], [bind, source, '']);
      const without = read(LIST, channel, undefined);
      assert.deepEqual([without.channel.direction, without.notes], [found.direction, '']);
    });

  it('leaves a name that is not listed as it stands, unless the format is the original', () => {
    const channel = "transport: rabbitmq, direction: inbound, bind: 'amqp://mq', queue: '${STAGE}'";
    const found = read('', channel, env);
    assert.equal(found.channel.broker.source, '${STAGE}');
    assert.match(found.notes, /^warning .*VARIABLE_NOT_READ .*list STAGE under environment/);
    assert.equal(read(ORIGINAL, channel, env).channel.broker.source, 'live');
  });

  for (const [channel, values, message] of [
    ["bind: '${URL}'", {}, /VARIABLE_UNSET \$\{URL\} has no value/],
    ["bind: '${URL}'", { URL: 'https://me:pw@a.example' }, /holds credentials/],
    ["bind: '${URL}'", { URL: 'POST /in' }, /POST must be written out/],
    [
      "bind: 'https://a.example', request: { query: { a: '${STAGE}' } }",
      { STAGE: '=payload' },
      /must not begin with =/,
    ],
    ["bind: 'https://a.example/${DIR:${STAGE}}'", env, /write \$\{DIR\} or/],
    ["bind: 'https://a.example', request: { body: '=\"${STAGE}\"' }", env, /only addresses and names/],
  ])
    it(`reports ${message.source}`, () => {
      assert.match(read(LIST, `transport: http, ${channel as string}`, values).notes, message);
    });

  it('lints without an environment, and takes two stand-ins for two places', () => {
    const channels = ['a', 'b'].map(
      (name) => `name: ${name}, transport: file, bind: 'file://\${DIR}/${name}'`,
    );
    const errors = lintFiles(filesOf(packageOf(LIST, channels))).filter(
      ({ severity }) => severity === 'error',
    );
    assert.deepEqual(errors, []);
  });
});

describe('the spellings of the original format', () => {
  for (const [keys, message] of [
    ['auth: { scheme: apikey, apikey: { value: hunter2 } }', /^warning .*SECRET_LITERAL/],
    ["auth: { scheme: apikey, apikey: { value: 'vault:hunter2' } }", /^error .*SECRET_LITERAL/],
    ["auth: { scheme: apikey, apikey: { value: 'a${hunter2}' } }", /^error .*SECRET_LITERAL/],
    ["auth: { scheme: bearer, bearer: { token: 'env:A, hunter2' } }", /^error .*SECRET_LITERAL/],
    ['auth: { scheme: bearer }', /needs the key bearer/],
    ['auth: { scheme: hunter2 }', /must be one of apikey, bearer/],
    ["idempotency-key-header: 'a b'", /must be a header name/],
  ])
    it(`reports ${keys}`, () => {
      const { notes } = read('', `transport: http, ${keys}`, {});
      assert.match(notes, message);
      assert.doesNotMatch(notes, /hunter2/);
    });

  it('are taken without a finding', () => {
    for (const channel of [
      "transport: http, auth: { scheme: bearer, bearer: { token: 'env:A' } }",
      'transport: http, idempotency-key-header: X-Id',
      "transport: file, bind: 'file:///in'",
    ])
      assert.equal(read('', channel, {}).notes, '');
  });
});

describe('channels in an environment', () => {
  let engine, service;
  const start = async (env, database?) =>
    TestEngine.start({
      database: await (database ?? anyDatabase()[0]).open(),
      env: { SUTRA_OUTBOX_RETRY_BASE_DELAY: 'PT0.05S', SUTRA_OUTBOX_RETRY_MAX_DELAY: 'PT0.05S', ...env },
    });
  const begin = async (on) =>
    (await on.post('/sutra/processes/step/start', { variables: { id: 7 } })).body.instanceId;
  before(async () => {
    service = await startService();
    engine = await start({
      OLD: 'old-token',
      NEW: 'new-token',
      URL: service.url,
      ELSEWHERE: 'https://elsewhere.invalid',
      PRIVATE: 'private',
      SUTRA_SECRETS_ALLOW: 'env:OLD,env:NEW,env:UNSET,env:URL,env:ELSEWHERE',
      SUTRA_OUTBOUND_ALLOW: service.url,
    });
  });
  after(async () => {
    await engine.stop();
    service.server.close().closeAllConnections();
  });

  it('answer as the original format says: its path, its auth, its key header, and 200 at a wait', async () => {
    const channels = [
      "name: keyed, transport: http, idempotency-key-header: X-Request-Id, auth: { scheme: apikey, apikey: { value: 'written' } }",
      "name: token, transport: http, auth: { scheme: bearer, bearer: { token: 'env:UNSET, env:OLD,${NEW}' } }",
      "name: fallback, transport: http, auth: { scheme: apikey, apikey: { value: '${NEW:dev}', header: X-Key } }",
    ];
    const flow = (name) => [name, `steps: [{ start: ${name} }, { wait: { timer: PT1H } }]`];
    await engine.deploy(
      packageOf(ORIGINAL, channels, Object.fromEntries(['keyed', 'token', 'fallback'].map(flow)), 'old'),
    );
    const post = (name, headers) => engine.post(`/channels/${name}`, {}, headers);
    const first = await post('keyed', { 'x-api-key': 'written', 'x-request-id': 'r1' });
    const again = await post('keyed', { 'x-api-key': 'written', 'x-request-id': 'r1' });
    assert.deepEqual([first.status, first.body.status, first.body.duplicate], [200, 'running', false]);
    assert.deepEqual(
      [again.status, again.body.instanceId, again.body.duplicate],
      [200, first.body.instanceId, true],
    );
    for (const [name, headers, status] of [
      ['keyed', { 'x-api-key': 'other' }, 401],
      ['token', { authorization: 'Bearer old-token' }, 200],
      ['token', { authorization: 'Bearer new-token' }, 200],
      ['token', { authorization: 'Bearer env:UNSET' }, 401],
      ['fallback', { 'x-key': 'new-token' }, 200],
      ['fallback', { 'x-key': 'dev' }, 401],
    ])
      assert.equal((await post(name, headers)).status, status, JSON.stringify(headers));
  });

  it('are deployed only with values that exist and that the operator allows', async () => {
    const deploy = (bind, declaration = 'environment: [URL, UNSET, PRIVATE, ELSEWHERE]') =>
      engine.deploy(packageOf(declaration, [`name: api, transport: http, bind: '${bind}'`], CALL));
    await assert.rejects(deploy('${UNSET}'), /UNSET is not set/);
    await assert.rejects(deploy('${URL}/${PRIVATE:a}'), /env:PRIVATE is not listed in sutra.secrets.allow/);
    await assert.rejects(deploy('${ELSEWHERE}'), /not listed in sutra.outbound.allow/);
    await deploy('${UNSET}', ORIGINAL);
    const id = await begin(engine);
    const error = await eventually(async () => (await engine.instance(id)).deliveries[0]?.lastError);
    assert.match(error, /\$\{UNSET\} has no value/);
  });

  it('follow a changed value after a restart, and stop alone where it is missing', async (t) => {
    const moved = await startService();
    t.after(() => moved.server.close().closeAllConnections());
    const database = await anyDatabase()[0].createInProcess();
    const folder = new URL('.', import.meta.url).href;
    const first = await start(
      { URL: `${service.url}/v1?k=1`, MQ: folder, SUTRA_OUTBOUND_ALLOW: `*,${folder}` },
      database,
    );
    t.after(() => first.stop());
    const channels = [
      "name: api, transport: http, bind: '${URL}', idempotency-key-header: X-Id, request: { path: '/a/{id}', query: { q: =id } }",
      "name: files, transport: file, direction: outbound, create: false, bind: '${MQ}'",
    ];
    await first.deploy(packageOf('environment: [URL, MQ]', channels, CALL));
    service.script = Array.from({ length: 1000 }, () => [503]);
    const id = await begin(first);
    assert.equal((await eventually(() => service.seen[0])).url, '/v1/a/7?k=1&q=7');
    await first.stop();
    const second = await start({ URL: `${moved.url}/v2/` }, database);
    t.after(() => second.stop().finally(() => database.drop()));
    assert.equal((await second.ended(id)).status, 'completed');
    const [{ url, headers }] = moved.seen;
    assert.deepEqual([url, headers['x-id']], ['/v2/a/7?q=7', headers['idempotency-key']]);
    const [{ state, detail }] = (await second.get('/sutra/connections')).body.connections;
    assert.deepEqual([state, /MQ\} has no value/.test(detail)], ['down', true]);
  });
});
