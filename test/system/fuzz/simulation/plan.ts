/** A plan is a random process with its channels and jobs, in a form that each notation can be written from. */

export const NOTATIONS = ['flow', 'bpmn', 'camunda7', 'camunda8'] as const;
export type Notation = (typeof NOTATIONS)[number];

export const INPUTS = ['result', 'message', 'completion'] as const;
export type Input = (typeof INPUTS)[number];

export type Effect = 'once' | 'idempotent' | 'harmless';

/** The task options of a channel, spelt as in `channels.yaml`. */
export interface TaskOptions {
  readonly retry?: { readonly attempts: number; readonly delay: string; readonly multiplier?: number };
  readonly effect?: Effect;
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
    | ('call' | 'code' | 'signal' | 'user' | 'sleep' | 'broken' | 'throw' | 'tell' | 'break' | 'next')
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
  /** The guard takes only the errors with this code. */
  readonly code?: string;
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
