/** Cancels with compensation on a real engine, whose database begins with the format of the last release. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { newId } from '../../../base/new-id.ts';
import { insertOperation } from '../../../engine/store/operations/operations.ts';
import { Client } from '../../../worker/client/client.ts';
import { accept } from '../../support/accept.ts';
import { sutra } from '../../support/command.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { sql } from '../../support/own-servers.ts';
import { call, sagaFiles } from '../core/sagas.ts';

const undoSteps = [
  call('refund', { id: '=payment.id' }),
  { send: 'work', id: 'apologise', body: '={ sorry: true }' },
];
const STEPS = [call('charge', undefined, { output: 'payment', compensate: undoSteps }), call('ship')];

/** The name is that of the module, its main flow and its channel. */
function shopFiles(name, version, signature, more = []) {
  const work = (id) => ({ call: name, id, input: 'none' });
  const files = {
    'package.yaml': { labels: { tenant: 'acme', module: name, version } },
    'channels.yaml': { channels: [{ name, transport: 'pull' }] },
    [`flows/${name}.yaml`]: { steps: [{ flow: `${name}-pay` }, ...more, { 'user-task': 'Ship' }] },
    [`flows/${name}-pay.yaml`]: {
      ...signature,
      steps: [{ ...work('charge'), compensate: [work('refund')] }],
    },
  };
  return Object.fromEntries(Object.entries(files).map(([path, data]) => [path, JSON.stringify(data)]));
}

