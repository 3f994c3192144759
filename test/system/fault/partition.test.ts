/** The network between one of two replicas and the database drops all packets, and resets nothing. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openPgDatabase } from '../../../engine/store/driver/pg-database.ts';
import { TcpProxy } from '../../engine/store/tcp-proxy.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { notReady, ready, underLoad, within, withReplicas, working } from './database-faults.ts';

for (const target of postgresqlOnly()) {
  describe('a partition between a replica and the database', { timeout: 180_000 }, () => {
    it('gets callers a 503 within seconds, leaves the other replica working, and ends without help', async (t) => {
      const store = await target.create();
      const { proxy, url } = await TcpProxy.start(store.url);
      t.after(() => proxy.stop().then(() => store.drop()));
      await withReplicas([store.url, url], ([other, { engine }]) =>
        underLoad([other.engine, engine], async (load) => {
          proxy.partition();
          const { status, body } = await within(15_000, 'the refusal', () => engine.get('/sutra/instances'));
          assert.deepEqual([status, body.code], [503, 'SUTRA.PERSISTENCE_UNAVAILABLE']);
          await notReady(engine, /the server does not answer/);
          await working(load);
          proxy.restore();
          await within(10_000, 'resuming', () => ready(engine));
        }),
      );
    });

    it('is not what a slow statement is, nor a pause of the replica', async (t) => {
      const store = await target.create();
      const { proxy, url } = await TcpProxy.start(store.url);
      const database = await openPgDatabase({ url: `${url}?connect_timeout=2`, poolMax: 1 });
      t.after(() =>
        database
          .close()
          .then(() => proxy.stop())
          .then(() => store.drop()),
      );
      let probeCount = 0;
      proxy.intercept = (bytes) => {
        if (!bytes.includes('sutra-probe') || ++probeCount > 1) return true;
        // The first probe times out while this process pauses.
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_100);
        return false;
      };
      assert.deepEqual(await database.run({ name: '', text: 'SELECT 1 AS one FROM pg_sleep(5.5)' }, []), [
        { one: 1 },
      ]);
      assert.notEqual(probeCount, 0);
    });
  });
}
