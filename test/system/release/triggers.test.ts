/** The triggers that wake the engine and note changed keys also work for the writes and the listener of 0.5.0. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { count, grant, taken } from '../../features/send/shop.ts';
import { stage } from '../../features/services/stage.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { sql } from '../../support/own-servers.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';

const KEYS = 50;

for (const target of postgresqlOnly()) {
  if (hasRelease('0.5.0'))
    it('a watch finds the keys that 0.5.0 has freed, and that release alone takes what is sent', async (t) => {
      const replicas = await new MixedReplicas(releases.find(({ version }) => version === '0.5.0')).create(
        target,
      );
      t.after(() => replicas.stop());
      const { url } = replicas.store;
      const old = await replicas.startOld();
      const ledger = await stage(old, 'ledger', {
        post: { 'concurrency-key': 'payload.order.key', 'max-concurrent-per-key': 1 },
      });
      const current = await replicas.startNew();
      await grant(url, 'message', 'test/ledger/in0');
      const sendToEachKey = async () => {
        await sql(
          url,
          `SELECT sutra_send('in0', jsonb_build_object('key', n)) FROM generate_series(1, ${KEYS}) AS n`,
        );
        await taken(url);
      };
      const all = { maxTasks: KEYS, lockDuration: 'PT10M' };
      await sendToEachKey();
      const [done, cancelled] = await ledger.wait(all);
      await sendToEachKey();
      await eventually(async () => {
        await ledger.poll(all, current);
        return (await count(url, 'watched_key')) >= KEYS;
      });
      await old.complete(done, {});
      await old.post(`/sutra/instances/${cancelled.instanceId}/cancel`, {});
      const keysOf = (tasks) => tasks.map(({ body }) => body.order.key).sort();
      assert.deepEqual(keysOf(await ledger.wait(all, current)), keysOf([done, cancelled]));

      await current.stop();
      await sendToEachKey();
      assert.deepEqual([await count(url, 'instance'), await replicas.format()], [3 * KEYS, 5]);
    });
}
