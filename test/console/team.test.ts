/** A lead's day, on the example of claims with due times. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { act, list } from '../server/api/user-tasks/fixture.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { principalWith, startSecured } from '../support/principals.ts';
import { exampleFiles, work } from './shop.ts';
import { openTab } from './tab.ts';

const DUE = `due: '=if claim.amount < 200 then "2020-01-01T00:00:00Z" else "2999-01-01T00:00:00Z"'`;

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`the page of a team on ${target.name}`, () => {
    let browser, admin, tenant;
    before(async () => {
      [browser, admin] = await Promise.all([
        launchBrowser(),
        target
          .open()
          .then((database) => startSecured({ database, env: { SUTRA_INSTANCE_RETENTION: 'P7D' } })),
      ]);
      const files = exampleFiles('claim');
      const review = files['flows/review.yaml'].replace(/( +)form: verdict/, `$&\n$1${DUE}`);
      await admin.deploy({ ...files, 'flows/review.yaml': review });
      for (const [index, amount] of [20_000, 100, 100, 300, 300].entries()) {
        await admin.post('/channels/claims', {
          id: `C-${index}`,
          claimant: 'eve@example.com',
          account: 'DE01',
          amount,
        });
        await work(admin, 'reserve', { id: `R-${index}` });
      }
      const [large, late, ...others] = await list(admin);
      ({ tenant } = large);
      const clerk = (name) =>
        principalWith(admin, [{ role: 'user', tenant }], { name, groups: ['adjusters'] });
      const [ann, bob] = [await clerk('ann'), await clerk('bob')];
      for (const task of [large, late]) await act(bob, task, 'complete', { variables: { approved: true } });
      await act(admin, others.at(-1), 'assign', { assignee: 'Bbo' });
      for (const task of await list(ann, 'mine=true')) await act(ann, task, 'claim');
    });
    after(() => Promise.all([browser.close(), admin.stop()]));

    const tabOf = async (role, path) =>
      openTab(browser, `${admin.url}/console/${path}`, (await principalWith(admin, [{ role, tenant }])).key);

    it('leads a viewer from the overview to the tasks of one person, and explains an empty search', async () => {
      const { page, see, go, button, close } = await tabOf('viewer', '');
      await see('1 overdue user task');
      await go('team?days=30');
      await see('50 % of 2');
      await see('may be deleted after 7 days');
      await see('1 open task with an assignee who is not known here: Bbo.');
      assert.equal(await button('Reassign the tasks of ann').count(), 0);
      await page.getByRole('row', { name: 'ann' }).getByRole('link', { name: '3' }).click();
      await see('Decide the claim C-2');
      await page.getByLabel('Assignee').fill('an');
      await button('Apply').click();
      await see('Only whole values match, with the same capitals. This list has only open tasks');
      await go('tasks?show=completed&title=nothing');
      await see('Any part of a title matches. A completed task is kept as long as its case');
      await go('instances?value=eve');
      await see(/Only whole values match.* An ended instance is kept for 7 days/);
      await close();
    });

    it("lets an operator move a colleague's tasks, and names the second approval that stays", async () => {
      const { page, see, button, confirm, checkAccessibility, close } = await tabOf('operator', 'team');
      await button('Reassign the tasks of ann').click();
      await page.getByLabel('New assignee').fill('bob');
      await button('Reassign').click();
      await see('Moved 2 tasks. 1 task did not move:');
      await see('Decide the claim C-0: "bob" is excluded');
      await checkAccessibility();
      await page.getByLabel('Give them to').selectOption('candidates');
      await confirm('Reassign');
      await see('Moved 1 task to the candidates.');
      assert.deepEqual(await list(admin, 'assignee=ann'), []);
      await close();
    });
  });
}
