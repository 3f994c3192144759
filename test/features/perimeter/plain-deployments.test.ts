import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compilePackage } from '../../../definitions/package/package.ts';
import { RowCache } from '../../../engine/commit/read/row-cache.ts';
import { RequestSecrets } from '../../../engine/intake/request-secrets.ts';

function modelOf(id, flow = {}, tenant = 'main') {
  const texts = {
    'package.yaml': `labels: { tenant: ${tenant}, module: ${id}, version: '1' }`,
    [`flows/${id}.yaml`]: JSON.stringify({ steps: [{ set: { account: '=1' } }], ...flow }),
  };
  const files = Object.entries(texts).map(([path, text]) => ({ path, content: Buffer.from(text) }));
  const { model, findings } = compilePackage(files);
  assert.ok(model, JSON.stringify(findings));
  return model;
}

function secretsOf(live, retired?) {
  const deployments = { live: () => live, model: async () => retired };
  return new RequestSecrets({ deployments, remembered: new RowCache() });
}

const SENSITIVE = { variables: { account: { sensitive: true } } };
const calling = (...ids) => ({ steps: ids.map((flow) => ({ flow })) });

test('a deployment that is not live is compared with the live ones only at its first report', async () => {
  let readCount = 0;
  const models = [modelOf('vault', SENSITIVE), modelOf('clerk', calling('vault', 'called')), modelOf('mail')];
  const live = models.map((model) => ({
    get model() {
      readCount += 1;
      return model;
    },
  }));
  for (const [retired, needsHiding] of [
    [modelOf('own', SENSITIVE), true],
    [modelOf('caller', calling('clerk')), true],
    [modelOf('called'), true],
    [modelOf('mailer', calling('mail')), false],
    [modelOf('stranger', calling('vault'), 'other'), false],
  ] as const) {
    const secrets = secretsOf(live, retired);
    assert.equal(await secrets.needsHiding(retired.deploymentId), needsHiding, retired.identity.module);
    readCount = 0;
    assert.deepEqual([await secrets.needsHiding(retired.deploymentId), readCount], [needsHiding, 0]);
  }
});

test('the note of a task that is not cached names the plain deployments only if they are few', () => {
  const live = Array.from({ length: 17 }, (_, index) => ({ model: modelOf(`plain-${index}`) }));
  assert.equal(secretsOf(live.slice(1)).plainDeploymentIdsFor('task').length, 16);
  assert.deepEqual(secretsOf(live).plainDeploymentIdsFor('task'), []);
});
