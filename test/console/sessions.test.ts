/** A person's session of single sign-on, in a real browser and with a real provider. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { decodeJwt, importJWK, SignJWT } from 'jose';
import { hasBrowser, launchBrowser } from '../support/browser.ts';
import { anyDatabase } from '../support/database.ts';
import { eventually } from '../support/eventually.ts';
import { BROWSER_CLIENT, startProvider } from '../support/oidc-provider.ts';
import { principalWith, startSecured } from '../support/principals.ts';
import { expenses, fillInExpense } from './expense.ts';
import { openTab } from './tab.ts';

const SIGN_ON = 'Sign in with single sign-on';

for (const target of hasBrowser ? anyDatabase() : []) {
  describe(`a session of the console, on ${target.name},`, () => {
    let browser, provider, admin, ada;
    before(async () => {
      [browser, provider] = await Promise.all([launchBrowser(), startProvider({ [BROWSER_CLIENT]: {} })]);
      const env = { ...provider.env, SUTRA_AUTH_OIDC_CLIENT_ID: BROWSER_CLIENT };
      admin = await startSecured({ database: await target.open(), env });
      await admin.deploy(expenses);
      ada = await principalWith(admin, [{ role: 'admin' }], { name: 'Ada', subject: 'ada' });
      await principalWith(admin, [{ role: 'admin' }], { name: 'Bob', subject: 'bob' });
    });
    after(async () => {
      await browser.close();
      await Promise.all([admin.stop(), provider.stop()]);
    });

    async function signIn(t, state = {}) {
      Object.assign(provider.state, { person: 'ada', isDown: false, givesRefreshTokens: true }, state);
      const tab = await openTab(browser, `${admin.url}/console/start`);
      const { page, button, errors } = tab;
      t.after(() => {
        for (const error of errors.splice(0)) assert.match(error, /Failed to load resource|CORS policy/);
        return tab.close();
      });
      await button(SIGN_ON).click();
      await button('Sign out').waitFor();
      const token = () => page.evaluate(() => sessionStorage.getItem('sutra.credential'));
      /** Replaces the tab's token by the same one as it is after its expiry. */
      const expire = async () => {
        const [key] = provider.state.keys;
        const claims = new SignJWT({ ...decodeJwt(await token()), exp: 1 });
        const expired = await claims
          .setProtectedHeader({ alg: key.alg, kid: key.kid })
          .sign(await importJWK(key));
        await page.evaluate((text) => sessionStorage.setItem('sutra.credential', text), expired);
      };
      return { ...tab, token, expire, dialog: page.getByRole('dialog', { name: 'Sign in again' }) };
    }

    it('is renewed before its token expires, after a 401, and after a reload', async (t) => {
      const { page, button, see, errors, token, expire } = await signIn(t);
      const first = await token();
      await page.clock.setSystemTime(Date.now() + 400_000);
      await page.getByLabel('Business key').fill('renewed');
      await eventually(async () => (await token()) !== first);
      assert.deepEqual(errors, []);
      await expire();
      await button('Start').click();
      await see('Started.');
      assert.equal((await admin.get('/sutra/instances?key=renewed')).body.instances.length, 1);
      await expire();
      await page.reload();
      await button('Sign out').click();
      await see('Sign in to Sutra');
      assert.deepEqual(await page.evaluate(() => Object.keys(sessionStorage)), []);
    });

    it('is shared with a duplicate of its tab, so that no refresh token is used twice', async (t) => {
      const { page, token } = await signIn(t);
      const context = page.context();
      const used = [];
      context.on('request', (request) =>
        used.push(...new URLSearchParams(request.postData() ?? '').getAll('refresh_token')),
      );
      const stored = await page.evaluate(() => Object.entries(sessionStorage));
      const [copy] = await Promise.all([
        context.waitForEvent('page'),
        page.evaluate(() => void open(location.href)),
      ]);
      const tokenOf = (tab) => tab.evaluate(() => sessionStorage.getItem('sutra.credential'));
      /** Lets half of the token's life pass, and has a person type in each tab. */
      const renewIn = async (tabs, nowMs) => {
        const old = await token();
        await context.clock.setSystemTime(nowMs);
        await Promise.all(tabs.map((tab) => tab.getByLabel('Business key').fill(String(nowMs))));
        await eventually(async () => (await token()) !== old && (await token()) === (await tokenOf(copy)));
      };
      await copy.getByLabel('Business key').waitFor();
      await renewIn([page, copy], Date.now() + 400_000);
      await renewIn([copy], Date.now() + 800_000);

      // The browser restores a tab that has missed both renewals.
      const late = await context.newPage();
      await late.addInitScript(
        (entries) => entries.forEach((entry) => sessionStorage.setItem(...entry)),
        stored,
      );
      await late.goto(page.url());
      await late.getByLabel('Business key').waitFor();
      assert.equal(await tokenOf(late), await token());
      assert.deepEqual([used.length, new Set(used).size], [2, 2]);
    });

    it("keeps a half-filled form through an outage and a refusal, and shows the provider's reason", async (t) => {
      const tab = await signIn(t);
      const { page, button, expire, dialog } = tab;
      const complete = await fillInExpense(admin, tab);
      provider.state.isDown = true;
      await expire();
      await button('Complete').dispatchEvent('click');
      await dialog.getByText('the provider did not answer').waitFor();
      provider.state.isDown = false;
      await dialog.waitFor({ state: 'detached' });

      provider.state.person = 'nobody';
      await expire();
      await button('Complete').dispatchEvent('click');
      await dialog.getByText('could not be renewed: grant request is invalid').waitFor();
      await tab.checkAccessibility();
      await page.keyboard.press('Escape');
      provider.state.person = 'ada';
      await button(SIGN_ON).click();
      await dialog.waitFor({ state: 'detached' });
      await complete();
    });

    it('names the scope if it has no refresh token, and keeps the entries only for the same person', async (t) => {
      const { page, button, see, expire, dialog } = await signIn(t, { givesRefreshTokens: false });
      const [entry, start] = [page.getByLabel('Business key'), () => button('Start').dispatchEvent('click')];
      await entry.fill('private');
      await expire();
      await start();
      await dialog.getByText('offline_access').waitFor();
      await page.getByLabel('API key').fill(ada.key);
      await button('Sign in').click();
      await see('Your session had ended. Send this again.');
      assert.equal(await entry.inputValue(), 'private');

      await admin.call('DELETE', `/admin/principals/${ada.id}/keys/${ada.keyId}`);
      await start();
      provider.state.person = 'bob';
      await page.context().clearCookies();
      await button(SIGN_ON).click();
      await see('Bob');
      assert.equal(await entry.inputValue(), '');
      assert.deepEqual((await admin.get('/sutra/instances?key=private')).body.instances, []);
    });
  });
}
