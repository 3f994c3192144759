/** `sutra-engine/worker`: a worker for Sutra's tasks, and a client that makes them. They run on Node, Deno and Bun, and depend on nothing. */
export { createClient, createWorker } from './create.ts';
export { Worker, type WorkerEvents } from './worker.ts';
export { Client } from './client/client.ts';
export type { ClientFor } from './client/typed-client.ts';
export type { CheckedHandlers, PackageTypes } from './package-types.ts';
export type {
  CallOptions,
  CancelOptions,
  ChangedInstance,
  ChangedJob,
  CompleteOptions,
  Debounce,
  DecideOptions,
  Enqueued,
  EnqueueOptions,
  Instance,
  InstanceFilter,
  InstanceKeyOptions,
  InstancePage,
  InstanceSummary,
  JobChangeOptions,
  JobItem,
  KeyOutcome,
  MessageItem,
  MoveJobOptions,
  Replace,
  Retry,
  RevealedInstance,
  RevealOptions,
  Run,
  RunPage,
  Schedule,
  ScheduleFilter,
  ScheduleOptions,
  SchedulePage,
  SendAndWaitOptions,
  SendOptions,
  Sent,
  Signalled,
  SignalOptions,
  Started,
  StartOptions,
  Step,
  StepReference,
  UserTask,
  UserTaskDetail,
  UserTaskFilter,
  UserTaskPage,
  WaitOptions,
  Warning,
} from './client/client-types.ts';
export {
  exportInstances,
  type ExportBatch,
  type ExportedHistoryEntry,
  type ExportedInstance,
  type ExportedUserTask,
  type ExportOptions,
} from './client/export-instances.ts';
export {
  listInstances,
  type InstanceList,
  type InstanceListOptions,
  type ListedInstance,
} from './client/list-instances.ts';
export {
  pauseInstance,
  resumeInstance,
  type PauseOptions,
  type ResumedInstance,
  type ResumeOptions,
} from './client/pause-instances.ts';
export { cancelWaitingJob, moveWaitingJob } from './client/waiting-jobs.ts';
export {
  pauseSchedule,
  resumeSchedule,
  runSchedule,
  type ResumedSchedule,
  type ScheduleRunOptions,
} from './client/schedule-commands.ts';
export type { FollowOptions, StreamEvent } from './client/event-types.ts';
export type { ClientOptions } from './options/client-options.ts';
export type { ChannelOptions, WorkerOptions } from './options/worker-options.ts';
export type { AccessToken, Auth, ClientCredentials, TokenFunction } from './http/auth.ts';
export type { Query, QueryHandler } from './queries.ts';
export type { SlotReadiness, WorkerReadiness } from './stream/stream.ts';
export type { OpenWebSocket, StreamSocket } from './stream/web-socket.ts';
export type { Receipt } from './attempt/run-end.ts';
export type { WorkerHealth, WorkerState } from './health.ts';
export type { HandlerContext, Task, WorkerHandler } from './task.ts';
export { replaceUnstorable } from './storable.ts';
export { TaskResult } from './http/body.ts';
export {
  BpmnError,
  BulkError,
  CallError,
  DeadlineError,
  DrainError,
  LockLostError,
  NonRetryableError,
  ReplyTimeoutError,
  RetryableError,
  StepFailedError,
  WaitTimeoutError,
  WithdrawnError,
  WorkerOptionsError,
  type AbortReason,
  type Failure,
  type FailureOutcome,
  type ItemOutcome,
  type NonRetryableOptions,
  type RetryableOptions,
  type WhyGone,
} from './errors.ts';
export type { TlsOptions } from './http/any-port.ts';
export type { HeaderSource } from './http/http-call.ts';
export type { StandardSchemaV1 } from './standard-schema.ts';
export { stopOnSignals, type SignalSource, type StopOptions, type Stoppable } from './node.ts';
export type { AnyTransaction } from './client/sql-libraries.ts';
export type { TransactionClient, TransactionOptions } from './client/transaction-client.ts';
