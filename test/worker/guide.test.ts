/** The first worker and client of docs/workers.md run as they are written, in both languages, behind nginx and through a restart. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { hasPython, PYTHON_ENV } from '../python/python.ts';
import { anyDatabase } from '../support/database.ts';
import { freePort } from '../support/engine-process.ts';
import { TestEngine } from '../support/engine.ts';
import { hasNginx, startPlainNginx } from '../support/own-servers.ts';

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
    const [store, port] = [await target.createInProcess(), await freePort()];
    const startEngine = async () =>
      TestEngine.start({ database: await store.open(), env: { SUTRA_HTTP_PORT: String(port) } });
    let engine = await startEngine();
    const nginx = hasNginx ? await startPlainNginx(engine.url) : null;
    t.after(() => Promise.all([nginx?.stop(), engine.stop()]).finally(() => store.drop()));
    const env = { ...PYTHON_ENV, ENGINE_URL: (nginx ?? engine).url };
    for (const { name, command, flags, printed } of LANGUAGES) {
      const blocks = page.matchAll(new RegExp(`\`\`\`${name}\n([^]*?)\`\`\``, 'g'));
      const [worker, client] = [...blocks].map(([, text]) => [...flags, text]);
      const working = spawn(command, worker, { env, stdio: 'inherit' });
      const exited = once(working, 'exit');
      const ask = async (args) => (await promisify(execFile)(command, args, { env })).stdout;
      try {
        assert.equal(await ask(client), printed);
        await engine.stop();
        const asked = ask(client.map((arg) => arg.replace('order-', 'later-')));
        engine = await startEngine();
        assert.equal(await asked, printed);
      } finally {
        working.kill('SIGTERM');
      }
      assert.deepEqual(await exited, [0, null]);
    }
  });
}
