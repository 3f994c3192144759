/** Draws the plans of a simulation. */
import type { Random } from '../random.ts';
import { fallbackPlan } from './outcomes/fallback-plans.ts';
import { NOTATIONS, type Notation, type TaskOptions, type PlanStep, type Plan, hasReplies } from './plan.ts';

const MAX_DEPTH = 3;
const RETRY = { attempts: 2, delay: 'PT20S' };
const JOB_OPTIONS: readonly (TaskOptions | undefined)[] = [
  undefined,
  { retry: RETRY },
  { retry: RETRY, 'lost-lock': 'spends' },
  { retry: RETRY, 'lost-lock': 'free' },
  { effect: 'idempotent' },
  { retry: RETRY, effect: 'once' },
];
const CALL_OPTIONS = [undefined, undefined, ...JOB_OPTIONS, { retry: RETRY, 'on-terminal': 'suspend' }];
export const WIDE_OPTIONS: readonly TaskOptions[] = [
  { retry: { attempts: 3, delay: 'PT20S' }, 'lost-lock': 'spends' },
  { retry: RETRY, 'bad-result': 'terminal' },
  { retry: RETRY, effect: 'once', 'bad-result': 'terminal' },
  { retry: RETRY, effect: 'once', 'on-terminal': 'suspend' },
  { retry: RETRY, replay: 'forbidden' },
];

function randomPlan(random: Random): Plan {
  const notation = random.pick(NOTATIONS);
  const maker = new StepMaker(random, notation);
  const place = { depth: 0, isInChild: false };
  const steps = random.chance(0.6) ? [maker.saga(place), ...maker.steps(place, 0)] : maker.steps(place, 1);
  const jobs = Array.from({ length: random.pick([0, 0, 1]) }, () => ({
    id: 'job',
    options: random.pick(JOB_OPTIONS),
    attempts: random.pick([undefined, undefined, 2]),
  }));
  return { notation, steps, jobs };
}

/** Some of these plans are sagas that are sure to be undone, and some have a fallback, because few random ones get so far. */
function drawPlan(random: Random): Plan {
  return random.pick([
    randomPlan,
    randomPlan,
    randomPlan,
    randomPlan,
    failingSaga,
    failingSaga,
    fallbackPlan,
  ])(random);
}

export function widePlan(random: Random, plan: Plan = drawPlan(random)): Plan {
  const isFlow = plan.notation === 'flow';
  const widen = (step: PlanStep, isInLoop: boolean): PlanStep => ({
    ...step,
    blocks: step.blocks.map((block) => block.map((inner) => widen(inner, isInLoop || step.kind === 'each'))),
    ...(step.kind === 'each' && !isInLoop && { runs: random.between(2, 5) }),
    ...(step.kind === 'call' && widerCall(random, step, isFlow)),
    ...(isFlow && step.kind === 'child' && random.chance(0.7) && { hasInputs: true }),
  });
  const steps = plan.steps.map((step) => widen(step, false));
  return { ...plan, steps, isWide: true };
}

/** Only the core's world has the services and the blocks that half of these plans need. */
export function widestPlan(random: Random, drawn?: Plan): Plan {
  const plan = widePlan(random, drawn);
  if (!random.chance(0.5)) return plan;
  const widen = (step: PlanStep, hasParcel: boolean): PlanStep => {
    const passesParcel = step.kind === 'child' ? plan.notation === 'flow' && random.chance(0.7) : hasParcel;
    const hasTaskOptions = Object.keys(step.options ?? {}).some((key) => key !== 'effect');
    const isPlainCall = step.kind === 'call' && !hasTaskOptions && !step.attempts && !step.maxAttempts;
    return {
      ...step,
      blocks: step.blocks.map((block) => block.map((inner) => widen(inner, passesParcel))),
      ...(passesParcel && (step.kind === 'child' || step.passesResult) && { hasParcel: true }),
      ...(isPlainCall && hasReplies(plan) && random.chance(0.3) && { isRemote: true }),
    };
  };
  return { ...plan, steps: plan.steps.map((step) => widen(step, false)), isWidest: true };
}

