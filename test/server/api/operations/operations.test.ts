/** Operations on sets through the API: each action, steering, the filter, grants, tenants, the audit log and retention. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { purgeOperations } from '../../../../engine/store/maintenance/purge.ts';
import { contentsOf } from '../../../engine/intake/stored-rows.ts';
import { testDatabases } from '../../../support/database.ts';
import { keysEnv } from '../../../support/encryption.ts';
import { startProvider } from '../../../support/oidc-provider.ts';
import { ADMIN_KEY, anonymous, principalWith, SignedIn, startSecured } from '../../../support/principals.ts';
import { checkedCall } from '../../fixture.ts';
import { begin, countsOf, NO_FLOW, operate, OPERATIONS, reached, reasonsOf, shop } from './stock.ts';

for (const target of testDatabases()) {
  describe(`operations on sets, on ${target.name}`, () => {
    let admin, database, provider;
    before(async () => {
      database = await target.open();
      provider = await startProvider({ revoked2: {} });
      admin = await startSecured({ database, env: { ...keysEnv('one'), ...provider.env } });
    });
    after(() => admin.stop().finally(() => provider.stop()));

    const run = async (request, caller = admin) => reached(admin, await operate(caller, request));
    const count = async (filter) =>
      (await admin.post(OPERATIONS, { action: 'cancel', filter, dryRun: true })).body.matched;
    const steer = (id, verb, body = {}, caller = admin) => caller.post(`${OPERATIONS}/${id}/${verb}`, body);
    /** An operation that has done some of its instances, and is paused. */
    const midway = async (request, caller = admin) => {
      const id = await operate(caller, { ...request, concurrency: 1 });
      await reached(admin, id, ({ succeeded }) => succeeded > 0);
      const { body } = await steer(id, 'pause');
      assert.ok(body.state === 'paused' && body.succeeded < body.matched, JSON.stringify(body));
      return body;
    };

    it('migrates, retries, moves and cancels all that a filter matches, and answers as OpenAPI says', async () => {
      const from = await admin.deploy(shop('all'));
      const ids = await begin(admin, 'all', 60);
      const [other] = await begin(admin, 'all', 1, { way: 'pick' });
      const deploymentId = await admin.deploy(shop('all', { version: '2.0.0', condition: 'true' }));
      const filter = { processId: 'all', status: 'failed' };
      const call = (method, path, json) =>
        checkedCall(admin.url)(method, path, { json, headers: admin.headers }).then((answer) => answer.json);
      assert.deepEqual(await call('POST', OPERATIONS, { action: 'retry', filter, dryRun: true }), {
        ...{ action: 'retry', isDryRun: true, matched: 60, isCut: false },
      });
      assert.deepEqual(countsOf(await run({ action: 'migrate', filter, deploymentId })), ['done', 60, 60, 0]);
      const { id } = await call('POST', OPERATIONS, { action: 'retry', filter, reason: 'mended' });
      assert.deepEqual(countsOf(await reached(admin, id)), ['done', 60, 60, 0]);
      assert.equal((await admin.instance(other)).deploymentId, from);
      const { entries } = (await admin.get(`/sutra/instances/${ids[0]}/history`)).body;
      const { command, reason, actor } = entries.find(({ detail }) => detail.operationId === id).detail;
      assert.deepEqual([command, reason, actor], ['retry', 'mended', 'admin-key']);

      const moves = [{ from: 'pick', to: 'pack' }];
      const variables = { note: 'a secret of the move' };
      const moved = await run({ action: 'move', filter: { deploymentId }, moves, variables, limit: 7 });
      assert.deepEqual(countsOf(moved), ['done', 7, 7, 0]);
      const packed = (await admin.get('/sutra/instances?processId=all&elementId=pack')).body.instances;
      assert.deepEqual(
        packed.map((row) => row.id),
        ids.slice(0, 7),
      );
      assert.equal((await admin.instance(ids[0])).variables.note, variables.note);

      assert.deepEqual(countsOf(await run({ action: 'cancel', filter: { deploymentId } })), [
        'done',
        60,
        60,
        0,
      ]);
      // Refusals of ended instances do not stop it.
      const again = await run({ action: 'cancel', filter: { processId: 'all' }, concurrency: 55 });
      assert.deepEqual(countsOf(again), ['done', 61, 1, 60]);
      assert.deepEqual(reasonsOf(await call('GET', `${OPERATIONS}/${again.id}`)), {
        'SUTRA.CORE.INSTANCE_ENDED': 60,
      });
      const { items, nextCursor } = await call('GET', `${OPERATIONS}/${again.id}/items?outcome=failed`);
      const rest = await call('GET', `${OPERATIONS}/${again.id}/items?outcome=failed&cursor=${nextCursor}`);
      assert.deepEqual(
        [...items, ...rest.items].map((item) => item.instanceId),
        ids,
      );
      const none = await run({ action: 'cancel', filter: { processId: 'all' }, onlyApplicable: true });
      assert.deepEqual(countsOf(none), ['done', 0, 0, 0]);
      assert.equal((await call('GET', `${OPERATIONS}?state=done`)).operations.length, 6);

      const stored = JSON.stringify(await contentsOf(database));
      for (const text of [variables.note, items[0].refusal.message]) assert.ok(!stored.includes(text), text);
    });

    it('finds its instances by a value, as the list does', async () => {
      await admin.deploy(shop('valued'));
      await begin(admin, 'valued', 3, { order: { batch: 4711 } });
      await begin(admin, 'valued', 2, { order: { batch: 4712 } });
      const done = await run({ action: 'cancel', filter: { variable: 'order.batch', value: 4711 } });
      assert.deepEqual(countsOf(done), ['done', 3, 3, 0]);
      assert.equal(await count({ processId: 'valued', status: 'failed' }), 2);
    });

    it('pauses itself when nearly all fail again, and goes on when it is resumed', async () => {
      await admin.deploy(shop('broken'));
      await begin(admin, 'broken', 160, { way: 'none' });
      const stopped = await run({ action: 'retry', filter: { processId: 'broken' } });
      assert.deepEqual(countsOf(stopped), ['paused', 160, 0, 50]);
      assert.equal(stopped.pausedBy.code, 'SUTRA.OPERATION.MOSTLY_FAILING');
      assert.equal((await steer(stopped.id, 'resume', { stopWhenFailing: false })).body.pausedBy, null);
      const done = await reached(admin, stopped.id);
      assert.deepEqual([countsOf(done), reasonsOf(done)], [['done', 160, 0, 160], { [NO_FLOW]: 160 }]);
      assert.equal((await steer(done.id, 'resume')).body.code, 'SUTRA.OPERATION.ENDED');
    });

    it('leaves alone what has moved on or begun since, and does nothing while it is paused or once it is cancelled', async () => {
      await admin.deploy(shop('moving'));
      const ids = await begin(admin, 'moving', 80, { way: 'pick' });
      const filter = { processId: 'moving', elementId: 'pick' };
      const paused = await midway({ action: 'cancel', filter });
      await admin.post(`/admin/instances/${ids.at(-1)}/move`, { moves: [{ from: 'pick', to: 'pack' }] });
      await begin(admin, 'moving', 40, { way: 'pick' });
      assert.equal(await count({ processId: 'moving', status: 'terminated' }), paused.succeeded);
      await steer(paused.id, 'resume');
      const done = await reached(admin, paused.id);
      assert.deepEqual(
        [countsOf(done), reasonsOf(done)],
        [['done', 80, 79, 1], { 'SUTRA.OPERATION.NO_LONGER_MATCHES': 1 }],
      );
      assert.equal((await admin.instance(ids.at(-1))).status, 'running');

      const { id, succeeded } = await midway({ action: 'cancel', filter });
      assert.equal((await steer(id, 'cancel')).body.state, 'cancelled');
      assert.equal((await steer(id, 'resume')).status, 409);
      assert.equal(await count(filter), 40 - succeeded);
    });

    it('keeps to the tenants of its caller, shows itself only to those who cover it, and is audited', async () => {
      for (const tenant of ['acme', 'zeta']) {
        await admin.deploy(shop('shared', { tenant }));
        await begin(admin, 'shared', 3, {}, { tenant, businessKey: 'K-77' });
      }
      const acme = await principalWith(admin, [{ role: 'operator', tenant: 'acme' }]);
      const zeta = await principalWith(admin, [{ role: 'operator', tenant: 'zeta' }]);
      const foreign = await acme.post(OPERATIONS, { action: 'cancel', filter: { tenant: 'zeta' } });
      const own = await run({ action: 'cancel', filter: { key: 'K-77' } }, acme);
      assert.deepEqual(
        [foreign.body.code, own.succeeded, await count({ tenant: 'zeta', status: 'failed' })],
        ['SUTRA.TENANT.NOT_FOUND', 3, 3],
      );
      const forZeta = await run({ action: 'retry', filter: { tenant: 'zeta' } });
      const listed = async (caller) => (await caller.get(OPERATIONS)).body.operations.map(({ id }) => id);
      assert.deepEqual([await listed(acme), await listed(zeta)], [[own.id], [forZeta.id]]);
      for (const answer of [
        zeta.get(`${OPERATIONS}/${own.id}`),
        zeta.get(`${OPERATIONS}/${own.id}/items`),
        steer(own.id, 'pause', {}, zeta),
      ])
        assert.equal((await answer).body.code, 'SUTRA.OPERATION.NOT_FOUND');
      const [entry] = (await admin.get(`/admin/audit?actor=${acme.name}`)).body.entries;
      assert.deepEqual(entry.detail, {
        id: own.id,
        action: 'cancel',
        filter: { key: '[withheld]' },
        isDryRun: false,
      });
    });

    const revocations = {
      'its key is revoked': ({ id, keyId }) => admin.call('DELETE', `/admin/principals/${id}/keys/${keyId}`),
      'its principal loses the tenant': ({ id }) =>
        admin.call('PATCH', `/admin/principals/${id}`, { grants: [{ role: 'operator', tenant: 'other' }] }),
      "its token's principal is disabled": ({ id }) =>
        admin.call('PATCH', `/admin/principals/${id}`, { isDisabled: true }),
    };
    for (const [index, [what, revoke]] of Object.entries(revocations).entries()) {
      it(`pauses itself when ${what}, and goes on for whoever resumes it`, async () => {
        const processId = `revoked${index}`;
        await admin.deploy(shop(processId, { tenant: 'acme' }));
        await begin(admin, processId, 100);
        const caller = await principalWith(admin, [{ role: 'operator', tenant: 'acme' }], {
          subject: processId,
        });
        const signedIn = what.includes('token')
          ? new SignedIn(admin, await provider.token(processId))
          : caller;
        const id = await operate(signedIn, { action: 'cancel', filter: { processId }, concurrency: 1 });
        await reached(admin, id, ({ succeeded }) => succeeded > 0);
        assert.ok((await revoke(caller)).status < 300);
        const { state, pausedBy, succeeded } = await reached(admin, id);
        assert.deepEqual([state, pausedBy.code], ['paused', 'SUTRA.OPERATION.ACCESS_REVOKED']);
        assert.equal(await count({ processId, status: 'failed' }), 100 - succeeded);
        assert.equal((await steer(id, 'resume')).body.actor, 'admin-key');
        assert.deepEqual(countsOf(await reached(admin, id)), ['done', 100, 100, 0]);
      });
    }

    it('refuses a request that it does not wholly understand', async () => {
      const requests = [
        [{ action: 'cancel', filter: { procesId: 'all' } }, /^field "filter.procesId" is unknown/],
        [{ action: 'cancel', filter: { cursor: 'x' } }, /^field "filter.cursor" is unknown/],
        [{ action: 'cancel', filter: { processId: null } }, /^filter.processId is not a string/],
        [{ action: 'cancel', filter: { processId: '' } }, /^filter.processId is empty/],
        [{ action: 'cancel', filter: { aliasName: 'order' } }, /given together/],
        [{ action: 'cancel', filter: [] }, /^filter is an array/],
        [{ action: 'cancel' }, /^filter is required/],
        [{ action: 'delete', filter: {} }, /^action must be one of retry, cancel/],
        [{ action: 'cancel', filter: {}, dryrun: true }, /^field "dryrun" is unknown/],
        [{ action: 'cancel', filter: {}, limit: 0 }, /^limit must be a whole number from 1/],
        [{ action: 'migrate', filter: {} }, /^deploymentId is required for the action migrate/],
        [{ action: 'retry', filter: {}, variables: {} }, /^variables belongs to the action move/],
      ];
      for (const [request, said] of requests) {
        const { status, body } = await admin.post(OPERATIONS, request);
        assert.equal(status, 400, JSON.stringify(request));
        assert.match(body.detail, said);
      }
    });

    it('is purged after its retention; a paused one is cancelled first', async () => {
      await admin.deploy(shop('left'));
      await begin(admin, 'left', 40);
      const { id } = await midway({ action: 'cancel', filter: { processId: 'left' } });
      await database.knex.raw(`UPDATE operation SET updated_at = now() - interval '2 hours'`);
      while ((await purgeOperations(database, 3_600_000, 100)).deleted > 0);
      const { operations } = (await admin.get(OPERATIONS)).body;
      assert.deepEqual(
        operations.map((row) => [row.id, row.state]),
        [[id, 'cancelled']],
      );
      assert.equal((await database.knex('operation_item').select('instance_id')).length, 40);
    });
  });

  it(`without authentication, an operation needs the admin key where its action does, on ${target.name}`, async (test) => {
    const admin = await startSecured({ database: await target.open(), env: { SUTRA_AUTH_MODE: 'off' } });
    test.after(() => admin.stop());
    const anybody = anonymous(admin);
    const post = (action, headers) => anybody.post(OPERATIONS, { action, filter: {} }, headers);
    assert.equal((await post('retry')).body.code, 'SUTRA.ADMIN.KEY_REQUIRED');
    assert.equal((await post('cancel')).status, 202);
    const { id } = (await post('retry', { 'x-api-key': ADMIN_KEY })).body;
    assert.equal(
      (await anybody.post(`${OPERATIONS}/${id}/cancel`, {})).body.code,
      'SUTRA.ADMIN.KEY_REQUIRED',
    );
    const { entries } = (await admin.get('/admin/audit')).body;
    assert.deepEqual(
      entries
        .filter(({ status }) => status === 202)
        .map(({ detail, actor }) => [detail.action, actor?.name])
        .sort(),
      [
        ['cancel', undefined],
        ['retry', 'admin-key'],
      ],
    );
  });
}
