/** Of a buffered message and a person's request with the same `dedup-key`, the first stands. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { postgresqlOnly } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { outcomeOf } from '../user-tasks/fixture.ts';

const CONFLICT = 'SUTRA.PROCESS.REQUEST_CONFLICT';
const FILES = {
  'package.yaml': "labels: { tenant: acme, module: hr, version: '1' }",
  'forms/case.json': JSON.stringify({ properties: { id: { type: 'string' }, note: { type: 'string' } } }),
  'channels.yaml': `channels:
  - { name: cases, transport: http, bind: POST /cases, ack-mode: on-persist, dedup-key: =payload.id, buffer: PT1H }`,
  'flows/case.yaml': `steps:
  - { start: cases, type: open, variable: first, form: case, candidate-groups: staff }
  - { wait: cases, alias: { note: { expression: =first.note, message: =payload.note } } }`,
};

for (const target of postgresqlOnly()) {
  describe(`requests and buffered messages on ${target.name}`, () => {
    let store, database, first, second, ann;
    const send = async (id) => {
      const { body } = await second.post('/cases', { id, note: id });
      return body.code ?? (body.messageId ? 'buffered' : 'delivered');
    };
    const ask = (id, note = 'other') =>
      outcomeOf(ann.post('/sutra/requests', { processId: 'case', variables: { id, note } }));
    const waitForBlocked = (count) =>
      eventually(async () => {
        const { rows } = await database.knex.raw(
          "SELECT FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'",
        );
        return rows.length >= count;
      });
    /** The first call's commit stops at its write to the table, until the second call waits too or has its answer. */
    async function race(table, one, other) {
      const holder = await database.knex.transaction();
      await holder.raw(`LOCK TABLE ${table} IN SHARE MODE`);
      const answers = [one()];
      await waitForBlocked(1);
      answers.push(other());
      await Promise.race([answers[1], waitForBlocked(2)]).finally(() => holder.commit());
      return Promise.all(answers);
    }
    before(async () => {
      store = await target.createInProcess();
      database = await store.open();
      first = await startSecured({ database: await store.open() });
      await first.deploy(FILES);
      second = await startSecured({ database: await store.open() });
      ann = await principalWith(first, [{ role: 'user', tenant: 'acme' }], { groups: ['staff'] });
    });
    after(async () => {
      await Promise.all([first.stop(), second.stop()]);
      await database.close();
      await store.drop();
    });

    test('a message that is being buffered keeps its key', async () => {
      const answers = await race(
        'buffer_check',
        () => send('sent'),
        () => ask('sent'),
      );
      assert.deepEqual(answers, ['buffered', CONFLICT]);
    });

    test('a request that is being committed keeps its key', async () => {
      const answers = await race(
        'start_request',
        () => ask('asked'),
        () => send('asked'),
      );
      assert.deepEqual(answers, [201, 'SUTRA.INBOUND.KEY_OF_REQUEST']);
    });

    test('a buffered message keeps its key, and is delivered', async () => {
      assert.equal(await send('early'), 'buffered');
      assert.equal(await ask('early'), CONFLICT);
      assert.equal(await ask('free', 'early'), 201);
      await eventually(async () => (await send('early')) === 'delivered');
    });

    test('an expired message leaves its key to a request', async () => {
      assert.equal(await send('expired'), 'buffered');
      await database
        .knex('buffered_message')
        .where({ dedup_key: 'expired' })
        .update({ expires_at: new Date(0) });
      assert.deepEqual([await ask('expired'), await ask('expired')], [201, 200]);
    });

    test('a message that gets its key only from a later version becomes a dead letter', async () => {
      const channels = FILES['channels.yaml'].replace('dedup-key: =payload.id, ', '');
      await first.deploy({ ...FILES, 'channels.yaml': channels });
      assert.equal((await first.post('/cases', { id: 'late', note: 'late' })).body.buffered, true);
      for (const replica of [first, second]) await replica.deploy(FILES);
      assert.equal(await ask('late', 'late'), 201);
      const letters = await eventually(async () => {
        // The message that an earlier test has let expire becomes a dead letter too, at any time.
        const rows = await database
          .knex('dead_letter')
          .whereNot({ code: 'SUTRA.BUFFER.EXPIRED' })
          .pluck('code');
        return rows.length > 0 && rows;
      });
      assert.deepEqual(letters, ['SUTRA.INBOUND.KEY_OF_REQUEST']);
    });
  });
}
