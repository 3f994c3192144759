/** Release 0.7.0 does not count throws. The restore of a backup that it has written must mix up no keys. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { sql } from '../../support/own-servers.ts';
import { call, flows, packageFiles } from '../../support/packages.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';

const throwing = (channel) => `<startEvent id="s"/>${call('ask', channel)}
  <intermediateThrowEvent id="tell"><signalEventDefinition signalRef="news"/></intermediateThrowEvent>`;
const THROWING = throwing('ask');
const ROUND = flows('ask -> tell', 'tell -> ask');
/** The branch beside the cycle takes as many ids as a round. */
const FORKED = `${throwing('round')}<parallelGateway id="fork"/>${call('aside', 'aside')}<intermediateThrowEvent id="pass"/>
  ${call('rest', 'aside')}${ROUND}${flows('s -> fork', 'fork -> ask', 'fork -> aside', 'aside -> pass', 'pass -> rest')}`;
/** Each run is stored as a part. */
const WIDE = `<startEvent id="o"/><subProcess id="each">
  <multiInstanceLoopCharacteristics><loopCardinality>2</loopCardinality></multiInstanceLoopCharacteristics>
  ${throwing('run')}${ROUND}${flows('s -> ask')}</subProcess>${flows('o -> each')}`;
const CHANNELS = ['pay', 'ask', 'prepare', 'round', 'aside', 'run'];
const PACKAGE = {
  ...packageFiles({
    channels: CHANNELS.map((name) => `  - { name: ${name}, transport: pull }`).join('\n'),
    definitions: '<signal id="news" name="news"/>',
    processes: {
      cycle: THROWING + flows('s -> ask') + ROUND,
      forked: FORKED,
      wide: WIDE,
      once: THROWING + call('prepare', 'prepare') + flows('s -> prepare', 'prepare -> ask', 'ask -> tell'),
    },
  }),
  'package.yaml': "edition: 5\nstable-keys: true\nlabels: { tenant: acme, module: m, version: '1' }",
  'flows/informed.yaml': 'steps: [{ start: { signal: news } }, { call: pay, input: none }]',
};

/** Lets a step throw its signal, and returns the key of the payment that this starts. */
async function paymentAfter(engine, step) {
  await engine.complete(step, {});
  const task = await engine.fetchTask('pay');
  await engine.complete(task, {});
  return task.idempotencyKey;
}

const nextPayment = async (engine, channel = 'ask') => paymentAfter(engine, await engine.fetchTask(channel));

/** Plays a round in both runs of the loop. The keys are in the same order, whichever run goes first. */
async function paymentsOfRuns(engine, order = [0, 1]) {
  const steps = await engine.fetchTasks('run', { maxTasks: 2 });
  steps.sort((one, other) => one.idempotencyKey.localeCompare(other.idempotencyKey));
  const payments = [];
  for (const index of order) payments[index] = await paymentAfter(engine, steps[index]);
  return payments;
}

for (const target of hasRelease('0.7.0') ? postgresqlOnly() : []) {
  describe('the restore of a backup of 0.7.0', () => {
    const replicas = new MixedReplicas(releases.find(({ version }) => version === '0.7.0'));
    const backups = [];
    const keys = { rounds: [], once: '', runs: [] };
    const open = async (backup) => {
      const engine = await TestEngine.start({ database: await backup.open() });
      replicas.atEnd(() => engine.stop());
      return engine;
    };
    const threeRounds = async (engine) => [
      await nextPayment(engine),
      await nextPayment(engine),
      await nextPayment(engine),
    ];

    before(async () => {
      await replicas.create(target);
      const first = await replicas.startOld();
      await first.deploy(PACKAGE);
      for (const id of ['cycle', 'once', 'forked', 'wide'])
        await first.post(`/sutra/processes/${id}/start`, {});
      await first.process.kill('SIGTERM');
      while (backups.length < 2) {
        const backup = await target.create();
        replicas.atEnd(() => backup.drop());
        await backup.drop();
        const [from, to] = [replicas.store, backup].map(({ url }) => new URL(url).pathname.slice(1));
        await sql(process.env.SUTRA_TEST_DATABASE_URL, `CREATE DATABASE ${to} TEMPLATE ${from}`);
        backups.push(backup);
      }
      const old = await replicas.startOld();
      keys.rounds.push(await nextPayment(old));
      await paymentsOfRuns(old);
      await old.complete(await old.fetchTask('prepare'), {});
      const upgraded = await replicas.upgradeFrom(old);
      const [cycle, once] = await upgraded.fetchTasks('ask', { maxTasks: 2 });
      assert.deepEqual([cycle.processId, once.processId], ['cycle', 'once']);
      for (const task of [once, cycle]) {
        await upgraded.complete(task, {});
        const payment = await upgraded.fetchTask('pay');
        await upgraded.complete(payment, {});
        if (task === once) keys.once = payment.idempotencyKey;
        else keys.rounds.push(payment.idempotencyKey);
      }
      keys.rounds.push(await nextPayment(upgraded));
      keys.runs = await paymentsOfRuns(upgraded);
    });
    after(() => replicas.stop());

    it('gives no round of a cycle the keys of another, and keeps those of a single throw', async () => {
      const engine = await open(backups[0]);
      const rounds = await threeRounds(engine);
      assert.equal(new Set([...rounds, ...keys.rounds]).size, 6);
      assert.deepEqual(await threeRounds(await open(backups[1])), rounds);
      await engine.fetchTask('ask');
      await engine.complete(await engine.fetchTask('prepare'), {});
      assert.equal(await nextPayment(engine), keys.once);
    });

    it('keeps the rounds of the runs of a loop apart, and their keys in any order of the runs', async () => {
      const runs = await paymentsOfRuns(await open(backups[0]));
      assert.equal(new Set([...runs, ...keys.runs]).size, 4);
      assert.deepEqual(await paymentsOfRuns(await open(backups[1]), [1, 0]), runs);
    });

    it('gives a round the same keys if the first turn after 0.7.0 is a migration', async () => {
      const engine = await open(backups[1]);
      const step = await engine.fetchTask('round');
      const deploymentId = await engine.deploy({
        ...PACKAGE,
        'package.yaml': PACKAGE['package.yaml'].replace("version: '1'", "version: '2'"),
      });
      const migrated = await engine.post(`/admin/instances/${step.instanceId}/migrate`, { deploymentId });
      assert.equal(migrated.status, 200, JSON.stringify(migrated.body));
      assert.equal(await paymentAfter(engine, step), await nextPayment(await open(backups[0]), 'round'));
    });
  });
}
