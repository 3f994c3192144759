/** The example of docs/reference/task-options.md, with the commands and the SDK. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Worker } from '../../../worker/index.ts';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { ADMIN_KEY, principalWith, startSecured } from '../../support/principals.ts';
import { CHANNEL, digestOf, order, shop } from '../../support/releases.ts';

for (const target of anyDatabase()) {
  describe(`a pinned release on ${target.name}`, () => {
    let admin;
    before(async () => {
      const env = { SUTRA_CREDENTIALS_HANDLES: 'test/billing/payments-key=env:STRIPE', STRIPE: 'sk_test_1' };
      admin = await startSecured({ database: await target.open(), env });
    });
    after(() => admin.stop());

    async function output(line: string): Promise<string> {
      const { code, stdout, stderr } = await sutra(line.split(' '), {
        ENGINE_URL: admin.url,
        ENGINE_API_KEY: ADMIN_KEY,
      });
      assert.equal(code, 0, stderr);
      return stdout;
    }

    it('is admitted, served with a leased credential, listed, revoked and withdrawn', async (t) => {
      const digest = digestOf('billing');
      await admin.deploy(
        shop({ module: 'billing', task: `release: "${digest}", credentials: { api: payments-key }` }),
      );
      const releaseId = (
        await output(
          `release admit ${digest} ${CHANNEL} --tenant test --module billing --credentials ${CHANNEL}`,
        )
      ).trim();
      const { key } = await principalWith(admin, [{ role: 'worker', tenant: 'test' }]);
      const seen = [];
      const charge = async (_task, context) => ({ count: seen.push(await context.credential('api')) });
      const worker = new Worker({
        transport: 'poll',
        baseUrl: admin.url,
        auth: key,
        release: digest,
        concurrency: 4,
        channels: { [CHANNEL]: charge },
      });
      t.after(() => worker.stop());
      await worker.start();
      assert.equal((await admin.ended(await order(admin, 'billing'))).status, 'completed');
      assert.deepEqual(seen, ['sk_test_1']);

      assert.match(
        await output('worker list'),
        new RegExp(`^${worker.workerId} +registered +\\d+ s +4 .* ${CHANNEL} +${digest}$`, 'm'),
      );
      assert.match(await output(`worker revoke --release ${digest}`), /1 worker: 1 done/);
      assert.equal(await output(`release withdraw ${releaseId}`), `${releaseId}  done\n`);
      assert.match(
        await output('release list'),
        new RegExp(`^${releaseId} +withdrawn .* test +billing +${CHANNEL}$`, 'm'),
      );
    });
  });
}
