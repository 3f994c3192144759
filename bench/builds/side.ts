/** One side of a comparison: a running build with its database and its driver. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Database } from '../harness/database.ts';
import { readMetrics, type EngineProcess } from '../harness/engine-process.ts';
import type { Report } from '../harness/report.ts';
import { drain, DriverProcess } from '../peers/driver-process.ts';
import { measureUsage, type Usage } from '../peers/usage.ts';
import { QUEUES, startBuild, type Build } from './build.ts';

/** The time that a closed loop needs to reach its steady rate. */
const RUN_UP_MS = 150;

const COUNTERS = {
  batches: 'sutra_batches_total',
  claims: 'sutra_fetch_claims_total',
  'chained tasks': 'sutra_chained_tasks_total',
  requests: 'sutra_http_requests_total',
} as const;

interface Parts {
  readonly workers: number;
  readonly database: Database;
  readonly engine: EngineProcess | null;
  readonly driver: DriverProcess;
}

export class Side {
  readonly name: string;
  readonly #parts: Parts;
  /** All orders so far, including those of the warm-up. */
  #orderCount = 0;
  #emptyBytes = NaN;

  private constructor(name: string, parts: Parts) {
    this.name = name;
    this.#parts = parts;
  }

  static async start(name: string, build: Build, database: Database): Promise<Side> {
    const { peer, workers, settings } = build;
    const engine = QUEUES.includes(peer) ? null : await startBuild(build, database.url);
    const { url } = engine ?? database;
    const driver = await DriverProcess.start(peer, {
      url,
      role: 'all',
      workers,
      isLatency: workers === 1,
      settings,
    });
    return new Side(name, { workers, database, engine, driver });
  }

  /** Runs one slice. The driver is suspended afterwards, because its idle fetches would slow the next side. */
  async load(ms: number): Promise<Usage> {
    const { driver } = this.#parts;
    process.kill(driver.pid, 'SIGCONT');
    const usage = await this.#measure(ms);
    this.#orderCount = (await driver.ask({ kind: 'count' })).recorded;
    process.kill(driver.pid, 'SIGSTOP');
    return usage;
  }

  async #measure(ms: number): Promise<Usage> {
    const { workers, database, engine, driver } = this.#parts;
    const system = { drivers: [driver], serverPid: engine?.pid ?? null, database };
    if (workers === 1)
      return measureUsage(system, () => driver.ask({ kind: 'oneAtATime', seconds: ms / 1000 }));
    await driver.ask({ kind: 'load' });
    await sleep(RUN_UP_MS);
    const usage = await measureUsage(system, () => sleep(ms, undefined));
    await drain([driver]);
    return usage;
  }

  /** Records the engine's counters since its start. */
  async recordCounters(report: Report): Promise<void> {
    if (this.#parts.engine === null) return;
    const total = await readMetrics(this.#parts.engine.url);
    for (const [name, metric] of Object.entries(COUNTERS)) {
      report.record(`${this.name}: ${name}/order`, total(metric) / this.#orderCount);
    }
    const cachedShare = total(COUNTERS.batches, 'remembered') / total(COUNTERS.batches);
    report.record(`${this.name}: share of batches from the row cache`, cachedShare);
  }

  async measureEmptySize(): Promise<void> {
    this.#emptyBytes = await this.#parts.database.storedBytes();
  }

  async storedBytesPerOrder(): Promise<number> {
    return ((await this.#parts.database.storedBytes()) - this.#emptyBytes) / this.#orderCount;
  }
}
