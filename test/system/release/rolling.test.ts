/** Each real release and this build on one database. It needs build-release.sh. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { loadSettings } from '../../../config/load.ts';
import { administerDatabase } from '../../../server/database-admin.ts';
import * as today from '../../../server/index.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { eventually } from '../../support/eventually.ts';
import { FaultLoad, faultPackage } from '../../support/fault-load.ts';
import { hasPgBouncer, startPgBouncer } from '../../support/own-servers.ts';
import { simpleOrder } from '../../support/packages.ts';
import { digestOf } from '../../support/releases.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasReleases, triedReleases } from './release-build.ts';
import { startStage } from './stage.ts';
import { isTimed, stories } from './stories.ts';
import { Client, packageOf, type Story } from './story.ts';

const STILL_RUNNING = 'SUTRA.STORE.OLD_REPLICA_RUNNING';
const upload = (files) => ({ files: Object.entries(files).map(([path, text]) => ({ path, text })) });

/** Releases before 0.3.0 are found by their database sessions. */
const hasHeartbeat = (release) => release.format >= 3;

/** The release must not run this package. Before 0.4.0 that is true of any new package, which it would read by its own edition. */
function tooNewFor(release, name) {
  const files = packageOf({ name, steps: ` [{ call: ${name} }]` });
  files['package.yaml'] +=
    { 4: 'edition: 5', 5: 'strict-conditions: true', 6: 'stable-keys: true', 7: 'edition: 6' }[
      release.format
    ] ?? '';
  return files;
}

if (hasReleases)
  for (const target of postgresqlOnly())
    for (const release of triedReleases)
      describe(`this build beside release ${release.version}`, { timeout: 600_000 }, () => {
        describe('while both run', () => whileBothRun(target, release));
        describe('a replica of the release that no check can see', () => hiddenReplica(target, release));
        if (hasPgBouncer)
          it('notices a replica that works behind PgBouncer', (t) => behindPooler(t, target, release));
      });

/** Its order is 5 kB or 50 kB, and both releases read and rewrite it. */
function largeOrder(lineCount: number): Story {
  const order = { lines: Array.from({ length: lineCount }, (_, n) => ({ n, note: 'x'.repeat(35) })) };
  const name = `lines-${lineCount}`;
  const call = (id) => `{ call: ${name}, id: ${id}, input: { order: =order }, output: ${id} }`;
  const work = async (client) => assert.deepEqual((await client.work()).body, { order });
  return {
    name,
    steps: ` [${call('first')}, ${call('second')}, ${call('third')}]`,
    begin: async (client) => ({ id: await client.start({ order }), none: await work(client) }),
    finish: (client) => work(client).then(() => work(client)),
    variables: { order },
  };
}

