/** What interruptions and an operator's repairs do to an undo step that is stuck. */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { call, saga, sagaFiles, undoAll } from '../core/sagas.ts';

const refund = call('refund', { id: '=payment.id' });
const orderWith = (...undoSteps) =>
  saga(
    call('reserve', undefined, { compensate: [call('release')] }),
    call('charge', undefined, { output: 'payment', compensate: undoSteps }),
  );
const ORDER = orderWith(refund, call('apologise'));
const inTime = (step, steps = []) => ({ id: 'in-time', try: [step], 'on-timeout': { after: 'P1D', steps } });
const pause = { wait: { timer: 'P1D' }, id: 'pause' };
const CORRECTION = { variables: { payment: { id: 'P-2' } } };

const REPORTS = {
  'has failed': ['bpmn-error', { errorCode: 'REFUSED' }],
  'is out of attempts': ['failure', { errorMessage: 'refused', retryable: false }],
};

for (const target of testDatabases()) {
  describe(`an undo step on ${target.name}`, () => {
    let api;
    let id;
    let version = 0;
    before(async () => {
      api = await TestEngine.start({ database: await target.open() });
    });
    afterEach(() => api.post(`/sutra/instances/${id}/cancel`, { abandon: true }));
    after(() => api.stop());

    const deploy = (step, files = {}) =>
      api.deploy({ ...sagaFiles([step, { end: 'done', id: 'done' }], ++version), ...files });
    const incidents = async () => (await api.get(`/sutra/incidents?instanceId=${id}`)).body.incidents;
    const command = async (name, body = {}) => {
      const area = /^(cancel|variables|timers)/.test(name) ? 'sutra' : 'admin';
      return (await api.post(`/${area}/instances/${id}/${name}`, body)).body;
    };
    const move = (from, to, more) => command('move', { moves: [{ from, to }], ...more });
    const timeIsUp = async () =>
      command(`timers/${(await api.instance(id)).waits.find(({ kind }) => kind === 'timer').id}/fire`);

    async function answer(kind = 'complete', body = { result: { id: 'P-1', amount: 120 } }) {
      const task = await api.fetchTask('work');
      const proof = { workerId: 'worker-1', lockToken: task.lockToken };
      const answered = await api.post(`/sutra/external-tasks/${task.id}/${kind}`, { ...proof, ...body });
      assert.equal(answered.status, 200, JSON.stringify(answered.body));
      return task;
    }

    async function charge(step, files) {
      await deploy(step, files);
      id = (await api.post('/sutra/processes/order/start', {})).body.instanceId;
      await answer();
      await answer();
    }

    /** Returns the task of the refund. */
    async function stick(step, how = 'has failed', files = {}) {
      await charge(step, files);
      await answer('bpmn-error', { errorCode: 'LOST' });
      return how && answer(...REPORTS[how]);
    }

    for (const how of Object.keys(REPORTS)) {
      for (const [name, interrupt] of Object.entries({
        'a deadline': timeIsUp,
        'an abandonment': () => command('cancel', { abandon: true }),
        'a move out of the saga': () => move('in-time', 'done'),
      })) {
        it(`that ${how} keeps an incident after ${name}, which names the steps that never ran`, async () => {
          await stick(inTime(ORDER), how);
          const { status, detail } = await interrupt();
          assert.match(String(status), /completed|terminated/, detail);
          const [{ elementId, kind, message, callNumber }, ...others] = await incidents();
          assert.deepEqual([elementId, kind, others], ['refund', 'outcome-unknown', []]);
          assert.match(message, /never ran because of it: apologise, release$/);
          await command(`interrupted-calls/${callNumber}/resolve`, { action: 'let-go' });
          assert.deepEqual(await incidents(), []);
        });
      }

      it(`that ${how} keeps an incident after a deadline among the undo steps`, async () => {
        await stick(orderWith(inTime(refund)), how);
        await timeIsUp();
        assert.deepEqual(
          (await incidents()).map(({ elementId }) => elementId),
          ['refund'],
        );
      });

      it(`that ${how} is skipped by a move, and a refused move says how`, async () => {
        await stick(ORDER, how);
        assert.match((await move('refund', 'release')).detail, /move it to apologise; .* the token at undo$/);
        await move('refund', 'apologise');
        assert.deepEqual([(await answer()).body, await incidents()], [{ step: 'apologise' }, []]);
      });

      it(`that ${how} is done again by a move, with the move's variables`, async () => {
        await stick(ORDER, how);
        await move('refund', 'refund', CORRECTION);
        assert.deepEqual((await answer()).body, { id: 'P-2' });
      });

      const repeat = (task) =>
        how === 'has failed' ? command('retry') : api.post(`/admin/external-tasks/${task.id}/renew`, {});

      it(`that ${how} takes a variable that is set on the instance`, async () => {
        const task = await stick(ORDER, how);
        assert.equal((await command('variables', CORRECTION)).warnings, undefined);
        await repeat(task);
        assert.deepEqual([(await answer()).body, await incidents()], [{ id: 'P-2' }, []]);
      });

      it(`that ${how} is corrected by a new version`, async () => {
        const task = await stick(ORDER, how);
        const deploymentId = await deploy(orderWith(call('refund', { amount: '=payment.amount' })));
        await command('migrate', { deploymentId });
        await repeat(task);
        assert.deepEqual((await answer()).body, { amount: 120 });
      });

      it(`that ${how} is retried with its data`, async () => {
        await stick(ORDER, how);
        await command('retry');
        assert.deepEqual([(await answer()).body, await incidents()], [{ id: 'P-1' }, []]);
      });
    }

    it('keeps the incident of its task when it loses a race', async () => {
      await stick({ parallel: { any: [[ORDER], [pause]] } }, 'is out of attempts');
      await timeIsUp();
      assert.match((await incidents())[0].message, /apologise, release$/);
    });

    it('does not name the steps that the deadline goes on to undo, and cannot be undone itself', async () => {
      await stick(inTime(ORDER, [undoAll('rest')]), 'has failed', {
        'channels.yaml': 'channels: [{ name: work, transport: pull, task: { effect: idempotent } }]',
      });
      await timeIsUp();
      const [{ message, callNumber }] = await incidents();
      assert.match(message, /failed with SUTRA.BPMN_ERROR.UNCAUGHT.*because of it: apologise$/);
      const refusal = await command(`interrupted-calls/${callNumber}/resolve`, {
        action: 'undo',
        result: {},
      });
      assert.match(refusal.detail, /then let it go/);
    });

    it('raises an incident if it waits for a person, and tells which steps may still run', async () => {
      await stick(inTime(orderWith({ 'user-task': 'Approve', id: 'approve' }, refund), [pause]), null);
      await timeIsUp();
      assert.match(
        (await incidents())[0].message,
        /^approve .*of it: refund\. .*compensates again.*: release$/,
      );
    });

    it('whose task is discarded can be made again by a move', async () => {
      const task = await stick(ORDER, 'is out of attempts');
      assert.equal((await api.call('DELETE', `/admin/external-tasks/${task.id}`)).body.status, 'DISCARDED');
      await move('refund', 'refund', CORRECTION);
      assert.deepEqual((await answer()).body, { id: 'P-2' });
    });

    it('keeps an incident when its instance is blocked and then abandoned', async () => {
      await stick(ORDER);
      await command('block', { reason: 'fraud' });
      assert.equal((await api.instance(id)).failure.code, 'SUTRA.CORE.BLOCKED');
      await command('cancel', { abandon: true });
      assert.match((await incidents())[0].message, /^refund .*apologise, release$/);
    });

    it('raises none if the model catches its error', async () => {
      await stick({ id: 'outer', try: [ORDER], 'on-error': { steps: [] } });
      assert.deepEqual([(await api.instance(id)).status, await incidents()], ['completed', []]);
    });

    it('goes on with a result that an operator records, or with a timer that is fired', async () => {
      const files = sagaFiles([orderWith(refund, pause)], ++version);
      await api.deploy({
        ...files,
        'channels.yaml': 'channels: [{ name: work, transport: pull, task: { effect: once } }]',
      });
      id = (await api.post('/sutra/processes/order/start', {})).body.instanceId;
      for (const report of [[], [], REPORTS['has failed']]) await answer(...report);
      const task = await answer(...REPORTS['is out of attempts']);
      const resolved = await api.post(`/admin/external-tasks/${task.id}/resolve`, {
        result: {},
        reason: 'paid',
      });
      assert.equal(resolved.status, 200, JSON.stringify(resolved.body));
      await timeIsUp();
      assert.deepEqual([(await answer()).body, await incidents()], [{ step: 'release' }, []]);
    });

    it('keeps its earlier value while it is not stuck, and the answer says how to change it', async () => {
      await charge(orderWith(pause, refund));
      const { preview } = await command('variables', { dryRun: true, ...CORRECTION });
      assert.match(preview.warnings[0], /still sees payment as it was/);
      await answer(...REPORTS['has failed']);
      const [, tokenId] = /tokenId (\d+)/.exec((await command('variables', CORRECTION)).warnings[0]);
      await command('variables', { tokenId: Number(tokenId), ...CORRECTION });
      await timeIsUp();
      assert.deepEqual((await answer()).body, { id: 'P-2' });
    });

    it('stops a migration and its dry run over a changed value, until useCurrent accepts it', async () => {
      await charge(ORDER);
      await command('variables', { variables: { payment: { id: 'P-1', amount: 90 } } });
      const deploymentId = await deploy(orderWith(call('refund', { amount: '=payment.amount' })));
      for (const dryRun of [true, false])
        assert.match((await command('migrate', { deploymentId, dryRun })).detail, /reads payment\.amount/);
      await api.post('/sutra/operations', {
        action: 'migrate',
        filter: { status: 'running' },
        deploymentId,
        useCurrent: ['payment'],
      });
      await eventually(
        async () => (await api.instance(id)).deploymentId === deploymentId,
        () => 'it is not migrated',
      );
      await answer(...REPORTS['has failed']);
      assert.deepEqual((await answer()).body, { amount: 90 });
    });
  });
}
