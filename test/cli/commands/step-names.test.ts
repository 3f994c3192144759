/** Every command that takes a step takes its path. The payloads are encrypted, and each test has a tenant of its own. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { listInstances as listStored } from '../../../engine/store/queries/instances.ts';
import { Client, listInstances } from '../../../worker/index.ts';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { principalWith, startSecured } from '../../support/principals.ts';

const ask = (id) => `{ user-task: Look, id: ${id} }`;
const TWICE = '{ parallel: [[{ flow: review, id: left }], [{ flow: review, id: right }]] }';
const IN_TURN = '{ flow: review, id: first }, { flow: review, id: second }';

const packageOf = (tenant, flows, { module = 'shop', version = 1 } = {}) => ({
  'package.yaml': `labels: { tenant: ${tenant}, module: ${module}, version: "${version}" }`,
  'channels.yaml': `channels: [{ name: ${tenant}-${module}, transport: pull }]`,
  ...Object.fromEntries(
    Object.entries(flows).map(([id, steps]) => [`flows/${id}.yaml`, `steps: [${steps}]`]),
  ),
});

for (const target of anyDatabase())
  describe(`the names of steps on ${target.name}`, () => {
    let database;
    let engine;
    before(async () => {
      database = await target.open();
      engine = await TestEngine.start({ database, env: keysEnv('k1') });
    });
    after(() => engine.stop());

    const run = (...words) => sutra([...words, '--url', engine.url]);
    const list = async (noun, query) =>
      (await engine.get(`/sutra/${noun}?${new URLSearchParams(query)}`)).body;
    async function shop(tenant, flows, options) {
      await engine.deploy(packageOf(tenant, flows, options));
      const startAt = async (elements, more) =>
        (await engine.post(`/admin/processes/order/start?tenant=${tenant}`, { elements, ...more })).body;
      return {
        startAt,
        start: async () =>
          (await engine.post(`/sutra/processes/order/start?tenant=${tenant}`, {})).body.instanceId,
        at: async (elementId) =>
          (await list('instances', { tenant, elementId })).instances.map(({ id }) => id),
        warning: async (elementId, more) =>
          (await list('instances', { tenant, elementId, ...more })).warnings?.[0],
      };
    }

    it('starts and selects through nested calls and other packages, and cancels no more than was named', async () => {
      await engine.deploy(packageOf('nested', { audit: ask('check') }, { module: 'library' }));
      const { startAt, at, warning } = await shop('nested', {
        order: `${IN_TURN}, ${ask('check')}`,
        review: `${ask('check')}, { flow: audit, id: auditing }`,
      });
      const ids = [];
      for (const step of ['first/check', 'second > check', 'second/audit/check', 'order/check'])
        ids.push((await startAt([step])).instanceId);
      const [first, second, deep, own] = ids;
      const expected = {
        check: [own],
        'order/check': [own],
        'review/check': [second, first],
        'order/first/check': [first],
        'audit/check': [deep],
        'review/auditing': [deep],
        'first/audit/check': [],
      };
      for (const [name, found] of Object.entries(expected))
        assert.deepEqual([name, await at(name), await warning(name)], [name, found, undefined]);
      const { stdout } = await run('instance', 'list', '--ids', deep, '--waits');
      assert.deepEqual(await at(/\w+( > \w+)+/.exec(stdout)[0]), [deep]);
      for (const name of ['auditing > check', '/check', 'review/', '>', 'a/order/check']) {
        assert.deepEqual(await at(name), []);
        assert.match(
          await warning(name),
          name.startsWith('auditing') ? /write "audit\/check"/ : /in no deployed process/,
        );
        assert.match((await startAt([name])).detail, /is no step of order/);
      }
      assert.match((await startAt(['review/check'])).detail, /"first > check" or "second > check"/);

      const stored = await listStored(
        database,
        { scope: null, elementId: 'second/check' },
        { limit: 9, cursor: null },
      );
      assert.deepEqual(stored.rows, [], 'the store never widens a filter');
      const cancelled = await run('instance', 'cancel', '--at', 'second/check');
      assert.match(cancelled.stdout, /1 done/);
      assert.deepEqual(await at('review/check'), [first]);
    });

    it('warns once on standard error, and changes neither the output nor the exit code', async () => {
      const { start, warning } = await shop('warned', {
        order: `${IN_TURN}, ${ask('last')}`,
        review: ask('check'),
      });
      await start();
      for (const words of [['list', '--json'], ['cancel'], ['cancel', '--dry-run', '--json']]) {
        const at = (step) => run('instance', ...words, '--tenant', 'warned', '--at', step);
        const [quiet, warned] = [await at('last'), await at('check')];
        assert.equal(quiet.stderr, '');
        assert.match(warned.stderr, /^warning: .*only in a called flow.*"review\/check"\n$/);
        assert.deepEqual({ ...warned, stderr: '' }, quiet);
      }
      assert.match(await warning('check', { processId: 'review' }), /filter by the caller/);
      assert.match(
        (await run('incident', 'list', '--summary', '--element', 'chek')).stderr,
        /"chek" is in no/,
      );
    });

    it('refuses a name that is a flow, and also a step that calls another flow', async () => {
      const order = '{ flow: audit, id: review }, { flow: review, id: other }';
      const { start, at } = await shop('twofold', { order, review: ask('sign'), audit: ask('sign') });
      const id = await start();
      assert.match((await run('instance', 'cancel', '--at', 'review/sign')).stderr, /both a flow and a step/);
      assert.deepEqual(await at('review > sign'), [id]);
    });

    it('finds the last run of a wide loop', async () => {
      const choice = `{ choose: [{ when: "=n = 210", steps: [{ flow: review }] }] }, ${ask('pack')}`;
      const order = `{ for-each: n, in: "=for i in 1..210 return i", steps: [${choice}] }`;
      const { start, at, warning } = await shop('wide', { order, review: ask('check') });
      const id = await start();
      await engine.until(id, ({ parts }) => parts.open === 210);
      assert.deepEqual(
        [await at('review/check'), await at('order/pack'), await at('pack')],
        [[id], [id], []],
      );
      assert.match(await warning('pack'), /parallel loop.*"order\/pack"/);
    });

    it('pages through the matches with the client', async () => {
      const { startAt } = await shop('paged', { order: IN_TURN, review: ask('check') });
      const ids = [];
      for (let count = 0; count < 5; count++) {
        ids.unshift((await startAt(['first/check'])).instanceId);
        await startAt(['second/check']);
      }
      const client = new Client({ baseUrl: engine.url, tenant: 'paged' });
      const pages = [];
      for (let cursor; cursor !== null;) {
        const page = await listInstances(client, { elementId: 'first/check', limit: 2, cursor });
        pages.push(page.instances.map(({ id }) => id));
        cursor = page.nextCursor;
      }
      assert.deepEqual(pages, [ids.slice(0, 2), ids.slice(2, 4), ids.slice(4)]);
      assert.deepEqual((await listInstances(client, { ids: [] })).instances, []);
      await assert.rejects(listInstances(client, { at: 'check' }), /no option "at"/);
    });

    it('fires, sets, moves and lists in one of two calls', async () => {
      const review = `{ wait: { timer: PT1H }, id: pause }, ${ask('check')}, ${ask('last')}`;
      const { startAt, at } = await shop('moved', { order: TWICE, review });
      const due = '2099-01-01T00:00:00.000Z';
      const { instanceId: id } = await startAt(['left/pause', 'right/pause'], {
        timers: { 'left/pause': due },
      });
      await run('instance', 'fire-timer', id, 'right/pause');
      await run('instance', 'set', id, '--seen-from', 'right/check', 'note=1');
      const { waits, scopes } = await engine.instance(id);
      assert.deepEqual(
        waits.flatMap(({ dueAt }) => dueAt ?? []),
        [due],
      );
      assert.equal(scopes.find(({ variables }) => variables?.note === 1).elementId, 'right');
      const move = (from, to) => run('instance', 'move', id, '--from', from, '--to', to);
      assert.match((await move('left/pause', 'right/check')).stderr, /MOVE_SCOPE_DIFFERS/);
      await move('left/pause', 'review/check');
      const tasks = (elementId, more) =>
        list('user-tasks', { instanceId: id, elementId, withCount: true, ...more });
      const { userTasks, count } = await tasks('left/check');
      assert.deepEqual([count, (await tasks('review/check')).count], [1, 2]);
      await engine.post(`/sutra/user-tasks/${userTasks[0].id}/complete`, {});
      assert.deepEqual([await at('left/last'), await at('right/last')], [[id], []]);
    });

    it('tells the tasks, incidents and failures of two calls apart', async () => {
      const review =
        '{ call: stuck-shop, id: book, input: none, output: paid }, { id: sum, set: { total: =paid.a * 2 } }';
      const { start } = await shop('stuck', { order: TWICE, review });
      const instanceId = await start();
      const { tasks } = await list('external-tasks', { elementId: 'left > book' });
      assert.equal(tasks.length, 1);
      const held = await engine.fetchTasks('stuck-shop', { maxTasks: 2, lockDuration: 'PT10M' });
      const { id, lockToken } = held.find((task) => task.id === tasks[0].id);
      const failure = { workerId: 'worker-1', lockToken, errorMessage: 'closed', retries: 0 };
      await engine.post(`/sutra/external-tasks/${id}/failure`, failure);
      const count = async (elementId) =>
        (await list('incidents/summary', { instanceId, elementId })).incidentCount;
      assert.deepEqual([await count('left/book'), await count('right/book')], [1, 0]);
      const retry = async (step) => (await run('instance', 'retry', '--stuck', '--element', step)).stdout;
      assert.match(await retry('right/book'), /0 done/);
      assert.match(await retry('left/book'), /1 done/);

      await engine.complete(await engine.fetchTask('stuck-shop'), { a: 'one' });
      assert.deepEqual(
        [await count('review/sum'), await count('right/sum'), await count('order/sum')],
        [1, 0, 0],
      );
      const failed = async (failureElement) => (await list('instances', { failureElement })).instances.length;
      assert.deepEqual([await failed('left/sum'), await failed('right/sum')], [1, 0]);
    });

    it('says that it cannot tell which call has sent a message', async () => {
      const { start } = await shop('sent', {
        order: TWICE,
        review: '{ send: sent-shop, id: tell }',
      });
      await start();
      assert.equal((await list('external-tasks', { elementId: 'review/tell' })).tasks.length, 2);
      const { tasks, warnings } = await list('external-tasks', { elementId: 'left/tell' });
      assert.deepEqual(tasks, []);
      assert.match(warnings[0], /calling step is not known; "review\/tell" selects it/);
    });

    it('maps the step of one flow in a migration', async () => {
      const order = `{ parallel: [[${IN_TURN}], [${ask('check')}, ${ask('verify')}]] }`;
      const { start, at, warning } = await shop('mapped', { order, review: ask('check') });
      const id = await start();
      await shop('mapped', { order, review: ask('verify') }, { version: 2 });
      assert.equal(await warning('review/check'), undefined);
      const migrate = (map) =>
        run(
          'instance',
          'migrate',
          '--tenant',
          'mapped',
          '--at',
          'review/check',
          '--to',
          'latest',
          '--map',
          map,
        );
      assert.match((await migrate('first/check=verify')).stderr, /all calls of its flow/);
      assert.match((await migrate('reveiw/check=verify')).stderr, /no element reveiw\/check/);
      await migrate('review/check=review/verify');
      assert.deepEqual([await at('review/verify'), await at('check')], [[id], [id]]);
    });

    it('finds a timer start by its path', async () => {
      await shop('timed', { order: `{ start: { timer: 0 9 1 1 * UTC }, id: yearly }, ${ask('check')}` });
      const found = await list('timer-starts', { elementId: 'order/yearly' });
      assert.deepEqual([found.timerStarts.length, found.warnings], [1, undefined]);
      const missed = await list('timer-starts', { elementId: 'other/yearly' });
      assert.deepEqual([missed.timerStarts.length, missed.warnings.length], [0, 1]);
    });

    it('tells nobody about the steps of a deployment that they may not read', async (t) => {
      const admin = await startSecured({ database: await target.open() });
      t.after(() => admin.stop());
      const viewer = await principalWith(admin, [{ role: 'viewer', tenant: 'mine' }]);
      const seen = async () => (await viewer.get('/sutra/instances?elementId=check')).body;
      const alone = await seen();
      assert.equal(alone.warnings.length, 1);
      await admin.deploy(packageOf('theirs', { order: TWICE, review: ask('check') }));
      assert.deepEqual(await seen(), alone);

      const warningsFor = async (grant) => {
        const principal = await principalWith(admin, [{ tenant: 'theirs', ...grant }]);
        return (await principal.get('/sutra/user-tasks?processId=order&elementId=check')).body.warnings;
      };
      assert.match((await warningsFor({ role: 'viewer' }))[0], /review\/check/);
      assert.deepEqual(await warningsFor({ role: 'viewer', module: 'other' }), alone.warnings);
      assert.equal(
        await warningsFor({ role: 'viewer', module: 'shop', channels: ['theirs-shop'] }),
        undefined,
      );
      assert.equal(await warningsFor({ role: 'user' }), undefined);
    });
  });
