/** What the workers of a test file work with: an engine with a process and a channel for each scenario, its database. */
import assert from 'node:assert/strict';
import type { Database } from '../../../engine/store/driver/database.ts';
import type { OpenOptions, TestDatabase, TestTarget } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { RetryLoadClient } from '../../support/retry-load-client.ts';
import { workerPackage } from './worker-package.ts';

/**
 * The grace must end before a scenario gives up waiting for a lock. It must not be short either: a worker repeats an overdue
 * extension after a quarter of the grace, and on a slow machine those repeats would fill the proxy's queue of connections.
 */
const GRACE = { SUTRA_EXTERNAL_TASK_OUTAGE_GRACE: 'PT15S' };

export class WorkerStage {
  readonly engine: EngineProcess;
  /** Straight to the engine. */
  readonly client: RetryLoadClient;
  readonly database: Database;
  readonly #store: TestDatabase;

  private constructor(store: TestDatabase, database: Database, engine: EngineProcess) {
    this.#store = store;
    this.database = database;
    this.engine = engine;
    this.client = new RetryLoadClient(engine.url);
  }

  /** @param options of the connections of `database`; the engine has its own */
  static async start(
    target: TestTarget,
    scenarios: readonly string[],
    options: OpenOptions = {},
  ): Promise<WorkerStage> {
    const store = await target.create();
    const engine = new EngineProcess(await freePort(), { ...store.env, ...GRACE });
    const stage = new WorkerStage(store, await store.open(options), engine);
    try {
      await engine.start();
      const files = Object.entries(workerPackage(scenarios)).map(([path, text]) => ({ path, text }));
      const deployed = await stage.client.post('/admin/deployments', { files });
      assert.equal(deployed.status, 201, JSON.stringify(deployed.body));
    } catch (error) {
      await stage.stop();
      throw error;
    }
    return stage;
  }

  async stop(): Promise<void> {
    this.client.close();
    await this.engine.kill();
    await this.database.close();
    await this.#store.drop();
  }
}
