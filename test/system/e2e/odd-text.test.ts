/** Legal requests with text or values that PostgreSQL or UTF-8 cannot hold as they are. None becomes a 500. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { keyOf } from '../../../server/api/camunda/v8/keys.ts';
import { testDatabases, type InProcessDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { call, flows, packageFiles, start } from '../../support/packages.ts';

const TASKS = '/sutra/external-tasks';
/** Three bytes a character, and nothing to compress. */
const wide = (seed: string): string =>
  encodeURIComponent(
    String.fromCharCode(
      ...Array.from(
        { length: 500 },
        (_, index) =>
          0x4e00 +
          (createHash('sha256')
            .update(seed + index)
            .digest()
            .readUInt16BE() %
            20_000),
      ),
    ),
  );

for (const target of testDatabases()) {
  describe(`odd text and values on ${target.name}`, () => {
    let store: InProcessDatabase;
    let engine: TestEngine;
    before(async () => {
      store = await target.createInProcess();
      engine = await TestEngine.start({
        database: await store.open(),
        env: { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' },
      });
      await engine.deploy(
        packageFiles({
          channels:
            "  - { name: in, transport: http, bind: 'POST /channels/in', ack-mode: on-persist }\n  - { name: work, transport: pull }",
          processes: {
            one: `${start('in')}${call('do', 'work')}<endEvent id="end"/>${flows('start -> do', 'do -> end')}`,
          },
        }),
      );
    });
    after(async () => {
      await engine.stop();
      await store.drop();
    });
    const send = (path: string, body: Buffer, type: string) =>
      fetch(engine.url + path, { method: 'POST', body, headers: { 'content-type': type } });
    const nextTask = async () => {
      await engine.post('/channels/in', {});
      return (await engine.fetchTask('work')).id;
    };
    const lastError = async (id: string) => (await engine.get(`${TASKS}/${id}`)).body.lastError;

    it('a message is read in the charset that it declares, or refused', async () => {
      const answer = await send(
        '/channels/in',
        Buffer.from('4be473653b80', 'hex'),
        'text/csv; charset=windows-1252',
      );
      const { variables } = await engine.instance((await answer.json()).instanceId);
      assert.ok(JSON.stringify(variables).includes('"Käse;€"'), JSON.stringify(variables));
      await engine.fetchTask('work');
      const dos = await send('/channels/in', Buffer.from('4b847365', 'hex'), 'text/csv; charset=cp437');
      assert.match(
        JSON.stringify((await engine.instance((await dos.json()).instanceId)).variables),
        /"Käse"/,
      );
      await engine.fetchTask('work');
      assert.equal((await send('/channels/in', Buffer.from([0x84]), 'text/csv; charset=x-none')).status, 415);
    });

    const message = 'a\0b \\u0000 😀 cut \ud83d';
    const kept = 'a\ufffdb \\u0000 😀 cut \ufffd';
    const proof = { workerId: 'worker-1', errorMessage: message, errorDetails: message, retries: 0 };
    for (const [api, report] of [
      ['our own API', (id: string) => engine.post(`${TASKS}/${id}/failure`, proof)],
      [
        'a list',
        (id: string) =>
          engine.post(`${TASKS}/failure`, {
            workerId: 'worker-1',
            tasks: [{ id, errorMessage: message, retries: 0 }],
          }),
      ],
      ['Camunda 7', (id: string) => engine.post(`/engine-rest/external-task/${id}/failure`, proof)],
      ['Camunda 8', (id: string) => engine.post(`/v2/jobs/${keyOf(id)}/failure`, { errorMessage: message })],
    ] as const) {
      it(`a failure with a NUL and half an emoji is taken by ${api}`, async () => {
        const id = await nextTask();
        assert.ok((await report(id)).status < 300);
        assert.equal(await lastError(id), kept);
      });
    }

    it('a failure whose bytes are not UTF-8 is taken, but a result is not', async () => {
      const id = await nextTask();
      const body = (field: string) => Buffer.from(`{"workerId":"worker-1","${field}":"K\xe4se"}`, 'latin1');
      assert.equal((await send(`${TASKS}/${id}/complete`, body('result'), 'application/json')).status, 400);
      assert.equal(
        (await send(`${TASKS}/${id}/failure`, body('errorMessage'), 'application/json')).status,
        200,
      );
      assert.equal(await lastError(id), 'K\ufffdse');
    });

    for (const [what, method, path, body] of [
      ['the year 0', 'GET', '/sutra/instances?createdAfter=0001-01-01T00:00:00%2B01:00'],
      ['the year 10000', 'GET', '/sutra/incidents?createdBefore=9999-12-31T23:59:59-05:00'],
      [
        'the year 10000 in Camunda 7',
        'GET',
        '/engine-rest/external-task?lockExpirationBefore=9999-12-31T23:59:59.000-0500',
      ],
      [
        'a key too long for its index',
        'PUT',
        `/admin/data-stores/${wide('a')}/records/${wide('b')}?tenant=test`,
        { value: 1 },
      ],
    ] as const) {
      it(`${what} is refused with a code`, async () => {
        const answer = await engine.call(method, path, body);
        assert.ok(answer.status === 422 || answer.status === 400);
        assert.equal(answer.headers.get('sutra-code') ?? answer.body.code, 'SUTRA.STORE.VALUE_REFUSED');
      });
    }
  });
}
