/** The rules for web pages, with the headers that a real browser sends. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startService } from '../../channels/http/service.ts';
import { hasBrowser, launchBrowser } from '../../support/browser.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { recordEvidence } from '../../support/evidence.ts';
import { flowPackage } from './packages.ts';

const html = `steps: [{ start: page }, { reply: '="<p>reply</p><script>document.title = 1</script>"', content-type: text/html }]`;

for (const target of hasBrowser ? anyDatabase() : []) {
  it(`in Chromium on ${target.name}, only a listed page reaches the engine, and a reply runs no script`, async (t) => {
    const [listed, foreign] = [await startService(), await startService()];
    const engine = await TestEngine.start({
      database: await target.open(),
      env: { SUTRA_HTTP_CORS_ORIGINS: listed.url },
    });
    const browser = await launchBrowser();
    t.after(async () => {
      await browser.close();
      await engine.stop();
      for (const { server } of [listed, foreign]) server.close().closeAllConnections();
    });
    await engine.deploy(flowPackage(["name: page, transport: http, bind: 'POST /page'"], { html }));
    const page = await browser.newPage();
    const url = `${engine.url}/page`;
    const open = (site) => {
      site.script = [
        [
          200,
          `<form method="post" enctype="text/plain" action="${url}"><button>go</button></form>`,
          { 'content-type': 'text/html' },
        ],
      ];
      return page.goto(site.url);
    };

    await open(foreign);
    await page.evaluate((to) => fetch(to, { method: 'POST', mode: 'no-cors' }).then(String, String), url);
    const [refused] = await Promise.all([page.waitForResponse(url), page.click('button')]);
    assert.deepEqual([refused.status(), (await engine.get('/sutra/instances')).body.instances], [403, []]);

    await open(listed);
    const init = { method: 'POST', headers: { 'idempotency-key': 'a' } };
    assert.match(
      await page.evaluate(async ([to, more]) => (await fetch(to, more)).text(), [url, init]),
      /reply/,
    );
    await page.click('button');
    await page.waitForURL(url);
    assert.deepEqual(await page.evaluate(() => [document.body.innerText, document.title, window.origin]), [
      'reply',
      '',
      'null',
    ]);
    recordEvidence('browser');
  });
}
