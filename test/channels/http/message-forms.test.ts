/** CSV, XML, CloudEvents and signed webhooks, through a running engine. */
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { flowPackage } from '../../perimeter/packages.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { startService } from './service.ts';

const KEY = Buffer.from('a key of this test');
const ECHO = "steps: [{ start: in, variable: data }, { reply: '={data: data}' }]";

describe('the forms of messages', () => {
  let engine, service;
  let version = 0;
  before(async () => {
    service = await startService();
    const env = {
      HUB: "It's a Secret to Everybody",
      STANDARD: `whsec_${KEY.toString('base64')}`,
      SUTRA_COMPAT_CAMUNDA7: 'true',
    };
    engine = await TestEngine.start({ database: await anyDatabase()[0].open(), env });
  });
  after(async () => {
    await engine.stop();
    service.server.close().closeAllConnections();
  });

  const deploy = (channel, flow, more = {}) =>
    engine.deploy({ ...flowPackage([channel], { flow }, 'shop', String((version += 1))), ...more });
  const receive = (keys, flow = ECHO, more) =>
    deploy(`name: in, transport: http, bind: 'POST /in', ${keys}`, flow, more);
  async function send(keys, body) {
    await deploy(
      `name: out, transport: http, bind: '${service.url}', ${keys}`,
      `steps: [{ send: out, body: '=${body}' }]`,
    );
    service.seen = [];
    await engine.post('/sutra/processes/flow/start', {});
    return eventually(() => service.seen[0]);
  }

  it('CSV comes in by its schema and leaves as a reply', async () => {
    const schema = { type: 'array', items: { required: ['n'], properties: { n: { type: 'number' } } } };
    const flow =
      "steps: [{ start: in, variable: rows }, { reply: '={sum: sum(rows.n)}', content-type: text/csv }]";
    await receive('codec: csv, schema: rows', flow, { 'schemas/rows/default.json': JSON.stringify(schema) });
    assert.equal(
      (await engine.post('/in', 'id;n\na;0,1\nb;0,2', { 'content-type': 'text/csv' })).body,
      'sum\r\n0.3\r\n',
    );
    assert.equal(
      (await engine.post('/in', 'id;n\na;', { 'content-type': 'text/csv' })).body.code,
      'SUTRA.INBOUND.VALIDATION_FAILED',
    );
  });

  it("a message leaves in its channel's format, or fails its element", async () => {
    const { headers, body } = await send('codec: xml', '{a: {b: [1, "<"]}}');
    assert.deepEqual(
      [headers['content-type'], body],
      ['application/xml; charset=utf-8', '<a><b>1</b><b>&lt;</b></a>'],
    );
    assert.equal(
      (await send("codec: csv, csv: { decimal: ',' }", '[{a: 1.5, b: date("2026-05-31")}]')).body,
      'a;b\r\n1,5;2026-05-31\r\n',
    );
    await deploy(
      `name: out, transport: http, bind: '${service.url}', codec: csv`,
      'steps: [{ call: out, input: { a: "=[1]" } }]',
    );
    const { instanceId } = (await engine.post('/sutra/processes/flow/start', {})).body;
    assert.equal((await engine.ended(instanceId)).failure.code, 'SUTRA.CORE.BODY_UNWRITABLE');
  });

  it('a CloudEvent leaves in either mode, and comes in as the same event', async () => {
    const events = [];
    for (const mode of ['binary', 'structured'])
      events.push(
        await send(
          `cloudevents: { mode: ${mode}, type: a.b, subject: =town, none: =nothing }`,
          '{town: "Köln 5%"}',
        ),
      );
    const [binary, structured] = events;
    assert.deepEqual(
      [binary.headers['ce-subject'], binary.headers['ce-id']],
      ['K%C3%B6ln%205%25', binary.headers['idempotency-key']],
    );
    assert.equal(structured.headers['ce-subject'], undefined);
    await receive(
      'ack-mode: on-persist',
      'steps: [{ start: in, variable: data, alias: { s: =event.subject } }, { wait: { timer: P1D } }]',
    );
    for (const { headers, body } of events) {
      const own = Object.entries(headers).filter(([name]) => /^(?:ce-|content-type)/.test(name));
      const { variables, aliases } = await engine.instance(
        (await engine.post('/in', body, Object.fromEntries(own))).body.instanceId,
      );
      assert.deepEqual([variables.data, aliases[0].value], [{ town: 'Köln 5%' }, 'Köln 5%']);
    }
  });

  it('a CloudEvent is a duplicate in the other mode, and its data is decoded', async () => {
    await receive('');
    const source = '/long'.repeat(60);
    const structured = (more) =>
      engine.post(
        '/in',
        { specversion: '1.0', type: 't', source, ...more },
        { 'content-type': 'application/cloudevents+json' },
      );
    const binary = (id) =>
      engine.post('/in', {}, { 'ce-specversion': '1.0', 'ce-type': 't', 'ce-source': source, 'ce-id': id });
    assert.deepEqual(
      (await structured({ id: 'ä', datacontenttype: 'application/json', data_base64: btoa('[1]') })).body
        .data,
      [1],
    );
    assert.equal((await binary('%C3%A4')).headers.get('sutra-duplicate'), 'true');
    assert.equal(
      (await structured({ id: '2', datacontenttype: 'image/png', data_base64: 'AP8=' })).body.data,
      'AP8=',
    );
    const refusals = [
      await binary('%C0%A0'),
      await structured({ id: '3', data_base64: '*' }),
      await binary('100%'),
    ];
    assert.deepEqual(
      refusals.map(({ status }) => status),
      [400, 400, 200],
    );
  });

  it("a webhook in GitHub's form needs the signature of its body, on every way in", async () => {
    await receive("codec: text, dead-letters: true, auth: { kind: github, reference: 'env:HUB' }");
    const signature = `sha256=${createHmac('sha256', "It's a Secret to Everybody").update('Hello, World!').digest('hex')}`;
    const headers = { 'x-hub-signature-256': signature, 'x-github-delivery': 'd1' };
    assert.equal((await engine.post('/in', 'Hello, World!', headers)).body.data, 'Hello, World!');
    assert.equal((await engine.post('/in', 'Hello, World!', headers)).headers.get('sutra-duplicate'), 'true');
    for (const [path, body, given] of [
      ['/in', 'Hello, World?', headers],
      ['/in', 'Hello, World!', {}],
      ['/in', '', { 'x-hub-signature-256': 'ä' }],
      ['/engine-rest/message', { messageName: 'in' }, headers],
    ])
      assert.equal((await engine.post(path, body, given)).status, 401);
    assert.deepEqual((await engine.get('/admin/dead-letters')).body.deadLetters, []);
  });

  it('a Standard Webhook cannot be replayed, and an outgoing one is signed', async () => {
    const auth = "auth: { kind: standard-webhooks, reference: 'env:STANDARD' }";
    const sign = (id, time, body) =>
      `v1,${createHmac('sha256', KEY).update(`${id}.${time}.${body}`).digest('base64')}`;
    const signed = (id, age = 0) => {
      const time = String(Math.floor(Date.now() / 1000) - age);
      return {
        'webhook-id': id,
        'webhook-timestamp': time,
        'webhook-signature': `v1,old ${sign(id, time, '{}')}`,
      };
    };
    await receive(auth);
    assert.equal((await engine.post('/in', '{}', signed('a'))).status, 200);
    assert.equal(
      (await engine.post('/in', '{}', { ...signed('a'), 'idempotency-key': 'new' })).headers.get(
        'sutra-duplicate',
      ),
      'true',
    );
    for (const headers of [{ ...signed('a'), 'webhook-id': 'b' }, signed('c', 400), signed('d', -400)])
      assert.equal((await engine.post('/in', '{}', headers)).status, 401);
    const { headers, body } = await send(auth, '{a: 1}');
    assert.equal(
      headers['webhook-signature'],
      sign(headers['idempotency-key'], headers['webhook-timestamp'], body),
    );
  });
});
