import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { postgresqlOnly, testDatabases } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { FAILS, filesOf, shopOn, startChat } from './shop.ts';

const CONSOLE = 'https://sutra.example.com/console';
const SECRET = 'tok_4111111111111111';
const WORK = '{ name: $-work, transport: pull, task: { retries: 1 } }';
const local = (name, more = '') => `{ name: $-${name}, transport: local, ${more} }`;

function staged(target, env) {
  const stage = {};
  before(async () => {
    stage.stored = await target.createInProcess();
    stage.chat = await startChat();
    stage.database = await stage.stored.open();
    stage.engine = await TestEngine.start({ database: stage.database, env });
  });
  after(async () => {
    await stage.engine.stop();
    await stage.stored.drop();
    stage.chat.stop();
  });
  return stage;
}

async function report(engine, channel, verb, fields) {
  const task = await engine.fetchTask(channel);
  const body = { workerId: 'worker-1', lockToken: task.lockToken, ...fields };
  const answer = await engine.post(`/sutra/external-tasks/${task.id}/${verb}`, body);
  assert.equal(answer.status, 200, JSON.stringify(answer.body));
  return task;
}

const failTask = (engine, channel) =>
  report(engine, channel, 'failure', { errorMessage: SECRET, retries: 0 });

for (const target of testDatabases())
  describe(`the notice of an incident on ${target.name}`, () => {
    const stage = staged(target, {
      SUTRA_CONSOLE_URL: `${CONSOLE}/`,
      SUTRA_INSTANCE_RETENTION: 'PT0S',
      ...keysEnv('a'),
    });

    it('has ids, a code and a link, and nothing that a worker or a sender wrote', async () => {
      const shop = shopOn(stage, 'plain');
      await shop.deploy({
        channels: [shop.chat(), WORK],
        flows: { order: ['{ call: $-work, id: charge }'] },
      });
      const instanceId = await shop.start('order', { card: SECRET });
      await report(stage.engine, 'plain-work', 'bpmn-error', { errorCode: SECRET, errorMessage: SECRET });
      const [notice] = await shop.told(1);
      const [{ id, code, createdAt }] = await shop.incidents(1);
      const cause = { kind: 'instance-failed', code, processId: 'order', elementId: 'charge' };
      const link = `${CONSOLE}/instances/${instanceId}`;
      assert.deepEqual(notice, {
        text: `Incident in plain/shop: instance-failed ${code} at order / charge. ${link}`,
        link,
        tenant: 'plain',
        module: 'shop',
        count: 1,
        incidentId: id,
        ...cause,
        instanceId,
        raisedAt: createdAt,
        groups: [{ ...cause, count: 1 }],
      });
      assert.match(code, /^SUTRA\./);
      assert.equal(shop.posts()[0].key, id);
    });

    it('is sent for a task, a delivery, a dead letter and a call in doubt, through a connector', async () => {
      const { engine, chat } = stage;
      const shop = shopOn(stage, 'kinds');
      const undone = '{ call: $-work, id: charge, compensate: [{ call: $-work, id: refund }] }';
      await shop.deploy({
        channels: [
          shop.chat(`request: { method: POST, path: "/{kind}", body: "={ content: text }" }`),
          WORK,
          `{ name: $-bank, transport: http, bind: "${chat.url}/refuses" }`,
          '{ name: $-in, transport: http, bind: POST /$, ack-mode: on-persist, codec: json, dead-letters: true }',
        ],
        flows: { order: ['{ start: $-in }', '{ send: $-bank }'], pay: [undone] },
      });
      await engine.post('/kinds', { card: SECRET });
      await engine.post('/kinds', `{ ${SECRET}`);
      await shop.start('pay');
      await failTask(engine, 'kinds-work');
      await shop.told(3);
      const paying = await shop.start('pay');
      const { id, lockToken } = await engine.fetchTask('kinds-work');
      await engine.post(`/sutra/instances/${paying}/cancel`, { compensate: true });
      await engine.post(`/sutra/external-tasks/${id}/failure`, {
        workerId: 'worker-1',
        lockToken,
        errorMessage: SECRET,
        outcome: 'unknown',
      });
      await shop.told(4);
      const kinds = shop.posts().map(({ path }) => path.split('/').at(-1));
      assert.deepEqual(kinds.sort(), [
        'dead-letter',
        'delivery-poisoned',
        'outcome-unknown',
        'task-terminal',
      ]);
      assert.doesNotMatch(JSON.stringify(shop.posts()), /tok_/);
    });

    it('links to the run of a job', async () => {
      const shop = shopOn(stage, 'jobs');
      await shop.deploy({ channels: [shop.chat(), WORK], flows: { order: [FAILS] } });
      const { body: run } = await stage.engine.post('/sutra/runs', {
        name: 'report',
        tenant: 'jobs',
        module: 'shop',
      });
      await stage.engine.post(`/sutra/runs/${run.id}/steps`, { channel: 'jobs-work', input: {} });
      await failTask(stage.engine, 'jobs-work');
      assert.equal((await shop.told(1))[0].link, `${CONSOLE}/runs/${run.id}`);
    });

    it('is followed by no other if it is refused, and can then be retried', async () => {
      const shop = shopOn(stage, 'refused');
      await shop.deploy({ channels: [shop.chat('', '/refuses')], flows: { order: [FAILS] } });
      await shop.start();
      const [{ subjectId }] = (await shop.incidents(2)).filter(({ kind }) => kind === 'delivery-poisoned');
      assert.equal(await shop.announcedCount(), 1);
      assert.equal((await stage.engine.post(`/admin/deliveries/${subjectId}/requeue`, {})).status, 200);
      const [first, second] = await shop.told(2);
      assert.deepEqual(second, first);
    });

    it('becomes a dead letter if its connector fails, and does not hold up the next', async () => {
      const shop = shopOn(stage, 'unsendable');
      const path = `/{if processId = 'order' then null else processId}`.replaceAll("'", '"');
      const channels = [shop.chat(`request: { method: POST, path: '${path}' }`)];
      await shop.deploy({ channels, flows: { order: [FAILS], other: [FAILS] } });
      await shop.start();
      await shop.start('other');
      assert.equal((await shop.told(1))[0].processId, 'other');
      const letters = (await shop.incidents(3)).filter(({ kind }) => kind === 'dead-letter');
      assert.deepEqual(
        letters.map(({ code }) => code),
        ['SUTRA.PACKAGE.NOTICE_UNSENDABLE'],
      );
      assert.equal(await shop.announcedCount(), 2);
    });

    it('is a task on a pull channel, whose failure is followed by no other', async () => {
      const shop = shopOn(stage, 'pulled');
      await shop.deploy({ notify: '$-work', channels: [WORK], flows: { order: [FAILS] } });
      const instanceId = await shop.start();
      assert.equal((await report(stage.engine, 'pulled-work', 'complete', {})).body.instanceId, instanceId);
      await shop.start();
      await failTask(stage.engine, 'pulled-work');
      await shop.incidents(3);
      assert.equal(await shop.announcedCount(), 2);
    });

    it('starts a flow, and nothing that this flow causes sends another', async () => {
      const tenant = 'chain';
      const shop = shopOn(stage, tenant);
      await shop.deploy({
        module: 'other',
        channels: [shop.chat(), '{ name: $-far, transport: pull }'],
        flows: { called: ['{ call: $-far }'], signalled: ['{ start: { signal: alarm } }', FAILS] },
      });
      await shop.deploy({
        notify: '$-alerts',
        channels: [
          ...['alerts', 'next'].map((name) => local(name)),
          local('early', 'buffer: PT0.1S'),
          WORK,
          `{ name: $-bank, transport: http, bind: "${stage.chat.url}/refuses" }`,
        ],
        flows: {
          order: [FAILS],
          alert: [
            '{ start: { channel: $-alerts, variable: notice } }',
            '{ send: $-next }',
            '{ send: $-work }',
            '{ send: { channel: $-early, body: "={ key: 1 }" } }',
            '{ signal: alarm }',
            '{ flow: called }',
          ],
          next: ['{ start: $-next }', '{ send: $-bank }'],
          worked: ['{ start: $-work }', FAILS],
          waiting: [`{ wait: { channel: $-early }, variable: m, alias: { key: =m.key } }`],
        },
      });
      const instanceId = await shop.start();
      assert.equal(
        (await report(stage.engine, `${tenant}-work`, 'complete', {})).body.notice.instanceId,
        instanceId,
      );
      await failTask(stage.engine, `${tenant}-far`);
      const failed = (await shop.incidents(6)).map(({ processId, kind }) => processId ?? kind);
      assert.deepEqual(failed.sort(), ['called', 'dead-letter', 'next', 'order', 'signalled', 'worked']);
      assert.equal(await shop.announcedCount(), 1);

      await stage.engine.post(`/sutra/signals/alarm?tenant=${tenant}`, {});
      assert.equal((await shop.told(1))[0].processId, 'signalled');
    });

    it('is still sent for a running instance that its flow has woken', async () => {
      const shop = shopOn(stage, 'woken');
      await shop.deploy({
        notify: '$-alerts',
        channels: [local('alerts'), `{ name: $-bank, transport: http, bind: "${stage.chat.url}/refuses" }`],
        flows: {
          order: [FAILS],
          alert: ['{ start: $-alerts }', '{ signal: alarm }'],
          watch: ['{ wait: { signal: alarm } }', '{ send: $-bank }'],
        },
      });
      await shop.start('watch');
      await shop.start();
      await shop.incidents(2);
      assert.equal(await shop.announcedCount(), 2);
    });

    it('counts an incident whose instance is gone, also after the key has been removed', async () => {
      const [shop, other] = [shopOn(stage, 'gone'), shopOn(stage, 'waker')];
      const options = { channels: [shop.chat()], flows: { order: [FAILS] } };
      await other.deploy(options);
      await shop.deploy(options);
      await shop.fillMinute();
      const instanceId = await shop.start();
      await stage.engine.post(`/sutra/instances/${instanceId}/cancel`, {});
      await shop.deploy({ ...options, notify: null, version: 2 });
      await shop.start();
      await shop.endMinute();
      await other.start();
      assert.deepEqual(
        (await shop.told(1)).map((notice) => notice.instanceId),
        [instanceId],
      );
      assert.equal(await shop.announcedCount(), 1);
      await shop.deploy(options);
      await shop.start();
      await shop.told(2);
    });
  });

