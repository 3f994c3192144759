/**
 * Regular expressions for `matches`, `replace` and `split` (../regular-expression.ts).
 *
 * One evaluation compiles and pays for a pattern once. Literal patterns can stay compiled from one
 * evaluation to the next, in the cache that `usePatterns` sets.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { FeelEvaluationError } from '../errors.ts';
import { RegularExpressions, type Payer, type RegularExpression } from '../regular-expression.ts';
import type { Run } from '../runtime.ts';
import { refuse } from './parameter.ts';

/** The budget units for looking up a compiled pattern and starting a search, which takes 3 µs. */
const SEARCH_UNITS = 100;

const patternsByRun = new WeakMap<Run, RegularExpressions>();
const noLiterals: ReadonlySet<string> = new Set();

/** Gives an evaluation a cache of compiled regular expressions. Without one, it compiles every pattern itself. */
export function usePatterns(run: Run, patterns: RegularExpressions): void {
  patternsByRun.set(run, patterns);
}

function patternsOf(run: Run): RegularExpressions {
  return getOrAdd(patternsByRun, run, () => new RegularExpressions(noLiterals));
}

/**
 * Compiles a pattern, and charges for the searched string too. It warns and returns null if the pattern is invalid, or cannot be
 * matched in linear time.
 * @throws FeelEvaluationError, TurnBudgetError when the budget is used up
 */
export function patternOf(
  functionName: string,
  pattern: string,
  flags: string | null,
  searched: string,
  run: Run,
): RegularExpression | null {
  run.meter.spend(SEARCH_UNITS);
  run.meter.spendCharacters(searched.length + pattern.length);
  const payer = new WatchedPayer(run.meter);
  try {
    const found = patternsOf(run).get(pattern, flags ?? '', payer);
    const given = `${functionName}() was given a pattern or flags that are`;
    return found ?? refuse(run, `${given} none`, `${given} not valid`);
  } catch (error) {
    // A bad pattern and an exhausted budget throw the same class of error. Only the bad pattern becomes a warning.
    if (payer.hasThrown || !(error instanceof FeelEvaluationError)) throw error;
    return refuse(run, `${functionName}(): ${error.message}`);
  }
}

/** Wraps a budget, and remembers whether charging it has thrown an error. */
class WatchedPayer implements Payer {
  readonly #payer: Payer;
  #isSpending = false;

  constructor(payer: Payer) {
    this.#payer = payer;
  }

  get hasThrown(): boolean {
    return this.#isSpending;
  }

  spend(units: number): void {
    this.#isSpending = true;
    this.#payer.spend(units);
    this.#isSpending = false;
  }

  spendCharacters(count: number): void {
    this.#isSpending = true;
    this.#payer.spendCharacters(count);
    this.#isSpending = false;
  }
}
