/** A removal deletes rows, so nothing that a replica remembers may rely on counts or names that only ever grow. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { ok } from '../erasure/people.ts';
import { extras, remove, replicas, untilDone } from './tenant-data.ts';

const RARE_POLLS = { env: { SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT1H' } };

for (const target of postgresqlOnly()) {
  describe(`a replica that polls rarely on ${target.name}`, () => {
    const { open } = replicas(target);

    it("obeys a pause that follows the removal of another tenant's service", async () => {
      const [first, second] = [await open(), await open(RARE_POLLS)];
      for (const tenant of ['acme', 'zeta']) await second.deploy(extras(tenant));
      await untilDone(first, (await remove(first, 'acme')).operationId);
      await ok(first, 'POST', '/admin/services/out/pause?tenant=zeta', {});
      await ok(first, 'POST', '/sutra/jobs', { tenant: 'zeta', module: 'extras', channel: 'out', input: 1 });
      assert.deepEqual(await second.fetchTasks('out', { asyncResponseTimeout: 'PT0S' }), []);
      await ok(first, 'POST', '/admin/services/out/resume?tenant=zeta', {});
      assert.equal((await second.fetchTask('out')).tenant, 'zeta');
    });
  });
}
