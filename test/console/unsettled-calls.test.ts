/** Moves, cancels and resolves around unsettled calls in a real browser. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openShop } from '../server/api/rest/unsettled-shop.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { openTab } from './tab.ts';

for (const target of hasBrowser ? anyDatabase() : [])
  test(`the console shows unsettled calls, and offers what fits each on ${target.name}`, async (t) => {
    const [browser, engine] = [
      await launchBrowser(),
      await TestEngine.start({ database: await target.open() }),
    ];
    const shop = await openShop(engine);
    t.after(() => Promise.all([browser.close(), engine.stop()]).then(shop.close));

    const moved = await shop.charging('order');
    const tab = await openTab(browser, `${engine.url}/console/instances/${moved.id}`);
    await tab.button('Move token').click();
    await tab.page.getByRole('dialog').getByLabel('To', { exact: true }).selectOption('sign');
    await tab.see(/The move would leave a call/);
    assert.match(tab.errors.splice(0).join(), /409/);
    await tab.page.getByLabel('Abandon unsettled calls').check();
    await tab.see(new RegExp(`abandoned calls .* ${moved.task.idempotencyKey}`));
    await tab.confirm('Move');
    assert.equal((await engine.instance(moved.id)).tokens[0].elementId, 'sign');

    const held = await shop.charging('fallback');
    await shop.fireTimer(held.id);
    await engine.complete(held.task, {});
    await tab.go(`instances/${held.id}`);
    await tab.see(/Waits for the interrupted call \d+ to be settled, before its step sends/);
    await tab.see('Succeeded, and no undo steps can run for it');
    assert.deepEqual([await tab.button('Undo').count(), await tab.button('Let go').count()], [0, 1]);
    await tab.button('Cancel instance').click();
    await tab.confirm('Cancel instance');
    await tab.see('ends when its work is undone and settled');
    await tab.button('Cancel instance').click();
    await tab.confirm('Abandon instance');
    assert.equal((await engine.instance(held.id)).status, 'terminated');

    const accepted = await shop.start('accepted');
    await shop.incidentOf(accepted);
    await tab.go(`instances/${accepted}`);
    await tab.button('It was done').click();
    await tab.page.getByLabel('Result, as JSON').fill('{ "id": "P-1" }');
    await tab.confirm('Record');
    assert.deepEqual((await engine.instance(accepted)).variables.paid, { id: 'P-1' });
    await tab.close();
  });
