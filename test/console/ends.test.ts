/** A process's owner sees how the purchases have ended, and which ones wait in a called flow. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { purchases, startPurchase } from '../server/api/ends/purchases.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { sutraOrThrow } from '../support/command.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { work } from './shop.ts';
import { openTab } from './tab.ts';

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`ends in the console on ${target.name}`, () => {
    let browser, engine, tab, deploymentId;
    before(async () => {
      [browser, engine] = await Promise.all([
        launchBrowser(),
        target.open().then((database) => TestEngine.start({ database })),
      ]);
      deploymentId = await engine.deploy(purchases('shop'));
      for (const how of ['plain', 'rejected', 'rejected', 'refused', 'checked', 'broken'])
        await startPurchase(engine, 'shop', how);
      await work(engine, 'shop-ship');
      tab = await openTab(browser, `${engine.url}/console/processes/${deploymentId}/purchase`);
    });
    after(() => Promise.all([browser.close(), engine.stop()]));

    const click = (id) => tab.page.locator(`[data-element-id="${id}"]`).dispatchEvent('click');
    const badgeAt = (id) =>
      tab.page.locator(`[data-container-id="${id}"] .diagram-badge`).first().innerText();
    const keysOnceListed = async (count) => {
      const rows = `tbody > tr:nth-child(${count}):last-child`;
      await tab.page.locator(rows).waitFor();
      return tab.page.locator('tbody td:first-child a').allInnerTexts();
    };

    it('counts each end, and lists its instances on a click', async () => {
      assert.equal(await badgeAt('end-rejected'), '2');
      await tab.page.getByRole('row', { name: /refused.*closed REFUSED/ }).waitFor();
      await click('end-rejected');
      await tab.see('Instances that ended at rejected');
      assert.deepEqual(await keysOnceListed(2), ['rejected', 'rejected']);
      await tab.checkAccessibility();
    });

    it('lists an instance that has failed at an end', async () => {
      await click('fail-broken');
      assert.deepEqual(await keysOnceListed(1), ['broken']);
    });

    it('shows the work that waits in a called flow, and its ends', async () => {
      await tab.go(`processes/${deploymentId}/approve`);
      assert.deepEqual([await badgeAt('check'), await badgeAt('fail-refused')], ['1', '1']);
      await tab.page.getByRole('row', { name: /checked.* approve › / }).waitFor();
      await click('fail-refused');
      await tab.see(/Instances that ended at REFUSED/);
      await tab.page.getByRole('link', { name: 'refused' }).waitFor();
      await click('end');
      await tab.see('Calls of this process are not counted at this end');
    });

    it("offers a called flow's ends as a filter, in the words of its picture", async () => {
      await tab.go('instances?processId=purchase');
      await tab.page.getByLabel('Ended at').selectOption({ label: 'approve › REFUSED' });
      assert.deepEqual(await keysOnceListed(1), ['refused']);
    });

    it('prints the ends only if an option asks for them', async () => {
      const list = async (...args) => {
        const all = ['instance', 'list', ...args, '--url', engine.url];
        return (await sutraOrThrow(all)).stdout;
      };
      assert.match(await list('--ends', 'closed'), /ENDS.*\n.*end-closed, approve\/fail-refused\s*$/);
      assert.doesNotMatch(await list(), /ENDS/);
    });
  });
}
