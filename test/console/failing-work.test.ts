/** Deliveries that keep failing, and the starts that they block, in a real browser. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import {
  failingPayout,
  payouts,
  skipNight,
  SLOW_RETRIES,
  startBank,
} from '../server/api/monitoring/payouts.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { eventually } from '../support/eventually.ts';
import { openTab } from './tab.ts';

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`failing deliveries in the console on ${target.name}`, () => {
    let bank, browser, database, engine;
    before(async () => {
      [bank, browser, database] = await Promise.all([startBank(), launchBrowser(), target.open()]);
      engine = await TestEngine.start({ database, env: SLOW_RETRIES });
    });
    after(() => Promise.all([bank.close(), browser.close(), engine.stop()]));

    it('shows them on the overview, the instance and the shapes of their calls, and tries them now', async (test) => {
      await engine.deploy(payouts('pay', bank.url));
      const id = await failingPayout(engine, 'pay');
      await skipNight(engine, database, 'pay', 1);
      const { page, see, go, button, confirm, checkAccessibility, close } = await openTab(
        browser,
        `${engine.url}/console/`,
      );
      test.after(close);
      await see('the peer answered 500');
      await see('which has not ended');
      assert.equal(await page.getByText('Nothing needs attention').count(), 0);
      await checkAccessibility();

      await go(`instances/${id}`);
      await see('2 deliveries are failing');
      await see(/Payment › Transfer on transfer, 1 attempt, .*the peer answered 500/);
      const shapes = page.locator('.djs-shape.is-failing');
      await shapes.nth(1).waitFor();
      const ids = await shapes.evaluateAll((all) => all.map(({ dataset }) => dataset.elementId));
      assert.deepEqual(ids.sort(), ['announce', 'pay']);
      assert.equal(await page.locator('.is-failed').count(), 0);

      bank.status = 200;
      await page.locator('li', { hasText: 'Delivery to transfer' }).getByRole('button').click();
      await confirm('Try now');
      await eventually(async () => (await engine.get(`/sutra/instances/${id}`)).body.status === 'completed');

      await go('');
      await eventually(async () => (await button('Try now').count()) === 1);
      await button('Try now').click();
      await confirm('Try now');
      await see('Due now: 1 of 1.');
      await page.getByText('Failing deliveries').waitFor({ state: 'detached' });
    });

    it('shows a message that comes just as the time of the last one ends, and hides it later', async (test) => {
      const { page, see, loaded, close } = await openTab(browser, `${engine.url}/console/`);
      test.after(close);
      await loaded();
      await page.evaluate(`{
        const show = (detail) => dispatchEvent(new CustomEvent('toast', { detail }));
        const realTimeout = setTimeout;
        const repeating = setInterval(() => show('The first message.'), 500);
        window.setTimeout = (callback, ms) => {
          if (ms !== 5000 || !document.querySelector('.toasts p')) return realTimeout(callback, ms);
          window.setTimeout = realTimeout;
          clearInterval(repeating);
          return realTimeout(() => {
            show('The second message.');
            callback();
          });
        };
        undefined;
      }`);
      await see('The second message.');
      await page.getByText('The second message.').waitFor({ state: 'detached' });
    });

    it('marks the first call of a flow whose send fails, and says that its service is paused', async (test) => {
      await engine.deploy({
        'package.yaml': `labels: { tenant: acme, module: twice, version: '1' }`,
        'channels.yaml': `channels: [{ name: advice, transport: http, bind: "${bank.url}", service: bank }]`,
        'flows/twice.yaml': `steps:
  - { id: first, flow: announcement }
  - { wait: { signal: again } }
  - { id: second, flow: announcement }
  - { wait: { timer: { after: P1D } } }`,
        'flows/announcement.yaml': 'steps: [{ send: advice }]',
      });
      bank.status = 500;
      const { instanceId } = (await engine.post('/sutra/processes/twice/start', {})).body;
      const deliveries = async () => (await engine.instance(instanceId)).deliveries;
      await eventually(async () => (await deliveries())[0].lastError !== null);
      await engine.post('/admin/services/bank/pause?module=twice', {});
      await engine.post('/sutra/signals/again?tenant=acme', {});
      await eventually(async () => (await deliveries()).length === 2);

      const { page, see, go, button, confirm, close } = await openTab(
        browser,
        `${engine.url}/console/instances/${instanceId}`,
      );
      test.after(close);
      assert.equal(await page.locator('.djs-shape.is-failing').getAttribute('data-element-id'), 'first');
      await button('Try now').click();
      await confirm('Try now');
      await see(/Nothing is sent yet to the service bank\. An operator has paused it/);

      await go('');
      await see('Stopped services');
      await button('Resume').click();
      await confirm('Resume');
      await page.getByText('Stopped services').waitFor({ state: 'detached' });
    });
  });
}
