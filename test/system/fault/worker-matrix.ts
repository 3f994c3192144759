/**
 * Between a worker and its engine everything goes wrong that can, on one call after the other: all orders end exactly
 * once all the same, and the worker is polling again within two seconds of the fault's end.
 *
 * SUTRA_TEST_FAULT_ORDERS: how many orders come while a fault is on one call. With `--full`, each fault meets
 * 300 in all. The largest matrix has 300 for each fault on each call, some 50,000, and takes two cores some minutes:
 *
 *   SUTRA_TEST_FAULT_ORDERS=300 npm test -- test/system/fault/worker-faults
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { faultNames, isEndless } from '../../support/fault-proxy-faults.ts';
import { isFullRun } from '../../support/full-run.ts';
import { allOrdersEnded, auditOrders } from './worker-audit.ts';
import { processOf } from './worker-package.ts';
import { WorkerScenario, windowNames } from './worker-scenario.ts';
import { WorkerStage } from './worker-stage.ts';

const leastOrders = 300;
/** In one window: twice the worker's slots. */
const FEWER_ORDERS = 16;
const ordersAWindow = Number(
  process.env['SUTRA_TEST_FAULT_ORDERS'] ?? Math.ceil(leastOrders / windowNames.length),
);
/** Their ends are the scenario's: after an endless one a worker is there again only when its own patience is over. */
const allFaults = faultNames.filter((fault) => !isEndless(fault));
const isLarge = ordersAWindow * windowNames.length > 2 * leastOrders;
/** Scenarios that run side by side share their waits. But with all at once, a slow machine loses their locks. */
const sideBySide = isLarge ? 3 : 8;
/** Against a hang only: a scenario ends by itself when nothing moves any more. On a busy machine it takes minutes. */
const limitMs = isLarge ? 3_000_000 : 570_000;
/** Longer than a lock, which is what an order may have to wait for. */
const patienceMs = 30_000;

/** @param newWorker for another worker than one of the TypeScript SDK that polls. It meets the faults with fewer orders, even with `--full`. */
export function describeFaults(target, name, newWorker, usualFaults = allFaults) {
  const faults = isLarge ? allFaults : usualFaults;
  const orderCount = (newWorker === undefined && isFullRun) || isLarge ? ordersAWindow : FEWER_ORDERS;
  describe(`${name} under faults, on ${target.name}`, { concurrency: sideBySide }, () => {
    let stage: WorkerStage;
    before(async () => {
      stage = await WorkerStage.start(target, faults);
    });
    after(() => stage.stop());

    for (const fault of faults) {
      it(
        `ends every order once, and polls again in time, when calls meet ${fault}`,
        { timeout: limitMs },
        async () => {
          const { engine, client, database } = stage;
          const scenario = new WorkerScenario({
            fault,
            engineUrl: engine.url,
            client,
            orderCount,
            newWorker,
          });
          try {
            await scenario.run();
            await allOrdersEnded(stage, processOf(fault), patienceMs);
          } finally {
            await scenario.stop();
          }
          assert.ok(scenario.ledger.orders.size >= orderCount * windowNames.length);
          await auditOrders(database, processOf(fault), scenario.ledger);
        },
      );
    }
  });
}
