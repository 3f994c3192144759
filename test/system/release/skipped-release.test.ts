/** An upload that 0.1.0 has stored gets Camunda's rules, whether or not 0.2.0 has run it. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';

const MODEL = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:camunda="http://camunda.org/schema/1.0/bpmn" id="d" targetNamespace="t">
  <process id="pack" isExecutable="true">
    <startEvent id="start"/><sequenceFlow id="f" sourceRef="start" targetRef="weigh"/>
    <serviceTask id="weigh" camunda:type="external" camunda:topic="weigh">
      <multiInstanceLoopCharacteristics><loopCardinality>1</loopCardinality></multiInstanceLoopCharacteristics>
    </serviceTask>
  </process>
</definitions>`;
const ENV = { SUTRA_COMPAT_CAMUNDA7: 'true' };

async function firstLoopCounter(engine) {
  await engine.post('/engine-rest/process-definition/key/pack/start', {});
  const topics = [{ topicName: 'weigh', lockDuration: 600_000 }];
  const poll = { workerId: 'w', maxTasks: 1, asyncResponseTimeout: 20_000, topics };
  return (await engine.post('/engine-rest/external-task/fetchAndLock', poll)).body[0].variables.loopCounter
    ?.value;
}

if (hasRelease('0.1.0'))
  for (const target of postgresqlOnly())
    for (const between of [[], [releases[1]]])
      it(`loopCounter begins at 0 after ${between.length} releases in between`, async (t) => {
        const replicas = await new MixedReplicas().create(target);
        t.after(() => replicas.stop());
        const first = await replicas.startOld(ENV);
        const body = new FormData();
        body.set('upload', new Blob([MODEL]), 'pack.bpmn');
        assert.equal(
          (await fetch(`${first.url}/engine-rest/deployment/create`, { method: 'POST', body })).status,
          200,
        );
        await first.process.kill('SIGTERM');
        for (const release of between) {
          const old = await replicas.startOld(ENV, release);
          assert.equal(await firstLoopCounter(old), 0);
          await old.process.kill('SIGTERM');
        }
        assert.equal(await firstLoopCounter(await replicas.startNew(ENV)), 0);
      });
