/** Test runners and their fake timers are tried with the real tools, in test/fixtures/host. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { moduleOf, runtimeArguments } from '../support/program.ts';

it("runs in a host with its own flags and library settings, and stores a handler's result after a signal", async () => {
  const program = moduleOf(new URL('./host-program.ts', import.meta.url)).href;
  const args = [...runtimeArguments, '--input-type=module', '--eval', `import ${JSON.stringify(program)};`];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  assert.equal(stdout, `66.${'6'.repeat(31)}7 200\nstored of the host 2\n`);
});
