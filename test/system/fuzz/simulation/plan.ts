/** A plan is a random process with its channels and jobs, in a form that each notation can be written from. */
import type { Random } from '../random.ts';

export const NOTATIONS = ['flow', 'bpmn', 'camunda7', 'camunda8'] as const;
export type Notation = (typeof NOTATIONS)[number];

export const INPUTS = ['result', 'message', 'completion'] as const;
export type Input = (typeof INPUTS)[number];

/** The task options of a channel, spelt as in `channels.yaml`. */
export interface TaskOptions {
  readonly retry?: { readonly attempts: number; readonly delay: string; readonly multiplier?: number };
  readonly effect?: 'once' | 'idempotent';
  readonly 'lost-lock'?: 'spends' | 'free';
  readonly 'on-terminal'?: 'suspend';
  readonly 'bad-result'?: 'terminal';
  readonly replay?: 'forbidden';
}

/** The id of a step is also the name of its channel, message or signal. */
export interface PlanStep {
  readonly id: string;
  /**
   * `code` is a Java class of Camunda 7. `ask` takes a message, runs its body, and replies where the notation can.
   * `broken` fails its instance until an operator sets a variable. `guard` runs `blocks[1]` if its event meets `blocks[0]`.
   * `tell` replies without a message of its own. `block` is a `try` or a sub-process without handlers.
   */
  readonly kind:
    | ('call' | 'code' | 'signal' | 'user' | 'sleep' | 'broken' | 'throw' | 'tell')
    | ('ask' | 'parallel' | 'race' | 'each' | 'child' | 'guard' | 'block');
  readonly blocks: readonly (readonly PlanStep[])[];
  readonly options?: TaskOptions;
  /** A call or a block has an undo step, or a guard's handler compensates. */
  readonly undoes?: boolean;
  readonly hasTimeout?: boolean;
  /** A Camunda task has an input and an output mapping. */
  readonly hasMappings?: boolean;
  /** The sender of an `ask` does not wait for the reply. */
  readonly isUnawaited?: boolean;
  /** A call's undo step reads its result. */
  readonly passesResult?: boolean;
  /** The undo step is that of the second version (versions.ts). */
  readonly isRenamed?: boolean;
  readonly readsMore?: boolean;
  /** The second version has these settings instead. */
  readonly next?: Pick<PlanStep, 'undoes' | 'hasInputs'>;
  /** The field `risk` of a call's answer is read by its `throws`, by a later `choose`, or as the typed input of a flow. */
  readonly check?: 'throws' | 'choice' | 'input';
  /** The undo step stands on a `try` or a called flow that has only this call. */
  readonly undoneAs?: 'try' | 'flow';
  /** The schema of a call's answer has a required field and a secret one. */
  readonly hasSchema?: boolean;
  /** A call has its own `retry`, and its flow throws an error when these attempts are spent. */
  readonly attempts?: number;
  /** A call that has timed out is made again under a new key. */
  readonly maxAttempts?: number;
  /** A called flow has `inputs`, and gives the answers of its calls as its `result`. */
  readonly hasInputs?: boolean;
  /** A call goes to an HTTP service, which accepts it and responds later. */
  readonly isRemote?: boolean;
  /** The HTTP channel of a portable call maps the status 402 to a BPMN error. */
  readonly isConnector?: boolean;
  /** A portable call has a service of its own name, with a circuit. */
  readonly hasCircuit?: boolean;
  /** A portable call has a service of its own name, with a limit that no story reaches. So it passes a gate. */
  readonly hasLimit?: boolean;
  /** The API of a portable call forgets a key after `KEY_LIFETIME_MS`. */
  readonly hasShortKeys?: boolean;
  /** A called flow gets a large input, and the undo steps of its calls read it. */
  readonly hasParcel?: boolean;
  /** A user task of a flow has no candidates until an operator sets a variable. */
  readonly isForNobody?: boolean;
  readonly excludesRequester?: boolean;
  /** A loop has this many runs. Default: 2. */
  readonly runs?: number;
  readonly isSequential?: boolean;
  readonly event?: 'error' | 'timer' | 'message';
  /** The guard's event does not interrupt. */
  readonly continues?: boolean;
  /** The guard's handler is an event sub-process, and not a boundary event. */
  readonly isInside?: boolean;
}

