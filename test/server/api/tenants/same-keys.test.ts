/** A batch finds duplicates among its own turns by keys in memory. Those keys hold the tenant and the module, as the tables do. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { pathOf, PLACES } from './two-tenants.ts';

const KEYS = Array.from({ length: 12 }, (_, index) => `key-${index}`);
const channel = (place, name, more = '') =>
  `  - { name: ${name}, transport: http, bind: 'POST ${pathOf(place)}/${name}', ack-mode: on-persist${more} }`;
const files = (place) => ({
  'package.yaml': JSON.stringify({ labels: { ...place, version: '1' } }),
  'channels.yaml': [
    'channels:',
    channel(place, 'keyed'),
    channel(place, 'unique'),
    channel(place, 'early', ', buffer: PT1H'),
  ].join('\n'),
  'flows/keyed.yaml': 'steps: [{ start: keyed }]',
  'flows/unique.yaml': `steps:
  - { start: unique, variable: order, alias: { id: { expression: =order.id, unique: true } } }
  - wait: [{ channel: early, variable: paid, alias: { id: =paid.other } }, { timer: P1D }]`,
});

for (const target of anyDatabase()) {
  describe(`the same key from several tenants and modules at once, on ${target.name}`, () => {
    let engine: TestEngine;
    before(async () => {
      engine = await TestEngine.start({ database: await target.open() });
      for (const place of PLACES) await engine.deploy(files(place));
    });
    after(() => engine.stop());

    /** Each place sends each key, all at once. Over connections that are open already, the requests share batches. */
    async function atOnce(send) {
      const requests = KEYS.flatMap((key) => PLACES.map((place) => ({ place, key })));
      await Promise.all(requests.map(() => engine.get('/sutra/health/live')));
      return Promise.all(requests.map(({ place, key }) => send(place, key)));
    }

    function assertAllNew(answers, status, idField) {
      for (const answer of answers) {
        assert.deepEqual(
          [answer.status, answer.body.duplicate],
          [status, false],
          JSON.stringify(answer.body),
        );
      }
      assert.equal(new Set(answers.map(({ body }) => body[idField])).size, answers.length);
    }

    it('starts an instance for each message', async () => {
      const answers = await atOnce((place, key) =>
        engine.post(`${pathOf(place)}/keyed`, {}, { 'idempotency-key': key }),
      );
      assertAllNew(answers, 202, 'instanceId');
    });

    it('gives each its own unique alias', async () => {
      assertAllNew(
        await atOnce((place, id) => engine.post(`${pathOf(place)}/unique`, { id })),
        202,
        'instanceId',
      );
    });

    it('buffers each message that comes early', async () => {
      const answers = await atOnce((place, key) =>
        engine.post(`${pathOf(place)}/early`, { other: `not-${key}` }, { 'idempotency-key': key }),
      );
      assertAllNew(answers, 202, 'messageId');
    });

    it('makes a run for each, and a step in each run', async () => {
      const runs = await atOnce((place, key) =>
        engine.post('/sutra/runs', { name: 'mail', idempotencyKey: `mail ${key}`, ...place }),
      );
      assertAllNew(runs, 201, 'id');
      const step = { channel: 'mail', input: {}, idempotencyKey: 'same' };
      const add = (fields) =>
        Promise.all(runs.map(({ body }) => engine.post(`/sutra/runs/${body.id}/steps`, fields)));
      // The first steps wait for their channels to be made, and so share no batch.
      await add({ ...step, idempotencyKey: 'first' });
      assertAllNew(await add(step), 201, 'id');
    });
  });
}
