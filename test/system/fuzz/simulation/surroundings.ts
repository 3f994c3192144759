/** Plays what happens around the work of a story: time, and for a twin also outages, pauses, crashes and a missing secret. */
import type { Ledger } from './ledger.ts';
import { hasService } from './plan.ts';
import type { Attempt, View, World } from './world.ts';

const SECOND_MS = 1_000;
/** The relay hides a delivery for its channel's timeout and 15 seconds. */
const PORTABLE_LOCK_MS = 615 * SECOND_MS;
/** The relay looks for a missing secret again within this time. */
const SECRET_BACKOFF_MS = 130 * SECOND_MS;
/** This outlasts a lock and the delay after it. */
const CRASH_MS = 660 * SECOND_MS;

export const SURROUNDING_VERBS = ['pass', 'outage', 'pause', 'resume', 'lose-secret', 'find-secret', 'crash'];

export class Surroundings {
  readonly #ledger: Ledger;
  readonly #world: World;
  readonly #hangUp: (attempt: Attempt) => Promise<unknown>;
  #hasSecret = true;

  constructor(ledger: Ledger, world: World, hangUp: (attempt: Attempt) => Promise<unknown>) {
    this.#ledger = ledger;
    this.#world = world;
    this.#hangUp = hangUp;
  }

  events(view: View): { weight: number; event: string }[] {
    const { plan, held } = this.#ledger;
    if (plan.twin === undefined) return [];
    const pauses = this.#services(view).map((channel) => `pause ${channel}`);
    return [
      ...['outage 30', 'outage 700'].map((event) => ({ weight: held.length > 0 ? 4 : 1, event })),
      { weight: plan.twin === 'tenant' ? 5 : 0, event: 'list' },
      ...pauses.slice(0, 1).map((event) => ({ weight: 1, event })),
      ...this.recoveries().map((event) => ({ weight: 3, event })),
      ...['lose-secret', 'crash'].map((event) => ({ weight: plan.isPortable ? 3 : 0, event })),
    ];
  }

  /** Lists the events after which all work can go on. */
  recoveries(): string[] {
    const resumptions = [...this.#ledger.paused].map((channel) => `resume ${channel}`);
    return this.#hasSecret ? resumptions : [...resumptions, 'find-secret'];
  }

  /** Returns false if the event does not apply now. */
  async act(verb: string, name: string, view: View): Promise<boolean | void> {
    if (verb === 'pass' || verb === 'outage') return this.pass(Number(name) * SECOND_MS, verb === 'outage');
    if (verb === 'crash') return this.#crash(view);
    if (verb === 'lose-secret' || verb === 'find-secret') return this.#setSecret(verb === 'find-secret');
    const { paused } = this.#ledger;
    if (verb === 'resume' ? !paused.delete(name) : !this.#services(view).includes(name)) return false;
    await this.#world.setPaused(name, verb === 'pause');
    if (verb === 'pause') paused.add(name);
  }

  /** @param prepare is called just before the clock moves */
  pass(durationMs: number, isOutage = false, prepare = () => {}): Promise<void> {
    const world = this.#world;
    const move = (): Promise<void> => {
      prepare();
      return isOutage ? world.suffer(durationMs) : world.pass(durationMs);
    };
    return this.elapse(
      durationMs,
      isOutage,
      () => world.neighbour?.elapse(durationMs, isOutage, move) ?? move(),
    );
  }

  /** A request times out before its lock ends. That goes by the real clock, so the story breaks the connection itself. */
  async elapse(durationMs: number, isOutage: boolean, moveClock: () => Promise<void>): Promise<void> {
    const { plan, accounts, held } = this.#ledger;
    const period = { fromMs: this.#world.nowMs, toMs: this.#world.nowMs + durationMs };
    const isOverdue = (attempt: Attempt) =>
      plan.isPortable && accounts.mayLose(attempt, period.toMs, isOutage);
    while (held.some(isOverdue)) await this.#hangUp(held.find(isOverdue));
    if (isOutage) accounts.suffered(period);
    await moveClock();
  }

  /** The relay sends at once, so the worker of a portable plan fetches at once. */
  async fetchAll(): Promise<void> {
    if (!this.#ledger.plan.isPortable) return;
    const now = { fromMs: this.#world.nowMs, toMs: this.#world.nowMs };
    const attempts = await this.#world.fetchAll(PORTABLE_LOCK_MS);
    for (const attempt of attempts.sort((one, other) => (one.taskId < other.taskId ? -1 : 1)))
      this.#ledger.handedOut(attempt, now, PORTABLE_LOCK_MS);
  }

  /** Lists the services that could be paused. Every pull channel has one. */
  #services({ tasks }: View): string[] {
    const { plan, steps, paused } = this.#ledger;
    const channels = tasks.map(({ channel }) => channel).filter((channel) => !paused.has(channel));
    return channels
      .filter((channel) => !plan.isPortable || hasService(steps.get(channel)?.step ?? {}))
      .sort();
  }

  async #setSecret(hasSecret: boolean): Promise<boolean> {
    if (this.#hasSecret === hasSecret) return false;
    const set = () => this.#world.setSecret(hasSecret);
    if (hasSecret) await this.pass(SECRET_BACKOFF_MS, false, set);
    else set();
    this.#hasSecret = hasSecret;
    return true;
  }

  /**
   * All attempts have their effect, and are never heard of again. The relay learns that only when it claims them again, so nothing
   * else may be waiting to happen, and no circuit may count them.
   */
  async #crash({ status, waits, interruptedCalls = [] }: View): Promise<boolean> {
    const ledger = this.#ledger;
    const isWatched = ledger.held.some(({ channel }) => ledger.steps.get(channel)?.step.hasCircuit);
    const isCalm =
      status === 'running' && interruptedCalls.length === 0 && waits.every(({ kind }) => kind !== 'timer');
    if (ledger.held.length === 0 || isWatched || !isCalm) return false;
    while (ledger.held.length > 0) ledger.letGo(ledger.held[0], true, false);
    await this.pass(CRASH_MS);
    return true;
  }
}
