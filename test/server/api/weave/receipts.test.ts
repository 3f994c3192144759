import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { call, flows } from '../../../support/packages.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { CHANNEL } from '../../../support/releases.ts';
import { project, shown, WEAVE } from './project.ts';

const TWO_BRANCHES = `<parallelGateway id="fork"/>${call('left', CHANNEL)}${call('right', CHANNEL)}<parallelGateway id="join"/><endEvent id="end"/>
  ${flows('start -> fork', 'fork -> left', 'fork -> right', 'left -> join', 'right -> join', 'join -> end')}`;
const OUTPUT = {
  type: 'object',
  properties: { id: { type: 'string' }, pan: { 'x-secret': true }, pin: { writeOnly: true } },
};
const WITH_SCHEMA = {
  channel: 'codec: "urn:out"',
  files: { 'schemas/out/default.json': JSON.stringify(OUTPUT) },
};
const ONCE = { capability: { sideEffect: 'non_idempotent' }, task: 'effect: once, retry-timeout: PT0S' };

for (const target of anyDatabase()) {
  describe(`receipts of the Weave worker protocol on ${target.name}`, () => {
    let admin, worker;
    before(async () => {
      admin = await startSecured({ database: await target.open(), env: WEAVE });
      worker = await principalWith(admin, [{ role: 'worker', tenant: 'test' }]);
    });
    after(() => admin.stop());

    const statusOf = async (instanceId) => (await admin.instance(instanceId)).status;

    it('replays the receipt for the same JSON in any key order, and refuses another body or a new id', async () => {
      const { start, take, complete, fail } = await project(admin, worker, 'replay');
      await start();
      const [lease, id] = [await take(), randomUUID()];
      const { body } = await complete(lease, { a: 1, b: { c: 2, d: 3 } }, id);
      assert.deepEqual(
        [body.status, body.task_id, body.generation, body.completion_id],
        ['completed', lease.proof.task_id, 1, id],
      );
      assert.deepEqual((await complete(lease, { b: { d: 3, c: 2 }, a: 1 }, id)).body, body);
      assert.equal(shown(await complete(lease, { a: 2 }, id)), '409 WV-COMPLETION-CONFLICT');
      assert.equal(shown(await fail(lease, 'failed', id)), '409 WV-COMPLETION-CONFLICT');
      assert.equal(shown(await complete(lease, { a: 1, b: { c: 2, d: 3 } })), '409 WV-LEASE');
    });

    it('takes any JSON value as output', async () => {
      const { start, take, complete } = await project(admin, worker, 'values');
      for (const output of [null, 'text', [1], false]) {
        await start();
        assert.equal(shown(await complete(await take(), output)), '200 completed');
      }
    });

    it('replays a failure after the next generation has begun, which the old proof cannot complete', async () => {
      const { start, take, complete, fail } = await project(admin, worker, 'failure', {
        task: 'retry-timeout: PT0S',
      });
      await start();
      const [first, id] = [await take(), randomUUID()];
      const { body } = await fail(first, 'failed', id);
      const second = await take();
      assert.deepEqual(
        [body.status, second.proof.generation, second.operation_key],
        ['failed', 2, first.operation_key],
      );
      assert.deepEqual((await fail(first, 'failed', id)).body, body);
      assert.equal(shown(await fail(first, 'unknown', id)), '409 WV-COMPLETION-CONFLICT');
      assert.equal((await complete(first)).status, 409);
      assert.equal(shown(await complete(second)), '200 completed');
    });

    it('repeats an effect that is not idempotent only if it did not happen, and raises an incident otherwise', async () => {
      const { start, take, fail, claim, incidents } = await project(admin, worker, 'ambiguous', ONCE);
      const instanceId = await start();
      await fail(await take(), 'not_started');
      await fail(await take(), 'failed');
      assert.equal(shown(await fail(await take(), undefined)), '200 failed');
      assert.deepEqual(
        [(await claim()).body, await incidents(instanceId)],
        [[], ['SUTRA.EXTERNAL_TASK.OUTCOME_UNKNOWN']],
      );
    });

    it('answers an output that breaks the schema with a failed receipt, on any channel', async () => {
      const { start, take, complete, incidents } = await project(admin, worker, 'invalid', WITH_SCHEMA);
      const instanceId = await start();
      const [lease, id] = [await take(), randomUUID()];
      const answer = await complete(lease, { id: 7 }, id);
      assert.equal(shown(answer), '200 failed');
      assert.deepEqual((await complete(lease, { id: 7 }, id)).body, answer.body);
      assert.equal((await incidents(instanceId)).length, 1);
    });

    for (const field of ['pan', 'pin']) {
      it(`rejects output in the secret field ${field} with one incident, whatever is sent next`, async () => {
        const { start, take, complete, incidents } = await project(admin, worker, field, WITH_SCHEMA);
        const instanceId = await start();
        const [lease, id] = [await take(), randomUUID()];
        const { body } = await complete(lease, { [field]: '4111' }, id);
        assert.deepEqual([body.status, body.reason_code], ['rejected', 'WV-SCHEMA-SECRET_VALUE']);
        assert.deepEqual((await complete(lease, { id: 'harmless' }, id)).body, body);
        assert.deepEqual([await statusOf(instanceId), (await incidents(instanceId)).length], ['running', 1]);
      });
    }

    it('records one ignored receipt for a lease that was revoked, and denies it everything else', async () => {
      const options = { task: 'effect: idempotent', process: TWO_BRANCHES, ...WITH_SCHEMA };
      const { start, take, complete, post } = await project(admin, worker, 'ignored', options);
      const instanceId = await start();
      const [lease, sibling, id] = [await take(), await take(), randomUUID()];
      await admin.post(`/sutra/instances/${instanceId}/cancel`, {});
      for (const path of ['tasks/heartbeat', 'tasks/context'])
        assert.equal(shown(await post(path, lease.proof)), '409 WV-LEASE');
      assert.equal(shown(await complete({ proof: { ...lease.proof, token: '1.forged' } })), '409 WV-LEASE');
      const answer = await complete(lease, { id: 'late' }, id);
      assert.equal(shown(answer), '200 ignored');
      assert.deepEqual((await complete(lease, { id: 'late' }, id)).body, answer.body);
      assert.equal(shown(await complete(lease, { id: 'other' }, id)), '409 WV-COMPLETION-CONFLICT');
      assert.equal(shown(await complete(sibling, { pan: '4111' })), '200 rejected');
      // Both calls are guarded, so the cancellation waits for a person.
      assert.equal(await statusOf(instanceId), 'running');
    });

    it('records an ignored receipt on a channel without a contract too', async () => {
      const { start, take, complete } = await project(admin, worker, 'plain');
      const instanceId = await start();
      const lease = await take();
      await admin.post(`/sutra/instances/${instanceId}/cancel`, {});
      assert.equal(shown(await complete(lease)), '200 ignored');
    });

    it('keeps a result that arrives while the run is suspended, until the incident is resolved', async () => {
      const options = { ...ONCE, task: 'effect: once, on-terminal: suspend', process: TWO_BRANCHES };
      const { start, take, complete, fail, claim } = await project(admin, worker, 'suspended', options);
      const instanceId = await start();
      const [failing, sibling] = [await take(), await take()];
      await fail(failing, 'unknown');
      assert.equal(shown(await complete(sibling)), '200 completed');
      assert.deepEqual([await statusOf(instanceId), (await claim()).body], ['failed', []]);
      await admin.post(`/admin/external-tasks/${failing.proof.task_id}/retries`, {});
      const again = await take();
      assert.equal(again.operation_key, failing.operation_key);
      await complete(again);
      await eventually(async () => (await statusOf(instanceId)) === 'completed');
    });

    it('acknowledges old receipts of a blocked run without their hash, to their owner alone', async () => {
      const options = { task: 'effect: idempotent', process: TWO_BRANCHES, ...WITH_SCHEMA };
      const { start, take, complete, post, workerId, register } = await project(
        admin,
        worker,
        'blocked',
        options,
      );
      const instanceId = await start();
      const [done, secret, id] = [await take(), await take(), randomUUID()];
      const { accepted_output_hash: _, ...identity } = (await complete(done, { id: 'a' }, id)).body;
      const rejection = (await complete(secret, { pan: '4111' }, id)).body;
      assert.equal(
        (await admin.post(`/admin/instances/${instanceId}/block`, { reason: 'a leak' })).status,
        200,
      );
      const omissions = [{ path: '/accepted_output_hash', reason: 'uncertain_derived' }];
      assert.deepEqual((await complete(done, { id: 'changed' }, id)).body, {
        ...identity,
        unavailable: true,
        payload_match: 'unavailable',
        omissions,
      });
      assert.deepEqual((await complete(secret, {}, id)).body, rejection);
      assert.equal(shown(await complete(done, { id: 'a' })), '409 WV-LEASE');
      assert.equal(
        shown(await complete({ proof: { ...done.proof, owner: await register() } }, {}, id)),
        '409 WV-LEASE',
      );
      await admin.call('POST', `/admin/workers/${workerId}/revoke`);
      assert.equal(shown(await complete(done, { id: 'a' }, id)), '409 WV-LEASE');
      assert.equal(shown(await post('tasks/heartbeat', secret.proof)), '409 WV-LEASE');
    });

    it('denies the replay of a receipt once the grant is gone', async () => {
      const leaving = await principalWith(admin, [{ role: 'worker', tenant: 'test' }]);
      const { start, take, complete } = await project(admin, leaving, 'leaving');
      await start();
      const [lease, id] = [await take(), randomUUID()];
      await complete(lease, {}, id);
      const grants = [{ role: 'worker', tenant: 'test', module: 'leaving', channels: ['other'] }];
      await admin.call('PATCH', `/admin/principals/${leaving.id}`, { grants });
      assert.equal(shown(await complete(lease, {}, id)), '403 WV-FORBIDDEN');
    });
  });
}
