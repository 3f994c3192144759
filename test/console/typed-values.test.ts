/** In a real browser and three locales, a form stores the date, time or number that was typed, or sends nothing. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { open, packageOf } from '../server/api/user-tasks/fixture.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { openTab } from './tab.ts';

const FILES = {
  'flows/book.yaml': 'steps: [{ user-task: Enter, title: =title, assignee: ann, form: booking }]',
  'forms/booking.json': JSON.stringify({
    properties: {
      day: { type: 'string', format: 'date', title: 'Pay on' },
      amount: { type: 'number', title: 'Amount' },
      rate: { type: 'number', title: 'Rate' },
      at: { type: 'string', format: 'date-time', title: 'Call on' },
    },
  }),
};

/** Each locale has what it refuses, what it types, and how it shows 2027-03-05 and 1.125. */
const LOCALES = {
  'en-US': {
    refused: {
      'Pay on': ['31/12/2027', '5.3.2027', '3/5/27', '2/29/2027'],
      Amount: ['1,200', '1.200,50'],
      Time: ['3:07'],
    },
    typed: { 'Call on': '3/5/2027', Amount: '1200.5', Time: '3:07 pm' },
    shown: ['03/05/2027', '1.125'],
  },
  'de-DE': {
    refused: {
      'Pay on': ['12.31.2027', '3/5/2027', '2027-02-30'],
      Amount: ['1.200', '1.200,50'],
      Time: ['24:07'],
    },
    typed: { 'Call on': '5.3.2027', Amount: '1200,500', Time: '15:07' },
    shown: ['05.03.2027', '1,125'],
  },
  'ja-JP': {
    refused: { 'Pay on': ['3/5/2027', '27/3/5', 'tomorrow'], Amount: ['1,200', '12e2'], Time: ['15'] },
    typed: { 'Call on': '2027/3/5', Amount: '１２００．５', Time: '15:07' },
    shown: ['2027/03/05', '1.125'],
  },
};

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`typed values in Chromium on ${target.name}`, () => {
    let browser, engine;
    before(async () => {
      [browser, engine] = await Promise.all([
        launchBrowser(),
        target.open().then((database) => TestEngine.start({ database })),
      ]);
      await engine.deploy(packageOf('forms', FILES));
    });
    after(() => Promise.all([browser.close(), engine.stop()]));

    for (const [locale, { refused, typed, shown }] of Object.entries(LOCALES))
      it(`stores what is typed in ${locale}, and then lists the task as completed`, async (t) => {
        const task = await open(engine, 'book', {
          title: `Invoice ${locale}`,
          day: '2027-03-05',
          rate: 1.125,
        });
        const tab = await openTab(browser, `${engine.url}/console/tasks/${task.id}`, undefined, {
          locale,
          timezoneId: 'Europe/Berlin',
        });
        t.after(() => tab.close());
        const { page } = tab;
        const input = (label) => page.getByLabel(label, { exact: true });
        let sentCount = 0;
        page.on('request', (request) => (sentCount += Number(request.method() === 'POST')));
        await page.locator('button:enabled', { hasText: 'Complete' }).waitFor();
        assert.deepEqual([await input('Pay on').inputValue(), await input('Rate').inputValue()], shown);

        const valid = { ...typed, 'Pay on': '2028-02-29' };
        for (const [label, text] of Object.entries(valid)) await input(label).fill(text);
        for (const [label, texts] of Object.entries(refused)) {
          for (const text of texts) {
            await input(label).fill(text);
            await page
              .locator('.fjs-form-field', { has: input(label) })
              .last()
              .locator('.fjs-form-field-error')
              .waitFor();
            assert.equal(await input(label).inputValue(), text);
          }
          await tab.button('Complete').click();
          await tab.see('Correct the marked fields.');
          await input(label).fill(valid[label]);
        }
        assert.equal(sentCount, 0);
        await tab.button('Open the calendar').first().click();
        await page.keyboard.press('Escape');
        if (locale === 'en-US') await tab.checkAccessibility();
        await tab.button('Complete').click();
        const { day, amount, rate, at } = (await engine.ended(task.instanceId)).variables;
        assert.deepEqual([day, amount, rate, at], ['2028-02-29', 1200.5, 1.125, '2027-03-05T14:07:00Z']);

        await page.getByRole('heading', { name: 'My tasks' }).waitFor();
        await page.getByRole('link', { name: 'Completed' }).click();
        await input('Title').fill(`VOICE ${locale}`);
        await tab.button('Apply').click();
        await page.waitForURL(/title=/);
        await page.getByRole('row', { name: locale }).waitFor();
        assert.equal(await page.getByRole('row').count(), 2);
      });
  });
}
