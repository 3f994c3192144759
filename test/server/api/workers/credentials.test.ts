import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { loadSettings } from '../../../../config/load.ts';
import { anyDatabase } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { admit, CHANNEL, digestOf, order, refused, register, shop } from '../../../support/releases.ts';

const SECRET = 'sk_the_secret_of_the_payment_provider';
const env = {
  PAYMENTS_KEY: SECRET,
  OTHER_KEY: 'another secret',
  SUTRA_CREDENTIALS_HANDLES:
    'test/special/payments=env:OTHER_KEY, test/*/payments=env:PAYMENTS_KEY, other/*/foreign=env:PAYMENTS_KEY, */*/unset=env:UNSET_KEY',
};
const WITH_CREDENTIALS = { capabilities: [{ channel: CHANNEL, credentials: true }] };

/** A locked task of a new module, and a way to ask for its credentials. */
async function locked(admin, worker, module, { release = WITH_CREDENTIALS, isRegistered = true } = {}) {
  await admin.deploy(
    shop({ module, task: 'credentials: { api: payments, stolen: foreign, broken: unset }' }),
  );
  const { id } = await admit(admin, module, release);
  const workerId = isRegistered ? await register(worker, id) : 'plain';
  await order(admin, module);
  const task = await worker.fetchTask(CHANNEL, { workerId });
  const proof = { workerId, lockToken: task.lockToken };
  const post = (path, more, as = worker) =>
    as.post(`/sutra/external-tasks/${task.id}/${path}`, { ...proof, ...more });
  return { task, post, ask: (slot, more?, as?) => post('credentials', { slot, ...more }, as) };
}

const missing = async (answered) =>
  (await refused(answered, 403, 'SUTRA.CREDENTIAL.DENIED')).attributes.missing;

for (const target of anyDatabase()) {
  describe(`credential leases on ${target.name}`, () => {
    let database, admin, worker;
    before(async () => {
      database = await target.open();
      admin = await startSecured({ database, env });
      worker = await principalWith(admin, [{ role: 'worker', tenant: 'test' }]);
    });
    after(async () => {
      await admin.stop();
      await database.close();
    });

    it('give the secret until the end of the lock, uncached, and log who got it but not what', async () => {
      const { task, ask } = await locked(admin, worker, 'allowed');
      const { status, body, headers } = await ask('api');
      assert.deepEqual([status, body], [200, { value: SECRET, expiresAt: task.lockExpiresAt }]);
      assert.deepEqual([headers.get('cache-control'), headers.get('pragma')], ['no-store', 'no-cache']);
      const log = admin.log.lines.join('\n');
      assert.match(log, new RegExp(`credential.leased .*${task.id}.*${worker.id}`));
      for (const shown of [
        log,
        (await admin.get('/metrics')).body,
        JSON.stringify((await admin.get('/admin/audit')).body),
      ]) {
        assert.ok(!shown.includes(SECRET));
      }
    });

    it("use the operator's first entry that fits the module", async () => {
      assert.equal((await (await locked(admin, worker, 'special')).ask('api')).body.value, env.OTHER_KEY);
    });

    it('need the release, the contract and the operator, each by itself', async () => {
      assert.equal(
        await missing((await locked(admin, worker, 'no-opt-in', { release: {} })).ask('api')),
        'release',
      );
      assert.equal(
        await missing((await locked(admin, worker, 'no-release', { isRegistered: false })).ask('api')),
        'release',
      );
      const { ask } = await locked(admin, worker, 'no-slot');
      for (const slot of ['payments', 'env:PAYMENTS_KEY', '__proto__'])
        assert.equal(await missing(ask(slot)), 'contract');
      assert.equal(await missing(ask('stolen')), 'operator');
    });

    it('need the grant at the time of the request', async () => {
      const leaving = await principalWith(admin, [{ role: 'worker', tenant: 'test' }]);
      const { ask } = await locked(admin, leaving, 'leaving');
      await refused(ask('api', {}, worker), 403, 'SUTRA.WORKER.FORBIDDEN');
      await admin.call('PATCH', `/admin/principals/${leaving.id}`, {
        grants: [{ role: 'worker', tenant: 'other' }],
      });
      await refused(ask('api'), 404, 'SUTRA.EXTERNAL_TASK.NOT_FOUND');
    });

    it('need a live lock and its token', async () => {
      const { ask, post } = await locked(admin, worker, 'lock');
      await refused(ask('api', { lockToken: 'guessed' }), 409, 'SUTRA.EXTERNAL_TASK.LOCK_HELD');
      await refused(ask('api', { lockToken: undefined }), 400, 'SUTRA.EXTERNAL_TASK.REQUEST_INVALID');
      await post('extend-lock', { lockDuration: 'PT0.001S' });
      await eventually(async () => (await ask('api')).body.code === 'SUTRA.EXTERNAL_TASK.LOCK_LOST');
    });

    it('tell the operator, and not the worker, which secret cannot be read', async () => {
      const problem = await refused(
        (await locked(admin, worker, 'broken')).ask('broken'),
        503,
        'SUTRA.CREDENTIAL.UNAVAILABLE',
      );
      assert.doesNotMatch(problem.detail, /UNSET_KEY/);
      assert.match(admin.log.lines.join('\n'), /credential.unavailable .*UNSET_KEY is not set/);
    });

    it('are refused in a package as a reference, which the message does not repeat', async () => {
      for (const [task, expected] of [
        ['credentials: { api: "env:PAYMENTS_KEY" }', /slot api must name a handle/],
        [`release: "${digestOf('x').toUpperCase()}"`, /release of task .* 64 lower-case/],
      ]) {
        const files = Object.entries(shop({ module: 'bad', task })).map(([path, text]) => ({ path, text }));
        const problem = JSON.stringify(
          await refused(admin.post('/admin/deployments', { files }), 422, 'SUTRA.DEPLOYMENT.INVALID'),
        );
        assert.match(problem, expected);
        assert.doesNotMatch(problem, /PAYMENTS_KEY/);
      }
    });
  });

  describe(`credential leases without authentication on ${target.name}`, () => {
    it('are denied', async () => {
      const database = await target.open();
      const engine = await TestEngine.start({ database, env });
      try {
        assert.equal(await missing((await locked(engine, engine, 'open')).ask('api')), 'grant');
      } finally {
        await engine.stop();
        await database.close();
      }
    });
  });
}

describe('sutra.credentials.handles', () => {
  it('refuses an entry without a tenant and module, or with the secret itself, and does not repeat it', () => {
    for (const entry of ['payments=env:PAYMENTS_KEY', `*/*/payments=${SECRET}`]) {
      assert.throws(
        () => loadSettings({ env: { SUTRA_CREDENTIALS_HANDLES: entry }, cwd: import.meta.dirname }),
        ({ message }) => /tenant\/module\/handle=env:NAME/.test(message) && !message.includes(SECRET),
      );
    }
  });
});