function whileBothRun(target, release) {
  const replicas = new MixedReplicas(release);
  let old, stage;
  before(async () => {
    await replicas.create(target);
    const env = {
      SUTRA_COMPAT_CAMUNDA7: 'true',
      SUTRA_COMPAT_CAMUNDA8: 'true',
      ORDERS_TOKEN: 'fixture-token',
    };
    old = await replicas.startOld({ ...env, SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT0.2S' });
    stage = await startStage(today, { ...replicas.store.env, SUTRA_HTTP_MAX_HOLD: 'PT0.1S' }, {});
    replicas.atEnd(() => stage.stop());
  });
  after(() => replicas.stop());

  /** Speaks to this build. A package goes to the release first, and is then the same deployment for both. */
  class NewClient extends Client {
    async post(path, body, headers) {
      if (/\/deployment(s|\/create)$/.test(path)) await new Client(old.url, '', stage.peer).post(path, body);
      return super.post(path, body, headers);
    }
  }
  const clientsOf = (name) => [
    new NewClient(stage.url, name, stage.peer),
    new Client(old.url, name, stage.peer),
  ];

  // These have no instance to follow, or need the settings of the fixtures. upgrade.test.ts runs them.
  const ofFixtures = [
    'run',
    'published',
    'principal',
    'buffered',
    'delayed',
    'keyed',
    'erased',
    'debounced',
    'followed-job',
    'removed',
    'portal',
  ];
  const shared = stories.filter(
    (story) => !isTimed(story) && (story.format ?? 1) <= release.format && !ofFixtures.includes(story.name),
  );
  for (const story of [...shared, largeOrder(100), largeOrder(1_000)])
    it(`${story.name}: the release finishes what this build began`, async () => {
      const [onNew, onOld] = clientsOf(story.name);
      if (story.steps !== undefined || story.files !== undefined) await onNew.deploy(packageOf(story));
      const kept = story.begin === undefined ? { id: await onNew.start() } : await story.begin(onNew);
      stage.peer.statuses.clear();
      stage.peer.keys.clear();

      await story.finish(onOld, kept);

      await eventually(async () => (await onOld.instance(kept.id)).status !== 'running');
      const { status, variables } = await onNew.instance(kept.id);
      assert.equal(status, story.isCancelled ? 'terminated' : 'completed');
      for (const [name, value] of Object.entries(story.variables ?? {}))
        assert.deepEqual(variables[name], value);
    });

  if (release.format === 1) besideFirstRelease(replicas, clientsOf, () => old);
  else if (release.format >= 4)
    it('deploys a package that both read alike, and the release runs it', async () => {
      const [onNew, onOld] = [stage.url, old.url].map((url) => new Client(url, 'alike', stage.peer));
      await onNew.deploy(packageOf({ name: 'alike', steps: ' [{ call: alike }]' }));
      const id = await onNew.start();
      await eventually(() => onOld.work().catch(() => false));
      assert.equal((await onNew.instance(id)).status, 'completed');
      assert.equal(await replicas.format(), release.format);
    });

  if (release.format === 7)
    it("finds the release's instance by a step's path, and stores no operation with one", async () => {
      const [onNew, onOld] = clientsOf('paths');
      await onNew.deploy({
        ...packageOf({ name: 'paths', steps: ' [{ flow: inner }]' }),
        'flows/inner.yaml': 'steps: [{ call: paths, id: check }]',
      });
      await onOld.start();
      const request = { action: 'cancel', filter: { elementId: 'inner/check' } };
      assert.equal((await onNew.post('/sutra/operations', { ...request, dryRun: true })).matched, 1);
      await assert.rejects(onNew.post('/sutra/operations', request), new RegExp(STILL_RUNNING));
    });

  if ([3, 4].includes(release.format))
    it('erases to the end without storing it, and warns if the release has kept no hash of a key', async () => {
      const [onNew, onOld] = clientsOf('keys');
      const wait =
        '{ wait: inbox, variable: message, alias: { ref: { expression: =ref, message: =message.ref } } }';
      await onNew.deploy(packageOf({ name: 'keys', steps: ` [{ call: keys }, ${wait}]` }));
      const id = await onNew.start({ ref: 'RF-7007' });
      await eventually(() => onOld.work().catch(() => false));
      await onOld.post(`/sutra/instances/${id}/cancel`);
      const { operationId, warnings } = await onNew.post(`/admin/instances/${id}/erase`, { maxRows: 1 });
      assert.deepEqual(
        [operationId, warnings.map((warning) => /kept no hashes/.test(warning)), await replicas.format()],
        [null, release.format === 3 ? [true] : [], release.format],
      );
    });

  it("starts a replica with a new package in its folder, and deploys it after the release's last replica", async (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'sutra-packages-'));
    t.after(() => rmSync(dir, { recursive: true }));
    for (const [path, text] of Object.entries(tooNewFor(release, 'later'))) {
      mkdirSync(dirname(join(dir, path)), { recursive: true });
      writeFileSync(join(dir, path), text);
    }
    const engine = await replicas.startNew({
      SUTRA_DEPLOYMENTS_DIR: dir,
      SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT0.2S',
    });
    const logged = (event) => engine.log.lines.filter((line) => line.includes(` ${event} `)).length;
    assert.deepEqual([logged('deployment-postponed'), logged('deployed')], [1, 0]);
    await old.process.kill('SIGTERM');
    await eventually(() => logged('deployed'));
    assert.equal(logged('deployment-postponed'), 1);
    assert.ok((await replicas.format()) > release.format);
    await engine.stop();
  });
}

