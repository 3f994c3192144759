/** Work that waits for a person looks like it in a real browser. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Client } from '../../worker/index.ts';
import { Stage } from '../features/contracts/stage.ts';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { call, packageFiles } from '../support/packages.ts';
import { openTab } from './tab.ts';

const COLLAPSED_BOX = `<BPMNDiagram xmlns="http://www.omg.org/spec/BPMN/20100524/DI" id="diagram">
  <BPMNPlane id="plane" bpmnElement="outer"><BPMNShape id="shape" bpmnElement="box" isExpanded="false">
    <Bounds xmlns="http://www.omg.org/spec/DD/20100524/DC" x="0" y="0" width="100" height="80"/>
  </BPMNShape></BPMNPlane></BPMNDiagram>`;

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`stuck work in the console on ${target.name}`, () => {
    let browser, engine;
    before(async () => {
      [browser, engine] = await Promise.all([
        launchBrowser(),
        target.open().then((database) => TestEngine.start({ database })),
      ]);
    });
    after(() => Promise.all([browser.close(), engine.stop()]));

    it('shows an instance as stuck, finds it, and retries it', async (test) => {
      const stage = await Stage.deploy(engine, { a: { retry: 1 } });
      const id = await stage.start();
      await stage.fail(await stage.take(), 'failed');
      await stage.start();
      const { page, button, confirm, see, go, close } = await openTab(
        browser,
        `${engine.url}/console/instances`,
      );
      test.after(close);
      await see('SUTRA.EXTERNAL_TASK.TERMINAL');
      assert.deepEqual(await page.locator('tbody .status').allTextContents(), ['running', 'stuck']);
      assert.equal(await page.locator('.status.bad').textContent(), 'stuck');

      await page.getByLabel('State').selectOption('Stuck');
      await page.locator('.status.info').waitFor({ state: 'detached' });
      await page.locator('.status.bad').waitFor();

      await go(`instances/${id}`);
      await button('Retry instance').click();
      await confirm('Retry');
      await see('Retried 1 of its tasks and deliveries.');
      assert.deepEqual(await stage.incidents(id), []);
    });

    it('counts a failure inside a call at the collapsed sub-process around it', async (test) => {
      const files = packageFiles({
        channels: '  - { name: never, transport: pull }',
        processes: {
          outer: '<subProcess id="box"><callActivity id="call" calledElement="inner"/></subProcess>',
          inner: call('ask', 'never', '<q:header name="h" value="lines"/>'),
        },
      });
      files['bpmn/outer.bpmn'] = files['bpmn/outer.bpmn'].replace('</process>', `</process>${COLLAPSED_BOX}`);
      const deploymentId = await engine.deploy(files);
      await engine.post('/sutra/processes/outer/start', { variables: { lines: [] } });
      const { instanceId } = (await engine.post('/sutra/processes/outer/start', { variables: { lines: [] } }))
        .body;
      const { page, go, close } = await openTab(
        browser,
        `${engine.url}/console/processes/${deploymentId}/outer`,
      );
      test.after(close);
      assert.equal(await page.locator('[data-container-id="box"] .is-failed').textContent(), '2');
      await go(`instances/${instanceId}`);
      await page.locator('[data-element-id="box"].is-failed').waitFor();
    });

    it('shows a delayed job as waiting and a replaced one as skipped', async (test) => {
      const client = new Client({ baseUrl: engine.url });
      for (const input of [1, 2])
        await client.enqueue('index', input, { delay: 'PT1H', debounce: { key: 'k' } });
      const { page, see, close } = await openTab(browser, `${engine.url}/console/runs`);
      test.after(close);
      await see('skipped');
      assert.deepEqual(await page.locator('tbody .status').allTextContents(), ['waiting', 'skipped']);
    });
  });
}
