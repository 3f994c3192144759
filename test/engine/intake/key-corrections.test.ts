/** A replayed dead letter and a Camunda 7 correlation key count as content under an idempotency key. */
import assert from 'node:assert/strict';
import { createHmac, randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const HOOK = 'whsec_test';
const REUSED = 'SUTRA.INBOUND.KEY_REUSED';

function filesOf(tenant: string): Record<string, string> {
  return {
    'package.yaml': `labels: { tenant: ${tenant}, module: shop, version: '1' }`,
    'channels.yaml': `channels:
  - { name: pay, transport: http, bind: POST /${tenant}/pay, ack-mode: on-persist, codec: 'urn:pay', dead-letters: true }
  - { name: move, transport: http, bind: POST /${tenant}/move }
  - { name: paid, transport: local }`,
    'schemas/pay/default.json': JSON.stringify({ type: 'object', required: ['amount'] }),
    'flows/pay.yaml': 'steps: [{ start: pay }]',
    'flows/parcel.yaml': 'steps: [{ wait: move, merge: true, intended: WAIT_HIDDEN_BY_START }]',
    'flows/bill.yaml': 'steps: [{ wait: paid, alias: { ref: { expression: =ref, message: =payload.ref } } }]',
    'flows/stray.yaml': 'steps: [{ start: move, merge: true }]',
  };
}

for (const target of testDatabases()) {
  describe(`keys of corrected and addressed messages on ${target.name}`, () => {
    let engine: TestEngine;
    before(async () => {
      engine = await TestEngine.start({
        database: await target.open(),
        env: { SUTRA_COMPAT_CAMUNDA7: 'true', HOOK },
      });
      await engine.deploy(filesOf('acme'));
    });
    after(() => engine.stop());

    const pay = (tenant: string, key: string, body: object) =>
      engine.post(`/${tenant}/pay`, body, { 'idempotency-key': key });

    for (const [amount, expected] of [
      [999, [REUSED, 200]],
      [10, [true, 404]],
    ] as const)
      it(`compares a dead letter that is corrected to ${amount} with an accepted 10`, async () => {
        const key = `to-${amount}`;
        await pay('acme', key, { amount: 10 });
        const { deadLetterId } = (await pay('acme', key, { sum: amount })).body.attributes;
        const path = `/admin/dead-letters/${deadLetterId}`;
        const { body } = await engine.post(`${path}/replay`, { body: { amount } });
        assert.deepEqual([body.code ?? body.duplicate, (await engine.get(path)).status], expected);
      });

    it("does not call a sender's repeat other work for differing from an operator's correction", async () => {
      const { deadLetterId } = (await pay('acme', 'fixed', { sum: 1 })).body.attributes;
      const replayed = await engine.post(`/admin/dead-letters/${deadLetterId}/replay`, {
        body: { amount: 1 },
      });
      const { status, body } = await pay('acme', 'fixed', { sum: 1, amount: 1 });
      assert.deepEqual(
        [status, body.code, body.attributes.instanceId],
        [422, 'SUTRA.INBOUND.CONTENT_NOT_COMPARED', replayed.body.instanceId],
      );
    });

    it('compares a dead letter that came by SQL to a channel without HTTP', async () => {
      const sql = async (text: string, values: string[] = []) =>
        (await engine.engine.database.knex.raw(text, values)).rows;
      await sql(`SELECT sutra_grant(current_user::text, 'message', 'acme/shop/paid')`);
      const send = async (ref: string) => {
        const [{ id }] = await sql(
          `SELECT sutra_send('paid', ?, 'k', tenant => 'acme', module => 'shop') AS id`,
          [JSON.stringify({ ref })],
        );
        await eventually(async () => (await sql('SELECT id FROM send_queue')).length === 0);
        return id;
      };
      await engine.post('/sutra/processes/bill/start?tenant=acme', { variables: { ref: 'a' } });
      const path = `/admin/dead-letters/${await send('b')}`;
      await send('a');
      await engine.post('/sutra/processes/bill/start?tenant=acme', { variables: { ref: 'b' } });
      const { body } = await engine.post(`${path}/replay`, {});
      assert.deepEqual([body.code, (await engine.get(path)).status], [REUSED, 200]);
    });

    it('knows the repeat of a message by SQL whose dead letter was retried', async () => {
      const sql = async (text: string) => (await engine.engine.database.knex.raw(text)).rows;
      await sql(`SELECT sutra_grant(current_user::text, 'message', 'acme/shop/paid')`);
      const send = async () => {
        const [{ id }] = await sql(
          `SELECT sutra_send('paid', '{"ref":"c"}', 'again', tenant => 'acme', module => 'shop') AS id`,
        );
        await eventually(async () => (await sql('SELECT id FROM send_queue')).length === 0);
        return `/admin/dead-letters/${id}`;
      };
      const path = await send();
      await engine.post('/sutra/processes/bill/start?tenant=acme', { variables: { ref: 'c' } });
      assert.equal((await engine.post(`${path}/replay`, {})).status, 200);
      assert.equal((await engine.get(await send())).status, 404);
    });

    it('deletes the dead letter of a webhook whose event has come again meanwhile', async () => {
      await engine.deploy({
        'package.yaml': "labels: { tenant: hooked, module: shop, version: '1' }",
        'channels.yaml': `channels:
  - { name: paid, transport: http, bind: POST /hooked, dead-letters: true, auth: { kind: stripe, reference: 'env:HOOK' } }`,
        'flows/bill.yaml': filesOf('hooked')['flows/bill.yaml'],
      });
      const [time, body] = [Math.floor(Date.now() / 1000), JSON.stringify({ id: 'evt', ref: 'a' })];
      const signature = `t=${time},v1=${createHmac('sha256', HOOK).update(`${time}.${body}`).digest('hex')}`;
      const send = () => engine.post('/hooked', body, { 'stripe-signature': signature });
      await send();
      const [{ id }] = await engine.engine.database.knex('dead_letter').where({ tenant: 'hooked' });
      await engine.post('/sutra/processes/bill/start?tenant=hooked', { variables: { ref: 'a' } });
      await send();
      assert.equal((await engine.post(`/admin/dead-letters/${id}/replay`, {})).body.duplicate, true);
    });

    it("lets no Camunda 7 message with one tenant's known dedup-key reach another, unless it names that one", async () => {
      const open = (tenant: string) => engine.post(`/sutra/processes/sign/start?tenant=${tenant}`, {});
      for (const tenant of ['east', 'west']) {
        await engine.deploy({
          'package.yaml': `labels: { tenant: ${tenant}, module: shop, version: '1' }`,
          'channels.yaml': 'channels: [{ name: signed, transport: http, dedup-key: =payload.id }]',
          'flows/sign.yaml': 'steps: [{ wait: signed }]',
        });
      }
      const send = (value: string, tenantId?: string) =>
        engine.post('/engine-rest/message', {
          messageName: 'signed',
          tenantId,
          processVariables: { id: { value } },
        });
      await open('east');
      assert.equal((await send('a')).status, 204);
      assert.match((await send('a')).body.message, /has taken a message with this dedup-key/);
      assert.equal((await send('a', 'east')).status, 204);
      await open('west');
      assert.match((await send('a')).body.message, /tenantId.* is needed/);
      assert.equal((await send('b')).status, 204);
      await open('west');
      assert.equal((await send('a', 'west')).status, 204);
    });

    it('gives the first answer to a Camunda 7 repeat with a dedup-key whose wait has ended', async () => {
      await engine.deploy({
        'package.yaml': "labels: { tenant: known, module: shop, version: '1' }",
        'channels.yaml': 'channels: [{ name: sealed, transport: http, dedup-key: =payload.id }]',
        'flows/seal.yaml': 'steps: [{ wait: sealed }]',
      });
      const { instanceId } = (await engine.post('/sutra/processes/seal/start?tenant=known', {})).body;
      const message = { messageName: 'sealed', resultEnabled: true, processVariables: { id: { value: 1 } } };
      const send = async (more = {}) =>
        (await engine.post('/engine-rest/message', { ...message, ...more })).body;
      const first = await send();
      assert.equal(first[0].execution.id, instanceId);
      assert.deepEqual([await send(), await send({ processInstanceId: instanceId })], [first, first]);
      for (const other of [{ processInstanceId: randomUUID() }, { processVariables: { id: { value: 2 } } }])
        assert.match((await send(other)).message, /No process definition or execution matches/);
    });

    it('knows another try of a Camunda 7 message with a secret by its submission', async () => {
      const variables = 'variables: { pin: { transient: true } }';
      await engine.deploy({
        'package.yaml': "labels: { tenant: tried, module: shop, version: '1' }",
        'channels.yaml': 'channels: [{ name: opened, transport: http }, { name: closed, transport: http }]',
        'flows/safe.yaml': `${variables}\nsteps: [{ start: opened, merge: true }, { wait: closed, merge: true }]`,
      });
      for (const messageName of ['opened', 'closed']) {
        const message = { messageName, processVariables: { pin: { value: '4711' } } };
        const send = async (id: string) => {
          const headers = { 'idempotency-key': 'k', 'sutra-submission-id': id };
          const { status, body } = await engine.post('/engine-rest/message', message, headers);
          return body?.message ?? status;
        };
        const first = randomUUID();
        assert.deepEqual([await send(first), await send(first)], [204, 204]);
        assert.match(await send(randomUUID()), /cannot compare/);
        assert.match(await send('no UUID'), /must be a UUID/);
      }
    });

    it('compares a Camunda 7 correlation key that the variables overwrite', async () => {
      const open = async (shelf: string) =>
        (await engine.post('/sutra/processes/parcel/start?tenant=acme', { variables: { shelf } })).body
          .instanceId;
      const move = async (value: string, key: string) => {
        const message = {
          messageName: 'move',
          tenantId: 'acme',
          resultEnabled: true,
          correlationKeys: { shelf: { value } },
          processVariables: { shelf: { value: 'van' } },
        };
        const { body } = await engine.post('/engine-rest/message', message, { 'idempotency-key': key });
        return body.message ?? (body[0].execution ?? body[0].processInstance).id;
      };
      const [a, b] = [await open('a'), await open('b')];
      assert.equal(await move('a', 'k'), a);
      assert.match(await move('b', 'k'), /other content/);
      // The wait has ended, so this repeat finds the start event.
      assert.equal(await move('a', 'k'), a);
      assert.equal(await move('b', 'own'), b);
    });
  });
}
