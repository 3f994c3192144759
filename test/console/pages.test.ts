/** The console in a real browser, against a real engine. One browser serves all tests. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { flows, packageFiles } from '../support/packages.ts';
import { ADMIN_KEY, principalWith, startSecured } from '../support/principals.ts';
import { exampleFiles, paidOrder, work } from './shop.ts';
import { openTab } from './tab.ts';

const MARKUP = '<img src=x onerror=alert(1)>';

for (const target of anyDatabase()) {
  describe(`the files of the console on ${target.name}`, () => {
    it('are public, under a strict policy, and can be turned off', async (test) => {
      const on = await startSecured({ database: await target.open() });
      test.after(() => on.stop());
      const page = await fetch(`${on.url}/console/instances/any`);
      assert.match(
        page.headers.get('content-security-policy'),
        /^default-src 'none'; script-src 'self'; style-src 'self';/,
      );
      const script = await fetch(on.url + /src="([^"]+)"/.exec(await page.text())[1]);
      assert.deepEqual([script.status, script.headers.get('content-encoding')], [200, 'gzip']);
      assert.match(script.headers.get('cache-control'), /immutable/);
      assert.match(await script.text(), /sutra/);
      assert.match((await on.get('/console/assets/licences.txt')).body, /^bpmn-js /m);
      assert.equal((await on.get('/console/assets/..%2Fbin%2Fsutra.js')).status, 404);
      const off = await TestEngine.start({
        database: await target.open(),
        env: { SUTRA_CONSOLE_ENABLED: 'false' },
      });
      test.after(() => off.stop());
      assert.equal((await off.get('/console')).status, 404);
    });
  });
}

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`the console in Chromium on ${target.name}`, () => {
    let browser, admin, shopId;
    const tabOf = async (test, key = ADMIN_KEY, path = '') => {
      const tab = await openTab(browser, `${admin.url}/console/${path}`, key);
      test.after(tab.close);
      return tab;
    };
    before(async () => {
      [browser, admin] = await Promise.all([
        launchBrowser(),
        target.open().then((database) => startSecured({ database })),
      ]);
      shopId = await admin.deploy(exampleFiles('demo/shop'));
    });
    after(() => Promise.all([browser.close(), admin.stop()]));

    it('finds a failed order by its key, fixes a variable, retries, and sees it end', async (test) => {
      const id = await paidOrder(admin, 'A-1', 'standrad', ',"iban":12345678901234567890.12');
      const operator = await principalWith(admin, [{ role: 'operator', tenant: 'acme' }]);
      const { page, button, confirm, see, checkAccessibility } = await tabOf(test, operator.key);
      await page.keyboard.press('/');
      await page.keyboard.type('A-1\n');
      await page.getByRole('link', { name: 'A-1' }).click();
      await page.locator('.is-failed[data-element-id=shipping]').waitFor();
      await button('Edit').click();
      const value = page.getByLabel('Value');
      await value.fill((await value.inputValue()).replace('standrad', 'standard'));
      await see('It remains failed at Which shipping?');
      await checkAccessibility();
      await confirm('Save');
      await button('Retry').click();
      await page.getByLabel('Preview').getByText('book-parcel').waitFor();
      assert.equal((await admin.instance(id)).status, 'failed');
      await confirm('Retry');
      await work(admin, 'book-parcel');
      await admin.post('/channels/parcel-delivered', { orderId: 'A-1' });
      await see('Instance completed');
      await page.locator('.is-taken[data-element-id=to-fulfilled]').waitFor({ state: 'attached' });
      const stored = await fetch(`${admin.url}/sutra/instances/${id}`, { headers: admin.headers });
      assert.match(await stored.text(), /"iban":12345678901234567890\.12\b/);

      await page.getByRole('button', { name: /Charge the card.*Task queued/ }).click();
      await page.locator('.is-active[data-element-id=charge-card]').waitFor();
      assert.equal(await page.locator('.is-taken[data-element-id=book-parcel]').count(), 0);
    });

    it('lists the instances at an element, and moves, migrates and cancels one', async (test) => {
      const id = await paidOrder(admin, 'B-1', 'express');
      const files = exampleFiles('demo/shop');
      const { page, button, confirm, see } = await tabOf(test, ADMIN_KEY, `processes/${shopId}/fulfilment`);
      await page.locator('[data-container-id=book-courier]').getByText('1').waitFor();
      await page.locator('[data-element-id=book-courier]').click();
      await page.getByLabel('Instances at Book a courier').getByRole('link', { name: 'B-1' }).click();
      await button('Move token').click();
      await page.getByRole('dialog').locator('[data-element-id=delivered]').click();
      await confirm('Move');
      assert.deepEqual(
        (await admin.instance(id)).tokens.map(({ elementId }) => elementId),
        ['delivered'],
      );
      const nextId = await admin.deploy({
        ...files,
        'package.yaml': files['package.yaml'].replace('1.0.0', '1.1.0'),
      });
      await button('Migrate').click();
      await confirm('Migrate');
      assert.equal((await admin.instance(id)).deploymentId, nextId);
      await button('Cancel instance').click();
      await page.getByLabel('Reason').fill('asked by the customer');
      await confirm('Cancel instance');
      await see('Cancelled: asked by the customer');
      shopId = nextId;
    });

    it('retries all incidents of a cause, and counts those that fail again', async (test) => {
      const ids = [
        await paidOrder(admin, 'C-1', 'none'),
        await paidOrder(admin, 'C-2', 'none'),
        await paidOrder(admin, 'C-3', 'none'),
      ];
      for (const id of ids.slice(1))
        await admin.post(`/sutra/instances/${id}/variables`, {
          variables: { order: { shipping: 'express' } },
        });
      const { button, see } = await tabOf(test, ADMIN_KEY, 'incidents');
      await button('Retry all').click();
      await button('Retry').click();
      await see('Finished. 2 of 3 retried, 1 failed again.');
    });

    it('sends a message, and replays a corrected dead letter', async (test) => {
      const { page, button, confirm, see, go } = await tabOf(test, ADMIN_KEY, 'start');
      await page.getByLabel('Body').fill('{"orderId":"D-1","shipping":"standard"}');
      await button('Send').click();
      await page.getByRole('heading', { name: 'D-1' }).waitFor();
      for (const channel of ['reserve-stock', 'charge-card', 'book-parcel']) await work(admin, channel);
      await admin.post('/channels/parcel-delivered', { orderId: 'D1' });
      await go('dead-letters');
      await page.getByRole('link', { name: 'Message on parcel-delivered' }).click();
      await button('Replay').click();
      await page.getByRole('dialog').getByLabel('Body').fill('{"orderId":"D-1"}');
      await confirm('Replay');
      await see('Instance completed');
    });

    it('offers a viewer no action, and asks again when the key is revoked', async (test) => {
      const id = await paidOrder(admin, 'E-1', 'none');
      const viewer = await principalWith(admin, [{ role: 'viewer' }]);
      const { page, go, see, button, errors } = await tabOf(test, viewer.key);
      for (const path of ['', 'incidents', `processes/${shopId}/fulfilment`, `instances/${id}`]) {
        await go(path);
        assert.equal(
          await page.getByRole('button', { name: /^(Retry|Cancel|Move|Migrate|Edit|Add|Drain)/ }).count(),
          0,
          path,
        );
      }
      assert.equal(
        await page.getByRole('link', { name: /^(Start|Dead letters|Principals|Settings)$/ }).count(),
        0,
      );
      await go('principals');
      await see('You do not have the rights for this page.');
      await go('');
      assert.deepEqual(errors, []);
      await admin.call('DELETE', `/admin/principals/${viewer.id}/keys/${viewer.keyId}`);
      await button('Sign in').waitFor();
      for (const error of errors.splice(0)) assert.match(error, /status of 401/);
    });

    it('creates a principal and a key that works, and the audit log shows it', async (test) => {
      const { page, button, confirm, go, see } = await tabOf(test, ADMIN_KEY, 'principals');
      await button('New principal').click();
      await page.getByLabel('Name').fill('grace');
      await confirm('Create');
      await button('New key').click();
      await confirm('Create');
      const key = await page.locator('.notice pre').innerText();
      assert.equal(
        (await admin.call('GET', '/sutra/me', undefined, { authorization: `Bearer ${key}` })).body.name,
        'grace',
      );
      await go('audit');
      await see(/POST \/admin\/principals\/.*\/keys/);
    });

    it('shows markup in names, keys and variables as text', async (test) => {
      const name = MARKUP.replace('<', '&lt;');
      const inside = `<startEvent id="s"/><userTask id="u" name="${name}"/>${flows('s -> u')}`;
      const id = await admin.deploy(packageFiles({ channels: '  []', processes: { markup: inside } }));
      const { page, button, go } = await tabOf(test, ADMIN_KEY, `start?deploymentId=${id}&processId=markup`);
      await page.getByLabel('Business key').fill(MARKUP);
      await page.getByLabel('Variables').fill(JSON.stringify({ [MARKUP]: MARKUP }));
      await button('Start').click();
      await page.getByRole('heading', { name: MARKUP }).waitFor();
      await page.locator('[data-element-id=u]').getByText('<img').waitFor();
      await page.getByLabel('Variables').getByText(`"${MARKUP}"`).first().waitFor();
      assert.equal(await page.locator('img').count(), 0);
      await go('instances');
      await page.getByRole('link', { name: MARKUP }).waitFor();
      assert.equal(await page.locator('img').count(), 0);
    });

    it('does not offer to edit a variable of which a part is hidden', async (test) => {
      const declared =
        '<extensionElements><q:variables><q:variable name="pin" sensitive="true"/></q:variables></extensionElements>';
      const inside = `${declared}<startEvent id="s"/><userTask id="u"/>${flows('s -> u')}`;
      await admin.deploy(packageFiles({ module: 'cards', channels: '  []', processes: { cards: inside } }));
      const { body } = await admin.post('/sutra/processes/cards/start', {
        variables: { card: { pin: '4711' }, note: 1 },
      });
      const { see, button } = await tabOf(test, ADMIN_KEY, `instances/${body.instanceId}`);
      await see('withheld');
      assert.deepEqual(await button('Edit').evaluateAll((all) => all.map(({ title }) => title)), [
        'Edit note',
      ]);
    });

    it('has no serious accessibility finding, no error and no sideways scrolling on any page', async (test) => {
      const id = await paidOrder(admin, 'F-1', 'express');
      const { deadLetterId } = (await admin.post('/channels/parcel-delivered', { orderId: 'unknown' })).body
        .attributes;
      const principal = await principalWith(admin, [{ role: 'worker', tenant: 'acme' }]);
      const { page, go, checkAccessibility } = await tabOf(test);
      const pages = [
        ...['', 'processes', `processes/${shopId}/fulfilment`, 'instances', `instances/${id}`, 'incidents'],
        ...['dead-letters', `dead-letters/${deadLetterId}`, 'queues', 'queues/book-courier', 'start'],
        ...[
          'deployments',
          `deployments/${shopId}`,
          'principals',
          `principals/${principal.id}`,
          'audit',
          'settings?show=changed',
        ],
      ];
      for (const [index, path] of pages.entries()) {
        // Both themes use the same components, so the pages take turns.
        await page.emulateMedia({ colorScheme: index % 2 === 0 ? 'dark' : 'light' });
        await go(path);
        assert.equal(await page.getByText('could not show').count(), 0, path);
        await checkAccessibility();
        await page.setViewportSize({ width: 375, height: 800 });
        assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 375, path);
        await page.setViewportSize({ width: 1280, height: 900 });
      }
    });

    it('can be read on a default engine, says how to enable repairs, and loads under 300 kB at first', async (test) => {
      const engine = await TestEngine.start({
        database: await target.open(),
        env: { SUTRA_ADMIN_OPEN: 'false' },
      });
      const { page, see, close } = await openTab(browser, `${engine.url}/console`);
      test.after(() => close().finally(() => engine.stop()));
      await see('Nothing needs attention.');
      await see('SUTRA_ADMIN_OPEN=true');
      const loads = await page.evaluate(() =>
        performance
          .getEntries()
          .flatMap((entry) => ('encodedBodySize' in entry ? [[entry.name, entry.encodedBodySize]] : [])),
      );
      const bytes = loads.reduce((sum, [, size]) => sum + size, 0);
      assert.ok(bytes > 10_000 && bytes < 300_000, `${bytes} bytes`);
      assert.deepEqual(
        loads.filter(([name]) => /viewer/.test(name) || !name.startsWith(engine.url)),
        [],
      );
    });
  });
}
