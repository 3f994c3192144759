/** Support reads in a real browser why a case ended as it did, and the command prints the same lines. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { sutraOrThrow } from '../support/command.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { submit } from '../support/step-lines.ts';
import { work } from './shop.ts';
import { openTab } from './tab.ts';

const RULES = `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="d" name="d" namespace="d">
<inputData id="in" name="amount"/>
<decision id="size" name="size"><informationRequirement><requiredInput href="#in"/></informationRequirement><decisionTable><input><inputExpression><text>amount</text></inputExpression></input><output/>
<rule><inputEntry><text>&lt; 10</text></inputEntry><outputEntry><text>"small"</text></outputEntry></rule>
<rule><inputEntry><text>>= 10</text></inputEntry><outputEntry><text>"large"</text></outputEntry></rule>
</decisionTable></decision></definitions>`;

const returns = (module, keys) => ({
  'package.yaml': `${keys}\nlabels: { tenant: acme, module: ${module}, version: '1' }`,
  'channels.yaml': `channels: [{ name: ${module}, transport: pull }]`,
  'rules/size.dmn': RULES,
  'flows/return.yaml': `steps:
  - { call: ${module}, id: weigh, name: Weigh it, input: { parcel: ="P-1" }, output: weight }
  - { for-each: amount, in: '=[5, 50]', one-by-one: true, steps: [{ decide: size, id: sort, input: { amount: =amount }, output: size }] }
  - { flow: approval, id: approval }`,
  'flows/approval.yaml': 'inputs: {}\nsteps: [{ user-task: Review, output: verdict }]',
});

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`the steps of an instance in the console on ${target.name}`, () => {
    let browser, engine, tab, auditedId, plainId;
    const finished = async (module, keys) => {
      await engine.deploy(returns(module, keys));
      const { instanceId } = (await engine.post(`/sutra/processes/return/start?module=${module}`, {})).body;
      await work(engine, module, { kg: 3 });
      await submit(engine, instanceId, 'ann', { note: '<b>the serial number differs</b>' });
      return instanceId;
    };
    before(async () => {
      [browser, engine] = await Promise.all([
        launchBrowser(),
        target.open().then((database) => TestEngine.start({ database })),
      ]);
      [auditedId, plainId] = [await finished('audited', 'audit: true'), await finished('plain', '')];
      tab = await openTab(browser, `${engine.url}/console/instances/${auditedId}`);
    });
    after(() => Promise.all([browser.close(), engine.stop()]));

    const lines = () => tab.page.locator('.timeline > li > button');
    const card = () => tab.page.getByRole('region', { name: /^Step: / });
    const clickShape = async (id) => {
      await lines().first().waitFor();
      await tab.page.locator(`.djs-shape[data-element-id="${id}"] > .djs-hit`).dispatchEvent('click');
    };
    const sutra = async (...args) => (await sutraOrThrow([...args, '--url', engine.url])).stdout;

    it('lists the lines that the command prints', async () => {
      await lines().first().waitFor();
      const shown = await lines().locator('.step-words').allTextContents();
      const { steps } = JSON.parse(await sutra('instance', 'show', auditedId, '--steps', '--json'));
      const plain = (text) => text.replaceAll(' ', '').toLowerCase();
      assert.deepEqual(
        shown.map(plain),
        steps.map(({ name, text, notes, preview }) => plain(name + text + notes.join('·') + preview)),
      );
      assert.equal(steps.length, 8);
      const printed = await sutra('instance', 'show', auditedId, '--steps', '--limit', '2');
      assert.match(
        printed,
        /WHAT\n.*approval › Review +submitted by ann: verdict = .*differs.*\n.*instance completed\n$/,
      );
    });

    it('shows the input and the result of a step that is clicked in the diagram', async () => {
      await clickShape('weigh');
      assert.match(await card().innerText(), /Input\s+{\s+"parcel": "P-1"\s+}\s+Result\s+{\s+"kg": 3/);
    });

    it('shows which rule matched in each visit', async () => {
      await clickShape('sort');
      await card().getByText('2 (matched)').waitFor();
      await tab.button('Earlier visit').click();
      await card().getByText('1 (matched)').waitFor();
      await card().getByText('iteration 1: amount = 5').waitFor();
    });

    it('shows who decided inside a called flow, and why', async () => {
      await clickShape('approval');
      await card().getByText('<b>the serial number differs</b>').waitFor();
      await lines().filter({ hasText: 'Review' }).click();
      const unfolded = tab.page.locator('.timeline .is-current .step-details');
      assert.match(await unfolded.innerText(), /Decided by\s+ann\s+Result.*the serial number differs/s);
      await tab.checkAccessibility();
    });

    it('says without audit how to get the input and the result', async () => {
      await tab.go(`instances/${plainId}`);
      await clickShape('weigh');
      assert.match(await card().innerText(), /were not recorded.*audit: true in package\.yaml/);
    });

    it('uses the same words in the timings', async () => {
      const printed = await sutra('instance', 'timings', 'return', '--module', 'plain', '--steps');
      const words = ['Weigh it', 'approval', 'for each amount', 'sort (decide size)'];
      const rows = printed.split('\n').slice(2, -3);
      assert.deepEqual(rows.map((row) => row.split('  ')[0]).toSorted(), words);
      await tab.go(`processes/${(await engine.instance(plainId)).deploymentId}/return?view=timings`);
      assert.deepEqual((await tab.page.locator('td a.strong').allTextContents()).toSorted(), words);
      await tab.close();
    });
  });
}
