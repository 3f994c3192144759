/** The port through which the pull transport hands a worker's result to the intake. */
import type { OutgoingRow } from './transport.ts';

export interface TaskResult {
  readonly contentType: string;
  readonly body: Uint8Array;
  /** Of a Camunda 7 worker that sent local variables: the two JSON objects that the body merges. */
  readonly scoped?: { readonly variables: Uint8Array; readonly local: Uint8Array };
}

export interface TaskCompletion {
  readonly taskId: string;
  readonly workerId: string;
  readonly lockToken: string | null;
  readonly completionId: string | null;
  /** Null: the original request's body and content type are delivered again. */
  readonly result: TaskResult | null;
}

/** The work has ended in what the model calls an error: the call throws it. */
export interface TaskBpmnError {
  readonly taskId: string;
  readonly workerId: string;
  readonly lockToken: string | null;
  readonly completionId: string | null;
  readonly code: string;
  /** Null: the worker said nothing but the code. */
  readonly message: string | null;
  /** A JSON object in UTF-8: written as variables before the error is thrown. Null: none. */
  readonly variables: Uint8Array | null;
}

export interface TaskCompleted {
  readonly taskId: string;
  readonly channel: string;
  readonly instanceId: string;
  /** `ACCEPTED` only when this call's result, or BPMN error, is what the instance received. */
  readonly outcome: 'ACCEPTED' | 'DUPLICATE';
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
}

export interface TaskCompletionPort {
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
