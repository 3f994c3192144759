/** Camunda's JavaScript clients validate every answer against the OpenAPI description of their version, 8.8 or 8.9. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { createCamundaClient as client88 } from '@camunda8/orchestration-cluster-api';
import { createCamundaClient as client89 } from 'camunda-client-9';
import { camunda8Routes } from '../../../../../server/api/camunda/v8/index.ts';
import { anyDatabase } from '../../../../support/database.ts';
import { testDeps } from '../../../fixture.ts';
import { claim, deploy, refusalOf, startCamunda8 } from './fixture.ts';
import { LOAN, loanFiles } from './loan.ts';

const NOW = { consistency: { waitUpToMs: 0 } };
const CLIENTS = [
  { version: '8.8', createClient: client88, env: {} },
  { version: '8.9', createClient: client89, env: { SUTRA_COMPAT_CAMUNDA8_VERSION: '8.9' } },
];

for (const target of anyDatabase()) {
  for (const { version, createClient, env } of CLIENTS) {
    describe(`the strict client of Camunda ${version} on ${target.name}`, () => {
      let engine, client, deployed, processInstanceKey;
      const answered = [];
      const keys = [];

      before(async () => {
        engine = await startCamunda8(await target.open(), env);
        const config = {
          CAMUNDA_REST_ADDRESS: engine.url,
          CAMUNDA_SDK_LOG_LEVEL: 'silent',
          CAMUNDA_SDK_VALIDATION: 'req:strict,res:strict',
        };
        const noting = async (request) => {
          const response = await fetch(request);
          if (response.ok)
            answered.push(`${request.method} ${new URL(request.url).pathname.replace(/\/\d+/, '/{key}')}`);
          keys.push(...((await response.clone().text()).match(/\d{19,}/g) ?? []));
          return response;
        };
        client = createClient({ env: {}, config, fetch: noting });
      });
      after(() => engine.stop());

      const take = async (type) =>
        (await client.activateJobs({ type, timeout: 30_000, maxJobsToActivate: 1, requestTimeout: 5_000 }))
          .jobs[0];
      const own = () => ({ filter: { processInstanceKey } });

      test('deploys, and reads definitions and decisions', async () => {
        assert.equal((await client.getTopology()).gatewayVersion, `${version}.0`);
        deployed = await deploy(client, ...loanFiles());
        assert.deepEqual([deployed.forms.length, deployed.decisions.length], [1, 2]);
        const [{ processDefinitionKey }] = deployed.processes;
        const { items } = await client.searchProcessDefinitions({ filter: { isLatestVersion: true } }, NOW);
        assert.deepEqual(items, [await client.getProcessDefinition({ processDefinitionKey }, NOW)]);
        assert.equal(await client.getProcessDefinitionXml({ processDefinitionKey }, NOW), LOAN);
        const { decisionDefinitionKey } = deployed.decisions.find(
          ({ decisionDefinitionId }) => decisionDefinitionId === 'rate',
        );
        const rated = client.evaluateDecision({ decisionDefinitionKey, variables: { amount: 5 } });
        // The description of 8.8 demands the id of a failed decision even if none has failed.
        if (version === '8.8')
          assert.deepEqual(
            new Set((await refusalOf(rated)).issues.map((issue) => issue.split(':')[0])),
            new Set(['failedDecisionDefinitionId']),
          );
        else assert.equal((await rated).output, '2');
        assert.equal(
          (await client.evaluateDecision({ decisionDefinitionId: 'broken' })).failedDecisionDefinitionId,
          'broken',
        );
      });

      test('fails a job, and repairs its incident', async () => {
        const [{ processDefinitionKey }] = deployed.processes;
        ({ processInstanceKey } = await client.createProcessInstance({
          processDefinitionKey,
          variables: { amount: 5 },
        }));
        const { jobKey, elementInstanceKey } = await take('score');
        await client.failJob({ jobKey, retries: 0, variables: { why: 'down' } });
        const [{ incidentKey }] = (await client.searchIncidents(own(), NOW)).items;
        assert.equal((await client.getIncident({ incidentKey }, NOW)).jobKey, jobKey);
        assert.equal((await client.getElementInstance({ elementInstanceKey }, NOW)).incidentKey, incidentKey);
        assert.match((await refusalOf(client.resolveIncident({ incidentKey }))).detail, new RegExp(jobKey));
        await client.updateJob({ jobKey, changeset: { retries: 1 } });
        await client.resolveIncident({ incidentKey });
        await client.throwJobError({ jobKey: (await take('score')).jobKey, errorCode: 'UNSCORED' });
      });

      test('corrects the variable for which an element has failed', async () => {
        const { items } = await client.searchProcessInstanceIncidents({ processInstanceKey }, NOW);
        const { incidentKey, elementInstanceKey } = items.find(({ state }) => state === 'ACTIVE');
        assert.equal(
          (await client.getElementInstance({ elementInstanceKey }, NOW)).type,
          'EXCLUSIVE_GATEWAY',
        );
        await client.createElementInstanceVariables({ elementInstanceKey, variables: { isManual: true } });
        await client.resolveIncident({ incidentKey });
        const { items: variables } = await client.searchVariables(own(), NOW);
        const { variableKey } = variables.find(({ name }) => name === 'isManual');
        assert.equal((await client.getVariable({ variableKey }, NOW)).value, 'true');
      });

      test('works on a user task and its listener', async () => {
        const listener = await take('created');
        await client.completeJob({ jobKey: listener.jobKey });
        const [{ userTaskKey, formKey }] = (await client.searchUserTasks(own(), NOW)).items;
        assert.deepEqual(
          [listener.userTask.userTaskKey, listener.customHeaders['io.camunda.zeebe:userTaskKey']],
          [userTaskKey, userTaskKey],
        );
        assert.deepEqual(
          [formKey, (await client.getUserTaskForm({ userTaskKey }, NOW)).formKey],
          Array(2).fill(deployed.forms[0].formKey),
        );
        const seen = await client.searchUserTaskVariables({ userTaskKey }, NOW);
        const all = await client.searchVariables(own(), NOW);
        assert.deepEqual(new Set(seen.items), new Set(all.items));
        await client.unassignUserTask({ userTaskKey });
        await client.assignUserTask({ userTaskKey, assignee: 'ann' });
        await client.updateUserTask({ userTaskKey, changeset: { dueDate: '2030-01-01T00:00:00Z' } });
        await client.completeUserTask({ userTaskKey, variables: { isApproved: true } });
        assert.equal((await client.getUserTask({ userTaskKey }, NOW)).state, 'COMPLETED');
      });

      test('modifies, migrates and cancels an instance', async () => {
        const active = await client.searchElementInstances(
          { filter: { processInstanceKey, state: 'ACTIVE' } },
          NOW,
        );
        const terminateInstructions = active.items.map(({ elementInstanceKey }) => ({ elementInstanceKey }));
        await client.modifyProcessInstance({
          processInstanceKey,
          terminateInstructions,
          activateInstructions: [{ elementId: 'score' }],
        });
        const [{ processDefinitionKey: targetProcessDefinitionKey }] = (
          await deploy(client, ...loanFiles('Second'))
        ).processes;
        const mappingInstructions = [{ sourceElementId: 'score', targetElementId: 'score' }];
        await client.migrateProcessInstance({
          processInstanceKey,
          targetProcessDefinitionKey,
          mappingInstructions,
        });
        assert.equal(
          (await client.getProcessInstance({ processInstanceKey }, NOW)).processDefinitionKey,
          targetProcessDefinitionKey,
        );
        await client.cancelProcessInstance({ processInstanceKey });
        assert.equal((await client.searchProcessInstances(own(), NOW)).items[0].state, 'TERMINATED');
        assert.ok((await client.searchElementInstances(own(), NOW)).items.length > 5);
        await client.deleteResource({ resourceKey: targetProcessDefinitionKey });
      });

      test('sends messages and signals', async () => {
        await deploy(client, claim);
        await client.publishMessage({ name: 'claim filed' });
        const correlated = await client.correlateMessage({ name: 'claim filed' });
        assert.equal(
          (await client.getProcessInstance({ processInstanceKey: correlated.processInstanceKey }, NOW)).state,
          'ACTIVE',
        );
        await client.broadcastSignal({ signalName: 'closed' });
      });

      test('has tried every route, and has seen no key beyond a signed 64-bit integer', () => {
        const routes = camunda8Routes(testDeps()).map(
          ({ method, path }) => `${method} ${path.replace(/\{\w+\}/, '{key}')}`,
        );
        assert.deepEqual(new Set(answered), new Set(routes));
        assert.ok(keys.length > 50);
        assert.deepEqual(
          keys.filter((key) => BigInt(key) >= 2n ** 63n),
          [],
        );
      });
    });
  }
}
