/** Decisions and signals in all three APIs, and requests with every default spelled out. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { fieldsOf } from '../../../../server/api/camunda/shared/camunda-route.ts';
import { parseQuery } from '../../../../server/api/http/run-route.ts';
import { allRoutes } from '../../../../tools/docs/all-routes.ts';
import { Client } from '../../../../worker/index.ts';
import { camundaDmn, labelled, literalDmn } from '../../../support/camunda-decisions.ts';
import { anyDatabase } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { camundaModel, CamundaRest, externalTask, inARow } from './v7/engine-rest.ts';
import { clientFor, deploy, oneJob, refusalOf, startCamunda8 } from './v8/fixture.ts';

const rule = (id, input, ...outputs) =>
  `<rule id="${id}"><inputEntry><text>${input}</text></inputEntry>${outputs.map((text) => `<outputEntry><text>${text}</text></outputEntry>`).join('')}</rule>`;
const table = (id, policy) =>
  labelled(
    id,
    `<decisionTable hitPolicy="${policy}"><input id="in-${id}" label="Amount"><inputExpression typeRef="integer"><text>amount</text></inputExpression></input>
    <output id="level-${id}" name="level" typeRef="string"/><output name="fee" typeRef="double"/>
    ${rule(`${id}-1`, '&gt; 10', '"some"', '1')}${rule(`${id}-2`, '&gt; 100', '"much"', '2.5')}</decisionTable>`,
  );
const rung = (signal) =>
  camundaModel(
    {
      [signal]: inARow({
        hear: '<bpmn:intermediateCatchEvent id="hear"><bpmn:signalEventDefinition signalRef="s"/></bpmn:intermediateCatchEvent>',
        work: externalTask('work', signal),
      }),
    },
    `<bpmn:signal id="s" name="${signal}"/>`,
  );
const BOTH = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };

test('every operation takes unset fields that it does not know, and refuses a set one by its name', () => {
  const unset = { nothing: null, off: false, none: [], empty: {} };
  let count = 0;
  for (const route of allRoutes().filter((each) => fieldsOf(each).length > 0)) {
    if (route.method === 'GET') {
      parseQuery(route.query, 'off=false');
      assert.throws(() => parseQuery(route.query, 'some=true'), /some/, route.path);
    } else if (route.body !== null) {
      route.body.parse(unset);
      for (const some of [true, 0, '', ['x'], { x: null }])
        assert.throws(() => route.body.parse({ some }), /some/, route.path);
    }
    count += 1;
  }
  assert.ok(count > 60, `${count} routes`);
});

for (const target of anyDatabase()) {
  describe(`the Camunda APIs on ${target.name}`, () => {
    let database, engine, rest, client;
    before(async () => {
      database = await target.open();
      engine = await startCamunda8(database, BOTH);
      [rest, client] = [new CamundaRest(engine), clientFor(engine.url)];
      await rest.deploy({ 'fees.dmn': camundaDmn(7, table('fees', 'COLLECT') + table('fee', 'UNIQUE')) });
    });
    after(async () => {
      await engine.stop();
      await database.close();
    });

    test('the native client evaluates a decision by id or name, and says why there is no result', async () => {
      const native = new Client({ baseUrl: engine.url });
      assert.deepEqual(await native.decide('fee', { amount: 11 }), { level: 'some', fee: 1 });
      assert.equal(await native.decide('Label of fee', { amount: 1 }), null);
      await assert.rejects(native.decide('fee', { amount: 101 }), /HIT_POLICY_VIOLATED/);
      await assert.rejects(native.decide('fee', {}, { module: 'other' }), {
        code: 'SUTRA.DECISION.NOT_FOUND',
      });
      for (const tenant of ['a', 'b'])
        await rest.deploy({ 'who.dmn': literalDmn('who', `"${tenant}"`) }, { 'tenant-id': tenant });
      await assert.rejects(native.decide('who'), { code: 'SUTRA.DECISION.AMBIGUOUS' });
      assert.equal(await native.decide('who', {}, { tenant: 'b' }), 'b');
    });

    test('Camunda 7 gets a row for each matching rule, with the types of the columns', async () => {
      const [{ id }, ...others] = await rest.get('decision-definition?keyLike=%25ees&latestVersion=true');
      assert.deepEqual(others, []);
      const evaluate = (path, value) =>
        rest.send('POST', `decision-definition/${path}/evaluate`, { variables: { amount: { value } } });
      const row = (level, fee) => ({
        level: { type: 'String', value: level, valueInfo: {} },
        fee: { type: 'Double', value: fee, valueInfo: {} },
      });
      for (const path of [id, 'key/fees'])
        assert.deepEqual((await evaluate(path, 101)).json, [row('some', 1), row('much', 2.5)]);
      assert.deepEqual((await evaluate('key/fee', 1)).json, []);
      assert.equal((await evaluate('key/fee', 101)).status, 500);
      assert.equal((await evaluate('key/fee/tenant-id/a', 1)).status, 404);
    });

    test('Camunda 8 gets the output, the matched rules or the failure, also of an earlier version', async () => {
      const upload = async (feel) => {
        const top = labelled('top', `<literalExpression><text>${feel}</text></literalExpression>`, ['rate']);
        const { deployments } = await deploy(client, {
          name: 'rate.dmn',
          xml: camundaDmn(8, table('rate', 'UNIQUE') + top),
        });
        return deployments[1].decisionDefinition;
      };
      const [first, second] = [await upload('rate.fee'), await upload('rate.fee * 3')];
      const variables = { amount: 11 };
      const result = await client.evaluateDecision({ decisionDefinitionId: 'top', variables });
      assert.deepEqual(
        [
          result.output,
          result.failureMessage,
          result.decisionDefinitionVersion,
          result.decisionDefinitionKey,
          result.decisionRequirementsKey,
        ],
        ['3', '', 2, second.decisionDefinitionKey, second.decisionRequirementsKey],
      );
      const [rate, top] = result.evaluatedDecisions;
      assert.deepEqual(rate.evaluatedInputs, [{ inputId: 'in-rate', inputName: 'Amount', inputValue: '11' }]);
      const [{ ruleId, ruleIndex, evaluatedOutputs }] = rate.matchedRules;
      assert.deepEqual([ruleId, ruleIndex, top.decisionDefinitionId], ['rate-1', 1, 'top']);
      assert.deepEqual(evaluatedOutputs[0], {
        outputId: 'level-rate',
        outputName: 'level',
        outputValue: '"some"',
      });
      const { decisionDefinitionKey } = first;
      assert.equal((await client.evaluateDecision({ decisionDefinitionKey, variables })).output, '1');
      const failed = await client.evaluateDecision({
        decisionDefinitionId: 'rate',
        variables: { amount: 101 },
      });
      assert.match(failed.failureMessage, /HIT_POLICY_VIOLATED/);
      assert.equal(failed.failedDecisionDefinitionId, 'rate');
      assert.equal((await refusalOf(client.evaluateDecision({ decisionDefinitionId: 'none' }))).status, 404);
    });

    test('a signal of either API reaches the instances that wait, with its variables', async () => {
      const throwers = {
        seven: () =>
          rest.post('signal', { name: 'seven', withoutTenantId: true, variables: { n: { value: 7 } } }, 204),
        eight: () => client.broadcastSignal({ signalName: 'eight', variables: { n: 7 } }),
      };
      for (const [name, broadcast] of Object.entries(throwers)) {
        await rest.deploy({ [`${name}.bpmn`]: rung(name) });
        await rest.start(name);
        await broadcast();
        assert.equal((await rest.fetchTask(name)).variables.n.value, 7);
      }
      const refusal = await rest.refused('POST', 'signal', { name: 'seven', executionId: 'e' });
      assert.match(refusal.message, /executionId/);
    });

    test('empty lists and false do not filter, and defaults do not exclude each other', async () => {
      await rest.deploy({
        'ask.bpmn': camundaModel({ ask: inARow({ look: '<bpmn:userTask id="look"/>' }) }),
      });
      const variables = { n: { value: 1, type: null, valueInfo: {}, local: false } };
      await rest.start('ask', {
        variables,
        startInstructions: [],
        skipIoMappings: false,
        caseInstanceId: null,
      });
      const lists = {
        processInstanceIds: [],
        processDefinitionKeyIn: [],
        tenantIdIn: [],
        candidateGroups: [],
      };
      const query = {
        ...lists,
        withoutTenantId: true,
        orQueries: [],
        sorting: [],
        withCandidateUsers: false,
      };
      for (const path of ['task', 'process-instance']) {
        assert.equal((await rest.post(path, { ...query, processDefinitionKey: 'ask' })).length, 1);
        assert.equal((await rest.post(`${path}/count`, { ...query, processDefinitionKey: 'ask' })).count, 1);
      }
      const { processes } = await deploy(client, oneJob('job', 'job'));
      const { processDefinitionKey } = processes[0];
      const start = {
        processDefinitionKey,
        processDefinitionId: null,
        processDefinitionVersion: -1,
        tags: [],
      };
      const { processInstanceKey } = (await engine.post('/v2/process-instances', start)).body;
      const { jobs } = await client.activateJobs({ type: 'job', timeout: 60_000, maxJobsToActivate: 1 });
      const result = {
        type: 'userTask',
        denied: false,
        deniedReason: null,
        corrections: { candidateUsers: [] },
      };
      assert.equal(
        (await engine.post(`/v2/jobs/${jobs[0].jobKey}/completion`, { variables: { a: 1 }, result })).status,
        204,
      );
      await eventually(
        async () =>
          (await engine.get(`/v2/process-instances/${processInstanceKey}`)).body.state === 'COMPLETED',
      );
    });

    test("another tenant's decision is not found", async () => {
      const admin = await startSecured({ database, env: BOTH });
      try {
        const caller = await principalWith(admin, [{ role: 'producer', tenant: 'a' }]);
        const [{ id }] = await rest.get('decision-definition?key=who&tenantIdIn=b');
        assert.equal((await caller.post('/sutra/decisions/who/evaluate', {})).body.value, 'a');
        for (const [path, body] of [
          ['/sutra/decisions/who/evaluate?tenant=b', {}],
          [`/engine-rest/decision-definition/${id}/evaluate`, {}],
          ['/v2/decision-definitions/evaluation', { decisionDefinitionId: 'who', tenantId: 'b' }],
        ])
          assert.equal((await caller.post(path, body)).status, 404, path);
      } finally {
        await admin.stop();
      }
    });
  });
}