function besideFirstRelease(replicas, clientsOf, oldReplica) {
  it('does not show a token where the release has moved it away', async () => {
    const [onNew, onOld] = clientsOf('moved');
    await onNew.deploy(
      packageOf({ name: 'moved', steps: ' [{ call: moved, id: a }, { call: moved, id: b }]' }),
    );
    await onNew.start();
    const shown = async () => (await onNew.get('/sutra/instances?processId=moved')).instances[0].elementIds;
    assert.deepEqual(await shown(), ['a']);
    await onOld.work();
    assert.notDeepEqual(await shown(), ['a']);
  });

  it('leaves an instance with a calendar cycle to this build', async () => {
    const [onNew, onOld] = clientsOf('monthly');
    const steps = `
  - try: [{ call: monthly }]
    on-timeout: { every: =cycle, continue: true, steps: [{ set: { reminded: true } }] }`;
    await onNew.deploy(packageOf({ name: 'monthly', steps }));
    for (const cycle of ['R/P1M', '0 2 * * * Europe/Berlin']) {
      const id = await onNew.start({ cycle });
      const task = await onOld.fetch();
      await assert.rejects(onOld.report('complete', task, {}), /PERSISTENCE_UNAVAILABLE/);
      await onNew.report('complete', task, {});
      assert.equal((await onOld.instance(id)).status, 'completed');
    }
  });

  it('refuses every change that the release would misread or bypass', async () => {
    const [onNew] = clientsOf('idle');
    await onNew.deploy(packageOf({ name: 'idle', steps: ' [{ call: idle }]' }));
    const place = { tenant: 'acme', module: 'idle' };
    const changes = {
      '/admin/deployments': upload(packageOf({ name: 'new', steps: ' [{ call: new }]' })),
      '/admin/services/idle/pause': {},
      [`/admin/instances/${await onNew.start()}/block`]: { reason: 'audit' },
      '/admin/releases': { digest: digestOf('idle'), capabilities: ['idle@1.0.0'], ...place },
      '/admin/contracts': { channel: 'job@1.0.0', ...place },
      '/sutra/runs': { name: 'job', ...place },
    };
    for (const [path, body] of Object.entries(changes)) {
      const { status, body: problem } = await onNew.request('POST', path, body);
      assert.deepEqual([status, problem.code], [409, STILL_RUNNING], `${path}: ${problem.detail}`);
    }
    for (const env of [{ SUTRA_AUTH_MODE: 'required', SUTRA_ADMIN_OPEN: 'false' }, keysEnv('k1')])
      await assert.rejects(replicas.startNew(env), { code: STILL_RUNNING });
    assert.equal(await replicas.format(), 1);
  });

  it('cannot be given a contract, a gate or a buffer through the release', async () => {
    for (const channels of [
      'channels: [{ name: a, transport: pull, task: { effect: once } }]',
      'channels: [{ name: a, transport: pull }]\nservices: { a: { max-concurrent: 1 } }',
      'channels: [{ name: a, transport: pull }, { name: b, transport: local, buffer: PT1H }]',
    ]) {
      const files = packageOf({ name: 'sly', steps: ' [{ call: a }]', files: { 'channels.yaml': channels } });
      assert.equal(
        (await oldReplica().post('/admin/deployments', upload(files))).body.code,
        'SUTRA.DEPLOYMENT.INVALID',
      );
    }
  });
}

