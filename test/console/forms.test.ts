/** Forms in a real browser: what is stored is what the person saw and typed, and the rest stays as it was. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, describe, it } from 'node:test';
import fc from 'fast-check';
import { pay, saga, Saga } from '../features/contracts/saga.ts';
import { list, open, packageOf } from '../server/api/user-tasks/fixture.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { openTab } from './tab.ts';

const field = (type, key, label, more = {}) => ({ type, key, label, ...more });
const rowsOf = (path, ...components) => ({
  type: 'dynamiclist',
  path,
  isRepeating: true,
  allowAddRemove: true,
  disableCollapse: true,
  components,
});
const day = { subtype: 'date', dateLabel: 'Day' };
const forms = {
  'drawn.form': {
    components: [
      rowsOf(
        'lines',
        field('number', 'count', 'Count'),
        field('textfield', 'name', 'Name'),
        field('datetime', 'day', undefined, day),
      ),
    ],
  },
  'described.json': {
    properties: {
      lines: {
        type: 'array',
        items: {
          type: 'object',
          properties: {
            count: { type: 'number', title: 'Count' },
            name: { type: 'string', title: 'Name' },
            day: { type: 'string', format: 'date', title: 'Day' },
          },
        },
      },
    },
  },
  'nested.form': { components: [rowsOf('boxes', rowsOf('items', field('textfield', 'name', 'Name')))] },
  'secret.form': {
    components: [
      field('textfield', 'safe.pin', 'Pin', { validate: { required: true } }),
      field('textfield', 'pin.hint', 'Hint', { validate: { required: true } }),
    ],
  },
  'mixed.form': {
    components: [
      { type: 'text', text: 'For {{unset}}[{{surname}}]' },
      field('textfield', 'note', 'Note{{unset}}'),
      field('textfield', 'address', 'Address', { readonly: true }),
      field('number', 'amount', 'Amount', { appearance: { suffixAdorner: 'EUR' } }),
      field('number', 'price', 'Price', { serializeToString: true, decimalDigits: 2 }),
      field('textarea', 'why', 'Why so little', { conditional: { hide: '=amount > 100' } }),
      field('filepicker', 'receipt', 'Receipt'),
    ],
  },
};

const digits = (maxLength) =>
  fc.string({ unit: fc.constantFrom(...'123456789'.split('')), minLength: 1, maxLength, size: 'max' });
const number = fc
  .tuple(fc.constantFrom('', '-'), digits(24), fc.option(digits(10)))
  .map(([sign, whole, part]) => `${sign}${whole}${part === null ? '' : `.${part}`}`);
const typedLine = fc.record({
  count: number,
  name: fc.stringMatching(/^[A-Za-z][a-z0-9 <"]{0,10}$/),
  day: fc.integer({ min: 10, max: 28 }).map((each) => `2031-11-${each}`),
});
const action = fc.oneof(
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('type'), at: fc.nat(), line: typedLine }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('remove'), at: fc.nat() }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('add'), line: typedLine }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('reload') }) },
);

/** Numbers are strings in these tests, so that nothing rounds them. */
const NUMBERS = '("(?:count|amount|serial)":)';
const toJson = (value) => JSON.stringify(value).replaceAll(new RegExp(`${NUMBERS}"([^"]*)"`, 'g'), '$1$2');
const fromJson = (text) => JSON.parse(text.replaceAll(new RegExp(`${NUMBERS}(-?[\\d.]+)`, 'g'), '$1"$2"'));
const asShown = (date) => date.replace(/(\d+)-(\d+)-(\d+)/, '$2/$3/$1');

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`forms in Chromium on ${target.name}`, () => {
    let browser, engine, tab, page;
    before(async () => {
      [browser, engine] = await Promise.all([
        launchBrowser(),
        target.open().then((database) => TestEngine.start({ database })),
      ]);
      const files = {
        'flows/bare.yaml': 'steps: [{ user-task: Check, assignee: ann, output: entry }]',
        'flows/offered.yaml': 'steps: [{ user-task: Check, output: entry }]',
      };
      for (const [name, form] of Object.entries(forms)) {
        const [id] = name.split('.');
        const step = (title) => `  - { user-task: ${title}, assignee: ann, form: ${id} }\n`;
        files[`forms/${name}`] = JSON.stringify(name.endsWith('.form') ? { type: 'default', ...form } : form);
        files[`flows/${id}.yaml`] =
          `variables: { pin: { sensitive: true } }\nsteps:\n${step('Check')}${step('Check again')}`;
      }
      await engine.deploy(packageOf('forms', files));
      tab = await openTab(browser, `${engine.url}/console/tasks`);
      ({ page } = tab);
    });
    after(() => tab.close().finally(() => Promise.all([browser.close(), engine.stop()])));

    const input = (label) => page.getByLabel(label, { exact: true });
    const valuesOf = (label) => input(label).evaluateAll((all) => all.map(({ value }) => value));
    const isReady = () => page.locator('button:enabled', { hasText: 'Complete' }).waitFor();
    const reload = () => page.reload().then(isReady);

    async function openNext(instanceId) {
      const [task] = await list(engine, `instanceId=${instanceId}`);
      // No other task passes this filter, so a completion leads back to the list.
      await tab.go(`tasks/${task.id}?instanceId=${instanceId}&elementId=${task.elementId}`);
      await isReady();
    }
    async function begin(processId, variables) {
      const { body } = await engine.post(
        `/sutra/processes/${processId}/start?tenant=acme`,
        toJson({ variables }),
      );
      await openNext(body.instanceId);
      return body.instanceId;
    }
    async function complete(instanceId) {
      await tab.button('Complete').click();
      await page.locator('h1:text-is("My tasks"), [role=alert]').first().waitFor();
      assert.deepEqual(await page.getByRole('alert').allInnerTexts(), []);
      return fromJson(await (await fetch(`${engine.url}/sutra/instances/${instanceId}`)).text()).variables;
    }

    /** With no pause between keys, or before the next click. */
    async function typeLine(at, { count, name, day: date }) {
      await input('Count').nth(at).selectText();
      await page.keyboard.type(count);
      for (const text of [name, asShown(date)]) {
        await page.keyboard.press('Tab');
        await page.keyboard.type(text);
      }
    }

    async function act(lines, { kind, at, line }) {
      if (kind === 'add') {
        await tab.button('Add new').click();
        await typeLine(lines.length, line);
        lines.push({ ...line });
      } else if (kind === 'reload') {
        await page.locator('h1').click();
        await reload();
      } else if (lines.length > 0 && kind === 'remove') {
        await tab.button(`Remove list item ${(at % lines.length) + 1}`).click();
        lines.splice(at % lines.length, 1);
      } else if (lines.length > 0) {
        await typeLine(at % lines.length, line);
        Object.assign(lines[at % lines.length], line);
      }
    }

    it('lets a late success go from the list of incidents, after its instance has ended', async () => {
      const run = await Saga.begin(engine, [saga(pay())]);
      const task = await run.take('pay');
      await run.interrupt();
      await engine.post(`/sutra/instances/${run.id}/cancel`, { abandon: true });
      await run.complete(task);
      await tab.go(`instances/${run.id}`);
      await tab.see('No undo steps can run for it');
      await tab.go('incidents?kind=outcome-unknown');
      await tab.button('Let go').click();
      await tab.confirm('Let go');
      assert.deepEqual(await run.incidents(run.id), []);
    });

    for (const form of ['drawn', 'described']) {
      it('undoes an interrupted call with the result that the operator types', async () => {
        const run = await Saga.begin(engine, [saga(pay())]);
        await run.fail(await run.take('pay'), 'unknown');
        await run.interrupt();
        await tab.go(`instances/${run.id}`);
        await tab.see('its flow waits for a decision');
        await tab.button('Undo').click();
        await page.getByLabel('Result, as JSON').fill('{"id": "found"}');
        await tab.confirm('Undo');
        assert.deepEqual(await run.undoAll(), ['found']);
      });

      it(`stores the rows of the ${form} form as they are on the screen, each with its own unseen values`, async () => {
        const actions = fc.array(action, { minLength: 3, maxLength: 5 });
        await fc.assert(
          fc.asyncProperty(
            fc.array(typedLine, { minLength: 2, maxLength: 3 }),
            actions,
            async (given, steps) => {
              const lines = given.map((line, index) => ({
                ...line,
                serial: `1234567890123456789${index}`,
                stock: { bin: index },
              }));
              const instanceId = await begin(form, { lines });
              for (const step of steps) await act(lines, step);
              assert.deepEqual(
                [await valuesOf('Count'), await valuesOf('Name'), await valuesOf('Day')],
                [
                  lines.map(({ count }) => count),
                  lines.map(({ name }) => name),
                  lines.map((line) => asShown(line.day)),
                ],
              );
              assert.deepEqual((await complete(instanceId)).lines, lines);
            },
          ),
          { numRuns: 3, endOnFailure: true, includeErrorInReport: true },
        );
      });
    }

    it('stores a list whose rows are all removed, and the rows of a list in a row', async () => {
      const item = (name) => ({ name, sku: name.toUpperCase() });
      const boxes = [
        { id: 1, items: [item('a')] },
        { id: 2, items: [item('b'), item('c')] },
        { id: 3, items: [item('d')] },
      ];
      const instanceId = await begin('nested', { boxes });
      // In the page, the buttons of a box's items come before that of the box.
      for (const index of [1, 0, 2])
        await page
          .getByRole('button', { name: /^Remove/ })
          .nth(index)
          .click();
      assert.deepEqual((await complete(instanceId)).boxes, [
        { id: 2, items: [item('c')] },
        { id: 3, items: [] },
      ]);
    });

    it('does not complete with rows that have changed in the engine meanwhile', async () => {
      const [pencil, desk] = ['pencil', 'desk'].map((name) => ({ name, count: '1', day: null, sku: name }));
      const instanceId = await begin('drawn', { lines: [pencil, desk] });
      await input('Name').first().fill('pen');
      const { status } = await engine.post(
        `/sutra/instances/${instanceId}/variables`,
        toJson({ variables: { lines: [desk] } }),
      );
      assert.equal(status, 200);
      await tab.button('Complete').click();
      await tab.see('The list lines has changed since you opened this task.');
      await reload();
      await tab.see('your entries in it were not restored');
      assert.deepEqual((await complete(instanceId)).lines, [desk]);
    });

    it('shows an unset variable as nothing, and leaves alone what a field could not show', async () => {
      const given = {
        surname: 'null',
        amount: '5',
        address: 'Long Lane\nLittle Harbour',
        note: { nested: true },
      };
      const instanceId = await begin('mixed', given);
      await tab.see('For [null]');
      assert.equal(await input('Note').inputValue(), '');
      assert.deepEqual(await complete(instanceId), {
        ...given,
        price: null,
        why: '',
        receipt: null,
      });
    });

    it('shows and sends the secrets that a form names, and no others', async () => {
      const named = { safe: { pin: 'open sesame' }, pin: { hint: 'a seed' } };
      const instanceId = await begin('secret', { ...named, pin: { hint: 'a seed', spare: 'abracadabra' } });
      const valueOf = (label) => page.getByRole('textbox', { name: label }).inputValue();
      assert.deepEqual([await valueOf('Pin'), await valueOf('Hint')], ['open sesame', 'a seed']);
      assert.doesNotMatch(await page.content(), /abracadabra/);
      const sent = page.waitForRequest(/complete$/);
      assert.deepEqual(await complete(instanceId), {});
      assert.deepEqual((await sent).postDataJSON().variables, named);
    });

    it('keeps every digit of a number, or says that it cannot', async () => {
      const instanceId = await begin('mixed', {});
      for (const [text, fault] of [
        ['1'.repeat(35), 'at most 34 significant digits'],
        ['1,000.50', 'Enter a number'],
      ]) {
        await input('Amount').fill(text);
        await tab.button('Complete').click();
        await tab.see(fault);
        await tab.see('Correct the marked fields.');
      }
      await input('Amount').fill('12345678901234567890');
      await page.keyboard.press('ArrowUp');
      await input('Price').fill('1,50');
      await reload();
      assert.equal(await input('Why so little').count(), 0);
      const { amount, price } = await complete(instanceId);
      assert.deepEqual([amount, price], ['12345678901234567891', '1.50']);
    });

    it('stores a file within the limit, and hands it to the next form', async () => {
      const instanceId = await begin('mixed', {});
      const choose = (name, buffer) =>
        page.locator('input[type=file]').setInputFiles({ name, mimeType: 'image/png', buffer });
      await choose('huge.png', Buffer.alloc(5 * 2 ** 20 + 1));
      await tab.button('Complete').click();
      await tab.see('can have 5 MiB in all. Choose smaller ones than huge.png');
      await reload();
      await tab.see('Choose your files again');
      const bytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
      await choose('taxi.png', bytes);
      await tab.checkAccessibility();
      const stored = [
        { name: 'taxi.png', contentType: 'image/png', size: 256, base64: bytes.toString('base64') },
      ];
      assert.deepEqual((await complete(instanceId)).receipt, stored);
      await openNext(instanceId);
      const [download] = await Promise.all([
        page.waitForEvent('download'),
        tab.button('Download taxi.png').click(),
      ]);
      assert.deepEqual(await readFile(await download.path()), bytes);
      assert.deepEqual((await complete(instanceId)).receipt, stored);
    });

    it('asks once for the name under which the first entry claims a task, while authentication is off', async () => {
      for (const isAsked of [true, false]) {
        const { id, instanceId } = await open(engine, 'offered');
        await tab.go(`tasks/${id}?instanceId=${instanceId}`);
        await input('Variables to set').fill('{"isSeen": true}');
        if (isAsked)
          await input('Your name')
            .fill('maria')
            .then(() => tab.confirm('Claim'));
        assert.deepEqual(await complete(instanceId), { entry: { isSeen: true } });
      }
      assert.equal((await list(engine, 'completedBy=maria')).length, 2);
    });

    it('keeps the text for a task without a form until the task is completed', async () => {
      const instanceId = await begin('bare', {});
      await input('Variables to set').fill('{"note": "kept"}');
      await reload();
      assert.deepEqual(await complete(instanceId), { entry: { note: 'kept' } });
      assert.deepEqual(await page.evaluate(() => Object.keys(sessionStorage)), []);
      await tab.go(`instances/${instanceId}`);
      await tab.see('1.0.0 (active)');
    });
  });
}
