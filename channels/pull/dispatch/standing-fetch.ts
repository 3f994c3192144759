/**
 * A fetch that stays open after its first tasks, and to which its worker adds each slot that becomes free. A completion that
 * adds its slot finds it idle when its batch is written, so the same commit hands off the next task (`hand-off.ts`).
 *
 * The dispatcher sees ordinary fetches, the *parts*, so its rules about order, scope and gates hold unchanged.
 *
 * - Every free slot is in exactly one part. The slots that a part's tasks did not fill are added again.
 * - The dispatcher takes from an idle part only as many slots as it has tasks for. The others stay idle, as a new part.
 *   Without this, one claim would keep all slots from the next commit, whose tasks would then need a claim too, and so on.
 * - It ends at its timeout, by its signal, or when a part fails or gets no task because the dispatcher stops. It settles
 *   after its last tasks were delivered.
 */
import { setMaxListeners } from 'node:events';
import type { LockedTask } from './claim-plan.ts';
import { startLongTimer } from './long-timer.ts';
import { END_WAIT, type FetchDemand, type FetchPart } from './open-fetch.ts';

export interface StandingFetchOptions<Demand> {
  /** `maxTasks` is the number of slots that are free at first. The demand must have no limit for a single channel. */
  readonly demand: Demand;
  /** Starts one part. It must call the dispatcher synchronously. */
  readonly fetch: (demand: Demand, signal: AbortSignal) => Promise<readonly LockedTask[]>;
  readonly deliver: (tasks: readonly LockedTask[]) => Promise<void> | void;
}

export class StandingFetch<Demand extends Omit<FetchDemand, 'access'>> {
  readonly #options: StandingFetchOptions<Demand>;
  readonly #ending = new AbortController();
  readonly #parts = new Map<FetchPart, Promise<void>>();
  #failure: { readonly error: unknown } | null = null;

  constructor(options: StandingFetchOptions<Demand>) {
    this.#options = options;
    setMaxListeners(0, this.#ending.signal);
  }

  /** Runs the standing fetch until it ends. Call it only once. @throws the error of a part that failed */
  async run(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const { maxTasks, waitMs } = this.#options.demand;
    const ended = new Promise((resolve) => this.#ending.signal.addEventListener('abort', resolve));
    const onAbort = (): void => this.#ending.abort(signal.reason);
    const timer = startLongTimer(waitMs, () => this.#ending.abort(END_WAIT));
    signal.addEventListener('abort', onAbort);
    this.add(maxTasks);
    await ended;
    timer.cancel();
    signal.removeEventListener('abort', onAbort);
    await Promise.all(this.#parts.values());
    if (this.#failure !== null) throw this.#failure.error;
  }

  /** Adds `count` free slots to the fetch. */
  add(count: number): void {
    if (count < 1) return;
    for (const { fetch } of this.#parts.keys()) {
      if (fetch?.state !== 'idle' && fetch?.state !== 'due') continue;
      fetch.maxTasks += count;
      return;
    }
    this.#open(count);
  }

  #open(count: number): void {
    if (this.#ending.signal.aborted) return;
    const part: FetchPart = { fetch: null, split: (restCount) => this.#open(restCount) };
    const served = this.#serve(part, count)
      .catch((error: unknown) => {
        this.#failure ??= { error };
        this.#ending.abort(END_WAIT);
      })
      .then(() => void this.#parts.delete(part));
    this.#parts.set(part, served);
  }

  async #serve(part: FetchPart, maxTasks: number): Promise<void> {
    const { demand, fetch, deliver } = this.#options;
    const tasks = await fetch({ part, ...demand, maxTasks }, this.#ending.signal);
    if (tasks.length === 0) return this.#ending.abort(END_WAIT);
    this.add((part.fetch?.maxTasks ?? maxTasks) - tasks.length);
    return deliver(tasks);
  }
}
