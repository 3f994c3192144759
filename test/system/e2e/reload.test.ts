/** SIGHUP reads the ceilings again; and the console's page about them, in a real browser. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { openTab } from '../../console/tab.ts';
import { hasBrowser, launchBrowser } from '../../support/browser.ts';
import { anyDatabase } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { call, flows, packageFiles, start } from '../../support/packages.ts';

const MARKUP = '<img src=x onerror=alert(1)>';
const files = (lock) =>
  packageFiles({
    channels: [
      '  - { name: orders, transport: http, bind: "POST /channels/orders", ack-mode: on-persist }',
      `  - { name: work, transport: pull, task: { lock-duration: ${lock} } }`,
    ].join('\n'),
    processes: {
      order: `${start('orders')}${call('ask', 'work')}<endEvent id="end"/>${flows('start -> ask', 'ask -> end')}`,
    },
  });

for (const target of anyDatabase()) {
  describe(`an engine that gets SIGHUP on ${target.name}`, { timeout: 180_000 }, () => {
    const folder = mkdtempSync(join(tmpdir(), 'sutra-reload-'));
    const file = join(folder, 'sutra.yaml');
    let store, engine, api;
    const lastReload = async () => (await api.get('/sutra/ceilings')).body.lastReload;
    const ask = (more) =>
      api.post('/sutra/external-tasks/fetch-and-lock', {
        workerId: MARKUP,
        channels: ['none'],
        asyncResponseTimeout: 'PT0S',
        ...more,
      });
    async function reload(...lines) {
      const last = await lastReload();
      writeFileSync(file, `sutra:\n${lines.map((line) => `  ${line}\n`).join('')}`);
      process.kill(engine.pid, 'SIGHUP');
      return eventually(async () => (await lastReload())?.at !== last?.at && lastReload());
    }

    before(async () => {
      store = await target.create();
      writeFileSync(file, 'sutra:\n  external-task.max-lock-duration: PT1H\n');
      engine = new EngineProcess(await freePort(), { ...store.env, SUTRA_CONFIG: file });
      await engine.start();
      api = new TestEngine(engine, null);
      await api.deploy(files('PT30M'));
    });
    after(async () => {
      assert.equal(await engine.kill('SIGTERM'), 0);
      await store.drop();
      rmSync(folder, { recursive: true });
    });

    it('applies lower ceilings to requests, packages and waiting tasks, and names what needs a restart', async () => {
      await api.post('/channels/orders', {});
      const { errors, changed, needRestart } = await reload(
        'external-task: { max-lock-duration: PT2M, max-tasks: 1, max-retries: 5 }',
        'instance.retention: P1D',
      );
      assert.deepEqual(
        [errors, changed.map(({ value }) => value), needRestart],
        [[], ['PT2M', '1', '5'], ['sutra.instance.retention']],
      );
      assert.match((await ask({ lockDuration: 'PT3M' })).body.detail, /max-lock-duration, which is PT2M/);
      assert.equal((await ask({ maxTasks: 2 })).status, 400);
      const many = await api.post('/sutra/external-tasks/complete', { workerId: 'w', tasks: [{}, {}] });
      assert.match(many.body.detail, /from 1 to 1 are taken/);
      assert.match(
        (await api.post(`/admin/external-tasks/${crypto.randomUUID()}/retries`, { retries: 6 })).body.detail,
        /which is 5/,
      );
      await assert.rejects(api.deploy(files('PT10M')), /CEILING_EXCEEDED/);
      await eventually(() => engine.log.includes('tasks-lowered-to-ceiling'));
      await api.post('/channels/orders', {});
      for (const _ of ['the old task', 'the new one']) {
        const task = await api.fetchTask('work');
        assert.ok(Date.parse(task.lockExpiresAt) <= Date.now() + 120_000);
        await api.complete(task, {});
      }
    });

    it('changes nothing if the file is invalid, gone, or below a running default', async () => {
      const invalid = await reload('external-task.max-lock-duration: PT9H', 'external-task.max-tasks: many');
      assert.match(invalid.errors.join(), /sutra.yaml:3.*max-tasks.*VALUE_INVALID/);
      assert.match(engine.log, /"level":"error".*max-tasks.*ceilings.not-reloaded/);
      const below = await reload('external-task: { max-lock-duration: PT9S, default-lock-duration: PT5S }');
      assert.match(below.errors.join(), /default-lock-duration is PT30S until a restart/);
      rmSync(file);
      process.kill(engine.pid, 'SIGHUP');
      await eventually(async () => /FILE_UNREADABLE/.test((await lastReload()).errors.join()));
      assert.deepEqual(
        [(await ask({ lockDuration: 'PT2M' })).status, (await ask({ lockDuration: 'PT3M' })).status],
        [200, 400],
      );
    });

    it('applies higher ceilings, and the default of one that is left out', async () => {
      await reload('external-task.max-lock-duration: PT9H');
      assert.equal((await ask({ lockDuration: 'PT9H', maxTasks: 100 })).status, 200);
      await api.deploy(files('PT8H'));
    });

    if (hasBrowser)
      it('shows all that in the console, by the keyboard alone', async (test) => {
        const browser = await launchBrowser();
        const { page, see, close, loaded, checkAccessibility } = await openTab(
          browser,
          `${engine.url}/console/`,
        );
        test.after(() => close().finally(() => browser.close()));
        async function follow(name) {
          const link = page.getByRole('link', { name, exact: true });
          for (let count = 0; !(await link.evaluate((it) => it === document.activeElement)); count += 1) {
            assert.ok(count < 60, `Tab does not reach ${name}`);
            await page.keyboard.press('Tab');
          }
          await page.keyboard.press('Enter');
        }
        await follow('Ceilings');
        await see('Locks: at most PT9H');
        await see('max-lock-duration is now PT9H');
        await follow('Week');
        await page.waitForURL(/hours=168/);
        await loaded();
        const refused = page.getByRole('region', { name: 'Who was refused' }).getByRole('row');
        assert.match(
          await refused.filter({ hasText: 'max-lock-duration' }).innerText(),
          /<img src=x.*PT3M\s+2\s/s,
        );
        await reload('external-task.max-lock-duration: soon');
        assert.match(await page.getByRole('alert').innerText(), /nothing changed.*sutra.yaml:2/s);
        await checkAccessibility();
      });
  });
}
