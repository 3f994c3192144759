import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../../../support/database.ts';
import { TestEngine } from '../../../../support/engine.ts';
import { CamundaRest, camundaModel, catchMessage, externalTask, inARow } from './engine-rest.ts';

const PROCESSES = {
  working: inARow({ work: externalTask('work', 'working') }),
  waiting: inARow({ paid: catchMessage('paid', 'payment'), check: '<bpmn:userTask id="check"/>' }),
  calling: inARow({ call: '<bpmn:callActivity id="call" calledElement="called"/>' }),
  called: inARow({ inner: '<bpmn:userTask id="inner"/>' }),
};
const MESSAGE = '<bpmn:message id="payment" name="paid"/>';

describe('the suspension of Camunda 7', () => {
  let engine: TestEngine;
  let rest: CamundaRest;
  before(async () => {
    const database = await anyDatabase()[0].open();
    engine = await TestEngine.start({ database, env: { SUTRA_COMPAT_CAMUNDA7: 'true' } });
    rest = new CamundaRest(engine);
    for (const [key, process] of Object.entries(PROCESSES))
      await rest.deploy({ [`${key}.bpmn`]: camundaModel({ [key]: process }, MESSAGE) });
  });
  after(() => engine.stop());

  const put = async (path: string, body: object): Promise<number> =>
    (await rest.send('PUT', `process-instance/${path}`, body)).status;
  const suspend = async (id: string, suspended: boolean): Promise<void> =>
    assert.equal(await put(`${id}/suspended`, { suspended }), 204);
  const idsOf = async (query: string): Promise<string[]> =>
    (await rest.get<{ id: string }[]>(query)).map(({ id }) => id).sort();

  it('refuses the completion of an external task, which our own pause would keep', async () => {
    const { id } = await rest.start('working');
    const task = await rest.fetchTask('working');
    await suspend(id, true);
    await suspend(id, true);
    const refused = await rest.send('POST', `external-task/${task.id}/complete`, { workerId: task.workerId });
    assert.deepEqual([refused.status, refused.json.type], [400, 'RestException']);
    assert.equal((await rest.get(`external-task/${task.id}`)).suspended, true);
    assert.equal((await rest.get(`history/process-instance/${id}`)).state, 'SUSPENDED');
    await suspend(id, false);
    await suspend(id, false);
    await engine.post(`/admin/instances/${id}/pause`, {});
    await rest.complete(task);
    assert.equal((await rest.get(`process-instance/${id}`)).suspended, true);
    await suspend(id, false);
    assert.equal((await rest.get(`history/process-instance/${id}`)).state, 'COMPLETED');
  });

  it('correlates no message with a suspended instance, and completes none of its user tasks', async () => {
    const [{ id }, other] = [await rest.start('waiting'), await rest.start('waiting')];
    const send = (more: object) => rest.send('POST', 'message', { messageName: 'paid', ...more });
    await suspend(id, true);
    assert.equal((await send({ processInstanceId: id })).json.type, 'MismatchingMessageCorrelationException');
    assert.equal((await send({})).status, 204);
    await suspend(id, false);
    assert.equal((await send({})).status, 204);
    await suspend(id, true);
    const [task, ...more] = await rest.get('task?processDefinitionKey=waiting&suspended=true');
    assert.deepEqual([task.processInstanceId, task.suspended, more], [id, true, []]);
    const [active] = await rest.get('task?processDefinitionKey=waiting&active=true');
    assert.deepEqual([active.processInstanceId, active.suspended], [other.id, false]);
    assert.equal((await rest.send('POST', `task/${task.id}/complete`, {})).status, 400);
    await suspend(id, false);
    await rest.post(`task/${task.id}/complete`, {}, 204);
  });

  it('suspends a group, with the instances that it has called, and refuses one of those by itself', async () => {
    const [one, other] = [await rest.start('calling'), await rest.start('calling')];
    const [calledId] = await idsOf(`process-instance?superProcessInstance=${one.id}`);
    for (const refused of [
      await rest.send('PUT', `process-instance/${calledId}/suspended`, { suspended: true }),
      await rest.send('PUT', 'process-instance/suspended', {
        suspended: true,
        processInstanceIds: [calledId],
      }),
    ])
      assert.deepEqual([refused.status, refused.json.message.includes(one.id)], [400, true]);
    const own = await engine.post(`/admin/instances/${calledId}/pause`, {});
    assert.deepEqual([own.body.code, own.body.detail.includes(one.id)], ['SUTRA.INSTANCE.CALLED', true]);

    assert.equal(
      await put('suspended', {
        suspended: true,
        processDefinitionKey: 'calling',
        processDefinitionTenantId: 'other',
      }),
      204,
    );
    assert.deepEqual(await idsOf('process-instance?suspended=true'), []);
    assert.equal(await put('suspended', { suspended: true, processDefinitionKey: 'calling' }), 204);
    assert.equal((await idsOf('process-instance?suspended=true')).length, 4);
    assert.equal(await put('suspended', { suspended: false, processInstanceIds: [other.id] }), 204);
    assert.deepEqual(await idsOf('process-instance?suspended=true'), [one.id, calledId].sort());
    assert.deepEqual(await idsOf('process-instance?active=true&processDefinitionKey=calling'), [other.id]);
    assert.equal(await put('suspended', { suspended: false, processDefinitionId: one.definitionId }), 204);
    assert.deepEqual(await idsOf('process-instance?suspended=true'), []);
    for (const selection of [
      {},
      { processInstanceQuery: {} },
      { processInstanceIds: [one.id], processDefinitionKey: 'calling' },
    ])
      assert.equal(await put('suspended', { suspended: true, ...selection }), 400);
  });
});
