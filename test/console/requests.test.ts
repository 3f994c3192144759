/** An employee makes a claim and follows it, with only the role `user`. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { act, list, outcomeOf } from '../server/api/user-tasks/fixture.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { ADMIN_KEY, principalWith, startSecured } from '../support/principals.ts';
import { exampleFiles, work } from './shop.ts';
import { openTab } from './tab.ts';

const ROOMS = {
  'package.yaml': "labels: { tenant: acme, module: rooms, version: '1' }",
  'flows/room.yaml':
    'variables: { pin: { transient: true } }\nsteps: [{ start: { form: room } }, { user-task: Check, assignee: ann }]',
  'forms/room.form': JSON.stringify({
    id: 'room',
    components: [
      { type: 'radio', key: 'stay.room', label: 'Room', values: [{ value: 'r-17', label: 'Large hall' }] },
      { type: 'number', key: 'year', label: 'Year' },
      { type: 'textfield', key: 'pin', label: 'Door code' },
    ],
  }),
};

for (const target of hasBrowser ? anyDatabase() : []) {
  it(`takes one claim for a lost answer, a reload and a double click, and shows how it goes, on ${target.name}`, async (test) => {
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
    await page.getByLabel('Claimant').fill('erin');
    await button('Send request').click();
    await see('Claimant must match format');
    assert.equal(await page.getByText('SUTRA.').count(), 0);
    assert.match(errors.pop(), /422/);
    await page.getByLabel('Claimant').fill(fields.Claimant);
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
    await page.reload();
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

  it(`says that a changed request was not sent after a lost answer, and then takes it, on ${target.name}`, async (test) => {
    const [browser, admin] = [await launchBrowser(), await startSecured({ database: await target.open() })];
    test.after(() => Promise.all([browser.close(), admin.stop()]));
    await admin.deploy(ROOMS);
    const { page, button, see, go } = await openTab(browser, `${admin.url}/console/requests`, ADMIN_KEY);
    const send = async (year) => {
      await page.getByLabel('Year').fill(year);
      await button('Send request').click();
    };
    const count = async () => (await admin.get('/sutra/requests')).body.requests.length;
    await page.getByRole('link', { name: 'room' }).click();
    await page.getByLabel('Large hall').check();
    await page.route('**/sutra/requests', (route) => route.fetch().then(() => route.abort()), { times: 1 });
    await send('2030');
    await see('did not answer');
    await go('requests');
    await page.locator('a.button', { hasText: 'room' }).click();
    await send('2031');
    await see('your earlier try may have arrived');
    assert.equal(await count(), 1);
    await send('2031');
    await see('What you entered');
    assert.equal(await count(), 2);
    await see('Large hall');
    await go('requests');
    await see('Room: Large hall · Year: 2031');

    // A transient value cannot be compared, so the person is taken to the request that has arrived.
    await page.locator('a.button', { hasText: 'room' }).click();
    await page.getByLabel('Door code').fill('4711');
    await page.route('**/sutra/requests', (route) => route.fetch().then(() => route.abort()), { times: 1 });
    await send('2032');
    await see('did not answer');
    await send('2032');
    await see('Your earlier request with this number or key has arrived');
    await see('What you entered');
    assert.equal(await count(), 3);
  });
}
