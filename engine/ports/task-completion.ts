/** The port through which the pull transport ends the attempts of tasks. */
import type { Excess, ExcessOwner } from '../../base/operate/ceiling-excess.ts';
import type { TextHiding } from './text-hiding.ts';
import type { OutgoingRow, Sent } from './transport.ts';

export interface TaskResult {
  readonly contentType: string;
  readonly body: Uint8Array;
  /** If a Camunda 7 worker sent local variables, these are the two JSON objects that the body merges. */
  readonly scoped?: { readonly variables: Uint8Array; readonly local: Uint8Array };
  /** The worker's API has only named variables, so the body is not one value. */
  readonly isNamed?: true;
}

export interface LockProof {
  readonly taskId: string;
  readonly workerId: string;
  /** Without a token, the worker's id alone proves the lock, unless the channel declares an effect. */
  readonly lockToken: string | null;
  /** The worker's API has no lock tokens, so none is required on any channel. */
  readonly isTokenless?: true | undefined;
}

/** A report identifies the worker and the attempt whose outcome it carries. */
export interface TaskReport extends LockProof {
  readonly completionId: string | null;
  /** Treats any task as if it had `bad-result: terminal`. A report for an interrupted call is taken, but its receipt says `ignored`. */
  readonly isStrict?: true | undefined;
}

export interface TaskCompletion extends TaskReport {
  /** Without a result, the original request's body and content type are delivered as the answer. */
  readonly result: TaskResult | null;
  /** The handler could see the call's deadline pass by the worker's clock, and may have stopped halfway. */
  readonly hasTimedOut?: boolean | undefined;
}

/** A worker's report of a BPMN error, which the call then throws in the process. */
export interface TaskBpmnError extends TaskReport {
  readonly code: string;
  /** This is null if the worker gave only a code. */
  readonly message: string | null;
  /** A JSON object in UTF-8, whose fields are set as variables before the error is thrown. */
  readonly variables: Uint8Array | null;
}

/** A failed attempt did nothing at its target, did nothing that lasts, or had an effect that the worker cannot tell. */
export const FAILURE_KINDS = ['not_started', 'failed', 'unknown'] as const;
export type FailureKind = (typeof FAILURE_KINDS)[number];

/** A worker's report of a failure. Its strings are not yet cut or redacted. */
export interface Failed {
  readonly kind: 'failed';
  readonly code: string | null;
  readonly message: string;
  readonly details: string | null;
  /** This says whether the failed attempt had an effect. Null counts as `unknown`. */
  readonly outcome: FailureKind | null;
  /** The worker has returned a result although it was told to stop. */
  readonly hasResultAfterStop?: boolean | undefined;
  /** The retries that are left after this failure. Null means one fewer than before. */
  readonly retries: number | null;
  /** The worker has said that the task's own input is wrong, so the failure says nothing about its service. */
  readonly isOfInput?: boolean;
  /** This delay before the retry replaces the channel's. If the channel has a backoff, it is only a minimum. */
  readonly retryTimeoutMs: number | null;
  /** The retry waits at least this long. */
  readonly retryAfterMs: number | null;
  /** A JSON object in UTF-8, whose fields become local variables of the task in the commit that records the failure. */
  readonly variables?: Uint8Array | undefined;
}

/** An outcome goes to the task's instance or run, and the task is then deleted. */
export type Outcome =
  | ({ readonly kind: 'completed' } & Pick<TaskCompletion, 'result' | 'hasTimedOut'>)
  | ({ readonly kind: 'bpmnError' } & Omit<TaskBpmnError, keyof TaskReport>)
  /** This outcome is for a call with `q:retry`, which makes a new task for its next attempt. */
  | ({ readonly kind: 'callFailed' } & CallFailure);

export interface CallFailure {
  readonly code: string;
  readonly message: string;
  /** The next attempt waits at least this long. */
  readonly minDelayMs?: number;
  /** The attempt may have had its effect. */
  readonly isInDoubt?: true;
}

export interface Unlocked {
  readonly kind: 'unlocked';
  /** The engine itself knows that no worker has begun the task. */
  readonly isUnstarted?: boolean;
  /** The task has not reached a handler, because its transfer broke. */
  readonly isTransferBroken?: boolean;
  /** The task waits for this long. A worker that asks for that also says that its attempt has had no effect. */
  readonly delayMs?: number | null;
}

export type Report = Outcome | Failed;
export type Ending = Report | Unlocked | { readonly kind: 'lockLost' };

/** A repair is an operator's action that makes a task terminal, or that deals with a terminal one. */
export type Repair =
  | { readonly kind: 'exhaust' }
  | {
      readonly kind: 'rearm';
      readonly retries: number;
      readonly replay?: TaskReplay | undefined;
      /** The retry is one of many, so it is refused if the task needs a decision (`store/tasks/doubt.ts`). */
      readonly keepsDoubt?: boolean;
    }
  /** A new task replaces this one. Its call evaluates the input again, so it also has a new idempotency key. */
  | { readonly kind: 'renew'; readonly actor: string | null; readonly keepsDoubt?: boolean }
  | ({ readonly kind: 'resolve' } & Omit<TaskResolution, 'taskId'>);

export interface TaskCall extends TaskReport {
  readonly action: Ending | Repair;
}

export function byNoWorker(taskId: string, action: TaskCall['action']): TaskCall {
  return { taskId, workerId: '', lockToken: null, completionId: null, action };
}

