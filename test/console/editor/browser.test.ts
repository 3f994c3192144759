import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { lintPackage } from '../../../definitions/package/report/lint.ts';
import { hasBrowser, launchBrowser } from '../../support/browser.ts';
import { projectDir } from '../../support/command.ts';
import { openEditor } from './author.ts';
import { startDev } from './dev-engine.ts';
import { answer, drawCalledProcess, drawOrder, SHOP, tryOrder } from './order-story.ts';
import { approvePurchase, drawPurchase, EMPTY_PACKAGE, makeTable, sendPurchase } from './purchase-story.ts';
import { tableOf } from './table-author.ts';

const count = (text, part) => text.split(part).length - 1;

if (hasBrowser)
  describe('the editor', () => {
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

    /** Opens the model of a new package of `sutra create`. */
    async function openCreated(name, change = (text) => text, notation = 'bpmn') {
      await dev.create(name, notation);
      const path = notation === 'bpmn' ? `bpmn/${name}.bpmn` : `flows/${name}.yaml`;
      const [read, write] = [() => dev.read(`${name}/${path}`), (text) => dev.write(`${name}/${path}`, text)];
      const text = change(await read());
      await write(text);
      const author = await openEditor(browser, dev.url, name, path);
      await author.findings.locator('> *').first().waitFor();
      return { ...author, text, read, write };
    }

    it('builds a whole process from an empty canvas, and runs it', async () => {
      for (const [path, text] of Object.entries(SHOP)) await dev.write(`shop/${path}`, text);
      const author = await openEditor(browser, dev.url);
      const loaded = await author.page.evaluate(() =>
        performance.getEntriesByType('resource').map(({ name }) => name),
      );
      assert.doesNotMatch(loaded.join(), /model-page-|table-page-|editor-\w+\.css|woff/);
      await drawCalledProcess(author);
      await drawOrder(author);
      await tryOrder(author);
      await answer(author, 'pack', 'tea in parcel id-1');
      await answer(author, 'pack', 'cup in parcel id-1', { 'Error code': 'BROKEN' });
      await answer(author, 'refund', 'pay-7');
      await author.page.getByRole('region', { name: 'Instance' }).getByText('completed').waitFor();
      await author.see('known customer');
      assert.deepEqual(await lintPackage(join(dev.root, 'shop')), []);
      assert.match(
        await dev.read('shop/bpmn/order.bpmn'),
        /<q:retry attempts="4" delay="PT5S" \/>\s*<q:timeout duration="PT1H30M" \/>/,
      );
      assert.ok((await dev.read('shop/channels.yaml')).startsWith(SHOP['channels.yaml']));
      await author.close();
    });

    it('builds a purchase approval with a table, a form and a checked message in an empty package, and runs it', async () => {
      await dev.write('purchasing/package.yaml', EMPTY_PACKAGE);
      const author = await openEditor(browser, dev.url);
      await makeTable(author);
      await drawPurchase(author);
      await sendPurchase(author);
      await approvePurchase(author);
      assert.deepEqual(await lintPackage(join(dev.root, 'purchasing')), []);
      await author.close();
    });

    it('follows the file of a table, saves a changed cell alone, and loses neither version of a conflict', async () => {
      const text = await readFile(join(projectDir, 'examples/payment-message/rules/approval.dmn'), 'utf8');
      const path = 'first/rules/approval.dmn';
      await dev.write(path, text.replace('PDNG', 'OLD'));
      const author = await openEditor(browser, dev.url, 'first', 'rules/approval.dmn');
      const { cell, type } = tableOf(author);
      await author.see('"OLD"');
      await dev.write(path, text);
      await author.see('"PDNG"');
      await type(cell(1, 1), '"<img class=injected>"');
      await dev.write(path, text.replace('PDNG', 'RJCT'));
      await author.button('Save mine').click();
      assert.match(
        await dev.read(`first/${await author.page.locator('.notice code').textContent()}`),
        /RJCT/,
      );
      assert.equal(await dev.read(path), text.replace('PDNG', '&lt;img class=injected&gt;'));
      assert.equal(await author.page.locator('.injected').count(), 0);
      while (await author.button('Undo').isEnabled()) await author.button('Undo').click();
      await author.save();
      assert.equal(await dev.read(path), text);
      await type(author.page.locator('td.annotation').first(), 'Still being typed');
      await author.save();
      assert.match(await dev.read(path), /<description>Still being typed</);
      await author.close();
    });

    it('keeps settings through a paste, a change of type and undo', async () => {
      const unknown = '<x:note xmlns:x="urn:x">kept</x:note>';
      const data = `<bpmn:ioSpecification><bpmn:dataInput id="sum"/><bpmn:inputSet/><bpmn:outputSet/></bpmn:ioSpecification>
        <bpmn:dataInputAssociation><bpmn:targetRef>sum</bpmn:targetRef><bpmn:assignment><bpmn:from>=1 + 2</bpmn:from><bpmn:to>sum</bpmn:to></bpmn:assignment></bpmn:dataInputAssociation>`;
      const author = await openCreated('copies', (text) =>
        text
          .replace('<q:timeout', `${unknown}<!-- an hour -->$&`)
          .replace('</bpmn:serviceTask>', `${data}$&`),
      );
      const { page, button } = author;
      const changeType = async (type) => {
        await author.pad('replace');
        await page.locator(`.djs-popup [data-id="replace-with-${type}"]`).click();
      };
      await author.select('check');
      await page.keyboard.press('Control+c');
      await page.keyboard.press('Control+v');
      await author.clickAt(500, 620);
      await author.select('check');
      await changeType('script-task');
      await author.see('This type cannot have: Input, Timeout.');
      await changeType('service-task');
      await author.save();
      const saved = await author.read();
      for (const part of [
        '"channel:checks"',
        '"=request.amount"',
        'variable="check"',
        '"PT1H"',
        '>kept<',
        '=1 + 2',
        '<bpmn:targetRef>',
      ])
        assert.equal(count(saved, part), 2, part);
      assert.equal(count(saved, '<!-- an hour -->'), 1);
      assert.deepEqual(
        (await lintPackage(join(dev.root, 'copies'))).filter(({ severity }) => severity === 'error'),
        [],
      );

      await author.fill('Timeout', { Duration: '' });
      await author.save();
      assert.equal(count(await author.read(), 'q:timeout'), 1);
      await author.fill('Set', { Value: '=4' });
      await author.select('check');
      await changeType('user-task');
      await button('Remove these settings').press('Enter');
      await author.save();
      const [userTask] = /<bpmn:userTask[^]*<\/bpmn:userTask>/.exec(await author.read());
      assert.match(userTask, /variable="check"[^]*>=4</);
      assert.doesNotMatch(userTask, /implementation|q:param/);
      while (await button('Undo').isEnabled()) await button('Undo').click();
      await author.save();
      // bpmn-js lists the arrows of a step once it has reconnected them. That list has no meaning.
      assert.equal((await author.read()).replace(/\s*<bpmn:(?:incoming|outgoing)>.*/g, ''), author.text);
      await author.close();
    });

    it('follows the file, loses neither version of a conflict, and asks before it drops work', async () => {
      const author = await openCreated('conflicts');
      const { page, button, see } = author;
      const named = (name) => author.text.replace('Check the request', name);
      const copy = async () => dev.read(`conflicts/${await page.locator('.notice code').textContent()}`);
      await author.write(named('Second'));
      await see('Second');
      await author.select('check');
      await author.fill('Timeout', { Duration: 'PT2H' });

      const refuse = async (leave) => {
        const dismissed = page.waitForEvent('dialog').then(async (dialog) => {
          await dialog.dismiss();
          return dialog.type();
        });
        await leave();
        return dismissed;
      };
      assert.equal(await refuse(() => page.getByRole('link', { name: 'conflicts' }).click()), 'confirm');
      assert.equal(await refuse(() => page.evaluate(() => history.back())), 'confirm');
      assert.equal(await refuse(() => page.evaluate(() => location.reload())), 'beforeunload');

      await author.write(named('Third'));
      await button('Save mine').click();
      assert.deepEqual(
        [await copy(), await author.read()],
        [named('Third'), named('Second').replace('PT1H', 'PT2H')],
      );

      await author.fill('Timeout', { Duration: 'PT3H' });
      await author.write(named('Fourth'));
      await button('Load the file').click();
      await button('Load the file').waitFor({ state: 'detached' });
      await see('Fourth');
      assert.deepEqual(
        [await copy(), await author.read()],
        [named('Second').replace('PT1H', 'PT3H'), named('Fourth')],
      );
      await author.close();
    });

    it('shows markup in a model as text', async () => {
      const markup = '<img class=injected>';
      const author = await openCreated('markup', (text) =>
        text.replace(/Check the request|Check a request|PT1H|checks/g, markup.replace('<', '&lt;')),
      );
      await author.findings.getByRole('button', { name: `${markup} › Timeout › Duration` }).press('Enter');
      assert.equal(await author.field('Timeout', 'Duration').inputValue(), markup);
      await author.select('check');
      await author.page.keyboard.press('Control+a');
      await author.see('Multiple elements');
      await author.page.keyboard.press('Control+f');
      await author.page.keyboard.type('img');
      await author.page.locator('.djs-search-result').first().waitFor();
      assert.equal(await author.page.locator('.injected').count(), 0);
      await author.close();
    });

    it('shows a flow with its findings, follows its saves, and tries it on a channel that holds its answer', async () => {
      const author = await openCreated('yaml', (text) => text.replace('call: checks', 'call: cheks'), 'flow');
      await author.findings.getByText(/cheks/).waitFor();
      await author.page.locator('.djs-shape.is-failed', { hasText: /check|cheks/i }).waitFor();
      assert.equal(await author.button('Save').count(), 0);
      await dev.write(
        'yaml/channels.yaml',
        (await dev.read('yaml/channels.yaml')).replace('on-persist', 'on-complete'),
      );
      await author.write(author.text.replace('cheks', 'checks'));
      await author.see('Lint finds nothing.');
      await author.button('Try it').click();
      await author.button('Send').click();
      await answer(author, 'checks', 'amount', { Result: '{"approved": true}' });
      await author.page.getByRole('region', { name: 'Instance' }).getByText('completed').waitFor();
      await author.close();
    });

    it("only shows another engine's model, and names its modeler", async () => {
      const author = await openCreated('theirs', (text) =>
        text
          .replace(/<q:.*/g, '')
          .replace(/xmlns:q=".*"/, 'xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"'),
      );
      await author.see('This is a model of Camunda 8. Edit it in the Camunda Modeler');
      await author.shape('check').waitFor();
      assert.equal(await author.panel.or(author.button('Save')).count(), 0);
      await author.close();
    });

    it("makes a paste in plain bpmn-js keep the settings, with the Desktop Modeler's plug-in", async () => {
      const require = createRequire(join(projectDir, 'docs/modeler-plugin/'));
      const page = await browser.newPage();
      for (const script of ['bpmn-js/dist/bpmn-modeler.production.min.js', require('./index.js').script])
        await page.addScriptTag({ path: require.resolve(script) });
      const model = await readFile(join(projectDir, 'cli/templates/bpmn/bpmn/my-package.bpmn'), 'utf8');
      const pasted = await page.evaluate(
        async (xml) => {
          const [descriptor, module] = ['moddleExtension', 'additionalModules'].map(
            (kind) => window.plugins.find(({ type }) => type === `bpmn.modeler.${kind}`).plugin,
          );
          const modeler = new window.BpmnJS({
            container: document.body,
            moddleExtensions: { [descriptor.name]: descriptor },
            additionalModules: [module],
          });
          await modeler.importXML(xml);
          const task = modeler.get('elementRegistry').get('check');
          modeler.get('copyPaste').copy([task]);
          modeler.get('copyPaste').paste({ element: task.parent, point: { x: 300, y: 400 } });
          return (await modeler.saveXML()).xml;
        },
        model
          .replace('<q:timeout', '<q:dispatch default="a"><q:case when="b" /></q:dispatch>$&')
          .replace('id="definitions"', 'q:dialect="sutra"'),
      );
      for (const part of ['"=request.amount"', '"PT1H"', '<q:dispatch default="a"><q:case when="b" />'])
        assert.equal(count(pasted, part), 2, part);
      assert.match(pasted, / q:dialect="sutra"/);
      await page.close();
    });
  });
