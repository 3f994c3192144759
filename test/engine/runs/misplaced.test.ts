/** A job for a channel that only another module declares gets a warning through every door, or is refused by a setting. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Client } from '../../../worker/index.ts';
import { grant, taken } from '../../features/send/shop.ts';
import { sutra } from '../../support/command.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { sql } from '../../support/own-servers.ts';
import { ADMIN_KEY, principalWith, startSecured } from '../../support/principals.ts';

const code = 'SUTRA.RUN.CHANNEL_ELSEWHERE';
const NAMED =
  /the channel "charge" is declared in main\/shop, and a job in default\/default gets none of its rules/;
const SCHEDULE = { cron: '0 2 29 2 *', channel: 'charge' };
const files = {
  'package.yaml': "labels: { tenant: main, module: shop, version: '1' }",
  'channels.yaml': 'channels: [{ name: charge, transport: pull, task: { effect: once } }]',
};

for (const target of postgresqlOnly()) {
  describe('a job that passes by its declared channel', () => {
    let store, engine;
    const events = [];
    const log = { info() {}, warn: (event, fields) => events.push({ event, ...fields }), error() {} };
    const clientOf = (options = {}) => new Client({ baseUrl: engine.url, auth: ADMIN_KEY, ...options });
    before(async () => {
      store = await target.create();
      engine = await startSecured({ database: await store.open(), log });
      await engine.deploy(files);
    });
    after(async () => {
      await engine.stop();
      await store.drop();
    });

    it('is added, and the answer, its view, the client and the log name the package', async (t) => {
      const warned = t.mock.method(console, 'error', () => {});
      const client = clientOf();
      const job = await client.enqueue('charge', {});
      const answers = [
        job,
        await client.getStep(job),
        (await client.getRun(job.runId)).steps[0],
        await client.setSchedule('leap', SCHEDULE),
        (await client.listSchedules()).schedules[0],
      ];
      for (const { warnings } of answers) assert.match(warnings[0].message, NAMED);
      const logged = events.filter(({ event }) => event === 'job.misplaced');
      assert.deepEqual([warned.mock.callCount(), logged.length], [1, 1]);
      assert.match(warned.mock.calls[0].arguments[0], NAMED);
      assert.match(logged[0].notice, NAMED);
    });

    it("gets the package's defaults on a declared channel, and a warning on any other", async (t) => {
      t.mock.method(console, 'error', () => {});
      const deploy = (version, task, channel) =>
        engine.deploy({
          'package.yaml': `labels: { tenant: south, module: bank, version: '${version}' }`,
          'channels.yaml': `defaults: { task: ${task} }\nchannels: [{ name: ${channel}, transport: pull }]`,
        });
      const client = clientOf({ tenant: 'south', module: 'bank' });
      await deploy(1, '{ lost-lock: spends }', 'notify');
      assert.equal((await client.enqueue('payout', {})).warnings, undefined);
      await deploy(2, '{ effect: once }', 'transfer');
      const [warning] = (await client.enqueue('payout', {})).warnings;
      assert.equal(warning.code, 'SUTRA.RUN.DEFAULTS_NOT_APPLIED');
      assert.match(warning.message, /no channel "payout".*defaults \(effect\)/);
      assert.equal((await client.enqueue('payout', {}, { module: 'crm' })).warnings, undefined);
      await deploy(3, '{ effect: once }', 'payout');
      const job = await client.enqueue('payout', {});
      assert.deepEqual([job.warnings, (await client.getStep(job)).policy.effect], [undefined, 'once']);
    });

    it('names no package that the caller cannot reach', async () => {
      const { key } = await principalWith(engine, [{ role: 'producer', tenant: 'north' }]);
      const client = clientOf({ auth: key });
      const job = await client.enqueue('charge', {});
      assert.deepEqual([job.warnings, (await client.getStep(job)).warnings], [undefined, undefined]);
    });

    it("finds the channel by the client's tenant and module, unless the call names others", async () => {
      const client = clientOf({ tenant: 'main', module: 'shop' });
      assert.equal((await client.getStep(await client.enqueue('charge', {}))).policy.effect, 'once');
      assert.equal((await client.setSchedule('leap', SCHEDULE)).module, 'shop');
      assert.equal((await client.listSchedules()).schedules.length, 1);
      const { tenant, module } = await client.createRun('other', { module: 'crm' });
      assert.deepEqual([tenant, module], ['main', 'crm']);
    });

    it('gets a warning from the command, which reads the tenant and module from the environment', async () => {
      const env = { ENGINE_URL: engine.url, ENGINE_API_KEY: ADMIN_KEY };
      assert.match((await sutra(['job', 'enqueue', 'charge'], env)).stderr, NAMED);
      const placed = await sutra(['job', 'enqueue', 'charge'], {
        ENGINE_TENANT: 'main',
        ENGINE_MODULE: 'shop',
        ...env,
      });
      assert.deepEqual([placed.code, placed.stderr], [0, '']);
    });

    it('is refused with sutra.run.refuse-misplaced-jobs, over HTTP and by SQL', async () => {
      await engine.stop();
      engine = await startSecured({
        database: await store.open(),
        log,
        env: { SUTRA_RUN_REFUSE_MISPLACED_JOBS: 'true' },
      });
      const client = clientOf();
      await assert.rejects(client.enqueue('charge', {}), { code, status: 422, message: NAMED });
      await assert.rejects(client.setSchedule('leap', { module: 'new', ...SCHEDULE }), { code });
      assert.equal((await client.enqueue('declared-nowhere', {})).duplicate, false);
      await grant(store.url, 'job', 'main/crm/charge');
      await sql(store.url, `SELECT sutra_enqueue('{"channel": "charge", "input": 1}')`);
      await taken(store.url);
      assert.deepEqual(await sql(store.url, 'SELECT code FROM dead_letter'), [{ code }]);
    });

    it('is refused when its schedule fires, if the channel was declared later and within reach', async () => {
      const { key } = await principalWith(engine, [{ role: 'producer', tenant: 'south' }]);
      const everySecond = { cron: '* * * * * *', channel: 'later' };
      await clientOf().setSchedule('reached', everySecond);
      await clientOf({ auth: key }).setSchedule('unreached', everySecond);
      await engine.deploy({
        'package.yaml': files['package.yaml'].replace('shop', 'later'),
        'channels.yaml': files['channels.yaml'].replace('charge', 'later'),
      });
      const fired = `SELECT outcome FROM schedule
        WHERE channel = 'later' AND last_due_at > '${new Date().toISOString()}' ORDER BY name`;
      await eventually(async () => (await sql(store.url, fired)).length === 2);
      assert.deepEqual(await sql(store.url, fired), [{ outcome: code }, { outcome: 'ENQUEUED' }]);
    });
  });
}