/** Some packages turn strict conditions or stable keys off, and some flows have tasks for nobody. Portable plans stay as they are. */
export function withChoices(plan: Plan, random: Random): Plan {
  if (plan.isPortable) return plan;
  const chosen = {
    ...plan,
    ...(hasReplies(plan) && random.chance(0.2) && { isLenient: true }),
    ...(random.chance(0.2) && { hasNumberedKeys: true }),
  };
  const withEmptyTasks = (step: PlanStep): PlanStep => ({
    ...step,
    blocks: step.blocks.map((block) => block.map(withEmptyTasks)),
    ...(step.kind === 'user' && random.chance(0.5) && { isForNobody: true }),
  });
  const hasEmptyTasks = plan.notation === 'flow' && random.chance(0.5);
  return hasEmptyTasks ? { ...chosen, steps: plan.steps.map(withEmptyTasks) } : chosen;
}

function widerCall(random: Random, step: PlanStep, isFlow: boolean): Partial<PlanStep> {
  const chosen = random.chance(0.3) && !step.maxAttempts ? random.pick(WIDE_OPTIONS) : step.options;
  const effect =
    chosen?.effect ?? random.pick([undefined, undefined, 'harmless', 'idempotent', 'idempotent']);
  const options = effect === undefined ? chosen : { ...chosen, effect };
  return {
    ...(options && { options }),
    ...(options && ('bad-result' in options || random.chance(0.2)) && { hasSchema: true }),
    ...(isFlow && step.undoes && { passesResult: true }),
    ...(isFlow && step.hasTimeout && chosen === undefined && random.chance(0.5) && { maxAttempts: 2 }),
    ...(isFlow && random.chance(0.5) && { check: random.pick(['throws', 'throws', 'choice', 'input']) }),
    ...(isFlow && random.chance(options?.effect === 'once' ? 0.4 : 0.1) && { attempts: 2 }),
    ...(isFlow &&
      step.undoes &&
      random.chance(0.2) && { undoneAs: random.pick(['try', 'flow']), attempts: undefined }),
  };
}

function failingSaga(random: Random): Plan {
  const notation = random.pick(['flow', 'flow', 'flow', 'bpmn']);
  return { notation, steps: [new StepMaker(random, notation).failingSaga()], jobs: [] };
}

class StepMaker {
  readonly #random: Random;
  readonly #notation: Notation;
  #count = 0;

  constructor(random: Random, notation: Notation) {
    this.#random = random;
    this.#notation = notation;
  }

