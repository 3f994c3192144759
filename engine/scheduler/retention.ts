/**
 * The retention sweep deletes expired dedup keys, receipts, ended instances, history, runs and resolved incidents.
 * Every replica runs one without a leader, and they skip each other's locked rows.
 *
 * T1 A sweep is many small transactions with a pause after each, so turns never queue behind it.
 * T2 After `stop`, a running sweep ends within one batch.
 * T3 A database failure neither ends the loop nor makes it spin.
 * T4 A row that cannot be deleted keeps no other row from being deleted (`sweep.ts`).
 */
import { WakeLoop } from '../../base/wake-loop.ts';
import type { Settings } from '../../config/settings.ts';
import type { Service } from '../ports/service.ts';
import { purgeAuditLinks, sealLinks } from '../store/audit/chain.ts';
import { purgeCamundaKeys } from '../store/camunda/keys.ts';
import { reopenDeployments } from '../store/deployments.ts';
import type { Database } from '../store/driver/database.ts';
import type { Purge } from '../store/maintenance/purge-walk.ts';
import {
  purgeAttempts,
  purgeAuditEntries,
  purgeBlocks,
  purgeEndedUserTasks,
  purgeErasedKeys,
  purgeEvents,
  purgeHistory,
  purgeInbox,
  purgeIncidents,
  purgeInstances,
  purgeOperations,
  purgeReceipts,
  purgeReleases,
  purgeReplyNotes,
  purgeSubjects,
  purgeTaskValues,
  purgeTaskKeys,
  purgeWorkers,
} from '../store/maintenance/purge.ts';
import { purgeEndedRuns } from '../store/runs/purge.ts';
import { KEY_WATCH_RETENTION_MS, purgeKeyWatches, purgeWatchedKeys } from '../store/tasks/key-watches.ts';
import type { Log } from '../telemetry/observe.ts';
import { IdleRuns } from './idle-runs.ts';
import { ProcessRetention } from './process-retention.ts';
import { errorLabel } from './refusal.ts';
import { Sweep, type SweptRows } from './sweep.ts';

export interface RetentionOptions {
  readonly database: Database;
  readonly settings: Pick<Settings, 'inbox' | 'instance' | 'run' | 'history' | 'audit'>;
  readonly log: Log;
  /** Spreads the replicas' sweeps. Default: `Math.random`. */
  readonly random?: () => number;
}

/**
 * Instances are purged in smaller batches, because they take more data along. Both sizes are those of a
 * sweep's first batch, and guesses at tens of milliseconds.
 */
const INSTANCE_BATCH = 200;
const ROW_BATCH = 1_000;

/** Silent or revoked workers and withdrawn releases are kept long enough for a worker on a laptop to survive a holiday weekend. */
export const WORKER_RETENTION_MS = 7 * 86_400_000;

/** An operation is kept for this long after its last change, so that an operator can read on Monday what ran the week before. */
export const OPERATION_RETENTION_MS = 7 * 86_400_000;

/** A waiting replica reads a reply within a second. The rest is for a request that a broker delivers again after a crash. */
const REPLY_NOTE_RETENTION_MS = 5 * 60_000;

/** A follower has this long to read the last values of an instance that was deleted at its end. */
const LAST_EVENTS_RETENTION_MS = 10_000;

/** A sweep searches its failed batches for a tenth of its interval, but for at least so long. This is a guess. */
const MIN_RETRY_MS = 5_000;

/** The first sweep runs at a random time within this period, so that it neither waits a whole interval nor slows the start. */
const FIRST_SWEEP_MAX_MS = 60_000;

export class Retention implements Service {
  readonly #options: RetentionOptions;
  readonly #random: () => number;
  readonly #loop: WakeLoop;
  readonly #ofProcesses: ProcessRetention;
  readonly #idleRuns = new IdleRuns();
  readonly #stopping = new AbortController();
  #isFirst = true;

