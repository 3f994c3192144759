import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { passTime } from '../../support/locks.ts';
import { codeOf, OUTPUT_SCHEMA, stages } from './stage.ts';

const SAFE = { effect: 'idempotent' };
const HARMLESS = { effect: 'harmless' };
const CONFLICT = '409 EXTERNAL_TASK.COMPLETION_CONFLICT';
const WITHDRAWN = '409 EXTERNAL_TASK.WITHDRAWN';
const BLOCKED = '409 EXTERNAL_TASK.BLOCKED';
const BOTH = { parallel: [[{ call: '$a', output: 'a' }], [{ call: '$b', output: 'b' }]] };
const BRANCHES = [{ try: [BOTH], 'on-error': { steps: [{ end: 'gave-up' }] } }];

for (const target of testDatabases()) {
  describe(`receipts on ${target.name}`, () => {
    const deploy = stages(target);

    /** `a` has failed its branch, which has revoked the lock of `b`. */
    async function revoked() {
      const stage = await deploy({ a: SAFE, b: HARMLESS }, BRANCHES, { out: OUTPUT_SCHEMA });
      const id = await stage.start();
      const [a, b] = [await stage.take(), await stage.take('b')];
      await stage.call(a, 'bpmn-error', { errorCode: 'NO' });
      return { stage, id, b };
    }

    it('notes a result with a secret as dropped, but only if its task was withdrawn', async () => {
      const { stage, id, b } = await revoked();
      const liveId = await stage.start();
      for (const [instanceId, task, droppedCount] of [
        [id, b, 1],
        [liveId, await stage.take(), 0],
      ]) {
        for (const _try of [1, 2])
          assert.equal(codeOf(await stage.complete(task, { pan: 'hush-4111' })), '200 REJECTED');
        const { entries } = (await stage.engine.get(`/sutra/instances/${instanceId}/history`)).body;
        assert.equal(entries.filter(({ event }) => event === 'resultDropped').length, droppedCount);
      }
    });

    it('stores no second row for a completed attempt', async () => {
      const stage = await deploy({ a: SAFE, b: null }, [BOTH]);
      const id = await stage.start();
      for (const task of [await stage.take(), await stage.take('b')])
        await stage.complete(task, {}, { completionId: `${task.id}-1` });
      const rows = stage.engine.engine.database.knex('receipt').where({ instance_id: id });
      assert.deepEqual(await rows.select('channel', 'completion_id'), []);
    });

    const reports = {
      complete: [{ result: { n: 1 } }, { result: { n: 2 } }, 'completed'],
      'bpmn-error': [{ errorCode: 'A' }, { errorCode: 'B' }, 'completed'],
      failure: [
        { errorMessage: 'x', outcome: 'failed' },
        { errorMessage: 'x', outcome: 'unknown' },
        'failed',
      ],
    };
    for (const [verb, [body, other, status]] of Object.entries(reports)) {
      it(`replays the receipt of ${verb} for the same body, and refuses another`, async () => {
        const stage = await deploy({ a: SAFE });
        const id = await stage.start();
        const task = await stage.take();
        const report = (more) => stage.call(task, verb, { completionId: 'c', ...more });
        const [first, ...repeated] = await Promise.all([report(body), report(body), report(body)]);
        const { acceptedAt, outputHash, ...receipt } = first.body.receipt;
        assert.deepEqual(receipt, { taskId: task.id, generation: 1, completionId: 'c', status });
        assert.match(`${acceptedAt} ${outputHash}`, /^\d{4}-.*Z [0-9a-f]{64}$/);
        for (const answer of repeated) assert.deepEqual(answer.body, first.body);
        assert.equal(codeOf(await report(other)), CONFLICT);
        assert.deepEqual((await report({ ...body, completionId: 'd' })).body.receipt, first.body.receipt);
        for (const forged of [{ lockToken: 'forged' }, { workerId: 'other' }])
          assert.ok((await report({ ...body, ...forged })).status >= 404);
        assert.equal((await stage.attempts(id)).length, 1);
      });
    }

    it('replays a failure during and after the next attempt, without spending it', async () => {
      const stage = await deploy({ a: SAFE });
      await stage.start();
      const first = await stage.take();
      const failed = await stage.fail(first, 'failed');
      const second = await stage.take();
      assert.deepEqual((await stage.fail(first, 'failed')).body, failed.body);
      assert.equal(codeOf(await stage.complete(first)), CONFLICT);
      assert.equal((await stage.complete(second, {}, { completionId: 'f' })).body.receipt.generation, 2);
      assert.deepEqual((await stage.fail(first, 'failed')).body, failed.body);
    });

    it('makes the failure of a plain task repeatable by its completionId, also without a token', async () => {
      const stage = await deploy({ a: null });
      await stage.start();
      const { id } = await stage.take();
      const failed = await stage.fail({ id });
      const second = await stage.take();
      assert.deepEqual((await stage.fail({ id })).body, failed.body);
      assert.equal(second.effect, 'unknown');
      const { body } = await stage.complete(second);
      assert.deepEqual([body.outcome, body.receipt.generation], ['ACCEPTED', 2]);
    });

    it('records one ignored receipt for a sibling that a failed branch has revoked', async () => {
      const { stage, id, b } = await revoked();
      assert.equal(codeOf(await stage.call(b, 'extend-lock', { lockDuration: 'PT1M' })), WITHDRAWN);
      assert.equal(codeOf(await stage.complete(b, {}, { lockToken: 'forged' })), WITHDRAWN);
      assert.equal(codeOf(await stage.complete(b, {}, { workerId: 'other' })), WITHDRAWN);
      const [first, second] = await Promise.all([
        stage.complete(b, { id: 'late' }),
        stage.complete(b, { id: 'late' }),
      ]);
      assert.deepEqual([codeOf(first), first.body.receipt.status], ['200 IGNORED', 'ignored']);
      assert.deepEqual(second.body, first.body);
      assert.equal(codeOf(await stage.complete(b, { id: 'other' })), CONFLICT);
      assert.equal(codeOf(await stage.fail(b, 'failed')), CONFLICT);
      assert.equal((await stage.variables(id)).b ?? null, null);
    });

    it('ignores a failure of a revoked sibling too, and one that meets the cancellation', async () => {
      const { stage, b } = await revoked();
      assert.equal(codeOf(await stage.call(b, 'failure', { errorMessage: 'no' })), '200 IGNORED');
      const id = await stage.start();
      const task = await stage.take();
      const [, answer] = await Promise.all([
        stage.engine.post(`/sutra/instances/${id}/cancel`, { abandon: true }),
        stage.complete(task),
      ]);
      assert.match(codeOf(answer), /^200 (IGNORED|COMPLETED)$/);
    });

    it('gives no ignored receipt to an earlier attempt or an expired lock, but to a plain task', async () => {
      const stage = await deploy({ a: SAFE, b: null }, [BOTH]);
      const id = await stage.start();
      const earlier = await stage.take();
      await stage.call(earlier, 'unlock');
      const [expired, plain] = [await stage.take(), await stage.take('b')];
      await stage.engine.post(`/sutra/instances/${id}/cancel`, { abandon: true });
      assert.equal(codeOf(await stage.complete(earlier)), WITHDRAWN);
      assert.equal(codeOf(await stage.complete(plain)), '200 IGNORED');
      await passTime(stage.engine, id, 'PT5M');
      assert.equal(codeOf(await stage.complete(expired)), WITHDRAWN);
    });

    it('gives no ignored receipt for a lock that a timer has revoked', async () => {
      const steps = [
        { parallel: { any: [[{ call: '$a' }], [{ call: '$b' }, { wait: { timer: 'PT0.001S' } }]] } },
      ];
      const stage = await deploy({ a: HARMLESS, b: HARMLESS }, steps);
      const id = await stage.start();
      const task = await stage.take();
      await stage.complete(await stage.take('b'));
      await stage.engine.ended(id);
      assert.equal(codeOf(await stage.complete(task)), WITHDRAWN);
    });

    for (const [name, result] of Object.entries({
      'x-secret': { pan: 'hush-4111' },
      'writeOnly, in an invalid result': { id: 7, pin: 'hush-4111' },
    })) {
      it(`rejects a value in a field marked ${name}, and stores nothing of the output`, async () => {
        const stage = await deploy({ a: SAFE }, undefined, { out: OUTPUT_SCHEMA });
        const id = await stage.start();
        const task = await stage.take();
        const first = await stage.complete(task, result);
        const { status, outputHash, reasonCode } = first.body.receipt;
        assert.deepEqual(
          [codeOf(first), status, outputHash, reasonCode],
          ['200 REJECTED', 'rejected', null, 'SUTRA.EXTERNAL_TASK.SECRET_OUTPUT'],
        );
        assert.deepEqual((await stage.complete(task, { id: 'clean' })).body, first.body);
        assert.equal(
          codeOf(await stage.complete(task, {}, { completionId: 'new' })),
          '409 EXTERNAL_TASK.TERMINAL',
        );
        assert.deepEqual(await stage.incidents(id), ['EXTERNAL_TASK.SECRET_OUTPUT']);
        const hash = createHash('sha256')
          .update(`result\napplication/json\n${JSON.stringify(result)}`)
          .digest('hex');
        const stored = `${await stage.dump()} ${stage.engine.log.lines.join()}`;
        assert.ok(stored.includes(task.id));
        for (const trace of ['hush', Buffer.from('hush').toString('hex'), hash])
          assert.ok(!stored.includes(trace), trace);
        await stage.admin(task, 'retries');
        assert.equal(
          codeOf(await stage.complete(await stage.take(), { id: 'clean', pan: null })),
          '200 COMPLETED',
        );
        assert.deepEqual((await stage.complete(task, result)).body, first.body);
      });
    }

    it('rejects a secret among the variables of a BPMN error, and in a late output', async () => {
      const { stage, id, b } = await revoked();
      assert.equal(codeOf(await stage.complete(b, { pan: '4' })), '200 REJECTED');
      assert.deepEqual([await stage.status(id), await stage.incidents(id)], ['completed', []]);
      await stage.start();
      const answer = await stage.call(await stage.take(), 'bpmn-error', {
        errorCode: 'NO',
        variables: { pan: '4' },
      });
      assert.equal(codeOf(answer), '200 REJECTED');
    });

    it('rejects a writeOnly field on a channel without task options too', async () => {
      const stage = await deploy({ a: null }, undefined, { out: OUTPUT_SCHEMA });
      await stage.start();
      assert.equal(codeOf(await stage.complete(await stage.take(), { pin: '1' })), '200 REJECTED');
    });
  });

  describe(`policy blocks on ${target.name}`, () => {
    const deploy = stages(target);
    const block = (stage, id, reason = 'leak') =>
      stage.engine.post(`/admin/instances/${id}/block`, { reason });

    it('fences every attempt, and allows nothing but a cancellation', async () => {
      const stage = await deploy({ a: SAFE, b: null }, [BOTH]);
      const id = await stage.start();
      const tasks = [await stage.take(), await stage.take('b')];
      const entry = (await block(stage, id)).body;
      assert.deepEqual((await block(stage, id, 'another reason')).body, entry);
      assert.deepEqual(
        [entry.reason, await stage.status(id), await stage.incidents(id)],
        ['leak', 'CORE.BLOCKED', ['CORE.BLOCKED']],
      );
      for (const task of tasks) {
        const answers = [
          await stage.complete(task),
          await stage.call(task, 'failure', { errorMessage: 'no' }),
          await stage.call(task, 'extend-lock', { lockDuration: 'PT1M' }),
          await stage.admin(task, 'retries'),
          await stage.admin(task, 'resolve', { result: {} }),
        ];
        assert.deepEqual(answers.map(codeOf), Array(5).fill(BLOCKED));
      }
      const commands = {
        [`/admin/instances/${id}/retry`]: {},
        [`/admin/instances/${id}/move`]: { moves: [{ from: 'x', to: 'y' }] },
        [`/admin/instances/${id}/migrate`]: { deploymentId: stage.deploymentId },
        [`/sutra/instances/${id}/variables`]: { variables: { x: 1 } },
      };
      for (const [path, body] of Object.entries(commands))
        assert.equal(codeOf(await stage.engine.post(path, body)), '409 CORE.BLOCKED', path);
      assert.equal(
        (await stage.engine.post(`/sutra/instances/${id}/cancel`, { abandon: true })).body.status,
        'terminated',
      );
      assert.equal(codeOf(await stage.complete(tasks[0])), BLOCKED);
      assert.deepEqual([await stage.attempts(id), await stage.incidents(id)], [[], []]);
    });

    it('skips blocked tasks before the limit of a fetch', async () => {
      const stage = await deploy({ a: SAFE });
      for (let count = 0; count < 3; count += 1) await block(stage, await stage.start());
      const later = await stage.start();
      assert.equal((await stage.take()).instanceId, later);
    });

    it('replays earlier receipts without their hash, whatever the body, to their owner alone', async () => {
      const steps = [{ call: '$plain' }, { call: '$a' }, { call: '$a', id: 'again' }];
      const stage = await deploy({ a: SAFE, plain: null }, steps, { out: OUTPUT_SCHEMA });
      const id = await stage.start();
      const plain = await stage.take('plain');
      await stage.complete(plain);
      const failed = await stage.take();
      const failure = await stage.fail(failed, 'failed');
      const completed = await stage.take();
      const completion = await stage.complete(completed);
      const rejected = await stage.take();
      const rejection = await stage.complete(rejected, { pan: '4' });
      await block(stage, id);
      const hidden = ({
        body: {
          receipt: { outputHash: _, ...receipt },
        },
      }) => ({ ...receipt, unavailable: true });
      assert.deepEqual((await stage.fail(failed, 'unknown')).body.receipt, hidden(failure));
      assert.deepEqual((await stage.complete(completed, { id: 'changed' })).body.receipt, hidden(completion));
      assert.deepEqual((await stage.complete(rejected)).body, rejection.body);
      assert.equal((await stage.complete(plain, { id: 'changed' })).body.receipt.unavailable, true);
      for (const task of [plain, failed, completed, rejected]) {
        assert.equal(codeOf(await stage.complete(task, {}, { completionId: 'new' })), BLOCKED);
        assert.equal(codeOf(await stage.complete(task, {}, { workerId: 'other' })), BLOCKED);
      }
    });

    it('blocks an instance that has ended, and refuses one that does not exist', async () => {
      const stage = await deploy({ a: SAFE, b: SAFE }, [BOTH]);
      const id = await stage.start();
      const [a, b] = [await stage.take(), await stage.take('b')];
      await stage.engine.post(`/sutra/instances/${id}/cancel`, { abandon: true });
      await stage.complete(a);
      assert.equal((await block(stage, id)).status, 200);
      const { status, unavailable } = (await stage.complete(a, { changed: true })).body.receipt;
      assert.deepEqual([status, unavailable, await stage.status(id)], ['ignored', true, 'terminated']);
      assert.equal(codeOf(await stage.complete(b)), BLOCKED);
      assert.equal(codeOf(await block(stage, a.id)), '404 INSTANCE.NOT_FOUND');
    });
  });
}
