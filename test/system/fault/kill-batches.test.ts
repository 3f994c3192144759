/** A client sends batches of messages and jobs to an engine that gets `kill -9`, and to one that is too old for them. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { EngineClient } from '../../../cli/client/engine-client.ts';
import { Client } from '../../../worker/index.ts';
import { Stage } from '../../features/contracts/stage.ts';
import { hasPython, PYTHON_ENV } from '../../python/python.ts';
import { sutra } from '../../support/command.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { killCount } from '../../support/kill-count.ts';
import { sql } from '../../support/own-servers.ts';
import { AUTH_REQUIRED, ADMIN_KEY, principalWith, SignedIn } from '../../support/principals.ts';
import { MixedReplicas } from '../release/mixed-replicas.ts';
import { hasRelease, releases } from '../release/release-build.ts';
import { startKillStage } from './kill-stage.ts';

const PYTHON_JOBS = `import sys, sutra
client = sutra.Client(sys.argv[1], auth=sys.argv[2])
first = client.enqueue("old", "python", idempotency_key="P")
again, other = client.enqueue_many("old", [{"input": "python", "idempotency_key": "P"}, {"input": "python"}])
fresh = sutra.Client(sys.argv[1], auth=sys.argv[2]).enqueue_many("old", [{"input": 1}, {"input": 1}])
print(again.id == first.id, again.duplicate, other.duplicate, len({job.id for job in fresh}))`;

async function startSending(t, target, command?) {
  const { engine, api, database } = await startKillStage(t, target, {}, command);
  const stage = await Stage.deploy(api, { idle: null }, [{ call: '$idle' }]);
  const client = new Client({ baseUrl: engine.url, retryFor: 'PT2M', transport: 'auto', batchSends: true });
  const acknowledged = [];
  const send = async () => acknowledged.push((await client.send(`/channels/${stage.module}`, {})).instanceId);
  await send();
  const plain = new Client({ baseUrl: engine.url, retryFor: 'PT2M', transport: 'auto' });
  const jobs = [];
  const note = (added) => jobs.push(...added.map(({ id, runId }) => `${runId} ${id}`));
  const inputs = Array(10).fill({ input: {} });
  return {
    addJobs: {
      singly: async () => note([await plain.enqueue('singly', {})]),
      batched: async () => note(await Promise.all(inputs.map(() => client.enqueue('batched', {})))),
      inBulk: async () => note(await plain.enqueueMany('in-bulk', inputs)),
    },
    assertJobsStoredOnce: async () => {
      const { rows } = await database.knex.raw(`SELECT r.id || ' ' || t.id AS job FROM run r
        LEFT JOIN external_task t ON t.instance_id = r.id AND r.is_finished AND r.step_count = 1`);
      assert.deepEqual(rows.map(({ job }) => job).sort(), jobs.sort());
    },
    jobCount: () => jobs.length,
    engine,
    sendMany: () => Promise.all(Array.from({ length: 20 }, send)),
    metrics: async () => (await fetch(`${engine.url}/metrics`)).text(),
    assertStoredOnce: async () =>
      assert.deepEqual((await database.knex('instance').pluck('id')).sort(), acknowledged.sort()),
  };
}

for (const target of postgresqlOnly()) {
  test(
    `each message of a batch, and each job, is stored once under kills on ${target.name}`,
    { timeout: 480_000 },
    async (t) => {
      let isSending = true;
      t.after(() => (isSending = false));
      const sending = await startSending(t, target);
      const { engine, sendMany, addJobs, metrics, assertStoredOnce } = sending;
      const senders = [sendMany, sendMany, sendMany, ...Object.values(addJobs)].map(async (send) => {
        while (isSending) await send();
      });
      for (let kills = 0; kills < killCount(2); kills += 1) {
        const earlierCount = sending.jobCount();
        await eventually(async () => (await metrics()).includes('/sutra/messages/batch'));
        await eventually(async () => sending.jobCount() > earlierCount + 50);
        await engine.kill();
        await engine.start();
      }
      isSending = false;
      await Promise.all(senders);
      await assertStoredOnce();
      await sending.assertJobsStoredOnce();
    },
  );

  if (hasRelease('0.3.0')) {
    test(`an engine of release 0.3.0 gets the messages one by one on ${target.name}`, async (t) => {
      const { program } = releases.find(({ version }) => version === '0.3.0');
      const create = async () => {
        const store = await target.create();
        await sql(store.url, 'DROP SCHEMA public CASCADE; CREATE SCHEMA public');
        return store;
      };
      const { sendMany, metrics, assertStoredOnce } = await startSending(t, { create }, [program]);
      await sendMany();
      await sendMany();
      assert.match(await metrics(), /^sutra_http_requests_total\{.*status="404".*\} 1$/m);
      await assertStoredOnce();
    });

    test(`a job exists once, whichever replicas of release 0.4.0 and today it meets, on ${target.name}`, async (t) => {
      const replicas = await new MixedReplicas(releases.find(({ version }) => version === '0.4.0')).create(
        target,
      );
      t.after(() => replicas.stop());
      const old = await replicas.startOld(AUTH_REQUIRED);
      const { key: auth } = await principalWith(new SignedIn(old, ADMIN_KEY), [{ role: 'producer' }]);
      const current = await replicas.startNew(AUTH_REQUIRED);
      const requests = [];
      const balancer = async (url, init) => {
        const { pathname } = new URL(url);
        const isFirst = requests.push(pathname.replace(/[0-9a-f-]{36}/, 'id')) === 1;
        const response = await fetch(`${isFirst ? current.url : old.url}${pathname}`, init);
        if (!isFirst) return response;
        await response.arrayBuffer();
        throw new Error('the connection was reset');
      };
      const client = new Client({ baseUrl: old.url, auth, fetch: balancer });
      assert.equal((await client.enqueue('old', 'lost')).duplicate, false);
      const keyed = await client.enqueue('old', 'keyed', { idempotencyKey: 'K' });
      const three = ['/sutra/runs', '/sutra/runs/id/steps', '/sutra/runs/id/finish'];
      assert.deepEqual(requests, ['/sutra/jobs', '/sutra/jobs', ...three, ...three]);

      for (const { url } of [old, current]) {
        const list = [{ input: 'keyed', idempotencyKey: 'K' }, { input: 'listed' }];
        const [repeated] = await new Client({ baseUrl: url, auth }).enqueueMany('old', list);
        assert.deepEqual(repeated, { ...keyed, duplicate: true });
        const args = ['job', 'enqueue', 'old', '--input', '"keyed"', '--idempotency-key', 'K', '--json'];
        const { stdout } = await sutra(args, { ENGINE_URL: url, ENGINE_API_KEY: auth });
        assert.deepEqual(JSON.parse(stdout), { runId: keyed.runId, stepId: keyed.id, duplicate: true });
      }
      // The proxy's prefix looks like the beginning of the route that the engine lacks.
      const throughProxy = (url, init) => fetch(url.replace('/sutra/', '/'), init);
      const prefixed = new EngineClient({ url: new URL(`${old.url}/sutra`), key: auth, fetch: throughProxy });
      await assert.rejects(prefixed.post('/sutra/jobs', {}), { code: 'SUTRA.HTTP.ROUTE_UNKNOWN' });
      assert.equal(
        (await prefixed.post('/sutra/runs', { name: 'old', idempotencyKey: 'old K' })).id,
        keyed.runId,
      );
      if (hasPython) {
        const args = ['-c', PYTHON_JOBS, old.url, auth];
        const { stdout } = await promisify(execFile)('python3', args, { env: PYTHON_ENV });
        assert.equal(stdout, 'True True False 2\n');
      }
      const runs = await replicas.sql('SELECT is_finished, step_count FROM run');
      assert.deepEqual(runs, Array(hasPython ? 8 : 4).fill({ is_finished: true, step_count: 1 }));
    });
  }
}