for (const target of postgresqlOnly()) {
  describe(`a cancellation on ${target.name}`, () => {
    let api, store, database;
    before(async () => {
      store = await target.create();
      database = await store.open();
      api = await TestEngine.start({ database });
      await api.deploy(sagaFiles(STEPS));
    });
    after(() => api.stop().then(() => store.drop()));

    const cancel = (id, body = {}) => api.post(`/sutra/instances/${id}/cancel`, body);

    async function charged() {
      const { instanceId } = (await api.post('/sutra/processes/order/start', {})).body;
      await api.complete(await api.fetchTask('work'), { id: instanceId });
      return instanceId;
    }

    async function assertRefunded(id) {
      const refund = await api.fetchTask('work');
      assert.deepEqual(refund.body, { id });
      await api.complete(refund, {});
      assert.equal((await api.instance(id)).status, 'terminated');
      const apology = await api.fetchTask('work');
      assert.deepEqual(apology.body, { sorry: true });
      await api.complete(apology, {});
    }

    it('names the undo steps that it abandons', async () => {
      const id = await charged();
      const { preview } = (await cancel(id, { dryRun: true })).body;
      assert.deepEqual(preview.sends, [{ elementId: 'refund', channel: 'work' }]);
      assert.match(
        (await cancel(id, { abandon: true })).body.warnings[0],
        /undo steps.*: refund, apologise$/,
      );
      assert.equal((await cancel(id)).body.code, 'SUTRA.CORE.INSTANCE_ENDED');
    });

    it('runs them by default, and delivers the last message after the end', async () => {
      const id = await charged();
      const answer = await new Client({ baseUrl: api.url }).cancelInstance(id);
      assert.deepEqual(answer, { instanceId: id, status: 'running' });
      assert.equal((await api.instance(id)).isCancelling, true);
      await assertRefunded(id);
    });

    it('runs them in an operation', async () => {
      const id = await charged();
      const request = { action: 'cancel', filter: {}, onlyApplicable: true };
      assert.equal((await api.post('/sutra/operations', request)).body.abandon, undefined);
      await eventually(async () => (await api.instance(id)).isCancelling, 'the cancellation');
      await assertRefunded(id);
    });

    it('takes compensate: true as the default, and refuses what contradicts it', async () => {
      const id = await charged();
      const operation = { action: 'cancel', filter: { ids: id } };
      for (const fields of [{ compensate: false }, { compensate: true, abandon: true }])
        for (const answer of [
          await cancel(id, fields),
          await api.post('/sutra/operations', { ...operation, ...fields }),
        ]) {
          assert.equal(answer.status, 400);
          assert.match(answer.body.detail, /abandon/);
        }
      const retry = { action: 'retry', filter: {}, abandon: true };
      assert.match((await api.post('/sutra/operations', retry)).body.detail, /actions cancel and move/);
      const command = (...flags) => sutra(['instance', 'cancel', id, ...flags], { ENGINE_URL: api.url });
      assert.match((await command('--compensate', '--abandon')).stderr, /cannot be used with/);
      assert.equal((await api.instance(id)).isCancelling, undefined);
      assert.equal((await command('--compensate')).stdout, `${id}  running\n`);
      assert.equal((await cancel(id, { compensate: true })).body.status, 'running');
      await assertRefunded(id);
    });

    it('abandons by the command, by the client and in an operation, and names the undo steps', async () => {
      const left = /leaves these undo steps, which will not run: refund, apologise$/m;
      const command = (...words) =>
        sutra(['instance', 'cancel', '--abandon', ...words], { ENGINE_URL: api.url });
      assert.match((await command(await charged())).stderr, left);
      const answer = await new Client({ baseUrl: api.url }).cancelInstance(await charged(), {
        abandon: true,
      });
      assert.match(answer.warnings.join('\n'), left);
      const id = await charged();
      assert.match((await command('--process', 'order')).stderr, left);
      assert.equal((await api.instance(id)).status, 'terminated');
      assert.equal((await api.get('/sutra/operations')).body.operations[0].abandon, true);
    });

    it('keeps the meaning of an operation that release 0.8.0 has stored', async () => {
      for (const fields of [{}, { compensate: false }]) {
        const id = await charged();
        const request = JSON.stringify({ action: 'cancel', filter: { ids: id }, ...fields });
        const scope = [{ tenant: null, module: null, channels: null }];
        const operation = { id: newId(), action: 'cancel', request, scope, authority: null, actorName: null };
        await insertOperation(
          database,
          { ...operation, stopWhenFailing: true },
          { ids: [id], nextCursor: null },
        );
        await eventually(async () => (await api.instance(id)).status === 'terminated', 'the cancellation');
        assert.equal((await api.get(`/sutra/operations/${operation.id}`)).body.abandon, true);
      }
    });

    it('ends an instance with nothing to undo at once', async () => {
      const { instanceId } = (await api.post('/sutra/processes/order/start', {})).body;
      assert.deepEqual((await cancel(instanceId)).body, { instanceId, status: 'terminated' });
    });

    it('names the refund of a flow that has returned, in each dry run and each answer', async () => {
      await api.deploy(shopFiles('shop', '1', {}));
      const [one, other] = [await paid('shop'), await paid('shop')];
      const warnings = ['the cancellation leaves these undo steps, which will not run: refund'];
      assert.deepEqual((await cancel(one, { dryRun: true })).body.preview.warnings, warnings);
      assert.deepEqual((await cancel(one)).body.warnings, warnings);
      const request = {
        action: 'cancel',
        filter: { processId: 'shop' },
        onlyApplicable: true,
      };
      const { check } = (await api.post('/sutra/operations', { ...request, dryRun: true })).body;
      assert.deepEqual(
        check.warnings.map(({ message }) => message),
        warnings,
      );
      for (const which of [other, '--process shop']) {
        const line = `instance cancel ${which} --dry-run`;
        const { code, stderr } = await sutra(line.split(' '), { ENGINE_URL: api.url });
        assert.deepEqual([code, stderr.match(/^warning: .*/gm)], [0, [`warning: ${other}: ${warnings[0]}`]]);
      }
      const { id } = (await api.post('/sutra/operations', request)).body;
      await eventually(async () => (await api.instance(other)).status === 'terminated', 'the cancellation');
      const { items } = (await api.get(`/sutra/operations/${id}/items`)).body;
      assert.deepEqual(
        items.map((item) => item.warnings),
        [warnings],
      );
    });

    it('raises an incident for that refund, which outlasts the instance until an operator lets it go', async () => {
      await api.deploy(shopFiles('booth', '1', {}));
      const id = await paid('booth');
      assert.equal((await cancel(id, { compensate: true })).body.status, 'terminated');
      const open = async () => (await api.get(`/sutra/incidents?instanceId=${id}`)).body.incidents;
      const [{ message }, ...others] = await open();
      assert.deepEqual(others, []);
      const [, callId] = message.match(
        /^the cancellation could not run these undo steps: refund\..* resolve \S+ (\d+) --let-go`$/,
      );
      const { status } = await api.post(`/admin/instances/${id}/interrupted-calls/${callId}/resolve`, {
        action: 'let-go',
      });
      assert.deepEqual([status, await open()], [200, []]);
    });

    it('is warned of by a migration that gives the flow inputs', async () => {
      await api.deploy(shopFiles('store', '1', {}));
      const path = `/admin/instances/${await paid('store')}/migrate`;
      const deploymentId = await api.deploy(shopFiles('store', '2', { inputs: {} }));
      const { warnings } = (await api.post(path, { deploymentId, accept, dryRun: true })).body.preview;
      assert.match(
        warnings.join(),
        /^charge in store-pay has finished without a record .* refund will not run/,
      );
      assert.deepEqual((await api.post(path, { deploymentId, accept })).body.warnings, warnings);
    });

    it('lets a worker finish the refund that it holds', async () => {
      await api.deploy(shopFiles('stall', '1', { inputs: {} }, [{ compensate: 'all' }]));
      const id = await paid('stall');
      const refund = await api.fetchTask('stall');
      assert.deepEqual((await cancel(id)).body, { instanceId: id, status: 'running' });
      await api.complete(refund, {});
      assert.equal((await api.instance(id)).status, 'terminated');
      assert.deepEqual((await api.get(`/sutra/incidents?instanceId=${id}`)).body.incidents, []);
    });

    it('names the refund although the history is damaged, too large or incomplete', async () => {
      await api.deploy(shopFiles('kiosk', '1', {}));
      const harms = [
        `UPDATE history SET entries = '[{'`,
        `UPDATE history SET entries = repeat(' ', 33 * 1024 * 1024) || '[]'`,
        'DELETE FROM history',
      ];
      const ids = [];
      for (const harm of harms) {
        ids.push(await paid('kiosk'));
        await sql(store.url, `${harm} WHERE instance_id = '${ids.at(-1)}' AND turn = 2`);
      }
      ids.push(await paid('kiosk'));
      const answers = await Promise.all(ids.map((id) => cancel(id)));
      assert.deepEqual(
        answers.map(({ body }) => [body.status, body.warnings?.join().replace(/ these.*:/, '')]),
        ids.map(() => ['terminated', 'the cancellation leaves refund']),
      );
    });

    it('leaves the reading of long histories to migrations, which do it in several commits', async () => {
      const note = { set: { isNoted: true }, id: 'note' };
      const step = { try: [note], id: 'noting', 'on-error': { steps: [] } };
      await api.deploy(shopFiles('market', '1', {}, [step]));
      const ids = [];
      while (ids.length < 6) ids.push(await paid('market'));
      await sql(
        store.url,
        `WITH aged AS (UPDATE instance SET turn = 8000 WHERE process_id = 'market' RETURNING id)
         INSERT INTO history (instance_id, turn, entries) SELECT id, generate_series(3, 8000), '[]' FROM aged`,
      );
      const deploymentId = await api.deploy(
        shopFiles('market', '2', {}, [
          { ...step, compensate: [{ call: 'market', id: 'erase', input: 'none' }] },
        ]),
      );
      const request = { action: 'migrate', filter: { processId: 'market' }, deploymentId, accept };
      const { id } = (await api.post('/sutra/operations', request)).body;
      await eventually(
        async () => (await api.get(`/sutra/operations/${id}`)).body.state === 'done',
        'its end',
      );
      const { items } = (await api.get(`/sutra/operations/${id}/items`)).body;
      assert.deepEqual(
        items.map(({ warnings }) =>
          /has finished without a record .* erase will not run/.test(warnings.join()),
        ),
        ids.map(() => true),
      );
      const [{ count }] = await sql(
        store.url,
        `SELECT count(DISTINCT xmin::text)::integer FROM instance WHERE process_id = 'market'`,
      );
      assert.ok(count > 1);
    });

    it('names an undo step whose queued message a plain cancellation withdraws', async () => {
      const send = (id) => ({ send: 'stand', id, body: '={}' });
      const more = [{ ...send('order'), compensate: [send('recall')] }, { compensate: 'order' }];
      await api.deploy(shopFiles('stand', '1', { inputs: {} }, more));
      const id = await paid('stand');
      const doubts = async () =>
        (await cancel(id, { abandon: true, dryRun: true })).body.preview.warnings.filter((text) =>
          /may leave/.test(text),
        );
      assert.match((await doubts()).join(), /by hand: recall$/);
      for (const task of [await api.fetchTask('stand'), await api.fetchTask('stand')])
        await api.complete(task, {});
      assert.deepEqual(await doubts(), []);
    });

    async function paid(name) {
      const { instanceId } = (await api.post(`/sutra/processes/${name}/start`, {})).body;
      await api.complete(await api.fetchTask(name), {});
      return instanceId;
    }
  });
}
