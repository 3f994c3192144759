/** CSV, XML, CloudEvents and signed webhooks, through a running engine. */
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { brotliCompressSync, deflateSync, gzipSync } from 'node:zlib';
import { Webhook } from 'standardwebhooks';
import { Stripe } from 'stripe';
import { flowPackage } from '../../features/perimeter/packages.ts';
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
      STRIPE: 'whsec_new whsec_old',
      // The examples in the manuals of Slack and Svix.
      SLACK: '8f742231b10e8888abcd99yyyzzz85a5',
      SVIX: `whsec_${KEY.toString('base64')}\nwhsec_plJ3nmyCDGBKInavdOK15jsl`,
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

  const post = (body, headers) => fetch(`${engine.url}/in`, { method: 'POST', body, headers });

  it("a CSV reply has its channel's delimiter, decimal sign and charset", async () => {
    const keys =
      "codec: csv, csv: { decimal: ',', charset: windows-1252, header: false, columns: { who: string, n: number } }";
    for (const [body, expected] of [
      ['rows', '\x80;-1,5\r\n'],
      ['{sum: sum(rows.n)}', 'sum\r\n-1,5\r\n'],
    ]) {
      await receive(
        keys,
        `steps: [{ start: in, variable: rows }, { reply: '=${body}', content-type: text/csv }]`,
      );
      const answer = await post(Buffer.from('\x80;-1,50', 'latin1'));
      assert.equal(answer.headers.get('content-type'), 'text/csv; charset=windows-1252');
      assert.equal(Buffer.from(await answer.arrayBuffer()).toString('latin1'), expected);
    }
    const refused = await post('ł;1', { 'content-type': 'text/csv; charset=utf-8' });
    assert.equal(refused.status, 200);
    await receive(keys, "steps: [{ start: in, variable: rows }, { reply: '=rows', content-type: text/csv }]");
    const { code } = await (await post('ł;1', { 'content-type': 'text/csv; charset=utf-8' })).json();
    assert.equal(code, 'SUTRA.CORE.BODY_UNWRITABLE');
  });

  it('XML leaves in the charset that it declares', async () => {
    const start = '<?xml version="1.0" encoding="ISO-8859-1"?>';
    await send('codec: xml, charset: iso-8859-1', '{a: {"@b": "€", c: "ä€"}}');
    assert.equal(service.lastBytes.toString('latin1'), `${start}<a b="&#8364;"><c>ä&#8364;</c></a>`);
    const { headers } = await send('codec: xml', JSON.stringify(`${start}<a>ä</a>`));
    assert.deepEqual(
      [headers['content-type'], service.lastBytes.toString('latin1')],
      ['application/xml; charset=iso-8859-1', `${start}<a>ä</a>`],
    );
  });

  it('a send leaves as a form', async () => {
    const { headers, body } = await send('codec: form', '{a: "x&y=ä", b: [1, true], c: null, d: [{e: 2.5}]}');
    assert.equal(headers['content-type'], 'application/x-www-form-urlencoded');
    assert.deepEqual(
      [...new URLSearchParams(body)],
      [
        ['a', 'x&y=ä'],
        ['b', '1'],
        ['b', 'true'],
        ['d[0][e]', '2.5'],
      ],
    );
    assert.equal((await send('codec: form, charset: windows-1252', '{a: "€ "}')).body, 'a=%80%20');
  });

  it('a multipart form comes in, and leaves with its files', async () => {
    const more = 'table: {filename: "t.csv", contentType: "text/csv", content: [{a: 1}]}, meta: {n: 1}';
    const flow = `steps: [{ start: in, variable: data }, { send: out, content-type: multipart/form-data, body: '=context merge([data, {${more}}])' }]`;
    const channels = [
      "name: in, transport: http, bind: 'POST /in'",
      `name: out, transport: http, bind: '${service.url}'`,
    ];
    await engine.deploy(flowPackage(channels, { flow }, 'shop', String((version += 1))));
    const [form, bytes] = [new FormData(), new Uint8Array([0, 255, 13, 10, 45, 45])];
    form.append('tag', 'ä');
    form.append('tag', 'b');
    form.append('scan', new Blob([bytes], { type: 'image/png' }), 'ö.png');
    service.seen = [];
    assert.equal((await post(form)).status, 200);
    const { headers } = await eventually(() => service.seen[0]);
    // oxlint-disable-next-line typescript/no-deprecated -- a reader that is not ours
    const got = await new Response(service.lastBytes, { headers }).formData();
    const scan = got.get('scan');
    assert.deepEqual(
      [got.getAll('tag'), got.get('meta'), await got.get('table').text()],
      [['ä', 'b'], '{"n":1}', 'a\r\n1\r\n'],
    );
    assert.deepEqual(
      [scan.name, scan.type, new Uint8Array(await scan.arrayBuffer())],
      ['ö.png', 'image/png', bytes],
    );
  });

  it('a compressed body is unpacked, up to the cap', async () => {
    await receive('payload-cap-bytes: 2000');
    const send = async (body, encoding) => {
      const answer = await post(body, {
        'content-encoding': encoding,
        'content-type': 'application/x-www-form-urlencoded',
      });
      const { data, code } = await answer.json();
      return data ?? code;
    };
    for (const [pack, name] of [
      [gzipSync, 'GZIP'],
      [deflateSync, 'deflate'],
      [brotliCompressSync, 'br'],
    ]) {
      assert.deepEqual(await send(pack('a=1'), name), { a: '1' });
      assert.equal(await send(pack(`a=${'1'.repeat(1999)}`), name), 'SUTRA.HTTP.BODY_TOO_LARGE');
      assert.equal(await send(pack('a=1').subarray(0, -2), name), 'SUTRA.CODEC.PAYLOAD_INVALID');
    }
  });

  it('cloudevents-mode says which messages are events', async () => {
    const event = { specversion: '1.0', id: 'm', source: '/s', type: 't' };
    const binary = [
      '1',
      Object.fromEntries(Object.entries(event).map(([name, value]) => [`ce-${name}`, value])),
    ];
    const structured = [{ ...event, data: 1 }, { 'content-type': 'application/cloudevents+json' }];
    const outcomes = {};
    for (const mode of ['auto', 'binary', 'structured', 'wrap', 'none']) {
      await receive(
        `cloudevents-mode: ${mode}, dedup-key: '=header.n + (if event.type = null then "-" else event.type)'`,
      );
      outcomes[mode] = [];
      for (const [index, [body, headers]] of [binary, structured, [structured[0], {}]].entries()) {
        const n = `${mode}${index} `;
        const answer = await engine.post('/in', body, { ...headers, n });
        const keys = await engine.engine.database
          .knex('inbox')
          .whereLike('dedup_key', `${n.trim()}%`)
          .pluck('dedup_key');
        outcomes[mode].push(
          answer.status === 200 ? `${keys[0].slice(n.length - 1)} ${typeof answer.body.data}` : answer.status,
        );
      }
    }
    assert.deepEqual(outcomes, {
      auto: ['t number', 't number', '- object'],
      binary: ['t number', 400, 400],
      structured: [400, 't number', 't number'],
      wrap: ['t number', 't number', 'in object'],
      none: ['- number', '- object', '- object'],
    });
  });

  const typed = (type) =>
    `steps: [{ start: in, variable: data, type: '${type}' }, { reply: '={data: data}' }]`;
  const now = () => Math.floor(Date.now() / 1000);

  it("Stripe's library signs what comes in, and verifies what leaves", async () => {
    const auth = "auth: { kind: stripe, reference: 'env:STRIPE' }";
    await receive(auth, typed('invoice.paid'));
    const payload = '{"id": "evt_1", "type": "invoice.paid", "to": "Köln"}';
    const sign = (secret, age = 0) =>
      Stripe.webhooks.generateTestHeaderString({ payload, secret, timestamp: now() - age });
    const deliver = (signature, body = payload, more = {}) =>
      post(body, { 'stripe-signature': signature, 'content-type': 'application/json', ...more });
    assert.equal((await (await deliver(sign('whsec_old'))).json()).data.to, 'Köln');
    for (const again of [
      await deliver(`${sign('whsec_new', 60).replace(',', ',v1=00,')},v0=00`, payload, {
        'idempotency-key': 'other',
      }),
      await deliver(sign('whsec_new'), gzipSync(payload), { 'content-encoding': 'gzip' }),
    ])
      assert.equal(again.headers.get('sutra-duplicate'), 'true');
    const wrong = [
      sign('whsec_other'),
      sign('whsec_new', 400),
      sign('whsec_new', -400),
      sign('whsec_new').replace('v1', 'v0'),
      sign('whsec_new').replace(/t=\d+,/, ''),
    ];
    for (const signature of wrong) assert.equal((await deliver(signature)).status, 401);
    assert.equal((await deliver(sign('whsec_new'), `${payload} `)).status, 401);
    const { headers, body } = await send(auth, '{id: "evt_2"}');
    for (const secret of ['whsec_new', 'whsec_old'])
      assert.equal(Stripe.webhooks.constructEvent(body, headers['stripe-signature'], secret).id, 'evt_2');
  });

  it("Svix's published example is taken, within the channel's tolerance", async () => {
    const body = '{"event_type":"ping","data":{"success":true}}';
    const example = {
      'svix-id': 'msg_loFOjxBNrRLzqYUf',
      'svix-timestamp': '1731705121',
      'svix-signature': 'v1,AAAA v1,rAvfW3dJ/X/qxhsaXPOyyCGmRKsaKWcsNccKXlIktD0=',
    };
    await receive("auth: { kind: svix, reference: 'env:SVIX', tolerance: P36500D }", typed('ping'));
    assert.equal((await engine.post('/in', body, example)).body.data.data.success, true);
    await receive("auth: { kind: svix, reference: 'env:SVIX' }", typed('ping'));
    assert.equal((await engine.post('/in', body, example)).status, 401);
    const [id, time] = [example['svix-id'], now()];
    const signature = new Webhook(KEY.toString('base64')).sign(id, new Date(time * 1000), body);
    const unbranded = { 'webhook-id': id, 'webhook-timestamp': String(time), 'webhook-signature': signature };
    assert.equal((await engine.post('/in', body, unbranded)).headers.get('sutra-duplicate'), 'true');
  });

  it("Slack's published command, its events and its check of the URL are answered as it expects", async () => {
    const auth = "auth: { kind: slack, reference: 'env:SLACK', tolerance: P36500D }";
    const FORM = 'application/x-www-form-urlencoded';
    await receive(auth, typed('/webhook-collect'));
    const command = await post(
      'token=xyzz0WbapA4vBCDEFasx0q6G&team_id=T1DC2JH3J&team_domain=testteamnow&channel_id=G8PSS9T3V&channel_name=foobar&user_id=U2CERLKJA&user_name=roadrunner&command=%2Fwebhook-collect&text=&response_url=https%3A%2F%2Fhooks.slack.com%2Fcommands%2FT1DC2JH3J%2F397700885554%2F96rGlfmibIGlgcZRskXaIFfN&trigger_id=398738663015.47445629121.803a0bc887a14d10d2c447fce8b6703c',
      {
        'content-type': FORM,
        'x-slack-request-timestamp': '1531420618',
        'x-slack-signature': 'v0=a2114d57b48eac39b9ad189dd8316235a7b4a8d21a10bd27519666489c69b503',
      },
    );
    assert.equal((await command.json()).data.user_name, 'roadrunner');
    let time = now();
    const signed = async (body, type = 'application/json', secret = '8f742231b10e8888abcd99yyyzzz85a5') => {
      time += 1;
      const signature = `v0=${createHmac('sha256', secret).update(`v0:${time}:${body}`).digest('hex')}`;
      const answer = await post(body, {
        'content-type': type,
        'x-slack-request-timestamp': String(time),
        'x-slack-signature': signature,
      });
      return [answer.status, await answer.text(), answer.headers.get('sutra-duplicate')];
    };
    const check = '{"type":"url_verification","challenge":"abc"}';
    assert.deepEqual(await signed(check), [200, 'abc', null]);
    assert.equal((await signed(check, undefined, 'another'))[0], 401);
    await receive(auth, typed('block_actions'));
    const action = '{"type":"block_actions","trigger_id":"1"}';
    assert.deepEqual(await signed(`payload=${encodeURIComponent(action)}`, FORM), [
      200,
      `{"data":${action}}`,
      null,
    ]);
    await receive(`${auth}, ack-mode: on-persist`, typed('app_mention'));
    const event = '{"type":"event_callback","event_id":"Ev1","event":{"type":"app_mention"}}';
    assert.deepEqual(
      [await signed(event), await signed(event)],
      [
        [200, '', null],
        [200, '', 'true'],
      ],
    );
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
    const auth = "auth: { kind: github, reference: 'env:HUB' }";
    await receive(`codec: text, dead-letters: true, idempotency-key-header: X-Hub-Signature-256, ${auth}`);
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
