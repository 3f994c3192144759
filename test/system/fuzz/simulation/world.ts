/** A world runs one instance of a plan and its jobs. A story sees only what senders, workers and operators can see of it. */
import type { Random } from '../random.ts';
import type { Plan } from './plan.ts';

export const BUSINESS_KEY = 'order-1';

/** A worker's hold on a task. */
export interface Attempt {
  readonly taskId: string;
  readonly channel: string;
  readonly idempotencyKey: string;
  readonly workerId: string;
  /** A worker may leave the token out unless its channel declares an effect. */
  readonly lockToken?: string;
  readonly body?: object;
  /** The attempt tests an open circuit. */
  readonly isProbe?: boolean;
}

export type Request = Pick<Attempt, 'channel' | 'idempotencyKey' | 'body'>;

export type Report = {
  readonly completionId: string;
  /** An API says the same with this status (responses.ts). */
  readonly status?: number | null;
} & (
  | { readonly kind: 'complete'; readonly result: object; readonly flaw?: 'invalid' | 'secret' }
  | { readonly kind: 'bpmn-error' }
  | { readonly kind: 'unlock'; readonly isTransferBroken?: boolean; readonly delayMs?: number }
  | {
      readonly kind: 'failure';
      readonly outcome?: 'failed' | 'unknown';
      readonly retryAfterMs?: number;
      readonly isFinal?: boolean;
    }
);

export interface Answer {
  readonly instanceId?: string;
  readonly reply?: { readonly from: string };
  /** The code of a refusal. An instance that fails after taking the message is no refusal. */
  readonly refusal?: string;
}

/** A message, with the answers that it and its repetitions have got so far. */
export interface Message {
  readonly channel: string;
  readonly key: string;
  readonly body: object;
  /** The message is this person's request. */
  readonly user?: string;
  readonly answers: Answer[];
}

export interface View {
  readonly status: 'running' | 'failed' | 'completed' | 'terminated';
  readonly variables: object;
  readonly tokens: readonly {
    readonly id: number;
    readonly scopeId: number;
    readonly elementId: string;
    readonly state: string;
  }[];
  readonly scopes: readonly {
    readonly id: number;
    readonly parentId: number | null;
    readonly elementId: string;
    /** The number of a loop's iteration. */
    readonly index: number | null;
    readonly called: object | null;
  }[];
  readonly waits: readonly {
    readonly id: number;
    readonly kind: string;
    readonly elementId: string;
    readonly tokenId: number | null;
    readonly requestChannel?: string;
    readonly idempotencyKey?: string;
    readonly isSuspended?: boolean;
  }[];
  readonly interruptedCalls?: readonly {
    readonly number: number;
    readonly state: string;
    readonly channel: string;
    readonly isPastUndoing?: boolean;
    readonly idempotencyKey: string;
  }[];
  readonly history: readonly {
    readonly event: string;
    readonly elementId: string | null;
    readonly detail: Readonly<Record<string, unknown>>;
  }[];
  /** The open incidents of the instance. */
  readonly incidents: readonly {
    readonly id?: string;
    readonly subjectId?: string | null;
    readonly kind: string;
    readonly code?: string;
    readonly elementId: string;
    readonly message?: string;
  }[];
  /** The requests to HTTP services that have yet to be sent. Only the pure core has any. */
  readonly requests?: readonly Request[];
  /** The warnings for the log. Only the pure core shows them. */
  readonly warnings?: readonly { readonly event: string; readonly elementId: string }[];
  /** The tasks of the instance and of the jobs. */
  readonly tasks: readonly {
    readonly id: string;
    readonly channel: string;
    readonly state: string;
    readonly idempotencyKey: string;
    readonly lockExpiresAt?: string | null;
  }[];
}

/** Another tenant, whose events are written `other <event>` (twins/neighbour.ts). */
export interface Neighbour {
  begin(): Promise<void>;
  choose(random: Random): string;
  act(event: string): Promise<boolean>;
  elapse(durationMs: number, isOutage: boolean, moveClock: () => Promise<void>): Promise<void>;
  close(): Promise<void>;
}

/** Each method resolves when the engine has done all that needs no time to pass. A boolean says whether it accepted the input. */
export interface World {
  readonly nowMs: number;
  readonly hasReplicas?: boolean;
  /** With `isTwice`, the message and its repetition are under way at the same time, where the world has two replicas. */
  send(message: Message, isTwice: boolean): Promise<boolean>;
  enqueue(job: Plan['jobs'][number]): Promise<void>;
  fetch(channel: string, lockMs: number, workerId: string): Promise<Attempt | null>;
  /** A worker that is told to stop says that it has noticed, and asks again. */
  extend(attempt: Attempt, lockMs: number): Promise<boolean>;
  report(attempt: Attempt, report: Report): Promise<boolean>;
  signal(name: string, payload: object): Promise<boolean>;
  completeUserTask(tokenId: number, variables: object, user?: string): Promise<boolean>;
  pass(durationMs: number): Promise<void>;
  /** Sets the variables at each failed token, and retries the instance. */
  repair(tokenIds: readonly number[], variables: object): Promise<void>;
  retryTask(taskId: string, attempts: number): Promise<void>;
  resolveCall(number: number, isUndone: boolean, result?: object): Promise<boolean>;
  /** Migrates the instance to the other of two deployments, which are equal unless the plan is wide. */
  migrate(): Promise<void>;
  /** Without `compensates`, the instance ends at once, and abandons its calls. */
  cancel(compensates?: boolean): Promise<void>;
  view(): Promise<View>;
  /** Returns all that a viewer can read about the instance, by where it stands. */
  readAll(): Promise<Record<string, unknown>>;
  /** Resolves when every message has its answers. It ends the instance. */
  close(): Promise<void>;
  /** Only a wide plan gets these four repairs. */
  renewTask?(taskId: string): Promise<boolean>;
  resolveTask?(taskId: string, result: object): Promise<boolean>;
  move?(move: { tokenId: number; from: string; to: string }, abandons?: boolean): Promise<boolean>;
  fireTimer?(waitId: number): Promise<boolean>;
  /** Only the pure core has these three. A service accepts a request, and must repeat its response if the answer is `later`. */
  deliver?(request: Request): Promise<void>;
  respond?(request: Request, result: object): Promise<'accepted' | 'refused' | 'later'>;
  block?(): Promise<boolean>;
  /** Only the pure core has these two, which pause and resume the instance (pauses.test.ts). */
  pause?(): Promise<boolean>;
  resume?(): Promise<boolean>;
  /** Only a plan with `twin` gets this and the next six. It makes the world in which its story is played again. */
  makeTwin?(): World;
  readonly neighbour?: Neighbour;
  /** Time passes while no replica reaches the database. */
  suffer?(outageMs: number): Promise<void>;
  setPaused?(service: string, isPaused: boolean): Promise<void>;
  /** Gives or takes the secret that the targets of all calls ask for. */
  setSecret?(hasSecret: boolean): void;
  /** Returns the attempts that could begin since the last call. */
  fetchAll?(lockMs: number): Promise<Attempt[]>;
  /** Returns what the tenant gets from the lists of the API, by their paths. */
  readLists?(): Promise<Record<string, unknown>>;
  /** Kills a replica during the next call. */
  kill?(): void;
  /** Lets a worker of the SDK handle the channel's due tasks with a handler that throws. */
  workWithSdk?(channel: string, fail: (task) => Error): Promise<void>;
}
