/** A sender's idempotency key that comes again with other content is refused. A true repeat gets the first answer. */
import assert from 'node:assert/strict';
import { createHmac, randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import fc from 'fast-check';
import { parseExactJson } from '../../../definitions/data/values/exact-json.ts';
import { compareContent, keyContentOf, NO_SECRETS } from '../../../engine/turns/content-digest.ts';
import { Client } from '../../../worker/index.ts';
import { postgresqlOnly, testDatabases } from '../../support/database.ts';
import { keysEnv, rekey } from '../../support/encryption.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const REUSED = 'SUTRA.INBOUND.KEY_REUSED';
const NOT_COMPARED = 'SUTRA.INBOUND.CONTENT_NOT_COMPARED';
const UNSURE = `422 ${NOT_COMPARED}`;
const OTHER = `422 ${REUSED}`;
const ENV = { HOOK_SECRET: 'a secret of the sender', SUTRA_COMPAT_CAMUNDA7: 'true' };

function filesOf(tenant, { version = 1, pin = '{ sensitive: true }', rows = 'csv' } = {}) {
  const http = (name, more = '') =>
    `  - { name: ${name}, transport: http, bind: POST /${tenant}/${name}, ack-mode: on-persist, ${more} }`;
  const flow = (name, more = '') => `steps: [{ start: ${name}, variable: got, ${more} }, { end: done }]`;
  return {
    'package.yaml': `labels: { tenant: ${tenant}, module: shop, version: '${version}' }`,
    'channels.yaml': `channels:
${[http('pay'), http('open'), http('cards'), http('codes', 'dead-letters: true'), http('copies'), http('top-up', "codec: 'urn:top-up'"), http('early', 'buffer: PT1H')].join('\n')}
${http('keyed', 'dedup-key: =payload.id')}
${http('rows', `codec: ${rows}`)}
${http('hook', `auth: { kind: github, reference: 'env:HOOK_SECRET' }, dedup-key: =payload.id`)}
  - { name: ask, transport: http, bind: POST /${tenant}/ask }
  - { name: remind, transport: pull, task: {} }`,
    ...Object.fromEntries(['pay', 'keyed', 'rows', 'hook'].map((name) => [`flows/${name}.yaml`, flow(name)])),
    'flows/ask.yaml': 'steps: [{ start: ask, variable: got }, { reply: =got }]',
    'flows/cards.yaml': `variables: { pin: ${pin}, otp: { transient: true } }
steps: [{ start: cards, merge: true }, { end: done }]`,
    'flows/codes.yaml': `variables: { got: { transient: true } }\n${flow('codes')}`,
    'flows/copies.yaml': `variables: { secret: { sensitive: true } }
steps: [{ start: copies, variable: got }, { set: { held: =got.card.code } }, { set: { got: =null } }, { flow: inner, input: { secret: =held } }]`,
    'schemas/top-up/default.json': JSON.stringify({ type: 'object', required: ['amount'] }),
    'flows/wallet.yaml': `steps:
  - { start: top-up, variable: first, alias: { businessKey: { expression: =first.businessKey, unique: true, on-conflict: correlate } } }
  - { set: { amount: =first.amount, businessKey: =first.businessKey }, id: open }
  - { repeat: { while: =true }, steps: [{ wait: top-up, variable: more }, { set: { amount: =amount + more.amount } }] }`,
    'flows/inner.yaml': 'steps: [{ end: done }]',
    'flows/open.yaml': `steps:
  - { start: open, variable: got }
  - { wait: early, alias: { ref: { expression: =got.ref, message: =payload.ref } } }`,
    'flows/direct.yaml': 'variables: { otp: { transient: true } }\nsteps: [{ end: done }]',
  };
}

async function post(engine, path, key, body, more = {}) {
  const headers = { 'content-type': 'application/json', 'idempotency-key': key, ...more };
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  const answer = await fetch(engine.url + path, { method: 'POST', headers, body: text });
  return { status: answer.status, headers: answer.headers, body: await answer.json() };
}

function outcomeOf({ status, body }) {
  if (status >= 400) return `${status} ${body.code}`;
  return body.duplicate ? 'repeat' : 'new';
}

/** Sends the bodies one after the other under one key. */
async function outcomes(engine, path, key, bodies, headers = {}) {
  const found: string[] = [];
  for (const body of bodies) found.push(outcomeOf(await post(engine, path, key, body, headers)));
  return found;
}

it('tells two JSON values apart exactly if they differ', () => {
  const contentOf = (text) =>
    keyContentOf({ key: 'k', label: null, value: parseExactJson(Buffer.from(text))['value'] }, NO_SECRETS);
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 2 },
      fc.constantFrom(null, 1, 11, '1', '', 'a', '1,', true),
      fc.array(tie('value'), { maxLength: 2 }),
      fc.dictionary(fc.constantFrom('a', 'b'), tie('value'), { noNullPrototype: true }),
    ),
  }));
  const reversed = (_, node) =>
    node?.constructor === Object ? Object.fromEntries(Object.entries(node).reverse()) : node;
  const sorted = (_, node) =>
    node?.constructor === Object ? Object.fromEntries(Object.entries(node).sort()) : node;
  fc.assert(
    fc.property(value, value, (one, other) => {
      const { digest } = contentOf(JSON.stringify(one));
      assert.equal(compareContent(contentOf(JSON.stringify(one, reversed, 2)), digest), null);
      const isSame = JSON.stringify(one, sorted) === JSON.stringify(other, sorted);
      assert.equal(compareContent(contentOf(JSON.stringify(other)), digest) === null, isSame);
    }),
    { numRuns: 1000 },
  );
});