  constructor(options: RetentionOptions) {
    this.#options = options;
    this.#random = options.random ?? Math.random;
    this.#ofProcesses = new ProcessRetention(options.database, options.settings);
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

  /** Runs one sweep until it ends or the engine stops. Returns how many rows of each kind it deleted. */
  async sweep(): Promise<Readonly<Record<string, number>>> {
    const { database, settings, log } = this.#options;
    const sweep = new Sweep(database, log, this.#stopping.signal);
    // A purge that the settings leave out must not seem to fall behind.
    if (settings.instance.retentionMs === null)
      for (const table of ['instance', 'ended_user_task']) await sweep.noteProgress(table, performance.now());
    await this.#purgeInstances(sweep);
    for (const rows of rowsAfterInstances(settings, this.#idleRuns)) await sweep.purge(rows);
    await sweep.retryFailed(Math.max(MIN_RETRY_MS, settings.instance.retentionSweepIntervalMs / 10));
    await sweep.recordProgress();
    const { subjects: _subjects, blocks: _blocks, ...swept } = sweep.counts;
    // Unsealed audit links are left by this sweep, by killed replicas, and from release 0.2.0.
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
    // Jitter of a tenth of the interval lets replicas that started together drift apart.
    return intervalMs * (0.9 + this.#random() / 10);
  }

  async #purgeInstances(sweep: Sweep): Promise<void> {
    const { instance, inbox } = this.#options.settings;
    sweep.counts['instances'] = 0;
    if (await this.#ofProcesses.load()) {
      await this.#ofProcesses.purge(sweep, INSTANCE_BATCH, this.#stopping.signal);
      return;
    }
    if (instance.retentionMs === null) return;
    const purge: Purge = (runner, retentionMs, limit, range) =>
      purgeInstances(runner, retentionMs, limit, range, inbox.retentionMs);
    await sweep.purge(rowsOf('instances', 'instance', purge, instance.retentionMs, INSTANCE_BATCH));
  }
}

/** These purges follow that of the instances, so that a history with the same retention goes in the same sweep. */
function rowsAfterInstances(
  { inbox, instance, run, history, audit }: RetentionOptions['settings'],
  idleRuns: IdleRuns,
): SweptRows[] {
  return [
    rowsOf('taskValues', 'task_value', purgeTaskValues, 0, INSTANCE_BATCH),
    rowsOf('runRows', 'run', purgeEndedRuns, run.retentionMs),
    idleRuns.rows(run.idleRetentionMs, ROW_BATCH),
    rowsOf('historyRows', 'history', purgeHistory, history.retentionMs ?? 0),
    rowsOf('historyRows', 'instance_event', purgeEvents, LAST_EVENTS_RETENTION_MS),
    rowsOf('inboxRows', 'inbox', purgeInbox, inbox.retentionMs),
    rowsOf('inboxRows', 'erased_key', purgeErasedKeys, inbox.retentionMs),
    rowsOf('inboxRows', 'inbox (replies)', purgeReplyNotes, REPLY_NOTE_RETENTION_MS),
    rowsOf('receipts', 'receipt', purgeReceipts, inbox.retentionMs),
    rowsOf('receipts', 'task_attempt', purgeAttempts, inbox.retentionMs),
    rowsOf('blocks', 'policy_block', purgeBlocks, inbox.retentionMs),
    rowsOf('incidents', 'incident', purgeIncidents, instance.retentionMs ?? run.retentionMs),
    ...(instance.retentionMs === null
      ? []
      : [rowsOf('endedUserTasks', 'ended_user_task', purgeEndedUserTasks, instance.retentionMs)]),
    rowsOf('camundaKeys', 'camunda_key', purgeCamundaKeys, inbox.retentionMs),
    rowsOf('auditEntries', 'audit_entry', purgeAuditEntries, audit.retentionMs),
    rowsOf('auditLinks', 'audit_link', purgeAuditLinks, 0),
    rowsOf('operationRows', 'operation', purgeOperations, OPERATION_RETENTION_MS),
    rowsOf('workers', 'worker', purgeWorkers, WORKER_RETENTION_MS),
    rowsOf('taskKeys', 'task_key', purgeTaskKeys, 60_000),
    rowsOf('keyWatches', 'key_watch', purgeKeyWatches, KEY_WATCH_RETENTION_MS),
    rowsOf('watchedKeys', 'watched_key', purgeWatchedKeys, KEY_WATCH_RETENTION_MS),
    rowsOf('releases', 'worker_release', purgeReleases, WORKER_RETENTION_MS),
    rowsOf('subjects', 'instance_subject', purgeSubjects, inbox.retentionMs),
  ];
}

function rowsOf(
  name: string,
  table: string,
  purge: Purge,
  retentionMs: number,
  limit = ROW_BATCH,
): SweptRows {
  return {
    name,
    table,
    limit,
    deleteRange: (runner, range, elapsedMs) =>
      purge(runner, retentionMs + elapsedMs, Math.max(limit, range.count), range),
  };
}
