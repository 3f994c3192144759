/** The Python client confirms its own repeat where the engine cannot compare it with the first try, but not another call's. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { listen } from '../support/lines.ts';
import { hasPython, PYTHON_ENV } from './python.ts';

const PROGRAM = `
import sys, sutra
client = sutra.Client(base_url=sys.argv[1])
client.start("direct", {"otp": 1})
client.send_many("/pay", [{"body": {"otp": otp}} for otp in (2, 3, 4)])
client.send("/pay", {"otp": 5}, idempotency_key="mine")
try:
    client.send("/pay", {"otp": 5}, idempotency_key="mine")
except sutra.CallError as error:
    print(error.code)
`;

for (const target of hasPython ? anyDatabase() : [])
  it('starts each instance with a transient value once, although every first answer is lost', async (t) => {
    const engine = await TestEngine.start({ database: await target.open() });
    t.after(() => engine.stop());
    const variables = 'variables: { otp: { transient: true } }';
    await engine.deploy({
      'package.yaml': "labels: { tenant: default, module: default, version: '1' }",
      'channels.yaml': 'channels: [{ name: pay, transport: http, bind: POST /pay, ack-mode: on-persist }]',
      'flows/pay.yaml': `${variables}\nsteps: [{ start: pay, merge: true }]`,
      'flows/direct.yaml': `${variables}\nsteps: [{ end: done }]`,
    });
    const seen = new Set();
    const forward = async (request, response) => {
      const body = await text(request);
      const { host: _, ...headers } = request.headers;
      const answer = await engine.post(request.url, body, headers);
      if (seen.has(body))
        response
          .writeHead(answer.status, { 'content-type': 'application/json' })
          .end(JSON.stringify(answer.body));
      else response.writeHead(502).end();
      seen.add(body);
    };
    const proxy = createServer((request, response) => void forward(request, response));
    await listen(t, proxy);
    const url = `http://127.0.0.1:${proxy.address().port}`;
    const { stdout } = await promisify(execFile)('python3', ['-c', PROGRAM, url], { env: PYTHON_ENV });
    assert.equal(stdout, 'SUTRA.INBOUND.CONTENT_NOT_COMPARED\n');
    assert.equal((await engine.get('/sutra/instances')).body.instances.length, 5);
  });
