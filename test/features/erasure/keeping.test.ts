/** Nothing is deleted until somebody chooses a retention, and a start's key lasts while its instance runs. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { afterEach, describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { ok, rows, start, sweeper } from './people.ts';

const HIRE = 'steps: [{ user-task: Approve }]';
const version = (number: number, keys = '', models: object = { 'flows/hire.yaml': HIRE }) => ({
  'package.yaml': `labels: { tenant: acme, module: shop, version: "${number}" }\n${keys}`,
  ...models,
});
const stating = (cell: string) => (cell === 'none' ? '' : `retention: { hire: ${cell.replaceAll('`', '')} }`);
const WEEK = { SUTRA_INSTANCE_RETENTION: 'P7D' };

/** The rows of the manual's table: an instance's own version, the latest one, and how long it is kept with and without the setting. */
const MANUAL = readFileSync(new URL('../../../docs/reference/retention.md', import.meta.url), 'utf8')
  .split('\n')
  .filter((line) => /^\| (none|`P)/.test(line))
  .map((line) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  );

for (const target of testDatabases()) {
  describe(`keeping ended instances on ${target.name}`, () => {
    let created, engine;
    const begin = async (env = {}) => {
      created = await target.createInProcess();
      engine = await TestEngine.start({ database: await created.open(), env });
    };
    const end = async () => {
      await engine?.stop();
      await created?.drop();
      created = engine = undefined;
    };
    afterEach(end);
    const sql = (text: string) => engine.engine.database.knex.raw(text);
    const approve = async (instanceId: string) => {
      const { userTasks } = await ok(engine, 'GET', `/sutra/user-tasks?instanceId=${instanceId}`);
      await ok(engine, 'POST', `/sutra/user-tasks/${userTasks[0].id}/complete`, {});
    };
    const countsAfter = async (interval: string, retention) => {
      await sql(`UPDATE instance SET ended_at = now() - interval '${interval}' WHERE ended_at IS NOT NULL`);
      await retention.sweep();
      const tables = ['instance', 'ended_user_task', 'history WHERE turn = 1'];
      return Promise.all(tables.map(async (table) => (await rows(engine, table)).length));
    };

    it("keeps an instance that was running at a deployment for as long as the manual's table says", async () => {
      assert.equal(MANUAL.length, 6);
      for (const [own, latest, ...periods] of MANUAL) {
        for (const [at, env] of [WEEK, {}].entries()) {
          await begin(env);
          await engine.deploy(version(1, stating(own)));
          const id = await start(engine, 'hire', {});
          await engine.deploy(version(2, stating(latest)));
          await approve(id);
          const [retention, period] = [sweeper(engine, env), periods[at]];
          const row = `${own}, ${latest}: ${period}`;
          const almost = period === 'for ever' ? '100 years' : `${period} - 1 hour`;
          assert.deepEqual(await countsAfter(almost, retention), [1, 1, 1], row);
          if (period !== 'for ever')
            assert.deepEqual(await countsAfter(`${period} 1 hour`, retention), [0, 0, 0], row);
          await end();
        }
      }
    });

    it('keeps the longer retention when a later version drops the process, and gives it up at a rollback', async () => {
      await begin(WEEK);
      await engine.deploy(version(1));
      await approve(await start(engine, 'hire', {}));
      await engine.deploy(version(2, stating('P365D')));
      await engine.deploy(version(3, '', { 'flows/other.yaml': HIRE }));
      const retention = sweeper(engine, WEEK);
      assert.deepEqual(await countsAfter('100 days', retention), [1, 1, 1]);
      await engine.deploy(version(1));
      assert.deepEqual(await countsAfter('100 days', retention), [0, 0, 0]);
    });

    it('refuses a deployment that would delete stored instances sooner, and no other', async () => {
      await begin();
      const refusalOf = async (files: object) => {
        const upload = { files: Object.entries(files).map(([path, text]) => ({ path, text })) };
        return (await engine.post('/admin/deployments', upload)).body.attributes?.codes;
      };
      const refused = ['SUTRA.DEPLOYMENT.RETENTION_SHORTENED'];
      await engine.deploy(version(1));
      assert.equal(await refusalOf(version(2, stating('P30D'))), undefined, 'a first one, without instances');
      const id = await start(engine, 'hire', {});
      assert.equal(await refusalOf(version(3, stating('P1D'))), undefined, 'the instance keeps its own');
      assert.equal(await refusalOf(version(4, stating('P3650D'))), undefined);
      assert.deepEqual(await refusalOf(version(2, stating('P30D'))), refused, 'a rollback, while it runs');
      await approve(id);
      assert.equal(await refusalOf(version(5)), undefined);
      assert.deepEqual(await refusalOf(version(6, stating('P3650D'))), refused, 'an end to for ever');
    });

    it('sweeps beside a retention of thousands of years', async () => {
      await begin();
      const models = { 'flows/hire.yaml': HIRE, 'flows/other.yaml': HIRE };
      await engine.deploy(version(1, 'retention: { hire: P9999999D, other: P1D }', models));
      for (const process of ['hire', 'other']) await approve(await start(engine, process, {}));
      assert.deepEqual(await countsAfter('2 days', sweeper(engine)), [1, 1, 1]);
    });

    it('deletes old instances that a walk has passed, once their process gets the retention of that walk', async () => {
      await begin();
      const models = { 'flows/hire.yaml': HIRE, 'flows/other.yaml': HIRE };
      await engine.deploy(version(1, 'retention: { other: P1D }', models));
      await approve(await start(engine, 'hire', {}));
      const retention = sweeper(engine);
      assert.deepEqual(await countsAfter('100 days', retention), [1, 1, 1]);
      await engine.deploy(version(2, 'retention: { other: P1D, hire: P1D }', models));
      assert.equal((await retention.sweep()).instances, 1);
    });

    it('covers a running instance where the others are deleted as they end', async () => {
      await begin({ SUTRA_INSTANCE_RETENTION: 'PT0S' });
      await engine.deploy(version(1));
      const [before, after] = [await start(engine, 'hire', {}), await start(engine, 'hire', {})];
      await approve(before);
      await engine.deploy(version(2, stating('P365D')));
      await approve(after);
      await sweeper(engine, { SUTRA_INSTANCE_RETENTION: 'PT0S' }).sweep();
      assert.deepEqual(
        (await rows(engine, 'instance')).map(({ id }) => id),
        [after],
      );
    });

    describe("a start's key", () => {
      const STARTED = 'steps: [{ start: hires }, { user-task: Approve }]';
      const send = (path: string, key: string) => engine.post(path, { id: 'H' }, { 'idempotency-key': key });
      const afterAYear = async () => {
        await sql(`UPDATE inbox SET received_at = received_at - interval '1 year'`);
        await sql(`UPDATE instance SET created_at = created_at - interval '1 year'`);
        await sweeper(engine).sweep();
      };
      const instanceIds = async () => (await rows(engine, 'instance')).map(({ id }) => id);

      for (const [title, flows] of [
        ['its instance', ['a']],
        ['any instance of a broadcast', ['a', 'b', 'c']],
      ]) {
        it(`lasts while ${title} runs, and no longer`, async () => {
          await begin();
          await engine.deploy(
            version(1, '', {
              'channels.yaml': `channels: [{ name: hires, transport: http, bind: POST /hires, ack-mode: on-persist, broadcast: ${flows.length > 1} }]`,
              ...Object.fromEntries(flows.map((name) => [`flows/${name}.yaml`, STARTED])),
            }),
          );
          const firstId = (await send('/hires', 'k')).body.instanceId;
          const otherIds = (await instanceIds()).filter((id) => id !== firstId);
          for (const id of [firstId, ...otherIds]) {
            await afterAYear();
            assert.equal((await send('/hires', 'k')).body.instanceId, firstId);
            assert.equal((await instanceIds()).length, flows.length);
            await approve(id);
          }
          await afterAYear();
          assert.deepEqual(await rows(engine, 'inbox'), []);
          await send('/hires', 'k');
          assert.equal((await instanceIds()).length, 2 * flows.length);
        });
      }

      it('lasts for a start by the API too, while the key of a later message expires', async () => {
        await begin();
        const wait = '{ wait: notes, alias: { id: { expression: =id, message: =payload.id } } }';
        await engine.deploy(
          version(1, '', {
            'channels.yaml':
              'channels: [{ name: notes, transport: http, bind: POST /notes, ack-mode: on-persist }]',
            'flows/hire.yaml': `steps: [${wait}, { user-task: Approve }]`,
          }),
        );
        const begun = () =>
          engine.post(
            '/sutra/processes/hire/start?tenant=acme',
            { variables: { id: 'H' } },
            { 'idempotency-key': 'start' },
          );
        const { instanceId } = (await begun()).body;
        await send('/notes', 'note');
        assert.equal((await rows(engine, `inbox WHERE channel = 'notes'`)).length, 1);
        await afterAYear();
        assert.equal((await begun()).body.instanceId, instanceId);
        assert.deepEqual(
          [await instanceIds(), await rows(engine, `inbox WHERE channel = 'notes'`)],
          [[instanceId], []],
        );
      });
    });
  });
}
