/** Webhooks that keys describe, through a running engine. The channels are the manual's recipes, and the senders follow their vendors' documents. */
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { Stripe } from 'stripe';
import { parse } from 'yaml';
import { codeBlocksOf } from '../../support/code-blocks.ts';
import { anyDatabase } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { startService } from './service.ts';

const SECRETS = {
  SHOPIFY_SECRET: 'the next secret\nthe shop, its secret',
  META_SECRET: 'app-secret-of-meta',
  META_VERIFY_TOKEN: 'verify me+&',
  GRAPH_CLIENT_STATE: 'state-of-graph\nnext-state-of-graph',
  STRIPE_WEBHOOK_SECRET: 'whsec_stripe',
};
const ECHO = '{ reply: "={data: data, query: event.query}" }';
const MAX_LETTERS = 4;

const manual = readFileSync(new URL('../../../docs/connecting.md', import.meta.url), 'utf8');

function recipe(name: string): Record<string, unknown> {
  const block = codeBlocksOf(manual).find(({ text }) => text.startsWith(`- name: ${name}\n`));
  return parse(block.text)[0];
}

function hmac(secret: string, body: string, encoding: 'hex' | 'base64'): string {
  return createHmac('sha256', secret).update(body).digest(encoding);
}

describe('webhooks', () => {
  const log = collectingLog();
  let engine: TestEngine;

  let version = 0;
  before(async () => {
    const allowed = [...Object.keys(SECRETS), 'UNSET'].map((name) => `env:${name}`).join();
    const env = {
      ...SECRETS,
      ...keysEnv('a'),
      SUTRA_SECRETS_ALLOW: allowed,
      SUTRA_DEAD_LETTER_MAX_COUNT: String(MAX_LETTERS),
    };
    engine = await TestEngine.start({ database: await anyDatabase()[0].open(), env, log });
  });
  after(() => engine.stop());

  function filesOf(channel, steps: string): Record<string, string> {
    return {
      'package.yaml': `{ labels: { tenant: t, module: ${channel.name}, version: '${(version += 1)}' } }`,
      'channels.yaml': JSON.stringify({ channels: [channel] }),
      [`flows/${channel.name}.yaml`]: `steps: [${steps}]`,
    };
  }
  const receive = (channel, step = '{ set: { seen: =data } }') =>
    engine.deploy(filesOf(channel, `{ start: ${channel.name}, variable: data }, ${step}`));
  const echoing = (name: string, keys = {}) =>
    receive({ ...recipe(name), 'ack-mode': 'on-complete', ...keys }, ECHO);
  const refusal = ({ status, body }) => [status, body.code?.split('.').at(-1)];

  /** Source: shopify.dev, "Verify webhook deliveries". */
  const shopify = (body: string, id: string, signature = hmac('the shop, its secret', body, 'base64')) =>
    engine.post('/channels/shopify', body, {
      'X-Shopify-Hmac-SHA256': signature,
      'X-Shopify-Webhook-Id': id,
      'X-Shopify-Topic': 'orders/create',
    });

  /** Source: developers.facebook.com, "Webhooks: Get Started". */
  const meta = (body: string, signature = `sha256=${hmac(SECRETS.META_SECRET, body, 'hex')}`) =>
    engine.post('/channels/meta', body, { 'X-Hub-Signature-256': signature });
  function verifyMeta(token: string, challenge = '1158201444') {
    const query = { 'hub.mode': 'subscribe', 'hub.challenge': challenge, 'hub.verify_token': token };
    return engine.get(`/channels/meta?${new URLSearchParams(query).toString()}`);
  }

  /** Source: learn.microsoft.com, "Receive change notifications through webhooks". */
  function graph(states: readonly unknown[], query = '?mailbox=sales') {
    const value = states.map((clientState) => ({ changeType: 'created', clientState }));
    return engine.post(`/channels/graph${query}`, { value });
  }

  it('any prefix, encoding and query give the flow what was signed, and nothing else passes', async () => {
    const prefixes = fc.constantFrom('', 'sha256=', 'HMAC v1,', '=');
    const sent = fc.record({ note: fc.string({ unit: 'grapheme' }), tag: fc.string({ unit: 'grapheme' }) });
    const play = async (prefix, encoding, { note, tag }) => {
      const auth = { kind: 'hmac', reference: 'env:META_SECRET', name: 'X-Sig', prefix, encoding };
      const handshake = { method: 'GET', echo: 'tag' };
      await receive(
        {
          name: 'any',
          transport: 'http',
          bind: 'POST /any',
          auth,
          handshake,
          query: ['tag'],
          'idempotency-key-header': 'Idempotency-Key',
        },
        ECHO,
      );
      const [path, body] = [`/any?tag=${encodeURIComponent(tag)}`, JSON.stringify({ note })];
      const signature = { 'X-Sig': prefix + hmac(SECRETS.META_SECRET, body, encoding) };
      assert.deepEqual((await engine.post(path, body, signature)).body, { data: { note }, query: { tag } });
      assert.equal((await engine.post(path, `${body} `, signature)).status, 401);
      assert.equal(await (await fetch(engine.url + path)).text(), tag);
    };
    await fc.assert(fc.asyncProperty(prefixes, fc.constantFrom('hex', 'base64'), sent, play), {
      numRuns: 10,
    });
  });

  it('an event is a duplicate exactly if the key that its channel names has come before', async () => {
    const header = (name: string) => ({ 'idempotency-key-header': name });
    const byId = { 'dedup-key': '=get value(header, "x-id")' };
    const keys = [
      ['hmac', header('Idempotency-Key'), 'id'],
      ['body-secret', header('Idempotency-Key'), 'id'],
      ['body-secret', header('X-Id'), 'id'],
      ...['hmac', 'github'].flatMap((kind) => [
        [kind, header('X-Hub-Signature-256'), 'n'],
        [kind, { ...header('X-Id'), ...byId }, 'id'],
        [kind, { 'dedup-key': '=payload.n' }, 'n'],
      ]),
    ];
    const settings = {
      hmac: { name: 'X-Hub-Signature-256', prefix: 'sha256=', encoding: 'hex' },
      'body-secret': { field: 'state' },
    };
    const events = ['a', 'b'].flatMap((id) => [1, 2].map((n) => ({ id, n })));
    for (const [index, [kind, key, field]] of keys.entries()) {
      const name = `keyed${index}`;
      const auth = { kind, reference: 'env:META_SECRET', ...settings[kind] };
      await receive({
        name,
        transport: 'http',
        bind: `POST /${name}`,
        'ack-mode': 'on-persist',
        auth,
        ...key,
      });
      for (const [at, event] of events.entries()) {
        const body = JSON.stringify({ n: event.n, state: SECRETS.META_SECRET });
        const headers = {
          'x-hub-signature-256': `sha256=${hmac(SECRETS.META_SECRET, body, 'hex')}`,
          ...Object.fromEntries(
            ['idempotency-key', 'x-id', 'x-github-delivery'].map((each) => [each, event.id]),
          ),
        };
        const isKnown = events.slice(0, at).some((earlier) => earlier[field] === event[field]);
        const { duplicate } = (await engine.post(`/${name}`, body, headers)).body;
        assert.equal(duplicate, isKnown, JSON.stringify([kind, key, event]));
      }
    }
  });

  it("Shopify's order is taken once, and only with the signature of its bytes", async () => {
    await receive(recipe('shopify'));
    const body = '{ "id": 820982911946154508, "note": "Zoë" }';
    const [first, again, other] = [
      await shopify(body, 'a'),
      await shopify(body, 'b'),
      await shopify(body.replace('508', '509'), 'a'),
    ];
    assert.deepEqual(
      [first, again, other].map((each) => [each.status, each.body.duplicate]),
      [
        [200, false],
        [200, true],
        [200, false],
      ],
    );
    assert.deepEqual(refusal(await shopify(body, 'c', hmac('guess', body, 'base64'))), [
      401,
      'CREDENTIALS_INVALID',
    ]);
    assert.deepEqual(refusal(await shopify(body, 'c', '')), [401, 'CREDENTIALS_REQUIRED']);
    const inHex = await shopify(body, 'c', hmac('the shop, its secret', body, 'hex'));
    assert.match(inHex.body.detail, /in base64, with no prefix/);
  });

  it("Meta's handshake needs the verify token, and its answer is text that no browser runs", async () => {
    await receive(recipe('meta'));
    assert.equal((await verifyMeta(SECRETS.META_VERIFY_TOKEN)).body, '1158201444');
    const { status, body, headers } = await verifyMeta(SECRETS.META_VERIFY_TOKEN, '<script>ä()</script>');
    assert.deepEqual(
      [status, body, headers.get('content-type'), headers.get('x-content-type-options')],
      [200, '<script>ä()</script>', 'text/plain; charset=utf-8', 'nosniff'],
    );
    assert.match(headers.get('content-security-policy'), /sandbox/);
    assert.deepEqual(refusal(await verifyMeta('verify me')), [401, 'CREDENTIALS_INVALID']);
    assert.deepEqual(refusal(await engine.get('/channels/meta?hub.challenge=1')), [
      401,
      'CREDENTIALS_REQUIRED',
    ]);
    assert.deepEqual(refusal(await engine.get('/channels/meta')), [400, 'QUERY_INVALID']);
    assert.equal((await engine.post('/channels/meta?hub.challenge=1', {})).status, 401);
    assert.equal((await engine.get('/channels/shopify?hub.challenge=1')).status, 405);
    assert.doesNotMatch(log.lines.join(), /verify.me/);
  });

  it("Meta's update gets 200, and its repetition is a duplicate", async () => {
    await receive(recipe('meta'));
    const update = (time: number) => `{"object":"user","entry":[{"time":${time},"name":"\\u00e4"}]}`;
    const inCapitals = `sha256=${hmac(SECRETS.META_SECRET, update(1), 'hex').toUpperCase()}`;
    const answers = [await meta(update(1)), await meta(update(1), inCapitals), await meta(update(2))];
    assert.deepEqual(
      answers.map(({ status, body }) => [status, body.duplicate]),
      [
        [200, false],
        [200, true],
        [200, false],
      ],
    );
    assert.match(
      (await meta('{}', hmac(SECRETS.META_SECRET, '{}', 'hex'))).body.detail,
      /the prefix "sha256="/,
    );
  });

  it("a path that only an older version has takes the active version's key and query", async () => {
    const older = { name: 'moved', transport: 'http', bind: 'POST /older', 'ack-mode': 'on-persist' };
    await engine.deploy(filesOf(older, '{ start: moved }, { wait: { timer: P1D } }', 5));
    await engine.post('/older', {});
    const channel = { ...recipe('meta'), name: 'moved', bind: 'POST /newer', query: ['shop'] };
    await receive(channel, '{ set: { shop: =event.query.shop } }');
    const send = async (path: string, body: string) => {
      const signature = `sha256=${hmac(SECRETS.META_SECRET, body, 'hex')}`;
      return (await engine.post(`${path}?shop=north`, body, { 'X-Hub-Signature-256': signature })).body;
    };
    const { instanceId } = await send('/older', '{"n":1}');
    for (const path of ['/older', '/newer'])
      assert.deepEqual(await send(path, '{"n":1}'), { instanceId, duplicate: true });
    assert.equal((await send('/older', '{"n":2}')).duplicate, false);
    assert.equal((await engine.instance(instanceId)).variables.shop, 'north');
  });

  it("a handshake's token must be allowed and set", async () => {
    const withToken = (reference: string) => ({
      ...recipe('meta'),
      handshake: {
        method: 'GET',
        echo: 'hub.challenge',
        token: { parameter: 'hub.verify_token', reference },
      },
    });
    await assert.rejects(receive(withToken('env:OTHER')), /SECRET_FORBIDDEN/);
    await receive(withToken('env:UNSET'));
    assert.deepEqual(refusal(await verifyMeta('')), [503, 'AUTH_UNRESOLVED']);
    assert.ok(log.lines.some((line) => /secret-unresolved.*env:UNSET/.test(line)));
  });

  it("Graph's validation gets its decoded token, and a message is never taken for one", async () => {
    await receive(recipe('graph'));
    const path = '/channels/graph?mailbox=sales&validationToken=Validation%3a+Testing+client';
    const { status, body } = await engine.post(path, '', { 'content-type': 'text/plain; charset=utf-8' });
    assert.deepEqual([status, body], [200, 'Validation: Testing client']);
    assert.deepEqual(refusal(await graph(['state-of-graph'], '?validationToken=a')), [400, 'QUERY_INVALID']);
    assert.equal((await engine.get(path)).status, 405);
    assert.equal((await graph(['state-of-graph'])).status, 200);
  });

  it("each of Graph's notifications starts its work once, however it is repeated", async () => {
    const block = (start) => parse(codeBlocksOf(manual).find(({ text }) => text.startsWith(start)).text);
    await engine.deploy({
      ...filesOf(recipe('graph'), ''),
      'channels.yaml': JSON.stringify({ channels: block('- name: graph') }),
      'flows/graph.yaml': JSON.stringify({ steps: block('- { start: graph') }),
      'flows/mail.yaml': 'steps: [{ start: new-mail }]',
    });
    for (const ids of [
      ['a', 'b'],
      ['a', 'b'],
      ['b', 'c'],
    ]) {
      const value = ids.map((id) => ({ clientState: 'state-of-graph', resourceData: { id } }));
      assert.equal((await engine.post('/channels/graph', { value })).status, 200);
    }
    await eventually(async () => (await engine.get('/sutra/deliveries')).body.deliveries.length === 0);
    assert.equal((await engine.get('/sutra/instances?processId=mail')).body.instances.length, 3);
  });

  it("each of Graph's notifications needs the client state, which the process never sees", async () => {
    await echoing('graph');
    const { data } = (await graph(['state-of-graph', 'next-state-of-graph'])).body;
    assert.deepEqual(data, { value: [{ changeType: 'created' }, { changeType: 'created' }] });
    assert.deepEqual(refusal(await graph(['state-of-graph', 'guess'])), [401, 'CREDENTIALS_INVALID']);
    for (const states of [[], [undefined], ['state-of-graph', null], [['state-of-graph']]])
      assert.deepEqual(refusal(await graph(states)), [401, 'CREDENTIALS_REQUIRED']);
    const item = '{"clientState":"state-of-graph"}';
    for (const body of [
      '',
      '[]',
      `{"value":[${item}`,
      `{"value":[${item}],"value":[${item}]}`,
      `[{"value":${item}},{"value":[]}]`,
    ]) {
      const answer = await engine.post('/channels/graph', body);
      assert.deepEqual(refusal(answer), [401, 'CREDENTIALS_REQUIRED'], body);
      assert.doesNotMatch(JSON.stringify(answer.body), /state-of-graph/);
    }
    const exact = await fetch(`${engine.url}/channels/graph`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'content-encoding': 'gzip' },
      body: gzipSync(`{"value":[${item}],"n":820982911946154508.01}`),
    });
    assert.match(await exact.text(), /"data":\{"value":\[\{\}\],"n":820982911946154508.01\}/);
    const batch = { path: '/channels/graph', messages: [{ idempotencyKey: 'a', body: '{}' }] };
    assert.equal((await engine.post('/sutra/messages/batch', batch)).status, 400);
  });

  it('only the listed query parameters become data, also of a large message', async () => {
    await echoing('graph', { query: ['mailbox', 'id'] });
    const send = (query: string) => graph(['state-of-graph'], query);
    const { query } = (await send('?mailbox=Zo%C3%AB+%26&code=private&x=%FF')).body;
    assert.deepEqual(query, { mailbox: 'Zoë &', id: null });
    for (const invalid of ['?id=1&id=2', '?id=%FF', '?id=%00'])
      assert.deepEqual(refusal(await send(invalid)), [400, 'QUERY_INVALID']);
    const large = await graph(Array(20_000).fill('state-of-graph'), '?id=7');
    assert.deepEqual(large.body.query, { mailbox: null, id: '7' });
    await receive({ ...recipe('graph'), query: ['id'], 'dedup-key': 'event.query.id' });
    const repeats = [await send('?id=1'), await send('?id=1'), await send('?id=2')];
    assert.deepEqual(
      repeats.map(({ body }) => body.duplicate),
      [false, true, false],
    );
  });

  it('a buffered message keeps its query, and a variable named event stays the payload', async () => {
    const files = filesOf(
      {
        name: 'paid',
        transport: 'http',
        bind: 'POST /paid',
        'ack-mode': 'on-persist',
        query: ['id'],
        buffer: 'PT1H',
      },
      `{ wait: paid, alias: { id: { expression: =id, message: =event.query.id } } }, { set: { paid: =event.query.id } }, { wait: { timer: PT1H } }`,
    );
    await engine.deploy(files);
    assert.equal((await engine.post('/paid?id=7', {})).body.instanceId, null);
    const { instanceId } = (await engine.post('/sutra/processes/paid/start', { variables: { id: '7' } }))
      .body;
    await engine.until(instanceId, ({ variables }) => variables['paid'] === '7');
    await engine.deploy(
      filesOf(
        { name: 'own', transport: 'http', bind: 'POST /own', query: ['id'] },
        '{ start: own, variable: event }, { reply: =event }',
      ),
    );
    assert.deepEqual((await engine.post('/own?id=7', { a: 1 })).body, { a: 1 });
  });

  it("a sender's key that comes again with another query is no repeat", async () => {
    await receive({ name: 'pay', transport: 'http', bind: 'POST /pay', query: ['amount', 'to'] });
    const pay = (query: string) => engine.post(`/pay?${query}`, {}, { 'idempotency-key': 'k' });
    await pay('amount=10&to=a');
    assert.equal((await pay('to=%61&amount=10&unlisted=1')).body.duplicate, true);
    assert.deepEqual(refusal(await pay('amount=999&to=a')), [422, 'KEY_REUSED']);
  });

  it('a repeat is compared by the query parameters that were listed for the first request', async () => {
    const list = (query?: string[]) =>
      receive({ name: 'tip', transport: 'http', bind: 'POST /tip', 'ack-mode': 'on-persist', query });
    const tip = async (key: string, query: string, sent = {}) => {
      const { status, body } = await engine.post(`/tip?${query}`, sent, { 'idempotency-key': key });
      return [status, (body.warnings?.[0] ?? body).code?.split('.').at(-1)];
    };
    await list();
    await tip('unlisted', 'amount=1');
    await list(['amount']);
    await tip('listed', 'amount=1&to=a');
    await list(['to', 'amount']);
    assert.deepEqual(await tip('unlisted', 'amount=1'), [422, 'CONTENT_NOT_COMPARED']);
    assert.deepEqual(await tip('unlisted', 'amount=1', { more: 1 }), [422, 'KEY_REUSED']);
    assert.deepEqual(await tip('listed', 'amount=1&to=a'), [422, 'CONTENT_NOT_COMPARED']);
    assert.deepEqual(await tip('listed', 'amount=9&to=a'), [422, 'KEY_REUSED']);
    assert.deepEqual(await tip('listed', 'amount=1'), [202, undefined]);
    await list(['to']);
    assert.deepEqual(await tip('listed', 'amount=9&to=a'), [422, 'CONTENT_NOT_COMPARED']);
    await list(['amount']);
    assert.deepEqual(await tip('listed', 'amount=1'), [202, undefined]);
  });

  it('a dead letter has the query but not the secret, and its replay needs neither again', async () => {
    const channel = recipe('graph');
    await engine.deploy(filesOf(channel, '{ start: graph, type: other }, { set: { a: 1 } }'));
    const { status, body } = await graph(['state-of-graph'], '?mailbox=sales&code=private');
    assert.deepEqual([status, body.instanceId], [200, null]);
    const letter = JSON.stringify((await engine.get(`/admin/dead-letters/${body.deadLetterId}`)).body);
    assert.match(letter, /changeType/);
    assert.doesNotMatch(letter + log.lines.join(), /clientState"|state-of-graph|private/);
    await receive(channel, '{ set: { mailbox: =event.query.mailbox } }, { wait: { timer: PT1H } }');
    const replayed = await engine.post(`/admin/dead-letters/${body.deadLetterId}/replay`, undefined);
    assert.equal((await engine.instance(replayed.body.instanceId)).variables.mailbox, 'sales');
  });

  it('erasure takes a listed parameter for a field of its message', async () => {
    const channel = { name: 'left', transport: 'http', bind: 'POST /left', 'ack-mode': 'on-persist' };
    const wait = '{ wait: left, alias: { id: { expression: =id, message: =event.query.id } } }';
    await engine.deploy(filesOf({ ...channel, query: ['id', 'name', 'friend'], buffer: 'PT1H' }, wait));
    const send = async (query: string) => (await engine.post(`/left?${query}`, {})).body.messageId;
    await send("id=1&name=O'Hara");
    const others = [await send("id=2&friend=O'Hara"), await send('id=3&name=Butler')];
    const person = { keyId: 't', subjectName: 'name', value: "O'Hara" };
    const { body } = await engine.post('/admin/subjects/erase', person);
    assert.ok(JSON.stringify(body.kept).includes(others[0]));
    const { messages } = (await engine.get('/admin/buffered-messages?channel=left')).body;
    assert.deepEqual(
      messages.map(({ id }) => id),
      others,
    );
  });

  it('a signed event is acknowledged if, and only if, its dead letter is stored', async () => {
    const { buffer: _, ...channel } = recipe('stripe');
    const deploy = (keys) =>
      engine.deploy(
        filesOf({ ...channel, ...keys }, '{ start: stripe, type: invoice.paid }, { set: { a: 1 } }'),
      );
    function stripe(id: string, secret = SECRETS.STRIPE_WEBHOOK_SECRET) {
      const payload = JSON.stringify({ id, type: 'invoice.created' });
      const signature = Stripe.webhooks.generateTestHeaderString({ payload, secret });
      return engine.post('/channels/stripe', payload, { 'stripe-signature': signature, 'message-type': 'x' });
    }
    await deploy({ auth: undefined });
    const refused = await stripe('evt_2');
    assert.deepEqual([refused.status, typeof refused.body.attributes.deadLetterId], [422, 'string']);
    await deploy({ 'dead-letters': false });
    assert.equal((await stripe('evt_3')).status, 422);
    await deploy({});
    assert.equal((await stripe('evt_3', 'guess')).status, 401);
    const { deadLetterId } = (await stripe('evt_1')).body;
    assert.equal(typeof deadLetterId, 'string');
    const { status, body } = await stripe('evt_1');
    assert.deepEqual(
      [status, body],
      [202, { instanceId: null, deadLetterId, code: refused.body.code, duplicate: false }],
    );
    const untilFull = [await stripe('evt_3'), await stripe('evt_4'), await stripe('evt_5')];
    assert.deepEqual(
      untilFull.map((each) => each.status),
      [202, 202, 422],
    );
    assert.equal((await engine.get('/admin/dead-letters')).body.deadLetters.length, MAX_LETTERS);
  });

  it("GitHub's signature can be the key", async () => {
    const name = 'hub';
    const auth = { kind: 'github', reference: 'env:META_SECRET' };
    const channel = { name, transport: 'http', bind: `POST /${name}`, 'ack-mode': 'on-persist', auth };
    await engine.deploy(
      filesOf({ ...channel, 'idempotency-key-header': 'X-Hub-Signature-256' }, `{ start: ${name} }`),
    );
    const isRepeat = async (body: string, id: string) => {
      const signature = `sha256=${hmac(SECRETS.META_SECRET, body, 'hex')}`;
      const headers = { 'x-hub-signature-256': signature, 'x-github-delivery': id };
      return (await engine.post(`/${name}`, body, headers)).body.duplicate;
    };
    assert.deepEqual(
      [await isRepeat('{"a":1}', '1'), await isRepeat('{"a":1}', '2'), await isRepeat('{"a":2}', '3')],
      [false, true, false],
    );
  });

  it('an outgoing channel signs as its keys say', async (context) => {
    const service = await startService();
    context.after(() => service.server.close().closeAllConnections());
    const auth = {
      kind: 'hmac',
      reference: 'env:META_SECRET',
      name: 'X-Sig',
      prefix: 'HMAC ',
      encoding: 'base64',
    };
    await engine.deploy(
      filesOf({ name: 'out', transport: 'http', bind: service.url, auth }, '{ send: out, body: "={a: 1}" }'),
    );
    await engine.post('/sutra/processes/out/start', {});
    const { headers, body } = await eventually(() => service.seen[0]);
    assert.equal(headers['x-sig'], `HMAC ${hmac(SECRETS.META_SECRET, body, 'base64')}`);
    await receive({ ...recipe('meta'), auth, 'idempotency-key-header': auth.name });
    assert.equal((await engine.post('/channels/meta', body, { 'x-sig': headers['x-sig'] })).status, 200);
  });

  it("a deployment's OpenAPI document has the handshake, the query and the signature", async () => {
    const documentOf = async (name: string) =>
      (await engine.get(`/sutra/deployments/${await receive(recipe(name))}/openapi?format=json`)).body;
    const inQuery = ({ parameters }) =>
      parameters.filter((each) => each.in === 'query').map(({ name }) => name);
    const [ofMeta, ofGraph] = [await documentOf('meta'), await documentOf('graph')];
    const { get, post } = ofMeta.paths['/channels/meta'];
    assert.deepEqual(
      [inQuery(get), Object.keys(post.responses)],
      [
        ['hub.challenge', 'hub.verify_token'],
        ['200', '429', 'default'],
      ],
    );
    assert.match(ofMeta.components.securitySchemes['channel.meta'].description, /hex, after "sha256="/);
    const notify = ofGraph.paths['/channels/graph'].post;
    assert.deepEqual([inQuery(notify), notify.security], [['mailbox', 'validationToken'], []]);
    assert.match(notify.description, /value\.clientState/);
    assert.doesNotMatch(JSON.stringify([ofMeta, ofGraph]), /META_|GRAPH_/);
  });
});

