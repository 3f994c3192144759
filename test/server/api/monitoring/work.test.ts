/** The metrics, the log and the alert rules, on a real engine in which each kind of work gets stuck. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { parse } from 'yaml';
import { countOpenIncidents } from '../../../../engine/store/queries/incidents.ts';
import { createMetrics } from '../../../../engine/telemetry/metrics.ts';
import { silentLog } from '../../../../engine/telemetry/observe.ts';
import { MAX_NAMED, WorkMetrics } from '../../../../engine/telemetry/work-metrics.ts';
import { Client } from '../../../../worker/index.ts';
import { Stage } from '../../../features/contracts/stage.ts';
import { certificate } from '../../../support/certificates.ts';
import { anyDatabase } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { assertFiring, RULES, samplesOf, sum } from './scrapes.ts';

const SECRET = 'payload-4711';

for (const target of anyDatabase()) {
  describe(`the work of an engine on ${target.name}`, () => {
    const folder = mkdtempSync(join(tmpdir(), 'sutra-alerts-'));
    let engine, database;
    before(async () => {
      database = await target.open();
      engine = await TestEngine.start({ database });
    });
    after(async () => {
      await engine.stop();
      rmSync(folder, { recursive: true });
    });
    const scrape = async () => (await engine.get('/metrics')).body;

    it('fires no alert while nothing is wrong, and has every metric that a rule needs', async () => {
      const metrics = await scrape();
      assertFiring(metrics, []);
      const rules = parse(readFileSync(RULES, 'utf8')).groups.flatMap((group) => group.rules);
      for (const name of rules.flatMap(({ expr }) => expr.match(/sutra_\w+/g) ?? []))
        assert.ok(metrics.includes(`# TYPE ${name} `), name);
    });

    it('counts instances by outcome, and neither a dry run nor a repeated report', async () => {
      const stage = await Stage.deploy(engine, { a: null });
      await stage.start();
      const task = await stage.take();
      await stage.complete(task);
      await stage.complete(task);
      const id = await stage.start();
      await engine.post(`/sutra/instances/${id}/cancel`, { dryRun: true });
      await engine.post(`/sutra/instances/${id}/cancel`, {});
      const metrics = await scrape();
      const of = (name, ...labels) =>
        sum(metrics, name, `module="${stage.module}"`, 'process="p"', ...labels);
      const ended = (outcome) => of('sutra_instances_ended_total', `outcome="${outcome}"`);
      assert.deepEqual(
        [of('sutra_instances_started_total'), ended('completed'), ended('cancelled')],
        [2, 1, 1],
      );
      assert.equal(of('sutra_instance_duration_seconds_bucket', 'le="300"'), 2);
      assert.ok(of('sutra_instance_duration_seconds_sum') > 0);
    });

    it('counts jobs by outcome, however they end', async () => {
      const client = new Client({ baseUrl: engine.url });
      const { id: runId } = (await engine.post('/sutra/runs', { name: 'pair' })).body;
      const add = async (input, after) =>
        (await engine.post(`/sutra/runs/${runId}/steps`, { channel: 'mail', input, after })).body.id;
      const stepId = await add(1);
      await add(2, { stepId, status: 'FAILED' });
      await engine.complete(await engine.fetchTask('mail'), {});
      await add(3, { stepId, status: 'FAILED' });
      const debounced = { delay: 'PT1H', debounce: { key: 'k' } };
      await client.enqueue('mail', 4, debounced);
      await client.cancelJob(await client.enqueue('mail', 5, debounced));
      const metrics = await scrape();
      const ended = (outcome) =>
        sum(metrics, 'sutra_jobs_ended_total', `outcome="${outcome}"`, 'channel="mail"');
      assert.deepEqual(
        [sum(metrics, 'sutra_jobs_started_total'), ...['succeeded', 'skipped', 'cancelled'].map(ended)],
        [5, 1, 3, 1],
      );
      assert.equal(sum(metrics, 'sutra_job_duration_seconds_count'), 2);
    });

    it('counts, logs and alerts on each kind of incident, and on a broker that is down', async (t) => {
      const broker = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
      t.after(() => broker.close());
      await once(broker, 'listening');
      const http = (name) => ({
        name,
        transport: 'http',
        bind: `POST /channels/${name}`,
        'ack-mode': 'on-persist',
        'dead-letters': true,
      });
      const channels = [
        ...['fails', 'sends'].map(http),
        { name: 'out', transport: 'http', direction: 'outbound', bind: `${engine.url}/channels/nowhere` },
        {
          name: 'queue',
          transport: 'rabbitmq',
          direction: 'inbound',
          bind: `amqp://127.0.0.1:${broker.address().port}`,
          queue: 'q',
        },
      ];
      await engine.deploy({
        'package.yaml': 'labels: { tenant: acme, module: trouble, version: "1" }',
        'channels.yaml': JSON.stringify({ channels }),
        'flows/fails.yaml': JSON.stringify({
          steps: [{ start: 'fails', variable: 'v' }, { wait: { timer: { after: '=v.note' } } }],
        }),
        'flows/sends.yaml': JSON.stringify({ steps: [{ start: 'sends' }, { call: 'out' }] }),
        'flows/reads.yaml': JSON.stringify({ steps: [{ start: 'queue' }] }),
      });
      await engine.post('/channels/fails', { note: SECRET });
      await engine.post('/channels/sends', { note: SECRET });
      for (const _ of [1, 2])
        await engine.post('/channels/fails', `{"note": ${SECRET}`, { 'idempotency-key': 'same' });
      const stage = await Stage.deploy(engine, { a: { retry: 1 } });
      const id = await stage.start();
      await stage.fail(await stage.take(), 'failed', { errorMessage: SECRET });
      await new Client({ baseUrl: engine.url }).enqueue('index', SECRET, { retry: 1 });
      await stage.fail(await engine.fetchTask('index'), 'failed');

      const metrics = await eventually(async () => {
        const latest = await scrape();
        return sum(latest, 'sutra_incidents_open') === 5 && latest;
      });
      const open = samplesOf(metrics).filter(([series]) => series.startsWith('sutra_incidents_open'));
      assert.deepEqual(
        open
          .map(
            ([series, value]) =>
              [...series.matchAll(/"(.*?)"/g)].map(([, label]) => label).join('/') + ` ${value}`,
          )
          .sort(),
        [
          'dead-letter/acme/trouble/ 1',
          'delivery-poisoned/acme/trouble/sends 1',
          'instance-failed/acme/trouble/fails 1',
          'outcome-unknown 0',
          `task-terminal/acme/${stage.module}/p 1`,
          'task-terminal/default/default/(job) 1',
        ],
      );
      assert.ok(sum(metrics, 'sutra_incidents_oldest_age_seconds', 'process="fails"') > 0);
      assert.equal(sum(metrics, 'sutra_incidents_raised_total'), 5);
      assert.equal(sum(metrics, 'sutra_jobs_ended_total', 'outcome="exhausted"'), 1);
      assertFiring(metrics, [
        'SutraIncidents',
        'SutraDeadLetters',
        'SutraDeliveriesPoisoned',
        'SutraBrokerDown',
      ]);

      const logged = engine.log.lines.filter((line) => line.startsWith('warn incident.raised '));
      const { incidents } = (await engine.get('/sutra/incidents')).body;
      assert.deepEqual(
        logged.map((line) => JSON.parse(line.slice(line.indexOf('{'))).incidentId).sort(),
        incidents.map((incident) => incident.id),
      );
      assert.ok(!logged.join().includes(SECRET));

      const capped = await countOpenIncidents(database, 1, 'rest');
      assert.deepEqual(
        [
          capped.filter(({ tenant }) => tenant !== 'rest').length,
          capped.reduce((total, { count }) => total + count, 0),
        ],
        [1, 5],
      );
      await engine.post(`/admin/instances/${id}/retry`, {});
      await eventually(async () => sum(await scrape(), 'sutra_incidents_open') === 4);
    });

    it('alerts on a certificate that is about to expire', async (t) => {
      const authority = certificate('authority');
      for (const [name, pem] of Object.entries(certificate('server', authority, 5)))
        if (name === 'cert' || name === 'key') writeFileSync(join(folder, name), pem);
      const env = {
        SUTRA_HTTP_TLS_CERT_FILE: join(folder, 'cert'),
        SUTRA_HTTP_TLS_KEY_FILE: join(folder, 'key'),
      };
      const secured = await TestEngine.start({ database: await target.open(), env });
      t.after(() => secured.stop());
      const [response] = await once(
        get(`${secured.url}/metrics`, { ca: authority.cert, agent: false }),
        'response',
      );
      const metrics = await text(response);
      assert.equal(Math.round(sum(metrics, 'sutra_http_tls_expiry_seconds') / 86_400), 5);
      assertFiring(metrics, ['SutraCertificateExpiring']);
    });
  });
}

describe('the labels of the metrics of work', () => {
  it('stay bounded, and no count is lost', async () => {
    const metrics = createMetrics({ log: silentLog, isStrict: true, hasProcessMetrics: false });
    const { observe } = new WorkMetrics(metrics.meter, silentLog);
    for (let n = 0; n < 2 * MAX_NAMED; n += 1) observe({ kind: 'jobAdded', channel: `c${n}` });
    const { text: rendered } = await metrics.render();
    assert.equal(rendered.match(/^sutra_jobs_started_total/gm).length, MAX_NAMED + 1);
    assert.equal(sum(rendered, 'sutra_jobs_started_total', 'channel="(other)"'), MAX_NAMED);
  });
});
