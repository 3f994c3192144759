/** Several senders wait for one instance. They wait at one replica, and workers may report to the other. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { withEngine } from '../store/on-url.ts';
import { TcpProxy } from '../store/tcp-proxy.ts';

const alias = { ref: '=payload.ref' };
const wait = (channel, id = channel) => ({ wait: channel, id, alias });
const work = (id) => ({ call: id, id, output: 'done' });
const reply = (text) => ({ reply: `="${text}"`, id: text });
const BUYING = [wait('buyer'), work('one'), reply('bought')];
const againstBuyer = (...steps) => ({ parallel: { any: [BUYING, steps] } });
const FLOWS = {
  'lost-race': [
    reply('opened'),
    againstBuyer(work('two'), reply('too-late'), { ...work('two'), id: 'tidy' }),
  ],
  deal: [
    reply('opened'),
    {
      parallel: [
        [wait('buyer'), work('one'), reply('bought')],
        [wait('seller'), reply('sold')],
      ],
    },
  ],
  fork: [
    {
      parallel: [
        [work('one'), reply('for-start')],
        [wait('seller'), reply('sold')],
      ],
    },
  ],
  nested: [wait('seller'), reply('sold'), reply('for-start')],
  callback: [wait('seller'), reply('called-back')],
  race: [
    {
      parallel: {
        any: [
          [wait('seller'), reply('called-back')],
          [work('one'), reply('other')],
        ],
      },
    },
  ],
  barrier: [reply('opened'), { parallel: [[wait('buyer')], [wait('seller')]] }, reply('both')],
  handler: [
    reply('opened'),
    { try: [wait('buyer'), work('one'), reply('bought')], 'on-error': { steps: [reply('sorry')] } },
  ],
  each: [
    reply('opened'),
    {
      'for-each': 'n',
      in: '=[1, 2]',
      steps: [wait('buyer'), { ...work('one'), input: { n: '=n' } }, { reply: '=n' }],
    },
  ],
  early: [reply('opened'), wait('early-news'), work('one')],
};
const inbound = [...Object.keys(FLOWS), 'buyer', 'seller'].map((name) => ({
  name,
  transport: 'http',
  bind: `POST /${name}`,
}));
const FILES = {
  'package.yaml': 'labels: { tenant: test, module: main, version: 1.0.0 }',
  'channels.yaml': JSON.stringify({
    channels: [
      ...inbound,
      {
        name: 'early-news',
        transport: 'http',
        bind: 'POST /early-news',
        'ack-mode': 'on-persist',
        buffer: 'PT1H',
      },
      { name: 'one', transport: 'pull' },
      { name: 'two', transport: 'pull' },
    ],
  }),
  ...Object.fromEntries(
    Object.entries(FLOWS).map(([name, steps]) => [
      `flows/${name}.yaml`,
      JSON.stringify({ steps: [{ start: name, alias }, ...steps] }),
    ]),
  ),
};

for (const target of postgresqlOnly()) {
  describe(`senders that wait for one instance on ${target.name}`, () => {
    let store, one, other;
    before(async () => {
      store = await target.create();
      one = await TestEngine.start({ database: await store.open() });
      await one.deploy(FILES);
      other = await TestEngine.start({ database: await store.open() });
    });
    after(async () => {
      await Promise.all([one.stop(), other?.stop()]);
      await store.drop();
    });

    const post = (engine, channel, ref, key = ref) =>
      engine.post(`/${channel}`, { ref }, { 'idempotency-key': key });
    /** Resolves when the message has been taken, with a promise of its answer. */
    async function send(channel, ref, key = ref) {
      const answer = post(one, channel, ref, key).then(({ body }) => body);
      await eventually(() => one.engine.database.knex('inbox').where({ channel, dedup_key: key }).first());
      return { answer };
    }
    const answersOf = (...sent) => Promise.all(sent.map(({ answer }) => answer));

    it('each branch answers its own sender and that sender’s repetitions, on either replica', async () => {
      for (const [ref, engine] of Object.entries({ here: one, there: other })) {
        await send('deal', ref);
        const buyer = await send('buyer', ref);
        const repeated = post(other, 'buyer', ref);
        assert.equal((await post(engine, 'seller', ref)).body, 'sold');
        await engine.complete(await engine.fetchTask('one'), {});
        assert.deepEqual([await buyer.answer, (await repeated).body], ['bought', 'bought']);
        const again = await Promise.all(
          ['deal', 'buyer', 'seller'].map((channel) => post(other, channel, ref)),
        );
        assert.deepEqual(
          again.map(({ body }) => body),
          ['opened', 'bought', 'sold'],
        );
      }
    });

    it('the sender of the start waits for its own reply, on another branch or later on the same path', async () => {
      const start = await send('fork', 'fork');
      assert.equal((await post(other, 'seller', 'fork')).body, 'sold');
      await other.complete(await other.fetchTask('one'), {});
      assert.deepEqual(
        [await start.answer, (await post(other, 'fork', 'fork')).body],
        ['for-start', 'for-start'],
      );
      const sent = [await send('nested', 'nested'), await send('seller', 'nested')];
      assert.deepEqual(await answersOf(...sent), ['for-start', 'sold']);
    });

    it('a path with one reply answers all requests that it has taken, also after a race or a join', async () => {
      for (const flow of ['callback', 'race']) {
        const sent = [await send(flow, flow), await send('seller', flow)];
        assert.deepEqual(await answersOf(...sent), ['called-back', 'called-back']);
      }
      await send('barrier', 'barrier');
      const sent = [await send('buyer', 'barrier'), await send('seller', 'barrier')];
      assert.deepEqual(await answersOf(...sent), ['both', 'both']);
    });

    it('a handler answers the request of the path that it has interrupted', async () => {
      await send('handler', 'handler');
      const buyer = await send('buyer', 'handler');
      const { id, lockToken } = await other.fetchTask('one');
      await other.post(`/sutra/external-tasks/${id}/bpmn-error`, {
        workerId: 'worker-1',
        lockToken,
        errorCode: 'NO',
      });
      assert.equal(await buyer.answer, 'sorry');
    });

    it('the sender of a branch that loses does not get the winner’s reply, and neither does its repetition', async () => {
      await send('lost-race', 'lost');
      const buyer = await send('buyer', 'lost');
      for (const engine of [one, other]) await engine.complete(await engine.fetchTask('two'), {});
      const answers = [await buyer.answer, (await post(other, 'buyer', 'lost')).body];
      assert.deepEqual(
        answers.map(({ status }) => status),
        ['completed', 'completed'],
      );
    });

    it('each run of a loop answers its own sender', async () => {
      await send('each', 'each');
      const sent = [await send('buyer', 'each', 'first'), await send('buyer', 'each', 'second')];
      const tasks = [await other.fetchTask('one'), await other.fetchTask('one')];
      for (const task of tasks.toReversed()) await other.complete(task, {});
      assert.deepEqual(await answersOf(...sent), [1, 2]);
    });

    it('a repetition gets the first answer if the first request commits between its look at the inbox and at the waits', async () => {
      const { proxy, url } = await TcpProxy.start(store.url);
      await withEngine(url, async (slow) => {
        for (const [flow, channel] of [
          ['callback', 'seller'],
          ['early', 'early-news'],
        ]) {
          const ref = `overtaken-${flow}`;
          await send(flow, ref);
          const reached = new Promise((resolve) => {
            proxy.intercept = (bytes) => {
              if (!bytes.includes('find_instances_by_alias')) return true;
              proxy.intercept = () => true;
              resolve(proxy.partition());
              return true;
            };
          });
          const repeated = post(slow, channel, ref);
          await reached;
          const { status, body } = await post(one, channel, ref);
          proxy.restore();
          const expected = typeof body === 'string' ? body : { ...body, duplicate: true };
          assert.deepEqual([(await repeated).status, (await repeated).body], [status, expected]);
        }
      }).finally(() => proxy.stop());
    });
  });
}
