/** These types are the options and results of a `Client`. Times are RFC 3339, and durations ISO 8601. */

export interface CallOptions {
  /** Ends the call. Work that the engine has accepted by then stays accepted. */
  readonly signal?: AbortSignal;
}

export interface KeyedOptions extends CallOptions {
  /** A second call with this key does nothing new. Default: one that covers only this call's own retries. */
  readonly idempotencyKey?: string;
}

/** The tenant and module default to the client's own, and then to the only ones that the name and the caller's grants allow. */
export interface Place {
  readonly tenant?: string;
  readonly module?: string;
}

export interface SendOptions extends KeyedOptions {
  /** These headers become the message's headers. */
  readonly headers?: Readonly<Record<string, string>>;
}

export interface SendAndWaitOptions extends SendOptions, WaitOptions {}

/** A message of `sendMany`, with the options of `send`. */
export interface MessageItem<Body = unknown> extends Omit<SendOptions, 'signal'> {
  readonly body: Body;
}

export interface Sent<Reply = unknown> {
  /** The id is null if the message is buffered until an instance waits for it. */
  readonly instanceId: string | null;
  readonly duplicate: boolean;
  /** The status is present if the channel waits for the instance, and the instance has not replied. */
  readonly status?: 'running' | 'completed' | 'terminated';
  /** If the process replied, this is a JSON value, or the text of any other type. */
  readonly reply?: Reply;
}

export interface StartOptions extends KeyedOptions, Place {
  readonly businessKey?: string;
}

export interface DecideOptions extends CallOptions, Place {}

export interface Started {
  readonly instanceId: string;
  readonly duplicate: boolean;
}

export interface Instance<Variables = Readonly<Record<string, unknown>>> {
  readonly id: string;
  readonly processId: string;
  readonly status: 'running' | 'failed' | 'completed' | 'terminated';
  readonly variables: Variables;
  /** Maps each variable that `variables` leaves out to the secret from which it came. It is absent without secrets. */
  readonly hiddenBy?: Readonly<Record<string, string>>;
  readonly failure: { readonly code: string; readonly message: string } | null;
  /** The ids of the ends that it has reached. They are null until it has ended, and if a release before 0.7.0 has run it. */
  readonly ends?: readonly string[] | null;
  /** Only a paused instance has these two. Its status stays as it is. */
  readonly pausedAt?: string;
  readonly pause?: { readonly reason: string | null; readonly actor: string | null };
}

export interface InstanceKeyOptions extends CallOptions, Place {
  /** Name the process if instances of several processes have the same key. */
  readonly processId?: string;
}

export interface RevealOptions extends CallOptions {
  /** `parts.next` of the answer before, for the next runs of a parallel loop. */
  readonly partsAfter?: number;
}

export interface RevealedInstance<Variables = Instance['variables']> {
  readonly instanceId: string;
  readonly variables: Variables;
  /** These are the open sub-processes, called flows and runs of loops. */
  readonly scopes: readonly { readonly elementId: string; readonly variables: Instance['variables'] }[];
  readonly parts: { readonly next: number | null };
  /** `hiddenMessage` is the whole text, if `message` withholds some of it. */
  readonly failure: {
    readonly code: string;
    readonly message: string;
    readonly hiddenMessage?: string;
  } | null;
  readonly lastErrors: readonly {
    readonly kind: 'task' | 'delivery';
    readonly id: string;
    readonly elementId: string;
    readonly channel: string;
    readonly message: string;
    readonly details: string | null;
  }[];
}

export interface WaitOptions extends CallOptions {
  /** Default: PT5M. */
  readonly timeout?: string;
}

export interface Run {
  readonly id: string;
  readonly name: string;
  readonly tenant: string;
  readonly module: string;
  readonly status: 'RUNNING' | 'SUCCEEDED' | 'FAILED';
  readonly isFinished: boolean;
  readonly stepCount: number;
  readonly createdAt: string;
  readonly endedAt: string | null;
}

export interface RunPage extends Run {
  readonly steps: readonly Step[];
  /** The cursor is null on the last page. */
  readonly nextCursor: string | null;
}

/** A retry policy is a number of attempts, a preset, or settings. Settings that are left out come from the channel. */
export type Retry =
  | number
  | RetryPreset
  | {
      readonly preset?: RetryPreset;
      readonly attempts?: number;
      readonly delay?: string;
      readonly multiplier?: number;
      readonly maxDelay?: string;
      /** The jitter is a percentage. */
      readonly jitter?: number;
    };

