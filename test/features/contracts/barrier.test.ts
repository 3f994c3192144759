import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { KEPT_LOCK, KEPT_LOCK_MS } from '../../support/locks.ts';
import { codeOf, Stage, stages } from './stage.ts';

const SUSPENDS = { effect: 'once', 'on-terminal': 'suspend' };
const SAFE = { effect: 'idempotent' };
const SUSPENDED = 'CORE.SUSPENDED';
const UNKNOWN = 'EXTERNAL_TASK.OUTCOME_UNKNOWN';
const call = (name, more = {}) => ({ call: `$${name}`, id: name, output: name, ...more });
/** Fails until the variable `fixed` is true. */
const FRAGILE = { call: '$next', id: 'fragile', input: { ok: '=order.ok' } };
const NEEDS_OK = { in: { properties: { ok: { const: true } } } };

for (const target of testDatabases()) {
  describe(`the barrier on ${target.name}`, () => {
    const deploy = stages(target);

    it('keeps a sibling’s result while suspended, and applies it when the task is re-armed', async () => {
      const stage = await deploy({ a: SUSPENDS, b: SAFE, next: null }, [
        { parallel: [[call('a')], [call('b'), call('next')]] },
      ]);
      const id = await stage.start();
      const [a, b] = [await stage.take(), await stage.take('b')];
      await stage.fail(a, 'unknown');
      assert.deepEqual([await stage.status(id), await stage.incidents(id)], [SUSPENDED, [UNKNOWN]]);
      assert.equal((await stage.call(b, 'extend-lock', { lockDuration: 'PT1M' })).status, 200);
      const kept = await stage.complete(b, { amount: 1.5 });
      assert.equal(kept.body.receipt.status, 'completed');
      assert.deepEqual((await stage.complete(b, { amount: 1.5 })).body, kept.body);
      assert.deepEqual([(await stage.variables(id)).b, await stage.poll('next')], [undefined, []]);
      assert.equal(codeOf(await stage.engine.post(`/admin/instances/${id}/retry`, {})), `409 ${SUSPENDED}`);
      const discarded = await stage.engine.call('DELETE', `/admin/external-tasks/${a.id}`);
      assert.equal(codeOf(discarded), '409 EXTERNAL_TASK.CONTRACT_FORBIDS');
      await stage.admin(a, 'retries');
      assert.deepEqual([await stage.status(id), (await stage.variables(id)).b], ['running', { amount: 1.5 }]);
      const again = await stage.take();
      assert.equal(again.idempotencyKey, a.idempotencyKey);
      await stage.complete(again);
      await stage.complete(await stage.take('next'));
      assert.deepEqual(
        [await stage.status(id), await stage.poll('b'), await stage.incidents(id)],
        ['completed', [], []],
      );
    });

    it('stays suspended until the last incident is resolved, and holds retries meanwhile', async () => {
      const steps = [{ parallel: [[call('a')], [call('b')], [call('c')], [call('d')]] }];
      const stage = await deploy({ a: SUSPENDS, b: SUSPENDS, c: SUSPENDS, d: SAFE }, steps);
      const id = await stage.start();
      const [a, b, c, d] = await Promise.all(['a', 'b', 'c', 'd'].map((name) => stage.take(name)));
      await Promise.all([stage.fail(a, 'unknown'), stage.lose(b), stage.fail(c, 'failed', { retries: 0 })]);
      assert.equal(codeOf(await stage.fail(d, 'failed')), '200 PENDING');
      await stage.admin(a, 'resolve', { result: 'found' });
      assert.deepEqual(await stage.incidents(id), [UNKNOWN, 'EXTERNAL_TASK.TERMINAL']);
      await stage.admin(c, 'retries');
      assert.deepEqual([await stage.status(id), await stage.incidents(id)], [SUSPENDED, [UNKNOWN]]);
      assert.deepEqual(
        [await stage.poll('c'), await stage.poll('d'), (await stage.variables(id)).a],
        [[], [], undefined],
      );
      await stage.admin(b, 'resolve', { result: 'too' });
      for (const name of ['c', 'd']) await stage.complete(await stage.take(name), name);
      const { order: _, ...variables } = await stage.variables(id);
      assert.deepEqual(
        [await stage.status(id), variables],
        ['completed', { a: 'found', b: 'too', c: 'c', d: 'd' }],
      );
    });

    it('applies a kept result before a timeout that passed meanwhile', async () => {
      const stage = await deploy({ a: SUSPENDS, b: SAFE }, [
        { parallel: [[call('a')], [call('b', { timeout: KEPT_LOCK })]] },
      ]);
      const id = await stage.start();
      const [a, b] = [await stage.take(), await stage.take('b')];
      await stage.fail(a, 'unknown');
      assert.equal(codeOf(await stage.complete(b, 'in time')), '200 COMPLETED');
      await eventually(() => Date.now() > Date.parse(b.createdAt) + KEPT_LOCK_MS);
      await stage.admin(a, 'resolve', { result: {} });
      assert.deepEqual([await stage.status(id), (await stage.variables(id)).b], ['completed', 'in time']);
    });

    it('completes kept results before a kept BPMN error interrupts them, so that they are compensated', async () => {
      const branches = [[call('a', { compensate: [{ call: '$undo' }] })], [call('b')]];
      const steps = [{ try: [{ parallel: branches }], 'on-error': { steps: [{ compensate: 'all' }] } }];
      const stage = await deploy({ a: SUSPENDS, b: SAFE, undo: null }, steps);
      const id = await stage.start();
      const [a, b] = [await stage.take(), await stage.take('b')];
      await stage.fail(a, 'unknown');
      assert.equal(codeOf(await stage.call(b, 'bpmn-error', { errorCode: 'SOLD_OUT' })), '200 BPMN_ERROR');
      assert.equal(await stage.status(id), SUSPENDED);
      await stage.admin(a, 'resolve', { result: 'paid' });
      await stage.complete(await stage.take('undo'));
      assert.equal(await stage.status(id), 'completed');
    });

    /** The branch of `a` has failed at `fragile` while `b` and `c` are with their workers. */
    async function failedBeside() {
      const steps = [
        { parallel: [[call('a'), FRAGILE, { set: { done: true }, id: 'after' }], [call('b')], [call('c')]] },
      ];
      const stage = await deploy(
        { a: null, b: SUSPENDS, c: null, next: { input: 'urn:in' } },
        steps,
        NEEDS_OK,
      );
      const id = await stage.start();
      const [b, c] = [await stage.take('b'), await stage.take('c')];
      await stage.complete(await stage.take());
      const retry = () => stage.engine.post(`/admin/instances/${id}/retry`, {});
      const fix = () =>
        stage.engine.post(`/sutra/instances/${id}/variables`, { variables: { order: { ok: true } } });
      return { stage, id, b, c, retry, fix };
    }

    it('keeps a result through any failure and a retry that fails again, also that of a plain task', async () => {
      const { stage, id, b, c, retry, fix } = await failedBeside();
      assert.equal(codeOf(await stage.complete(b, 'paid')), '200 COMPLETED');
      assert.equal(codeOf(await stage.complete(c)), '200 COMPLETED');
      assert.equal((await retry()).body.status, 'failed');
      assert.equal((await stage.variables(id)).b, undefined);
      await fix();
      assert.equal((await retry()).body.status, 'running');
      assert.equal((await stage.variables(id)).b, 'paid');
    });

    it('applies a kept result when a move repairs the instance, after a migration', async () => {
      const { stage, id, b } = await failedBeside();
      await stage.complete(b, 'paid');
      const steps = [
        { parallel: [[call('a'), FRAGILE, { set: { done: 2 }, id: 'after' }], [call('b')], [call('c')]] },
      ];
      const { deploymentId } = (
        await stage.redeploy(
          { a: null, b: SUSPENDS, c: null, next: { input: 'urn:in' } },
          steps,
          NEEDS_OK,
          '2',
        )
      ).body;
      assert.equal((await stage.engine.post(`/admin/instances/${id}/migrate`, { deploymentId })).status, 200);
      await stage.engine.post(`/admin/instances/${id}/move`, { moves: [{ from: 'fragile', to: 'after' }] });
      const { b: result, done } = await stage.variables(id);
      assert.deepEqual([await stage.status(id), result, done], ['running', 'paid', 2]);
    });

    it('clears neither a failure by resolving a task, nor a suspension by a retry', async () => {
      const { stage, id, b, retry, fix } = await failedBeside();
      await stage.fail(b, 'unknown');
      await fix();
      assert.equal(codeOf(await retry()), `409 ${SUSPENDED}`);
      assert.deepEqual(await stage.incidents(id), ['CORE.TASK_INPUT_INVALID', UNKNOWN]);
      await stage.admin(b, 'retries');
      assert.deepEqual([await stage.incidents(id), await stage.poll('b')], [['CORE.TASK_INPUT_INVALID'], []]);
      await retry();
      assert.equal((await stage.take('b')).attempts, 2);
    });

    it('holds the tasks that a move starts while a suspension remains', async () => {
      const steps = [{ parallel: [[call('a')], [call('b'), call('next')]] }];
      const stage = await deploy({ a: SUSPENDS, b: null, next: null }, steps);
      const id = await stage.start();
      const a = await stage.take();
      await stage.fail(a, 'unknown');
      await stage.engine.post(`/admin/instances/${id}/move`, { moves: [{ from: 'b', to: 'next' }] });
      assert.deepEqual([await stage.status(id), await stage.poll('next')], [SUSPENDED, []]);
      await stage.admin(a, 'retries');
      await stage.take('next');
    });

    it('suspends and resumes the runs of a parallel loop one by one', async () => {
      const steps = [
        {
          'for-each': 'n',
          in: '=[1,2,3,4]',
          steps: [call('a', { input: { n: '=n' } })],
          collect: { all: 'a' },
        },
      ];
      const stage = await deploy({ a: SUSPENDS }, steps);
      const id = await stage.start();
      const tasks = (await stage.engine.fetchTasks(stage.channel('a'))).toSorted(
        (one, other) => one.body.n - other.body.n,
      );
      await stage.fail(tasks[0], 'unknown');
      await stage.fail(tasks[2], 'unknown');
      await Promise.all([stage.complete(tasks[1], 2), stage.complete(tasks[3], 4)]);
      await stage.admin(tasks[0], 'resolve', { result: 1 });
      assert.equal(await stage.status(id), SUSPENDED);
      await stage.admin(tasks[2], 'resolve', { result: 3 });
      assert.deepEqual(
        [await stage.status(id), (await stage.variables(id)).all],
        ['completed', [1, 2, 3, 4]],
      );
    });

    it('drops kept results when the instance is abandoned; their receipts stand', async () => {
      const stage = await deploy({ a: SUSPENDS, b: SAFE }, [{ parallel: [[call('a')], [call('b')]] }]);
      const id = await stage.start();
      const [a, b] = [await stage.take(), await stage.take('b')];
      await stage.fail(a, 'unknown');
      const kept = await stage.complete(b);
      await stage.engine.post(`/sutra/instances/${id}/cancel`, { abandon: true });
      assert.deepEqual([await stage.status(id), await stage.incidents(id)], ['terminated', []]);
      assert.deepEqual((await stage.complete(b)).body, kept.body);
    });
  });

  describe(`versions of a contract on ${target.name}`, () => {
    const deploy = stages(target);
    const steps = [{ call: '$a', id: 'a' }];
    const schemas = { in: { type: 'object', title: 'in' }, out: { type: 'object' } };
    const task = { effect: 'once', input: 'urn:in' };

    it('refuses another effect or schema under a version that was deployed, and deploys nothing', async () => {
      const stage = await deploy({ a: task }, steps, schemas);
      const changes = [
        [{ ...task, effect: 'idempotent' }, schemas, ['effect']],
        [task, { ...schemas, in: {} }, ['input schema']],
        [task, { ...schemas, out: {} }, ['output schema']],
        [null, schemas, ['effect', 'input schema']],
      ];
      for (const [changed, changedSchemas, parts] of changes) {
        const answer = await stage.redeploy({ a: changed }, steps, changedSchemas, '2');
        assert.deepEqual(
          [codeOf(answer), answer.body.attributes.changed],
          ['409 DEPLOYMENT.CONTRACT_CHANGED', parts],
        );
      }
      assert.equal((await stage.engine.instance(await stage.start())).deploymentId, stage.deploymentId);
    });

    it('allows other timing, another order of keys, and anything under a new version', async () => {
      const stage = await deploy({ a: task }, steps, schemas);
      await stage.start();
      const reordered = { ...schemas, in: { title: 'in', type: 'object' } };
      assert.equal(
        (await stage.redeploy({ a: { ...task, timeout: 'PT1M' } }, steps, reordered, '2')).status,
        201,
      );
      assert.equal(
        (await stage.redeploy({ 'a@2': { effect: 'idempotent' } }, [{ call: '$a@2' }], {}, '3')).status,
        201,
      );
      await stage.start();
      const old = await stage.take();
      assert.deepEqual(
        [old.effect, old.attemptDeadline, (await stage.take('a@2')).effect],
        ['once', undefined, 'idempotent'],
      );
    });

    it('refuses to migrate a waiting call to another contract', async () => {
      // A version would freeze the contract, and the deployment itself would be refused.
      const stage = new Stage((await deploy({ a: null })).engine, 'unversioned');
      stage.channel = (name) => `unversioned-${name}`;
      await stage.redeploy({ a: null }, steps);
      const id = await stage.start();
      const { deploymentId } = (await stage.redeploy({ a: { effect: 'once' } }, steps, {}, '2')).body;
      const { body } = await stage.engine.post(`/admin/instances/${id}/migrate`, { deploymentId });
      assert.equal(body.code, 'SUTRA.CORE.MIGRATION_REFUSED');
      assert.match(body.detail, /has another effect in the new model/);
    });
  });
}
