/** Some messages of a Python client's batch get a 429 or a 503. sdk_cases.py has the other tests of batches. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { after, before, describe, it } from 'node:test';
import { postgresqlOnly } from '../support/database.ts';
import { principalWith, startSecured } from '../support/principals.ts';
import { hasPython, PYTHON_ENV, pythonFile } from './python.ts';

const BATCHES = 'sutra_http_requests_total{route="/sutra/messages/batch"';

const packageOf = (tenant) => ({
  'package.yaml': `labels: { tenant: ${tenant}, module: shop, version: '1' }`,
  'channels.yaml': `channels:
  - { name: orders, transport: http, bind: POST /${tenant}, ack-mode: on-persist }
  - { name: paid, transport: http, bind: POST /${tenant}/paid, ack-mode: on-persist }`,
  'flows/order.yaml': `steps:
  - { start: orders, alias: { n: =payload.n } }
  - { wait: paid, alias: { n: =payload.n } }`,
});

for (const target of hasPython ? postgresqlOnly() : []) {
  describe('refusals within the batches of Python', () => {
    let database, admin, key;
    before(async () => {
      database = await target.open();
      admin = await startSecured({ database, env: { SUTRA_TENANTS_MAX_MESSAGES_PER_MINUTE: 'slow=6' } });
      for (const tenant of ['acme', 'slow']) await admin.deploy(packageOf(tenant));
      ({ key } = await principalWith(admin, [{ role: 'producer' }]));
    });
    after(() => admin.stop());

    async function metric(start) {
      const lines = (await admin.get('/metrics')).body.split('\n').filter((line) => line.startsWith(start));
      return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
    }

    async function sendAtOnce(path, onOutcome = async (_count) => {}) {
      const batchCount = await metric(BATCHES);
      const { stdout } = spawn('python3', [pythonFile('send_at_once.py'), admin.url, key, path], {
        env: PYTHON_ENV,
        stdio: ['ignore', 'pipe', 'inherit'],
      });
      const outcomes = [];
      for await (const line of createInterface(stdout)) await onOutcome(outcomes.push(line));
      assert.equal(outcomes.length, 16);
      assert.ok((await metric(BATCHES)) > batchCount);
      return outcomes;
    }

    it('does not send a message again at once when its tenant is over the rate', async () => {
      const refusals = (await sendAtOnce('/slow')).filter((outcome) => outcome !== 'accepted');
      assert.deepEqual(new Set(refusals), new Set(['SUTRA.TENANT.RATE_EXCEEDED']));
      assert.equal(await metric('sutra_tenant_refusals_total'), refusals.length);
    });

    it('sends a message alone when its instance is locked, and answers the others meanwhile', async (test) => {
      const ids = [];
      for (let n = 0; n <= 16; n += 1) ids.push((await admin.post('/acme', { n })).body.instanceId);
      const lock = await database.knex.transaction();
      test.after(() => lock.isCompleted() || lock.rollback());
      await lock('instance').whereIn('id', [ids[7], ids[8]]).forUpdate();
      const outcomes = await sendAtOnce('/acme/paid', async (count) => {
        if (count === 14) await lock.commit();
      });
      assert.deepEqual(outcomes, Array(16).fill('accepted'));
    });
  });
}