for (const target of testDatabases()) {
  describe(`keys with other content on ${target.name}`, () => {
    const log = collectingLog();
    let engine: TestEngine;
    const sql = async (text, values: string[] = []) =>
      (await engine.engine.database.knex.raw(text, values)).rows;
    before(async () => {
      engine = await TestEngine.start({ database: await target.open(), env: ENV, log });
      await engine.deploy(filesOf('twin'));
      await engine.deploy(filesOf('acme'));
    });
    after(() => engine.stop());

    it('compares a message by its value', async () => {
      const bodies = [
        '{"amount":10,"rate":0.12345678901234567890123,"to":"a"}',
        '{ "to": "\\u0061", "rate": 123456789012345678901230e-24,\n"amount": 1.00e1 }',
        '{"amount":999,"rate":0.12345678901234567890123,"to":"a"}',
        '{"amount":10,"rate":0.12345678901234567890124,"to":"a"}',
        '{"amount":10,"rate":0.12345678901234567890123,"to":"a"}',
      ];
      const path = '/acme/pay';
      assert.deepEqual(await outcomes(engine, path, 'p', bodies), ['new', 'repeat', OTHER, OTHER, 'repeat']);
      assert.deepEqual(await outcomes(engine, path, 'p', [bodies[0]], { 'message-type': 'refund' }), [OTHER]);
      const lines = log.lines.filter((line) => line.startsWith(`warn key.content-differs {"tenant":"acme"`));
      assert.equal(lines.length, 3);
    });

    it('compares starts and signals', async () => {
      const bodies = [10, 10, 999].map((amount) => ({ variables: { amount } }));
      for (const path of ['processes/direct/start', 'signals/closed'])
        assert.deepEqual(await outcomes(engine, `/sutra/${path}?tenant=acme`, 's', bodies), [
          'new',
          'repeat',
          OTHER,
        ]);
    });

    it(`compares a job's input and time`, async () => {
      const job = (more) => ({
        tenant: 'acme',
        module: 'shop',
        channel: 'remind',
        input: { to: 'a' },
        ...more,
      });
      const delayed = [
        { delay: 'PT1H' },
        { delay: 'PT60M' },
        { delay: 'PT2H' },
        {},
        { delay: 'PT1H', input: 1 },
      ];
      assert.deepEqual(await outcomes(engine, '/sutra/jobs', 'd', delayed.map(job)), [
        'new',
        'repeat',
        OTHER,
        OTHER,
        OTHER,
      ]);
      const times = ['2040-06-01T09:00:00Z', '2040-06-01T11:00:00+02:00', '2040-05-01T09:00:00Z'];
      const timed = times.map((runAt) => job({ runAt }));
      assert.deepEqual(await outcomes(engine, '/sutra/jobs', 't', timed), ['new', 'repeat', OTHER]);
      await sql('UPDATE run_step SET asked_time = NULL');
      assert.deepEqual(await outcomes(engine, '/sutra/jobs', 't', [timed[0]]), ['repeat']);
    });

    it('compares the items of one batch', async () => {
      const batch = async (route, field, bodies, more = {}) => {
        const items = bodies.map((body) => ({ idempotencyKey: 'b', body: JSON.stringify(body) }));
        const { answers } = (await post(engine, `/sutra/${route}/batch`, '', { ...more, [field]: items }))
          .body;
        return answers.map(({ status, body }) => outcomeOf({ status, body: JSON.parse(body) }));
      };
      const bodies = [1, 2, 1].map((amount) => ({ ref: 'nobody', amount }));
      for (const channel of ['pay', 'early'])
        assert.deepEqual(await batch('messages', 'messages', bodies, { path: `/acme/${channel}` }), [
          'new',
          OTHER,
          'repeat',
        ]);
      const jobs = bodies.map((input) => ({ tenant: 'acme', module: 'shop', channel: 'remind', input }));
      assert.deepEqual(await batch('jobs', 'jobs', jobs), ['new', OTHER, 'repeat']);
    });

    it('compares a message while it is buffered, and afterwards', async () => {
      const [first, changed] = [1, 2].map((amount) => ({ ref: 'r', amount }));
      const path = '/acme/early';
      assert.deepEqual(await outcomes(engine, path, 'e', [first, first, changed]), ['new', 'repeat', OTHER]);
      await engine.ended((await engine.post('/acme/open', { ref: 'r' })).body.instanceId);
      assert.deepEqual(await outcomes(engine, path, 'e', [first, changed]), ['repeat', OTHER]);
    });

    it('knows the repeat of a Camunda 7 message at a wait', async () => {
      const send = async (tenantId, key, value, more = {}) => {
        const body = {
          messageName: 'top-up',
          tenantId,
          businessKey: 'w',
          processVariables: { amount: { value } },
        };
        const { status } = await engine.post(
          '/engine-rest/message',
          { ...body, ...more },
          { 'idempotency-key': key },
        );
        return status;
      };
      const found: unknown[] = [];
      for (const [key, amount] of [
        ['a', 1],
        ['a', 1],
        ['b', 10],
        ['b', 10],
        ['b', 999],
      ])
        found.push(await send('acme', key, amount));
      assert.deepEqual(found, [204, 204, 204, 204, 400]);
      const [{ id }] = (await engine.get('/engine-rest/process-instance?businessKey=w')).body;
      assert.equal((await engine.get(`/engine-rest/process-instance/${id}/variables`)).body.amount.value, 11);
      assert.equal(await send('acme', 'by id', 1, { processInstanceId: id }), 204);
      assert.equal(await send('acme', 'c', 1, { all: true, processInstanceId: id }), 400);
      assert.equal((await engine.get(`/engine-rest/process-instance/${id}/variables`)).body.amount.value, 12);
    });

    it('refuses other content from a Camunda 7 client', async () => {
      for (const [path, more, field, status] of [
        ['process-definition/key/direct/tenant-id/acme/start', {}, 'variables', 200],
        ['message', { messageName: 'pay', tenantId: 'acme' }, 'processVariables', 204],
      ] as const) {
        const send = async (value) => {
          const body = { ...more, [field]: { amount: { value } } };
          return (await engine.post(`/engine-rest/${path}`, body, { 'idempotency-key': 'c7' })).status;
        };
        assert.deepEqual([await send(10), await send(10), await send(999)], [status, status, 400]);
      }
    });

    it('makes dead letters of queued messages and jobs, and refuses their replay', async () => {
      await sql(`SELECT sutra_grant(current_user::text, 'message', 'acme/shop/pay')`);
      await sql(`SELECT sutra_grant(current_user::text, 'job', 'acme/shop/remind')`);
      for (const amount of [1, 1, 2]) {
        const job = { channel: 'remind', input: {}, idempotencyKey: 'q', delay: `PT${amount}H` };
        await sql(`SELECT sutra_send('pay', ?, 'q', tenant => 'acme', module => 'shop')`, [
          `{"amount":${amount}}`,
        ]);
        await sql(`SELECT sutra_enqueue(?, 'acme', 'shop')`, [JSON.stringify(job)]);
      }
      await eventually(async () => (await sql('SELECT id FROM send_queue')).length === 0);
      const letters = await sql('SELECT id, kind, code FROM dead_letter ORDER BY kind');
      assert.deepEqual(
        letters.map(({ kind, code }) => `${kind} ${code}`),
        [`job ${REUSED}`, `message ${REUSED}`],
      );
      for (const { id } of letters)
        assert.equal((await engine.post(`/admin/dead-letters/${id}/replay`, {})).body.code, REUSED);
      assert.deepEqual(await outcomes(engine, '/acme/pay', 'q', [{ amount: 1 }]), ['repeat']);
      await sql(`DELETE FROM inbox WHERE dedup_key = 'q'`);
      assert.equal((await engine.post(`/admin/dead-letters/${letters[1].id}/replay`, {})).body.code, REUSED);
    });

    it("compares neither a dedup-key, a webhook's id nor an event's id", async () => {
      const bodies = [1, 2].map((amount) => JSON.stringify({ id: 'same', amount }));
      assert.deepEqual(await outcomes(engine, '/acme/keyed', 'n', bodies), ['new', 'repeat']);
      for (const [index, body] of bodies.entries()) {
        const signature = `sha256=${createHmac('sha256', ENV.HOOK_SECRET).update(body).digest('hex')}`;
        const signed = { 'x-hub-signature-256': signature, 'x-github-delivery': 'n' };
        assert.deepEqual(await outcomes(engine, '/acme/hook', 'n', [body], signed), [
          index === 0 ? 'new' : 'repeat',
        ]);
        const event = { 'ce-id': 'n', 'ce-source': '/s', 'ce-type': 't', 'ce-specversion': '1.0' };
        assert.equal(
          outcomeOf(await engine.post('/acme/pay', JSON.parse(body), event)),
          index === 0 ? 'new' : 'repeat',
        );
      }
    });

    it('gives the first reply to a repeat, and not to other content', async () => {
      const send = (amount) =>
        new Client({ baseUrl: engine.url }).send('/acme/ask', { amount }, { idempotencyKey: 'a' });
      const first = await send(10);
      assert.deepEqual(await send(10), { ...first, duplicate: true });
      await assert.rejects(send(999), { code: REUSED });
    });

    it('heeds the dedup-key of a Camunda 7 message at a wait', async () => {
      const tenantId = 'own';
      const files = filesOf(tenantId);
      files['channels.yaml'] = files['channels.yaml'].replace(
        "codec: 'urn:top-up'",
        'dedup-key: =payload.amount',
      );
      await engine.deploy(files);
      for (const value of [1, 1, 10, 10])
        await engine.post('/engine-rest/message', {
          messageName: 'top-up',
          tenantId,
          businessKey: tenantId,
          processVariables: { amount: { value } },
        });
      const [{ id }] = (await engine.get(`/engine-rest/process-instance?businessKey=${tenantId}`)).body;
      const { amount } = (await engine.get(`/engine-rest/process-instance/${id}/variables`)).body;
      assert.equal(amount.value, 11);
    });

    async function deployOrders(tenantId, key = '') {
      const files = filesOf(tenantId);
      await engine.deploy({ ...files, 'channels.yaml': files['channels.yaml'].replace('buffer: PT1H', key) });
      const open = async (ref) => (await engine.post(`/${tenantId}/open`, { ref })).body.instanceId;
      const message = {
        messageName: 'early',
        tenantId,
        resultEnabled: true,
        processVariables: { id: { value: 1 } },
      };
      const send = (more = {}) => post(engine, '/engine-rest/message', 'k', { ...message, ...more });
      return { open, send };
    }

    it('gives the first answer to a repeated Camunda 7 message whose wait has ended', async () => {
      const { open, send } = await deployOrders('ended');
      await open('a');
      const first = await send();
      assert.equal(first.status, 200);
      assert.deepEqual((await send()).body, first.body);
      await engine.deploy({
        'package.yaml': "labels: { tenant: ended, module: other, version: '1' }",
        'channels.yaml': 'channels: [{ name: early, transport: http, bind: POST /ended/other }]',
        'flows/other.yaml': 'steps: [{ start: early }, { end: done }]',
      });
      assert.deepEqual((await send()).body, first.body);
      assert.equal((await send({ businessKey: 'other' })).body[0].resultType, 'ProcessDefinition');
    });

    it('refuses a Camunda 7 message for an instance if another has taken its dedup-key', async () => {
      const { open, send } = await deployOrders('each', 'dedup-key: =payload.id');
      assert.equal((await send({ processInstanceId: await open('a') })).status, 200);
      const { status, body } = await send({ processInstanceId: await open('b') });
      assert.equal(status, 400);
      assert.match(body.message, /Another instance/);
    });

    it('lets no Camunda 7 message with a known dedup-key start a process of another module', async () => {
      for (const [module, key, step] of [
        ['waits', 'dedup-key: =payload.id', 'wait'],
        ['starts', '', 'start'],
      ])
        await engine.deploy({
          'package.yaml': `labels: { tenant: rivals, module: ${module}, version: '1' }`,
          'channels.yaml': `channels: [{ name: paid, transport: http, bind: POST /${module}, ${key} }]`,
          [`flows/${module}.yaml`]: `steps: [{ ${step}: paid }]`,
        });
      await engine.post('/sutra/processes/waits/start?tenant=rivals', {});
      const send = async (processVariables) =>
        (
          await engine.post('/engine-rest/message', {
            messageName: 'paid',
            tenantId: 'rivals',
            processVariables,
          })
        ).status;
      const [a, b] = ['a', 'b'].map((value) => ({ id: { value } }));
      assert.deepEqual([await send(a), await send(a), await send(b), await send({})], [204, 400, 204, 204]);
    });

    it("answers no Camunda 7 message that one tenant awaits with another tenant's instance", async () => {
      for (const tenant of ['north', 'south']) {
        await engine.deploy({
          'package.yaml': `labels: { tenant: ${tenant}, module: shop, version: '1' }`,
          'channels.yaml': `channels: [{ name: signed, transport: http, bind: POST /${tenant} }]`,
          'flows/sign.yaml': 'steps: [{ wait: signed }]',
        });
        await engine.post(`/sutra/processes/sign/start?tenant=${tenant}`, {});
      }
      const send = (tenantId?) =>
        engine.post('/engine-rest/message', { messageName: 'signed', tenantId }, { 'idempotency-key': 'k' });
      assert.equal((await send('north')).status, 204);
      assert.match((await send()).body.message, /tenantId.* is needed/);
      assert.equal((await send('south')).status, 204);
    });

    it('lets a Camunda 7 message have another businessKey among its variables at a wait, but not at a start', async () => {
      const send = async (value, headers = {}) => {
        const processVariables = { amount: { value: 1 }, businessKey: { value } };
        const body = { messageName: 'top-up', tenantId: 'acme', businessKey: 'named', processVariables };
        return (await engine.post('/engine-rest/message', body, headers)).status;
      };
      assert.deepEqual([await send('other'), await send('named')], [400, 204]);
      assert.deepEqual(
        [await send('other'), await send('other', { 'idempotency-key': 'named' })],
        [204, 204],
      );
    });

    const start = '{ start: pay, variable: got }';
    const wait =
      '{ wait: early, variable: more, alias: { ref: { expression: =got.ref, message: =payload.ref } } }';
    for (const [tenant, [channel, isKept, steps, more = '']] of Object.entries({
      kept: ['pay', true, `${start}, ${wait}`],
      awaited: ['early', true, `${start}, ${wait}`],
      cleared: ['pay', false, `${start}, { set: { got: =null } }`],
      merged: ['pay', false, '{ start: pay, merge: true }, { set: { card: =null } }'],
      looped: [
        'early',
        false,
        `${start}, { repeat: { while: =true }, steps: [${wait.replace('wait: early', '$&, queue: true')}] }`,
      ],
      deleted: ['pay', false, start, 'retention: { pay: PT1H }'],
    }))
      it(`compares a sensitive value only if its instance keeps it as long as its key: ${tenant}`, async () => {
        const { 'flows/open.yaml': _, ...files } = filesOf(tenant);
        await engine.deploy({
          ...files,
          'package.yaml': `${files['package.yaml']}\n${more}`,
          'flows/pay.yaml': `variables: { pin: { sensitive: true } }\nsteps: [${steps}]`,
        });
        const bodies = ['1234', '1234', '9999'].map((pin) => ({ ref: 'r', card: { pin } }));
        const repeats = isKept ? ['repeat', `422 ${REUSED}`] : [UNSURE, UNSURE];
        assert.deepEqual(await outcomes(engine, `/${tenant}/${channel}`, 's', bodies), ['new', ...repeats]);
      });

    it('takes no changed request for a repeat in any story, and answers each repeat that it can know', async () => {
      const digit = fc.constantFrom(1, 2);
      const body = fc.record({ amount: digit, pin: digit, otp: digit }, { requiredKeys: ['amount'] });
      const play = async (bodies, order) => {
        const [key, ...ids] = [null, ...bodies].map(() => randomUUID());
        const send = async (index) =>
          outcomeOf(
            await post(engine, '/acme/cards', key, bodies[index], { 'sutra-submission-id': ids[index] }),
          );
        assert.equal(await send(0), 'new');
        for (const index of order) {
          const isKnown =
            JSON.stringify(bodies[index]) === JSON.stringify(bodies[0]) && !('otp' in bodies[0]);
          // Another try of the first submission gets its answer without the mark of a duplicate.
          assert.match(await send(index), index === 0 ? /^new/ : isKnown ? /^repeat/ : /^422/);
        }
      };
      const bodies = fc.tuple(body, body).map(([first, other]) => [first, first, other]);
      await fc.assert(fc.asyncProperty(bodies, fc.array(fc.nat(2), { minLength: 3, maxLength: 5 }), play), {
        numRuns: 30,
      });
    });

    it('answers another try of the same submission, although its transient value cannot be compared', async () => {
      const [own, other] = [randomUUID(), randomUUID()].map((id) => ({ 'sutra-submission-id': id }));
      const send = (headers) => post(engine, '/acme/cards', 'own', { otp: 1 }, headers);
      const [first, again, foreign] = [await send(own), await send(own), await send(other)];
      assert.deepEqual(again.body, first.body);
      assert.deepEqual(
        [outcomeOf(foreign), foreign.body.attributes.instanceId],
        [UNSURE, first.body.instanceId],
      );
    });

    it('lets a client confirm the repeat of a key that it has made up, and of no other', async () => {
      const firstIds: string[] = [];
      let isLost = false;
      const losing = async (url, init) => {
        const answer = await fetch(url, init);
        if (!isLost) return answer;
        isLost = false;
        firstIds.push((await answer.json()).instanceId);
        throw new TypeError('the answer is lost');
      };
      const client = new Client({ baseUrl: engine.url, tenant: 'acme', fetch: losing });
      for (const call of [
        (options) => client.send('/acme/cards', { otp: 1 }, options),
        (options) => client.start('direct', { otp: 1 }, options),
      ]) {
        isLost = true;
        assert.equal((await call({})).instanceId, firstIds.at(-1));
        await call({ idempotencyKey: 'mine' });
        await assert.rejects(call({ idempotencyKey: 'mine' }), { code: NOT_COMPARED });
      }
    });

    it('stores nothing that depends on a transient value, and takes no request for a repeat that may differ in it', async () => {
      const bodies = [
        { amount: 1, otp: '1234' },
        { amount: 1, otp: '9999' },
        { amount: 2, otp: '1234' },
      ];
      assert.deepEqual(await outcomes(engine, '/acme/cards', 'h', bodies), ['new', UNSURE, `422 ${REUSED}`]);
      assert.deepEqual(await outcomes(engine, '/twin/cards', 'h', [bodies[1], bodies[0]]), ['new', UNSURE]);
      await post(engine, '/twin/codes', 'w', 1234);
      await post(engine, '/acme/codes', 'w', 9999);
      for (const key of ['h', 'w'])
        assert.equal(
          (await sql('SELECT DISTINCT content_digest FROM inbox WHERE dedup_key = ?', [key])).length,
          1,
        );
    });

    it('keeps a possible repeat only if it came by SQL, and does not replay it after its key has gone', async () => {
      const letters = () => sql(`SELECT id FROM dead_letter WHERE channel = 'codes'`);
      assert.deepEqual(await outcomes(engine, '/acme/codes', 'gone', [1234, 1234]), ['new', UNSURE]);
      assert.deepEqual(await letters(), []);
      await sql(`SELECT sutra_grant(current_user::text, 'message', 'acme/shop/codes')`);
      await sql(`SELECT sutra_send('codes', '1234', 'gone', tenant => 'acme', module => 'shop')`);
      await eventually(async () => (await letters()).length === 1);
      await sql(`DELETE FROM inbox WHERE dedup_key = 'gone'`);
      const [{ id }] = await letters();
      assert.equal(outcomeOf(await engine.post(`/admin/dead-letters/${id}/replay`, {})), UNSURE);
    });

    it('leaves out a field that becomes sensitive under another name, and compares those beside it', async () => {
      const bodies = [{ code: '1234' }, { code: '9999' }, { code: '1234', year: 1 }].map((card) => ({
        card,
      }));
      assert.deepEqual(await outcomes(engine, '/acme/copies', 'n', bodies), ['new', UNSURE, `422 ${REUSED}`]);
    });

    it('refuses no true repeat after a deployment that reads or hides it differently', async () => {
      const row = (text = 'a,b\n1,2') =>
        outcomes(engine, '/moved/rows', 'r', [text], { 'content-type': 'text/csv' });
      await engine.deploy(filesOf('moved', { pin: '{}' }));
      await post(engine, '/moved/pay', 'm', { pin: 1 });
      assert.deepEqual([await row(), await row()], [['new'], ['repeat']]);
      await engine.deploy(filesOf('moved', { version: 2, rows: 'text' }));
      assert.deepEqual(await outcomes(engine, '/moved/pay', 'm', [{ pin: 1 }, { pin: 2 }]), [
        'repeat',
        `422 ${REUSED}`,
      ]);
      assert.deepEqual(await row(), ['repeat']);
      assert.deepEqual(await row('a,b\n1,999'), [UNSURE]);
    });
  });
}

