/** The first worker and client of docs/workers.md run as they are written, in both languages. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { hasPython, PYTHON_ENV } from '../python/python.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';

const page = readFileSync(new URL('../../docs/workers.md', import.meta.url), 'utf8');
const LANGUAGES = [
  {
    name: 'js',
    command: process.execPath,
    flags: ['--input-type=module', '--eval'],
    printed: '{ score: 90 }\n',
  },
  ...(hasPython ? [{ name: 'python', command: 'python3', flags: ['-c'], printed: "{'score': 90}\n" }] : []),
];

for (const target of anyDatabase()) {
  it(`runs the guide's workers and clients, on ${target.name}`, async (t) => {
    const engine = await TestEngine.start({ database: await target.open() });
    t.after(() => engine.stop());
    for (const { name, command, flags, printed } of LANGUAGES) {
      const blocks = page.matchAll(new RegExp(`\`\`\`${name}\n([^]*?)\`\`\``, 'g'));
      const [worker, client] = [...blocks].map(([, text]) => [
        ...flags,
        text.replace('http://127.0.0.1:8080', engine.url),
      ]);
      const working = spawn(command, worker, { env: PYTHON_ENV, stdio: 'inherit' });
      const exited = once(working, 'exit');
      const { stdout } = await promisify(execFile)(command, client, { env: PYTHON_ENV }).finally(() =>
        working.kill('SIGTERM'),
      );
      assert.deepEqual([stdout, await exited], [printed, [0, null]]);
    }
  });
}
