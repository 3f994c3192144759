/** The row for Keycloak in docs/reference/security.md, for workers and for a person. Its tokens really expire meanwhile. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, before, describe, it } from 'node:test';
import { Client, Worker } from '../../../worker/index.ts';
import { expenses, fillInExpense } from '../../console/expense.ts';
import { openTab } from '../../console/tab.ts';
import { hasPython, PYTHON_ENV } from '../../python/python.ts';
import { hasBrowser, launchBrowser } from '../../support/browser.ts';
import { anyDatabase } from '../../support/database.ts';
import { sutraCommand } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { isFullRun } from '../../support/full-run.ts';
import { hasKeycloak, startKeycloak } from '../../support/own-keycloak.ts';
import { ADMIN_KEY, SignedIn, startSecured } from '../../support/principals.ts';

const SECRET = 'a secret: with+odd/signs';
const PASSWORD = 'the password of the clerk';
const protocolMappers = [
  {
    name: 'audience',
    protocol: 'openid-connect',
    protocolMapper: 'oidc-audience-mapper',
    config: { 'included.custom.audience': 'sutra-api', 'access.token.claim': 'true' },
  },
];

const realmFor = (engineUrl) => ({
  realm: 'acme',
  enabled: true,
  accessTokenLifespan: 15,
  revokeRefreshToken: true,
  roles: { realm: [{ name: 'staff' }, { name: 'robots' }] },
  clients: [
    { clientId: 'robot', secret: SECRET, serviceAccountsEnabled: true, protocolMappers },
    {
      clientId: 'patient',
      secret: SECRET,
      serviceAccountsEnabled: true,
      protocolMappers,
      attributes: { 'access.token.lifespan': '3600' },
    },
    { clientId: 'unmapped', secret: SECRET, serviceAccountsEnabled: true },
    {
      clientId: 'sutra-console',
      publicClient: true,
      redirectUris: [`${engineUrl}/console/`],
      webOrigins: ['+'],
      attributes: { 'pkce.code.challenge.method': 'S256' },
      protocolMappers,
    },
  ],
  users: [
    ...['robot', 'patient'].map((id) => ({
      username: `service-account-${id}`,
      serviceAccountClientId: id,
      enabled: true,
      realmRoles: ['robots'],
    })),
    {
      username: 'clerk',
      firstName: 'Test',
      lastName: 'Clerk',
      email: 'clerk@example.com',
      emailVerified: true,
      enabled: true,
      realmRoles: ['staff'],
      credentials: [{ type: 'password', value: PASSWORD }],
    },
  ],
});

/** With `effect: once`, a lock that is lost while a token changes would be an incident. */
const place = { tenant: 'acme', module: 'jobs' };
const jobs = {
  'package.yaml': JSON.stringify({ labels: { ...place, version: '1' } }),
  'channels.yaml': JSON.stringify({
    channels: ['poll', 'stream', 'python', 'command', 'charge'].map((name) => ({
      name,
      transport: 'pull',
      task: { effect: 'once' },
    })),
  }),
};

const PYTHON_WORKER = `
import os, sutra
auth = sutra.ClientCredentials(*(os.environ["ENGINE_" + name] for name in ("TOKEN_URL", "CLIENT_ID", "CLIENT_SECRET")))
sutra.Worker({"python": lambda task, context: task.body}, auth=auth, transport="stream").run()`;