for (const target of postgresqlOnly()) {
  it(`lets one of two contents take a key on two replicas, and compares after a change of keys, on ${target.name}`, async (t) => {
    const store = await target.create();
    const start = async (...ids) =>
      TestEngine.start({ database: await store.open(), env: { ...ENV, ...keysEnv(...ids) } });
    let replicas = [await start('first', 'second')];
    t.after(async () => {
      await Promise.all(replicas.map((each) => each.stop()));
      await store.drop();
    });
    await replicas[0].deploy(filesOf('acme'));
    replicas.push(await start('first', 'second'));
    const job = (input) => ({ tenant: 'acme', module: 'shop', channel: 'remind', input });
    for (const path of ['/acme/pay', '/acme/early', '/sutra/jobs', '/sutra/signals/s?tenant=acme'])
      for (const key of ['a', 'b', 'c']) {
        const bodyOf = (amount) => (path === '/sutra/jobs' ? job(amount) : { ref: key, amount });
        const answers = await Promise.all(
          replicas.map((each, amount) => post(each, path, key, bodyOf(amount))),
        );
        assert.deepEqual(answers.map(outcomeOf).sort(), [`422 ${REUSED}`, 'new'], path);
      }
    await post(replicas[0], '/acme/cards', 'k', { pin: '1234', otp: 1 });
    await Promise.all(replicas.splice(0).map((each) => each.stop()));
    await rekey(store.env, 'second', 'first');
    replicas = [await start('second')];
    const bodies = [
      { pin: '1234', otp: 1 },
      { pin: '1234', otp: 2 },
    ];
    assert.deepEqual(await outcomes(replicas[0], '/acme/cards', 'k', bodies), ['repeat', `422 ${REUSED}`]);
  });
}
