/**
 * Holds requests until their instance replies, ends or fails. Every API and transport waits through it.
 *
 * H1 A commit of this replica answers a request at once, unless the request has missed a turn, which may have replied.
 * H2 What other replicas commit is read by one statement a poll for all requests. The answer is the same either way.
 * H3 A request is told that its instance is running only after a last read, unless the engine stops or the database is slow.
 * H4 After `stop` no request is held, so the turns that are still to commit do not hold up the shutdown.
 * H5 The same loop polls for the followers of instances and jobs (`followers.ts`).
 */
import { asError } from '../../../base/as-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { WakeLoop } from '../../../base/wake-loop.ts';
import { START_REQUEST } from '../../core/state/open-requests.ts';
import type { InstanceOutcome } from '../../ports/transport.ts';
import type { Database } from '../../store/driver/database.ts';
import { onlyRow } from '../../store/driver/returning.ts';
import type { StoredReply } from '../../store/instances/inbox.ts';
import { openReply, readOutcomes, type Awaited, type StoredOutcome } from '../../store/instances/outcomes.ts';
import type { Log } from '../../telemetry/observe.ts';
import type { InstanceAfterTurn, TurnRequest } from '../../turns/turn.ts';
import { Followers } from './followers.ts';

/** A reply on another replica is seen at most this late. No statement runs while no request waits. */
export const POLL_MS = 250;

/** A request whose time is up waits at most so long for its last read. This is a guess. */
export const LAST_READ_MS = 250;

interface State extends Pick<InstanceAfterTurn, 'failure'>, Pick<StoredOutcome, 'status'> {
  readonly reply: StoredReply | null;
}

const RUNNING: State = { status: 'running', failure: null, reply: null };

interface Watcher extends Awaited {
  turn: number;
  isOverdue: boolean;
  resolve(state: State): void;
  reject(error: Error): void;
}