export interface PlanJob {
  readonly id: string;
  readonly options?: TaskOptions;
  /** The attempts that the job itself asks for. */
  readonly attempts?: number;
}

export interface Plan {
  readonly notation: Notation;
  readonly steps: readonly PlanStep[];
  readonly jobs: readonly PlanJob[];
  /** A wide plan may use more keys. Its model changes in a migration, its undo steps throw errors, and it gets every repair. */
  readonly isWide?: boolean;
  /** An operator may also block the instance or cancel it with compensation, and a worker may unlock a task in every way. */
  readonly isWidest?: boolean;
  /** The package has `strict-conditions: false`. */
  readonly isLenient?: boolean;
  /** The package has `stable-keys: false`. */
  readonly hasNumberedKeys?: boolean;
  /** In the plan's stories, no worker fails (cancelled-sagas.ts). */
  readonly isTidy?: boolean;
  /** The story is played again: without the second tenant, or by HTTP (twin-rules.ts). */
  readonly twin?: 'tenant' | 'transport';
  /** The calls can go by HTTP too. So each has its `retry` on its step, and an attempt begins as soon as it can. */
  readonly isPortable?: boolean;
  /** A person's request starts the instance. These inputs have a field with the name of the requester's variable. */
  readonly request?: { readonly namedIn: readonly Input[] };
}

export const KEY_LIFETIME_MS = 60_000;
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

/** A third of these plans are sagas that are sure to be undone, because few random ones get so far. */
export function widePlan(random: Random): Plan {
  const plan = random.chance(1 / 3) ? failingSaga(random) : randomPlan(random);
  const isFlow = plan.notation === 'flow';
  const widen = (step: PlanStep, isInLoop: boolean): PlanStep => ({
    ...step,
    blocks: step.blocks.map((block) => block.map((inner) => widen(inner, isInLoop || step.kind === 'each'))),
    ...(step.kind === 'each' && !isInLoop && { runs: random.between(2, 5) }),
    ...(step.kind === 'call' && widerCall(random, step, isFlow)),
    ...(isFlow && step.kind === 'child' && random.chance(0.8) && { hasInputs: true }),
  });
  const steps = plan.steps.map((step) => widen(step, false));
  return { ...plan, steps, isWide: true };
}

