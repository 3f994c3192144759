/** What workers and senders see of deployments of each edition, and what becomes of data that a newer release stored. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { CamundaRest, camundaModel, externalTask, inARow } from '../../server/api/camunda/v7/engine-rest.ts';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { flows } from '../../support/packages.ts';

const env = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };
const sql = ({ engine }, text) => engine.database.run({ name: '', text }, []);
const valuesOf = ({ variables }) =>
  Object.fromEntries(Object.entries(variables).map(([name, { value }]) => [name, value]));

const LOOP = `<bpmn:multiInstanceLoopCharacteristics><bpmn:loopCardinality>1</bpmn:loopCardinality></bpmn:multiInstanceLoopCharacteristics>`;
const CALL = `<bpmn:callActivity id="call" calledElement="child"><bpmn:extensionElements>
  <camunda:in source="loopCounter" target="index"/><camunda:in sourceExpression="\${loopCounter}" target="loopCounter"/>
  </bpmn:extensionElements>${LOOP}</bpmn:callActivity>`;
const PACK = {
  'pack.bpmn': camundaModel({
    pack: inARow({
      weigh: externalTask('weigh', 'weigh'),
      label: externalTask('label', 'label', LOOP),
      call: CALL,
    }),
  }).replace('isExecutable', 'camunda:versionTag="v7" isExecutable'),
  'child.bpmn': camundaModel({ child: inARow({ ship: externalTask('ship', 'ship') }) }),
};
const ALARM = {
  'alarm.bpmn': `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="d" targetNamespace="t">
  <message id="m" name="alarm"/><process id="alarm" isExecutable="true">
  <startEvent id="start"><messageEventDefinition messageRef="m"/></startEvent>
  <serviceTask id="job"><extensionElements><zeebe:taskDefinition type="ring"/></extensionElements></serviceTask>
  ${flows('start -> job')}</process></definitions>`,
};
const flowPackage = (module, steps, channels = '') => ({
  'package.yaml': `labels: { tenant: default, module: ${module}, version: '1' }\n`,
  'channels.yaml': `channels:\n  - { name: ${module}, transport: pull }\n${channels}`,
  [`flows/${module}.yaml`]: JSON.stringify({ steps }),
});
const REPORT = flowPackage('report', [{ send: 'report', 'content-type': 'text/csv', body: '=5' }]);

for (const target of testDatabases()) {
  for (const edition of [1, 2]) {
    const byEdition = (first, second) => (edition === 1 ? first : second);

    describe(`a deployment of edition ${edition} on ${target.name}`, () => {
      let stored, engine, rest, pack;
      before(async () => {
        stored = await target.createInProcess();
        engine = await TestEngine.start({ database: await stored.open(), env });
        pack = await new CamundaRest(engine).deploy(PACK);
        await new CamundaRest(engine).deploy(ALARM);
        await engine.deploy(REPORT);
        await sql(engine, `UPDATE deployment SET edition = ${edition}`);
        await engine.stop();
        engine = await TestEngine.start({ database: await stored.open(), env });
        rest = new CamundaRest(engine);
      });
      after(async () => {
        await engine.stop();
        await stored.drop();
      });
      const fetchOne = async (topicName, more = {}) => {
        const topics = [{ topicName, lockDuration: 60_000, ...more }];
        const request = { workerId: 'w', maxTasks: 1, asyncResponseTimeout: 10_000, topics };
        return (await rest.post('external-task/fetchAndLock', request))[0];
      };

      test('shows Camunda 7 workers what its release showed them, also while it drains', async () => {
        const valueInfo = {
          objectTypeName: 'java.util.HashMap',
          serializationDataFormat: 'application/json',
        };
        const { id } = await rest.start('pack', {
          variables: { box: { type: 'Object', value: '{"a":1}', valueInfo } },
        });
        const [definition] = await rest.get('process-definition?key=pack&versionTag=v7');
        assert.equal(definition.versionTag, byEdition(definition.id.split(':')[1], 'v7'));
        assert.equal((await engine.call('DELETE', `/admin/deployments/${pack.id}`)).status < 300, true);

        const weigh = await fetchOne('weigh', { localVariables: true, processDefinitionVersionTag: 'v7' });
        assert.deepEqual(
          [weigh.retries, weigh.processDefinitionVersionTag],
          [byEdition(3, null), definition.versionTag],
        );
        assert.equal((await rest.get(`external-task/${weigh.id}`)).retries, byEdition(3, null));
        assert.deepEqual(Object.keys(weigh.variables), byEdition(['box'], []));
        const localVariables = { grams: { type: 'Integer', value: 250 } };
        await rest.post(`external-task/${weigh.id}/complete`, { workerId: 'w', localVariables }, 204);

        const label = await fetchOne('label', { deserializeValues: true });
        const { grams, loopCounter, box } = valuesOf(label);
        assert.deepEqual([grams, loopCounter, box], byEdition([250, 1, '{"a":1}'], [undefined, 0, { a: 1 }]));
        const read = async (name) =>
          (await rest.get(`process-instance/${id}/variables/${name}?deserializeValue=true`)).value;
        assert.deepEqual([await read('loopCounter'), await read('box')], [loopCounter, box]);
        await rest.complete(label);

        assert.deepEqual(valuesOf(await fetchOne('ship')), { index: byEdition(1, 0), loopCounter: 0 });
      });

      test('stays the same deployment when its files are uploaded again', async () => {
        const form = { 'ask.form': '{ "id": "ask", "type": "default", "components": [] }' };
        await rest.deploy(PACK);
        assert.equal((await rest.deploy({ ...PACK, ...byEdition(form, {}) })).id, pack.id);
        const { findings } = (await engine.get(`/sutra/deployments/${pack.id}/findings`)).body;
        const kept = findings.filter(({ code }) => code === 'SUTRA.DIALECT.EARLIER_EDITION');
        const count = (words) => kept.filter(({ message }) => message.includes(words)).length;
        assert.equal(count('runs by the rules of BPMN'), 2);
        assert.equal(kept.length > 2, byEdition(true, false));
      });

      test('starts as many instances for one Camunda 8 correlation key as its release did', async () => {
        for (const variables of [{ n: 1 }, { n: 2 }]) {
          const { status } = await engine.post('/v2/messages/publication', {
            name: 'alarm',
            correlationKey: 'k',
            variables,
          });
          assert.equal(status, 200);
        }
        assert.equal((await engine.fetchTasks('ring', { maxTasks: 5 })).length, byEdition(2, 1));
      });

      test('treats a body that CSV cannot hold as its release did', async () => {
        const { instanceId } = (await engine.post('/sutra/processes/report/start', {})).body;
        assert.equal((await engine.instance(instanceId)).status, byEdition('completed', 'failed'));
      });
    });
  }

  describe(`what a newer release stored, on ${target.name}`, () => {
    const steps = (module) => [{ call: module }];
    const timed = flowPackage('future', [
      { id: 'both', parallel: [[{ call: 'future' }], [{ wait: { timer: 'P1D' } }]] },
    ]);
    const SNAPSHOTS = {
      'a snapshot': `replace(snapshot, '"formatVersion":1', '"formatVersion":2')`,
      'a value': `replace(snapshot, '"marked"', '{"$temporal":"era","text":"x"}')`,
    };
    const started = new Map();
    let stored, engine, futureId;
    const rows = () =>
      sql(
        engine,
        `SELECT id, snapshot FROM instance WHERE id <> '${started.get('known').instanceId}' ORDER BY id`,
      );

    before(async () => {
      stored = await target.createInProcess();
      engine = await TestEngine.start({ database: await stored.open(), env });
      futureId = await engine.deploy(timed);
      await engine.deploy(flowPackage('today', steps('today')));
      for (const name of ['future', 'known', ...Object.keys(SNAPSHOTS)]) {
        const module = name === 'future' ? name : 'today';
        const { instanceId } = (
          await engine.post(`/sutra/processes/${module}/start`, { variables: { x: 'marked' } })
        ).body;
        started.set(name, { instanceId, task: await engine.fetchTask(module) });
      }
      await sql(engine, `UPDATE deployment SET edition = 99 WHERE id = '${futureId}'`);
      for (const [name, text] of Object.entries(SNAPSHOTS))
        await sql(
          engine,
          `UPDATE instance SET snapshot = ${text} WHERE id = '${started.get(name).instanceId}'`,
        );
      await engine.stop();
      engine = await TestEngine.start({ database: await stored.open(), env });
    });
    after(async () => {
      await engine.stop();
      await stored.drop();
    });

    test('is refused and left as it is, while the rest goes on', async () => {
      const kept = await rows();
      await sql(engine, 'UPDATE timer SET due_at = now()');
      const answers = await Promise.all([...started.values()].map(({ task }) => engine.complete(task, {})));
      assert.deepEqual(
        answers.map(({ status, body }) => [status, body.code]),
        [
          [503, 'SUTRA.DEPLOYMENT.EDITION_UNKNOWN'],
          [200, undefined],
          [503, 'SUTRA.CODEC.FORMAT_UNKNOWN'],
          [503, 'SUTRA.CODEC.FORMAT_UNKNOWN'],
        ],
      );
      for (const name of Object.keys(SNAPSHOTS)) {
        const { instanceId } = started.get(name);
        assert.equal(
          (await engine.get(`/sutra/instances/${instanceId}`)).body.code,
          'SUTRA.CODEC.FORMAT_UNKNOWN',
        );
      }
      await eventually(() =>
        engine.log.lines.some((line) => /timer.fire-failed.*EDITION_UNKNOWN/.test(line)),
      );
      assert.deepEqual(await rows(), kept);
      assert.equal(
        (await sql(engine, 'SELECT 1 FROM external_task UNION ALL SELECT 1 FROM timer')).length,
        4,
      );
      assert.equal((await engine.get('/sutra/instances')).status, 200);
      assert.equal((await engine.post('/sutra/processes/today/start', {})).status, 201);
    });

    test('cannot be started, deployed again, replaced by an upload or cancelled', async () => {
      const files = Object.entries(timed).map(([path, text]) => ({ path, text }));
      const answers = [
        await engine.post('/sutra/processes/future/start', {}),
        await engine.post('/admin/deployments', { files }),
        await engine.get(`/sutra/deployments/${futureId}/findings`),
        await engine.post(`/sutra/instances/${started.get('future').instanceId}/cancel`, { reason: 'test' }),
      ];
      for (const { body } of answers)
        assert.equal(body.code, 'SUTRA.DEPLOYMENT.EDITION_UNKNOWN', JSON.stringify(body));
      assert.match(
        JSON.stringify((await new CamundaRest(engine).upload(ALARM)).json),
        /edition 99.*upgrade this replica/,
      );
    });
  });
}