export class InstanceWatch {
  readonly followers: Followers;
  readonly #database: Database;
  readonly #log: Log;
  readonly #watchers = new Map<string, Set<Watcher>>();
  /** These requests are read at once, without waiting for the next poll. */
  readonly #urgent = new Set<Watcher>();
  readonly #loop = new WakeLoop({
    pass: (isTimed) => this.#poll(isTimed),
    onFailure: (error) => this.#pollFailed(error),
  });

  /** The time at which everything is polled next, by `performance.now`. */
  #fullPollAt = 0;

  constructor(database: Database, maxFollowers: number, log: Log) {
    this.followers = new Followers(database, maxFollowers, () => this.#loop.wake());
    this.#database = database;
    this.#log = log;
    void this.#loop.start();
  }

  stop(): void {
    // A poll under way has nobody left to answer, so it is not awaited.
    void this.#loop.stop();
    this.followers.stop();
    for (const watcher of this.#all()) watcher.resolve(RUNNING);
  }

  get size(): number {
    return this.#watchers.size;
  }

  /** Waits for the answer to a message whose own commit has just left the instance as given. */
  async afterTurn(
    instance: InstanceAfterTurn,
    awaited: Awaited,
    holdMs: number,
    signal: AbortSignal,
  ): Promise<InstanceOutcome> {
    const first = stateFor(awaited, instance);
    return outcomeOf(isAnswer(first) ? first : await this.#hold(awaited, holdMs, signal));
  }

  /** Waits for an instance of which the caller knows nothing yet. */
  async lookUp(
    request: Omit<Awaited, 'turn'>,
    holdMs: number,
    signal: AbortSignal,
  ): Promise<InstanceOutcome> {
    const awaited = { turn: 0, ...request };
    const stored = onlyRow(await readOutcomes(this.#database, [awaited]));
    const state = this.#open(awaited, stored);
    return outcomeOf(
      isAnswer(state) ? state : await this.#hold({ ...awaited, turn: stored.turn ?? 0 }, holdMs, signal),
    );
  }

  /** Answers the waiting requests from the instances' states right after a commit. */
  committed(instances: readonly InstanceAfterTurn[]): void {
    if (this.#isIdle) return;
    for (const instance of instances) {
      this.followers.changed(instance.instanceId);
      for (const watcher of this.#watchers.get(instance.instanceId) ?? []) {
        const state = stateFor(watcher, instance);
        // Only the database knows whether a duplicate repeats the start, whose reply is kept beside its key.
        const mayBeStart = watcher.kind === 'duplicate' && instance.replies?.has(START_REQUEST) === true;
        if (watcher.turn !== instance.readTurn || mayBeStart) this.#readSoon(watcher);
        else if (isAnswer(state)) watcher.resolve(state);
        else watcher.turn = instance.turn;
      }
    }
  }

  #hold(awaited: Awaited, holdMs: number, signal: AbortSignal): Promise<State> {
    if (this.#loop.isStopping || signal.aborted || holdMs <= 0) return Promise.resolve(RUNNING);
    return new Promise((resolve, reject) => {
      const finish = (state: State | Error): void => {
        clearTimeout(timer);
        signal.removeEventListener('abort', expire);
        this.#remove(watcher);
        if ('message' in state) reject(state);
        else resolve(state);
      };
      const expire = (): void => {
        clearTimeout(timer);
        timer = setTimeout(finish, LAST_READ_MS, RUNNING).unref();
        watcher.isOverdue = true;
        this.#readSoon(watcher);
      };
      const watcher: Watcher = { isOverdue: false, resolve: finish, reject: finish, ...awaited };
      let timer = setTimeout(expire, holdMs).unref();
      signal.addEventListener('abort', expire, { once: true });
      getOrAdd(this.#watchers, watcher.instanceId, () => new Set()).add(watcher);
      this.#loop.wakeIn(POLL_MS);
    });
  }

  #readSoon(watcher: Watcher): void {
    this.#urgent.add(watcher);
    this.#loop.wake();
  }

  #remove(watcher: Watcher): void {
    const watchers = this.#watchers.get(watcher.instanceId);
    watchers?.delete(watcher);
    if (watchers?.size === 0) this.#watchers.delete(watcher.instanceId);
    this.#urgent.delete(watcher);
  }

  #all(): Watcher[] {
    return [...this.#watchers.values()].flatMap((watchers) => [...watchers]);
  }

  get #isIdle(): boolean {
    return this.#watchers.size + this.followers.count === 0;
  }

  async #poll(isTimed: boolean): Promise<number | null> {
    const isFull = isTimed && performance.now() >= this.#fullPollAt;
    if (isFull) this.#fullPollAt = performance.now() + POLL_MS;
    await this.#answerWatchers(isFull ? this.#all() : [...this.#urgent]);
    await this.followers.poll(isFull ? 'all' : isTimed ? 'active' : 'none');
    return this.#isIdle ? null : Math.min(this.#fullPollAt - performance.now(), this.followers.nextPollMs);
  }

  async #answerWatchers(watchers: readonly Watcher[]): Promise<void> {
    this.#urgent.clear();
    const rows = watchers.length === 0 ? [] : await readOutcomes(this.#database, watchers);
    for (const [index, stored] of rows.entries()) {
      const watcher = watchers[index];
      if (watcher === undefined) continue;
      try {
        const state = this.#open(watcher, stored);
        if (isAnswer(state) || (watcher.isOverdue && !this.#urgent.has(watcher))) watcher.resolve(state);
      } catch (error) {
        this.#warn(error);
      }
    }
  }

  #open(awaited: Awaited, stored: StoredOutcome): State {
    const { status, failureCode: code } = stored;
    const message = this.#database.cipher.open(stored.failureMessage, awaited.instanceId) ?? '';
    return {
      status,
      failure: code === null ? null : { code, message },
      reply: openReply(this.#database, awaited, stored),
    };
  }

  /** A sender waits on, because its message is accepted. A client of Camunda 8 is told of the outage instead of a timeout. */
  #pollFailed(error: unknown): void {
    this.#warn(error);
    for (const watcher of this.#all()) if (watcher.kind === 'end') watcher.reject(asError(error));
  }

  #warn(error: unknown): void {
    this.#log.warn('watch-poll-failed', { error: asError(error).message });
  }
}

/** Says what the sender of a message waits for. The result does not refer to the request, whose body must not stay in memory meanwhile. */
export function awaitedBy(
  request: TurnRequest | undefined,
  requestId: string | null,
  { instanceId, turn }: InstanceAfterTurn,
): Awaited {
  const key = request?.dedup ?? null;
  // A start that meets a unique alias goes to the instance that holds it, even if the same commit has started that instance.
  const isStart = request?.targets.some((to) => to.kind === 'start' && to.instanceId === instanceId) === true;
  return isStart
    ? { instanceId, turn, key, kind: 'start', requestId: START_REQUEST }
    : { instanceId, turn, key, kind: 'resume', requestId };
}

function stateFor({ requestId }: Awaited, { status, failure, replies }: InstanceAfterTurn): State {
  const reply = requestId === null ? undefined : replies?.get(requestId);
  return { status, failure, reply: reply ?? null };
}

function isAnswer({ status, reply }: State): boolean {
  return reply !== null || status !== 'running';
}

/** A reply takes precedence over the instance's later failure or end. */
function outcomeOf({ status, failure, reply }: State): InstanceOutcome {
  if (reply?.runOutcome === 'interrupted') return { kind: 'interrupted' };
  if (reply !== null && reply.runOutcome === undefined) return replied(reply);
  if (failure !== null && reply === null) return { kind: 'failed', ...failure };
  if (status === null) return { kind: 'ended' };
  if (status === 'completed' || status === 'terminated') return { kind: 'ended', status };
  return reply === null ? { kind: 'running' } : { kind: 'running', isUnanswered: true };
}

function replied({ contentType, headers, bodyBase64 }: StoredReply): InstanceOutcome {
  return { kind: 'replied', contentType, headers, body: Buffer.from(bodyBase64, 'base64') };
}
