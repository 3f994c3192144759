/** Erasure takes all of one person's data or says where it stays, and takes nobody else's. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { CANARY, Canary, columnsWithCanary } from '../../engine/store/encryption/canary.ts';
import { sutra } from '../../support/command.ts';
import { testDatabases } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { deployCalls, ok, report, rows, shop, start, storePerson } from './people.ts';

const waitOn = (channel, more = '') =>
  `{ wait: ${channel}, ${more}variable: message, alias: { number: { expression: =number, message: =message.number } } }`;
const channel = (name, more) =>
  `  - { name: ${name}, transport: http, bind: POST /${name}, ack-mode: on-persist, ${more} }`;
const BILLING = {
  'package.yaml': 'labels: { tenant: acme, module: billing, version: "1" }',
  'channels.yaml': [
    'channels:',
    channel('payments', 'buffer: PT1H'),
    channel('addresses', 'dead-letters: true'),
    channel('confirmations', 'dead-letters: true'),
    channel('notes', ''),
  ].join('\n'),
  'flows/order.yaml': `variables: { customerId: { subject-key: true }, card: { sensitive: true } }
steps: [${waitOn('confirmations')}, ${waitOn('addresses', 'queue: false, ')}, ${waitOn('notes')}]`,
  'flows/invoice.yaml': `steps: [${waitOn('payments')}]`,
};
const idsOf = (list) => list.map(({ id }) => id);

for (const target of testDatabases()) {
  describe(`whose message it is, on ${target.name}`, () => {
    let engine;
    before(async () => {
      const env = { ...keysEnv('k1'), SUTRA_INSTANCE_RETENTION: 'PT0S', SUTRA_HISTORY_RETENTION: 'P1D' };
      engine = await TestEngine.start({ database: await target.open(), env });
      await engine.deploy(BILLING);
    });
    after(() => engine.stop());
    const post = (path, body = {}) => ok(engine, 'POST', path, body);
    const letter = async (body, headers = {}) =>
      (await engine.post('/addresses', body, headers)).body.attributes.deadLetterId;
    const erasePerson = (value, more = {}) =>
      post('/admin/subjects/erase', { keyId: 'acme', subjectName: 'customerId', value, ...more });

    for (const [state, number] of [
      ['running', 'N-1041'],
      ['ended', 'N-1042'],
    ])
      it(`goes with a ${state} instance only by the same channel, key and whole value`, async () => {
        const order = await start(engine, 'order', { number });
        if (state === 'ended') await post(`/sutra/instances/${order}/cancel`);
        const own = await letter({ number });
        const others = [
          (await post('/payments', { number })).messageId,
          await letter({ number: `${number}/B` }),
        ];
        const { messages, kept, warnings } = await post(`/admin/instances/${order}/erase`);
        assert.deepEqual([idsOf(messages), idsOf(kept), warnings], [[own], others, []]);
      });

    it('goes with the instance that has queued it, and leaves no dead letter', async () => {
      const order = await start(engine, 'order', { number: 'N-5000' });
      await post('/confirmations', { number: 'N-5000' });
      await post('/notes', { number: 'N-5000', text: 'of the person' });
      await post(`/admin/instances/${order}/erase`);
      await eventually(async () => (await rows(engine, 'buffer_check')).length === 0);
      const left = (table) => rows(engine, `${table} WHERE channel = 'notes'`);
      assert.deepEqual([await left('buffered_message'), await left('dead_letter')], [[], []]);
    });

    it('stays if another instance has the same key', async () => {
      const first = await start(engine, 'order', { number: 'N-7000' });
      await post(`/sutra/instances/${first}/cancel`);
      await start(engine, 'order', { number: 'N-7000' });
      const id = await letter({ number: 'N-7000' });
      const { messages, mentions } = await post(`/admin/instances/${first}/erase`);
      assert.deepEqual([messages, idsOf(mentions)], [[], [id]]);
    });

    it('goes with a person only if its field has exactly their value, in any format', async () => {
      const customerId = 'Maria Schmidt';
      const own = [
        await letter({ customerId }),
        await letter('customerId=Maria+Schmidt', { 'content-type': 'application/x-www-form-urlencoded' }),
        await letter('customerId: Maria Schmidt', { 'content-type': 'application/yaml' }),
      ];
      const others = [
        await letter({ customerId: 'Anna Maria Schmidt' }),
        await letter({ referredBy: customerId }),
        await letter({ rows: [{ customerId }, { customerId: 'c-1' }] }),
      ];
      const { messages, kept } = await erasePerson(customerId);
      assert.deepEqual([idsOf(messages), idsOf(kept)], [own, others]);
    });

    it('is warned of when the tenant or the key is unknown, or a table was not searched to its end', async () => {
      const warningsOf = async (more) => (await erasePerson('nobody', more)).warnings.join();
      assert.equal(await warningsOf({}), '');
      assert.match(await warningsOf({ keyId: 'amce' }), /tenant amce has no live deployment/);
      assert.match(
        await warningsOf({ subjectName: 'customerID' }),
        /"customerID" is not declared.*Declared keys: customerId/,
      );
      assert.match(await warningsOf({ maxRows: 1 }), /Only the first 1 rows of the table audit_entry/);
    });
  });

  it(`each column that still has a marker is in the command's output, and can be emptied, on ${target.name}`, async (t) => {
    const stored = await target.createInProcess();
    let engine = await TestEngine.start({ database: await stored.open() });
    t.after(() => engine.stop().then(() => stored.drop()));
    const post = (path, body = {}) => ok(engine, 'POST', path, body);
    await engine.deploy(shop('acme'));
    await deployCalls(engine);
    await storePerson(engine, CANARY, 'r-1');
    await new Canary().store(engine);
    const place = { tenant: 'acme', module: 'jobs' };
    const run = await post('/sutra/runs', { ...place, name: CANARY, idempotencyKey: CANARY });
    for (const key of ['done', 'held'])
      await post(`/sutra/runs/${run.id}/steps`, {
        channel: 'mail',
        input: { to: CANARY },
        idempotencyKey: `${key} ${CANARY}`,
      });
    await report(engine, await engine.fetchTask('mail'), 'complete', { result: { to: CANARY } });
    const held = await engine.fetchTask('mail');
    await ok(engine, 'PUT', '/sutra/schedules/yearly', {
      ...place,
      cron: '0 0 1 1 *',
      channel: 'mail',
      input: { to: CANARY },
    });
    await post('/sutra/operations', { action: 'cancel', filter: { key: `${CANARY} 2` } });
    await eventually(async () => (await rows(engine, `operation WHERE state = 'done'`)).length > 0);
    await engine.stop();
    // The values were stored without a key, so a search of the plain rows is a search of all that the engine has.
    engine = await TestEngine.start({ database: await stored.open(), env: keysEnv('k1') });

    const tenants = [...new Set((await rows(engine, 'deployment')).map(({ tenant }) => tenant))];
    let output = '';
    for (const tenant of tenants)
      output += (
        await sutra([
          'instance',
          'erase',
          '--subject',
          `customerId=${CANARY}`,
          '--tenant',
          tenant,
          '--url',
          engine.url,
        ])
      ).stdout;
    // That search also finds hashes of whole payloads. They go with their instance, as the last line checks.
    const hashes = ['instance_value.id', 'task_attempt.body_hash'];
    const left = (await columnsWithCanary(engine.engine.database)).filter(
      (column) => !hashes.includes(column),
    );
    for (const column of [
      'run_step.result',
      'schedule.input',
      'data_record.value',
      'operation.request',
      'instance.snapshot',
    ])
      assert.ok(left.includes(column), column);
    assert.deepEqual(
      left.filter((column) => !output.split(/[\s,]/).includes(column)),
      [],
    );
    assert.match(output, /to remove it: sutra instance erase --mention 'record=\[/);

    for (const tenant of tenants) {
      const { kept } = await post('/admin/subjects/erase', {
        keyId: tenant,
        subjectName: 'customerId',
        value: CANARY,
      });
      for (const { kind, id } of kept) {
        if (kind === 'schedule') await ok(engine, 'DELETE', `/sutra/schedules/${id}?tenant=acme&module=jobs`);
        else if (kind === 'instance' || kind === 'run') await post(`/admin/${kind}s/${id}/erase`);
        else await engine.post('/admin/mentions/erase', { tenant, kind, id });
      }
    }
    assert.equal(
      (await report(engine, held, 'complete', { result: { to: CANARY } })).body.code,
      'SUTRA.EXTERNAL_TASK.WITHDRAWN',
    );
    assert.deepEqual(await columnsWithCanary(engine.engine.database), []);
  });
}
