/**
 * Bounds the entries for refused requests, which anybody can cause. Each caller has a budget of its own, so a flood without a
 * credential hides no refusal of a principal. What is over the budget is counted.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { Principal } from '../http/access.ts';

/** One caller's refusals get this many entries a minute. All requests without a principal share one budget. */
export const REFUSALS_PER_MINUTE = 60;
/** This many principals have a budget in one minute. The refusals of others are counted with the anonymous ones. */
export const MAX_REFUSED_CALLERS = 100;

export interface LeftOut {
  readonly actor: Principal | null;
  count: number;
}

export class RefusalBudget {
  /** This map and the next are keyed by the principal's id, or by the empty string for anonymous callers. */
  readonly #taken = new Map<string, number>();
  readonly #leftOut = new Map<string, LeftOut>();
  #endsAt = 0;

  /** Returns false if the refusal gets no entry of its own. It is then only counted. */
  take(principal: Principal | null): boolean {
    if (performance.now() >= this.#endsAt) {
      this.#taken.clear();
      this.#endsAt = performance.now() + 60_000;
    }
    const id = principal?.id ?? '';
    const hasBudget = id === '' || this.#taken.has(id) || this.#taken.size < MAX_REFUSED_CALLERS;
    const taken = this.#taken.get(id) ?? 0;
    if (hasBudget && taken < REFUSALS_PER_MINUTE) {
      this.#taken.set(id, taken + 1);
      return true;
    }
    this.leaveOut({ actor: hasBudget ? principal : null, count: 1 });
    return false;
  }

  leaveOut({ actor, count }: LeftOut): void {
    const own = this.#leftOut.size < MAX_REFUSED_CALLERS || this.#leftOut.has(actor?.id ?? '') ? actor : null;
    getOrAdd(this.#leftOut, own?.id ?? '', () => ({ actor: own, count: 0 })).count += count;
  }

  /** Returns how many refusals of each caller got no audit entry since the last call, and resets the counts. */
  takeLeftOut(): readonly LeftOut[] {
    const counts = [...this.#leftOut.values()];
    this.#leftOut.clear();
    return counts;
  }
}
