/** A timeout may interrupt a saga while it undoes a step. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

const undo = (id) => ({ steps: [{ compensate: 'all', id }] });
const charge = { call: 'charge', id: 'charge', compensate: [{ call: 'refund', id: 'refund' }] };
const saga = { try: [charge, { fail: 'SOLD_OUT' }], id: 'saga', 'on-error': undo('after-error') };
const steps = [{ try: [saga], 'on-timeout': { after: 'PT1H', ...undo('after-timeout') } }];

for (const target of testDatabases()) {
  describe(`an undo step that is interrupted on ${target.name}`, () => {
    let api;
    before(async () => {
      api = await TestEngine.start({ database: await target.open() });
    });
    after(() => api.stop());

    async function interruptRefund() {
      await api.deploy({
        'package.yaml': `labels: { tenant: test, module: main, version: '1' }`,
        'channels.yaml':
          'channels: [{ name: charge, transport: pull }, { name: refund, transport: pull, task: { effect: harmless } }]',
        'flows/order.yaml': JSON.stringify({ steps }),
      });
      const { instanceId: id } = (await api.post('/sutra/processes/order/start', {})).body;
      await api.complete(await api.fetchTask('charge'), {});
      const timer = (await api.instance(id)).waits.find(({ kind }) => kind === 'timer');
      await api.post(`/sutra/instances/${id}/timers/${timer.id}/fire`, {});
      const { entries } = (await api.get(`/sutra/instances/${id}/history`)).body;
      assert.equal(entries.find(({ event }) => event === 'undoInterrupted')?.elementId, 'charge-try');
      return id;
    }
    const incidentsOf = async (id) => (await api.get(`/sutra/incidents?instanceId=${id}`)).body.incidents;

    it('is named in the history, and raises an incident which outlives the instance until a person lets it go', async () => {
      const id = await interruptRefund();
      const [{ elementId, message }] = await incidentsOf(id);
      assert.deepEqual([elementId, (await api.instance(id)).status], ['refund', 'completed']);
      const [, number] = /^call (\d+) on refund was to undo an earlier step/.exec(message);
      await api.post(`/admin/instances/${id}/interrupted-calls/${number}/resolve`, { action: 'let-go' });
      assert.deepEqual(await incidentsOf(id), []);
    });
  });
}
