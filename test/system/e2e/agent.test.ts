/** examples/agent passes its own tests, and works in a real browser behind nginx while its engine is killed. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { openTab } from '../../console/tab.ts';
import { hasBrowser, launchBrowser } from '../../support/browser.ts';
import { projectDir, sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { hasNginx, startPlainNginx } from '../../support/own-servers.ts';
import { install, runIn } from '../../support/project.ts';

describe('examples/agent', () => {
  let folder;
  before(async () => {
    const example = join(projectDir, 'examples/agent');
    folder = await mkdtemp(join(tmpdir(), 'sutra-agent-'));
    await cp(example, folder, { recursive: true, filter: (path) => path !== join(example, 'node_modules') });
    await install(folder);
  });
  after(() => rm(folder, { recursive: true }));

  it('passes its own npm test, and its types are up to date', async () => {
    const { isPassed, output } = await runIn(folder, 'npm test');
    assert.ok(isPassed, output);
    assert.match(output, /^src\/generated\/types\.ts is up to date$/m);
    assert.match(output, /pass 6$/m);
  });

  async function proxied(t, origin) {
    if (!hasNginx) return origin;
    const nginx = await startPlainNginx(origin);
    t.after(nginx.stop);
    return nginx.url;
  }

  async function startAll(t, target) {
    const database = await target.create();
    const engine = new EngineProcess(await freePort(), database.env);
    const [browser] = await Promise.all([launchBrowser(), engine.start()]);
    const port = await freePort();
    const env = { PATH: process.env['PATH'], ENGINE_URL: await proxied(t, engine.url), PORT: String(port) };
    const deployed = await sutra(['deploy', join(folder, 'workflow'), '--url', engine.url]);
    const app = spawn(process.execPath, ['--import', 'tsx', 'src/start.ts'], {
      cwd: folder,
      env,
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    const exit = once(app, 'exit');
    t.after(async () => {
      app.kill('SIGKILL');
      await Promise.all([exit, browser.close(), engine.kill()]);
      await database.drop();
    });
    assert.equal(deployed.code, 0, deployed.stderr);
    let output = '';
    await Promise.race([
      once(
        app.stdout.on('data', (chunk) => (output += chunk)),
        'data',
      ),
      exit,
    ]);
    return { engine, browser, url: await proxied(t, `http://127.0.0.1:${port}`), appOutput: () => output };
  }

  for (const target of hasBrowser ? anyDatabase() : []) {
    it(`shows each word once although the engine is killed in mid-answer, on ${target.name}`, async (t) => {
      const { engine, browser, url, appOutput } = await startAll(t, target);
      const { page, button, see, close, checkAccessibility } = await openTab(browser, url);
      page.setDefaultTimeout(60_000);
      const send = async (text) => {
        await page.getByLabel('Message').fill(text);
        await button('Send').click();
      };
      const shown = () => page.locator('#chat p').allTextContents();

      await send('Tell me a story');
      await see('On day 2');
      await engine.kill();
      assert.doesNotMatch((await shown()).join(), /Then it arrived/);
      await engine.start();
      await see('Then it arrived.');
      const days = Array.from(
        { length: 12 },
        (_, day) => `On day ${day + 1} the parcel went one town further. `,
      );
      assert.deepEqual(await shown(), ['Tell me a story', `${days.join('')}Then it arrived.`]);

      await send('Please refund A-1');
      await button('Approve').waitFor();
      const beforeReload = await shown();
      await page.reload();
      await button('Approve').waitFor();
      assert.deepEqual(await shown(), beforeReload);
      await checkAccessibility();

      const { instances } = await (await fetch(`${engine.url}/sutra/instances`)).json();
      const command = sutra(['instance', 'show', instances[0].id, '--follow', '--url', engine.url]);
      const operator = await openTab(browser, `${engine.url}/console/instances/${instances[0].id}`);
      await operator.see('I will ask for a refund.');
      await button('Approve').click();
      await see('Order A-1 is refunded. Is there anything else?');
      await operator.page
        .locator('.output')
        .getByText('Order A-1 is refunded. Is there anything else?')
        .waitFor();
      await operator.checkAccessibility();
      await operator.close();
      assert.equal(appOutput().match(/refunding A-1/g).length, 1);

      await send('Another story');
      await page.locator('.answer').nth(4).getByText('On day 1').waitFor();
      await button('Cancel').click();
      await see('The chat was cancelled.');
      assert.doesNotMatch((await shown()).at(-1), /Then it arrived/);
      await close();
      const { code, stdout } = await command;
      assert.equal(code, 0);
      assert.match(stdout, /think +attempt 1 published "refunded\. "\n.*instance terminated\n$/s);
    });
  }
});
