/** The commands that check a change. The page "Changing a running system" has their usual course. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { it } from 'node:test';
import { booking, filesOf } from '../../definitions/checks/changes/versions.ts';
import { projectDir, sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { sutraCommand } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

async function folderOf(test, version) {
  const folder = await mkdtemp(join(tmpdir(), 'sutra-change-'));
  test.after(() => rm(folder, { recursive: true }));
  for (const [path, text] of Object.entries(filesOf(version))) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), text);
  }
  return folder;
}

it('lint --against fails if the earlier version has an error', async (test) => {
  const broken = await folderOf(test, booking('amount', { channels: [] }));
  const { code, stderr } = await sutra([
    'lint',
    await folderOf(test, booking('amount')),
    '--against',
    broken,
  ]);
  assert.equal(code, 2);
  assert.match(stderr, /nothing was compared[^]*book/);
});

for (const target of anyDatabase()) {
  it(`a harmful deployment fails and a watch that accepts it warns, both on standard error, on ${target.name}`, async (test) => {
    const engine = await TestEngine.start({ database: await target.open() });
    test.after(() => engine.stop());
    await engine.deploy(filesOf(booking('amount')));
    await engine.post('/sutra/processes/m/start', {});
    const args = ['deploy', await folderOf(test, booking('cents')), '--url', engine.url];
    const conflict = /CONTRACT_BROKEN Channel "book".*1 instance.*"cents"/;
    for (const flags of [[], ['--strict']]) {
      const { code, stdout, stderr } = await sutra([...args, ...flags]);
      assert.deepEqual([code, stdout], [2, '']);
      assert.match(stderr, conflict);
      assert.match(stderr, /--accept SUTRA.CHANGE.CONTRACT_BROKEN /);
    }
    const unused = { module: 'linted', channels: [{ name: 'idle', transport: 'http' }] };
    const linted = await sutra(['deploy', await folderOf(test, unused), '--url', engine.url]);
    assert.equal(linted.code, 0);
    assert.match(linted.stderr, /warning SUTRA.LINT.CHANNEL_UNUSED/);

    args.push('--accept', 'SUTRA.CHANGE.CONTRACT_BROKEN');
    const child = spawn(process.execPath, [...sutraCommand, ...args, '--watch'], { cwd: projectDir });
    const closed = once(child, 'close');
    let printed = '';
    child.stderr.on('data', (chunk) => (printed += chunk));
    await eventually(
      () => conflict.test(printed),
      () => printed,
    ).finally(() => child.kill());
    await closed;
  });
}
