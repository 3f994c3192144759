/** The code of a Camunda 7 process keeps its order and its variables on two encrypting replicas, one of which is killed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { camundaModel, CamundaRest, inARow } from '../../server/api/camunda/v7/engine-rest.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { startKillStage } from './kill-stage.ts';

const env = {
  ...keysEnv('k1'),
  SUTRA_COMPAT_CAMUNDA7: 'true',
  SUTRA_COMPAT_CODE_AS_TASKS: 'true',
  SUTRA_COMPAT_CODE_TOPIC: 'code',
};
const model = camundaModel({
  claims: inARow({
    each: `<bpmn:subProcess id="each">
      <bpmn:multiInstanceLoopCharacteristics><bpmn:loopCardinality>3</bpmn:loopCardinality></bpmn:multiInstanceLoopCharacteristics>
      <bpmn:startEvent id="in"/><bpmn:userTask id="ask"/><bpmn:serviceTask id="note" camunda:class="Note"/>
      <bpmn:sequenceFlow id="to-ask" sourceRef="in" targetRef="ask"/><bpmn:sequenceFlow id="to-note" sourceRef="ask" targetRef="note"/>
    </bpmn:subProcess>`,
    review: '<bpmn:userTask id="review"/>',
  }),
});
const FETCH = {
  workerId: 'w',
  maxTasks: 10,
  asyncResponseTimeout: 20_000,
  topics: [{ topicName: 'code', lockDuration: 120_000 }],
};

for (const target of postgresqlOnly()) {
  test(`completions that wait for a worker's code outlive a kill, encrypted and in order, on ${target.name}`, async (t) => {
    const { engine, api, database } = await startKillStage(t, target, env);
    const killed = new CamundaRest(api);
    await killed.deploy({ 'claims.bpmn': model });
    const replica = await TestEngine.start({ database, env });
    try {
      const survivor = new CamundaRest(replica);
      const { id } = await killed.start('claims', { variables: { trail: { value: '' } } });
      for (const [index, task] of (await killed.get('task')).entries()) {
        const variables = { answer: { value: `secret-${index};` } };
        await [killed, survivor][index % 2].post(`task/${task.id}/complete`, { variables }, 204);
      }
      const rows = [...(await database.knex('instance')), ...(await database.knex('external_task'))];
      const columns = rows
        .flatMap(Object.values)
        .map((value) => (Buffer.isBuffer(value) ? String(value) : value));
      assert.doesNotMatch(JSON.stringify(columns), /secret-/);

      for (const fetcher of [killed, survivor, survivor]) {
        const [task, ...others] = await fetcher.post('external-task/fetchAndLock', FETCH);
        assert.deepEqual(others, []);
        if (fetcher === killed) await engine.kill();
        const { trail, answer } = task.variables;
        const variables = { trail: { value: trail.value + answer.value } };
        await survivor.post(`external-task/${task.id}/complete`, { workerId: 'w', variables }, 204);
      }
      const { trail } = await survivor.get(`process-instance/${id}/variables`);
      const [{ taskDefinitionKey }] = await survivor.get('task');
      assert.deepEqual([trail.value, taskDefinitionKey], ['secret-0;secret-1;secret-2;', 'review']);
    } finally {
      await replica.stop();
    }
  });
}