type RetryPreset = 'standard' | 'aggressive' | 'relaxed';

export interface Debounce {
  readonly key: string;
  /** The longest wait counts from the first job that was replaced. Default: ten times the delay. */
  readonly maxWait?: string;
}

export interface Replace {
  /** The application's name for the job, such as a booking's id. It holds for one channel. */
  readonly key: string;
}

/** What a request did to the latest job of its key. An `ENDED` job was cancelled or has failed before any worker had it. */
export interface KeyOutcome<Change extends string> {
  readonly outcome: Change | 'BEGUN' | 'ENDED' | 'NOT_FOUND';
  readonly job: StepReference | null;
}

export interface ChangedJob extends KeyOutcome<'MOVED' | 'CANCELLED'> {
  readonly duplicate: boolean;
}

export interface JobChangeOptions extends KeyedOptions, Place {}

/** Give either `delay`, which counts from now, or `runAt`. */
export interface MoveJobOptions extends JobChangeOptions, Pick<EnqueueOptions, 'delay' | 'runAt'> {}

/** The engine has taken a call, but probably not as it was meant. The client also prints the message. */
export interface Warning {
  readonly code: string;
  readonly message: string;
}

export interface EnqueueOptions extends KeyedOptions, Place {
  /** Default: the step gets a run of its own, which is named after the channel and finished at once. */
  readonly runId?: string;
  /** The id of a step of the run that must succeed first, or reach `status`. */
  readonly after?: string | { readonly stepId: string; readonly status: 'SUCCEEDED' | 'FAILED' };
  /** The job waits this long, such as `PT1H`. With `after`, the time counts from the end of that step. */
  readonly delay?: string;
  /** No worker gets the job before this time. A string is such as `2027-05-01T09:30:00Z`. */
  readonly runAt?: Date | string;
  /** With `delay`: the job replaces the one of its channel that has the same key and has not begun. */
  readonly debounce?: Debounce;
  /** The job replaces the one of its channel that has the same key and has not begun. The key can also move and cancel it. */
  readonly replace?: Replace;
  readonly retry?: Retry;
  readonly maxAttempts?: number;
  /** One attempt may take this long. */
  readonly timeout?: string;
  readonly priority?: number;
}

/** A job of `enqueueMany`, with the options of `enqueue`. It gets a run of its own. */
export interface JobItem<Input = unknown> extends Omit<EnqueueOptions, 'signal' | 'runId' | 'after'> {
  readonly input: Input;
}

export interface ScheduleOptions
  extends CallOptions, Place, Pick<EnqueueOptions, 'retry' | 'timeout' | 'priority'> {
  /** For example, `0 2 * * *` means every day at 2:00. */
  readonly cron: string;
  /** An IANA name, such as `Europe/Berlin`. Default: UTC. */
  readonly timeZone?: string;
  readonly channel: string;
  /** Each job gets this input. Default: `{}`. */
  readonly input?: unknown;
  /** With `skip`, no job is added while the last one is open. Default: `allow`. */
  readonly overlap?: 'allow' | 'skip';
}

export interface Schedule extends Required<
  Place & Pick<ScheduleOptions, 'cron' | 'timeZone' | 'channel' | 'overlap'>
> {
  readonly name: string;
  /** The time is null if the schedule is paused, or its cron expression matches no further time. */
  readonly nextAt: string | null;
  /** The time is null unless the schedule is paused. */
  readonly pausedAt: string | null;
  readonly lastAt: string | null;
  /** The outcome is `ENQUEUED`, `SKIPPED`, or the code with which the job was refused. */
  readonly lastOutcome: string | null;
  readonly lastRunId: string | null;
  readonly warnings?: readonly Warning[];
}

export interface ScheduleFilter extends CallOptions, Place {
  readonly name?: string;
  readonly channel?: string;
  /** Pass the `nextCursor` of the page before. */
  readonly cursor?: string;
}

export interface SchedulePage {
  readonly schedules: readonly Schedule[];
  readonly nextCursor: string | null;
}

export interface StepReference {
  readonly id: string;
  readonly runId: string;
}

export interface Enqueued extends StepReference {
  readonly duplicate: boolean;
  readonly idempotencyKey: string;
  /** With `replace`: what became of the job that had the key. */
  readonly previous?: KeyOutcome<'REPLACED'>;
  readonly warnings?: readonly Warning[];
}

