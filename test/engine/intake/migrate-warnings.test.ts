/** A migration that may do harm is refused until its findings are accepted. They then reach whoever asked for it, as warnings. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reached } from '../../server/api/operations/stock.ts';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { call, saga, sagaFiles } from '../core/sagas.ts';

const flow = (field, more) => [
  call('check'),
  saga(call('charge', undefined, { output: 'payment', ...more })),
  call('book', { sum: `=payment.${field}` }),
];

for (const target of testDatabases())
  test(`previews, answers and operations have the warnings of a migration on ${target.name}`, async (t) => {
    const api = await TestEngine.start({ database: await target.open() });
    t.after(() => api.stop());
    const post = async (path, body) => (await api.post(path, body)).body;
    await api.deploy(sagaFiles(flow('total')));
    const ids = [];
    for (const answerCount of [2, 2, 2, 0]) {
      ids.push((await post('/sutra/processes/order/start', {})).instanceId);
      for (let count = 0; count < answerCount; count += 1)
        await api.complete(await api.fetchTask('work'), { total: 5 });
      await api.fetchTask('work', { lockDuration: 'PT5M' });
    }
    const deploymentId = await api.deploy(sagaFiles(flow('amount', { compensate: [call('refund')] }), 2));

    const migrate = (more) => post(`/admin/instances/${ids[0]}/migrate`, { deploymentId, ...more });
    const accept = ['SUTRA.CHANGE.UNDO_LOST', 'SUTRA.CHANGE.DATA_UNFIT'];
    const { warnings } = (await migrate({ dryRun: true, accept })).preview;
    assert.match(warnings.join('\n'), /^charge has finished .*\nbook reads payment.amount, .*$/);
    for (const more of [{}, { dryRun: true }, { strict: true }]) {
      const { detail, attributes } = await migrate(more);
      assert.ok(detail.includes(`--accept ${accept.join(' --accept ')} `), detail);
      assert.deepEqual(
        attributes.reasons.map(({ code, message }) => [code, message]),
        warnings.map((message, index) => [accept[index], message]),
      );
    }
    const { reasons } = (await migrate({ accept: [accept[0]] })).attributes;
    assert.deepEqual(
      reasons.map(({ code }) => code),
      [accept[1]],
    );
    assert.equal((await migrate({ accept: ['SUTRA.OTHER'] })).status, 400);
    assert.deepEqual((await migrate({ accept })).warnings, warnings);

    const operate = (more) =>
      post('/sutra/operations', {
        action: 'migrate',
        filter: {},
        onlyApplicable: true,
        deploymentId,
        ...more,
      });
    const refused = (await operate({ dryRun: true, check: 10 })).check.reasons;
    assert.deepEqual(
      refused.map(({ count, code }) => [count, code]),
      accept.map((code) => [2, code]),
    );
    const { check } = await operate({ dryRun: true, check: 10, accept });
    assert.deepEqual(
      check.warnings.map(({ count, message }) => [count, message]),
      warnings.map((message) => [2, message]),
    );
    const { succeeded, failed } = await reached(api, (await operate()).id);
    assert.deepEqual([succeeded, failed, (await api.instance(ids[3])).deploymentId], [1, 2, deploymentId]);
    const { id } = await reached(api, (await operate({ accept })).id);
    const { items } = (await api.get(`/sutra/operations/${id}/items`)).body;
    assert.deepEqual(
      items.map((item) => item.warnings),
      [warnings, warnings],
    );
  });
