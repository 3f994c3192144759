/** An engine whose connections have taken all of its file descriptors, when it needs a package that it has not loaded yet. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { zipSync } from 'fflate';
import { anyDatabase } from '../../support/database.ts';
import { freePort, sutraCommand } from '../../support/engine-process.ts';
import { programArguments } from '../../support/program.ts';

/** Enough to start with. */
const MAX_DESCRIPTORS = 400;

/** Arguments of `sh`, before those of Node. */
const limited = ['-c', `ulimit -n ${MAX_DESCRIPTORS}; exec "$@"`, 'sh', process.execPath];

test('without descriptors an archive is read, and a schema is not found faulty but read afterwards', () => {
  const program = programArguments(new URL('./descriptors-program.ts', import.meta.url));
  const archive = Buffer.from(zipSync({ 'package.yaml': Buffer.from('{}') })).toString('base64');
  assert.deepEqual(JSON.parse(execFileSync('sh', [...limited, ...program, archive], { encoding: 'utf8' })), {
    without: { paths: ['package.yaml'], findings: 'EMFILE' },
    afterwards: { paths: ['package.yaml'], findings: [] },
  });
});

for (const target of anyDatabase()) {
  test(`without descriptors a request is answered, and later served, on ${target.name}`, async (context) => {
    const database = await target.create();
    const port = await freePort();
    const engine = spawn('sh', [...limited, ...sutraCommand, 'serve'], {
      env: { PATH: process.env['PATH'], SUTRA_HTTP_PORT: String(port), ...database.env },
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    const exited = once(engine, 'exit');
    context.after(async () => {
      engine.kill('SIGKILL');
      await exited;
      await database.drop();
    });
    const ended = exited.then(() => assert.fail('the engine has ended'));
    await Promise.race([once(engine.stdout, 'data'), ended]);

    // Those that it cannot take it closes or resets.
    const open = () => connect(port, '127.0.0.1').on('error', () => {});
    const first = open();
    const others = Array.from({ length: MAX_DESCRIPTORS }, () => open().resume());
    await Promise.race(others.map((socket) => new Promise((resolve) => socket.once('close', resolve))));
    first.write('GET /metrics HTTP/1.1\r\nhost: engine\r\n\r\n');
    assert.match(String(await Promise.race([once(first, 'data'), ended])), /^HTTP\/1\.1 (?:200|500) /);

    for (const socket of [first, ...others]) socket.destroy();
    const statusNow = () => fetch(`http://127.0.0.1:${port}/metrics`).then(({ status }) => status, String);
    for (let attempt = 1; (await statusNow()) !== 200; attempt += 1) {
      assert.ok(attempt < 100, 'it was never served');
      await delay(100);
    }
  });
}
