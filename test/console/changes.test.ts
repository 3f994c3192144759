import assert from 'node:assert/strict';
import { it } from 'node:test';
import { booking, filesOf } from '../definitions/checks/changes/versions.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { openTab } from './tab.ts';

for (const target of hasBrowser ? anyDatabase() : []) {
  it(`the page of a deployment shows its conflict with a running version, on ${target.name}`, async (test) => {
    const browser = await launchBrowser();
    const engine = await TestEngine.start({ database: await target.open() });
    test.after(() => Promise.all([browser.close(), engine.stop()]));
    await engine.deploy(filesOf(booking('amount')));
    await engine.post('/sutra/processes/m/start', {});
    const id = await engine.deploy(filesOf(booking('cents', { version: '2' })));
    const { page, close } = await openTab(browser, `${engine.url}/console/deployments/${id}`);
    assert.match(
      await page.locator('.notice', { hasText: 'book' }).textContent(),
      /1 instance.*"cents" is required/,
    );
    await close();
  });
}
