/** A failover with Patroni's default timers outlasts a default lock. With the outage grace, no finished task runs again. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { openPgDatabase } from '../../../engine/store/driver/pg-database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { pause } from '../../support/fault-load.ts';
import { isFullRun } from '../../support/full-run.ts';
import { sql } from '../../support/own-servers.ts';
import { WORKER_KINDS } from '../fault/worker-kinds.ts';
import { hasPatroni, OwnPatroni } from './own-patroni.ts';

const FILES = {
  'package.yaml': `labels: { tenant: default, module: default, version: '1.0.0' }`,
  'channels.yaml': `channels:
  - { name: charge, transport: pull, task: { effect: once } }
  - { name: mail, transport: pull }`,
  'flows/order.yaml': `steps:
  - parallel:
      - [{ call: charge, input: { id: =id }, output: payment }]
      - [{ call: mail, input: { id: =id }, output: letter }]`,
};
/** The SDKs extend a lock of 30 s after 10 s, so it is shortest just before that. */
const WORK_MS = 8_000;

if (isFullRun && hasPatroni) {
  describe('Patroni', { timeout: 600_000 }, () => {
    const cluster = new OwnPatroni();
    const engines = [];
    before(async () => {
      await cluster.start();
      while (engines.length < 2) {
        const database = await openPgDatabase({ url: cluster.url, poolMax: 5 });
        engines.push(await TestEngine.start({ database }));
      }
      await engines[0].deploy(FILES);
    });
    after(() => Promise.all(engines.map((engine) => engine.stop())).finally(() => cluster.stop()));

    /** Each kind of worker holds a charge and a mail, and finishes them as soon as the primary is gone. */
    async function finishWorkDuring(t, disturb) {
      const standby = await cluster.nodeThatIs('synchronous');
      const primary = await cluster.nodeThatIs('primary');
      let [runCount, isDown] = [0, false];
      const handler = async ({ body }) => {
        runCount += 1;
        await eventually(() => isDown);
        return body;
      };
      const workers = WORKER_KINDS.flatMap(({ create, transport }) =>
        ['charge', 'mail'].map((channel, index) =>
          create(t, {
            baseUrl: engines[index].url,
            transport,
            concurrency: 1,
            log: () => {},
            channels: { [channel]: handler },
          }),
        ),
      );
      t.after(() => Promise.all(workers.map((worker) => worker.stop())));
      await Promise.all(workers.map((worker) => worker.start()));
      const instanceIds = [];
      for (const id of WORKER_KINDS.keys())
        instanceIds.push(
          (await engines[0].post('/sutra/processes/order/start', { variables: { id } })).body.instanceId,
        );
      await Promise.all([eventually(() => runCount === workers.length), pause(WORK_MS)]);

      const disturbed = disturb(primary, standby);
      const write = () => sql(`postgres://postgres@${primary.address}/postgres`, 'SELECT txid_current()');
      isDown = await eventually(() =>
        write().then(
          () => false,
          () => true,
        ),
      );
      await disturbed;
      assert.equal(await cluster.nodeThatIs('primary'), standby);

      for (const [id, instanceId] of instanceIds.entries()) {
        await eventually(
          async () => (await engines[0].get(`/sutra/instances/${instanceId}`)).body.status === 'completed',
        );
        assert.deepEqual((await engines[0].instance(instanceId)).variables, {
          id,
          payment: { id },
          letter: { id },
        });
      }
      assert.equal(runCount, workers.length);
    }

    it('repeats no finished task in a switchover', (t) =>
      finishWorkDuring(t, (primary, standby) => cluster.switchOver(primary, standby)));

    it('repeats no finished task when the primary is killed', async (t) => {
      const { lines } = engines[0].log;
      lines.length = 0;
      await finishWorkDuring(t, ({ name }) => cluster.kill(name));
      t.diagnostic(
        await eventually(() => lines.findLast((line) => line.includes('external-task.outage-grace'))),
      );
    });
  });
}
