/** Cancels with compensation on a real engine, whose database begins with the format of the last release. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { readFormat } from '../../../engine/store/format/format.ts';
import { Client } from '../../../worker/client/client.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { sql } from '../../support/own-servers.ts';
import { call, sagaFiles } from '../core/sagas.ts';

const undoSteps = [
  call('refund', { id: '=payment.id' }),
  { send: 'work', id: 'apologise', body: '={ sorry: true }' },
];
const STEPS = [call('charge', undefined, { output: 'payment', compensate: undoSteps }), call('ship')];

for (const target of postgresqlOnly()) {
  describe(`a cancellation on ${target.name}`, () => {
    let api, store, database;
    before(async () => {
      store = await target.create();
      await sql(store.url, 'UPDATE database_format SET number = 6');
      database = await store.open();
      api = await TestEngine.start({ database });
      await api.deploy(sagaFiles(STEPS));
    });
    after(() => api.stop().then(() => store.drop()));

    const cancel = (id, body) => api.post(`/sutra/instances/${id}/cancel`, body);

    async function charged() {
      const { instanceId } = (await api.post('/sutra/processes/order/start', {})).body;
      await api.complete(await api.fetchTask('work'), { id: instanceId });
      return instanceId;
    }

    async function assertRefunded(id) {
      const refund = await api.fetchTask('work');
      assert.deepEqual(refund.body, { id });
      await api.complete(refund, {});
      assert.equal((await api.instance(id)).status, 'terminated');
      const apology = await api.fetchTask('work');
      assert.deepEqual(apology.body, { sorry: true });
      await api.complete(apology, {});
    }

    it('names the undo steps that it leaves, and neither a dry run nor a refusal raises the format', async () => {
      const id = await charged();
      const { preview } = (await cancel(id, { compensate: true, dryRun: true })).body;
      assert.deepEqual(preview.sends, [{ elementId: 'refund', channel: 'work' }]);
      assert.match((await cancel(id, {})).body.warnings[0], /undo steps.*: refund, apologise$/);
      assert.equal((await cancel(id, { compensate: true })).body.code, 'SUTRA.CORE.INSTANCE_ENDED');
      assert.equal(await readFormat(database), 6);
    });

    it('runs them with compensate, and delivers the last message after the end', async () => {
      const id = await charged();
      const answer = await new Client({ baseUrl: api.url }).cancelInstance(id, { compensate: true });
      assert.deepEqual(answer, { instanceId: id, status: 'running' });
      assert.deepEqual([(await api.instance(id)).isCancelling, await readFormat(database)], [true, 7]);
      await assertRefunded(id);
    });

    it('runs them in an operation', async () => {
      const id = await charged();
      const request = { action: 'cancel', filter: {}, onlyApplicable: true, compensate: true };
      assert.equal((await api.post('/sutra/operations', { ...request, action: 'retry' })).status, 400);
      assert.equal((await api.post('/sutra/operations', request)).body.compensate, true);
      await eventually(async () => (await api.instance(id)).isCancelling, 'the cancellation');
      await assertRefunded(id);
    });
  });
}
