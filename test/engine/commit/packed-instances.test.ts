/** The setting `sutra.instance.packed`, where it meets readers, older formats, encryption, erasure and retention. */
import assert from 'node:assert/strict';
import { afterEach, describe, it } from 'node:test';
import { rekey } from '../../../engine/store/encryption/rekey.ts';
import { silentLog } from '../../../engine/telemetry/observe.ts';
import { ok, rows, start, sweeper } from '../../features/erasure/people.ts';
import { testDatabases } from '../../support/database.ts';
import { keyList, keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';

const PACKED = { SUTRA_INSTANCE_PACKED: 'true' };

const SHOP = {
  'package.yaml': 'labels: { tenant: acme, module: shop, version: "1" }',
  'channels.yaml': 'channels: [{ name: work, transport: pull }]',
  'flows/order.yaml': `variables: { customerId: { subject-key: true } }
steps: [{ call: work, id: first, merge: true }, { call: work, id: second, merge: true }]`,
  'flows/audited.yaml': 'audit: true\nsteps: [{ call: work }]',
};

/** The forms of an instance's snapshot and of each row of its history. */
async function formsOf(engine, id) {
  const { cipher } = engine.engine.database;
  const [{ snapshot }] = await rows(engine, `instance WHERE id = '${id}'`);
  const turns = await rows(engine, `history WHERE instance_id = '${id}' ORDER BY turn`);
  return [snapshot, ...turns.map(({ entries }) => entries)].map((stored) =>
    /^[[{]/.test(cipher.open(stored, id)) ? 'json' : 'packed',
  );
}

async function work(engine, result = {}) {
  assert.equal((await engine.complete(await engine.fetchTask('work'), result)).status, 200);
}

/** Asks every reader of snapshots and histories. */
async function viewsOf(engine, id) {
  const paths = [
    `/sutra/instances/${id}`,
    `/sutra/instances/${id}/history`,
    `/sutra/instances/${id.toUpperCase()}/history?order=newest`,
    `/sutra/events/${id}?wait=false`,
    '/sutra/instances?variable=note&value=hello',
    `/engine-rest/history/activity-instance?processInstanceId=${id}`,
  ];
  const views = [];
  for (const path of paths) views.push(await ok(engine, 'GET', path));
  return views;
}

for (const target of testDatabases()) {
  describe(`packed instances on ${target.name}`, () => {
    let created, engine;
    const stop = async () => {
      await engine?.stop();
      engine = undefined;
    };
    const restart = async (env = {}) => {
      await stop();
      created ??= await target.createInProcess();
      engine = await TestEngine.start({
        database: await created.open(),
        env: { SUTRA_COMPAT_CAMUNDA7: 'true', ...env },
      });
    };
    const sql = (text) => engine.engine.database.knex.raw(text);
    afterEach(async () => {
      await stop();
      await created.drop();
      created = undefined;
    });

    it('are written only with the setting, and run on in either form', async () => {
      await restart();
      await engine.deploy(SHOP);
      const id = await start(engine, 'order', { note: 'hello' });
      assert.deepEqual(await formsOf(engine, id), ['json', 'json']);

      await restart(PACKED);
      await work(engine, { one: 1 });
      assert.deepEqual(await formsOf(engine, id), ['packed', 'json', 'packed']);

      await restart();
      await work(engine, { two: 2 });
      assert.deepEqual(await formsOf(engine, id), ['json', 'json', 'packed', 'json']);
      assert.deepEqual((await engine.ended(id)).variables, {
        customerId: null,
        note: 'hello',
        one: 1,
        two: 2,
      });
      const { entries } = await ok(engine, 'GET', `/sutra/instances/${id}/history`);
      const keys = entries.filter(({ event }) => event === 'sent').map(({ detail }) => detail.idempotencyKey);
      assert.deepEqual(
        keys.map((key) => key.split(':c')[0]),
        [id, id],
      );
    });

    it('show every reader the same as their JSON does, also encrypted and rekeyed, until retention deletes them', async () => {
      await restart(PACKED);
      await engine.deploy(SHOP);
      const id = await start(engine, 'order', { note: 'hello' });
      await work(engine);
      await work(engine);
      assert.deepEqual(await formsOf(engine, id), Array(4).fill('packed'));
      const views = await viewsOf(engine, id);
      const [instance, , , events, found, activities] = views;
      assert.deepEqual(
        [instance.variables, found.instances[0].id],
        [{ customerId: null, note: 'hello' }, id],
      );
      assert.match(events, /"ended"/);
      assert.ok(activities.some(({ activityId }) => activityId === 'second'));
      const { elements } = await ok(engine, 'GET', '/sutra/timings?processId=order');
      assert.ok(elements.some(({ elementId }) => elementId === 'second'));

      for (const keys of [['k1'], ['k2', 'k1']]) {
        await restart({ ...PACKED, ...keysEnv(...keys) });
        await stop();
        const database = await created.open();
        const options = { keys: keyList(...keys), isDecrypting: false, onProgress: () => {}, log: silentLog };
        await rekey(database, options).finally(() => database.close());
      }
      await restart({ ...PACKED, ...keysEnv('k2') });
      assert.deepEqual(await viewsOf(engine, id), views);
      const later = await start(engine, 'order', {});
      assert.deepEqual(await formsOf(engine, later), ['packed', 'packed']);
      assert.deepEqual(await rows(engine, `history WHERE entries NOT LIKE 'enc1%'`), []);

      await sql(`UPDATE instance SET ended_at = ended_at - interval '8 days'`);
      await sweeper(engine, { SUTRA_INSTANCE_RETENTION: 'P7D' }).sweep();
      assert.deepEqual(await rows(engine, `history WHERE instance_id = '${id}'`), []);
    });

    it('are searched by an erasure as JSON, and stay JSON while they are long', async () => {
      await restart({ ...PACKED, ...keysEnv('k1') });
      await engine.deploy(SHOP);
      // In a history, packing replaces a part of this value.
      const value = 'jane:call-4111@example.com';
      const other = await start(engine, 'audited', { friend: value });
      const [{ entries }] = await rows(engine, 'history');
      assert.match(engine.engine.database.cipher.open(entries, other), /jane.4111@/);
      const id = await start(engine, 'order', { customerId: value });
      const subject = { keyId: 'acme', subjectName: 'customerId', value };
      const erased = await ok(engine, 'POST', '/admin/subjects/erase', subject);
      assert.deepEqual(
        erased.kept.map((kept) => [kept.id, kept.columns]),
        [[other, ['external_task.body', 'history.entries', 'instance.snapshot']]],
      );
      assert.equal((await engine.get(`/sutra/instances/${id}/history`)).status, 404);

      const wide = Object.fromEntries(
        Array.from({ length: 300 }, (_, index) => [`v${index}`, 'x'.repeat(10)]),
      );
      const long = await start(engine, 'order', wide);
      assert.deepEqual(await formsOf(engine, long), ['json', 'packed']);
      assert.deepEqual((await engine.instance(long)).variables, { customerId: null, ...wide });
    });

    it('answer a damaged row with a coded error, and let the others run', async () => {
      await restart(PACKED);
      await engine.deploy(SHOP);
      const [damaged, whole] = [await start(engine, 'order', {}), await start(engine, 'order', {})];
      await sql(`UPDATE instance SET snapshot = left(snapshot, -1) WHERE id = '${damaged}'`);
      await sql(`UPDATE history SET entries = left(entries, -1) WHERE instance_id = '${damaged}'`);
      const tasks = await engine.fetchTasks('work', { maxTasks: 2 });
      const complete = (id) =>
        engine.complete(
          tasks.find(({ instanceId }) => instanceId === id),
          {},
        );
      const answers = await Promise.all([
        complete(whole),
        complete(damaged),
        engine.get(`/sutra/instances/${damaged}`),
        engine.get(`/sutra/instances/${damaged}/history`),
      ]);
      assert.deepEqual(
        answers.map(({ status, body }) => [status, body.code]),
        [
          [200, undefined],
          [500, 'SUTRA.INTAKE.TURN_FAILED'],
          ...Array(2).fill([500, 'SUTRA.STORE.DATA_DAMAGED']),
        ],
      );
      assert.match(answers[1].body.detail, /stored data that it needs is damaged/);
      assert.match(engine.log.lines.join('\n'), new RegExp(`turn-failed.*${damaged} is damaged`));
      await ok(engine, 'POST', `/admin/instances/${damaged}/erase`, {});
    });
  });
}