/** It is frozen and has lost its connections while new features are turned on. Then it comes back. */
function hiddenReplica(target, release) {
  const replicas = new MixedReplicas(release);
  const payment = tooNewFor(release, 'payment');
  let old, upgraded, held;
  before(async () => {
    await replicas.create(target);
    old = await replicas.startOld({ SUTRA_DATASOURCE_URL: `${replicas.store.url}?application_name=old` });
    await old.deploy(simpleOrder());
    for (const n of [1, 2]) await old.post('/channels/orders', { n });
    held = await old.fetchTask('work', { lockDuration: 'PT5M' });
    upgraded = await replicas.startNew();
    process.kill(old.process.pid, 'SIGSTOP');
  });
  after(() => replicas.stop());

  it('prevents new features as long as it has its connections, or its heartbeat is recent', async () => {
    const { body } = await upgraded.post('/admin/deployments', upload(payment));
    assert.equal(body.code, STILL_RUNNING);
    const pid = hasHeartbeat(release) ? old.process.pid : '\\d+ in pg_stat_activity';
    assert.match(body.detail, new RegExp(`${release.version} on [^ ]+ \\(pid ${pid}`));
  });

  it('can change nothing afterwards, and stops itself or is shown in the status', async () => {
    const ofOld = `FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'old'`;
    await eventually(
      async () => (await replicas.sql(`SELECT pg_terminate_backend(pid) ${ofOld}`)).length === 0,
    );
    await replicas.sql(
      `UPDATE replica SET seen_at = seen_at - interval '1 minute' WHERE pid = ${old.process.pid}`,
    );
    await upgraded.deploy(payment);
    assert.ok((await upgraded.post('/sutra/processes/payment/start', {})).body.instanceId);
    const rows = () =>
      replicas.sql(
        'SELECT i.snapshot, t.* FROM instance AS i JOIN external_task AS t ON t.instance_id = i.id ORDER BY t.id',
      );
    const earlier = await rows();
    process.kill(old.process.pid, 'SIGCONT');
    await (hasHeartbeat(release) ? assertStopsItself() : assertIsRefused());
    assert.deepEqual(await rows(), earlier);
    assert.equal((await upgraded.complete(held, {})).status, 200);
  });

  const fetch = { workerId: 'old', channels: ['work'], asyncResponseTimeout: 'PT0S' };
  const writes = [
    () => old.post('/channels/orders', { n: 3 }),
    () => old.complete(held, {}),
    () => old.post(`/sutra/instances/${held.instanceId}/cancel`, {}),
    () => old.post('/sutra/external-tasks/fetch-and-lock', fetch),
    () => old.post('/admin/deployments', upload(simpleOrder('2.0.0'))),
  ];

  /** Its next heartbeat finds the new format. The writes race with that stop, so only their effect can be checked. */
  async function assertStopsItself() {
    await Promise.allSettled(writes.map((write) => write()));
    await eventually(() => old.process.log.includes('format unknown'));
  }

  async function assertIsRefused() {
    await eventually(async () => (await old.get('/sutra/instances')).status === 200);
    for (const write of writes) {
      const { status, body } = await write();
      assert.deepEqual([status, body.code], [503, 'SUTRA.PERSISTENCE_UNAVAILABLE']);
    }
    const { settings } = loadSettings({ env: replicas.store.env });
    const { format, replicas: listed } = await administerDatabase(settings, null);
    assert.ok(listed.some((replica) => replica.release === release.version && replica.format < format));
    assert.equal(await old.process.kill('SIGTERM'), 0);
  }
}

async function behindPooler(t, target, release) {
  const replicas = await new MixedReplicas(release).create(target);
  t.after(() => replicas.stop());
  const pooler = await startPgBouncer(replicas.store.url, {
    pool_mode: 'transaction',
    default_pool_size: '1',
  });
  replicas.atEnd(pooler.stop);
  const old = await replicas.startOld({ SUTRA_DATASOURCE_URL: `${pooler.url}?pgbouncer=true` });
  await old.deploy(faultPackage);
  const upgraded = await replicas.startNew();
  const load = new FaultLoad(old.url);
  replicas.atEnd(async () => load.abandon());
  load.begin(1, 0);
  await eventually(() => load.sent > 0);
  const { body } = await upgraded.post('/admin/deployments', upload(tooNewFor(release, 'new')));
  assert.match(
    body.detail,
    hasHeartbeat(release) ? new RegExp(`pid ${old.process.pid}`) : /has just written/,
  );
  load.abandon();
  await old.process.kill(hasHeartbeat(release) ? 'SIGTERM' : 'SIGKILL');
  await eventually(
    async () => (await upgraded.post('/admin/deployments', upload(tooNewFor(release, 'new')))).status === 201,
  );
}
