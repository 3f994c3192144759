/** Loading the engine, with its packages, leaves the built-in prototypes in the form in which V8 inlines their methods. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { moduleOf, runtimeArguments } from '../support/program.ts';

test('no built-in prototype has become a dictionary', async () => {
  const engine = moduleOf(new URL('../../server/engine.ts', import.meta.url));
  const program = `import(${JSON.stringify(engine.href)}).then(() => {
    const slow = [String, Number, Array, Object, Map, Set, Promise].filter((type) => !%HasFastProperties(type.prototype));
    console.log(JSON.stringify(slow.map((type) => type.name)));
  })`;
  const args = [...runtimeArguments, '--allow-natives-syntax', '--eval', program];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  assert.deepEqual(JSON.parse(stdout), []);
});
