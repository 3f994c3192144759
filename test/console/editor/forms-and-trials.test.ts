import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Client } from '../../../worker/index.ts';
import { hasBrowser, launchBrowser } from '../../support/browser.ts';
import { openEditor } from './author.ts';
import { startDev } from './dev-engine.ts';
import { addField, checkMessages, fieldRow, makeForm } from './field-author.ts';

const modelOf = (
  steps,
) => `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" id="all" targetNamespace="urn:shop">
  <process id="purchase" isExecutable="true">
    <startEvent id="asked">
      <extensionElements>
        <q:source channel="requests" name="request" dedupKey="request.id" />
        <q:alias name="id" expression="request.id" unique="true" />
      </extensionElements>
      <messageEventDefinition id="message" />
    </startEvent>
    <sequenceFlow id="to-step" sourceRef="asked" targetRef="step" />
    ${steps}
    <sequenceFlow id="to-end" sourceRef="step" targetRef="done" />
    <endEvent id="done" />
  </process>
</definitions>`;

const APPROVAL = `<userTask id="step" name="Approve">
  <extensionElements><q:userTask assignee="buyer" /></extensionElements>
</userTask>`;

if (hasBrowser)
  describe("the editor's forms, messages and trials", () => {
    let dev;
    let browser;
    before(async () => {
      dev = await startDev();
      browser = await launchBrowser();
    });
    after(async () => {
      await browser?.close();
      await dev?.stop();
    });

    async function openPurchase(name, model = modelOf(APPROVAL)) {
      await dev.write(`${name}/package.yaml`, `labels: { tenant: main, module: ${name}, version: '1' }\n`);
      await dev.write(
        `${name}/channels.yaml`,
        'channels:\n  - { name: requests, transport: http, ack-mode: on-persist }\n',
      );
      await dev.write(`${name}/bpmn/purchase.bpmn`, model);
      const author = await openEditor(browser, dev.url, name, 'bpmn/purchase.bpmn');
      await author.findings.locator('> *').first().waitFor();
      return author;
    }

    it('sets four eyes by one choice, and renames the file', async () => {
      const second = `<sequenceFlow id="on" sourceRef="step" targetRef="confirm" /><userTask id="confirm" />`;
      const model = modelOf(APPROVAL + second).replace(
        '"step" targetRef="done"',
        '"confirm" targetRef="done"',
      );
      const author = await openPurchase('eyes', model);
      await author.select('confirm');
      await author.field('Four eyes', 'Not the person who did').selectOption('Approve');
      await author.save();
      await author.go('editor');
      await author.page.getByTitle('Rename bpmn/purchase.bpmn').click();
      await author.page.getByLabel('New name').fill('buying');
      await author.confirm('Rename');
      assert.match(await dev.read('eyes/bpmn/buying.bpmn'), /completedBy="(\w+)".*excludedUsers="=\1"/s);
      await author.close();
    });

    it('offers the requester for four eyes, and says that copied tasks exclude only one person', async () => {
      const copy = (id) =>
        `<userTask id="${id}"><extensionElements><q:userTask completedBy="who" /></extensionElements></userTask>`;
      const steps = `${copy('step')}<sequenceFlow id="on" sourceRef="step" targetRef="again" />${copy('again')}
        <sequenceFlow id="last" sourceRef="again" targetRef="confirm" /><userTask id="confirm" />`;
      const model = modelOf(steps)
        .replace('"step" targetRef="done"', '"confirm" targetRef="done"')
        .replace('<q:alias', '<q:request startedBy="requester" /><q:alias');
      const author = await openPurchase('asked', model);
      await author.select('confirm');
      const choice = author.field('Four eyes', 'Not the person who did');
      await choice.selectOption('Any of these');
      assert.deepEqual((await choice.locator('option').allTextContents()).slice(1), [
        'again or step (only the last to do it)',
        'The request',
        'Any of these',
      ]);
      await author.save();
      assert.match(await dev.read('asked/bpmn/purchase.bpmn'), /excludedUsers="=\[who, requester\]"/);
      await author.close();
    });

    it('makes a form and a checked message from the model, and runs both', async () => {
      const author = await openPurchase('made');
      const { page, button } = author;
      await author.select('asked');
      await checkMessages(author, 'request', { id: 'a', amount: 5 });
      await author.select('step');
      await makeForm(author, 'approval', [['reason', 'Text', 'Your reason', true]]);
      await button('New form').and(page.locator(':focus')).waitFor();

      await button('Edit form').press('Enter');
      await addField(author, 'approved', 'Yes', 'Buy it', true);
      await page.getByRole('region', { name: 'Preview' }).getByText('Buy it').waitFor();
      const asked = page.waitForEvent('dialog').then((question) => question.dismiss());
      await page.keyboard.press('Escape');
      await asked;
      await author.confirm('Save');

      await button('Try it').click();
      await page.getByRole('textbox', { name: 'Body' }).fill('{"id": "a", "amount": "5"}');
      await button('Send').click();
      await page
        .getByRole('alert')
        .getByText(/amount/)
        .first()
        .waitFor();
      assert.match(author.errors.pop(), /status of 4/);
      await page.getByRole('textbox', { name: 'Body' }).fill('{"id": "a", "amount": 5}');
      await button('Send').click();
      await page.getByLabel('Your reason').fill('It is cheap');
      await page.getByRole('radio', { name: 'Yes' }).check();
      await button('Complete').click();
      await page.getByRole('region', { name: 'Instance' }).getByText('completed').waitFor();

      const form = await dev.read('made/forms/approval.json');
      await dev.write('made/forms/approval.json', form.replace('Your reason', 'Your comment'));
      await author.see('The files have changed since this instance began.');
      await button('Start another').click();
      await button('Send').click();
      await page.getByLabel('Your comment').waitFor();
      await author.close();
    });

    it('edits a written form by keyboard, and saves only what was changed', async () => {
      const lines = [
        '\ufeff{"required": ["sum"], "properties": {',
        '\t"sum": {"type": "number", "maximum": 1.50E6, "multipleOf": 0.010},',
        '\t"to": {"type": "object", "properties": {"city": {"enum": ["Bonn", "Lyon"]}}},',
        '\t"tax": {"$ref": "#/properties/sum"}',
        '}}',
      ];
      await dev.write('first/forms/written.json', lines.join('\r\n'));
      const author = await openEditor(browser, dev.url, 'first', 'forms/written.json');
      const { keyboard } = author.page;
      await fieldRow(author, 'tax').getByText('A form cannot show this type').waitFor();
      await fieldRow(author, 'sum').getByTitle('Remove').press('Enter');
      await author.see('The schema also names "sum" at /properties/tax/$ref');
      await fieldRow(author, 'sum').getByText('More').press('Enter');
      await fieldRow(author, 'sum').getByLabel('Name').selectText();
      await keyboard.type('to');
      await author.see('There is a field "to" already.');
      await author.checkAccessibility();
      await keyboard.type('tal');
      await fieldRow(author, 'to').getByLabel('Type').first().press('ArrowUp');
      await fieldRow(author, 'city').waitFor({ state: 'detached' });
      await keyboard.press('ArrowDown');
      await fieldRow(author, 'total').getByTitle('Move down').press('Enter');
      await keyboard.press('Enter');
      await author.button('Undo').press('Enter');
      await author.save();
      const expected = [0, 2, 1, 3, 4].map((index) => lines[index].replace('sum', 'total'));
      assert.equal(await dev.read('first/forms/written.json'), expected.join('\r\n'));
      await author.close();
    });

    it('calls a save deployed only once the engine has said so of that save', async () => {
      const author = await openPurchase('stated');
      const { page } = author;
      await author.see('Saved and deployed');
      let release;
      const released = new Promise((resolve) => (release = resolve));
      await page.route('**/admin/editor/packages', (route) => released.then(() => route.continue()));
      await author.select('step');
      await author.panel.locator('#bio-properties-panel-name').fill('Decide');
      await author.see('Not saved');
      await author.save();
      await page.getByText('Saved', { exact: true }).waitFor();
      release();
      await author.see('Saved and deployed');
      await page.close();
    });

    it('starts each trial afresh on the current files, unless the author wants a duplicate', async () => {
      const author = await openPurchase('again');
      const { page, button } = author;
      const read = async (path) => (await fetch(`${dev.url}/sutra/${path}`)).json();
      const statuses = async (module) =>
        (await read(`instances?module=${module}`)).instances.map(({ status }) => status);
      const sendElsewhere = async () => {
        const headers = { 'content-type': 'application/json', 'idempotency-key': 'a' };
        const options = { method: 'POST', headers, body: '{"id": "a", "amount": 1}' };
        return (await fetch(`${dev.url}/channels/first/requests`, options)).json();
      };
      const task = (name) => page.getByRole('heading', { name, exact: true }).waitFor();
      await sendElsewhere();
      await button('Try it').click();
      await page.getByRole('textbox', { name: 'Body' }).fill('{"id": "a"}');
      await button('Send').click();
      await task('Approve');

      await button('Back to the model').click();
      await author.select('step');
      await author.panel.locator('#bio-properties-panel-name').fill('Review');
      await button('Try it').click();
      await button('Send').click();
      await task('Review');

      await button('Start another').click();
      await button('Send').waitFor();
      await dev.write('again/bpmn/purchase.bpmn', modelOf(APPROVAL.replace('Approve', 'Decide')));
      await button('Send').click();
      await task('Decide');

      await button('Start another').click();
      await page.getByLabel('Start afresh').uncheck();
      await button('Send').click();
      await author.see('The message started nothing');
      assert.deepEqual(await statuses('again'), ['running', 'terminated', 'terminated']);
      assert.equal((await read('user-tasks?module=again')).userTasks.length, 1);
      assert.equal((await sendElsewhere()).duplicate, true);
      assert.deepEqual(await statuses('first'), ['running']);
      await author.close();
    });

    it('asks before it cancels an instance that no trial started', async () => {
      const author = await openPurchase('shared');
      const { page, button } = author;
      const client = new Client({ baseUrl: dev.url });
      const send = async () => {
        await button('Send').click();
        await page.getByRole('dialog', { name: 'Cancel 1 unfinished instance?' }).waitFor();
      };
      const sendOutside = (id) => client.send('/channels/main/shared/requests', { id });
      const statusOf = async ({ instanceId }) => (await client.getInstance(instanceId)).status;
      await button('Try it').click();
      await page.getByRole('textbox', { name: 'Body' }).fill('{"id": "a"}');
      const outside = await sendOutside('a');
      await send();
      await page.keyboard.press('Escape');
      await author.see('Nothing was sent or cancelled.');
      await send();
      await author.confirm('Keep all and start');
      await author.see('The message started nothing');
      assert.equal(await statusOf(outside), 'running');

      await button('Back to the model').click();
      await button('Try it').click();
      assert.equal(await page.getByLabel('Start afresh').isChecked(), false);
      await page.getByLabel('Start afresh').check();
      await send();
      const later = await sendOutside('b');
      await author.confirm('Cancel all and start');
      await button('Start another').waitFor();
      assert.deepEqual([await statusOf(outside), await statusOf(later)], ['terminated', 'running']);
      await author.close();
    });

    it('marks a collapsed sub-process with the findings inside it, and leads to them', async () => {
      const inner = `<subProcess id="step" name="Check">
        <startEvent id="begin" />
        <sequenceFlow id="to-wrong" sourceRef="begin" targetRef="wrong" />
        <userTask id="wrong"><extensionElements><q:userTask assignee="a" form="missing" /></extensionElements></userTask>
      </subProcess>`;
      const author = await openPurchase('folded', modelOf(inner));
      const { page } = author;
      await author.shape('step').click({ position: { x: 20, y: 15 }, force: true });
      await author.pad('replace');
      await page.locator('.djs-popup [data-id="replace-with-collapsed-subprocess"]').click();
      await page.locator('[data-container-id="step"] .finding-badge.is-error').click();
      await author.shape('wrong').waitFor();
      await author.section('User task').getByText('no form with the id').waitFor();
      await author.close();
    });
  });
