/** `sutra tenant remove`, `admit` and `list`, as an operator sees them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { ok, rows } from '../erasure/people.ts';
import { extras, replicas } from './tenant-data.ts';

for (const target of anyDatabase()) {
  describe(`the commands for removing a tenant on ${target.name}`, () => {
    const { open, url } = replicas(target);

    it('lists a share that is no short decimal', async () => {
      const engine = await open();
      for (const tenant of ['acme', 'zeta']) await engine.deploy(extras(tenant));
      for (const tenant of ['acme', 'zeta', 'zeta'])
        await ok(engine, 'POST', `/${tenant}/extras`, { key: 1 });
      assert.match(
        (await sutra(['tenant', 'list', '--url', engine.url])).stdout,
        /\nacme .* 33%\nzeta .* 67%\n/,
      );
    });

    it('names the server in its question, removes only if the name is typed again, and lists the removal', async () => {
      const engine = await open();
      for (const tenant of ['acme', 'zeta']) await engine.deploy(extras(tenant));
      await ok(engine, 'POST', '/acme/extras', { key: 1 });
      const run = (args, input?: string) => sutra(['tenant', ...args, '--url', engine.url], {}, input);
      const server =
        url() === null
          ? 'the embedded database'
          : `postgres://${new URL(url()).host}${new URL(url()).pathname}`;

      const refused = await run(['remove', 'acme'], 'zeta\n');
      assert.equal(refused.code, 2);
      assert.ok(refused.stderr.includes(`To remove it from ${server}`), refused.stderr);
      assert.match(refused.stderr, /instances: 1\n[^]*SUTRA\.CLI\.NOT_CONFIRMED/);
      assert.deepEqual(await rows(engine, 'removed_tenant'), []);

      const removed = await run(['remove', 'acme', '--wait'], 'acme\n');
      assert.match(removed.stdout, /^removed the tenant acme from .*\nwhat stays:\n/, removed.stderr);
      assert.match((await run(['list'])).stdout, /^TENANT.*\nzeta .*\nremoved: acme\n$/);
      assert.equal((await run(['admit', 'acme'])).stdout, 'admitted the tenant acme\n');
      assert.deepEqual((await ok(engine, 'GET', '/sutra/tenants')).removed, []);
    });
  });
}
