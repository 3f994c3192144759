/** Release 0.7.0 gives random ids to the starts of the engine's own, and does not count throws. A restore must say so, and mix up no keys. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { sutra } from '../../support/command.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { sql } from '../../support/own-servers.ts';
import { call, flows, packageFiles } from '../../support/packages.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';

const YEARLY = `{ timer: '0 0 1 1 *' }`;
const paid = (start) => `steps: [{ start: ${start} }, { call: pay, input: none }]`;
const packageOf = (module, keys, starts, processes = {}) => ({
  ...packageFiles({
    channels: `  - { name: pay, transport: pull }
  - { name: ask, transport: pull }
  - { name: prepare, transport: pull }
  - { name: round, transport: pull }
  - { name: aside, transport: pull }
  - { name: run, transport: pull }
  - { name: notes, transport: local }
  - { name: orders, transport: http, bind: POST /${module}/orders, ack-mode: on-persist }
  - { name: sent, transport: http, bind: POST /${module}/sent, ack-mode: on-persist }`,
    definitions: '<signal id="news" name="news"/>',
    processes,
  }),
  'package.yaml': `edition: 5\nstable-keys: ${keys}\nlabels: { tenant: acme, module: ${module}, version: '1' }`,
  ...Object.fromEntries(Object.entries(starts).map(([id, start]) => [`flows/${id}.yaml`, paid(start)])),
});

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
const PACKAGES = [
  packageOf(
    'm',
    true,
    {
      nightly: YEARLY,
      later: YEARLY,
      informed: '{ signal: news }',
      noted: 'notes',
      ordered: 'orders',
      queued: 'sent',
    },
    {
      cycle: THROWING + flows('s -> ask', 'ask -> tell', 'tell -> ask'),
      forked: FORKED,
      wide: WIDE,
      once: THROWING + call('prepare', 'prepare') + flows('s -> prepare', 'prepare -> ask', 'ask -> tell'),
    },
  ),
  packageOf('numbered', false, { nightly: YEARLY, noted: 'notes' }),
  {
    'package.yaml': `edition: 5\nenvironment: [BANK]\nlabels: { tenant: other, module: m, version: '1' }`,
    'channels.yaml': "channels: [{ name: bank, transport: http, bind: 'http://127.0.0.1/${BANK}' }]",
    'flows/pay.yaml': 'steps: [{ send: bank }]',
  },
];
const OVERDUE = `UPDATE start_timer SET due_at = now() - interval '1 hour' WHERE process_id = 'nightly'`;

const namesIn = (warning) => /This concerns (.*)/.exec(warning)?.[1].replaceAll(' in acme/m', '');
const logged = ({ log }, event) =>
  log.lines
    .filter((line) => line.includes(event))
    .map((line) => JSON.parse(line.slice(line.indexOf('{'))).notice);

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
  describe('a restore after a replica of 0.7.0 has run', () => {
    const replicas = new MixedReplicas(releases.find(({ version }) => version === '0.7.0'));
    const backups = [];
    const keys = { rounds: [], once: '', forked: '', runs: [] };
    let [beside, status] = [];
    const open = async (backup, isHeld = false) => {
      const log = collectingLog();
      const engine = await TestEngine.start({ database: await backup.open({ log }), log, isHeld });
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
      const first = await replicas.startOld({ BANK: 'bank' });
      for (const files of PACKAGES) await first.deploy(files);
      for (const id of ['cycle', 'once', 'forked', 'wide'])
        await first.post(`/sutra/processes/${id}/start`, {});
      await first.process.kill('SIGTERM');
      while (backups.length < 5) {
        const backup = await target.create();
        replicas.atEnd(() => backup.drop());
        await backup.drop();
        const [from, to] = [replicas.store, backup].map(({ url }) => new URL(url).pathname.slice(1));
        await sql(process.env.SUTRA_TEST_DATABASE_URL, `CREATE DATABASE ${to} TEMPLATE ${from}`);
        backups.push(backup);
      }
      const old = await replicas.startOld();
      keys.rounds.push(await nextPayment(old));
      await nextPayment(old, 'round');
      await paymentsOfRuns(old);
      await replicas.sql(`SELECT sutra_grant(current_user::text, 'message', 'acme/m/sent')`);
      beside = await replicas.startNew();
      await eventually(() => logged(beside, 'replica.random-ids').length > 0);
      status = await sutra(['db', 'status'], replicas.store.env);
      await old.complete(await old.fetchTask('prepare'), {});
      await old.process.kill('SIGTERM');
      const [cycle, once] = await beside.fetchTasks('ask', { maxTasks: 2 });
      assert.deepEqual([cycle.processId, once.processId], ['cycle', 'once']);
      for (const task of [once, cycle]) {
        await beside.complete(task, {});
        const payment = await beside.fetchTask('pay');
        await beside.complete(payment, {});
        if (task === once) keys.once = payment.idempotencyKey;
        else keys.rounds.push(payment.idempotencyKey);
      }
      keys.rounds.push(await nextPayment(beside));
      keys.forked = await nextPayment(beside, 'round');
      keys.runs = await paymentsOfRuns(beside);
    });
    after(() => replicas.stop());

    it('is announced by the log and the status, for as long as that replica runs', async () => {
      const [notice, ...more] = logged(beside, 'replica.random-ids');
      assert.deepEqual([namesIn(notice), more], ['informed, later, nightly, noted, queued', []]);
      assert.match(notice, /^The replica 0\.7\.0 .* --raise-format/);
      assert.deepEqual(
        [status.code, status.stdout.split('\n').at(-2), status.stderr],
        [0, `warning   ${notice}`, ''],
      );
      assert.doesNotMatch((await sutra(['db', 'status'], replicas.store.env)).stdout, /warning/);
    });

    it('names the starts in doubt under the hold, also once the format has risen under it', async () => {
      const [backup] = backups;
      await sql(
        backup.url,
        OVERDUE,
        `SELECT sutra_grant(current_user::text, 'message', 'acme/m/sent'), sutra_grant(current_user::text, 'message', 'acme/m/orders')`,
        `SELECT sutra_send('sent', '{}')`,
      );
      const held = await open(backup, true);
      const warningsNow = async () => (await held.get('/sutra/hold')).body.warnings;
      const warnings = await warningsNow();
      assert.deepEqual(warnings.map(namesIn), ['nightly', 'informed, noted, queued', undefined]);
      assert.match(warnings[0], /may already have run under other idempotency keys.*timer-start skip/);
      assert.match(warnings[2], /^Run no replica of 0\.7\.0 .*--raise-format/);
      assert.deepEqual(logged(held, 'hold.keys-in-doubt'), warnings);
      const { code, stderr } = await sutra(['timer-start', 'list', '--url', held.url]);
      assert.deepEqual([code, stderr], [0, warnings.map((each) => `warning: ${each}\n`).join('')]);

      const raised = await sutra(['db', 'migrate', '--raise-format'], backup.env);
      assert.deepEqual(
        [raised.code, raised.stdout.split('\n').slice(-3, -1)],
        [0, warnings.slice(0, 2).map((each) => `warning   ${each}`)],
      );
      await held.post('/admin/timer-starts/nightly/skip?module=m');
      assert.equal((await warningsNow())[0], warnings[1]);
      await held.stop();
      assert.equal(logged(held, 'hold.keys-in-doubt')[warnings.length], warnings[1]);

      await sql(backup.url, OVERDUE);
      const ofFormat8 = await open(backup, true);
      assert.equal((await ofFormat8.get('/sutra/hold')).body.warnings, undefined);
      assert.deepEqual(logged(ofFormat8, 'hold.keys-in-doubt'), []);
    });

    it('names them only to those who may read them, and a failing query disturbs no command or shutdown', async () => {
      const backup = backups[3];
      const log = collectingLog();
      const held = await startSecured({ database: await backup.open({ log }), log, isHeld: true });
      replicas.atEnd(() => held.stop());
      const seenBy = async (grant) => {
        const viewer = await principalWith(held, [{ role: 'viewer', ...grant }]);
        const answers = [await viewer.get('/sutra/hold'), await viewer.get('/sutra/timer-starts')];
        return answers.map(({ status: code, body }) => `${code} ${namesIn(body.warnings?.[0])}`);
      };
      assert.deepEqual(await seenBy({ tenant: 'acme' }), ['200 informed, noted', '200 informed, noted']);
      for (const grant of [{ tenant: 'other' }, { tenant: 'acme', module: 'numbered' }])
        assert.deepEqual(await seenBy(grant), ['200 undefined', '200 undefined']);

      const first = logged(held, 'hold.keys-in-doubt');
      await sql(backup.url, 'ALTER TABLE waiting_message RENAME TO elsewhere');
      await held.stop();
      assert.deepEqual(logged(held, 'hold.keys-in-doubt'), [...first, ...first]);
      const raised = await sutra(['db', 'migrate', '--raise-format'], backup.env);
      assert.equal(raised.code, 0, raised.stderr);
      assert.match(raised.stdout, /warning {3}It is not known whether a restore/);
    });

    it('gives no round of a cycle the keys of another, and keeps those of a single throw', async () => {
      const engine = await open(backups[1]);
      const rounds = await threeRounds(engine);
      assert.equal(new Set([...rounds, ...keys.rounds]).size, 6);
      assert.deepEqual(await threeRounds(await open(backups[2])), rounds);
      await engine.fetchTask('ask');
      await engine.complete(await engine.fetchTask('prepare'), {});
      assert.equal(await nextPayment(engine), keys.once);
      assert.equal((await engine.get('/sutra/timer-starts')).body.warnings, undefined);
      assert.deepEqual(logged(engine, 'random-ids'), []);
    });

    it('keeps the rounds of the runs of a loop apart, and their keys in any order of the runs', async () => {
      const runs = await paymentsOfRuns(await open(backups[1]));
      assert.equal(new Set([...runs, ...keys.runs]).size, 4);
      assert.deepEqual(await paymentsOfRuns(await open(backups[2]), [1, 0]), runs);
    });

    it('gives a round the same keys if the first turn after 0.7.0 is a migration', async () => {
      const engine = await open(backups[2]);
      const step = await engine.fetchTask('round');
      const [files] = PACKAGES;
      const deploymentId = await engine.deploy({
        ...files,
        'package.yaml': files['package.yaml'].replace("version: '1'", "version: '2'"),
      });
      const migrated = await engine.post(`/admin/instances/${step.instanceId}/migrate`, { deploymentId });
      assert.equal(migrated.status, 200, JSON.stringify(migrated.body));
      assert.equal(await paymentAfter(engine, step), await nextPayment(await open(backups[1]), 'round'));
    });

    it('keeps the rounds apart if 0.7.0 runs on the restored database too', async () => {
      const old = await replicas.startOld(backups[4].env);
      await old.complete(await old.fetchTask('aside'), {});
      await old.process.kill('SIGTERM');
      // This is the first round, and the other was the second.
      assert.notEqual(await nextPayment(await open(backups[4]), 'round'), keys.forked);
    });
  });
}
