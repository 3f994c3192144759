import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { ok, shop, start } from '../features/erasure/people.ts';
import { begin, shop as stock } from '../server/api/operations/stock.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { keysEnv } from '../support/encryption.ts';
import { ADMIN_KEY, startSecured } from '../support/principals.ts';
import { openTab } from './tab.ts';

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`erasing and selecting in the console on ${target.name}`, () => {
    let browser, admin, tab;
    before(async () => {
      browser = await launchBrowser();
      admin = await startSecured({ database: await target.open(), env: keysEnv('k1') });
      tab = await openTab(browser, `${admin.url}/console/instances`, ADMIN_KEY);
    });
    after(() => tab.close().finally(() => Promise.all([browser.close(), admin.stop()])));

    it('previews the erasure of a person, with its warnings and the schedule that stays', async () => {
      const { page, button, see, go, confirm, checkAccessibility } = tab;
      await admin.deploy(shop('acme'));
      const id = await start(admin, 'plain', { customerId: 'c-4711' });
      const shared = await start(admin, 'plain', { customerId: ['c-4711', 'c-4712'], businessKey: 'RUN-7' });
      const schedule = {
        tenant: 'acme',
        module: 'jobs',
        cron: '0 0 1 1 *',
        channel: 'mail',
        input: { to: 'c-4711' },
      };
      await ok(admin, 'PUT', '/sutra/schedules/greeting', schedule);
      const preview = async (name) => {
        await button('Erase a person').click();
        for (const [label, text] of [
          ['Tenant', 'acme'],
          ['Subject key', name],
          ['Its value', 'c-4711'],
        ])
          await page.getByRole('dialog').getByLabel(label).fill(text);
        await button('Preview').click();
      };
      await preview('customerID');
      await see('"customerID" is not declared');
      await confirm('Close');
      await preview('customerId');
      await see('sutra schedule delete greeting');
      await see('also concerns other people');
      await page
        .getByRole('dialog')
        .getByRole('row', { name: /plain.*RUN-7.*running/ })
        .waitFor();
      await checkAccessibility();
      await confirm('Erase permanently');
      await see('What is kept');
      await see('sutra schedule delete greeting');
      await checkAccessibility();
      await button('Close erasure').click();
      await confirm('Close erasure');
      await see('Erasure closed.');
      assert.equal((await admin.get(`/sutra/instances/${shared}`)).status, 200);
      assert.equal((await admin.get(`/sutra/instances/${id}`)).status, 404);
      const { tenant, module } = (await admin.get('/sutra/schedules?name=greeting')).body.schedules[0];
      await ok(admin, 'POST', `/sutra/schedules/greeting/pause?tenant=${tenant}&module=${module}`);
      await go('schedules');
      await page.getByRole('row', { name: /greeting.*0 0 1 1 \*.*mail.*Paused/ }).waitFor();
    });

    it('changes only the ticked rows, and heeds a filter that was typed but not applied', async () => {
      const { page, button, see, go, confirm } = tab;
      await admin.deploy(stock('order'));
      await begin(admin, 'order', 3);
      await begin(admin, 'order', 1, { way: 'by-hand' });
      await go('instances?processId=order');
      await page.getByLabel('Value, key or id').fill('by-hand');
      await button('Change all').click();
      await see('This applies to 1 instance.');
      await confirm('Close');
      await go('instances?processId=order');
      for (const index of [2, 3]) await page.getByRole('checkbox').nth(index).check();
      await button('Change ticked').click();
      await see('This applies to 2 instances.');
    });
  });
}
