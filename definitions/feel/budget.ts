/**
 * Limits the work of one turn, and of each evaluation in it. Work is measured in budget units.
 *
 * K1 Cost is counted, never timed, and does not depend on earlier evaluations. So equal input costs the same and gives the same
 *    result (engine/core/advance.ts, A1). Units are integers, because rounding errors would depend on the amount left.
 * K2 Work is charged before or while it is done, so a runaway value is stopped while it is still small.
 * K3 The operator sets the limits (`sutra.feel.…`), and they are the same for all evaluations of a turn.
 */
import { CHARACTERS_PER_UNIT } from '../data/values/memory-size.ts';
import type { Value } from '../data/values/value.ts';
import { FeelEvaluationError } from './errors.ts';

/** The operator sets these limits. Each is 1 or more. */
export interface CostLimits {
  /** The budget units, a measure of work, that one turn may spend. */
  readonly turnUnits: number;
  /** The units that one evaluation may spend. A separate limit tells one expensive expression from too many cheap ones. */
  readonly evaluationUnits: number;
  /** The most elements that one evaluation may iterate over. Nested iterations multiply. */
  readonly iterations: number;
  /** The most elements in a list that an expression creates. */
  readonly listSize: number;
  /** The deepest nesting of lists and contexts in an expression's result. */
  readonly depth: number;
}

/**
 * A unit is 20 to 40 ns on a busy 2-core machine: a turn is about half a second. 100,000 iterations took 0.15 s (`for`)
 * to 0.35 s (`some`, a filter) of CPU there, and nothing else runs meanwhile.
 */
export const defaultCostLimits: CostLimits = {
  turnUnits: 12_000_000,
  evaluationUnits: 5_000_000,
  iterations: 100_000,
  listSize: 1_000_000,
  depth: 256,
};

/** Every evaluation costs this much, whatever it does. */
const BASE_UNITS = 20;
/** The budget units for creating one list element, which takes memory. */
const MADE_ELEMENT_UNITS = 3;

/** Returns the cost of copying, comparing or searching this many characters. */
export function characterUnits(count: number): number {
  return Math.ceil(count / CHARACTERS_PER_UNIT);
}

/** Thrown when a turn has spent its whole budget for work. */
export class TurnBudgetError extends Error {
  constructor(units: number) {
    super(`the turn does more work than one turn may (${units} units)`);
    this.name = 'TurnBudgetError';
  }
}

/** Supplies the seeds from which `uuid()` and `random number()` are computed. */
export interface SeedSource {
  /** Returns a unique seed. The same call returns the same seed if its turn is repeated. */
  nextSeed(): string;
}

/** Holds a turn's time and its remaining budget. All expressions of the turn share one instance. */
export class TurnBudget {
  readonly limits: CostLimits;
  #time: number | { readonly nowMs: number };
  readonly seeds: SeedSource | null;
  #unitsLeft: number;
  #objectContents: Map<object, Value> | null = null;

  /** @param time milliseconds since the epoch, or an object whose `nowMs` is read only if an expression needs the time */
  constructor(
    time: number | { readonly nowMs: number },
    limits: CostLimits = defaultCostLimits,
    seeds: SeedSource | null = null,
  ) {
    this.seeds = seeds;
    this.#time = time;
    this.limits = limits;
    this.#unitsLeft = limits.turnUnits;
  }

  /** The turn's time, which `now()` and `today()` return. */
  get nowMs(): number {
    return typeof this.#time === 'number' ? this.#time : this.#time.nowMs;
  }

  /** Runs `work` while `now()` and `today()` give the time `nowMs`. If that is undefined, they give the turn's time. */
  asOf<Result>(nowMs: number | undefined, work: () => Result): Result {
    const time = this.#time;
    this.#time = nowMs ?? time;
    try {
      return work();
    } finally {
      this.#time = time;
    }
  }

  get unitsLeft(): number {
    return this.#unitsLeft;
  }

  /** The Camunda 7 objects that the turn has parsed and paid for (camunda/object-values.ts). */
  get objectContents(): Map<object, Value> {
    this.#objectContents ??= new Map();
    return this.#objectContents;
  }

  /** Whether the budget is used up, so that nothing more can be evaluated. */
  get isSpent(): boolean {
    return this.#unitsLeft <= 0;
  }

  /** Subtracts units from the budget. It never throws and may go below zero, so the caller must check `isSpent`. */
  spend(units: number): void {
    this.#unitsLeft -= units;
  }
}

/** Counts the cost of one evaluation, and throws when it exceeds a limit. */
export class Meter {
  readonly #turn: TurnBudget;
  readonly #grantedUnits: number;
  #unitsLeft: number;
  #elementsLeft: number;

  /** @throws TurnBudgetError when the turn has nothing left */
  constructor(turn: TurnBudget) {
    const { evaluationUnits, iterations } = turn.limits;
    this.#turn = turn;
    this.#grantedUnits = Math.min(turn.unitsLeft, evaluationUnits);
    this.#unitsLeft = this.#grantedUnits;
    this.#elementsLeft = iterations;
    this.spend(BASE_UNITS);
  }

  get nowMs(): number {
    return this.#turn.nowMs;
  }

  get limits(): CostLimits {
    return this.#turn.limits;
  }

  get objectContents(): Map<object, Value> {
    return this.#turn.objectContents;
  }

  /** Returns a seed for a random value. @throws FeelEvaluationError outside an instance, where seeds would not be unique */
  nextSeed(): string {
    const { seeds } = this.#turn;
    if (seeds !== null) return seeds.nextSeed();
    throw new FeelEvaluationError('uuid() and random number() can only be used inside of an instance');
  }

  get unitsLeft(): number {
    return this.#unitsLeft;
  }

  get spentUnits(): number {
    return this.#grantedUnits - this.#unitsLeft;
  }

  /** Charges the evaluation's cost to the turn. Call it when the evaluation ends, even after an error. */
  end(): void {
    this.#turn.spend(this.spentUnits);
  }

  /** Charges units to the evaluation. @throws FeelEvaluationError, TurnBudgetError if fewer are left */
  spend(units: number): void {
    this.#unitsLeft -= units;
    if (this.#unitsLeft < 0) this.#refuse();
  }

  #refuse(): never {
    const { evaluationUnits, turnUnits } = this.limits;
    if (this.#grantedUnits < evaluationUnits) throw new TurnBudgetError(turnUnits);
    throw new FeelEvaluationError(
      `the expression does more work than one evaluation may (${evaluationUnits} units)`,
    );
  }

  /** Charges for copying, comparing or searching `count` characters. It throws if the budget is exceeded. */
  spendCharacters(count: number): void {
    this.spend(characterUnits(count));
  }

  /** Charges for iterating over `count` elements. It throws if the budget or the limit on iterations is exceeded. */
  iterate(count: number, unitsPerElement: number): void {
    this.#elementsLeft -= count;
    if (this.#elementsLeft < 0) {
      throw new FeelEvaluationError(
        `the expression goes through more than ${this.limits.iterations} elements`,
      );
    }
    this.spend(count * unitsPerElement);
  }

  /** Charges for adding `count` elements to a list that has `madeCount`. It throws if the budget or the list size is exceeded. */
  makeElements(count: number, madeCount = 0): void {
    this.limitList(madeCount + count);
    this.spend(count * MADE_ELEMENT_UNITS);
  }

  /** Throws if a new list is too long. */
  limitList(length: number): void {
    const { listSize } = this.limits;
    if (length > listSize)
      throw new FeelEvaluationError(`the expression makes a list of more than ${listSize} elements`);
  }
}
