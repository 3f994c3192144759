/**
 * Requests that are held until their instance replies, ends or fails.
 *
 * H1 What this replica commits is seen at once, from the commit's own callback.
 * H2 What another replica commits (or was missed) is seen by one statement a poll for all watched instances.
 * H3 A watch ends: by its outcome, by its hold time, by its client's leaving, or by `stop`. After `stop`
 *    none begins: the turns that are still to commit must not hold their requests.
 */
import { asError } from '../../base/as-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { Poll } from '../../base/wake-loop.ts';
import type { InstanceOutcome } from '../ports/transport.ts';
import type { Database } from '../store/driver/database.ts';
import type { StoredReply } from '../store/instances/inbox.ts';
import { readInstanceStates, type InstanceState } from '../store/instances/instances.ts';
import type { Log } from '../telemetry/observe.ts';
import type { InstanceAfterTurn } from '../turns/turn.ts';

/** A reply on another replica is seen this late at most; one statement a poll, none when idle. */
const pollMs = 250;

interface Watcher {
  /** Whether a reply that is stored answers this request too; one from before a later message does not. */
  readonly takesStoredReply: boolean;
  resolve(outcome: InstanceOutcome): void;
}

export class InstanceWatch {
  readonly #database: Database;
  readonly #log: Log;
  readonly #watchers = new Map<string, Set<Watcher>>();
  readonly #polling = new Poll(
    pollMs,
    () => this.#poll(),
    () => this.#watchers.size > 0,
  );
  #isStopped = false;

  constructor(database: Database, log: Log) {
    this.#database = database;
    this.#log = log;
  }

  stop(): void {
    this.#isStopped = true;
    // Not awaited: a poll under way has nobody left to answer.
    void this.#polling.stop();
    for (const watchers of this.#watchers.values()) {
      for (const watcher of watchers) watcher.resolve({ kind: 'running' });
    }
    this.#watchers.clear();
  }

  get size(): number {
    return this.#watchers.size;
  }

  /**
   * Begins at once; resolves with `running` when `holdMs` has passed or `signal` aborts. A request that
   * resumed an instance takes only a reply that comes after it, so `takesStoredReply` is for starts.
   */
  watch(
    instanceId: string,
    holdMs: number,
    signal: AbortSignal,
    takesStoredReply: boolean,
  ): Promise<InstanceOutcome> {
    if (this.#isStopped || signal.aborted || holdMs <= 0) return Promise.resolve({ kind: 'running' });
    return new Promise((resolve) => {
      const finish = (outcome: InstanceOutcome): void => {
        clearTimeout(hold);
        signal.removeEventListener('abort', leave);
        this.#remove(instanceId, watcher);
        resolve(outcome);
      };
      const leave = (): void => {
        finish({ kind: 'running' });
      };
      const watcher: Watcher = { takesStoredReply, resolve: finish };
      const hold = setTimeout(leave, holdMs);
      hold.unref();
      signal.addEventListener('abort', leave, { once: true });
      getOrAdd(this.#watchers, instanceId, () => new Set()).add(watcher);
      this.#polling.resume();
    });
  }

  /** Called right after each commit with what its instances became. */
  committed(instances: readonly InstanceAfterTurn[]): void {
    if (this.#watchers.size === 0) return;
    for (const instance of instances) {
      const outcome = outcomeAfter(instance);
      if (outcome !== null) this.#settle(instance.instanceId, outcome);
    }
  }

  #settle(instanceId: string, outcome: InstanceOutcome): void {
    for (const watcher of [...(this.#watchers.get(instanceId) ?? [])]) watcher.resolve(outcome);
  }

  #settleStored(state: InstanceState): void {
    for (const watcher of [...(this.#watchers.get(state.id) ?? [])]) {
      const outcome = outcomeOf(state, watcher.takesStoredReply);
      if (outcome !== null) watcher.resolve(outcome);
    }
  }

  #remove(instanceId: string, watcher: Watcher): void {
    const watchers = this.#watchers.get(instanceId);
    watchers?.delete(watcher);
    if (watchers?.size === 0) this.#watchers.delete(instanceId);
  }

  async #poll(): Promise<void> {
    if (this.#watchers.size === 0) return;
    try {
      const states = await readInstanceStates(this.#database, [...this.#watchers.keys()]);
      for (const state of states) this.#settleStored(state);
    } catch (error) {
      this.#log.warn('watch-poll-failed', { error: asError(error).message });
    }
  }
}

/** Null: neither replied nor ended nor failed. A failed instance that replied before has replied. */
export function outcomeAfter(instance: InstanceAfterTurn): InstanceOutcome | null {
  if (instance.reply !== null) return replied(instance.reply);
  if (instance.failure !== null) return { kind: 'failed', ...instance.failure };
  if (instance.status === 'completed' || instance.status === 'terminated')
    return { kind: 'ended', status: instance.status };
  return null;
}

/** The same of what is stored; null also when only a reply is there that does not answer the request. */
export function outcomeOf(state: InstanceState, takesStoredReply: boolean): InstanceOutcome | null {
  return outcomeAfter({
    instanceId: state.id,
    status: state.status,
    failure:
      state.failureCode === null ? null : { code: state.failureCode, message: state.failureMessage ?? '' },
    reply: takesStoredReply ? state.reply : null,
    isNew: false,
  });
}

export function replied(reply: StoredReply): InstanceOutcome {
  return {
    kind: 'replied',
    contentType: reply.contentType,
    headers: reply.headers,
    body: Buffer.from(reply.bodyBase64, 'base64'),
  };
}
