/** The command, the SDKs and the console pause and resume instances, within the grants of their callers. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { Client, listInstances, pauseInstance, resumeInstance } from '../../../worker/index.ts';
import { openTab } from '../../console/tab.ts';
import { hasPython, PYTHON_ENV } from '../../python/python.ts';
import { hasBrowser, launchBrowser } from '../../support/browser.ts';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { ADMIN_KEY, principalWith, startSecured } from '../../support/principals.ts';
import { codeOf, Stage } from '../contracts/stage.ts';
import { call, pause } from './stage.ts';

const CHANNELS = { a: null, b: null };
const STEPS = [call('a'), call('b')];

describe('pausing with authentication', () => {
  let admin: Awaited<ReturnType<typeof startSecured>>;
  before(async () => {
    admin = await startSecured({ database: await anyDatabase()[0].open() });
  });
  after(() => admin.stop());

  it('takes an operator of the tenant, and shows readers who it was', async () => {
    const id = await (await Stage.deploy(admin, CHANNELS, STEPS)).start();
    const viewer = await principalWith(admin, [{ role: 'viewer', tenant: 'acme' }]);
    const stranger = await principalWith(admin, [{ role: 'operator', tenant: 'other' }]);
    const operator = await principalWith(admin, [{ role: 'operator', tenant: 'acme' }]);
    const statusFor = async (who: TestEngine, verb: string) =>
      (await who.post(`/admin/instances/${id}/${verb}`, {})).status;
    assert.deepEqual([await statusFor(viewer, 'pause'), await statusFor(stranger, 'pause')], [403, 404]);
    await pause(operator, id, { reason: 'disputed' });
    assert.deepEqual((await viewer.instance(id)).pause, { reason: 'disputed', actor: operator.name });
    assert.deepEqual([await statusFor(viewer, 'resume'), await statusFor(stranger, 'resume')], [403, 404]);
    assert.deepEqual((await stranger.get('/sutra/instances?paused=true')).body.instances, []);
    const all = await stranger.post('/sutra/operations', { action: 'resume', filter: {}, dryRun: true });
    assert.equal(all.body.matched, 0);
  });

  it('works from the command, for one instance and for many', async () => {
    const stage = await Stage.deploy(admin, CHANNELS, STEPS);
    const operator = await principalWith(admin, [{ role: 'operator', tenant: 'acme' }]);
    const run = async (...words: string[]): Promise<string> => {
      const { code, stdout, stderr } = await sutra(['instance', ...words, '--url', admin.url], {
        ENGINE_API_KEY: operator.key,
      });
      assert.equal(code, 0, stderr);
      return stdout;
    };
    const ids = [await stage.start(), await stage.start(), await stage.start()];
    const task = await stage.take();
    const all = ['--module', stage.module];
    assert.equal(await run('pause', task.instanceId, '--reason', 'disputed'), `${task.instanceId}  paused\n`);
    assert.match(await run('pause', ...all, '--reason', 'wrong prices'), /2 instances: 2 done/);
    await stage.complete(task);
    assert.equal((await run('list', '--paused', ...all)).match(/ paused /g).length, 3);
    const otherId = ids.find((id) => id !== task.instanceId);
    assert.match(await run('show', otherId), new RegExp(`by ${operator.name}: wrong prices`));
    const preview = await run('resume', ...all, '--dry-run');
    assert.match(preview, new RegExp(`${task.instanceId} +result +a `));
    assert.match(preview, new RegExp(`${otherId} +nothing`));
    assert.deepEqual(await stage.poll(), []);
    assert.match(await run('resume', ...all), /3 instances: 3 done/);
    assert.equal((await stage.take('b')).instanceId, task.instanceId);
  });

  if (hasBrowser)
    it('works in the console', async (t) => {
      const browser = await launchBrowser();
      t.after(() => browser.close());
      const stage = await Stage.deploy(admin, CHANNELS, STEPS);
      const id = await stage.start();
      const task = await stage.take();
      const tab = await openTab(browser, `${admin.url}/console/instances/${id}`, ADMIN_KEY);
      await tab.button('Pause').click();
      await tab.page.getByLabel('Reason').fill('disputed');
      await tab.confirm('Pause');
      await tab.see(/Paused by .* since/);
      await tab.see('disputed');
      await stage.complete(task);
      await tab.button('Resume').click();
      await tab.see(/the result of /);
      await tab.confirm('Resume');
      assert.equal((await stage.take('b')).instanceId, id);

      await pause(admin, id);
      await stage.start();
      await tab.page.goto(`${admin.url}/console/instances?module=${stage.module}&status=paused`);
      await tab.button('Change all').click();
      await tab.page.getByLabel('Action').selectOption('resume');
      await tab.confirm('Resume 1 instance');
      await admin.until(id, ({ pausedAt }) => pausedAt === undefined);
      await tab.close();
    });
});

describe('pausing from a program', () => {
  let engine: TestEngine;
  before(async () => {
    engine = await TestEngine.start({ database: await anyDatabase()[0].open() });
  });
  after(() => engine.stop());

  it('works in TypeScript', async () => {
    const stage = await Stage.deploy(engine, CHANNELS, STEPS);
    const client = new Client({ baseUrl: engine.url });
    const id = await stage.start();
    const task = await stage.take();
    await pauseInstance(client, id, { reason: 'disputed' });
    assert.equal(codeOf(await stage.complete(task)), '200 COMPLETED');
    assert.equal((await client.getInstance(id)).pause.reason, 'disputed');
    assert.equal((await listInstances(client, { paused: true })).instances[0].id, id);
    await assert.rejects(resumeInstance(client, id, { dryrun: true }), /no option "dryrun"/);
    const { preview } = await resumeInstance(client, id, { dryRun: true });
    assert.deepEqual(preview.due, [
      { kind: 'result', elementId: 'a', name: stage.channel('a'), since: null },
    ]);
    await resumeInstance(client, id);
    await assert.rejects(resumeInstance(client, id), { code: 'SUTRA.CORE.NOT_PAUSED' });
  });

  if (hasPython)
    it('works in Python', async () => {
      const id = await (await Stage.deploy(engine, CHANNELS, STEPS)).start();
      const program = `import sutra, sys
client, id = sutra.Client(sys.argv[1]), sys.argv[2]
count = lambda: len(sutra.list_instances(client, paused=True)["instances"])
sutra.pause_instance(client, id, reason="disputed")
print(client.get_instance(id)["pause"]["reason"], sutra.resume_instance(client, id, dry_run=True)["preview"]["due"], count())
print(sutra.resume_instance(client, id)["status"], count())`;
      const { stdout } = await promisify(execFile)('python3', ['-c', program, engine.url, id], {
        env: PYTHON_ENV,
      });
      assert.equal(stdout, 'disputed [] 1\nrunning 0\n');
    });
});