it('with authentication required, a handshake needs no principal and opens no other way in', async (context) => {
  const admin = { authorization: `Bearer ${'k'.repeat(64)}` };
  const env = {
    ...SECRETS,
    ADMIN_KEY: 'k'.repeat(64),
    SUTRA_ADMIN_API_KEY: 'env:ADMIN_KEY',
    SUTRA_ADMIN_OPEN: 'false',
    SUTRA_AUTH_MODE: 'required',
    SUTRA_SECRETS_ALLOW: 'env:META_VERIFY_TOKEN,env:GRAPH_CLIENT_STATE',
    SUTRA_COMPAT_CAMUNDA7: 'true',
  };
  const engine = await TestEngine.start({ database: await anyDatabase()[0].open(), env });
  context.after(() => engine.stop());
  const files = Object.entries({
    'package.yaml': "labels: { tenant: default, module: m, version: '1' }",
    'channels.yaml': JSON.stringify({ channels: [{ ...recipe('meta'), auth: undefined }, recipe('graph')] }),
    'flows/meta.yaml': 'steps: [{ start: meta }, { set: { a: 1 } }]',
    'flows/graph.yaml': 'steps: [{ start: graph }, { set: { a: 1 } }]',
  }).map(([path, text]) => ({ path, text }));
  assert.equal((await engine.post('/admin/deployments', { files }, admin)).status, 201);
  const verify = (token: string) =>
    engine.get(`/channels/meta?hub.challenge=7&hub.verify_token=${encodeURIComponent(token)}`);
  const answers = [
    await verify(SECRETS.META_VERIFY_TOKEN),
    await engine.post('/channels/graph?validationToken=7', ''),
    await engine.post('/channels/graph', { value: [{ clientState: 'state-of-graph' }] }),
    await verify('verify me too'),
    await engine.post('/channels/meta?hub.challenge=7', {}),
    await engine.post('/engine-rest/message', { messageName: 'graph' }, admin),
  ];
  assert.deepEqual(
    answers.map(({ status }) => status),
    [200, 200, 200, 401, 401, 401],
  );
  const audit = await engine.call('GET', '/admin/audit', undefined, admin);
  assert.equal(audit.status, 200);
  assert.doesNotMatch(JSON.stringify(audit.body), /verify|state-of-graph/);
});
