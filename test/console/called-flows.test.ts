/** An operator follows one claim through its called flows in a real browser. Each test goes on from the one before. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { filesOf } from '../definitions/checks/changes/versions.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { sutraOrThrow } from '../support/command.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { eventually } from '../support/eventually.ts';
import { claims, failTask, startClaim } from './claims.ts';
import { work } from './shop.ts';
import { openTab } from './tab.ts';

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`called flows in the console on ${target.name}`, () => {
    let browser, engine, tab, deploymentId, id, customer;
    before(async () => {
      [browser, engine] = await Promise.all([
        launchBrowser(),
        target.open().then((database) => TestEngine.start({ database })),
      ]);
      deploymentId = await engine.deploy(claims('car'));
      id = await startClaim(engine, 'car');
      await failTask(engine, await engine.fetchTask('car-assess'), 1);
      await work(engine, 'car-assess');
      const tasks = await engine.fetchTasks('car-book', { maxTasks: 2, lockDuration: 'PT10M' });
      customer = tasks.find(({ body }) => body.to === 'customer');
      await failTask(
        engine,
        tasks.find(({ body }) => body.to === 'garage'),
        0,
      );
      tab = await openTab(browser, `${engine.url}/console/instances`);
    });
    after(() => Promise.all([browser.close(), engine.stop()]));

    const sutra = (...args) => sutraOrThrow([...args, '--url', engine.url]);
    const redShapes = async () => {
      const shapes = tab.page.locator('.djs-shape.is-failed');
      await shapes.first().waitFor();
      return shapes.evaluateAll((all) => all.map(({ dataset }) => dataset.elementId));
    };

    it('lists where the instance waits inside its calls', async () => {
      await tab.see('Pay the garage › Book the transfer');
      const { stdout } = await sutra('instance', 'list', '--waits');
      assert.match(stdout, /WAITS AT.*\n.*pay-customer > book, pay-garage > book/);
    });

    it('draws only the call that holds the stuck task in red', async () => {
      for (const page of [`processes/${deploymentId}/claim`, `instances/${id}`]) {
        await tab.go(page);
        assert.deepEqual(await redShapes(), ['pay-garage']);
      }
      await tab.see('Stuck at Payment › Book the transfer');
    });

    it('says which task has no worker', async () => {
      await tab.see(/Book the claim waits on the channel car-ledger, which none/);
      assert.match((await sutra('instance', 'show', id)).stderr, /at book has no worker.* car-ledger/);
    });

    it('shows the phases of each step, and no interruption for next', async () => {
      const phasesOf = async (name) => {
        const titles = await tab.page
          .locator('.gantt-row', { hasText: name })
          .getByRole('img')
          .evaluateAll((all) => all.map(({ title }) => title));
        return titles.map((title) => title.match(/(?<=\n)[^:]+/g).join(', ')).toSorted();
      };
      assert.deepEqual(await phasesOf('Assess the damage 2 attempts'), ['Working, Failures and retries']);
      assert.deepEqual(await phasesOf('Book the claim'), ['Waiting for a worker']);
      assert.deepEqual(await phasesOf('Book the transfer'), [
        'Failures and retries, Stuck',
        'Waiting for a worker, Working',
      ]);
      assert.equal(await tab.page.getByText(/interrupted/i).count(), 0);
      await tab.checkAccessibility();
    });

    it('keeps a date when the amount beside it is edited', async () => {
      await tab.button('Edit').first().click();
      await tab.page.getByLabel('Value', { exact: true }).fill('{"amount": 80, "due": "2030-01-31"}');
      await tab.confirm('Save');
      await engine.post(`/admin/instances/${id}/retry`, {});
      await engine.complete(customer, {});
      for (const channel of ['car-book', 'car-ledger']) await work(engine, channel);
      assert.deepEqual((await engine.fetchTask('car-archive')).body, { year: 2030, amount: 80 });
    });

    it('times the steps of the called flow apart from those of its caller', async () => {
      const countsIn = async (processId) => {
        const { elements } = (await engine.get(`/sutra/timings?processId=${processId}`)).body;
        const { duration, working } = elements.find(({ elementId }) => elementId === 'book');
        return [duration.count, working.count];
      };
      assert.deepEqual(
        [await countsIn('claim'), await countsIn('payment')],
        [
          [1, 1],
          [2, 2],
        ],
      );
    });

    it('migrates past a finding only once its box is ticked', async () => {
      const [charge, pause] = [
        { call: 'book', id: 'charge', input: 'none' },
        { wait: { timer: 'P1D' }, id: 'pause' },
      ];
      const version = (...steps) => engine.deploy(filesOf({ module: 'twice', steps }));
      const oldId = await version(charge, pause);
      const charged = async () => {
        const { body } = await engine.post('/sutra/processes/twice/start', {});
        await work(engine, 'book');
        return body.instanceId;
      };
      const [instanceId, otherId] = [await charged(), await charged()];
      const targetId = await version(pause, charge);
      await tab.go(`instances/${instanceId}`);
      await tab.button('Migrate').click();
      await tab.see(/charge has already run/);
      await tab.page.getByLabel('Accept that finished work may run again').check();
      await tab.confirm('Migrate');
      assert.equal((await engine.instance(instanceId)).deploymentId, targetId);
      for (const error of tab.errors.splice(0)) assert.match(error, /status of 409/);

      await tab.go(`processes/${oldId}/twice`);
      await tab.button('Change all').click();
      await tab.page.getByLabel('Action').selectOption('migrate');
      await tab.see(/charge has already run/);
      await tab.page.getByLabel('Accept that finished work may run again').check();
      await tab.button('Migrate 1 instance').click();
      await eventually(async () => (await engine.instance(otherId)).deploymentId === targetId);
    });

    it('says before a migration how many instances do not fit, and why', async () => {
      await Promise.all([startClaim(engine, 'car'), startClaim(engine, 'car')]);
      const targetId = await engine.deploy(claims('car', { version: '2', last: 'file' }));
      await tab.go(`processes/${deploymentId}/claim`);
      await tab.button('Change all').click();
      await tab.page.getByLabel('Action').selectOption('migrate');
      await tab.see('1 of 3 instances would not fit');
      await tab.see(/1 instance, such as .*archive/);
      await tab.button('Migrate 2 instances').waitFor();
      await tab.close();

      const ask = (more) =>
        engine.post('/sutra/operations', {
          action: 'migrate',
          filter: { deploymentId },
          deploymentId: targetId,
          ...more,
        });
      const { matched, check } = (await ask({ dryRun: true, check: 2 })).body;
      assert.deepEqual([matched, check.checked, check.refused], [3, 2, 0]);
      for (const wrong of [{ check: 2 }, { dryRun: true, check: 1_001 }])
        assert.equal((await ask(wrong)).status, 400);
    });
  });
}