for (const target of postgresqlOnly())
  describe('the notice of an incident with the default settings', () => {
    const stage = staged(target, { SUTRA_COMPAT_CAMUNDA7: 'true' });

    it('warns that the link lacks its address', async () => {
      const shop = shopOn(stage, 'path');
      const files = Object.entries(filesOf('path', { channels: [shop.chat()], flows: { order: [FAILS] } }));
      const { body } = await stage.engine.post('/admin/deployments', {
        files: files.map(([path, text]) => ({ path, text })),
      });
      assert.ok(body.warnings.some(({ code }) => code === 'SUTRA.DEPLOYMENT.CONSOLE_URL_MISSING'));
      const instanceId = await shop.start();
      assert.equal((await shop.told(1))[0].link, `/console/instances/${instanceId}`);
    });

    it("starts a flow that Camunda's API does not take for a called instance", async () => {
      const shop = shopOn(stage, 'found');
      const flows = { order: [FAILS], alert: ['{ start: $-alerts }', '{ call: $-work }'] };
      await shop.deploy({ notify: '$-alerts', channels: [local('alerts'), WORK], flows });
      await shop.start();
      const { instanceId } = await stage.engine.fetchTask('found-work');
      const { body } = await stage.engine.get(`/engine-rest/external-task?processInstanceId=${instanceId}`);
      assert.deepEqual(
        body.map((task) => task.processInstanceId),
        [instanceId],
      );
    });

    it('is followed by no other if its flow is run again and fails', async () => {
      const shop = shopOn(stage, 'again');
      const alert = ['{ start: $-alerts }', '{ call: $-work }'];
      await shop.deploy({
        notify: '$-alerts',
        channels: [local('alerts'), WORK],
        flows: { order: [FAILS], alert },
      });
      await shop.start();
      const { instanceId } = await report(stage.engine, 'again-work', 'complete', { result: {} });
      const { body } = await stage.engine.post(`/admin/instances/${instanceId}/rerun`, {
        includeTriggered: true,
      });
      assert.equal((await failTask(stage.engine, 'again-work')).instanceId, body.rerunAs);
      await shop.incidents(2);
      assert.equal(await shop.announcedCount(), 1);
    });

    it('is sent ten times a minute for a thousand incidents on two replicas, and counts each once', async () => {
      const shop = shopOn(stage, 'flood');
      await shop.deploy({ channels: [shop.chat()], flows: { order: [FAILS], other: [FAILS] } });
      const second = await TestEngine.start({ database: await stage.stored.open() });
      try {
        const startMany = async (_, lane) => {
          for (let count = 0; count < 50; count += 1)
            await shop.start(lane < 16 ? 'order' : 'other', {}, lane % 2 === 0 ? second : stage.engine);
        };
        await Promise.all(Array.from({ length: 20 }, startMany));
        await eventually(() => shop.posts().length >= 10);
        assert.equal(shop.posts().length, 10);
        await shop.endMinute();
        const notices = await shop.told(1_000);
        const countOf = (id) =>
          notices
            .flatMap(({ groups }) => groups)
            .reduce((sum, { processId, count }) => sum + (processId === id ? count : 0), 0);
        assert.deepEqual([countOf('order'), countOf('other')], [800, 200]);
        assert.ok(notices.length <= 20, `${notices.length} notices`);
        assert.equal(notices.find(({ count }) => count > 1).link, '/console/incidents');
      } finally {
        await second.stop();
      }
    });
  });
