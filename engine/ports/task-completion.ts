/** The port through which the pull transport hands a worker's result to the intake. */
import type { OutgoingRow } from './transport.ts';

export interface TaskResult {
  readonly contentType: string;
  readonly body: Uint8Array;
  /** Of a Camunda 7 worker that sent local variables: the two JSON objects that the body merges. */
  readonly scoped?: { readonly variables: Uint8Array; readonly local: Uint8Array };
}

/** Who reports the outcome of which attempt. */
export interface TaskReport {
  readonly taskId: string;
  readonly workerId: string;
  readonly lockToken: string | null;
  /** The worker's API has no lock tokens, so none is required on any channel. */
  readonly isTokenless?: true;
  readonly completionId: string | null;
  /** Treats any task as if it had a contract with `bad-result: terminal`. */
  readonly isStrict?: true;
}

export interface TaskCompletion extends TaskReport {
  /** Null: the original request's body and content type are delivered again. */
  readonly result: TaskResult | null;
}

/** The work has ended in what the model calls an error: the call throws it. */
export interface TaskBpmnError extends TaskReport {
  readonly code: string;
  /** Null: the worker said nothing but the code. */
  readonly message: string | null;
  /** A JSON object in UTF-8: written as variables before the error is thrown. Null: none. */
  readonly variables: Uint8Array | null;
}

/** What a failed attempt did at its target: nothing, nothing that lasts, or the worker cannot tell. */
export const FAILURE_KINDS = ['not_started', 'failed', 'unknown'] as const;
export type FailureKind = (typeof FAILURE_KINDS)[number];

/** A worker's failure, with its texts as they are stored. */
export interface FailureReport {
  readonly code: string | null;
  readonly message: string;
  readonly details: string | null;
  readonly outcome: FailureKind;
  /** The retries left from now on. Null: one less than before. */
  readonly retries: number | null;
  /** Replaces the channel's delay; a minimum where the channel has a backoff. */
  readonly retryTimeoutMs: number | null;
  /** The least delay. */
  readonly retryAfterMs: number | null;
}

export type ReceiptStatus = 'completed' | 'failed' | 'ignored' | 'rejected';

/** The engine's permanent answer to the report of one attempt. */
export interface TaskReceipt {
  readonly taskId: string;
  readonly generation: number;
  readonly completionId: string | null;
  readonly acceptedAt: Date;
  readonly status: ReceiptStatus;
  /** SHA-256 of the report, in hex. Null: it was rejected, or the receipt is unavailable. */
  readonly outputHash: string | null;
  /** Why the output was rejected, or why an invalid result failed the task. */
  readonly reasonCode?: string;
  /** The instance is blocked: this repeats an earlier receipt, and the new report was not compared with it. */
  readonly isUnavailable?: true;
}

/** A task after an attempt without a result. */
export interface TaskStanding {
  readonly retries: number;
  readonly isTerminal: boolean;
  /** How long until it can be fetched again; meaningless when terminal. */
  readonly delayMs: number;
}

/** The outcome that a person found at the target of a terminal task. */
export interface TaskResolution {
  readonly taskId: string;
  readonly outcome:
    | { readonly result: TaskResult }
    | { readonly bpmnError: Pick<TaskBpmnError, 'code' | 'message' | 'variables'> };
  /** Null: authentication is off. */
  readonly actor: string | null;
  readonly reason: string | null;
}

/** Another version of a task's contract, and the policy that a new task would have on it. */
export type TaskUpgrade = Pick<OutgoingRow, 'channel' | 'deploymentId' | 'version' | 'policy'>;

export interface TaskReplay {
  /** Null: authentication is off. */
  readonly actor: string | null;
  /** The replay is refused if the task is on another one. */
  readonly expectedChannel: string;
  readonly upgrade: TaskUpgrade | null;
}

export interface TaskCompleted {
  readonly taskId: string;
  readonly channel: string;
  readonly instanceId: string;
  /** Undefined: the report repeated an earlier one, or the task had gone. */
  readonly deploymentId?: string | undefined;
  /** `DUPLICATE`: the same outcome was recorded before, under another completion id or through another door. */
  readonly outcome: 'ACCEPTED' | 'DUPLICATE';
  /** Under a contract. The instance has received the outcome only if its status is `completed`. */
  readonly receipt?: TaskReceipt;
}

export interface AttemptEnded extends TaskCompleted, TaskStanding {}

/** Changes to a task that may concern its instance too, each in one commit. They throw as `completeTask` does. */
export interface ContractPort {
  reportFailure(lock: TaskReport, report: FailureReport): Promise<AttemptEnded>;
  /** Ends an attempt whose lock has expired. `gone`: there is no such attempt now. */
  settleLostLock(taskId: string): Promise<AttemptEnded | 'gone' | 'busy'>;
  /** Opens a terminal task again, and resumes the instance that it has suspended. */
  rearm(taskId: string, retries: number, replay?: TaskReplay): Promise<TaskCompleted>;
  /** Gives the instance the outcome in the place of the terminal task's worker. */
  resolve(resolution: TaskResolution): Promise<TaskCompleted>;
}

/** A task as it was locked for a worker. Times are the database's. */
export interface HandedTask extends Pick<
  OutgoingRow,
  | 'id'
  | 'deploymentId'
  | 'tenant'
  | 'module'
  | 'channel'
  | 'instanceId'
  | 'elementId'
  | 'idempotencyKey'
  | 'contentType'
> {
  readonly generation: number;
  readonly tokenHash: Uint8Array;
  readonly lockExpiresAt: Date;
  /** How long the lock lasts. */
  readonly lockMs: number;
  readonly createdAt: Date;
  /** Null: its channel has no contract. */
  readonly terms: object | null;
}

export interface TaskCompletionPort {
  readonly contracts: ContractPort;
  /** A hint: these are likely to be completed soon. Nothing but speed depends on it. */
  handedOut?(workerId: string, tasks: readonly HandedTask[]): void;
  /**
   * Feeds a worker's result through the inbound path and removes the task, in one commit.
   * @throws EngineError with a verdict of protocol §3 (`SUTRA.EXTERNAL_TASK.*`).
   */
  completeTask(completion: TaskCompletion): Promise<TaskCompleted>;
  /** Each as by `completeTask`, in this order and in few commits; one that is refused fails no other. */
  completeTasks(
    completions: readonly TaskCompletion[],
  ): Promise<readonly PromiseSettledResult<TaskCompleted>[]>;
  /**
   * Throws a worker's BPMN error at the call that waits for the task and removes the task, in one commit. Nobody
   * catching it is no refusal: it is accepted, and the instance fails.
   * @throws EngineError as `completeTask`; SUTRA.EXTERNAL_TASK.COMPLETION_REJECTED when no call waits for the task.
   */
  raiseBpmnError(error: TaskBpmnError): Promise<TaskCompleted>;
}
