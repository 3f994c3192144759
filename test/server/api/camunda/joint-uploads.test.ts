/** Uploads of single files, and the versions that calls then take. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { becomes, fastPolling } from '../../../engine/deployments/states.ts';
import { camundaBpmn, camundaDmn, labelled, literalDmn } from '../../../support/camunda-decisions.ts';
import { postgresqlOnly, testDatabases } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { CamundaRest } from './v7/engine-rest.ts';

const env = { ...fastPolling, SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };

const script = (id, feel, tag = '') =>
  camundaBpmn(
    8,
    id,
    [['scriptTask', '', `<zeebe:script expression="=${feel}" resultVariable="out"/>`]],
    tag === '' ? '' : `<zeebe:versionTag value="${tag}"/>`,
  );
const deciding = (id, decision, binding = '') =>
  camundaBpmn(8, id, [
    [
      'businessRuleTask',
      '',
      `<zeebe:calledDecision decisionId="${decision}" resultVariable="out" ${binding}/>`,
    ],
  ]);
const calling = (id, process, binding = '') =>
  camundaBpmn(8, id, [['callActivity', '', `<zeebe:calledElement processId="${process}" ${binding}/>`]]);

async function upload(engine, files, status = 200) {
  const body = new FormData();
  for (const [name, text] of Object.entries<string>(files)) body.append('resources', new Blob([text]), name);
  const response = await fetch(`${engine.url}/v2/deployments`, { method: 'POST', body });
  const answer = JSON.parse(await response.text());
  assert.equal(response.status, status, JSON.stringify(answer));
  return answer;
}

/** The variable `out` of an instance of the process. */
async function run(engine, processDefinitionId, variables = {}) {
  const request = { processDefinitionId, variables, awaitCompletion: true };
  const { status, body } = await engine.post('/v2/process-instances', request);
  assert.equal(status, 200, JSON.stringify(body));
  return body.variables.out;
}

async function statesOf(engine, module) {
  const { deployments } = (await engine.get(`/sutra/deployments?module=${module}`)).body;
  return deployments.map(({ state }) => state).toReversed();
}

