/** The queries with which applications find their tasks, and with which their tests drive an instance. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../../../support/database.ts';
import { TestEngine } from '../../../../support/engine.ts';
import {
  camundaModel,
  CamundaRest,
  catchMessage,
  externalTask,
  inARow,
  messageStart,
} from './engine-rest.ts';

const loop =
  '<bpmn:multiInstanceLoopCharacteristics><bpmn:loopCardinality>3</bpmn:loopCardinality></bpmn:multiInstanceLoopCharacteristics>';
const timer = (kind, text) =>
  `<bpmn:timerEventDefinition><bpmn:${kind}>${text}</bpmn:${kind}></bpmn:timerEventDefinition>`;
const sleep = `<bpmn:intermediateCatchEvent id="sleep">${timer('timeDuration', 'P1D')}</bpmn:intermediateCatchEvent>`;

const processes = {
  claim: inARow({
    check: '<bpmn:userTask id="check" name="Check claim" camunda:assignee="ann"/>',
    pay: '<bpmn:userTask id="pay" name="Pay"/>',
  }),
  vote: inARow({
    ballot: `<bpmn:userTask id="ballot" camunda:assignee="voter\${loopCounter}">${loop}</bpmn:userTask>`,
    tally: '<bpmn:userTask id="tally"/>',
  }),
  caller: inARow({
    each: `<bpmn:callActivity id="each" calledElement="napper"><bpmn:extensionElements>
        <camunda:in source="loopCounter" target="loopCounter"/><camunda:in businessKey="child-\${loopCounter}"/>
        </bpmn:extensionElements>${loop}</bpmn:callActivity>`,
  }),
  napper: inARow({ sleep, wake: '<bpmn:userTask id="wake"/>' }),
  remind: `${inARow({ work: externalTask('work', 'slow') })}
      <bpmn:boundaryEvent id="daily" attachedToRef="work" cancelActivity="false">${timer('timeCycle', 'R2/P1D')}</bpmn:boundaryEvent>
      <bpmn:userTask id="nudge"/><bpmn:sequenceFlow id="to-nudge" sourceRef="daily" targetRef="nudge"/>`,
  order: inARow({ paid: catchMessage('paid', 'payment') }, messageStart('ordered')),
};
const messages = '<bpmn:message id="payment" name="Order paid"/><bpmn:message id="ordered" name="ordered"/>';

const files = Object.fromEntries(
  Object.entries(processes).map(([id, inside]) => [`${id}.bpmn`, camundaModel({ [id]: inside }, messages)]),
);

for (const target of anyDatabase()) {
  describe(`the queries of a Camunda 7 application, on ${target.name}`, () => {
    let database, engine, rest;
    before(async () => {
      database = await target.open();
      engine = await TestEngine.start({ database, env: { SUTRA_COMPAT_CAMUNDA7: 'true' } });
      rest = new CamundaRest(engine);
      await rest.deploy(files);
    });
    after(async () => {
      await engine.stop();
      await database.close();
    });

    const valuesOf = async (path, field) => (await rest.get(path)).map((row) => row[field]);
    const execute = (job) => rest.post(`job/${job.id}/execute`, undefined, 204);

    it('finds tasks by business key, instance, element, name and process variable', async () => {
      const ids = [];
      for (const amount of [1, 2, 3])
        ids.push(
          (
            await rest.start('claim', {
              businessKey: `c-${amount}`,
              variables: { amount: { value: amount } },
            })
          ).id,
        );
      const [third] = await valuesOf(`task?processInstanceId=${ids[2]}`, 'id');
      await rest.post(`task/${third}/complete`, {}, 204);
      for (const [query, expected] of Object.entries({
        'processInstanceBusinessKey=c-2': [1],
        'processInstanceBusinessKeyIn=c-1,c-3,none': [0, 2],
        [`processInstanceIdIn=${ids[0]},${ids[1]},none`]: [0, 1],
        'taskDefinitionKeyIn=pay,other': [2],
        'taskDefinitionKeyIn=pay&taskDefinitionKey=check': [],
        'name=check CLAIM': [0, 1],
        'nameLike=p%25': [2],
        'processVariables=amount_gt_1': [1, 2],
        'processVariables=amount_gt_1&name=Pay': [2],
      })) {
        assert.deepEqual(
          await valuesOf(`task?${query}`, 'processInstanceId'),
          expected.map((index) => ids[index]),
          query,
        );
        assert.deepEqual(await rest.get(`task/count?${query}`), { count: expected.length }, query);
      }
      const filter = { processVariables: [{ name: 'amount', operator: 'gteq', value: 2 }] };
      const [second] = await rest.post('task?firstResult=1&maxResults=1', filter);
      assert.equal(second.processInstanceId, ids[2]);
    });

    it('keeps the id, the assignee and the end of each task in the history', async () => {
      const { id } = await rest.start('claim');
      const history = async (query = '') =>
        (await rest.get(`history/task?processInstanceId=${id}&${query}`)).map((task) => [
          task.id,
          task.name,
          task.assignee,
          task.deleteReason,
        ]);
      const [check] = await valuesOf(`task?processInstanceId=${id}`, 'id');
      await rest.post(`task/${check}/complete`, {}, 204);
      const [pay] = await valuesOf(`task?processInstanceId=${id}`, 'id');
      await rest.post(`task/${pay}/claim`, { userId: 'bob' }, 204);
      assert.deepEqual(await history('unfinished=true'), [[pay, 'Pay', 'bob', null]]);
      await rest.call('DELETE', `process-instance/${id}`);
      assert.deepEqual(await history(), [
        [check, 'Check claim', 'ann', 'completed'],
        [pay, 'Pay', 'bob', 'deleted'],
      ]);
    });

    it("shows a task in a loop the model's counter and counts, and takes them back", async () => {
      const { id } = await rest.start('vote');
      const tasks = (await rest.get(`task?processInstanceId=${id}`)).reverse();
      for (const [done, task] of tasks.entries()) {
        const variables = await rest.get(`task/${task.id}/form-variables`);
        const { loopCounter, nrOfInstances, nrOfActiveInstances, nrOfCompletedInstances } = variables;
        assert.deepEqual(
          [
            `voter${loopCounter.value}`,
            nrOfInstances.value,
            nrOfActiveInstances.value,
            nrOfCompletedInstances.value,
          ],
          [task.assignee, 3, 3 - done, done],
        );
        await rest.post(`task/${task.id}/variables`, { modifications: variables }, 204);
        assert.deepEqual(await rest.get(`task/${task.id}/variables/loopCounter`), loopCounter);
        assert.deepEqual(
          await valuesOf(
            `variable-instance?processInstanceIdIn=${id}&variableValues=loopCounter_eq_0`,
            'value',
          ),
          [0],
        );
        await rest.post(`task/${task.id}/assignee`, { userId: `deputy${done}` }, 204);
        await rest.post(`task/${task.id}/complete`, { variables }, 204);
        assert.deepEqual(
          await valuesOf(`history/task?processInstanceId=${id}&taskId=${task.id}&finished=true`, 'assignee'),
          [`deputy${done}`],
        );
      }
      assert.deepEqual(await rest.get(`process-instance/${id}/variables`), {});
    });

    it('executes the timer of one called instance, which has the counter that its caller passed', async () => {
      await rest.start('caller');
      const [id] = await valuesOf(
        'execution?businessKey=child-1&activityId=sleep&processVariables=loopCounter_eq_1',
        'id',
      );
      assert.equal((await rest.get(`process-instance/${id}/variables`)).loopCounter.value, 1);
      const [job] = await rest.get(`job?processInstanceId=${id}&timers=true`);
      assert.deepEqual(
        await rest.post('job', {
          jobIds: [job.id],
          dueDates: [{ operator: 'gt', value: '2020-01-01T00:00:00.000+0000' }],
        }),
        [job],
      );
      assert.deepEqual(await rest.get(`job?processInstanceId=${id}&executable=true`), []);
      await execute(job);
      assert.equal((await rest.refused('POST', `job/${job.id}/execute`)).status, 404);
      assert.deepEqual(await valuesOf('task?processInstanceBusinessKey=child-1', 'processInstanceId'), [id]);
      assert.deepEqual(await rest.get('job/count?processDefinitionKey=napper'), { count: 2 });
    });

    it('fires each time of a cycle once, and takes no other wait for a timer', async () => {
      const { id } = await rest.start('remind');
      const waitOf = async (kind) => (await engine.instance(id)).waits.find((wait) => wait.kind === kind);
      const fire = (wait, body = {}) => engine.post(`/sutra/instances/${id}/timers/${wait.id}/fire`, body);
      assert.equal((await fire(await waitOf('call'))).body.code, 'SUTRA.CORE.WAIT_GONE');
      const first = await waitOf('timer');
      assert.equal((await fire(first, { dryRun: true })).body.preview.endedWaits[0].elementId, 'daily');
      const both = await Promise.all([fire(first), fire(first)]);
      assert.equal(both.filter(({ status }) => status === 200).length, 1);
      const second = await waitOf('timer');
      assert.equal(Date.parse(second.dueAt) - Date.parse(first.dueAt), 86_400_000);
      await fire(second);
      assert.deepEqual(await valuesOf(`task?processInstanceId=${id}`, 'taskDefinitionKey'), [
        'nudge',
        'nudge',
      ]);
      assert.deepEqual(await database.knex('timer').where('instance_id', id), []);
    });

    it('lists the subscriptions of start events and of instances', async () => {
      await rest.post('message', { messageName: 'ordered' }, 204);
      const [execution] = await rest.get('execution?messageEventSubscriptionName=Order paid');
      assert.deepEqual(await rest.get(`execution/${execution.id}`), execution);
      assert.deepEqual(await valuesOf('event-subscription?eventType=message', 'executionId'), [
        null,
        execution.id,
      ]);
      assert.deepEqual(await valuesOf('event-subscription?eventName=Order paid', 'activityId'), ['paid']);
      const [messageName] = await valuesOf(
        `event-subscription?processInstanceId=${execution.id}`,
        'eventName',
      );
      await rest.post('message', { messageName }, 204);
      assert.deepEqual(await rest.get('event-subscription/count'), { count: 1 });
      assert.equal((await rest.refused('GET', `execution/${execution.id}`)).status, 404);
    });
  });
}
