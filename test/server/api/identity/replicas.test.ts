/** Authentication when several replicas share a database. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import { after, before, describe, it } from 'node:test';
import pg from 'pg';
import { within } from '../../../../base/within.ts';
import { REFUSALS_PER_MINUTE } from '../../../../server/api/audit/refusal-budget.ts';
import { postgresqlOnly } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { simpleOrder } from '../../../support/packages.ts';
import { principalWith, SignedIn, startSecured } from '../../../support/principals.ts';

const FETCH = '/sutra/external-tasks/fetch-and-lock';
const longFetch = { workerId: 'w', channels: ['work'], asyncResponseTimeout: 'PT30S' };
/** The manual promises that a revocation takes effect within this time. */
const PROMISED_MS = 2_000;
const STEP_MS = 100;

/** Gives the answer, or fails after the promised time. It counts short steps, so a stall of this process counts as one. */
async function inPromisedTime(waiting) {
  for (let waitedMs = 0; waitedMs < PROMISED_MS; waitedMs += STEP_MS) {
    const answer = await within(STEP_MS, waiting, null);
    if (answer !== null) return answer;
  }
  throw new Error(`the fetch was still waiting after ${PROMISED_MS} ms`);
}

for (const target of postgresqlOnly()) {
  describe('two replicas that require authentication', () => {
    let shared, one, other;
    before(async () => {
      shared = await target.create();
      one = await startSecured({ database: await shared.open() });
      await one.deploy(simpleOrder());
      // As behind a pooler in transaction mode, it hears no notification.
      other = await startSecured({
        database: Object.assign(await shared.open(), { listen: async () => async () => {} }),
      });
    });
    after(async () => {
      await Promise.all([one.stop(), other.stop()]);
      await shared.drop();
    });

    const openRequests = async () =>
      Number(/^sutra_http_requests_open (\d+)/m.exec((await other.get('/metrics')).body)[1]) - 1;
    const revoke = ({ id, keyId }) => one.call('DELETE', `/admin/principals/${id}/keys/${keyId}`);

    it('accept a key as soon as one of them has created it', async () => {
      for (let round = 0; round < 5; round++) {
        const { key, name } = await principalWith(one, []);
        assert.equal((await new SignedIn(other, key).get('/sutra/me')).body.name, name);
      }
    });

    it('end a waiting fetch at the revocation, and leave the next task to others', async () => {
      const worker = await principalWith(one, [{ role: 'worker' }]);
      const there = new SignedIn(other, worker.key);
      await there.get('/sutra/me');
      const waiting = there.post(FETCH, longFetch);
      await eventually(async () => (await openRequests()) === 1);
      await revoke(worker);
      const { status, body } = await inPromisedTime(waiting);
      assert.deepEqual([status, body.code], [401, 'SUTRA.AUTH.UNAUTHENTICATED']);
      await other.post('/channels/orders', {});
      assert.equal((await other.fetchTask('work')).attempts, 1);
    });

    it('answer a waiting fetch without tasks when its principal gets other grants', async () => {
      const worker = await principalWith(other, [{ role: 'worker' }]);
      await worker.get('/sutra/me');
      const waiting = worker.post(FETCH, longFetch);
      await eventually(async () => (await openRequests()) === 1);
      await one.call('PATCH', `/admin/principals/${worker.id}`, {
        grants: [{ role: 'worker', tenant: 'else' }],
      });
      assert.deepEqual((await inPromisedTime(waiting)).body, { tasks: [] });
    });

    for (const path of ['/channels/orders', '/sutra/signals/stop']) {
      it(`refuse a request to ${path} whose key was revoked while its body was arriving`, async () => {
        const producer = await principalWith(other, [{ role: 'producer' }]);
        const headers = { ...producer.headers, 'content-type': 'application/json', expect: '100-continue' };
        const request = httpRequest(`${other.url}${path}`, { method: 'POST', headers, agent: false });
        await once(request, 'continue');
        await revoke(producer);
        await eventually(async () => (await producer.get('/sutra/me')).status === 401);
        const [response] = await once(request.end('{}'), 'response');
        assert.equal(response.resume().statusCode, 401);
      });
    }

    it('run no statement for a known key, and few for a flood of wrong ones', async () => {
      const known = await principalWith(other, []);
      async function statementsOf(keyAt): Promise<number> {
        const { database } = other.engine;
        const [countBefore, startedAt] = [database.statementCount(), performance.now()];
        await Promise.all(
          Array.from({ length: 300 }, (_, index) => new SignedIn(other, keyAt(index)).get('/sutra/me')),
        );
        // An allowance for the polls of an idle engine.
        return database.statementCount() - countBefore - (performance.now() - startedAt) / 20;
      }
      assert.ok((await statementsOf(() => known.key)) < 15);
      const entryCount = async () => (await one.engine.database.knex('audit_entry')).length;
      const entriesBefore = await entryCount();
      const statements = await statementsOf((index) => `sutra_wrong${index}`);
      // Each refusal that the audit log has room for takes one statement.
      const entries = (await entryCount()) - entriesBefore;
      assert.ok(entries <= REFUSALS_PER_MINUTE && statements - entries < 30, `${statements}, ${entries}`);
    });

    it('stop trusting their keys while they cannot read the principals, except for metrics', async (t) => {
      const viewer = await principalWith(other, [{ role: 'viewer' }]);
      await viewer.get('/sutra/me');
      const blocker = new pg.Client(shared.url);
      await blocker.connect();
      t.after(() => blocker.end());
      await blocker.query('BEGIN; LOCK TABLE principal_revision');
      await blocker.query(
        `DELETE FROM principal WHERE id = '${viewer.id}'; UPDATE principal_revision SET revision = gen_random_uuid()`,
      );
      const stalled = `SELECT FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock' AND query_start < now() - interval '1.5 s'`;
      await eventually(
        async () => (await one.engine.database.run({ name: '', text: stalled }, [])).length >= 2,
      );
      const held = viewer.get('/sutra/me');
      assert.equal((await viewer.get('/metrics')).status, 200);
      await blocker.query('COMMIT');
      assert.equal((await held).status, 401);
    });
  });
}
