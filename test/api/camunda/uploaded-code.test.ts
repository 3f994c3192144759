/** Uploads with Java code, on an engine whose operator lets workers stand in for it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { CamundaRest, camundaModel, externalTask, inARow } from './v7/engine-rest.ts';

const delegate = inARow({ work: '<bpmn:serviceTask id="work" camunda:delegateExpression="${charge}"/>' });
const listening = inARow({
  ask: '<bpmn:userTask id="ask"><bpmn:extensionElements><camunda:taskListener event="create" class="a.B"/></bpmn:extensionElements></bpmn:userTask>',
});

for (const target of testDatabases()) {
  test(`a delegate of an upload is a task for workers, with a warning, on ${target.name}`, async (t) => {
    const database = await target.open();
    const env = {
      SUTRA_COMPAT_CAMUNDA7: 'true',
      SUTRA_COMPAT_CAMUNDA8: 'true',
      SUTRA_COMPAT_CODE_AS_TASKS: 'true',
    };
    const engine = await TestEngine.start({ database, env });
    t.after(async () => {
      await engine.stop();
      await database.close();
    });
    const rest = new CamundaRest(engine);
    const plain = (topic) => camundaModel({ plain: inARow({ other: externalTask('other', topic) }) });
    const created = await rest.deploy({
      'pay.bpmn': camundaModel({ pay: delegate }),
      'plain.bpmn': plain('one'),
    });
    assert.match(JSON.stringify(created.warnings), /external task on the channel \\"charge/);

    // The file with the delegate is carried over, and keeps its option.
    const form = new FormData();
    form.append('resources', new Blob([plain('two')]), 'plain.bpmn');
    const second = await (await fetch(`${engine.url}/v2/deployments`, { method: 'POST', body: form })).json();
    assert.match(second.warnings.join(), /pay\.bpmn:\d+: .* channel "charge"/);
    const { id } = await rest.post('process-definition/key/pay/start', {});
    assert.equal((await rest.fetchTask('charge')).processInstanceId, id);

    await assert.rejects(rest.deploy({ 'ask.bpmn': camundaModel({ ask: listening }) }), /taskListener/);
  });
}
