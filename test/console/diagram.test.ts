/** Diagrams in a real browser. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { exampleFiles, work } from './shop.ts';
import { openTab } from './tab.ts';

const LONG_FLOW = JSON.stringify({
  steps: [
    ...Array.from({ length: 20 }, (_, index) => ({ set: { [`v${index}`]: index } })),
    { id: 'outer', choose: [{ when: '=v1 = 1', steps: [{ id: 'inner', choose: [{ when: '=v2 = 2' }] }] }] },
    {
      id: 'both',
      parallel: [[{ set: { quick: 1 } }], [{ repeat: { 'at-most': 2 }, steps: [{ call: 'slow' }] }]],
    },
    { call: 'last', name: 'Prüfen' },
  ],
});

/** The label has the bounds that bpmn-js saves for its text in Arial. */
const DRAWN = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:di="http://www.omg.org/spec/BPMN/20100524/DI" xmlns:dc="http://www.omg.org/spec/DD/20100524/DC">
  <process id="drawn" isExecutable="true"><startEvent id="s" name="Claim received from customer"/></process>
  <di:BPMNDiagram><di:BPMNPlane bpmnElement="drawn"><di:BPMNShape bpmnElement="s">
    <dc:Bounds x="100" y="100" width="36" height="36"/><di:BPMNLabel><dc:Bounds x="81" y="143" width="74" height="27"/></di:BPMNLabel>
  </di:BPMNShape></di:BPMNPlane></di:BPMNDiagram>
</definitions>`;

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`diagrams in the console on ${target.name}`, () => {
    let browser, engine, tab, sagaId, deploymentId;
    const shape = (id, mark = '') => tab.page.locator(`${mark}[data-element-id="${id}"]`);
    const isInView = async (locator) => {
      const [box, view] = [
        await locator.boundingBox(),
        await tab.page.getByLabel('Process diagram').boundingBox(),
      ];
      const bottom = Math.min(view.y + view.height, tab.page.viewportSize().height);
      return (
        box.x >= view.x &&
        box.y >= view.y &&
        box.x + box.width <= view.x + view.width &&
        box.y + box.height <= bottom
      );
    };
    before(async () => {
      browser = await launchBrowser();
      engine = await TestEngine.start({ database: await target.open() });
      sagaId = await engine.deploy(exampleFiles('saga'));
      deploymentId = await engine.deploy({
        'package.yaml': 'labels: { tenant: acme, module: long, version: 1.0.0 }',
        'channels.yaml': 'channels: [{ name: slow, transport: pull }, { name: last, transport: pull }]',
        'flows/long.yaml': LONG_FLOW,
        'bpmn/drawn.bpmn': DRAWN,
      });
      tab = await openTab(browser, `${engine.url}/console/processes`, undefined, {
        viewport: { width: 1440, height: 900 },
      });
    });
    after(() => tab.close().finally(() => Promise.all([browser.close(), engine.stop()])));

    it('shows the saga whole with one shape for a step, explains a step, and moves a token between two', async () => {
      const { page, go, button, confirm } = tab;
      const { instanceId } = (await engine.post('/channels/checkout', { id: 'A-1', amount: 5 })).body;
      await work(engine, 'reserve', { id: 'R-1' });
      await go(`instances/${instanceId}`);
      await shape('call-reserve', '.is-taken').waitFor();
      assert.equal(await shape('call-charge-try').count(), 0);
      assert.deepEqual(
        await page.locator('[data-container-id=call-charge] .diagram-badge').allTextContents(),
        ['1'],
      );
      assert.ok(await isInView(page.locator('.viewport')));
      assert.ok((await shape('call-ship').boundingBox()).width >= 100);

      await shape('call-charge', '.is-active').click();
      assert.match(
        await page.getByRole('region', { name: 'Definition' }).innerText(),
        /amount: =order\.amount/,
      );
      await button('Move token').click();
      await page.getByRole('dialog').locator('[data-element-id=call-ship]').click();
      await confirm('Move');
      await shape('call-ship', '.is-active').waitFor();
    });

    it('downloads a file that can be deployed in the place of the flow', async () => {
      await tab.go(`processes/${sagaId}/order`);
      const [download] = await Promise.all([
        tab.page.waitForEvent('download'),
        tab.button('Download as BPMN').click(),
      ]);
      assert.equal(download.suggestedFilename(), 'order.bpmn');
      const files = exampleFiles('saga');
      await engine.deploy({
        'package.yaml': files['package.yaml'].replace('1.0.0', '1.1.0'),
        'channels.yaml': files['channels.yaml'],
        'bpmn/order.bpmn': readFileSync(await download.path(), 'utf8'),
      });
      await engine.post('/channels/checkout', { id: 'A-2', amount: 5 });
      assert.match(JSON.stringify(await engine.fetchTask('reserve')), /orderId\W+A-2/);
    });

    it('opens a long flow where the instance is, follows its path through merges, and fills the window', async () => {
      const { page, go, button } = tab;
      const { instanceId } = (await engine.post('/sutra/processes/long/start', {})).body;
      await work(engine, 'slow');
      await go(`instances/${instanceId}`);
      for (const id of ['inner-join', 'inner-join-to-outer-join', 'outer-join-to-both'])
        await shape(id, '.is-taken').waitFor({ state: 'attached' });
      assert.deepEqual([await isInView(shape('call-slow')), await isInView(shape('start'))], [true, false]);
      // These are two bypasses, and the three flows after the loop, which has an iteration to go.
      const untaken = page.locator('.djs-connection:not(.is-taken)');
      assert.equal(await untaken.count(), 5);
      await work(engine, 'slow');
      await page.locator('.djs-shape.is-active', { hasText: 'Prüfen' }).waitFor();
      await untaken.nth(3).waitFor({ state: 'detached' });
      assert.equal(await untaken.count(), 3);

      await button('Fill the window').click();
      await button('Back to the page').waitFor();
      assert.deepEqual(await page.getByLabel('Process diagram').boundingBox(), {
        x: 0,
        y: 0,
        width: 1440,
        height: 900,
      });
      await page.keyboard.press('Escape');
      await button('Fill the window').waitFor();
    });

    it('breaks a label where the modeler broke it', async () => {
      await tab.go(`processes/${deploymentId}/drawn`);
      await shape('s_label').waitFor();
      const lines = await shape('s_label').locator('tspan').allTextContents();
      assert.deepEqual(
        lines.map((line) => line.trim()),
        ['Claim received', 'from customer'],
      );
    });
  });
}
