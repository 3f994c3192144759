/**
 * A fetch that stays open after its first tasks, and to which its worker adds each slot that becomes free. A completion that
 * adds its slot finds it idle when its batch is written, so the same commit hands off the next task (`hand-off.ts`).
 *
 * The dispatcher sees ordinary fetches, the *parts*, so its rules about order, scope and gates hold unchanged.
 *
 * - Every free slot is in exactly one part, or is kept for a chain (`chains.ts`). The slots that a part's tasks did not fill are added again.
 * - The dispatcher takes from an idle part only as many slots as it has tasks for. The others stay idle, as a new part.
 *   Without this, one claim would keep all slots from the next commit, whose tasks would then need a claim too, and so on.
 * - It ends at its timeout, by its signal, or when a part fails or gets no task because the dispatcher stops. It settles
 *   after its last tasks were delivered.
 */
import { setMaxListeners } from 'node:events';
import type { ChainLink, Chains, KeptSlot, SlotKeeper } from './chains.ts';
import type { LockedTask } from './claim-plan.ts';
import { startLongTimer } from './long-timer.ts';
import { END_WAIT, type FetchDemand, type FetchPart, type OpenFetch } from './open-fetch.ts';

export interface StandingFetchOptions<Demand> {
  /** `maxTasks` is the number of slots that are free at first. The demand must have no limit for a single channel. */
  readonly demand: Demand;
  /** Starts one part. It must call the dispatcher synchronously. */
  readonly fetch: (demand: Demand, signal: AbortSignal) => Promise<readonly LockedTask[]>;
  readonly deliver: (tasks: readonly LockedTask[]) => Promise<void> | void;
  readonly chains: Chains;
}

export class StandingFetch<Demand extends Omit<FetchDemand, 'access'>> implements SlotKeeper {
  readonly #options: StandingFetchOptions<Demand>;
  readonly #ending = new AbortController();
  readonly #parts = new Map<FetchPart, Promise<void>>();
  /** The chains that wait for a free slot, oldest first. */
  readonly #promised = new Set<KeptSlot>();
  #failure: { readonly error: unknown } | null = null;

  constructor(options: StandingFetchOptions<Demand>) {
    this.#options = options;
    setMaxListeners(0, this.#ending.signal);
  }

  get channels(): readonly string[] {
    return this.#options.demand.channels;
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
    let restCount = count;
    for (const slot of this.#promised) {
      if (restCount < 1) break;
      this.#promised.delete(slot);
      slot.state = 'kept';
      restCount -= 1;
    }
    if (restCount < 1) return;
    for (const { fetch } of this.#parts.keys()) {
      if (fetch?.state !== 'idle' && fetch?.state !== 'due') continue;
      fetch.maxTasks += restCount;
      return;
    }
    this.#open(restCount);
  }

  /**
   * Keeps the next free slot for the chain of a task whose completion begins. A worker may announce that slot later than the
   * completion. Call the result once the completion is answered.
   */
  keepFor(link: ChainLink): (() => void) | undefined {
    const { chains } = this.#options;
    // While a part is idle no task waits, and the usual hand-off fills the slot.
    const slot = this.#hasIdlePart() ? null : chains.keep(link, this);
    if (slot === null) return undefined;
    this.#promised.add(slot);
    return () => {
      this.#promised.delete(slot);
      chains.end(slot);
      if (slot.state === 'kept') this.add(1);
    };
  }

  openReserved(count: number): OpenFetch | null {
    return this.#open(count, true)?.fetch ?? null;
  }

  #hasIdlePart(): boolean {
    for (const { fetch } of this.#parts.keys()) if (fetch?.state === 'idle') return true;
    return false;
  }

  #open(count: number, isReserved = false): FetchPart | null {
    if (this.#ending.signal.aborted) return null;
    const part: FetchPart = { fetch: null, isReserved, split: (restCount) => this.#open(restCount) };
    const served = this.#serve(part, count)
      .catch((error: unknown) => {
        this.#failure ??= { error };
        this.#ending.abort(END_WAIT);
      })
      .then(() => void this.#parts.delete(part));
    this.#parts.set(part, served);
    return part;
  }

  async #serve(part: FetchPart, maxTasks: number): Promise<void> {
    const { demand, fetch, deliver } = this.#options;
    const tasks = await fetch({ part, ...demand, maxTasks }, this.#ending.signal);
    if (tasks.length === 0) return this.#ending.abort(END_WAIT);
    this.add((part.fetch?.maxTasks ?? maxTasks) - tasks.length);
    return deliver(tasks);
  }
}
