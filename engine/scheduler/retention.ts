/**
 * The retention sweep deletes expired dedup keys, receipts, ended instances, history, dead letters and obsolete incidents.
 * Every replica runs one without a leader, and they skip each other's locked rows.
 *
 * T1 A sweep is many small transactions with a pause after each, so turns never queue behind it.
 * T2 After `stop`, a running sweep ends within one batch.
 * T3 A database failure neither ends the loop nor makes it spin.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { WakeLoop } from '../../base/wake-loop.ts';
import type { Settings } from '../../config/settings.ts';
import type { Service } from '../ports/service.ts';
import { purgeAuditLinks, sealLinks } from '../store/audit/chain.ts';
import { reopenDeployments } from '../store/deployments.ts';
import type { Database } from '../store/driver/database.ts';
import {
  purgeAttempts,
  purgeAuditEntries,
  purgeDeadLetters,
  purgeErasedKeys,
  purgeHistory,
  purgeInbox,
  purgeIncidents,
  purgeInstances,
  purgeOperations,
  purgeReceipts,
  purgeReleases,
  purgeSubjects,
  purgeTaskValues,
  purgeTaskKeys,
  purgeWorkers,
  type Purge,
} from '../store/maintenance/purge.ts';
import { purgeRuns } from '../store/runs/purge.ts';
import type { Log } from '../telemetry/observe.ts';
import { ProcessRetention } from './process-retention.ts';
import { errorLabel } from './refusal.ts';

export interface RetentionOptions {
  readonly database: Database;
  readonly settings: Pick<Settings, 'inbox' | 'instance' | 'run' | 'history' | 'deadLetter' | 'audit'>;
  readonly log: Log;
  /** Spreads the replicas' sweeps. Default: `Math.random`. */
  readonly random?: () => number;
}

/** An instance brings along what else is its own, a dead letter its body. Guesses: some ten milliseconds a batch. */
const INSTANCE_BATCH = 200;
const ROW_BATCH = 1_000;

/** Of silent or revoked workers and withdrawn releases. Long enough for a worker on a laptop to survive a holiday weekend. */
export const WORKER_RETENTION_MS = 7 * 86_400_000;

/** Of operations on sets, from their last change. Long enough to read on Monday what ran the week before. */
const OPERATION_RETENTION_MS = 7 * 86_400_000;

/** Leaves the embedded database's one session to others for most of the time. A guess. */
const PAUSE_MS = 50;

/** The first sweep does not wait for a whole interval, nor compete with a start. */
const FIRST_SWEEP_MAX_MS = 60_000;

export class Retention implements Service {
  readonly #options: RetentionOptions;
  readonly #random: () => number;
  readonly #loop: WakeLoop;
  readonly #ofProcesses: ProcessRetention;
  readonly #stopping = new AbortController();
  #isFirst = true;

  constructor(options: RetentionOptions) {
    this.#options = options;
    this.#random = options.random ?? Math.random;
    this.#ofProcesses = new ProcessRetention(options.database, options.settings.instance);
    this.#loop = new WakeLoop({
      pass: () => this.#pass(),
      onFailure: (error, failures, delayMs) =>
        options.log.warn('retention.failed', { cause: errorLabel(error), failures, delayMs }),
      random: this.#random,
    });
  }

  async start(): Promise<void> {
    await this.#loop.start();
    this.#loop.wake();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#loop.stop();
  }

  /** One sweep, to its end or to `stop`. Returns how many rows of each kind it deleted. */
  async sweep(): Promise<Readonly<Record<string, number>>> {
    const { inbox, instance, run, history, deadLetter, audit } = this.#options.settings;
    const { database } = this.#options;
    const swept = {
      instances: await this.#purgeInstances(),
      taskValues: await this.#purge(purgeTaskValues, 0, INSTANCE_BATCH),
      runRows: await this.#purge(() => purgeRuns(database, run, ROW_BATCH), 0, ROW_BATCH),
      // After the instances: where both are kept as long, the history of those that have just gone goes too.
      historyRows: await this.#purge(purgeHistory, history.retentionMs, ROW_BATCH),
      inboxRows:
        (await this.#purge(purgeInbox, inbox.retentionMs, ROW_BATCH)) +
        (await this.#purge(purgeErasedKeys, inbox.retentionMs, ROW_BATCH)),
      receipts:
        (await this.#purge(purgeReceipts, inbox.retentionMs, ROW_BATCH)) +
        (await this.#purge(purgeAttempts, inbox.retentionMs, ROW_BATCH)),
      deadLetters: await this.#purge(purgeDeadLetters, deadLetter.retentionMs, INSTANCE_BATCH),
      incidents: await this.#purge(purgeIncidents, instance.retentionMs, ROW_BATCH),
      auditEntries: await this.#purge(purgeAuditEntries, audit.retentionMs, ROW_BATCH),
      auditLinks: await this.#purge(purgeAuditLinks, 0, ROW_BATCH),
      operationRows: await this.#purge(purgeOperations, OPERATION_RETENTION_MS, ROW_BATCH),
      workers: await this.#purge(purgeWorkers, WORKER_RETENTION_MS, ROW_BATCH),
      taskKeys: await this.#purge(purgeTaskKeys, 60_000, ROW_BATCH),
      releases: await this.#purge(purgeReleases, WORKER_RETENTION_MS, ROW_BATCH),
    };
    await this.#purge(purgeSubjects, inbox.retentionMs, ROW_BATCH);
    // Those of this purge, of killed replicas, and of replicas of release 0.2.0.
    while (!this.#stopping.signal.aborted && (await sealLinks(database)));
    for (const deploymentId of await reopenDeployments(database)) {
      this.#options.log.warn('deployment.reopened', { deploymentId });
    }
    return swept;
  }

  async #pass(): Promise<number> {
    const intervalMs = this.#options.settings.instance.retentionSweepIntervalMs;
    if (this.#isFirst) {
      this.#isFirst = false;
      return this.#random() * Math.min(intervalMs, FIRST_SWEEP_MAX_MS);
    }
    const swept = await this.sweep();
    if (Object.values(swept).some((count) => count > 0)) this.#options.log.info('retention.swept', swept);
    // A tenth of the interval as jitter: replicas that were started together drift apart.
    return intervalMs * (0.9 + this.#random() / 10);
  }

  async #purgeInstances(): Promise<number> {
    if (!(await this.#ofProcesses.load()))
      return this.#purge(purgeInstances, this.#options.settings.instance.retentionMs, INSTANCE_BATCH);
    let total = 0;
    for await (const count of this.#ofProcesses.steps(INSTANCE_BATCH)) {
      total += count;
      await this.#pause();
      if (this.#stopping.signal.aborted) break;
    }
    return total;
  }

  async #purge(purge: Purge, retentionMs: number, limit: number): Promise<number> {
    let total = 0;
    while (!this.#stopping.signal.aborted) {
      const count = await purge(this.#options.database, retentionMs, limit);
      total += count;
      if (count < limit) break;
      await this.#pause();
    }
    return total;
  }

  #pause(): Promise<void> {
    // Rejects only when it is aborted, by `stop`.
    return delay(PAUSE_MS, undefined, { signal: this.#stopping.signal }).catch(() => {});
  }
}
