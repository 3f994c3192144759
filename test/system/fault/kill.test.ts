/**
 * `kill -9` of the engine at random moments under load. Only on PostgreSQL: the embedded database dies with
 * the engine, and its own kill test is in test/engine/store.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { allEnded, audit } from '../../support/fault-audit.ts';
import { FaultLoad, faultPackage, pause } from '../../support/fault-load.ts';
import { isFullRun } from '../../support/full-run.ts';
import { killCount } from '../../support/kill-count.ts';
import { startKillStage } from './kill-stage.ts';

const leastKills = killCount(isFullRun ? 12 : 4);
const leastOrders = 100 * leastKills;

for (const target of postgresqlOnly()) {
  describe(`kill -9 on ${target.name}`, () => {
    it(
      `ends every order exactly once over ${leastKills} kills`,
      { timeout: 40_000 * leastKills },
      async (t) => {
        const { engine, api, database, clients } = await startKillStage(t, target);
        const load = new FaultLoad(engine.url);
        clients.push({ stop: () => load.abandon() });
        await api.deploy(faultPackage);
        load.begin(8, 8);
        let kills = 0;
        while (kills < leastKills || load.sent < leastOrders) {
          await pause(100 + Math.random() * 1_200);
          if (kills >= leastKills) continue;
          await engine.kill();
          kills += 1;
          await engine.start();
        }
        load.stopSending();
        await allEnded(database, 30_000);
        await load.stopWorking();
        await audit(database, load);
        assert.ok(load.sent >= leastOrders && kills >= leastKills);
        assert.equal(load.missingRetryAfter, 0);
        assert.equal(await engine.kill('SIGTERM'), 0, engine.errors);
      },
    );
  });
}
