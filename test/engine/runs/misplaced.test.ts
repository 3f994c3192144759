/** A job goes to the package that declares its channel, or is refused. It never runs without that channel's rules. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { cancelWaitingJob, Client } from '../../../worker/index.ts';
import { grant, taken } from '../../features/send/shop.ts';
import { sutra } from '../../support/command.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { sql } from '../../support/own-servers.ts';
import { ADMIN_KEY, principalWith, startSecured } from '../../support/principals.ts';

const code = 'SUTRA.RUN.CHANNEL_ELSEWHERE';
const NAMED = /"charge" is declared in main\/shop, and a job in \w+\/\w+ would get none of its rules/;
const SCHEDULE = { cron: '0 2 29 2 *', channel: 'charge' };

for (const target of postgresqlOnly()) {
  describe('a job whose channel another module declares', () => {
    let store, engine;
    const clientOf = (options = {}) => new Client({ baseUrl: engine.url, auth: ADMIN_KEY, ...options });
    const declare = (tenant, module, channel) =>
      engine.deploy({
        'package.yaml': `labels: { tenant: ${tenant}, module: ${module}, version: '1' }`,
        'channels.yaml': `channels: [{ name: ${channel}, transport: pull, task: { effect: once } }]`,
      });
    async function placeOf({ runId }) {
      const { tenant, module } = await clientOf().getRun(runId);
      return `${tenant}/${module}`;
    }
    const producer = async (...tenants) => {
      const grants = tenants.map((tenant) => ({ role: 'producer', tenant }));
      return clientOf({ auth: (await principalWith(engine, grants)).key });
    };
    before(async () => {
      store = await target.create();
      engine = await startSecured({ database: await store.open() });
      await declare('main', 'shop', 'charge');
    });
    after(async () => {
      await engine.stop();
      await store.drop();
    });

    it('goes to that module, alone, in a list and from the command', async () => {
      const client = clientOf();
      const env = { ENGINE_URL: engine.url, ENGINE_API_KEY: ADMIN_KEY };
      const jobs = [
        await client.enqueue('charge', {}),
        await client.enqueue('charge', {}, { tenant: 'main' }),
        await client.enqueue('charge', {}, { module: 'shop' }),
        await (await producer('north', 'main')).enqueue('charge', {}),
        ...(await client.enqueueMany('charge', [{ input: 1 }, { input: 2 }])),
        JSON.parse((await sutra(['job', 'enqueue', 'charge', '--json'], env)).stdout),
      ];
      for (const job of jobs) assert.equal(await placeOf(job), 'main/shop');
      assert.equal((await client.getStep(jobs[0])).policy.effect, 'once');
      assert.equal(await placeOf(await client.enqueue('declared-nowhere', {})), 'default/default');
    });

    it('is refused if it, its run, its schedule or its grant names another module', async () => {
      const client = clientOf();
      const refusal = { code, status: 422, message: NAMED };
      await assert.rejects(client.enqueue('charge', {}, { tenant: 'default' }), refusal);
      await assert.rejects(
        client.enqueue('charge', {}, { runId: (await client.createRun('r')).id }),
        refusal,
      );
      await assert.rejects(client.setSchedule('leap', { module: 'new', ...SCHEDULE }), refusal);
      await assert.rejects(cancelWaitingJob(client, 'charge', 'A', { module: 'new' }), refusal);
      await grant(store.url, 'job', 'main/crm/charge');
      await sql(store.url, `SELECT sutra_enqueue('{"channel": "charge", "input": 1}')`);
      await taken(store.url);
      assert.deepEqual(await sql(store.url, 'SELECT code FROM dead_letter'), [{ code }]);
    });

    it('uses and names only the packages that the caller can reach', async () => {
      assert.equal(await placeOf(await (await producer('north')).enqueue('charge', {})), 'north/default');
      await Promise.all([declare('east', 'a', 'twice'), declare('east', 'b', 'twice')]);
      await declare('west', 'c', 'twice');
      await assert.rejects((await producer('east')).enqueue('twice', {}), {
        code,
        message: /declared in east\/., east\/., and a job/,
      });
      assert.equal(await placeOf(await (await producer('west')).enqueue('twice', {})), 'west/c');
      await declare('default', 'default', 'twice');
      assert.equal(await placeOf(await clientOf().enqueue('twice', {})), 'default/default');
    });

    it("is not taken over by another tenant's package", async () => {
      const client = clientOf();
      await client.enqueue('mail', {});
      await declare('acme', 'x', 'mail');
      await assert.rejects(client.enqueue('mail', {}), { code, message: /declared in acme\/x/ });
      assert.equal(await placeOf(await client.enqueue('mail', {}, { tenant: 'south' })), 'south/default');
      await declare('default', 'default', 'mail');
      assert.equal(await placeOf(await client.enqueue('mail', {})), 'default/default');
    });

    it('still finds the keys of jobs that were added before the channel was declared', async () => {
      const client = clientOf();
      const remind = (key) => client.enqueue('remind', {}, { delay: 'P1D', replace: { key } });
      const keyed = (input, options) => client.enqueue('remind', input, { idempotencyKey: 'K', ...options });
      const [first, cancelled, replaced] = [await keyed(1), await remind('A'), await remind('B')];
      await declare('default', 'reminders', 'remind');
      for (const options of [{}, { tenant: 'default', module: 'default' }])
        assert.equal((await keyed(1, options)).id, first.id);
      await assert.rejects(keyed(2), { code: 'SUTRA.INBOUND.KEY_REUSED', status: 422 });
      assert.equal((await cancelWaitingJob(client, 'remind', 'A')).job.id, cancelled.id);
      const replacement = await remind('B');
      assert.deepEqual(
        [(await client.getStep(replaced)).status, await placeOf(replacement)],
        ['SKIPPED', 'default/reminders'],
      );
      assert.deepEqual(
        [replacement.previous.outcome, replacement.previous.job.id],
        ['REPLACED', replaced.id],
      );
      assert.equal((await cancelWaitingJob(client, 'remind', 'B')).job.id, replacement.id);
    });

    it("gets the package's defaults on a declared channel, and never runs without their effect", async (t) => {
      t.mock.method(console, 'error', () => {});
      const deploy = (version, task, channel) =>
        engine.deploy({
          'package.yaml': `labels: { tenant: south, module: bank, version: '${version}' }`,
          'channels.yaml': `defaults: { task: ${task} }\nchannels: [{ name: ${channel}, transport: pull }]`,
        });
      const client = clientOf({ tenant: 'south', module: 'bank' });
      await deploy(1, '{ lost-lock: spends }', 'notify');
      assert.equal((await client.enqueue('payout', {})).warnings, undefined);
      await deploy(2, '{ timeout: PT1M }', 'inform');
      const [warning] = (await client.enqueue('payout', {})).warnings;
      assert.equal(warning.code, 'SUTRA.RUN.DEFAULTS_NOT_APPLIED');
      assert.match(warning.message, /no channel "payout".*defaults \(timeout\)/);
      await deploy(3, '{ effect: once }', 'transfer');
      for (const channel of ['payout', 'unseen'])
        await assert.rejects(client.enqueue(channel, {}), {
          code: 'SUTRA.RUN.CHANNEL_INVALID',
          message: /effect/,
        });
      assert.equal((await client.enqueue('payout', {}, { module: 'crm' })).warnings, undefined);
      await deploy(4, '{ effect: once }', 'payout');
      const job = await client.enqueue('payout', {});
      assert.deepEqual([job.warnings, (await client.getStep(job)).policy.effect], [undefined, 'once']);
    });

    it("finds the channel by the client's tenant and module, unless the call names others", async () => {
      const client = clientOf({ tenant: 'main', module: 'shop' });
      assert.equal((await client.getStep(await client.enqueue('charge', {}))).policy.effect, 'once');
      assert.equal((await client.setSchedule('leap', SCHEDULE)).module, 'shop');
      assert.equal((await client.listSchedules()).schedules.length, 1);
      const { tenant, module } = await client.createRun('other', { module: 'crm' });
      assert.deepEqual([tenant, module], ['main', 'crm']);
      const env = {
        ENGINE_URL: engine.url,
        ENGINE_API_KEY: ADMIN_KEY,
        ENGINE_TENANT: 'main',
        ENGINE_MODULE: 'crm',
      };
      assert.match((await sutra(['job', 'enqueue', 'charge'], env)).stderr, NAMED);
    });

    it("is placed each time that its schedule fires, within its author's reach", async () => {
      const everySecond = { cron: '* * * * * *', channel: 'later' };
      await clientOf().setSchedule('a-placed', everySecond);
      await clientOf().setSchedule('b-stored', everySecond);
      await sql(store.url, `UPDATE schedule SET terms = terms - 'named' WHERE name = 'b-stored'`);
      await clientOf().setSchedule('c-named', { module: 'default', ...everySecond });
      await (await producer('south')).setSchedule('d-unreached', everySecond);
      await declare('default', 'later', 'later');
      const fired = `SELECT CASE outcome WHEN 'ENQUEUED' THEN run.tenant || '/' || run.module ELSE outcome END AS place, last_due_at AS at
        FROM schedule LEFT JOIN run ON run.id = last_run_id
        WHERE channel = 'later' AND last_due_at > '${new Date().toISOString()}' ORDER BY schedule.name`;
      await eventually(async () => (await sql(store.url, fired)).length === 4);
      const rows = await sql(store.url, fired);
      assert.deepEqual(
        rows.map(({ place }) => place),
        ['default/later', 'default/later', code, 'south/default'],
      );
      const narrower = await principalWith(engine, [
        { role: 'producer', tenant: 'default', module: 'default' },
      ]);
      for (const name of ['a-placed', 'c-named']) {
        const query = 'at=2020-01-01T00:00:00Z&acknowledgeDuplicateRisk=true';
        const { body } = await narrower.post(`/sutra/schedules/${name}/run?${query}`, {});
        assert.equal(body.code, code);
        assert.doesNotMatch(JSON.stringify(body), /default\/later|"module":"later"/);
      }
    });
  });
}
