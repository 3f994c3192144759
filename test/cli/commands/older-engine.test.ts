/** What a command says when the engine does not know something that it has sent (C5 of `engine-client.ts`). */
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { nodeFetch } from '../../../base/http/node-fetch.ts';
import { EngineClient } from '../../../cli/client/engine-client.ts';
import { sutra } from '../../support/command.ts';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

const ADVICE = /\. If the address is right, the engine is older than this command: upgrade the engine$/;
const ID = '018f0001-0000-7000-8000-000000000099';

describe('a refusal of the engine', () => {
  let engine;
  let client;
  before(async () => {
    engine = await TestEngine.start({ database: await testDatabases()[0].open() });
    client = new EngineClient({
      url: new URL(engine.url),
      key: undefined,
      fetch: nodeFetch(() => undefined),
    });
  });
  after(() => engine.stop());

  for (const [what, code, call] of [
    ['route', 'SUTRA.HTTP.ROUTE_UNKNOWN', () => client.get('/sutra/later')],
    ['method', 'SUTRA.HTTP.METHOD_NOT_ALLOWED', () => client.patch('/sutra/instances', {})],
    ['parameter', 'SUTRA.HTTP.QUERY_INVALID', () => client.get('/sutra/instances', { later: '1' })],
    ['field', 'SUTRA.HTTP.FIELD_UNKNOWN', () => client.post('/sutra/jobs', { channel: 'a', later: 1 })],
    [
      'field of a task',
      'SUTRA.EXTERNAL_TASK.REQUEST_INVALID',
      () => client.post(`/admin/external-tasks/${ID}/retries`, { later: 1 }),
    ],
  ]) {
    it(`keeps its code and says to upgrade the engine, for an unknown ${what}`, () =>
      assert.rejects(call(), { code, message: ADVICE }));
  }

  it('says nothing of an upgrade for a wrong value, or for something that does not exist', async () => {
    for (const [code, call] of [
      ['SUTRA.HTTP.QUERY_INVALID', () => client.get('/sutra/instances', { status: 'it is unknown' })],
      [
        'SUTRA.EXTERNAL_TASK.REQUEST_INVALID',
        () => client.post(`/admin/external-tasks/${ID}/retries`, { retries: 'many' }),
      ],
      ['SUTRA.INSTANCE.NOT_FOUND', () => client.get(`/sutra/instances/${ID}`)],
    ])
      await assert.rejects(call(), (error) => error.code === code && !error.message.includes('upgrade'));
  });

  it('says that a refused key is unused, without which the SDKs of 0.8.0 would report a success', async () => {
    const { body } = await engine.post(`/sutra/instances/${ID}/cancel`, {}, { 'idempotency-key': 'first' });
    assert.deepEqual([body.code, body.attributes.isKeyUnused], ['SUTRA.INSTANCE.NOT_FOUND', true]);
  });

  it("says nothing of an upgrade for an unknown field in the user's file", async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'sutra-older-'));
    t.after(() => rm(folder, { recursive: true }));
    const file = join(folder, 'given.json');
    await writeFile(file, '{"processId": "order", "importId": "1", "chanel": "a"}');
    for (const words of [['contract', 'publish'], ['import-instances']]) {
      const { stdout, stderr } = await sutra([...words, file, '--url', engine.url]);
      assert.match(stdout + stderr, /SUTRA\.HTTP\.FIELD_UNKNOWN/);
      assert.doesNotMatch(stdout + stderr, /upgrade/);
    }
  });
});

describe('a command that an older engine refuses', () => {
  for (const [line, status, code, detail] of [
    ['job enqueue mail', 404, 'SUTRA.HTTP.ROUTE_UNKNOWN', 'there is no route "/sutra/jobs"'],
    ['instance list', 400, 'SUTRA.HTTP.QUERY_INVALID', 'query parameter "partial" is unknown'],
    // This engine takes the path for an id, and so sends no warnings.
    ['instance list --element review/check', 200, 'SUTRA.CLI.ANSWER_UNEXPECTED', ''],
  ]) {
    it(`tries no other way: sutra ${line}`, async (t) => {
      let requestCount = 0;
      const server = createServer((request, response) => {
        requestCount += 1;
        request.resume();
        response.writeHead(status, { connection: 'close' }).end(JSON.stringify({ code, detail }));
      });
      await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
      t.after(() => new Promise((resolve) => server.close(resolve)));
      const { stderr } = await sutra([
        ...line.split(' '),
        '--url',
        `http://127.0.0.1:${server.address().port}`,
      ]);
      assert.ok(stderr.endsWith(`upgrade the engine [${code}]\n`), stderr);
      assert.equal(requestCount, 1);
    });
  }
});
