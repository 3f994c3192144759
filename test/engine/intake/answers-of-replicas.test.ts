/** A sender waits at one replica while the other one runs its instance. Payloads are encrypted, and no ended instance is kept. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { sweeper } from '../../features/erasure/people.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

const ENV = {
  SUTRA_INSTANCE_RETENTION: 'PT0S',
  SUTRA_COMPAT_CAMUNDA8: 'true',
  SUTRA_ENCRYPTION_KEYS: 'env:KEYS',
  KEYS: `first:${Buffer.from('0123456789abcdefghijklmnopqrstuv').toString('base64')}`,
};

const WORK = { call: 'work', output: 'done' };
const REPLY = { reply: '=done' };
const alias = { ref: '=payload.ref' };
const FLOWS = {
  quote: [{ start: 'quote' }, WORK, REPLY],
  early: [{ start: 'early' }, WORK, REPLY, { id: 'again', ...WORK }],
  silent: [{ start: 'silent' }, WORK],
  swept: [{ start: 'swept' }, WORK],
  dialogue: [
    { start: 'dialogue', alias },
    WORK,
    REPLY,
    { wait: 'more', alias },
    { id: 'again', ...WORK },
    { id: 'second', ...REPLY },
  ],
  direct: [WORK],
};
const inbound = ['quote', 'early', 'silent', 'swept', 'dialogue', 'more'].map((name) => ({
  name,
  transport: 'http',
  bind: `POST /${name}`,
}));
const FILES = {
  'package.yaml': 'labels: { tenant: test, module: main, version: 1.0.0 }\nretention: { swept: PT0S }',
  'channels.yaml': JSON.stringify({ channels: [...inbound, { name: 'work', transport: 'pull' }] }),
  ...Object.fromEntries(
    Object.entries(FLOWS).map(([name, steps]) => [`flows/${name}.yaml`, JSON.stringify({ steps })]),
  ),
};

for (const target of postgresqlOnly()) {
  describe(`answers through two replicas on ${target.name}`, () => {
    let store, one, other;
    before(async () => {
      store = await target.create();
      one = await TestEngine.start({ database: await store.open(), env: ENV });
      await one.deploy(FILES);
      other = await TestEngine.start({ database: await store.open(), env: ENV });
    });
    after(async () => {
      await Promise.all([one.stop(), other?.stop()]);
      await store.drop();
    });

    const ask = async (channel, key?) =>
      (await one.post(`/${channel}`, { ref: 'a' }, key && { 'idempotency-key': key })).body;
    const work = async (n, engine = other) => engine.complete(await engine.fetchTask('work'), { n });
    const cancel = async () =>
      other.post(`/sutra/instances/${(await other.fetchTask('work')).instanceId}/cancel`, {});
    const sweep = () => sweeper(other, ENV).sweep();

    it('a start gets its reply, with a key and without', async () => {
      for (const key of [undefined, 'quote']) {
        const [answer] = await Promise.all([ask('quote', key), work(1)]);
        assert.deepEqual(answer, { n: 1 });
      }
    });

    it('a reply on the other replica is not overtaken by the end on this one', async () => {
      const held = ask('early');
      await work(1);
      await work(2, one);
      assert.deepEqual(await held, { n: 1 });
    });

    it('a message that resumes an instance gets the next reply, and duplicates keep theirs after the notes have gone', async () => {
      const [first] = await Promise.all([ask('dialogue', 'first'), work(1)]);
      const [second, twin] = await Promise.all([ask('more', 'second'), ask('more', 'second'), work(2)]);
      assert.deepEqual([first, second, twin], [{ n: 1 }, { n: 2 }, { n: 2 }]);
      const { knex } = one.engine.database;
      await knex.raw("UPDATE inbox SET received_at = received_at - interval '6 minutes'");
      await sweep();
      assert.deepEqual(await knex('inbox').where({ tenant: '' }).whereNotNull('reply'), []);
      assert.deepEqual([await ask('dialogue', 'first'), await ask('more', 'second')], [first, second]);
    });

    it('a request and its duplicates learn how the instance ended, whether its commit or a sweep deleted it', async () => {
      for (const channel of ['silent', 'swept']) {
        for (const [status, end] of Object.entries({ completed: () => work(1), terminated: cancel })) {
          const [answer] = await Promise.all([ask(channel, status), end().then(sweep)]);
          assert.equal((await one.get(`/sutra/instances/${answer.instanceId}`)).status, 404);
          assert.deepEqual([answer.status, (await ask(channel, status)).status], [status, status]);
        }
      }
    });

    it('an erased instance is said neither to run nor to have completed', async () => {
      const held = ask('silent', 'erased');
      const { instanceId } = await other.fetchTask('work');
      assert.equal((await other.post(`/admin/instances/${instanceId}/erase`, {})).status, 200);
      assert.deepEqual(await held, { instanceId, duplicate: false });
      const { code, attributes } = await ask('silent', 'erased');
      assert.deepEqual([code, attributes.instanceId], ['SUTRA.INBOUND.CONTENT_NOT_COMPARED', instanceId]);
    });

    it('a client of Camunda 8 learns that the awaited instance was cancelled', async () => {
      const start = { processDefinitionId: 'direct', tenantId: 'test', awaitCompletion: true };
      const [answer] = await Promise.all([one.post('/v2/process-instances', start), cancel()]);
      assert.match(answer.body.detail, /it is terminated/);
    });

    it('a client of Camunda 8 learns that its instance completed, and which setting deleted the result', async () => {
      const start = { processDefinitionId: 'direct', tenantId: 'test', awaitCompletion: true };
      const [answer] = await Promise.all([one.post('/v2/process-instances', start), work(1)]);
      assert.match(answer.body.detail, /has completed.*sutra\.instance\.retention/);
    });
  });
}