export interface Step<Result = unknown> {
  readonly id: string;
  readonly channel: string;
  readonly status:
    | 'WAITING'
    | 'QUEUED'
    | 'RUNNING'
    | 'RETRY_SCHEDULED'
    | 'SUCCEEDED'
    | 'EXHAUSTED'
    | 'CANCELLED'
    | 'SKIPPED';
  readonly attempts: number;
  readonly maxAttempts: number;
  readonly dueAt: string | null;
  readonly lastError: string | null;
  /** A later job with the same key of `debounce` or `replace` has taken its place, and its status is `SKIPPED`. */
  readonly replacedBy?: StepReference;
  readonly result?: Result;
  /** A result that is not JSON is given here instead of in `result`. */
  readonly resultBase64?: string;
}

export interface SignalOptions extends KeyedOptions, Pick<Place, 'tenant'> {}

export interface Signalled {
  /** The number of instances that waited for the signal. */
  readonly instances: number;
  /** The number of instances that the signal starts. */
  readonly starts: number;
  readonly duplicate: boolean;
}

export interface CancelOptions extends CallOptions {
  /** The instance's history shows this text. */
  readonly reason?: string;
  /** The instance ends at once. No undo step runs, and no call is awaited. */
  readonly abandon?: boolean;
  /** This does nothing, because the undo steps run by default. */
  readonly compensate?: true;
}

export interface ChangedInstance extends Pick<Instance, 'status'> {
  readonly instanceId: string;
  /** A cancellation names here the undo steps and the unsettled calls that it has left. */
  readonly warnings?: readonly string[];
}

interface ListOptions extends CallOptions, Place {
  readonly processId?: string;
  readonly limit?: number;
  /** Pass the `nextCursor` of the page before. Only a `nextCursor` of null ends a list. */
  readonly cursor?: string;
}

export interface InstanceFilter extends ListOptions {
  readonly status?: Instance['status'];
  /** Finds only those that have ended and reached the end with this name or id. */
  readonly ends?: string;
  /** Finds only those that ended after this instant, such as `2026-03-01T10:00:00Z`. The latest end then comes first. */
  readonly endedAfter?: string;
}

export interface InstanceSummary
  extends Pick<Instance, 'id' | 'processId' | 'status' | 'ends' | 'pausedAt'>, Required<Place> {
  readonly businessKey: string | null;
  readonly createdAt: string;
  readonly endedAt: string | null;
}

export interface InstancePage<Summary = InstanceSummary> {
  readonly instances: readonly Summary[];
  readonly nextCursor: string | null;
}

export interface UserTaskFilter extends ListOptions {
  readonly instanceId?: string;
  readonly elementId?: string;
  readonly assignee?: string;
  readonly assigned?: boolean;
  readonly candidateUser?: string;
  readonly candidateGroup?: string;
  /** Lists only the tasks that are assigned or offered to the client's principal. */
  readonly mine?: boolean;
  readonly dueBefore?: string;
  readonly dueAfter?: string;
  readonly order?: 'created' | 'due' | 'priority';
}

export interface UserTask extends Required<Place> {
  readonly id: string;
  readonly name: string | null;
  readonly processId: string;
  readonly elementId: string;
  readonly instanceId: string;
  readonly assignee: string | null;
  readonly candidateUsers: readonly string[];
  readonly candidateGroups: readonly string[];
  readonly dueAt: string | null;
  readonly priority: number;
  readonly createdAt: string;
}

export interface UserTaskDetail extends UserTask {
  readonly description: string | null;
  /** These users can neither get nor complete the task. */
  readonly excludedUsers?: readonly string[];
  /** Sensitive variables are left out. */
  readonly variables: Readonly<Record<string, unknown>>;
  /** The schema is in the format of form-js. */
  readonly form: { readonly id: string; readonly schema: object } | null;
}

export interface UserTaskPage<Task = UserTask> {
  readonly userTasks: readonly Task[];
  readonly nextCursor: string | null;
}

export interface CompleteOptions extends CallOptions {
  /** The person who completes the task. Default: the client's principal; only an operator can name another. */
  readonly user?: string;
  /** For each list of the form, this gives the position that each row had before, or null for a new row. */
  readonly rows?: Readonly<Record<string, readonly (number | null)[]>>;
}
