import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { orders, start } from '../server/api/search/orders.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { ADMIN_KEY, principalWith, startSecured } from '../support/principals.ts';
import { exampleFiles, paidOrder } from './shop.ts';
import { openTab } from './tab.ts';

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`searches and timings in Chromium on ${target.name}`, () => {
    let browser, admin, shopId, orderId;
    const tabOf = async (test, path, key = ADMIN_KEY) => {
      const tab = await openTab(browser, `${admin.url}/console/${path}`, key);
      test.after(tab.close);
      /** Presses Tab until the element has the focus. */
      const tabTo = async (locator) => {
        await locator.waitFor();
        for (
          let count = 0;
          !(await locator.evaluate((each) => each === document.activeElement));
          count += 1
        ) {
          assert.ok(count < 80, 'the keyboard does not reach it');
          await tab.page.keyboard.press('Tab');
        }
      };
      return { tabTo, ...tab };
    };
    before(async () => {
      [browser, admin] = await Promise.all([
        launchBrowser(),
        target.open().then((database) => startSecured({ database })),
      ]);
      shopId = await admin.deploy(exampleFiles('demo/shop'));
      await admin.deploy(orders({ module: 'approvals' }));
      orderId = await paidOrder(admin, '4711', 'standard', ',"note":"<img src=x>"');
    });
    after(() => Promise.all([browser.close(), admin.stop()]));

    it('finds by a value, by a path and by an id with the keyboard, and says what it searched', async (test) => {
      const { page, see, checkAccessibility } = await tabOf(test, '');
      const search = async (text) => {
        await page.locator('main').focus();
        await page.keyboard.press('/');
        await page.keyboard.type(`${text}\n`);
      };
      await search('<img src=x>');
      await see(
        '1 instance found. Looked for “<img src=x>” in business keys, correlation keys and all variables.',
      );
      assert.equal(await page.locator('img').count(), 0);
      await search('order.orderId=4711');
      await see('1 instance found. Looked for “4711” in order.orderId. Used the index of order.orderId.');
      await checkAccessibility();
      await search('card = 1');
      await see(/0 instances found\..*A package hides this variable/);
      await search(orderId);
      await page.getByRole('heading', { name: '4711' }).waitFor();
    });

    it('finds by a range, from the search box and from the filters', async (test) => {
      await admin.deploy({
        'package.yaml': 'labels: { tenant: test, module: fees, version: 1.0.0 }\nsearchable: [fee]',
        'flows/charge.yaml': 'steps: [{ set: { done: true } }]',
      });
      for (const fee of [5, 50, 500])
        await admin.post('/sutra/processes/charge/start', { variables: { fee } });
      const { page, see, checkAccessibility } = await tabOf(test, '');
      await page.getByRole('searchbox').fill('fee >= 50');
      await page.keyboard.press('Enter');
      await see('2 instances found. Looked for the range in fee. Used the index of fee.');
      await page.getByRole('button', { name: 'More filters' }).click();
      await page.getByLabel('Value up to').fill('60');
      await page.keyboard.press('Enter');
      await see('1 instance found. Looked for the range in fee.');
      await checkAccessibility();
    });

    it('finds an instance by a further filter and by its short id, and moves and fires its timer', async (test) => {
      await admin.deploy({
        'package.yaml': 'labels: { tenant: test, module: naps, version: 1.0.0 }',
        'flows/nap.yaml': 'steps: [{ wait: { timer: P1D } }]',
      });
      const { instanceId } = (await admin.post('/sutra/processes/nap/start', {})).body;
      const { page, see, button } = await tabOf(test, 'instances');
      await page.getByRole('link', { name: '4711', exact: true }).waitFor();
      await button('More filters').click();
      await page.getByLabel('Module').fill('naps');
      await button('Apply').click();
      await page.getByRole('link', { name: '4711', exact: true }).waitFor({ state: 'detached' });
      await page.getByLabel('Value, key or id').fill(instanceId.slice(-8));
      await button('Apply').click();
      await button('Change time').click();
      await page.getByLabel('Due at').fill('2099-01-15T12:00');
      await page.getByRole('dialog').getByRole('button', { name: 'Change time' }).click();
      await see('The timer was moved.');
      const [{ dueAt }] = (await admin.instance(instanceId)).waits;
      assert.match(dueAt, /^2099-01-1/);
      await page.reload();
      await button('Fire now').click();
      await page.getByRole('dialog').getByRole('button', { name: 'Fire now' }).click();
      await see('The timer has fired.');
      assert.equal((await admin.instance(instanceId)).status, 'completed');
    });

    it('lets a clerk search the tasks further, page by page', async (test) => {
      await Promise.all(
        Array.from({ length: 53 }, (_, index) => start(admin, { city: index === 0 ? 'Rome' : 'Oslo' })),
      );
      const clerk = await principalWith(admin, [{ role: 'user' }], { groups: ['clerks'] });
      const { page, see, button, tabTo } = await tabOf(test, 'tasks', clerk.key);
      await tabTo(page.getByLabel('Number, name or other value'));
      await page.keyboard.type('Oslo\n');
      await see('50 tasks found so far; there may be more.');
      await tabTo(button('Search further'));
      await page.keyboard.press('Enter');
      await see(/^52 tasks found\.\s*$/);
      assert.equal(await page.getByRole('link', { name: 'Approve' }).count(), 52);
    });

    it('marks the slowest element with its figure, and shows its trend', async (test) => {
      await admin.engine.database.knex.raw(
        `UPDATE history SET at = at - interval '10 minutes' WHERE instance_id = ? AND turn = 1`,
        [orderId],
      );
      const { page, see, tabTo, checkAccessibility } = await tabOf(test, `processes/${shopId}/fulfilment`);
      await tabTo(page.getByRole('link', { name: 'What is slow' }));
      await page.keyboard.press('Enter');
      await page.locator('.is-heat-4[data-element-id=reserve-stock]').waitFor();
      assert.match(
        await page.locator('[data-container-id=reserve-stock] .diagram-badge').innerText(),
        /^10(\.\d)? min$/,
      );
      await tabTo(page.locator('tbody a').first());
      await page.keyboard.press('Enter');
      await see(/Trend of Reserve.*: whole time/);
      await page.getByRole('img', { name: /min p95/ }).waitFor();
      await checkAccessibility();
      await page.getByLabel('Measure').selectOption('working');
      await see(/Trend of Reserve.*: working/);
      await page.setViewportSize({ width: 375, height: 800 });
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 375);
    });
  });
}
