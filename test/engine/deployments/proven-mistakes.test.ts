/** A new package with a proven mistake is refused. A stored one runs, deploys again and can be repaired. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { compilePackage } from '../../../definitions/package/package.ts';
import { insertDeployment } from '../../../engine/store/deployments.ts';
import { anyDatabase } from '../../support/database.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { call, flows, packageFiles } from '../../support/packages.ts';

function claim(module, { atPay = '', atCheck = '' } = {}) {
  const model = `<startEvent id="s"/><parallelGateway id="fork"/><manualTask id="a"/><manualTask id="b"/>
    ${call('pay', 'work', atPay)}${call('check', 'work', atCheck)}
    ${flows('s -> fork', 'fork -> a', 'fork -> b', 'a -> pay', 'b -> pay', 'pay -> check')}`;
  return packageFiles({
    module,
    channels: '  - { name: work, transport: pull }',
    processes: { [module]: model },
  });
}
const upload = (files) => ({ files: Object.entries(files).map(([path, text]) => ({ path, text })) });
const refusalOf = ({ status, body }) => [
  status,
  /If you mean it, add <q:intended finding="(\w+)"/.exec(body.detail)?.[1],
];

for (const target of anyDatabase())
  test('only a new package is refused for a proven mistake', async (context) => {
    const dir = mkdtempSync(join(tmpdir(), 'sutra-proven-'));
    context.after(() => rmSync(dir, { recursive: true, force: true }));
    for (const module of ['stored', 'fresh'])
      for (const [path, text] of Object.entries(claim(module))) {
        mkdirSync(dirname(join(dir, module, path)), { recursive: true });
        writeFileSync(join(dir, module, path), text);
      }
    const database = await target.open();
    const { model } = compilePackage(
      Object.entries(claim('stored')).map(([path, text]) => ({ path, content: Buffer.from(text) })),
    );
    await insertDeployment(database, { ...model.identity, id: model.deploymentId, files: model.files });
    const log = collectingLog();
    const engine = await TestEngine.start({ database, env: { SUTRA_DEPLOYMENTS_DIR: dir }, log });
    context.after(() => engine.stop());
    const start = async (id) => (await engine.post(`/sutra/processes/${id}/start`, {})).status;

    const refused = log.lines.filter((line) => line.includes('deployment-refused'));
    assert.equal(refused.length, 1);
    assert.match(refused[0], /"fresh".*PATHS_NOT_JOINED/);
    assert.deepEqual([await start('stored'), await start('fresh')], [201, 404]);
    assert.equal(await engine.deploy(claim('stored')), model.deploymentId);

    const repair = (value) =>
      engine.post(
        `/admin/deployments/${model.deploymentId}/repair`,
        upload(claim('stored', { atCheck: `<q:param name="account" expression="${value}"/>` })),
      );
    assert.deepEqual(refusalOf(await repair('4100-20')), [422, 'TEXT_READ_AS_NUMBER']);
    assert.equal((await repair('4100')).status, 200);

    const fresh = await engine.post('/admin/deployments', upload(claim('fresh')));
    assert.deepEqual(refusalOf(fresh), [422, 'PATHS_NOT_JOINED']);
    await engine.deploy(claim('fresh', { atPay: '<q:intended finding="PATHS_NOT_JOINED"/>' }));
    assert.equal(await start('fresh'), 201);
  });
