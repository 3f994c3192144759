/** An operator lowers the ceilings under packages and tasks that then exceed them. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { loadSettings } from '../../../config/load.ts';
import { lintFiles } from '../../../definitions/package/report/lint.ts';
import { operatorLimitsOf } from '../../../server/api/operator-limits.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { Asker } from './ways.ts';

const LOW = { SUTRA_EXTERNAL_TASK_MAX_RETRY_TIMEOUT: 'PT0.01S', SUTRA_EXTERNAL_TASK_RETRY_TIMEOUT: 'PT0S' };
const slow = { retry: { attempts: 3, delay: 'PT12H' } };
const slowPolicy = {
  maxAttempts: 3,
  initialDelay: 'PT12H',
  maxDelay: 'PT12H',
  multiplier: 1,
  jitterPercent: 0,
};

function lint(delay, env) {
  const files = Object.entries({
    'package.yaml': "labels: { tenant: a, module: b, version: '1' }",
    'channels.yaml': `channels: [{ name: mail, transport: pull, task: { retry: { delay: ${delay}, max-delay: ${delay} } } }]`,
  }).map(([path, text]) => ({ path, content: Buffer.from(text) }));
  return lintFiles(files, {
    operator: operatorLimitsOf(loadSettings({ env, cwd: import.meta.dirname }).settings),
  });
}

it('lints a long delay as an error', () => {
  assert.deepEqual([lint('PT12H', LOW)[0].severity, lint('PT0.01S', LOW)], ['error', []]);
  assert.match(lint('P30M', LOW)[0].message, /for minutes, write PT30M/);
});

for (const target of anyDatabase()) {
  describe(`stored work under lowered ceilings, on ${target.name}`, () => {
    let store, engine, packaged, queued, scheduled, published, repeated, keyed, runId, firstAnswers;

    /** Submits a job over the ceiling by each way of HTTP. */
    function submitEach(key) {
      const job = { channel: keyed.name, input: { key }, ...slow };
      const [single, steps] = [{ ...job, ...keyed.place }, `/sutra/runs/${runId}/steps`];
      return Promise.all([
        engine.post('/sutra/jobs', { ...single, idempotencyKey: key }),
        engine.post('/sutra/jobs', single, { 'idempotency-key': `header-${key}` }),
        engine.post(steps, { ...job, idempotencyKey: key }),
        engine.post(steps, job, { 'idempotency-key': `header-${key}` }),
        engine.post(steps, job),
      ]);
    }

    before(async () => {
      store = await target.createInProcess();
      engine = await TestEngine.start({ database: await store.open() });
      const askers = Array.from({ length: 6 }, () => new Asker(engine));
      [packaged, queued, scheduled, published, repeated, keyed] = askers;
      runId = (await engine.post('/sutra/runs', { module: keyed.name, name: 'keys' })).body.id;
      firstAnswers = await submitEach('old');
      const retry = { 'max-attempts': 50, 'initial-delay': 'PT12H', 'max-delay': 'PT12H' };
      await repeated.step({ timeout: 'PT0.01S', retry });
      await packaged.step(slow);
      await Promise.all([
        packaged.start(),
        queued.job(slow),
        scheduled.schedule(slow),
        published.contract(slowPolicy),
      ]);
      await engine.engine.database.run({ name: '', text: 'UPDATE schedule SET due_at = now()' }, []);
      await engine.stop();
      engine = await startSecured({
        database: await store.open(),
        env: { ...LOW, SUTRA_EXTERNAL_TASK_MAX_RETRIES: '5' },
      });
      for (const asker of askers) asker.engine = engine;
    });
    after(() => engine.stop().then(() => store.drop()));

    it('retries stored tasks, and jobs that name no delay, after the ceiling', async () => {
      const plain = new Asker(engine);
      assert.equal((await plain.job({ retry: 3 })).status, 201);
      for (const asker of [packaged, queued, scheduled, plain]) {
        await asker.report('failure', { errorMessage: 'no' }, engine.fetchTask(asker.name));
        assert.equal((await engine.fetchTask(asker.name)).retries, 2);
      }
      assert.match(
        engine.log.lines.join('\n'),
        /a failed task on .*max-retry-timeout.*the ceiling applies instead/,
      );
    });

    it('cuts the delays and the attempts of a stored call with max-attempts', async () => {
      const { instanceId } = (await repeated.start()).body;
      await eventually(async () => (await engine.instance(instanceId)).status === 'failed');
      const history = JSON.stringify((await engine.get(`/sutra/instances/${instanceId}/history`)).body);
      assert.equal(history.match(/"attemptFailed"/g).length, 4);
      for (const asked of ['a delay of PT12H', '50 attempts'])
        await eventually(() =>
          new RegExp(`the retry of .*${asked}.*the ceiling applies instead`).test(
            engine.log.lines.join('\n'),
          ),
        );
    });

    it('takes a stored package or contract again, and refuses a changed package', async () => {
      const answers = [
        await packaged.step(slow),
        await published.contract(slowPolicy),
        await packaged.step({ ...slow, id: 'new' }),
      ];
      assert.deepEqual(
        answers.map(({ status }) => status),
        [200, 200, 422],
      );
    });

    it('gives the key of an accepted job its first answer, and stores nothing for a new key', async () => {
      const runs = async () => (await engine.get(`/sutra/runs?module=${keyed.name}`)).body.runs.length;
      const runCount = await runs();
      assert.deepEqual(
        (await submitEach('old')).map(({ status, body }) => [status, body.id]),
        firstAnswers.map(({ body }) => [200, body.id]),
      );
      for (const { body } of await submitEach('new')) assert.equal(body.code, 'SUTRA.HTTP.FIELD_INVALID');
      const isTakenBySql = async (idempotencyKey) =>
        (await keyed.jobBySql({ idempotencyKey, input: { key: idempotencyKey }, ...slow })).status < 300;
      assert.deepEqual(
        [await isTakenBySql('old'), await isTakenBySql('new'), await runs()],
        [true, false, runCount],
      );
    });

    it('shows an excess only to its own tenant', async () => {
      for (const tenant of ['default', 'other']) {
        const viewer = await principalWith(engine, [{ role: 'viewer', tenant }]);
        const shown = JSON.stringify((await viewer.get('/sutra/ceilings')).body);
        for (const { name } of [packaged, queued]) assert.equal(shown.includes(name), tenant === 'default');
      }
    });
  });
}