for (const target of testDatabases()) {
  describe(`uploads on ${target.name}`, () => {
    let engine;
    before(async () => {
      engine = await TestEngine.start({ database: await target.open(), env });
    });
    after(() => engine.stop());

    it('take a decision alone, which a process of another upload then calls', async () => {
      await upload(engine, { 'p.bpmn': deciding('lone-user', '=which') });
      const { deployments } = await upload(engine, { 'd.dmn': literalDmn('lone', 'a + 1') });
      assert.equal(deployments[0].decisionDefinition.decisionDefinitionId, 'lone');
      assert.equal(deployments[1].decisionRequirements.resourceName, 'd.dmn');
      assert.equal(await run(engine, 'lone-user', { which: 'lone', a: 1 }), 2);
      await upload(engine, { 'd.dmn': literalDmn('lone', 'a + 2') });
      assert.equal(await run(engine, 'lone-user', { which: 'lone', a: 1 }), 3);
    });

    it('keep an instance at a decision that is missing, until it is there', async () => {
      await upload(engine, { 'p.bpmn': deciding('early', 'late') });
      const { id } = await new CamundaRest(engine).start('early');
      assert.equal((await engine.instance(id)).failure.code, 'SUTRA.CORE.CALLED_DECISION_UNKNOWN');
      await upload(engine, { 'd.dmn': literalDmn('late', '1') });
      assert.equal((await engine.post(`/admin/instances/${id}/retry`, {})).status, 200);
      assert.equal((await engine.instance(id)).status, 'completed');
    });

    for (const [kind, caller, called] of [
      ['bpmn', calling, script],
      ['dmn', deciding, literalDmn],
    ] as const) {
      const [id, file] = [`${kind}-called`, `called.${kind}`];

      it(`take one changed .${kind} file, and each call takes the version that it is bound to`, async () => {
        await upload(engine, {
          'latest.bpmn': caller(`${kind}-latest`, id),
          'joint.bpmn': caller(`${kind}-joint`, id, 'bindingType="deployment"'),
          [file]: called(id, '1', 'one'),
        });
        await upload(engine, { [file]: called(id, '2', 'two') });
        const third = await upload(engine, { [file]: called(id, '3', 'three') });
        assert.equal(third.deployments.length, kind === 'bpmn' ? 1 : 2, 'carried files are not listed');
        assert.equal(
          (await upload(engine, { [file]: called(id, '3', 'three') })).deploymentKey,
          third.deploymentKey,
        );
        assert.equal(await run(engine, `${kind}-latest`), 3);
        assert.equal(await run(engine, `${kind}-joint`), 1);

        const module = kind === 'bpmn' ? id : 'dmn-joint';
        await becomes(() => statesOf(engine, module), ['draining', 'retired', 'active']);
        await upload(engine, {
          't.bpmn': caller(`${kind}-tag`, id, 'bindingType="versionTag" versionTag="two"'),
        });
        assert.equal(await run(engine, `${kind}-tag`), 2);
        await upload(engine, {
          't.bpmn': caller(`${kind}-tag`, id, 'bindingType="versionTag" versionTag="=tag"'),
        });
        assert.equal(await run(engine, `${kind}-tag`, { tag: 'one' }), 1);
        await upload(engine, { 't.bpmn': caller(`${kind}-tag`, id) });
        await becomes(() => statesOf(engine, module), ['draining', 'retired', 'active']);
      });
    }

    it('bind a decision of Camunda 7 by its number, and map its result', async () => {
      const rest = new CamundaRest(engine);
      const rate = (value) =>
        camundaDmn(
          7,
          labelled(
            'rate',
            `<variable name="percent"/><literalExpression><text>${value}</text></literalExpression>`,
          ),
        );
      await rest.deploy({ 'rate.dmn': rate(5) });
      const { json } = await rest.upload({ 'rate.dmn': rate(7) });
      assert.deepEqual(
        Object.values<{ key; version }>(json.deployedDecisionDefinitions).map(({ key, version }) => [
          key,
          version,
        ]),
        [['rate', 2]],
      );
      const task =
        'camunda:decisionRef="rate" camunda:resultVariable="out" camunda:decisionRefBinding="version" camunda:decisionRefVersion="${n}"';
      await rest.deploy({ 'p.bpmn': camundaBpmn(7, 'numbered', [['businessRuleTask', task]]) });
      assert.deepEqual(await run(engine, 'numbered', { n: 1 }), [{ percent: 5 }]);
      assert.deepEqual(await run(engine, 'numbered', { n: 2 }), [{ percent: 7 }]);
    });

    it('share a decision between two applications', async () => {
      await upload(engine, { 'p.bpmn': deciding('app1', 'common'), 'd.dmn': literalDmn('common', '1') });
      await upload(engine, { 'p.bpmn': deciding('app2', 'common'), 'd.dmn': literalDmn('common', '2') });
      assert.deepEqual([await run(engine, 'app1'), await run(engine, 'app2')], [2, 2]);
    });

    it('leave a native package alone', async () => {
      const labels = 'labels: { tenant: default, module: native, version: 1.0.0 }';
      await engine.deploy({
        'package.yaml': labels,
        'bpmn/p.bpmn': deciding('own', 'kept'),
        'rules/d.dmn': literalDmn('kept', '1'),
      });
      assert.match(
        (await upload(engine, { 'd.dmn': literalDmn('kept', '2') }, 400)).detail,
        /module "native"/,
      );
      assert.match(
        (await upload(engine, { 'd.dmn': literalDmn('native', '2') }, 400)).detail,
        /module "native"/,
      );
      await upload(engine, { 'p.bpmn': deciding('copy', 'kept'), 'd.dmn': literalDmn('kept', '2') });
      assert.deepEqual([await run(engine, 'own'), await run(engine, 'copy')], [1, 2]);
    });

    it('give each instance its own UUIDs', async () => {
      await upload(engine, { 'p.bpmn': script('ids', '[uuid(), uuid()]') });
      assert.equal(new Set([await run(engine, 'ids'), await run(engine, 'ids')].flat()).size, 4);
    });
  });
}

for (const target of postgresqlOnly()) {
  it(`loses none of the files that two replicas take at once on ${target.name}`, async (context) => {
    const store = await target.createInProcess();
    const engines = [
      await TestEngine.start({ database: await store.open(), env }),
      await TestEngine.start({ database: await store.open(), env }),
    ];
    context.after(async () => {
      await Promise.all(engines.map((engine) => engine.stop()));
      await store.drop();
    });
    const ids = ['a', 'b', 'c', 'd', 'e', 'f'];
    await upload(engines[0], Object.fromEntries(ids.map((id) => [`${id}.bpmn`, script(id, '1')])));
    await Promise.all(
      ids.map((id, index) => upload(engines[index % 2], { [`${id}.bpmn`]: script(id, '2') })),
    );
    await becomes(() => Promise.all(ids.map((id) => run(engines[0], id))), [2, 2, 2, 2, 2, 2]);
  });
}
