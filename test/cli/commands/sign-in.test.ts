/** The commands against an engine that requires authentication. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, before, describe, it } from 'node:test';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { sutraCommand } from '../../support/engine-process.ts';
import { CLIENT_SECRET, startProvider } from '../../support/oidc-provider.ts';
import { simpleOrder } from '../../support/packages.ts';
import { ADMIN_KEY, principalWith, startSecured } from '../../support/principals.ts';

for (const target of anyDatabase()) {
  describe(`commands that sign in, on ${target.name}`, () => {
    let provider, admin, client;
    before(async () => {
      provider = await startProvider({ robot: {} });
      admin = await startSecured({ database: await target.open(), env: provider.env });
      client = {
        ENGINE_TOKEN_URL: `${provider.issuer}/token`,
        ENGINE_CLIENT_ID: 'robot',
        ENGINE_CLIENT_SECRET: CLIENT_SECRET,
      };
      await principalWith(admin, [{ role: 'worker' }], { name: 'robot', subject: 'robot' });
    });
    after(async () => {
      await admin.stop();
      await provider.stop();
    });

    const run = (line: string, env: object = { ADMIN_API_KEY: ADMIN_KEY }) =>
      sutra(line.split(' '), { ENGINE_URL: admin.url, ...env });
    async function output(line: string, env?: object): Promise<string> {
      const { code, stdout, stderr } = await run(line, env);
      assert.equal(code, 0, stderr);
      return stdout;
    }

    it('take a principal from its creation to its deletion', async () => {
      await output(
        'principal create ann --grant viewer:acme --grant worker:*/orders/a+b --group sales --subject a1',
      );
      const env = {
        ENGINE_API_KEY: (await output('principal create-key ann --expires P90D')).trim(),
        ADMIN_API_KEY: ADMIN_KEY,
      };
      assert.match(
        await output('whoami', env),
        /^name +ann\n.*\ngrants +viewer:acme\n +worker:\*\/orders\/a\+b\ngroups +sales\n$/,
      );
      const changed = JSON.parse(
        await output('principal update ann --no-subject --no-groups --grant user --json'),
      );
      assert.deepEqual([changed.subject, changed.groups, changed.grants], [null, [], [{ role: 'user' }]]);
      const [, keyId] = /^keys +(\S+), expires /m.exec(await output('principal show ann'));
      await output(`principal revoke-key ${changed.id} ${keyId}`);
      const refused = await run('instance list', env);
      assert.deepEqual([refused.code, /unknown or was revoked/.test(refused.stderr)], [1, true]);
      assert.match(await output('principal list'), /ann +enabled +user\n.*robot +enabled +worker +robot\n/);
      assert.equal(await output('principal delete ann'), 'deleted ann\n');
      const lines = (await output(`audit --target ${changed.id}`)).trim().split('\n').slice(1);
      assert.deepEqual(
        lines.map((line) => line.split(/ +/).slice(1, 4).join(' ')),
        ['200 DELETE', '200 DELETE', '200 PATCH', '201 POST', '201 POST'].map((rest) => `admin-key ${rest}`),
      );
    });

    it('get a token with client credentials, and say why they got none', async () => {
      assert.match(await output('whoami', client), /^name +robot\n/);
      const { code, stderr } = await run('whoami', { ...client, ENGINE_CLIENT_SECRET: 'wrong' });
      assert.equal(code, 2);
      assert.match(stderr, /401 invalid_client.*SUTRA.CLI.TOKEN_UNAVAILABLE/);
    });

    for (const kind of ['key', 'client credentials']) {
      it(`work with ${kind}, which the program does not get`, async (t) => {
        await admin.deploy(simpleOrder());
        const { key } = await principalWith(admin, [{ role: 'worker', tenant: 'test' }]);
        const env = {
          PATH: process.env['PATH'],
          ENGINE_URL: admin.url,
          ENGINE_API_KEY: key,
          ...(kind === 'key' ? {} : client),
        };
        const exec = 'echo "{\\"seen\\": \\"[$ENGINE_API_KEY$ENGINE_CLIENT_SECRET]\\"}"';
        const worker = spawn(process.execPath, [...sutraCommand, 'work', 'work', '--exec', exec], {
          env,
          stdio: 'ignore',
        });
        t.after(() => worker.kill() && once(worker, 'exit'));
        const { body } = await admin.post('/channels/orders', {});
        const { variables } = await admin.ended(body.instanceId);
        assert.match(JSON.stringify(variables), /"seen":"\[\]"/);
      });
    }
  });
}
