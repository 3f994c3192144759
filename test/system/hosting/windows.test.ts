/** The command with the paths of Windows, which `as-windows.js` simulates. No test runs on Windows itself. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { createPackage } from '../../../cli/create-package.ts';
import { projectDir } from '../../support/command.ts';
import { sutraCommand } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';

const run = promisify(execFile);
const root = mkdtempSync(join(tmpdir(), 'sutra-windows-'));
after(() => rmSync(root, { recursive: true }));

const command = [
  ...sutraCommand.slice(0, -1),
  '--import',
  join(projectDir, 'test/system/hosting/as-windows.js'),
  sutraCommand.at(-1),
];
const env = { PATH: `${root}:${process.env['PATH']}`, comspec: '/bin/sh', SUTRA_DATA_DIR: 'memory:' };
const onWindows = (...args) => run(process.execPath, [...command, ...args], { cwd: projectDir, env });

/** The command and this test run from two copies of the project, and each refers editors to its own schemas. */
const SCHEMAS = /\$schema=[./\w-]+\/docs\//;

const filesOf = (folder) =>
  readdirSync(folder, { recursive: true })
    .filter((path) => statSync(join(folder, path)).isFile())
    .sort()
    .map((path) => [path, readFileSync(join(folder, path), 'utf8').replace(SCHEMAS, '$schema=')]);

describe('the command with the paths of Windows', () => {
  it('creates the same packages as elsewhere, which lint accepts and whose scenario passes', async () => {
    for (const notation of ['flow', 'bpmn']) {
      const [own, usual] = ['own', 'usual'].map((name) => join(root, name, notation, 'orders'));
      const { stdout } = await onWindows('create', own, ...(notation === 'bpmn' ? ['--bpmn'] : []));
      assert.match(stdout, /orders\\channels\.yaml/);
      await createPackage(usual, { tenant: 'main', notation });
      assert.deepEqual(filesOf(own), filesOf(usual));
    }
    await onWindows('lint', join(root, 'own/flow/orders').replaceAll('/', '\\'));
    await onWindows('simulate', join(root, 'own/flow/orders').replaceAll('/', '\\'));
  });

  it('ends the whole tree of the worker of sutra dev with taskkill', async () => {
    const folder = join(root, 'dev/orders');
    await createPackage(folder, { tenant: 'main', notation: 'flow' });
    writeFileSync(join(root, 'taskkill'), `#!/bin/sh\necho "$@" >${root}/killed\nkill -9 "$2"\n`, {
      mode: 0o755,
    });
    const args = [
      'dev',
      folder,
      '--port',
      '0',
      '--types',
      join(root, 'types.ts'),
      '--exec',
      'echo "worker $$"; exec sleep 60',
    ];
    const child = spawn(process.execPath, [...command, ...args], { cwd: projectDir, env });
    const closed = once(child, 'close');
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk));
    const [, pid] = await eventually(
      () => /^deployed [^]*^worker (\d+)$/m.exec(output),
      () => output,
      60_000,
    ).finally(() => child.kill('SIGINT'));
    await closed;
    assert.equal(readFileSync(join(root, 'killed'), 'utf8'), `/pid ${pid} /t /f\n`);
    assert.match(readFileSync(join(root, 'types.ts'), 'utf8'), /checks/);
  });
});

describe('the scripts of a new project', () => {
  const template = (name) => readFileSync(join(projectDir, 'cli/templates/typescript', name), 'utf8');
  const { scripts } = JSON.parse(template('package.json.tmpl'));

  it('use no syntax that cmd.exe lacks', () => {
    for (const script of Object.values(scripts)) assert.doesNotMatch(script, /(?:^|&&)\s*\w+=|[$'`;]/);
  });

  it("give the command the package's tenant and module", async () => {
    const cwd = join(root, 'project');
    mkdirSync(cwd);
    writeFileSync(join(cwd, 'sutra.env'), template('sutra.env.tmpl').replaceAll('\n', '\r\n'));
    const [, envFile, program] = scripts.sutra.split(' ');
    const printed = await run(
      process.execPath,
      [envFile, '-p', '`${process.env.ENGINE_TENANT}/${process.env.ENGINE_MODULE}`'],
      { cwd, env },
    );
    assert.equal(printed.stdout, 'my-tenant/my-package\n');
    assert.equal(
      program,
      `node_modules/sutra-engine/${JSON.parse(readFileSync(join(projectDir, 'package.json'), 'utf8')).bin.sutra}`,
    );
  });
});
