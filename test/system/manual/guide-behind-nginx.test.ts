/** The route and the script of docs/agents.md, with a default nginx before the application and another before the engine. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { compileFunction } from 'node:vm';
import express from 'express';
import { Client, Worker } from '../../../worker/index.ts';
import { hasBrowser, launchBrowser } from '../../support/browser.ts';
import { projectDir } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { hasNginx, startPlainNginx } from '../../support/own-servers.ts';

function blockWith(text) {
  const blocks = readFileSync(join(projectDir, 'docs/agents.md'), 'utf8').split(/^```\w*$/m);
  return blocks.find((block) => block.includes(text)).replace(/^import .*$/gm, '');
}

function applicationOfGuide(client, id) {
  const app = express();
  const names = { app, client, once, instanceOfUsersOrder: () => id };
  compileFunction(blockWith('app.get('), Object.keys(names))(...Object.values(names));
  const show = 'var shown = []; const show = (event) => shown.push(event.value ?? event.status);';
  return app.get('/', (_, response) =>
    response.send(`<script>${show}${blockWith('new EventSource')}</script>`),
  );
}

for (const target of hasBrowser && hasNginx ? anyDatabase() : []) {
  it(`the guide's page shows each word once and at once, through restarts of the application and the engine, on ${target.name}`, async (t) => {
    const [store, enginePort, appPort] = [await target.createInProcess(), await freePort(), await freePort()];
    const startEngine = async () =>
      TestEngine.start({ database: await store.open(), env: { SUTRA_HTTP_PORT: String(enginePort) } });
    let engine = await startEngine();
    const [inner, outer] = [
      await startPlainNginx(engine.url),
      await startPlainNginx(`http://127.0.0.1:${appPort}`),
    ];
    const client = new Client({ baseUrl: inner.url, transport: 'auto' });
    const server = applicationOfGuide(client, (await client.enqueue('answer', {})).id).listen(
      appPort,
      '127.0.0.1',
    );
    let running;
    const answer = (_task, context) => new Promise((finish) => (running = { context, finish }));
    const worker = new Worker({
      baseUrl: inner.url,
      transport: 'auto',
      lockDuration: 'PT5M',
      channels: { answer },
      log: () => {},
    });
    const [browser] = await Promise.all([launchBrowser(), worker.start()]);
    t.after(async () => {
      running?.finish({});
      await Promise.all([browser.close(), worker.stop()]);
      server.close().closeAllConnections();
      await Promise.all([inner.stop(), outer.stop(), engine.stop()]);
      await store.drop();
    });
    const page = await browser.newPage();
    await page.goto(outer.url);
    const { context, finish } = await eventually(() => running);
    const untilShown = (word) => eventually(async () => (await page.evaluate('shown')).includes(word), word);

    await context.publish('It');
    await untilShown('It');
    const refused = page.waitForResponse((response) => response.status() === 502);
    server.close().closeAllConnections();
    await Promise.all([refused, context.publish('ships')]);
    server.listen(appPort, '127.0.0.1');
    await untilShown('ships');
    await engine.stop();
    const published = context.publish('today.');
    engine = await startEngine();
    await published;
    finish({});
    await untilShown('SUCCEEDED');
    assert.deepEqual(await page.evaluate('shown'), ['It', 'ships', 'today.', 'SUCCEEDED']);
  });
}