/** Returns null if the call leaves the task in place. */
export function outcomeOf({ action }: TaskCall): Outcome | null {
  if (action.kind === 'resolve') return action.outcome;
  return action.kind === 'completed' || action.kind === 'bpmnError' || action.kind === 'callFailed'
    ? action
    : null;
}

export type ReceiptStatus = 'completed' | 'failed' | 'ignored' | 'rejected';

/** The engine's permanent answer to the report of one attempt. */
export interface TaskReceipt {
  readonly taskId: string;
  readonly generation: number;
  readonly completionId: string | null;
  readonly acceptedAt: Date;
  readonly status: ReceiptStatus;
  /** The SHA-256 of the report in hex, or null if the report was rejected or the receipt is unavailable. */
  readonly outputHash: string | null;
  /** Why the output was rejected, or why an invalid result failed the task. */
  readonly reasonCode?: string;
  /** The instance is blocked: this repeats an earlier receipt, and the new report was not compared with it. */
  readonly isUnavailable?: true;
}

/** The state of a task after an attempt that gave no result. */
export interface TaskStanding {
  readonly retries: number;
  readonly isTerminal: boolean;
  /** The time until the task can be fetched again. It has no meaning for a terminal task. */
  readonly delayMs: number;
  /** The task's policy or its worker has asked for a delay over the ceiling. */
  readonly excess?: Excess & ExcessOwner;
}

/** An operator's statement of how a terminal task really ended, after checking the external system. */
export interface TaskResolution {
  readonly taskId: string;
  readonly outcome: Outcome;
  /** The actor is null if authentication is off. */
  readonly actor: string | null;
  readonly reason: string | null;
  /** Under the hold no worker can take a task that waits, and it may have been done after the backup. So it can be resolved too. */
  readonly isEngineHeld: boolean;
}

/** Another version of a task's contract, and the policy that a new task would have on it. */
export type TaskUpgrade = Pick<OutgoingRow, 'channel' | 'deploymentId' | 'version' | 'policy'>;

export interface TaskReplay {
  /** The actor is null if authentication is off. */
  readonly actor: string | null;
  /** The replay is refused if the task is on a different channel. */
  readonly expectedChannel: string;
  readonly upgrade: TaskUpgrade | null;
}

export interface TaskFacts {
  readonly taskId: string;
  readonly channel: string;
  readonly instanceId: string;
  /** The deployment is absent if the call repeated an earlier one, or the task no longer existed. */
  readonly deploymentId?: string;
  /** The start of the lock that the call has ended. It is absent whenever `deploymentId` is. */
  readonly lockedAt?: Date | null;
  /** A worker's report has a receipt. The instance has received the outcome only if its status is `completed`. */
  readonly receipt?: TaskReceipt;
  /** This is set if the call has left the task in place without a lock. */
  readonly standing?: TaskStanding;
}

export interface TaskAnswer extends TaskFacts {
  /** `DUPLICATE` means that the same outcome was recorded before, under another completion id or through another API. */
  readonly outcome: 'ACCEPTED' | 'DUPLICATE';
}

/** A task as it was locked for a worker. Times are the database's. */
export interface HandedTask
  extends Omit<Sent, 'version'>, Pick<OutgoingRow, 'contentType' | 'retries' | 'policy'> {
  readonly generation: number;
  readonly tokenHash: Uint8Array;
  readonly lockExpiresAt: Date;
  readonly lockMs: number;
  readonly createdAt: Date;
}

export type TaskWithBody = Pick<
  OutgoingRow,
  | 'id'
  | 'instanceId'
  | 'deploymentId'
  | 'processId'
  | 'idempotencyKey'
  | 'contentType'
  | 'body'
  | 'bodyValues'
>;

export interface MarkedTask extends Pick<
  OutgoingRow,
  'deploymentId' | 'processId' | 'elementId' | 'idempotencyKey'
> {
  needsResult: boolean;
}

export interface CurrentTasks<Task> {
  readonly tasks: readonly Task[];
  /** These tasks did not fit into the limit on bytes, and must be unlocked. */
  readonly surplus: readonly Task[];
}

export interface TaskCallPort {
  readonly secrets: TextHiding;
  /** Marks the tasks whose calls have an `output`. Returns null if it is done at once. */
  markNeededResults(tasks: readonly MarkedTask[]): Promise<void> | null;
  /** Gives tasks the variables of this moment, where their process has that rule. Returns null if none has. */
  withCurrentInput<Task extends TaskWithBody>(
    tasks: readonly Task[],
    maxBytes: number,
  ): Promise<CurrentTasks<Task>> | null;
  /** Announces tasks that a worker has just received, so that they can be cached for its reports. Only speed depends on this. */
  handedOut(workerId: string, tasks: readonly HandedTask[]): void;
  /** Announces that a handler has published values, so that the followers on this replica get them at once. */
  published(instanceId: string): void;
  /**
   * The task's change, its receipt and the effect on its instance or run are one commit.
   * @throws EngineError SUTRA.EXTERNAL_TASK.*, SUTRA.INTAKE.*
   */
  call(call: TaskCall): Promise<TaskAnswer>;
  /** Runs one call for each task, in order and in few commits. A refused call fails no other. */
  callMany(calls: readonly TaskCall[]): Promise<readonly PromiseSettledResult<TaskAnswer>[]>;
  /** Ends the attempt whose lock has expired. The result is `gone` if the task no longer has an expired lock. */
  settleLostLock(taskId: string): Promise<TaskAnswer | 'gone' | 'busy'>;
}
