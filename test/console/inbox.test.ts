/** A clerk's day in the inbox, on the example of claims. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { act, list, open, packageOf } from '../server/api/user-tasks/fixture.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { eventually } from '../support/eventually.ts';
import { principalWith, startSecured } from '../support/principals.ts';
import { openClaims } from './open-claims.ts';
import { openTab } from './tab.ts';

const MARKUP = '<img src=x onerror=alert(1)>';
const flag = (title) => ({ type: 'boolean', title });
const CHECKS = packageOf('checks', {
  'forms/checks.json': JSON.stringify({
    properties: {
      isUrgent: flag('Urgent'),
      papers: { type: 'object', required: ['isSigned'], properties: { isSigned: flag('Signed') } },
      lines: {
        type: 'array',
        items: { type: 'object', required: ['isOk'], properties: { isOk: flag('Fine') } },
      },
    },
  }),
  'forms/note.json': JSON.stringify({ properties: { note: { type: 'string', title: 'Note' } } }),
  'flows/check.yaml':
    'variables: { pin: { sensitive: true } }\nsteps: [{ user-task: Check papers, candidate-groups: adjusters, form: checks }]',
  'forms/verdict.json': JSON.stringify({
    required: ['approved'],
    properties: {
      approved: flag('Pay'),
      reason: { type: 'string', title: 'Reason' },
      isUrgent: flag('Urgent'),
      fund: { enum: ['main', 'spare'], title: 'Fund' },
    },
  }),
  'flows/vote.yaml': `steps: [{ user-task: First vote, assignee: ann, form: verdict }, { user-task: Second vote, assignee: ann, form: verdict }]`,
  'flows/file.yaml': 'steps: [{ user-task: File it, candidate-groups: adjusters }]',
  'flows/note.yaml': 'steps: [{ user-task: Take note, assignee: ann, form: note }]',
});

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`the inbox on ${target.name}`, () => {
    let browser, admin, ann, bob, tab, page;
    before(async () => {
      [browser, admin] = await Promise.all([
        launchBrowser(),
        target.open().then((database) => startSecured({ database })),
      ]);
      await openClaims(admin, 14);
      await admin.deploy(CHECKS);
      const clerk = (name) => principalWith(admin, [{ role: 'user' }], { name, groups: ['adjusters'] });
      [ann, bob] = [await clerk('ann'), await clerk('bob')];
      tab = await openTab(browser, `${admin.url}/console/tasks?title=decide&order=due`, ann.key);
      ({ page } = tab);
    });
    after(async () => {
      await Promise.all([browser.close(), admin.stop()]);
      for (const error of tab.errors) assert.match(error, /status of (409|503)/);
    });

    const isAt = (key) =>
      page
        .getByRole('region', { name: `Form of ${key}` })
        .locator('input:focus')
        .waitFor();
    const openId = () => new URL(page.url()).pathname.split('/').at(-1);
    const completed = async () => (await list(ann, 'completedBy=ann')).length;

    it('names each case, counts them, and takes ten approvals from the keyboard', async () => {
      await tab.see('14 tasks');
      await tab.see('Claimant customer-1@example.com · Bank account DE01 · Amount 101');
      await tab.checkAccessibility();
      await page.getByRole('link', { name: 'Decide the claim C-1', exact: true }).press('Enter');
      await isAt('C-1');
      assert.equal(await page.locator('input:checked').count(), 0);
      const [rows, facts, form] = await Promise.all(
        ['aside', '[aria-label=Facts]', '.task-form'].map((each) => page.locator(each).boundingBox()),
      );
      assert.ok(rows.x + rows.width <= form.x && facts.y + facts.height <= form.y);
      await tab.checkAccessibility();
      for (let number = 1; number <= 10; number++) {
        await isAt(`C-${number}`);
        await page.keyboard.press(number === 10 ? 'n' : 'y');
        await page.keyboard.press('Enter');
      }
      await isAt('C-11');
      await tab.see('4 tasks');
      assert.equal(new URL(page.url()).search, '?title=decide&order=due');
      assert.equal(await completed(), 10);
      assert.equal((await admin.fetchTasks('book', { maxTasks: 20 })).length, 9);
    });

    it('keeps the entries after a failed completion, and when a colleague has taken the task', async () => {
      await page.route(/complete$/, (route) => route.fulfill({ status: 503 }), { times: 1 });
      await page.getByLabel('Reason').fill('no receipt');
      await eventually(async () => (await list(ann, 'assignee=ann')).length === 1);
      await page.keyboard.press('Enter');
      await tab.see('Correct the marked fields.');
      await page.locator('[type=radio]:focus').press('n');
      await page.keyboard.press('Enter');
      await tab.see('status 503');
      assert.ok(await page.getByLabel('No', { exact: true }).isChecked());
      await page.keyboard.press('Enter');
      await isAt('C-12');

      // The colleague's claim arrives just before that of the first entry.
      const [, next] = await list(ann, 'title=decide');
      const id = openId();
      await page.route(/claim$/, (route) => act(bob, { id }, 'claim').then(() => route.continue()), {
        times: 1,
      });
      await page.getByLabel('Reason').fill('mine');
      await tab.see('It is assigned to bob.');
      assert.ok(await tab.button('Complete').isDisabled());
      assert.equal(await page.getByLabel('Reason').inputValue(), 'mine');
      await act(bob, next, 'claim');
      await tab.button('Next task').click();
      await page.locator('h1 + .case', { hasText: 'C-14' }).waitFor();
      await act(bob, { id: openId() }, 'complete', { variables: { approved: true } });
      await tab.see('bob has already completed this task.');
    });

    it('completes no further task for an Enter that is held down or repeated, or for a double click', async () => {
      const tasks = [];
      for (const businessKey of ['N-1', 'N-2', 'N-3']) tasks.push(await open(admin, 'note', { businessKey }));
      await tab.go(`tasks/${tasks[0].id}?title=note`);
      await isAt('N-1');
      await page.keyboard.type('seen');
      await page.keyboard.down('Enter');
      await isAt('N-2');
      await page.keyboard.down('Enter');
      await tab.button('Complete').focus();
      await page.keyboard.down('Enter');
      await page.keyboard.up('Enter');
      for (const key of ['Enter', 'Control+Enter']) await page.getByLabel('Note').press(key);
      await tab.button('Complete').hover();
      await page.mouse.down({ clickCount: 2 });
      await page.mouse.up({ clickCount: 2 });
      await page.getByLabel('Note').fill('seen too');
      await page.keyboard.press('Control+Enter');
      await isAt('N-3');
      assert.equal((await admin.instance(tasks[1].instanceId)).variables.note, 'seen too');
    });

    it('lets no stray key change an answer, asks the next approver afresh, and shows what was decided', async () => {
      const task = await open(admin, 'vote', { businessKey: 'V-1', amount: 12500.5, year: 2027 });
      await tab.go(`tasks/${task.id}?title=vote`);
      await isAt('V-1');
      await tab.see('Amount 12,500.5 · Year 2027');
      await page.keyboard.press('Space');
      assert.equal(await page.locator('input:checked').count(), 0);
      await page.keyboard.press('Escape');
      await page.keyboard.type('yesterday it was paid\n');
      await tab.see('What you typed was not entered.');
      assert.equal(await page.locator('input:checked').count(), 0);
      await page.getByLabel('No', { exact: true }).click();
      await page.keyboard.press('ArrowDown');
      await page.keyboard.type('not covered by the policy\n');
      await page.getByLabel('Urgent').click();
      await page.keyboard.type(' it is late\n');
      await page.getByLabel('Reason').fill('late');
      await page.getByLabel('Fund').press('Control+Enter');
      await tab.see('Completed: V-1. Pay: No · Urgent: Yes · Reason: late');
      await page.getByRole('heading', { name: 'Second vote' }).waitFor();
      await isAt('V-1');
      assert.equal(await page.locator('[type=radio]:checked').count(), 0);
      assert.equal(await page.getByLabel('Reason').inputValue(), '');
      await tab.go('tasks?show=completed');
      await page.getByRole('row', { name: /First vote V-1 Pay: No/ }).waitFor();
    });

    it('takes the space bar at a choice that the person has reached by Tab', async () => {
      const task = await open(admin, 'vote', { businessKey: 'V-2' });
      await tab.go(`tasks/${task.id}?title=vote`);
      await isAt('V-2');
      for (const key of ['Shift+Tab', 'Tab', 'Space']) await page.keyboard.press(key);
      assert.ok(await page.getByLabel('Yes', { exact: true }).isChecked());
    });

    it("uses no operator's words in a search, among the facts, or for a task without a form", async () => {
      const assertPlain = async () =>
        assert.doesNotMatch(await page.locator('main').innerText(), /\bkey|variable|JSON|one by one/i);
      await tab.go('tasks?show=completed&value=V-1');
      await page.getByRole('row', { name: /First vote V-1 Pay: No/ }).waitFor();
      await assertPlain();
      await tab.go('tasks?value=12,500.5');
      await tab.see('Write a number as in 1234.5, without separators.');
      const task = await open(admin, 'file', { businessKey: 'F-1' });
      await tab.go(`tasks/${task.id}?title=file`);
      await tab.see('Claim the task before you complete it.');
      assert.equal(await page.getByText('This task has no form').count(), 0);
      await assertPlain();
      await tab.button('Claim').click();
      await tab.button('Complete').click();
      await tab.see('Completed: F-1.');
    });

    it('enters no text that runs on into the next task', async () => {
      const [task] = await list(ann, 'title=note');
      await open(admin, 'note', { businessKey: 'N-4' });
      await tab.go(`tasks/${task.id}?title=note`);
      await page.getByLabel('Note').click();
      await page.keyboard.type('first line\n');
      await eventually(() =>
        page.keyboard.press('x').then(() => page.getByText('What you typed was not entered.').isVisible()),
      );
      await isAt('N-4');
      assert.equal(await page.getByLabel('Note').inputValue(), '');
    });

    it('asks for nested booleans, and shows facts as text, folded and without secrets, on a phone', async () => {
      const task = await open(admin, 'check', {
        customerName: MARKUP,
        pin: 'open sesame',
        story: 'word '.repeat(100),
        scan: 'QUJD'.repeat(5_000),
        lines: [{}, { isOk: true }],
      });
      await page.setViewportSize({ width: 390, height: 800 });
      await tab.go('tasks?title=check');
      await tab.see(`Customer name ${MARKUP}`);
      assert.doesNotMatch(await page.content(), /sesame/);
      await page.getByRole('link', { name: 'Check' }).click();
      await page.getByLabel('Urgent').check();
      assert.doesNotMatch(
        await page.locator('main').innerText(),
        new RegExp(`Module|${task.instanceId.slice(-8)}`),
      );
      assert.doesNotMatch(await page.content(), /sesame|QUJD|<img/);
      await page.getByText('(500 characters)').click();
      await tab.see('word '.repeat(99));
      await tab.button('Complete').click();
      await tab.see('Correct the marked fields.');
      assert.equal(await page.getByText('Field is required.').count(), 2);
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
      await tab.checkAccessibility();
      for (const name of ['Signed', 'Fine'])
        await page.getByRole('radiogroup', { name }).first().getByLabel('No').check();
      await tab.button('Complete').click();
      await tab.see('Completed: Check papers. Urgent: Yes · Signed: No');
      await tab.see('No task matches.');
      const { papers, lines, isUrgent } = (await admin.instance(task.instanceId)).variables;
      assert.deepEqual(
        [papers, lines, isUrgent],
        [{ isSigned: false }, [{ isOk: false }, { isOk: true }], true],
      );
    });
  });
}