/** Only the core's world has the services and the blocks that half of these plans need. */
export function widestPlan(random: Random): Plan {
  const plan = widePlan(random);
  if (!random.chance(0.5)) return plan;
  const widen = (step: PlanStep, hasParcel: boolean): PlanStep => {
    const passesParcel = step.kind === 'child' ? plan.notation === 'flow' && random.chance(0.7) : hasParcel;
    const isPlainCall = step.kind === 'call' && !step.options && !step.attempts && !step.maxAttempts;
    return {
      ...step,
      blocks: step.blocks.map((block) => block.map((inner) => widen(inner, passesParcel))),
      ...(passesParcel && (step.kind === 'child' || step.passesResult) && { hasParcel: true }),
      ...(isPlainCall && hasReplies(plan) && random.chance(0.4) && { isRemote: true }),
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
  const options = random.chance(0.3) ? random.pick(WIDE_OPTIONS) : step.options;
  return {
    ...(options && { options }),
    ...(options && ('bad-result' in options || random.chance(0.2)) && { hasSchema: true }),
    ...(isFlow && step.undoes && { passesResult: true }),
    ...(isFlow && step.hasTimeout && options === undefined && { maxAttempts: 2 }),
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

export interface PlacedStep {
  readonly step: PlanStep;
  /** The steps around it, outermost first, each with the number of the block that it is in. */
  readonly around: readonly { readonly step: PlanStep; readonly block: number }[];
}

export function allSteps(steps: readonly PlanStep[], around: PlacedStep['around'] = []): PlacedStep[] {
  return steps.flatMap((step) => [
    { step, around },
    ...step.blocks.flatMap((inner, block) => allSteps(inner, [...around, { step, block }])),
  ]);
}

/** The delay is fixed, because an operator's retry begins the backoff of a delivery again, and not that of a task. */
export const portableRetry = (attempts: number) => ({ attempts, delay: 'PT20S', multiplier: 1, jitter: 0 });

/** Returns the `retry` that a portable call has on its step, or that of its undo step. */
export function stepRetryOf({ options }: Partial<PlanStep>, isUndo = false) {
  if (options?.retry?.multiplier === undefined) return undefined;
  return isUndo ? portableRetry(3) : options.retry;
}

export const hasReplies = ({ notation }: Plan): boolean => notation === 'flow' || notation === 'bpmn';
export const itemsOf = ({ runs = 2 }: PlanStep): string =>
  `=[${Array.from({ length: runs }, (_, index) => index + 1).join(', ')}]`;
export const hasService = ({ hasCircuit, hasLimit }: Partial<PlanStep>): boolean =>
  hasCircuit === true || hasLimit === true;
export const takesMessage = ({ kind, event }: PlanStep): boolean => kind === 'ask' || event === 'message';

/** Whether the step can run more than once in an instance. */
export function repeats({ step, around }: PlacedStep): boolean {
  return (
    step.continues ||
    around.some((each) => each.step.kind === 'each' || (each.step.continues && each.block === 1))
  );
}

/** Lists plans that lack one job, step, block or option, or have the inside of a step in its place. */
export function smallerPlans(plan: Plan): Plan[] {
  return [
    ...(plan.jobs.length > 0 ? [{ ...plan, jobs: [] }] : []),
    ...smallerLists(plan.steps).map((steps) => ({ ...plan, steps })),
  ];
}

function smallerLists(steps: readonly PlanStep[]): PlanStep[][] {
  return steps.flatMap((step, index) =>
    [[], ...step.blocks, ...smallerSteps(step).map((smaller) => [smaller])].map((instead) =>
      steps.toSpliced(index, 1, ...instead),
    ),
  );
}

function smallerSteps(step: PlanStep): PlanStep[] {
  const { blocks } = step;
  const optional = [
    'options',
    'undoes',
    'hasTimeout',
    'hasMappings',
    'runs',
    'check',
    'hasSchema',
    'attempts',
    'maxAttempts',
    'undoneAs',
    'next',
    'isRemote',
    'isConnector',
    'hasCircuit',
    'hasLimit',
    'hasShortKeys',
    'excludesRequester',
  ].filter((key) => key in step && !(key === 'options' && step.options.retry?.multiplier));
  return [
    ...(blocks.length > 2 ? blocks.map((_, index) => ({ ...step, blocks: blocks.toSpliced(index, 1) })) : []),
    ...blocks.flatMap((block, index) =>
      smallerLists(block).map((smaller) => ({ ...step, blocks: blocks.with(index, smaller) })),
    ),
    ...optional.map((key) => Object.fromEntries(Object.entries(step).filter(([name]) => name !== key))),
  ];
}

/** Writes the plan as an indented outline. */
export function planLines({
  notation,
  isLenient,
  hasNumberedKeys,
  twin,
  isPortable,
  request,
  steps,
  jobs,
}: Plan): string[] {
  const jobLines = jobs.map(({ id, ...settings }) => `  ${id} ${JSON.stringify(settings)}`);
  return [
    `${notation}${isLenient ? ', lenient' : ''}${hasNumberedKeys ? ', numbered keys' : ''}${isPortable ? ', portable' : ''}${twin ? `, twin by ${twin}` : ''}:`,
    ...(request ? [`  request ${JSON.stringify(request)}`] : []),
    ...stepLines(steps, '  '),
    ...jobLines,
  ];
}

function stepLines(steps: readonly PlanStep[], indent: string): string[] {
  return steps.flatMap(({ id, kind: _, blocks, ...settings }) => [
    `${indent}${id}${Object.keys(settings).length === 0 ? '' : ` ${JSON.stringify(settings)}`}`,
    ...blocks.flatMap((block, index) => [
      ...(index > 0 ? [`${indent}  --`] : []),
      ...stepLines(block, `${indent}  `),
    ]),
  ]);
}
