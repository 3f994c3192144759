/** Task listeners of Camunda 8, through its client. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { chain, element, node, zeebeFile } from '../../../../definitions/vendors/vendor-file.ts';
import { testDatabases } from '../../../../support/database.ts';
import { clientFor, deploy, refusalOf, startCamunda8 } from './fixture.ts';

const modelOf = (id, listeners, more = '') => {
  const list = listeners.map(([event, type]) => `<zeebe:taskListener eventType="${event}" type="${type}"/>`);
  const task = node(
    'userTask',
    '',
    `<zeebe:userTask/>${more}<zeebe:taskListeners>${list.join('')}</zeebe:taskListeners>`,
  );
  const next = element('serviceTask', 'next', '', `<zeebe:taskDefinition type="${id}-next"/>`);
  return {
    name: `${id}.bpmn`,
    xml: zeebeFile(task + chain('n', 'next') + next).replace('id="p"', `id="${id}"`),
  };
};

for (const target of testDatabases()) {
  describe(`task listeners on ${target.name}`, () => {
    let engine;
    let client;
    before(async () => {
      engine = await startCamunda8(await target.open());
      client = clientFor(engine.url);
    });
    after(() => engine.stop());

    const start = async (model) => {
      await deploy(client, model);
      return client.createProcessInstance({
        processDefinitionId: model.name.replace('.bpmn', ''),
        variables: { a: 1 },
      });
    };
    const activate = async (type) =>
      (await client.activateJobs({ type, timeout: 30_000, maxJobsToActivate: 1, requestTimeout: 20_000 }))
        .jobs[0];
    const finish = ({ jobKey }, result) =>
      client.completeJob({ jobKey, ...(result && { result: { type: 'userTask', ...result } }) });

    test('run in order at the creation, and correct the task when the last one is done', async () => {
      await start(
        modelOf('create', [
          ['creating', 'first'],
          ['creating', 'second'],
        ]),
      );
      const first = await activate('first');
      const { userTaskKey } = first.userTask;
      assert.deepEqual(
        [first.kind, first.listenerEventType, first.elementId, first.variables],
        ['TASK_LISTENER', 'CREATING', 'n', { a: 1 }],
      );
      assert.equal((await refusalOf(client.completeUserTask({ userTaskKey }))).status, 409);
      assert.equal((await refusalOf(finish(first, { corrections: { dueDate: 'P1D' } }))).status, 400);
      assert.equal(
        (await refusalOf(client.completeJob({ jobKey: first.jobKey, variables: { b: 2 } }))).status,
        400,
      );
      await finish(first, {
        corrections: { assignee: 'ann', priority: 80, dueDate: '2030-01-01T00:00:00Z' },
      });
      const second = await activate('second');
      assert.deepEqual(second.userTask.changedAttributes, ['assignee', 'dueDate', 'priority']);
      assert.equal(second.customHeaders['io.camunda.zeebe:assignee'], 'ann');
      await finish(second, { corrections: { dueDate: '' } });
      const task = (await engine.get(`/v2/user-tasks/${userTaskKey}`)).body;
      assert.deepEqual([task.assignee, task.priority, task.dueDate ?? null], ['ann', 80, null]);
    });

    test('keep a reassignment from reporting a task as moved before they have agreed', async () => {
      await start(modelOf('ill', [['assigning', 'agree']], '<zeebe:assignmentDefinition assignee="ida"/>'));
      await finish(await activate('agree'));
      const [{ tenant }] = (await engine.get('/sutra/user-tasks?assignee=ida')).body.userTasks;
      const { body } = await engine.post('/sutra/team/reassign', { tenant, from: 'ida', to: 'joe' });
      assert.deepEqual([body.movedIds, body.notMoved[0].code], [[], 'SUTRA.USER_TASK.LISTENER_RUNNING']);
      await finish(await activate('agree'));
      assert.equal((await engine.get('/sutra/user-tasks?assignee=joe')).body.userTasks.length, 1);
    });

    test('can deny an assignment and a completion, which leaves the task as it was', async () => {
      const assigned = '<zeebe:assignmentDefinition assignee="ann"/>';
      await start(
        modelOf(
          'deny',
          [
            ['assigning', 'assign'],
            ['completing', 'check'],
          ],
          assigned,
        ),
      );
      const initial = await activate('assign');
      const { userTaskKey } = initial.userTask;
      await finish(initial);
      await client.assignUserTask({ userTaskKey, assignee: 'bob' });
      const again = await activate('assign');
      assert.deepEqual([initial.userTask.assignee, again.userTask.assignee], ['ann', 'bob']);
      await finish(again, { denied: true });
      await client.completeUserTask({ userTaskKey, variables: { wrong: true } });
      const check = await activate('check');
      assert.deepEqual([check.userTask.assignee, check.variables], ['ann', { a: 1, wrong: true }]);
      await finish(check, { denied: true, deniedReason: 'no' });
      await client.completeUserTask({ userTaskKey, variables: { right: true } });
      await finish(await activate('check'));
      const next = await activate('deny-next');
      assert.deepEqual(next.variables, { a: 1, right: true });
      assert.equal((await refusalOf(finish(next, { denied: true }))).status, 400);
    });

    test('hear of a task whose instance is cancelled', async () => {
      const { processInstanceKey } = await start(modelOf('cancel', [['canceling', 'gone']]));
      await client.cancelProcessInstance({ processInstanceKey });
      const job = await activate('gone');
      assert.deepEqual([job.listenerEventType, job.variables], ['CANCELING', { a: 1 }]);
      await finish(job);
    });
  });
}
