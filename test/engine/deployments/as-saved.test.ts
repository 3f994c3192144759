/** Deploying files and folders as people save them, beside what release 0.1.0 stored of them. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { compilePackage } from '../../../definitions/package/package.ts';
import { insertDeployment } from '../../../engine/store/deployments.ts';
import { anyDatabase } from '../../support/database.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { statesByVersion } from './states.ts';

const root = mkdtempSync(join(tmpdir(), 'sutra-saved-'));
after(() => rmSync(root, { recursive: true, force: true }));

function folderWith(files: Record<string, string>, below = '.'): string {
  const dir = mkdtempSync(join(root, 'watched-'));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, below, path)), { recursive: true });
    writeFileSync(join(dir, below, path), text);
  }
  return dir;
}

const flow = 'steps:\n  - set: { a: 1 }\n';
const labels = "labels: { tenant: acme, module: shop, version: '1' }\n";
const files = { 'package.yaml': labels, 'flows/a.yaml': flow, 'flows/b.YAML': flow };
const startStatus = async (engine, id) => (await engine.post(`/sutra/processes/${id}/start`, {})).status;

for (const target of anyDatabase()) {
  const started = async (context, dir, database?) => {
    const log = collectingLog();
    const env = { SUTRA_DEPLOYMENTS_DIR: dir };
    const engine = await TestEngine.start({ database: database ?? (await target.open()), env, log });
    context.after(() => engine.stop());
    return { engine, lines: log.lines };
  };

  test('a watched folder that is itself a package is deployed', async (context) => {
    const { engine, lines } = await started(context, folderWith({ ...files, 'notes.txt': '' }));
    assert.ok((await startStatus(engine, 'b')) < 300);
    assert.match(lines.join('\n'), /deployment-warnings .*notes\.txt is not read/);
    assert.doesNotMatch(lines.join('\n'), /deployment-refused/);
  });

  test('a watched folder that is itself a package of channels for jobs is deployed', async (context) => {
    const forJobs = {
      'package.yaml': "labels: { tenant: acme, module: ledger, version: '1' }",
      'channels.yaml': 'channels: [{ name: book, transport: pull, task: { effect: once } }]',
    };
    const { engine } = await started(context, folderWith(forJobs));
    assert.deepEqual(await statesByVersion(engine, 'ledger'), { 1: 'active' });
  });

  test('a package in a folder named flows is one of several, and a file beside it is named', async (context) => {
    const dir = folderWith(files, 'flows');
    writeFileSync(join(dir, 'shop.zip'), '');
    const { engine, lines } = await started(context, dir);
    assert.ok((await startStatus(engine, 'a')) < 300);
    assert.match(lines.join('\n'), /deployments-file-ignored .*shop\.zip/);
  });

  test('a stored package that skipped a file keeps its id and skips it, until it changes', async (context) => {
    const database = await target.open();
    const { model } = compilePackage(
      Object.entries(files).map(([path, text]) => ({ path, content: Buffer.from(text) })),
    );
    await insertDeployment(database, {
      ...model.identity,
      id: model.deploymentId,
      files: model.files,
    });
    const { engine } = await started(context, folderWith(files, 'shop'), database);
    assert.equal(await startStatus(engine, 'b'), 404);
    assert.equal(await engine.deploy(files), model.deploymentId);
    assert.equal(await startStatus(engine, 'b'), 404);
    await engine.deploy({ ...files, 'README.md': 'changed' });
    assert.ok((await startStatus(engine, 'b')) < 300);
  });

  test('a refusal names the files that were not read', async (context) => {
    const { engine } = await started(context, folderWith({}));
    const misplaced = [
      { path: 'package.yaml', text: labels },
      { path: 'order.bpmn', text: '' },
    ];
    const { body } = await engine.post('/admin/deployments', { files: misplaced });
    assert.match(body.detail, /has no model.* order\.bpmn is not read: models belong into bpmn\//);
  });
}
