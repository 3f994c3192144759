/** Operations on sets and explained decisions in a real browser, by the keyboard alone. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { ask, shopOn, work } from '../features/rerun/shop.ts';
import { apply, loans } from '../server/api/decisions/loans.ts';
import { begin, reached, shop } from '../server/api/operations/stock.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { ADMIN_KEY, startSecured } from '../support/principals.ts';
import { openTab } from './tab.ts';

/** Presses Tab until the control has the focus, and then the keys. */
async function press(page, control, ...keys) {
  await control.waitFor();
  for (
    let count = 0;
    !(await control.evaluate((element) => element === document.activeElement));
    count += 1
  ) {
    assert.ok(count < 150, `Tab does not reach ${control}`);
    await page.keyboard.press('Tab');
  }
  for (const key of keys) await page.keyboard.press(key);
}

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`operations in the console on ${target.name}`, () => {
    let browser, admin;
    before(async () => {
      [browser, admin] = await Promise.all([
        launchBrowser(),
        target.open().then((database) => startSecured({ database })),
      ]);
    });
    after(() => Promise.all([browser.close(), admin.stop()]));

    it('marks the matched rules on the tables of a decision, and shows markup as text', async (test) => {
      await admin.deploy(loans());
      const id = await apply(admin, { score: 650, applicant: { age: 40, note: '<img src=x>' } });
      const { page, button, see, close, checkAccessibility } = await openTab(
        browser,
        `${admin.url}/console/instances/${id}`,
        ADMIN_KEY,
      );
      test.after(close);
      await press(page, button('Why'), 'Enter');
      await see('Hit policy UNIQUE. 1 of 2 rules matched.');
      assert.deepEqual(await page.locator('.is-matched th').allTextContents(), [
        '2 (matched)',
        '1 (matched)',
      ]);
      await page.getByRole('columnheader', { name: 'Credit score 650' }).waitFor();
      assert.equal(await page.locator('img').count(), 0);
      await checkAccessibility();
      await page.keyboard.press('Escape');
      await page.getByRole('dialog').waitFor({ state: 'detached' });
    });

    it('runs one instance again from a step, and then all the others', async (test) => {
      const engine = await startSecured({ database: await target.open() });
      const { deploy, start, cancel } = shopOn(engine, 'again');
      await deploy([ask('sign'), work('book')]);
      const ids = [await start(), await start()];
      for (const id of ids) await cancel(id);
      const { page, button, see, close, checkAccessibility } = await openTab(
        browser,
        `${engine.url}/console/instances/${ids[0]}`,
        ADMIN_KEY,
      );
      test.after(() => close().finally(() => engine.stop()));
      await button('Run again').click();
      await page.getByLabel('Begin at').selectOption('book');
      await see('the copy skips sign, which the original has not completed either');
      await checkAccessibility();
      await button('Start the copy').click();
      await see('Rerun of');
      await page.goto(`${engine.url}/console/instances?status=terminated`);
      await button('Rerun all').click();
      await see('running both again would repeat');
      assert.equal(await page.getByLabel('Include copies').count(), 0);
      await page.getByLabel('Include until').fill('2020-01-01T00:00:00Z');
      await see(/started after the time that you gave/);
      await page.getByLabel('Include until').fill(new Date().toISOString());
      await see('The copies may have these effects:');
      await button('Rerun 1 instance').click();
      await engine.until(ids[1], ({ rerunAs }) => rerunAs !== undefined);
    });

    it('sees a retry pause itself, migrates the instances, and resumes the retry', async (test) => {
      await admin.deploy(shop('order'));
      await begin(admin, 'order', 70);
      const list = 'instances?processId=order';
      const { page, button, see, go, close, checkAccessibility } = await openTab(
        browser,
        `${admin.url}/console/${list}`,
        ADMIN_KEY,
      );
      test.after(close);
      await press(page, button('Change all'), 'Enter');
      await see('This applies to 70 instances.');
      await checkAccessibility();
      await press(page, button('Retry 70 instances'), 'Enter');
      await see('The operation has paused itself');
      await see('0 of 70 succeeded, 50 failed.');
      const retry = page.url().split('/').at(-1);

      await admin.deploy(shop('order', { version: '2.0.0', condition: 'true' }));
      await go(list);
      await press(page, button('Change all'), 'Enter');
      await press(page, page.getByLabel('Action'), 'ArrowDown');
      await press(page, button('Migrate 70 instances'), 'Enter');
      await see('70 of 70 succeeded, 0 failed.');

      await go(`operations/${retry}`);
      await press(page, button('Resume'), 'Enter');
      await see('20 of 70 succeeded, 50 failed.');

      await go(list);
      await press(page, button('Change all'), 'Enter');
      await press(page, page.getByLabel('Action'), 'ArrowDown', 'ArrowDown');
      await press(page, page.getByRole('dialog').getByLabel('From'), 'o', 'r');
      await press(page, page.getByRole('dialog').getByLabel('To', { exact: true }), 'p', 'a');
      await press(page, button('Move 20 instances'), 'Enter');
      await page.waitForURL(/operations/);
      assert.equal((await reached(admin, page.url().split('/').at(-1))).succeeded, 20);
    });
  });
}
