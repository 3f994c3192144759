/** Workers, services and operators all see the same stable key, and a callback can echo it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const STABLE = /^[-0-9a-f]{36}:[cs][0-9a-z]{16}$/;
const LOOP = (steps) => `[{ for-each: n, in: '=[1, 2, 3]', steps: [${steps}], collect: { all: got } }]`;

const packageOf = (module, channels, flows) => ({
  'package.yaml': `labels: { tenant: t, module: ${module}, version: '1' }`,
  'channels.yaml': `channels: [${channels.join(', ')}]`,
  ...Object.fromEntries(Object.entries(flows).map(([id, steps]) => [`flows/${id}.yaml`, `steps: ${steps}`])),
});

for (const target of testDatabases()) {
  describe(`stable keys on ${target.name}`, () => {
    const requests = [];
    const bank = createServer((request, response) => {
      void text(request).then((body) => {
        requests.push({ key: request.headers['idempotency-key'], body: JSON.parse(body) });
        const status = Number(request.url.slice(1));
        response.writeHead(status, { 'content-type': 'application/json' }).end(status === 200 ? '{}' : '');
      });
    });
    let engine;
    const start = async (id) => (await engine.post(`/sutra/processes/${id}/start`, {})).body.instanceId;
    const callBack = (key, body = {}) => engine.post('/channels/answers', body, { 'correlation-id': key });
    const requestsOf = (id, count) =>
      eventually(() => {
        const found = requests.filter(({ key }) => key.startsWith(id));
        return found.length >= count && found;
      });
    /** Lists the keys of the instance that an operator can read anywhere. */
    const shownKeys = async (id) => {
      const paths = [
        `instances/${id}`,
        `instances/${id}/history`,
        'external-tasks',
        'deliveries',
        'incidents',
      ];
      const answers = await Promise.all(paths.map((path) => engine.get(`/sutra/${path}`)));
      return new Set(JSON.stringify(answers).match(new RegExp(`${id}:[\\w.~-]*\\w`, 'g')));
    };

    before(async () => {
      await once(bank.listen(0, '127.0.0.1'), 'listening');
      engine = await TestEngine.start({ database: await target.open() });
      const channels = [
        ...[200, 202, 400].map(
          (status) =>
            `{ name: bank${status}, transport: http, direction: outbound, bind: 'http://127.0.0.1:${bank.address().port}/${status}' }`,
        ),
        '{ name: answers, transport: http, bind: POST /channels/answers, ack-mode: on-persist }',
        '{ name: work, transport: pull }',
      ];
      const ask = '{ call: bank202, input: { n: =n }, response: answers, output: got }';
      await engine.deploy(
        packageOf('bank', channels, {
          each: '[{ call: bank200 }, { send: bank400 }, { call: work }]',
          ask: `[${ask}]`,
          loop: LOOP(ask),
          tasks: LOOP('{ call: work, response: answers, output: got }'),
          tell: '[{ send: bank202 }, { wait: answers }]',
          late: `[{ parallel: { any: [
            [{ call: bank202, response: answers, compensate: [{ call: bank200 }] }], [{ call: work }]] } }]`,
        }),
      );
      const outer = LOOP('{ flow: ask, input: { n: =n }, output: { got: =got } }');
      await engine.deploy(packageOf('shop', ['{ name: unused, transport: pull }'], { outer }));
    });
    after(async () => {
      await engine.stop();
      bank.closeAllConnections();
      await once(bank.close(), 'close');
    });

    it('shows operators the keys that the worker and the service have got, and no other', async () => {
      const id = await start('each');
      const task = await engine.fetchTask('work');
      const keys = new Set([task.idempotencyKey, ...(await requestsOf(id, 2)).map(({ key }) => key)]);
      assert.equal([...keys].filter((key) => STABLE.test(key)).length, 3);
      assert.deepEqual(await shownKeys(id), keys);
      await engine.complete(task, {});
      assert.deepEqual(await shownKeys(id), keys);
    });

    for (const [processId, where] of [
      ['loop', 'a loop'],
      ['outer', 'a loop of another module'],
    ])
      it(`gives each callback to its own run of ${where}, and only once`, async () => {
        const id = await start(processId);
        const [last, ...others] = await requestsOf(id, 3);
        for (const { key, body } of others.toReversed()) {
          assert.equal((await callBack(key, body)).status, 202);
          assert.equal((await callBack(key, { n: 0 })).body.code, 'SUTRA.INBOUND.NOT_CORRELATED');
        }
        await engine.post('/channels/answers', last.body, { 'idempotency-key': last.key });
        assert.deepEqual((await engine.ended(id)).variables.all, [{ n: 1 }, { n: 2 }, { n: 3 }]);
      });

    it('withdraws a task whose answer has come as a callback', async () => {
      const id = await start('tasks');
      const { openTasks } = await engine.instance(id);
      for (const [index, { idempotencyKey }] of openTasks.entries()) {
        await callBack(idempotencyKey);
        assert.equal((await engine.instance(id)).openTasks.length, 2 - index);
      }
      assert.equal((await engine.ended(id)).status, 'completed');
    });

    it('lets a message with the key of a send end a wait, but not one with the key of a call', async () => {
      const id = await start('tell');
      const [{ key }] = await requestsOf(id, 1);
      assert.equal((await callBack(key.replace(':s', ':c'))).body.code, 'SUTRA.INBOUND.NOT_CORRELATED');
      await callBack(key);
      assert.equal((await engine.ended(id)).status, 'completed');
    });

    it('undoes an interrupted call whose callback comes late', async () => {
      const id = await start('late');
      const [{ key }] = await requestsOf(id, 1);
      const task = await engine.fetchTask('work');
      await engine.complete(task, {});
      assert.deepEqual(await shownKeys(id), new Set([key, task.idempotencyKey]));
      assert.equal((await callBack(key)).status, 202);
      assert.match((await requestsOf(id, 2))[1].key, STABLE);
      assert.equal((await engine.ended(id)).status, 'completed');
    });

    it('notes a callback that no call waits for any more in the history', async () => {
      const id = await start('loop');
      const [{ key }] = await requestsOf(id, 3);
      await engine.post(`/sutra/instances/${id}/cancel`, { abandon: true });
      await callBack(key);
      const { entries } = (await engine.get(`/sutra/instances/${id}/history`)).body;
      assert.equal(entries.find(({ event }) => event === 'resultDropped').detail.idempotencyKey, key);
    });
  });
}
