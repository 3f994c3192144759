/** The commands that change many instances by an operation in the engine, and those that steer it. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, before, describe, it } from 'node:test';
import { progressLine } from '../../../cli/operate/operations/follow.ts';
import { begin, NO_FLOW, OPERATIONS, reached, shop } from '../../server/api/operations/stock.ts';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { sutraCommand } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

for (const target of anyDatabase()) {
  describe('the commands for operations on sets', () => {
    let engine;
    before(async () => (engine = await TestEngine.start({ database: await target.open() })));
    after(() => engine.stop());
    const run = (line) => sutra(line.split(' '), { ENGINE_URL: engine.url });

    it('try every instance as scripts expect, and pause only when they are asked to', async () => {
      await engine.deploy(shop('broken'));
      const ids = await begin(engine, 'broken', 60, { way: 'none' });
      const all = await run('instance retry --process broken --json');
      assert.deepEqual([all.code, all.stderr], [1, '']);
      assert.deepEqual(JSON.parse(all.stdout), {
        ...{ isDryRun: false, doneCount: 0, notDoneCount: 60 },
        results: ids.map((instanceId) => ({ instanceId, status: 'failed', error: null })),
      });
      const plain = await run('instance retry --process broken');
      assert.equal(plain.stdout, '60 instances: 0 done, 60 failed again\n');
      assert.equal(plain.stderr.match(/^warning: (\d+) of \1 instances .* --stop-when-failing/gm).length, 1);
      const stopped = await run('instance retry --process broken --stop-when-failing');
      assert.doesNotMatch(stopped.stderr, /warning/);
      assert.deepEqual([stopped.code, stopped.stdout], [1, '50 instances: 0 done, 50 failed again\n']);
      const [, id] = /MOSTLY_FAILING\]\n {2}sutra operation resume\|cancel (\S+)\n$/.exec(stopped.stderr);
      assert.match(
        (await run('operation list --state paused')).stdout,
        new RegExp(`^${id} +retry +paused .* 60 +0 +50`, 'm'),
      );
      const resumed = await run(`operation resume ${id} --keep-going --wait`);
      assert.equal(resumed.code, 1);
      assert.match(
        resumed.stdout,
        new RegExp(`^progress +\\[#{30}\\] 60 of 60, 60 failed\nfailures +60  ${NO_FLOW}$`, 'm'),
      );
    });

    it('move and cancel what a filter finds', async () => {
      await engine.deploy(shop('fine'));
      const [id] = await begin(engine, 'fine', 3, { way: 'pick' });
      await begin(engine, 'fine', 1);
      assert.equal((await run(`instance move ${id} --process fine --from pick --to pack`)).code, 2);
      const moved = await run('instance move --process fine --from pick --to pack');
      assert.deepEqual(moved, { code: 0, stdout: '3 instances: 3 done\n', stderr: '' });
      const { stdout } = await run('instance cancel --process fine --reason recall --detach');
      const { succeeded, reason } = await reached(engine, stdout.trim());
      assert.deepEqual([succeeded, reason], [4, 'recall']);
    });

    it('pause the operation on Ctrl-C, and report what was done', async () => {
      await engine.deploy(shop('slow'));
      await begin(engine, 'slow', 200);
      const words = ['instance', 'cancel', '--process', 'slow', '--concurrency', '1', '--url', engine.url];
      const child = spawn(process.execPath, [...sutraCommand, ...words], {
        stdio: ['ignore', 'pipe', 'ignore'],
      });
      const [output, exited] = [child.stdout.toArray(), once(child, 'exit')];
      const { id } = await eventually(async () =>
        (await engine.get(`${OPERATIONS}?state=running`)).body.operations.find(
          ({ succeeded }) => succeeded > 10,
        ),
      );
      child.kill('SIGINT');
      assert.deepEqual(await exited, [1, null]);
      const { state, succeeded } = await reached(engine, id);
      assert.deepEqual(
        [state, (await output).join('')],
        ['paused', `${succeeded} instances: ${succeeded} done\n`],
      );
    });
  });
}

it('the progress bar counts failures as progress', () => {
  assert.match(
    progressLine({ matched: 100, succeeded: 40, failed: 10 }),
    /^\[#{15}\.{15}\] 50 of 100, 10 failed$/,
  );
});
