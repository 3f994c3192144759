/** A task of either Camunda has the variables of the moment at which it is handed out. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { anyDatabase } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { clientOf, eight, element, external, job, seven, typed } from './small-models.ts';
import { each, mappedJob, requestsTo } from './v8/requests.ts';

const APIS = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };

for (const target of anyDatabase()) {
  describe(`the variables of a task on ${target.name}`, () => {
    let engine, api, client;
    before(async () => {
      engine = await TestEngine.start({ database: await target.open(), env: APIS });
      [api, client] = [requestsTo(engine), clientOf(engine)];
    });
    after(() => engine.stop());

    const deploy = (module, ...models) =>
      engine.deploy({
        'package.yaml': `labels: { tenant: default, module: ${module}, version: '1' }\n`,
        ...Object.fromEntries(models.map((text, index) => [`bpmn/model-${index}.bpmn`, text])),
      });
    const put = (key, variables) => api.ok('PUT', `element-instances/${key}/variables`, { variables });

    test('Camunda 7 retries with the corrected value', async () => {
      const name = 'seven';
      await deploy(name, seven(name, `${name}Pay`, external(`${name}Pay`)));
      const id = await client.start(name, { iban: 'bad' });
      const [task] = await client.take(`${name}Pay`);
      await client.rest('POST', `external-task/${task.id}/failure`, { workerId: 'w', retries: 0 });
      await client.rest('POST', `process-instance/${id}/variables`, {
        modifications: typed({ iban: 'good' }),
      });
      await client.rest('PUT', `external-task/${task.id}/retries`, { retries: 1 });
      const [again] = await client.take(`${name}Pay`);
      assert.deepEqual([again.id, again.variables.iban.value], [task.id, 'good']);
    });

    test('input mappings keep their values, and a large variable is replaced too', async () => {
      await deploy(
        'mapped',
        eight('mapped', 'map', mappedJob('map', '<zeebe:input source="=a" target="own"/>')),
      );
      const key = await api.start('mapped', { a: 1, text: 'x'.repeat(50_000) });
      await put(key, { a: 2, text: 'y'.repeat(50_000) });
      const [{ variables }] = await api.jobs('map');
      assert.deepEqual(variables, { a: 2, own: 1, text: 'y'.repeat(50_000) });
    });

    test('each run of a wide loop in a called process keeps its own item', async () => {
      const wide = element('serviceTask', 'wide', '', '<zeebe:taskDefinition type="wide"/>').replace(
        /<\/[^<]*$/,
        (end) => each('items') + end,
      );
      const call = element('callActivity', 'n', '', '<zeebe:calledElement processId="inner"/>');
      await deploy('inner', eight('inner', 'wide', wide));
      await deploy('outer', eight('outer', 'n', call));
      await api.start('outer', { rate: 1, items: Array.from({ length: 300 }, (_, index) => index) });
      const [first] = await api.jobs('wide');
      await put(first.processInstanceKey, { rate: 2 });
      const later = (await api.jobs('wide')).map(({ variables }) => variables);
      assert.equal(new Set(later.map(({ item }) => item)).size, 10);
      assert.ok(later.every(({ rate, item, loopCounter }) => rate === 2 && loopCounter === item + 1));
    });

    test('a worker of our own API gets them too, and without a result it undoes no correction', async () => {
      await deploy('native', eight('native', 'own', job('own')));
      const key = await api.start('native', { iban: 'bad' });
      await put(key, { iban: 'good' });
      const { id, body, lockToken, workerId = 'w' } = await engine.fetchTask('own', { workerId: 'w' });
      assert.deepEqual(body, { iban: 'good' });
      await client.ok('POST', `/sutra/external-tasks/${id}/complete`, { workerId, lockToken });
      assert.deepEqual((await api.variablesOf(key)).process, { iban: 'good' });
    });

    test('a native process with the same element id does not bring the old input back', async () => {
      await engine.deploy({
        'package.yaml': "labels: { tenant: default, module: mixed, version: '1' }\n",
        'bpmn/mixed.bpmn': eight('mixed', 'twin', job('twin')),
        'bpmn/plain.bpmn': `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="urn:test">
          <process id="plain" isExecutable="true">
            <startEvent id="twin"/><sequenceFlow id="on" sourceRef="twin" targetRef="over"/><endEvent id="over"/>
          </process></definitions>`,
      });
      const key = await api.start('mixed', { iban: 'bad' });
      await put(key, { iban: 'good' });
      const { id, lockToken } = await engine.fetchTask('twin', { workerId: 'w' });
      await client.ok('POST', `/sutra/external-tasks/${id}/complete`, { workerId: 'w', lockToken });
      assert.deepEqual((await api.variablesOf(key)).process, { iban: 'good' });
    });

    test('a fetch whose tasks have grown takes only as many as fit, and unlocks the rest', async () => {
      const grown = element('serviceTask', 'grown', '', '<zeebe:taskDefinition type="grown"/>').replace(
        /<\/[^<]*$/,
        (end) => each('items') + end,
      );
      await deploy('grown', eight('growing', 'grown', grown));
      const key = await api.start('growing', { items: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10] });
      await put(key, { text: 'x'.repeat(4_000_000) });
      assert.deepEqual([(await api.jobs('grown')).length, (await api.jobs('grown')).length], [9, 1]);
    });
  });
}
