/** An employee makes a claim and follows it, with only the role `user`. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { act, list, outcomeOf } from '../server/api/user-tasks/fixture.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { principalWith, startSecured } from '../support/principals.ts';
import { exampleFiles, work } from './shop.ts';
import { openTab } from './tab.ts';

for (const target of hasBrowser ? anyDatabase() : []) {
  it(`takes one claim for a lost answer and a double click, and shows how it goes, on ${target.name}`, async (test) => {
    const [browser, admin] = [await launchBrowser(), await startSecured({ database: await target.open() })];
    test.after(() => Promise.all([browser.close(), admin.stop()]));
    await admin.deploy(exampleFiles('claim'));
    const erin = await principalWith(admin, [{ role: 'user' }], { groups: ['employees', 'adjusters'] });
    const { page, button, see, go, errors, close } = await openTab(
      browser,
      `${admin.url}/console/requests`,
      erin.key,
    );
    await page.getByRole('link', { name: 'Insurance claim' }).click();
    const fields = {
      'Claim number': 'C-7',
      Claimant: 'not-erin@example.com',
      'Bank account': 'DE02',
      Amount: '1400',
    };
    for (const [label, value] of Object.entries(fields)) await page.getByLabel(label).fill(value);
    // A gateway loses the first answer, and refuses the second try.
    const keys = [];
    await page.route('**/sutra/requests', async (route) => {
      keys.push(route.request().headers()['idempotency-key']);
      if (keys.length === 1) await route.fetch();
      const status = [504, 429][keys.length - 1];
      await (status ? route.fulfill({ status, json: { detail: `gateway ${status}` } }) : route.continue());
    });
    for (const status of [504, 429]) {
      await button('Send request').click();
      await page.getByText(`gateway ${status}`).waitFor();
    }
    await button('Send request').dblclick();
    await see('What you entered');
    assert.equal(new Set(keys).size, 1);
    assert.match(errors.splice(0, 2).join(), /504.*429/);
    await work(admin, 'reserve', { id: 'R-1' });
    await see('Decide the claim');

    const [task] = await list(admin);
    const decide = (person, approved) =>
      outcomeOf(act(person, task, 'complete', { variables: { approved } }));
    assert.equal(await decide(erin, true), 'SUTRA.USER_TASK.USER_EXCLUDED');
    await decide(admin, false);
    await work(admin, 'release', {});
    await work(admin, 'mail', {});
    await go('requests');
    await see('Closed · Rejected');
    assert.equal(await page.locator('tbody tr').count(), 1);
    await close();
  });
}
