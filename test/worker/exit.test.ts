import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { it } from 'node:test';
import { stopOnSignals } from '../../worker/index.ts';
import { programArguments } from '../support/program.ts';

it('stopOnSignals with exit ends a process that a timer keeps alive, after the stop', async (t) => {
  const child = spawn(process.execPath, programArguments(new URL('./exit-program.ts', import.meta.url)));
  t.after(() => child.kill('SIGKILL'));
  let output = '';
  child.stdout.on('data', (chunk) => (output += String(chunk)));
  await once(child.stdout, 'data');
  child.kill('SIGTERM');
  assert.deepEqual(await once(child, 'close'), [0, null]);
  assert.equal(output, 'ready\nstopped\n');
});

it('stopOnSignals refuses an option that it does not have', () => {
  assert.throws(() => stopOnSignals({ stop: async () => {} }, { exits: true }), /the only option/);
});
