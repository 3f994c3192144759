import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { it } from 'node:test';
import { killTree } from './process-tree.ts';

/** Each generation starts the next in a session of its own. The last one echoes what it reads, and all end with that input. */
const GENERATION = `
  const left = Number(process.argv[1]) - 1;
  const options = { detached: true, stdio: [0, 1, 2, 3] };
  if (left > 0) child_process.spawn(process.execPath, [...process.execArgv, left], options);
  else new net.Socket({ fd: 3 }).pipe(process.stdout);`;

async function startFamily(test) {
  // The input has a pipe of its own. Node closes standard input when the child exits, which would end the descendants without a kill.
  const child = spawn(process.execPath, ['-e', GENERATION, '3'], {
    stdio: ['ignore', 'pipe', 'inherit', 'pipe'],
  });
  const input = child.stdio[3];
  test.after(() => input.destroy());
  const echo = async (text) => {
    input.write(text);
    return String(await once(child.stdout, 'data'));
  };
  await echo('ready');
  return { child, echo };
}

it('kills descendants in sessions of their own, and no other process', { timeout: 60_000 }, async (test) => {
  const [{ child }, other] = await Promise.all([startFamily(test), startFamily(test)]);
  // The pipes close only when every process that holds them has ended.
  const closed = once(child, 'close');
  await killTree(child.pid);
  assert.deepEqual(await closed, [null, 'SIGKILL']);
  assert.equal(await other.echo('alive'), 'alive');
});
