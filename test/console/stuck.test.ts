/** Work that waits for a person looks like it in a real browser. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Client } from '../../worker/index.ts';
import { Stage } from '../contracts/stage.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { openTab } from './tab.ts';

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`stuck work in the console on ${target.name}`, () => {
    let browser, engine;
    before(async () => {
      [browser, engine] = await Promise.all([
        launchBrowser(),
        target.open().then((database) => TestEngine.start({ database })),
      ]);
    });
    after(() => Promise.all([browser.close(), engine.stop()]));

    it('shows an instance as stuck, finds it, and retries it', async (test) => {
      const stage = await Stage.deploy(engine, { a: { retry: 1 } });
      const id = await stage.start();
      await stage.fail(await stage.take(), 'failed');
      await stage.start();
      const { page, button, confirm, see, go, close } = await openTab(
        browser,
        `${engine.url}/console/instances`,
      );
      test.after(close);
      await see('SUTRA.EXTERNAL_TASK.TERMINAL');
      assert.deepEqual(await page.locator('tbody .status').allTextContents(), ['running', 'stuck']);
      assert.equal(await page.locator('.status.bad').textContent(), 'stuck');

      await page.getByLabel('State').selectOption('Stuck');
      await page.locator('.status.info').waitFor({ state: 'detached' });
      await page.locator('.status.bad').waitFor();

      await go(`instances/${id}`);
      await button('Retry instance').click();
      await confirm('Retry');
      await see('Retried 1 of its tasks and deliveries.');
      assert.deepEqual(await stage.incidents(id), []);
    });

    it('shows a delayed job as waiting and a replaced one as skipped', async (test) => {
      const client = new Client({ baseUrl: engine.url });
      for (const input of [1, 2])
        await client.enqueue('index', input, { delay: 'PT1H', debounce: { key: 'k' } });
      const { page, see, close } = await openTab(browser, `${engine.url}/console/runs`);
      test.after(close);
      await see('skipped');
      assert.deepEqual(await page.locator('tbody .status').allTextContents(), ['waiting', 'skipped']);
    });
  });
}
