/** The console in a real browser, against a real engine. One browser serves all tests. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { freePort } from '../support/engine-process.ts';
import { TestEngine } from '../support/engine.ts';
import { BROWSER_CLIENT, startProvider } from '../support/oidc-provider.ts';
import { call, flows, packageFiles } from '../support/packages.ts';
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
      const script = await fetch(new URL(/src="([^"]+)"/.exec(await page.text())[1], page.url));
      assert.deepEqual([script.status, script.headers.get('content-encoding')], [200, 'gzip']);
      assert.match(script.headers.get('cache-control'), /immutable/);
      assert.match(await script.text(), /sutra/);
      assert.match((await on.get('/console/assets/licences.txt')).body, /^bpmn-js /m);
      assert.equal((await on.get('/console/assets/..%2Fbin%2Fsutra.js')).status, 404);
      // Only `sutra dev` has the editor.
      assert.doesNotMatch(page.headers.get('content-security-policy'), /unsafe/);
      assert.doesNotMatch((await on.get('/console/editor')).body, /editor-style/);
      const save = await fetch(`${on.url}/admin/editor/save`, {
        method: 'POST',
        headers: { origin: on.url },
      });
      assert.equal((await save.json()).code, 'SUTRA.HTTP.ROUTE_UNKNOWN');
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
    let browser, admin, shopId, runId;
    const tabOf = async (test, key = ADMIN_KEY, path = '') => {
      const tab = await openTab(browser, `${admin.url}/console/${path}`, key ?? undefined);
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

    it('shows a broker that is down, with the reason, to its tenant alone', async (test) => {
      const engine = await startSecured({
        database: await target.open(),
        env: { SUTRA_OUTBOUND_ALLOW: '127.0.0.1' },
      });
      const files = exampleFiles('broker-orders');
      await engine.deploy({
        ...files,
        'channels.yaml': files['channels.yaml'].replaceAll('5672', String(await freePort())),
      });
      const tab = await openTab(browser, `${engine.url}/console/`, ADMIN_KEY);
      test.after(() => tab.close().finally(() => engine.stop()));
      await tab.page
        .getByRole('row', { name: /confirmations.*rabbitmq, outbound.*down.*ECONNREFUSED/ })
        .waitFor();
      const stranger = await principalWith(engine, [{ role: 'viewer', tenant: 'other' }]);
      assert.deepEqual((await stranger.get('/sutra/connections')).body.connections, []);
    });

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

      await page.getByRole('button', { name: /Charge the card.*Completed by worker/ }).click();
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
      const { button, see, checkAccessibility } = await tabOf(test, ADMIN_KEY, 'incidents');
      await button('Retry all').click();
      await button('Retry 3 instances').click();
      await see('2 of 3 succeeded, 1 failed.');
      await see('SUTRA.CORE.CONDITION_NOT_BOOLEAN');
      await checkAccessibility();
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
      await button('Retry').click();
      await page.getByRole('dialog').getByLabel('Body').fill('{"orderId":"D-1"}');
      await confirm('Retry');
      await see('Instance completed');
    });

    it('offers a viewer no action, and asks again when the key is revoked', async (test) => {
      const id = await paidOrder(admin, 'E-1', 'none');
      const viewer = await principalWith(admin, [{ role: 'viewer' }]);
      const { page, go, see, button, errors } = await tabOf(test, null);
      await page.getByLabel('API key').fill(viewer.key);
      await button('Sign in').click();
      await button('Sign out').waitFor();
      for (const path of ['', 'incidents', 'services', `processes/${shopId}/fulfilment`, `instances/${id}`]) {
        await go(path);
        assert.equal(
          await page
            .getByRole('button', { name: /^(Retry|Cancel|Move|Migrate|Edit|Add|Drain|Pause)/ })
            .count(),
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
      // The overview's other requests may still be on their way, and are refused too.
      await page.close();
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

    it('lets a user claim an approval, refuses an incomplete form, and completes it', async (test) => {
      const files = exampleFiles('expense-approval');
      const form = JSON.parse(files['forms/review.form']);
      form.components.push({ type: 'text', text: 'For **{{expense.purpose}}**' });
      await admin.deploy({ ...files, 'forms/review.form': JSON.stringify(form) });
      const expense = { employee: 'Ben', purpose: `[a](/x) ${MARKUP}`, amount: 80 };
      const { instanceId } = (await admin.post('/channels/expenses', expense)).body;
      const manager = await principalWith(admin, [{ role: 'user' }], { groups: ['managers'] });
      const { page, button, see, checkAccessibility } = await tabOf(test, manager.key);
      assert.deepEqual(
        await page.getByRole('navigation', { name: 'Main' }).getByRole('link').allInnerTexts(),
        ['My tasks', 'My requests'],
      );
      await page.getByRole('link', { name: 'for Ben' }).click();
      await page.locator('.task-form strong').getByText(expense.purpose, { exact: true }).waitFor();
      assert.ok(await button('Complete').isDisabled());
      await button('Claim').click();
      await button('Complete').click();
      await see('Correct the marked fields.');
      await checkAccessibility();
      await page.getByLabel('Approve this expense').check();
      await button('Complete').click();
      await see('No task is waiting.');
      const { variables, tokens } = await admin.instance(instanceId);
      assert.deepEqual([variables.approved, variables.expense, tokens.length], [true, expense, 1]);
      await work(admin, 'pay');
    });

    it('pauses a service, edits its policy, and resumes it', async (test) => {
      const { page, confirm, see } = await tabOf(test, ADMIN_KEY, 'services');
      const inRow = (name) => page.getByRole('row', { name: /^reserve-stock/ }).getByRole('button', { name });
      await inRow('Pause').click();
      await page.getByLabel('Reason').fill('stocktaking');
      await confirm('Pause');
      await see('stocktaking');
      await admin.post('/channels/shop-orders', { orderId: 'P-1', shipping: 'express' });
      assert.deepEqual(await admin.fetchTasks('reserve-stock', { asyncResponseTimeout: 'PT0S' }), []);
      await inRow('Edit policy').click();
      await page.getByLabel('Tasks at once').fill('3');
      await confirm('Save');
      await see('0 of 3 at once');
      await inRow('Resume').click();
      await confirm('Resume');
      await page.getByRole('row', { name: /^reserve-stock.* healthy/ }).waitFor();
      for (const channel of ['reserve-stock', 'charge-card']) await work(admin, channel);
    });

    it('shows a run with its jobs, and retries one after a warning', async (test) => {
      runId = (await admin.post('/sutra/runs', { name: 'refund 17', tenant: 'acme', module: 'shop' })).body
        .id;
      await admin.post(`/sutra/runs/${runId}/steps`, { channel: 'book-parcel', input: {}, maxAttempts: 1 });
      const { id, lockToken } = await admin.fetchTask('book-parcel');
      await admin.post(`/sutra/external-tasks/${id}/failure`, {
        workerId: 'worker-1',
        lockToken,
        errorMessage: 'no label',
      });
      const { page, button, confirm, see } = await tabOf(test, ADMIN_KEY, 'runs');
      await page.getByRole('link', { name: 'refund 17' }).click();
      await see('no label');
      await see('out of attempts');
      await button('Retry task').click();
      await see('An earlier attempt may have had its effect.');
      await confirm('Retry task');
      await work(admin, 'book-parcel');
      await see('succeeded');
    });

    it('repeats in no bulk retry a charge whose outcome is unknown, and records its result', async (test) => {
      const channels =
        '  - { name: charge, transport: pull, task: { effect: once, timeout: PT1M, on-terminal: suspend } }';
      const inside = `<startEvent id="s"/>${call('c', 'charge')}${flows('s -> c')}`;
      await admin.deploy(packageFiles({ module: 'bank', channels, processes: { bank: inside } }));
      await admin.post('/sutra/processes/bank/start', { businessKey: 'PAY-1' });
      const { id, lockToken } = await admin.fetchTask('charge');
      await admin.post(`/sutra/external-tasks/${id}/failure`, {
        workerId: 'worker-1',
        lockToken,
        errorMessage: 'timed out',
      });
      const { page, button, confirm, see, errors } = await tabOf(test, ADMIN_KEY, 'incidents?processId=bank');
      await button('Retry all').click();
      const dialog = page.getByRole('dialog');
      await dialog.getByRole('button', { name: 'Retry', exact: true }).click();
      await see('0 of 1 retried');
      await see('may have had its effect; check that');
      assert.match(errors.splice(0).join(), /^[^,]*status of 409[^,]*$/);
      await dialog.getByText('Close', { exact: true }).click();
      await page.getByRole('link', { name: 'PAY-1' }).first().click();
      await page.getByLabel('Attempts').getByText('outcome unknown').waitFor();
      assert.equal(await button('Retry').count(), 0);
      await button('Record result').click();
      await page.getByLabel('Reason').fill('seen at the bank');
      await confirm('Record result');
      await see('Instance completed');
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

    it('says why a value is hidden, and reveals it only to a revealer, while the dialog is open', async (test) => {
      await admin.deploy({
        'package.yaml': "labels: { tenant: acme, module: pins, version: '1' }",
        'flows/pins.yaml': `variables: { pin: { sensitive: true }, box: { shows: [size] } }
steps: [{ set: { box: '=if pin = "" then null else {size: 4, code: pin}' } }, { user-task: Wait }]`,
      });
      const { body } = await admin.post('/sutra/processes/pins/start', { variables: { pin: 'p-9876' } });
      const tabWith = async (...roles) => {
        const grants = roles.map((role) => ({ role }));
        return tabOf(test, (await principalWith(admin, grants)).key, `instances/${body.instanceId}`);
      };
      const operator = await tabWith('operator');
      await operator.see('Hidden, because it is declared sensitive.');
      await operator.see('A part is hidden, because it comes from the sensitive pin.');
      await operator.see('sensitive: false');
      assert.deepEqual(
        [await operator.button('Reveal').count(), await operator.button('Edit').count()],
        [0, 0],
      );

      const { page, button, see, confirm, checkAccessibility } = await tabWith('viewer', 'revealer');
      await button('Reveal').click();
      await page.getByLabel('Reason').fill('ticket 4711');
      await page.getByRole('dialog').getByRole('button', { name: 'Reveal' }).click();
      await see('p-9876');
      await checkAccessibility();
      await confirm('Close');
      await button('Reveal').click();
      await page.getByLabel('Reason').waitFor();
      const stored = await page.evaluate(() => JSON.stringify([localStorage, sessionStorage, history.state]));
      assert.doesNotMatch(stored + (await page.content()), /p-9876/);
    });

    it('has no serious accessibility finding, no error and no sideways scrolling on any page', async (test) => {
      const id = await paidOrder(admin, 'F-1', 'express');
      const { deadLetterId } = (await admin.post('/channels/parcel-delivered', { orderId: 'unknown' })).body
        .attributes;
      const principal = await principalWith(admin, [{ role: 'worker', tenant: 'acme' }]);
      const { page, go, checkAccessibility } = await tabOf(test);
      const pages = [
        ...[
          'services',
          'workers',
          'ceilings',
          'runs',
          `runs/${runId}`,
          'tasks',
          'requests',
          'team',
          'operations',
        ],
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

    it('signs in at an OpenID Connect provider, and returns to the page that was asked for', async (test) => {
      const provider = await startProvider({ [BROWSER_CLIENT]: {} });
      const env = { ...provider.env, SUTRA_AUTH_OIDC_CLIENT_ID: BROWSER_CLIENT };
      const engine = await startSecured({ database: await target.open(), env });
      await principalWith(engine, [{ role: 'viewer' }], { name: 'Ada Lovelace', subject: 'ada' });
      const url = `${engine.url}/console/instances?status=failed`;
      const { page, button, see, close, checkAccessibility } = await openTab(browser, url);
      test.after(() => close().finally(() => Promise.all([engine.stop(), provider.stop()])));
      await see('Sign in to Sutra');
      await checkAccessibility();
      await button('Sign in with single sign-on').click();
      await see('Ada Lovelace');
      await see('No instance matches.');
      assert.equal(page.url(), url);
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
