/** `sutra explain`, `sutra deploy --watch` and `sutra undeploy`. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { createPackage } from '../../../cli/create-package.ts';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { freePort, sutraCommand } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

let root;
before(async () => (root = await mkdtemp(join(tmpdir(), 'sutra-commands-'))));
after(() => rm(root, { recursive: true }));

it('sutra explain prints exact values, says why one is null, and goes on after an error', async () => {
  const context = join(root, 'variables.json');
  await writeFile(context, '{"order": {"price": 12345678901234567890.1}}');
  assert.deepEqual(await sutra(['explain', '=order.price + 0.2', '--context', context]), {
    code: 0,
    stdout: '12345678901234567890.3\n',
    stderr: '',
  });
  const input = '1 + )\n\nmissing + 1\ncount(for i in 1..100000000 return i)\nis blank(" ")\n';
  const piped = spawnSync(process.execPath, [...sutraCommand, 'explain', '--camunda'], {
    input,
    encoding: 'utf8',
  });
  assert.deepEqual([piped.status, piped.stdout], [1, 'null\ntrue\n']);
  assert.match(
    piped.stderr,
    /SYNTAX_INVALID\]\n {2}1 \+ \)\n {6}\^\n[^]*`missing`.*\[NAME\][^]*EVALUATION_FAILED/,
  );
  await writeFile(context, '[1]');
  const refused = await sutra(['explain', '1', '--context', context]);
  assert.deepEqual([refused.code, /SUTRA.CLI.INPUT_INVALID/.test(refused.stderr)], [2, true]);
});

for (const target of anyDatabase()) {
  it('sutra deploy --watch waits for the engine and follows each save; sutra undeploy drains the last', async (t) => {
    const folder = join(root, 'orders');
    await createPackage(folder, { tenant: 'main', notation: 'flow' });
    const port = await freePort();
    const env = { ENGINE_URL: `http://127.0.0.1:${port}` };
    const child = spawn(process.execPath, [...sutraCommand, 'deploy', '--watch', folder], { env });
    const closed = once(child, 'close');
    const stop = () => (child.kill('SIGINT'), closed);
    t.after(stop);
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk));
    const printed = async (pattern) => {
      const match = await eventually(
        () => pattern.exec(output),
        () => output,
        60_000,
      );
      output = '';
      return match[1];
    };

    await printed(/no engine answers.*trying again/);
    const engine = await TestEngine.start({
      database: await target.open(),
      env: { SUTRA_HTTP_PORT: String(port) },
    });
    t.after(() => engine.stop());
    const firstId = await printed(/^deployed \S+ as (dep-\w+)$/m);
    await writeFile(join(folder, 'flows/broken.yaml'), 'steps: [{ call: nowhere }]');
    await printed(/broken\.yaml:1:\d+ error [^]*is not deployed/);
    await rm(join(folder, 'flows/broken.yaml'));
    await appendFile(join(folder, 'flows/orders.yaml'), '# changed\n');
    const lastId = await printed(new RegExp(`^deployed \\S+ as (?!${firstId})(dep-\\w+)$`, 'm'));
    await stop();

    const order = () => engine.post('/channels/orders/requests', { id: 'A', amount: 1 });
    const { instanceId } = (await order()).body;
    assert.deepEqual(await sutra(['undeploy', 'main/orders'], env), {
      code: 0,
      stdout: `${lastId} is draining\n`,
      stderr: '',
    });
    const [again, byId, wrong] = await Promise.all(
      [['main/orders'], [firstId, '--json'], ['../orders']].map((words) =>
        sutra(['undeploy', ...words], env),
      ),
    );
    assert.deepEqual([again.code, byId.code, JSON.parse(byId.stdout).id, wrong.code], [1, 0, firstId, 2]);
    assert.match(again.stderr, /main\/orders has no active deployment/);
    assert.ok((await order()).status >= 400);
    await engine.complete(await engine.fetchTask('checks'), { approved: true });
    assert.equal((await engine.instance(instanceId)).status, 'completed');
  });
}
