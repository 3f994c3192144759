/** A key that was stored without a digest before the upgrade takes any request for a repeat. No other key without one does. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { sql as upgrade } from '../../../engine/store/migrations/0096-unhashed-keys.ts';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

const NOT_COMPARED = 'SUTRA.INBOUND.CONTENT_NOT_COMPARED';
const files = {
  'package.yaml': "labels: { tenant: t, module: shop, version: '1' }",
  'channels.yaml': `channels:
  - { name: ask, transport: http, bind: POST /ask }
  - { name: pay, transport: http, bind: POST /pay, ack-mode: on-persist }
  - { name: early, transport: http, bind: POST /early, ack-mode: on-persist, buffer: PT1H }`,
  'flows/ask.yaml': 'steps: [{ start: ask, variable: got }, { reply: =got }]',
  'flows/pay.yaml': `variables: { pin: { sensitive: true } }
steps: [{ start: pay, merge: true }, { user-task: Look }]`,
  'flows/open.yaml': `steps: [{ wait: early, alias: { ref: { expression: =ref, message: =payload.ref } } }]`,
};

for (const target of testDatabases())
  describe(`a key without a digest on ${target.name}`, () => {
    let engine, knex;
    before(async () => {
      engine = await TestEngine.start({ database: await target.open() });
      ({ knex } = engine.engine.database);
      await engine.deploy(files);
    });
    after(() => engine.stop());

    const send = (path, key, body) => engine.post(path, body, { 'idempotency-key': key });

    async function forgetDigests(key) {
      for (const table of ['inbox', 'buffered_message'])
        await knex(table).where({ dedup_key: key }).update({ content_digest: null });
    }

    /**
     * Runs the migration again, so that all rows are from before it. The engine runs meanwhile, so each table has a transaction of
     * its own, which cannot deadlock with a turn, and in which the rows of `oldKey` lose their digests.
     */
    async function upgradeNow(oldKey) {
      for (const table of ['inbox', 'buffered_message', 'erased_key'])
        await knex.transaction(async (transaction) => {
          await transaction.raw(`ALTER TABLE ${table} DROP COLUMN may_be_unhashed`);
          if (oldKey !== undefined && table !== 'erased_key')
            await transaction(table).where({ dedup_key: oldKey }).update({ content_digest: null });
          for (const statement of upgrade.split('\n').filter((line) => line.includes(` ${table} `)))
            await transaction.raw(statement);
        });
    }

    async function erase(instanceId) {
      assert.ok((await engine.post(`/admin/instances/${instanceId}/erase`, {})).status < 300);
    }

    for (const [name, path, body] of [
      ['a message', '/ask', { amount: 1 }],
      ['a buffered message', '/early', { ref: 'nobody' }],
      ['a start', '/sutra/processes/open/start', { variables: { ref: 'never' } }],
      ['a signal', '/sutra/signals/closed', { variables: { amount: 1 } }],
    ] as const)
      it(`answers the repeat of ${name} from before the upgrade, and refuses that of a later one`, async () => {
        const [old, later] = [`old ${name}`, `later ${name}`];
        await send(path, old, body);
        const repeat = await send(path, old, body);
        await upgradeNow(old);
        await send(path, later, body);
        await forgetDigests(later);
        const { status, body: answer } = await send(path, old, body);
        assert.ok(status < 300, JSON.stringify(answer));
        assert.deepEqual([status, answer], [repeat.status, repeat.body]);
        assert.equal((await send(path, later, body)).body.code, NOT_COMPARED);
      });

    it('answers the repeat of a buffered message that is delivered after the upgrade', async () => {
      await send('/early', 'waited', { ref: 'r' });
      await upgradeNow('waited');
      const { body } = await engine.post('/sutra/processes/open/start', { variables: { ref: 'r' } });
      await engine.ended(body.instanceId);
      const repeat = (await send('/early', 'waited', { ref: 'r' })).body;
      assert.deepEqual(
        [repeat.instanceId, repeat.duplicate],
        [body.instanceId, true],
        JSON.stringify(repeat),
      );
    });

    it('answers the repeat of a message that was erased before the upgrade, and not afterwards', async () => {
      const instanceOf = async (key) => {
        await send('/ask', key, { amount: 1 });
        return (await knex('inbox').where({ dedup_key: key }).first()).instance_id;
      };
      await erase(await instanceOf('erased before'));
      await upgradeNow();
      await erase(await instanceOf('erased after'));
      assert.notEqual((await send('/ask', 'erased before', { amount: 1 })).body.code, NOT_COMPARED);
      assert.equal((await send('/ask', 'erased after', { amount: 1 })).body.code, NOT_COMPARED);
    });

    it('still compares a digest from before the upgrade, and refuses a repeat once that is cleared', async () => {
      const { instanceId } = (await send('/pay', 'hashed', { pin: 737 })).body;
      await upgradeNow();
      assert.equal((await send('/pay', 'hashed', { pin: 738 })).body.code, 'SUTRA.INBOUND.KEY_REUSED');
      await engine.post(`/sutra/instances/${instanceId}/variables`, { variables: { pin: null } });
      assert.equal((await send('/pay', 'hashed', { pin: 737 })).body.code, NOT_COMPARED);
    });
  });