for (const target of isFullRun && hasKeycloak && hasBrowser && hasPython ? anyDatabase() : []) {
  describe(`Keycloak, on ${target.name},`, () => {
    let keycloak, admin, client, tokenUrl;
    const startEngine = async () => {
      const env = {
        SUTRA_AUTH_OIDC_ISSUER: `${keycloak.url}/realms/acme`,
        SUTRA_AUTH_OIDC_AUDIENCE: 'sutra-api',
        SUTRA_AUTH_OIDC_CLIENT_ID: 'sutra-console',
        SUTRA_AUTH_OIDC_NAME_CLAIM: 'email',
        SUTRA_AUTH_OIDC_GROUPS_CLAIM: 'realm_access.roles',
        SUTRA_AUTH_OIDC_GROUP_GRANTS: 'staff=user:acme, robots=worker',
        SUTRA_AUTH_OIDC_CLOCK_TOLERANCE: 'PT0S',
        SUTRA_AUTH_OIDC_OUTAGE_TOLERANCE: 'PT1H',
      };
      const engine = await startSecured({ database: await target.open(), env });
      await engine.deploy(jobs);
      return engine;
    };
    before(async () => {
      keycloak = await startKeycloak();
      tokenUrl = `${keycloak.url}/realms/acme/protocol/openid-connect/token`;
      admin = await startEngine();
      client = new Client({ baseUrl: admin.url, auth: ADMIN_KEY, ...place });
      await Promise.all([keycloak.administer('', realmFor(admin.url)), admin.deploy(expenses)]);
      await eventually(async () => (await admin.get('/sutra/login')).status === 200);
    });
    after(() => Promise.all([admin?.stop(), keycloak?.stop()]));

    async function tokenOf(clientId) {
      const body = new URLSearchParams({
        grant_type: 'client_credentials',
        client_id: clientId,
        client_secret: SECRET,
      });
      return (await (await fetch(tokenUrl, { method: 'POST', body })).json()).access_token;
    }
    const me = (token, engine = admin) => new SignedIn(engine, token).get('/sutra/me');
    async function untilTokensExpire() {
      const token = await tokenOf('robot');
      await eventually(async () => (await me(token)).status === 401);
    }
    const resultOf = async (channel) =>
      client.waitForResult(await client.enqueue(channel, { channel }), {
        timeout: 'PT2M',
      });

    it('needs the audience mapper, and the engine names the claim', async () => {
      assert.match((await me(await tokenOf('unmapped'))).body.detail, /claim "aud" is not accepted/);
    });

    it('serves workers of each kind beyond the life of their first token, also in the middle of a job', async (t) => {
      const auth = { tokenUrl, clientId: 'robot', clientSecret: SECRET };
      for (const transport of ['poll', 'stream']) {
        const channels = { [transport]: (task) => untilTokensExpire().then(() => task.body) };
        const worker = new Worker({ baseUrl: admin.url, auth, transport, channels });
        t.after(() => worker.stop());
        await worker.start();
      }
      const env = {
        ...PYTHON_ENV,
        ENGINE_URL: admin.url,
        ENGINE_TOKEN_URL: tokenUrl,
        ENGINE_CLIENT_ID: 'robot',
        ENGINE_CLIENT_SECRET: SECRET,
      };
      for (const [program, ...args] of [
        ['python3', '-c', PYTHON_WORKER],
        [process.execPath, ...sutraCommand, 'work', 'command', '--exec', 'cat'],
      ]) {
        const child = spawn(program, args, { env, stdio: ['ignore', 'ignore', 'inherit'] });
        t.after(() => child.kill('SIGKILL') && once(child, 'exit'));
      }
      for (const channels of [
        ['python', 'command'],
        ['poll', 'stream'],
        ['python', 'command'],
      ])
        assert.deepEqual(
          await Promise.all(channels.map(resultOf)),
          channels.map((channel) => ({ channel })),
        );
    });

    it('keeps a person signed in, and their form survives the end of the session', async (t) => {
      const browser = await launchBrowser();
      t.after(() => browser.close());
      const tab = await openTab(browser, `${admin.url}/console/`);
      const { page, button, see } = tab;
      page.context().setDefaultTimeout(90_000);
      const enterPassword = async (window) => {
        await window.locator('#username').fill('clerk');
        await window.locator('#password').fill(PASSWORD);
        await window.locator('#kc-login').click({ noWaitAfter: true });
      };
      await button('Sign in with single sign-on').click();
      await enterPassword(page);
      await see('oidc:clerk@example.com');
      await untilTokensExpire();
      const complete = await fillInExpense(admin, tab);

      await keycloak.administer('/acme/logout-all');
      await untilTokensExpire();
      await button('Complete').dispatchEvent('click');
      const dialog = page.getByRole('dialog');
      await dialog.getByText(/could not be renewed: (Session not active|Stale token)/).waitFor();
      const [popUp] = await Promise.all([
        page.context().waitForEvent('page'),
        button('Sign in with single sign-on').click(),
      ]);
      await enterPassword(popUp);
      await dialog.waitFor({ state: 'detached' });
      await eventually(() => popUp.isClosed());
      await complete();
    });

    it('may stop while a job with effect: once runs, although the keys are due to be read again', async (t) => {
      const realNow = Date.now;
      const tenMinutesAgo = t.mock.method(Date, 'now', () => realNow() - 600_000);
      const engine = await startEngine();
      t.after(() => engine.stop());
      const [first, renewed] = [await tokenOf('patient'), await tokenOf('patient')];
      const producer = new Client({ baseUrl: engine.url, auth: ADMIN_KEY, ...place });
      const job = await producer.enqueue('charge', {});
      const task = await new SignedIn(engine, first).fetchTask('charge');
      await keycloak.stop();
      tenMinutesAgo.mock.restore();
      assert.equal((await new SignedIn(engine, renewed).complete(task, { paid: true })).status, 200);
      assert.deepEqual(await producer.waitForResult(job), { paid: true });
      assert.match(engine.log.lines.join('\n'), /oidc\.provider-unavailable/);
    });
  });
}
