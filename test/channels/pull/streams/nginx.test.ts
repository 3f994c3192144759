/** Two replicas behind nginx, whose idle timeout is a few pings long. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Worker } from '../../../../worker/index.ts';
import { Stage } from '../../../features/contracts/stage.ts';
import { postgresqlOnly } from '../../../support/database.ts';
import { freePort } from '../../../support/engine-process.ts';
import { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { hasNginx, startNginx } from '../../../support/own-servers.ts';
import { pause } from '../../../worker/watching.ts';

const IDLE_SECONDS = 3;

for (const target of hasNginx ? postgresqlOnly() : []) {
  describe(`streams behind nginx, on ${target.name}`, () => {
    const [ports, engines, workers] = [[], [], []];
    let store, nginx;

    async function startReplica(index) {
      const env = { SUTRA_HTTP_PORT: String(ports[index]), SUTRA_MATCHING_PING_INTERVAL: 'PT1S' };
      engines[index] = await TestEngine.start({ database: await store.open(), env });
    }

    async function startWorker(options) {
      const worker = new Worker({ baseUrl: nginx.url, transport: 'stream', log: () => {}, ...options });
      workers.push(worker);
      await worker.start();
      await worker.ready();
      return worker;
    }

    before(async () => {
      store = await target.create();
      for (const index of [0, 1]) {
        ports.push(await freePort());
        await startReplica(index);
      }
      nginx = await startNginx(ports, IDLE_SECONDS);
    });
    after(async () => {
      await Promise.all(workers.map((worker) => worker.stop()));
      await nginx?.stop();
      for (const engine of engines) await engine.stop();
      await store.drop();
    });

    it('outlast the idle timeout while a task runs', async () => {
      const stage = await Stage.deploy(engines[0], { a: { effect: 'once' } });
      const worker = await startWorker({
        channels: { [stage.channel('a')]: () => pause(1_500 * IDLE_SECONDS).then(() => null) },
      });
      let reconnectCount = 0;
      worker.on('registered', () => (reconnectCount += 1));
      assert.equal((await engines[1].ended(await stage.start())).status, 'completed');
      assert.equal(reconnectCount, 0);
    });

    it('run every task once, with all its retries, while workers and replicas restart under load', async () => {
      const stage = await Stage.deploy(engines[0], { a: { effect: 'once', retries: 3 } });
      const [ids, runs] = [[], []];
      const handler = async ({ instanceId, retries }) => {
        runs.push(`${instanceId} ${retries}`);
        await pause(runs.length % 10 === 0 ? 600 : 20);
        return {};
      };
      const options = { channels: { [stage.channel('a')]: handler } };
      const crew = [await startWorker(options), await startWorker(options)];
      const underLoad = async (restart) => {
        let isOver = false;
        const ordering = (async () => {
          while (!isOver) ids.push(await stage.start());
        })();
        const wanted = runs.length + 20;
        await eventually(() => runs.length >= wanted);
        await restart().finally(() => (isOver = true));
        await ordering;
      };
      for (const index of [1, 0, 1]) {
        stage.engine = engines[1 - index];
        await underLoad(async () => {
          await engines[index].stop();
          await startReplica(index);
        });
        await underLoad(async () => {
          const old = crew[index];
          crew[index] = await startWorker(options);
          await old.stop();
        });
      }
      for (const id of ids) assert.equal((await engines[0].ended(id)).status, 'completed');
      assert.deepEqual(runs.toSorted(), ids.map((id) => `${id} 3`).toSorted());
    });
  });
}
