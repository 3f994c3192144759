import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { createPackage } from '../../../cli/create-package.ts';
import { Client } from '../../../worker/index.ts';
import { projectDir, sutra } from '../../support/command.ts';
import { sutraCommand } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';

it('sutra dev follows each save, shows errors at their lines, and leaves nothing behind', async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'sutra-dev-'));
  await createPackage(join(root, 'orders'), { tenant: 'main', notation: 'flow' });
  const [flowFile, typesFile] = ['orders/flows/orders.yaml', 'types.ts'].map((path) => join(root, path));
  const flow = await readFile(flowFile, 'utf8');
  const args = [
    'dev',
    root,
    '--port',
    '0',
    '--types',
    typesFile,
    '--exec',
    'echo "worker $$ at $ENGINE_URL"; exec sleep 600',
  ];
  // The settings of a real engine, which may be in a developer's shell. Nothing opens this socket.
  const ofProduction = { SUTRA_DATASOURCE_URL: `postgres:///real?host=${root}`, SUTRA_AUTH_MODE: 'required' };
  const child = spawn(process.execPath, [...sutraCommand, ...args], {
    cwd: projectDir,
    env: { PATH: process.env['PATH'], SUTRA_DATA_DIR: 'memory:', ...ofProduction },
  });
  const closed = once(child, 'close');
  t.after(async () => {
    child.kill('SIGINT');
    await closed;
    await rm(root, { recursive: true });
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk));
  const printed = async (pattern) => {
    await eventually(
      () => pattern.test(output),
      () => output,
    );
    return pattern.exec(output);
  };
  const save = (text) => {
    output = '';
    return writeFile(flowFile, text);
  };

  const [, firstId] = await printed(/^deployed \S+orders as (dep-\w+)$/m);
  const [, workerPid, url] = await printed(/^worker (\d+) at (\S+)$/m);
  await printed(new RegExp(`^the console is at ${url}/console$`, 'm'));
  assert.match(output, /does not use sutra\.datasource\.url, sutra\.auth\.mode/);
  assert.equal((await fetch(`${url}/console`)).status, 200);
  const client = new Client({ baseUrl: url });
  const send = async (id) =>
    client.getInstance((await client.send('/channels/orders/requests', { id, amount: 1 })).instanceId);

  await save(flow.replace('call: checks', 'call: cheks'));
  await printed(/orders\/flows\/orders\.yaml:10:\d+ error .*cheks[^]*is not deployed/);
  assert.equal((await send('a')).deploymentId, firstId);

  await save(flow.replace('call: checks', 'call: registered:check').replace('timeout: PT1H', ''));
  await printed(/orders\.yaml:10:\d+ error SUTRA\.DEPLOYMENT\.REGISTERED_UNKNOWN.*\n {4}\w/);

  await save(
    flow.replace(
      '  - call: checks',
      '  - set: { added: 1 }\n  - wait: { timer: { after: =request.id } }\n  - call: checks',
    ),
  );
  await printed(/^wrote /m);
  assert.match(await readFile(typesFile, 'utf8'), /"added"\?: number;/);
  const { id, status } = await send('b');
  assert.equal(status, 'failed');
  await printed(
    new RegExp(`orders\\.yaml:11:\\d+ error SUTRA\\.CORE\\..*\\n {4}\\w.*\\n.*instance show ${id}`),
  );

  await save(flow);
  await printed(new RegExp(`as ${firstId}$`, 'm'));
  assert.equal((await send('c')).deploymentId, firstId);

  child.kill('SIGINT');
  assert.deepEqual(await closed, [0, null]);
  assert.throws(() => process.kill(Number(workerPid), 0), { code: 'ESRCH' });
});

it('sutra dev refuses a folder without a package, and one file of types for several', async () => {
  const [none, several] = await Promise.all([
    sutra(['dev', 'docs']),
    sutra(['dev', 'examples', '--types', 'x.ts']),
  ]);
  assert.deepEqual([none.code, several.code], [2, 2]);
  assert.match(none.stderr, /"docs" is no package.*PACKAGE_NOT_FOUND/);
  assert.match(several.stderr, /needs one package; name one of .*examples\/saga/);
});
