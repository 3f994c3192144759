/** Cancels with compensation in a real browser. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { call, sagaFiles } from '../engine/core/sagas.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { ADMIN_KEY, startSecured } from '../support/principals.ts';
import { work } from './shop.ts';
import { openTab } from './tab.ts';

for (const target of hasBrowser ? anyDatabase() : [])
  test(`the console names the undo steps of a cancellation, and runs them on ${target.name}`, async (t) => {
    const [browser, admin] = [await launchBrowser(), await startSecured({ database: await target.open() })];
    t.after(() => Promise.all([browser.close(), admin.stop()]));
    await admin.deploy(
      sagaFiles([call('charge', undefined, { compensate: [call('refund')] }), call('ship')]),
    );
    const { instanceId } = (await admin.post('/sutra/processes/order/start', {})).body;
    await work(admin, 'work');
    const tab = await openTab(browser, `${admin.url}/console/instances/${instanceId}`, ADMIN_KEY);
    await tab.button('Cancel instance').click();
    await tab.page.getByLabel('Abandon').check();
    await tab.see(/leaves these undo steps.*refund/);
    await tab.page.getByLabel('Abandon').uncheck();
    await tab.see('Sends on');
    await tab.confirm('Cancel instance');
    await tab.see('ends when its work is undone and settled');
    await work(admin, 'work');
    assert.equal((await admin.instance(instanceId)).status, 'terminated');

    const { instanceId: other } = (await admin.post('/sutra/processes/order/start', {})).body;
    await work(admin, 'work');
    await tab.page.goto(`${admin.url}/console/instances?processId=order&status=running`);
    await tab.button('Change all').click();
    await tab.page.getByLabel('Action').selectOption('cancel');
    await tab.page.getByLabel('Abandon').check();
    await tab.see(/1 instance, such as .*leaves these undo steps.*refund/);
    const { id } = (
      await admin.post('/sutra/operations', { action: 'cancel', filter: { ids: other }, abandon: true })
    ).body;
    await tab.page.goto(`${admin.url}/console/operations/${id}`);
    await tab.see(/leaves these undo steps.*refund/);
    await tab.close();
  });
