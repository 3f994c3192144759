import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { anyDatabase, postgresqlOnly } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { passTime } from '../../../support/locks.ts';
import { startProvider } from '../../../support/oidc-provider.ts';
import { call, flows } from '../../../support/packages.ts';
import { anonymous, principalWith, SignedIn, startSecured } from '../../../support/principals.ts';
import { CHANNEL, created, digestOf, metric } from '../../../support/releases.ts';
import { prefixOf, project, releaseOf, shown, WEAVE } from './project.ts';

const PATHS = [
  'worker-releases',
  'workers',
  ...['claim', 'heartbeat', 'complete', 'fail', 'context', 'credentials'].map((name) => `tasks/${name}`),
];
const SECRETS = { SUTRA_CREDENTIALS_HANDLES: 'test/*/crm-key=env:CRM_KEY', CRM_KEY: 'the key of the CRM' };

for (const target of anyDatabase()) {
  describe(`the Weave worker protocol on ${target.name}`, () => {
    let provider, admin, worker;
    before(async () => {
      provider = await startProvider({ linked: {}, stranger: { roles: ['worker'] } });
      const env = { ...WEAVE, ...SECRETS, ...provider.env, SUTRA_AUTH_OIDC_CLOCK_TOLERANCE: 'PT0S' };
      admin = await startSecured({ database: await target.open(), env });
      worker = await principalWith(admin, [{ role: 'worker', tenant: 'test' }], { subject: 'linked' });
    });
    after(async () => {
      await admin.stop();
      await provider.stop();
    });

    it('admits a release, finds it for the same request in any key order, and refuses another', async () => {
      const request = releaseOf('admit', {}, { credential_capabilities: [CHANNEL] });
      const admit = (body) => admin.post(`${prefixOf('admit')}/worker-releases`, body);
      const { id, ...echoed } = await created(admit(request));
      assert.deepEqual(echoed, request);
      const reordered = Object.fromEntries(Object.entries(request.capabilities[0]).toReversed());
      assert.equal(
        (await created(admit({ ...request, capabilities: [reordered], connector_bindings: [] }))).id,
        id,
      );
      for (const other of [releaseOf('admit'), { ...request, ...releaseOf('admit', { inputSchema: {} }) }]) {
        assert.equal(shown(await admit(other)), '409 WV-RELEASE-CONFLICT');
      }
    });

    it('registers an instance under the principal, which creates no task and which operators see', async () => {
      const { post, releaseId, claim } = await project(admin, worker, 'register');
      const request = { release_id: releaseId, task_types: [CHANNEL], capacity: 1 };
      const { id, ...instance } = await created(
        post('workers', { ...request, identity: { runtime: 'process' } }),
      );
      assert.deepEqual(instance, { ...request, principal_id: worker.id, revoked: false });
      assert.deepEqual((await claim(1, id)).body, []);
      assert.equal((await admin.get(`/sutra/workers/${id}`)).body.releaseDigest, digestOf('register'));
    });

    it('claims, renews and completes a task, with exact numbers', async () => {
      const { start, take, post, releaseId, workerId } = await project(admin, worker, 'cycle');
      const instanceId = await start({ customer: 'Ada' });
      const lease = await take();
      assert.deepEqual(
        [lease.capability, lease.worker_release_id, lease.proof.owner, lease.proof.generation],
        [CHANNEL, releaseId, workerId, 1],
      );
      assert.match(JSON.stringify(lease.input), /"customer":"Ada"/);
      assert.equal(Date.parse(lease.deadline) - Date.parse(lease.expires_at), 150_000);
      const renewed = await eventually(async () => {
        const { body } = await post('tasks/heartbeat', lease.proof);
        return body.expires_at > lease.expires_at && body;
      });
      assert.deepEqual({ ...renewed, expires_at: null }, { ...lease, expires_at: null });
      const request = JSON.stringify({ lease: lease.proof, completion_id: randomUUID(), output: { id: 0 } });
      assert.equal(
        shown(await post('tasks/complete', request.replace('"id":0', '"id":12345678901234567891'))),
        '200 completed',
      );
      const history = await fetch(`${admin.url}/sutra/instances/${instanceId}`, { headers: admin.headers });
      assert.match(await history.text(), /"status":"completed"/);
    });

    it('gives the whole input of a task with a large value, at its claim and at a renewal', async () => {
      const { start, take, post } = await project(admin, worker, 'large');
      const payload = { note: 'ü'.repeat(3_000) };
      await start(payload);
      const lease = await take();
      assert.deepEqual(lease.input, { payload });
      assert.deepEqual((await post('tasks/heartbeat', lease.proof)).body.input, { payload });
    });

    it('never gives more leases than the limit or the capacity', async () => {
      const { start, claim } = await project(admin, worker, 'limit', { capacity: 3 });
      await Promise.all([1, 2, 3, 4].map(() => start()));
      const counts = [];
      for (const limit of [2, 100, 100]) counts.push((await claim(limit)).body.length);
      assert.deepEqual(counts, [2, 1, 0]);
    });

    it('answers repeated empty claims from memory, and still finds a new task at once', async () => {
      const { start, claim } = await project(admin, worker, 'idle');
      const [claimsBefore, startedAt] = [await metric(admin, 'sutra_fetch_claims_total'), performance.now()];
      for (let count = 0; count < 20; count += 1) assert.deepEqual((await claim()).body, []);
      const claims = (await metric(admin, 'sutra_fetch_claims_total')) - claimsBefore;
      assert.ok(claims <= 1 + (performance.now() - startedAt) / 250, `${claims} claims`);
      await start();
      assert.equal((await claim()).body.length, 1);
    });

    it("ends a lease at the earlier of the channel's and the release's timeout, however often it is renewed", async () => {
      for (const [module, options] of [
        ['by-channel', { task: 'timeout: PT1S' }],
        ['by-release', { task: 'lock-duration: PT0.8S', capability: { timeoutSeconds: 1 } }],
      ] as const) {
        const { start, take, post, complete } = await project(admin, worker, module, options);
        await start();
        const lease = await take();
        await eventually(async () => {
          const answer = await post('tasks/heartbeat', lease.proof);
          if (answer.status === 200) assert.ok(answer.body.expires_at <= lease.deadline);
          return shown(answer) === '409 WV-LEASE';
        });
        assert.equal((await take()).proof.generation, 2);
        assert.equal(shown(await complete(lease)), '409 WV-LEASE');
      }
    });

    it("ends the first lease at the release's timeout, though the channel's lock is longer", async () => {
      const options = { task: 'lock-duration: PT1H', capability: { timeoutSeconds: 1 } };
      const { start, take } = await project(admin, worker, 'short', options);
      await start();
      const lease = await take();
      assert.equal(lease.expires_at, lease.deadline);
      assert.equal((await take()).proof.generation, 2);
    });

    it('keeps the operation key when the model retries the call', async () => {
      const process = `${call('record', CHANNEL, '<q:retry maxAttempts="2" initialDelay="PT0.001S"/><q:timeout duration="PT1M"/>')}<endEvent id="end"/>${flows('start -> record', 'record -> end')}`;
      const { start, take } = await project(admin, worker, 'retried', { process });
      const instanceId = await start();
      const first = await take();
      await passTime(admin, instanceId, 'PT1M');
      const second = await take();
      assert.notEqual(second.proof.task_id, first.proof.task_id);
      assert.equal(second.operation_key, first.operation_key);
    });

    it('leases a credential of the connection that the context names, and of no other', async () => {
      const options = {
        task: 'credentials: { token: crm-key }',
        release: { credential_capabilities: [CHANNEL] },
      };
      const { start, take, post, complete } = await project(admin, worker, 'secret', options);
      await start();
      const lease = await take();
      const context = await post('tasks/context', lease.proof);
      const { revision_id: revisionId, ...connection } = context.body.connection;
      assert.deepEqual(connection, {
        connector: CHANNEL,
        config: {},
        allowed_destinations: [],
        secret_slots: ['token'],
      });
      const ask = (more) =>
        post('tasks/credentials', {
          lease: lease.proof,
          connection_revision_id: revisionId,
          slot: 'token',
          ...more,
        });
      const leased = await ask({});
      assert.deepEqual(leased.body, {
        value: SECRETS.CRM_KEY,
        provider_version: null,
        expires_at: lease.expires_at,
      });
      for (const { headers } of [context, leased])
        assert.deepEqual([headers.get('cache-control'), headers.get('pragma')], ['no-store', 'no-cache']);
      for (const more of [{ connection_revision_id: randomUUID() }, { slot: 'other' }])
        assert.equal(shown(await ask(more)), '403 WV-FORBIDDEN');
      await complete(lease);
      assert.equal(shown(await ask({})), '409 WV-LEASE');
    });

    it('shows no connection for a channel without credentials', async () => {
      const { start, take, post } = await project(admin, worker, 'no-secret');
      await start();
      const { proof, expires_at } = await take();
      assert.deepEqual((await post('tasks/context', proof)).body, { expires_at, connection: null });
    });

    it('gives no lease while the channel pins another release', async () => {
      const { start, claim } = await project(admin, worker, 'pinned', {
        task: `release: "${digestOf('newer')}"`,
      });
      await start();
      assert.deepEqual((await claim()).body, []);
    });

    it('answers 401 to a token that has expired, is for another audience or is linked to nobody', async () => {
      const { post, workerId } = await project(admin, worker, 'tokens');
      const claimWith = (token) =>
        post('tasks/claim', { worker_id: workerId, limit: 1 }, new SignedIn(admin, token));
      assert.equal((await claimWith(await provider.token('linked'))).status, 200);
      for (const token of [await provider.token('linked', 'other'), await provider.token('stranger')]) {
        assert.equal(shown(await claimWith(token)), '401 WV-UNAUTHENTICATED');
      }
      provider.state.lifeSeconds = 1;
      const short = await provider.token('linked');
      await eventually(async () => shown(await claimWith(short)) === '401 WV-UNAUTHENTICATED');
    });

    it('answers 403 without the role, in another project or environment, and for the worker of another principal', async () => {
      const { post, releaseId, workerId, start, take } = await project(admin, worker, 'guarded');
      await start();
      const { proof } = await take();
      const bodies = {
        'worker-releases': releaseOf('guarded'),
        workers: { release_id: releaseId, task_types: [CHANNEL], capacity: 1 },
        'tasks/claim': { worker_id: workerId, limit: 1 },
        'tasks/heartbeat': proof,
        'tasks/complete': { lease: proof, completion_id: randomUUID(), output: {} },
        'tasks/fail': { lease: proof, error: { completion_id: randomUUID(), code: 'NO' } },
        'tasks/context': proof,
        'tasks/credentials': { lease: proof, connection_revision_id: randomUUID(), slot: 'a' },
      };
      const viewer = await principalWith(admin, [{ role: 'viewer' }]);
      const elsewhere = await principalWith(
        admin,
        ['worker', 'deployer'].map((role) => ({ role, tenant: 'test', module: 'other' })),
      );
      const colleague = await principalWith(admin, [{ role: 'worker', tenant: 'test' }]);
      for (const path of PATHS) {
        const send = (as, prefix = prefixOf('guarded')) => as.post(`${prefix}/${path}`, bodies[path]);
        const answers = [
          await send(viewer),
          await send(elsewhere),
          await send(admin, prefixOf('guarded').replace('staging', 'live')),
        ];
        if (path !== 'workers') answers.push(await send(colleague));
        if (path.startsWith('tasks/')) answers.push(await send(worker, prefixOf('other')));
        assert.deepEqual(new Set(answers.map(shown)), new Set(['403 WV-FORBIDDEN']), path);
        assert.equal(shown(await send(anonymous(admin))), '401 WV-UNAUTHENTICATED', path);
      }
      assert.equal((await post('tasks/heartbeat', proof)).status, 200);
    });

    it('answers 409 WV-LEASE to a forged proof, and to a worker that is unknown or revoked', async () => {
      const { post, start, take, claim, complete, workerId, register } = await project(
        admin,
        worker,
        'fenced',
      );
      await start();
      const { proof } = await take();
      const other = await register();
      for (const forged of [
        { token: '1.guess' },
        { generation: 2 },
        { task_id: randomUUID() },
        { owner: other },
        { owner: randomUUID() },
      ]) {
        assert.equal(shown(await post('tasks/heartbeat', { ...proof, ...forged })), '409 WV-LEASE');
        assert.equal(shown(await complete({ proof: { ...proof, ...forged } })), '409 WV-LEASE');
      }
      await admin.call('POST', `/admin/workers/${workerId}/revoke`);
      for (const answer of [
        await claim(),
        await claim(1, randomUUID()),
        await post('tasks/heartbeat', proof),
        await complete({ proof }),
      ]) {
        assert.equal(shown(answer), '409 WV-LEASE');
      }
      assert.equal((await take(other)).proof.generation, 2);
    });

    it('answers 422 to a malformed request, and 404 to an unknown operation', async () => {
      const { post, releaseId, workerId } = await project(admin, worker, 'invalid');
      const lease = { task_id: randomUUID(), generation: 1, owner: workerId, token: '1.x' };
      const release = releaseOf('invalid');
      const instance = { release_id: releaseId, task_types: [CHANNEL], capacity: 1 };
      for (const [path, body] of [
        ['worker-releases', { ...release, image_digest: 'sha256:ABC' }],
        ['worker-releases', { ...release, capabilities: [...release.capabilities, ...release.capabilities] }],
        ['worker-releases', { ...release, credential_capabilities: ['other@1.0.0'] }],
        ['worker-releases', releaseOf('invalid', { taskVersion: 'latest' })],
        ['workers', { ...instance, task_types: ['record@2.0.0'] }],
        ['workers', { ...instance, release_id: randomUUID() }],
        ['workers', { ...instance, capacity: 101 }],
        ['tasks/claim', { worker_id: workerId, limit: 0 }],
        ['tasks/claim', { worker_id: workerId, limit: 101 }],
        ['tasks/claim', { worker_id: workerId, limit: '1' }],
        ['tasks/claim', { worker_id: workerId, limit: 1, wait: true }],
        ['tasks/claim', '{'],
        ['tasks/complete', { lease, completion_id: randomUUID() }],
        ['tasks/complete', { lease, completion_id: 'first', output: {} }],
        ['tasks/fail', { lease, error: { completion_id: randomUUID(), code: 'lower' } }],
        ['tasks/fail', { lease, error: { completion_id: randomUUID(), code: 'NO', outcome: 'maybe' } }],
      ] as const) {
        assert.equal(shown(await post(path, body, admin)), '422 WV-VALIDATION', JSON.stringify(body));
      }
      assert.equal(shown(await post('tasks/logs', {})), '404 WV-NOT-FOUND');
    });
  });

  describe(`the Weave worker protocol without required authentication on ${target.name}`, () => {
    it('still needs a principal for every operation', async () => {
      const engine = await TestEngine.start({ database: await target.open(), env: WEAVE });
      try {
        for (const path of PATHS)
          assert.equal(shown(await engine.post(`${prefixOf('open')}/${path}`, {})), '401 WV-UNAUTHENTICATED');
        const both = await principalWith(engine, [{ role: 'admin' }]);
        const { start, take, complete } = await project(both, both, 'open');
        await start();
        assert.equal(shown(await complete(await take())), '200 completed');
      } finally {
        await engine.stop();
      }
    });

    it('is not served unless it is turned on', async () => {
      const engine = await TestEngine.start({ database: await target.open() });
      try {
        assert.equal(
          shown(await engine.post(`${prefixOf('off')}/workers`, {})),
          '404 SUTRA.HTTP.ROUTE_UNKNOWN',
        );
      } finally {
        await engine.stop();
      }
    });
  });
}

for (const target of postgresqlOnly()) {
  describe(`the Weave worker protocol under pressure on ${target.name}`, () => {
    it('answers 429 to outcomes that it cannot admit, and takes the same bytes later', async () => {
      const database = await target.open();
      const admin = await startSecured({ database, env: { ...WEAVE, SUTRA_INTAKE_MAX_IN_FLIGHT: '1' } });
      try {
        const { start, claim, complete } = await project(admin, admin, 'busy');
        for (let count = 0; count < 4; count += 1) await start();
        const leases = (await claim(4)).body;
        const ids = leases.map(() => randomUUID());
        const send = () => leases.map((lease, index) => complete(lease, {}, ids[index]));
        let answers!: ReturnType<typeof send>;
        await database.transaction(async (transaction) => {
          await transaction.run({ name: '', text: 'SELECT id FROM instance FOR UPDATE' }, []);
          answers = send();
          assert.equal(shown(await Promise.race(answers)), '429 WV-OPERATION-CAPACITY');
        });
        await Promise.all(answers);
        for (const [index, lease] of leases.entries())
          assert.equal(shown(await complete(lease, {}, ids[index])), '200 completed');
      } finally {
        await admin.stop();
      }
    });
  });
}
