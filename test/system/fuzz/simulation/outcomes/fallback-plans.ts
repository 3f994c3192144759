/** Plans in which a flow leaves a call, and makes another one in its place. Few random plans get so far. */
import type { Random } from '../../random.ts';
import type { Plan, PlanStep } from '../plan.ts';
import { OUTCOME_UNKNOWN, TERMINAL, TIMEOUT } from './guards.ts';

type Steps = PlanStep[];

const RETRY = { attempts: 2, delay: 'PT20S' };
const PRIMARY_OPTIONS = [
  { effect: 'idempotent' },
  { effect: 'idempotent', retry: RETRY, 'lost-lock': 'spends' },
  { effect: 'idempotent', retry: RETRY, 'on-terminal': 'suspend' },
  { effect: 'once' },
  { effect: 'once', retry: RETRY },
  undefined,
  undefined,
];

/** @param index consecutive numbers give every way of leaving a call in turn */
export function fallbackPlan(random: Random, index = random.below(1_000)): Plan {
  const notation = random.pick(['flow', 'flow', 'flow', 'bpmn']);
  return { notation, steps: new FallbackMaker(random, notation === 'flow').steps(index), jobs: [] };
}

class FallbackMaker {
  readonly #random: Random;
  readonly #isFlow: boolean;
  #count = 0;

  constructor(random: Random, isFlow: boolean) {
    this.#random = random;
    this.#isFlow = isFlow;
  }

  steps(index: number): Steps {
    const steps = this.#within(this.#within(this.#fallback(index)));
    return this.#random.chance(0.5) ? [...steps, this.#call()] : steps;
  }

  #fallback(index: number): Steps {
    const random = this.#random;
    const primary = (more = {}) => this.#call({ options: random.pick(PRIMARY_OPTIONS), ...more });
    const handled = (body: Steps, more: object) =>
      this.#make('guard', [body, [this.#call()]], { undoes: random.chance(0.25), ...more });
    const onError = (body: Steps, code?: string) => handled(body, { event: 'error', code });
    // The handler of a BPMN file stands on the call itself.
    const spent = () => primary(this.#isFlow ? { attempts: 2 } : {});
    const leaving = (kind: 'break' | 'next') => {
      const exit = this.#make('guard', [[primary()], [this.#make(kind)]], { event: 'timer' });
      const isSequential = kind === 'break' || random.chance(0.5);
      return [this.#make('each', [[exit, this.#call()]], { isSequential }), this.#call()];
    };
    const makers = [
      () => [onError(this.#within([primary({ hasTimeout: true })]), random.pick([undefined, TIMEOUT]))],
      () => [onError([spent()], this.#isFlow ? undefined : TERMINAL)],
      () => [onError(this.#within([primary({ hasTimeout: true })]), OUTCOME_UNKNOWN)],
      () => [onError([spent()], OUTCOME_UNKNOWN)],
      () => [handled(this.#within([primary()]), { event: 'timer' })],
      () => [handled([primary()], { event: 'timer', continues: true, undoes: false })],
      () => [this.#make('race', [this.#within([primary()]), [this.#make('sleep')]]), this.#call()],
      () => [this.#make('race', [[primary()], [primary()]]), this.#call()],
      () => [primary({ hasTimeout: true, maxAttempts: this.#isFlow && random.chance(0.7) && 2 })],
      ...(this.#isFlow ? [() => leaving('break'), () => leaving('next')] : []),
    ];
    return makers[index % makers.length]();
  }

  /** Puts some steps into a loop, a called flow or a branch, or under a deadline. */
  #within(steps: Steps): Steps {
    const random = this.#random;
    const makers = [
      () => this.#make('each', [steps], { isSequential: random.chance(0.4) }),
      () => this.#make('child', [steps]),
      () =>
        this.#make('parallel', [steps, [this.#make(random.pick(['sleep', 'user', 'broken'])), this.#call()]]),
      () => this.#make('guard', [steps, []], { event: 'timer', undoes: random.chance(0.5) }),
    ];
    return random.chance(0.5) ? [random.pick(makers)()] : steps;
  }

  #call(more = {}): PlanStep {
    return this.#make('call', [], { undoes: this.#random.chance(0.3), ...more });
  }

  #make(kind: PlanStep['kind'], blocks: PlanStep['blocks'] = [], more = {}): PlanStep {
    const set = Object.entries(more).filter(([, value]) => value !== undefined && value !== false);
    return { id: `${kind}${++this.#count}`, kind, blocks, ...Object.fromEntries(set) };
  }
}
