/** An engine whose connections have taken all of its file descriptors, when it needs a package that it has not loaded yet. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { anyDatabase } from '../support/database.ts';
import { freePort, sutraCommand } from '../support/engine-process.ts';

/** Enough to start with. */
const MAX_DESCRIPTORS = 400;

for (const target of anyDatabase()) {
  test(`without descriptors a request is answered, and later served, on ${target.name}`, async (context) => {
    const database = await target.create();
    const port = await freePort();
    const limited = ['-c', `ulimit -n ${MAX_DESCRIPTORS}; exec "$@"`, 'sh', process.execPath];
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
