/** What a task of Camunda 8 says about its job reaches the worker. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { node, zeebeFile } from '../../../../definitions/vendors/vendor-file.ts';
import { testDatabases } from '../../../../support/database.ts';
import type { TestEngine } from '../../../../support/engine.ts';
import { clientFor, startCamunda8 } from './fixture.ts';

const packageOf = (id: string, extensions: string): Record<string, string> => ({
  'package.yaml': `labels: { tenant: default, module: ${id}, version: '1' }\n`,
  'bpmn/model.bpmn': zeebeFile(node('serviceTask', '', extensions)).replace('id="p"', `id="${id}"`),
});

for (const target of testDatabases()) {
  describe(`the job of a Camunda 8 task on ${target.name}`, () => {
    let engine: TestEngine;
    before(async () => {
      engine = await startCamunda8(await target.open(), { SUTRA_EXTERNAL_TASK_MAX_RETRIES: '10' });
    });
    after(() => engine.stop());

    const start = async (id: string, variables = {}): Promise<string> =>
      (await engine.post(`/sutra/processes/${id}/start`, { variables })).body.instanceId;
    const activate = async (type: string) => {
      const request = { type, timeout: 30_000, maxJobsToActivate: 1, requestTimeout: 20_000 };
      const [job] = (await clientFor(engine.url).activateJobs(request)).jobs;
      assert.ok(job !== undefined);
      return job;
    };
    const deployment = (files: Record<string, string>) =>
      engine.post('/admin/deployments', {
        files: Object.entries(files).map(([path, text]) => ({ path, text })),
      });

    test('has the computed type, the retries and the headers of the model', async () => {
      const headers = '<zeebe:taskHeaders><zeebe:header key="a b" value="one&#10;two"/></zeebe:taskHeaders>';
      await engine.deploy(
        packageOf('computed', `<zeebe:taskDefinition type="=kind" retries="=tries"/>${headers}`),
      );
      // One type that no package declares, and one that another package does.
      await engine.deploy(packageOf('fixed', '<zeebe:taskDefinition type="ship by sea"/>'));
      for (const kind of ['ship-de', 'ship by sea']) {
        const waiting = activate(kind);
        const instanceId = await start('computed', { kind, tries: 5 });
        const job = await waiting;
        assert.deepEqual([job.type, job.retries, job.customHeaders], [kind, 5, { 'a b': 'one\ntwo' }]);
        assert.equal((await engine.post(`/v2/jobs/${job.jobKey}/completion`, {})).status, 204);
        assert.equal((await engine.ended(instanceId)).status, 'completed');
      }
    });

    test("has no more retries than the operator's ceiling", async () => {
      const refused = await deployment(packageOf('many', '<zeebe:taskDefinition type="many" retries="11"/>'));
      assert.match(JSON.stringify(refused.body), /has 11 retries; sutra.external-task.max-retries is 10/);
      await engine.deploy(packageOf('many', '<zeebe:taskDefinition type="many" retries="=n"/>'));
      const instance = await engine.instance(await start('many', { n: 11 }));
      assert.match(JSON.stringify(instance), /SUTRA.CORE.JOB_RETRIES_INVALID/);
    });
  });
}
