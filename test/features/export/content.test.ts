/** What an export has and hides, who may take it, and what a page costs. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { hasPython, PYTHON_ENV } from '../../python/python.ts';
import { checkedCall } from '../../server/fixture.ts';
import { sutraOrThrow } from '../../support/command.ts';
import { testDatabases } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { ADMIN_KEY, principalWith, startSecured } from '../../support/principals.ts';
import { RequestCosts } from '../../support/request-costs.ts';
import { exported, shop, start } from './stage.ts';

const CARD = '4000056655665556';
const MISMATCH = { code: 'SUTRA.EXPORT.CURSOR_MISMATCH' };

const PYTHON_EXPORT = `import asyncio, json, sutra, sys
url, key, module = sys.argv[1:]
batches = list(sutra.export_instances(sutra.Client(url, auth=key), module=module, limit=1))
async def rest():
    client = sutra.AsyncClient(url, auth=key)
    batches_after = sutra.export_instances(client, module=module, cursor=batches[0]["cursor"], accept_loss=True)
    return [instance async for batch in batches_after for instance in batch["instances"]]
print(json.dumps([[instance for batch in batches for instance in batch["instances"]], asyncio.run(rest())]))`;

for (const target of testDatabases()) {
  describe(`the export on ${target.name}`, () => {
    let admin, all, costs;
    const page = async (query: string) =>
      (await checkedCall(admin.url)('GET', `/sutra/export?${query}`, { headers: admin.headers })).json;
    const historyOf = async (id: string) => {
      const entries = [];
      for (let cursor = ''; cursor !== null;) {
        const { body } = await admin.get(`/sutra/instances/${id}/history${cursor && `?cursor=${cursor}`}`);
        entries.push(...body.entries);
        cursor = body.nextCursor;
      }
      return entries;
    };
    const completeTasks = async (who, id: string, variables: object) => {
      const { userTasks } = (await admin.get(`/sutra/user-tasks?instanceId=${id}`)).body;
      for (const task of userTasks)
        assert.equal((await who.post(`/sutra/user-tasks/${task.id}/complete`, { variables })).status, 200);
      if (userTasks.length > 0) await completeTasks(who, id, { approved: true, note: 'secret-pin' });
    };

    before(async () => {
      const env = { ...keysEnv('one'), SUTRA_INSTANCE_PACKED: 'true' };
      const database = await target.open();
      costs = new RequestCosts(database);
      admin = await startSecured({ database, env });
      all = { url: admin.url, key: ADMIN_KEY };
    });
    after(async () => {
      await admin.stop();
      costs.stop();
    });

    it('has the variables, the steps and who decided what, as a viewer sees them', async () => {
      await admin.deploy(shop('desk'));
      const ada = await principalWith(admin, [{ role: 'operator', tenant: 'acme' }]);
      const viewer = await principalWith(admin, [{ role: 'viewer', tenant: 'acme' }]);
      const book = () => start(admin, 'desk', 'booking', { card: CARD, amount: 120 });
      const [approved, cancelled] = [await book(), await book(), await book()];
      await completeTasks(ada, approved, { approved: true, note: 'fine' });
      await ada.post(`/sutra/instances/${cancelled}/cancel`, { reason: 'a duplicate' });

      const { instances, ids } = await exported(viewer, { module: 'desk' });
      assert.deepEqual(ids, [approved, cancelled]);
      assert.deepEqual((await page('module=desk')).instances, instances);
      for (const { userTasks, history, ...fields } of instances) {
        const shown = await viewer.instance(fields.id);
        assert.deepEqual({ ...shown, ...fields }, shown);
        assert.deepEqual(history, await historyOf(fields.id));
      }
      const [first, second] = instances;
      assert.deepEqual(
        [first.variables.amount, first.hiddenVariables.toSorted()],
        [120, ['card', 'last', 'pin']],
      );
      assert.doesNotMatch(JSON.stringify(instances), new RegExp(`${CARD}|"5556"|secret-pin`));
      const [{ name, completedBy, answer }] = first.userTasks;
      assert.deepEqual([name, completedBy], ['Approve', ada.name]);
      assert.deepEqual(
        answer.map((field) => `${field.name}=${String(field.value)}`),
        ['approved=true', 'note=fine'],
      );
      const { actor, reason } = second.history.findLast(({ event }) => event === 'commandReceived').detail;
      assert.deepEqual([actor, reason], [ada.name, 'a duplicate']);
    });

    it('goes on from a cursor, by the time of the end and not of the start', async () => {
      await admin.deploy(shop('runs'));
      const slow = await start(admin, 'runs', 'booking', { card: CARD });
      const quick = await Promise.all(Array.from({ length: 7 }, () => start(admin, 'runs')));
      const first = await exported(all, { module: 'runs', limit: 2 });
      assert.deepEqual([first.ids.toSorted(), first.batchCount], [quick.toSorted(), 4]);
      const idle = await exported(all, { module: 'runs', cursor: first.cursor });
      assert.deepEqual(idle.ids, []);
      await completeTasks(admin, slow, { approved: false });
      assert.deepEqual((await exported(all, { module: 'runs', cursor: idle.cursor })).ids, [slow]);
      assert.deepEqual((await exported(all, { module: 'runs', processId: 'booking' })).ids, [slow]);
      const endedAfter = new Date(Date.parse(first.instances.at(-1).endedAt) + 1).toISOString();
      assert.deepEqual((await exported(all, { module: 'runs', endedAfter })).ids, [slow]);
      const later = { module: 'runs', endedAfter: '9999-01-01T00:00:00Z' };
      assert.deepEqual(
        (await exported(all, { ...later, cursor: (await exported(all, later)).cursor })).ids,
        [],
      );
    });

    it('keeps to the grants of its caller, and binds a cursor to them and to the filters', async () => {
      await admin.deploy(shop('till', { tenant: 'globex' }));
      await admin.deploy(shop('safe', { tenant: 'globex' }));
      const till = await start(admin, 'till', 'sale', {}, 'globex');
      const safe = await start(admin, 'safe', 'sale', {}, 'globex');
      const clerk = await principalWith(admin, [{ role: 'viewer', tenant: 'globex', module: 'till' }]);
      const owner = await principalWith(admin, [{ role: 'viewer', tenant: 'globex' }]);
      const worker = await principalWith(admin, [{ role: 'worker', tenant: 'globex' }]);
      const { ids, cursor } = await exported(clerk);
      assert.deepEqual([ids, (await exported(owner)).ids], [[till], [till, safe]]);
      for (const filter of [
        { module: 'safe' },
        { module: 'tilt' },
        { tenant: 'globe' },
        { processId: 'sail' },
      ])
        await assert.rejects(exported(clerk, filter), { code: 'SUTRA.EXPORT.NOTHING_SELECTED' });
      await admin.deploy(shop('unused', { tenant: 'globex' }));
      assert.deepEqual((await exported(owner, { module: 'unused', processId: 'sale' })).ids, []);
      await assert.rejects(exported(worker), { status: 403 });
      await assert.rejects(exported(owner, { cursor }), MISMATCH);
      await assert.rejects(exported(clerk, { cursor, processId: 'sale' }), MISMATCH);
      await assert.rejects(exported(clerk, { cursor, endedAfter: '2020-01-01T00:00:00Z' }), MISMATCH);
      await assert.rejects(exported(clerk, { cursor: 'abc' }), { code: 'SUTRA.OPERATE.CURSOR_INVALID' });
      assert.deepEqual((await exported(owner, { cursor, module: 'till' })).ids, []);
    });

    it('refuses the cursor of another database', async (t) => {
      const other = await startSecured({ database: await target.open() });
      t.after(() => other.stop());
      const there = { url: other.url, key: ADMIN_KEY };
      const { cursor } = await exported(all);
      await assert.rejects(exported(there, { cursor }), MISMATCH);
      await exported(there);
      await assert.rejects(exported(there, { cursor }), { ...MISMATCH, message: /another database/ });
    });

    it('sends as many statements for forty instances as for one', async () => {
      await admin.deploy(shop('many'));
      const book = async () =>
        completeTasks(admin, await start(admin, 'many', 'booking', { card: CARD }), { approved: true });
      await Promise.all(Array.from({ length: 40 }, book));
      const costOf = async (limit: number) => {
        const { result, statements } = await costs.of(() => page(`module=many&limit=${limit}`));
        assert.equal(result.instances.length, limit);
        // The credentials are read again after a while, whichever request comes then.
        return statements.filter((name) => name !== 'read_credentials');
      };
      assert.deepEqual(await costOf(40), await costOf(1));
    });

    it('bounds a page by bytes, and gets a larger instance out whole through every client', async () => {
      await admin.deploy(shop('bulk'));
      const sale = (length: number) => start(admin, 'bulk', 'sale', { text: 'é'.repeat(length) });
      const ids = [await sale(350_000), await sale(350_000), await sale(350_000)];
      const large = await start(admin, 'bulk', 'survey', { people: [1, 2, 3], text: 'x'.repeat(2_500_000) });
      await completeTasks(admin, large, { approved: true });
      // Running this many turns would take a minute.
      await admin.engine.database.run(
        {
          name: '',
          text: `INSERT INTO history (instance_id, turn, entries)
          SELECT instance_id, turn + n, entries FROM history, generate_series(1, 4500) AS n
          WHERE instance_id = $1 AND turn = (SELECT max(turn) FROM history WHERE instance_id = $1)`,
        },
        [large],
      );
      ids.push(large, await sale(1));
      const sizes = [];
      for (let cursor = ''; cursor !== null;) {
        const { instances, part, nextCursor } = await page(`module=bulk${cursor && `&cursor=${cursor}`}`);
        sizes.push(part === undefined ? instances.length : 'part');
        cursor = nextCursor;
      }
      assert.deepEqual(sizes, [2, 1, 'part', 'part', 'part', 1, 1]);

      const { instances } = await exported(all, { module: 'bulk' });
      assert.deepEqual(
        instances.map(({ id }) => id),
        ids,
      );
      assert.deepEqual([instances[3].variables.text.length, instances[3].userTasks.length], [2_500_000, 3]);
      assert.deepEqual(instances[3].history, await historyOf(large));
      const { stdout } = await sutraOrThrow(['export', '--module', 'bulk', '--url', admin.url], {
        ENGINE_API_KEY: ADMIN_KEY,
      });
      const lines = stdout.trimEnd().split('\n');
      assert.deepEqual(JSON.parse(lines[3]), instances[3]);
      assert.deepEqual([lines.length, lines[4].includes('"fee":12345678901234567890.1')], [5, true]);
      if (!hasPython) return;
      const python = await promisify(execFile)(
        'python3',
        ['-c', PYTHON_EXPORT, admin.url, ADMIN_KEY, 'bulk'],
        {
          env: PYTHON_ENV,
          maxBuffer: Infinity,
        },
      );
      assert.deepEqual(JSON.parse(python.stdout), [instances, instances.slice(1)]);
    });
  });
}