  steps(place, least: number): PlanStep[] {
    const steps = Array.from({ length: this.#random.between(least, 2) }, () => this.#step(place));
    return place.mayThrow && this.#random.chance(0.12) ? [...steps, this.#make('throw')] : steps;
  }

  /** Branches that run at once, with a handler that undoes them. */
  saga(place): PlanStep {
    const inner = { ...place, depth: place.depth + 1, mayThrow: true };
    const body = [this.#fork('parallel', { ...inner, depth: inner.depth + 1 })];
    const event = this.#random.pick(['error', 'error', 'timer']);
    const isInside = this.#notation.startsWith('camunda');
    return this.#make('guard', [body, []], { event, undoes: true, isInside });
  }

  /** Steps that end in an error, a handler that undoes them, and something that can interrupt that handler. */
  failingSaga(): PlanStep {
    const random = this.#random;
    const place = { depth: MAX_DEPTH - 1 };
    const work = (depth: number): PlanStep => {
      const kind = depth === 0 ? 'call' : random.pick(['call', 'each', 'child', 'parallel']);
      if (kind === 'call') return { ...this.#call(), undoes: true };
      const blocks = Array.from({ length: kind === 'parallel' ? 2 : 1 }, () => [work(depth - 1)]);
      return this.#make(kind, blocks, { isSequential: kind === 'each' && random.chance(0.3) });
    };
    const body = [work(2), work(random.below(2)), this.#make('throw')];
    const saga = this.#make('guard', [body, []], { event: 'error', undoes: true });
    if (random.chance(0.25)) return this.#make('race', [[saga], [this.#make('sleep')]]);
    return this.#make('guard', [[saga], this.steps(place, 0)], {
      event: 'timer',
      undoes: random.chance(0.5),
    });
  }

  #step(place): PlanStep {
    const random = this.#random;
    const inner = { ...place, depth: place.depth + 1 };
    const nested = place.depth < MAX_DEPTH ? 1 : 0;
    const { kind } = random.weighted([
      { kind: 'call', weight: 12 },
      { kind: 'code', weight: this.#notation === 'camunda7' ? 8 : 0 },
      { kind: 'ask', weight: place.isInChild ? 0 : 5 },
      ...['signal', 'user', 'broken'].map((each) => ({ kind: each, weight: 2 })),
      { kind: 'sleep', weight: 1 },
      ...['parallel', 'guard'].map((each) => ({ kind: each, weight: 4 * nested })),
      ...['race', 'each', 'child'].map((each) => ({ kind: each, weight: 2 * nested })),
    ]);
    if (kind === 'call') return this.#call();
    if (kind === 'race' && !place.isInChild && random.chance(0.5)) return this.#raceForReply(inner);
    if (kind === 'parallel' || kind === 'race') return this.#fork(kind, inner);
    if (kind === 'guard') return this.#guard(inner);
    if (kind === 'ask')
      return this.#make(kind, [
        nested && random.chance(0.7) ? [this.#step({ ...inner, mayThrow: false })] : [],
      ]);
    if (kind === 'child') return this.#make(kind, [this.steps({ ...inner, isInChild: true }, 1)]);
    if (kind === 'each')
      return this.#make(kind, [this.steps({ ...inner, mayThrow: false }, 1)], {
        isSequential: random.chance(0.3),
      });
    return this.#make(kind);
  }

  #call(): PlanStep {
    const random = this.#random;
    const isCamunda = this.#notation.startsWith('camunda');
    return this.#make('call', [], {
      options: random.pick(CALL_OPTIONS),
      undoes: random.chance(0.6),
      hasTimeout: !isCamunda && random.chance(0.15),
      hasMappings: this.#notation === 'camunda7' && random.chance(0.3),
    });
  }

  /** The first branch never throws, so that the steps after the fork can be reached. */
  #fork(kind: 'parallel' | 'race', place): PlanStep {
    const others = Array.from({ length: this.#random.pick([1, 1, 2]) }, () => this.steps(place, 1));
    return this.#make(kind, [this.steps({ ...place, mayThrow: false }, 1), ...others]);
  }

  /** A sender waits for its reply, while a branch that has no waiting sender replies too. */
  #raceForReply(place): PlanStep {
    const asked = this.#make('ask', [this.steps({ ...place, mayThrow: false }, 1)]);
    const kind = this.#random.pick(['sleep', 'signal', 'ask']);
    const event = kind === 'ask' ? this.#make(kind, [[]], { isUnawaited: true }) : this.#make(kind);
    const after = this.#random.chance(0.3) ? [this.#call()] : [];
    return this.#make('race', [[asked], [event, this.#make('tell'), ...after]]);
  }

  #guard(place): PlanStep {
    const random = this.#random;
    const isFlow = this.#notation === 'flow';
    const event = random.pick(isFlow || place.isInChild ? ['error', 'timer'] : ['error', 'timer', 'message']);
    const continues = event !== 'error' && random.chance(0.3);
    const body = this.steps({ ...place, mayThrow: event === 'error' }, 1);
    const handler = this.steps({ ...place, depth: MAX_DEPTH, mayThrow: false }, 0);
    const undoes = !continues && random.chance(0.4);
    const isInside = !isFlow && random.chance(0.4);
    return this.#make('guard', [body, handler], { event, continues, undoes, isInside });
  }

  #make(kind: PlanStep['kind'], blocks: PlanStep['blocks'] = [], more = {}): PlanStep {
    const set = Object.entries(more).filter(([, value]) => value !== undefined && value !== false);
    return { id: `${kind}${++this.#count}`, kind, blocks, ...Object.fromEntries(set) };
  }
}
