import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { exhaust, NOW, publish, refusalOf, RISK, succeed, TestRun } from './run-calls.ts';

for (const target of anyDatabase()) {
  describe(`runs with principals on ${target.name}`, () => {
    let admin;
    const holding = (scope: object, ...roles: string[]) =>
      principalWith(
        admin,
        roles.map((role) => ({ role, ...scope })),
      );
    before(async () => {
      admin = await startSecured({ database: await target.open() });
    });
    after(() => admin.stop());

    it("keeps a tenant's runs, steps and contracts from another", async () => {
      const [acme, zeta] = await Promise.all(
        ['acme', 'zeta'].map((tenant) => holding({ tenant }, 'operator', 'worker', 'deployer')),
      );
      await publish(acme, 'mail@1');
      const run = await TestRun.create(acme);
      const id = await run.add('mail@1');
      assert.equal((await run.read()).tenant, 'acme');

      const foreign = new TestRun(zeta, run.id);
      for (const answer of [
        await zeta.get(run.path),
        await zeta.get(`${run.path}/steps/${id}`),
        await foreign.enqueue('mail@1'),
        ...(await Promise.all(['finish', 'cancel', `steps/${id}/cancel`].map((verb) => foreign.post(verb)))),
      ]) {
        assert.equal(refusalOf(answer), '404 SUTRA.RUN.NOT_FOUND');
      }
      const own = await TestRun.create(zeta);
      assert.equal(refusalOf(await zeta.get(`${own.path}/steps/${id}`)), '404 SUTRA.RUN.STEP_NOT_FOUND');
      assert.deepEqual(
        (await zeta.get('/sutra/runs')).body.runs.map((each) => each.id),
        [own.id],
      );
      assert.deepEqual((await zeta.get('/sutra/contracts')).body.contracts, []);
      assert.deepEqual(await zeta.fetchTasks('mail@1', NOW), []);
      for (const answer of [
        await zeta.post('/sutra/runs', { name: 'x', tenant: 'acme' }),
        await publish(zeta, 'mail@2', { tenant: 'acme' }),
        await zeta.post('/admin/contracts/mail@1/test', { input: {}, tenant: 'acme' }),
      ]) {
        assert.equal(refusalOf(answer), '403 SUTRA.AUTH.FORBIDDEN');
      }
      assert.equal(await run.statuses(), 'RUNNING QUEUED');
    });

    it('lets a producer of some channels add and read only the steps on those', async () => {
      const place = { tenant: 'acme', module: 'shop' };
      const producer = await holding({ ...place, channels: ['sms'] }, 'producer');
      const run = await TestRun.create(producer);
      const hidden = await new TestRun(admin, run.id).add('refund');
      const id = await run.add('sms');
      assert.equal(refusalOf(await run.enqueue('refund')), '403 SUTRA.AUTH.FORBIDDEN');
      assert.deepEqual(
        (await run.read()).steps.map((step) => step.id),
        [id],
      );
      assert.equal((await producer.get(`${run.path}/steps/${hidden}`)).status, 404);
      await succeed(await holding(place, 'worker'), 'sms');
      assert.equal((await run.read(id)).executions[0].workerId, 'worker-1');

      const ofTwo = await principalWith(
        admin,
        ['acme', 'zeta'].map((tenant) => ({ role: 'producer', tenant })),
      );
      assert.equal((await ofTwo.post('/sutra/runs', { name: 'x' })).body.code, 'SUTRA.TENANT.AMBIGUOUS');
    });

    it('checks the grant of each single job, also within a batch', async () => {
      const producer = await holding({ tenant: 'acme', module: 'single', channels: ['sms'] }, 'producer');
      const jobs = [{ channel: 'sms' }, { channel: 'refund' }, { channel: 'sms', tenant: 'zeta' }];
      const messages = jobs.map((job, index) => ({
        idempotencyKey: `k${index}`,
        body: JSON.stringify({ input: {}, ...job }),
      }));
      const { body } = await producer.post('/sutra/jobs/batch', { jobs: messages });
      assert.deepEqual(
        body.answers.map(({ status }) => status),
        [201, 403, 403],
      );
      const refused = await producer.post('/sutra/jobs', { channel: 'refund', input: {} });
      assert.equal(refusalOf(refused), '403 SUTRA.AUTH.FORBIDDEN');
      const { runs } = (await admin.get('/sutra/runs?module=single')).body;
      assert.deepEqual(
        runs.map(({ tenant, name }) => [tenant, name]),
        [['acme', 'sms']],
      );
    });

    it('records who replayed a step', async () => {
      const operator = await holding({ tenant: 'audited' }, 'operator');
      const id = await (await TestRun.create(operator)).add('job');
      await exhaust(admin, 'job');
      await operator.post(`/admin/external-tasks/${id}/replay`, RISK);
      const [entry] = (await admin.get(`/admin/audit?actor=${operator.id}`)).body.entries;
      assert.deepEqual(
        [entry.target, entry.status, entry.detail.maxAttempts],
        [`/admin/external-tasks/${id}/replay`, 200, 1],
      );
    });

    it('publishes, enqueues, shows, replays and cancels from the command line', async (t) => {
      const { key } = await holding({ tenant: 'cli' }, 'operator', 'deployer');
      const run = async (...args: string[]) => {
        const { code, stdout, stderr } = await sutra([...args, '--url', admin.url], { ENGINE_API_KEY: key });
        assert.equal(code, 0, stderr);
        return stdout;
      };
      const folder = mkdtempSync(join(tmpdir(), 'sutra-contract-'));
      t.after(() => rmSync(folder, { recursive: true }));
      writeFileSync(join(folder, 'c.json'), '{"channel": "print@2", "inputSchema": {"required": ["n"]}}');
      assert.equal(await run('contract', 'publish', join(folder, 'c.json')), 'published print@2\n');

      const { runId, stepId } = JSON.parse(
        await run('job', 'enqueue', 'print@1', '--input', '{"n": 1}', '--json'),
      );
      await exhaust(admin, 'print@1', 'paper jam');
      assert.match(
        await run('job', 'show', runId),
        /status +FAILED[^]*EXHAUSTED +print@1 +1 of 5 +paper jam/,
      );
      assert.match(await run('task', 'replay', stepId), /replayable +true[^]*paper jam[^]*^2 +true/m);
      await run(
        'task',
        'replay',
        stepId,
        '--acknowledge-duplicate-risk',
        '--to',
        '2',
        '--acknowledge-version-change',
      );
      await succeed(admin, 'print@2', { pages: 3 });
      assert.match(
        await run('job', 'show', runId, stepId),
        /SUCCEEDED[^]*"pages": 3[^]*paper jam[^]*completed/,
      );

      const tested = JSON.parse(await run('contract', 'test', 'print@2', '--input', '{"n": 2}', '--json'));
      await run('job', 'cancel', tested.runId);
      assert.match(await run('job', 'list'), /FAILED .* contract-test\n.* SUCCEEDED .* print@1\n$/);

      const failed = JSON.parse(await run('job', 'enqueue', 'print@1', '--input', '{"n": 3}', '--json'));
      await exhaust(admin, 'print@1');
      const incidents = async () =>
        (await admin.get(`/sutra/incidents?instanceId=${failed.runId}`)).body.incidents;
      await run('job', 'discard', '--name', 'print@2');
      assert.equal((await incidents()).length, 1);
      await run('job', 'discard', '--name', 'print@1');
      assert.deepEqual(await incidents(), []);
    });
  });
}
