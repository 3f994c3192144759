/** `sutra-engine/worker`: a worker for Sutra's tasks, and a client that makes them. They run on Node, Deno and Bun, and depend on nothing. */
export { Worker, type WorkerEvents } from './worker.ts';
export { Client } from './client.ts';
export type {
  CallOptions,
  Enqueued,
  EnqueueOptions,
  Instance,
  Run,
  RunPage,
  SendOptions,
  Sent,
  Started,
  StartOptions,
  Step,
  StepReference,
  WaitOptions,
} from './client-types.ts';
export type { ChannelOptions, ClientOptions, WorkerOptions } from './options.ts';
export type { AccessToken, Auth, ClientCredentials, TokenFunction } from './auth.ts';
export type { Query, QueryHandler } from './queries.ts';
export type { SlotReadiness, WorkerReadiness } from './stream.ts';
export type { OpenWebSocket, StreamSocket } from './web-socket.ts';
export type { Receipt } from './run-end.ts';
export type { WorkerHealth, WorkerState } from './health.ts';
export type { Handler, Task, TaskContext } from './task.ts';
export { TaskResult } from './body.ts';
export {
  BpmnError,
  CallError,
  DeadlineError,
  DrainError,
  LockLostError,
  NonRetryableError,
  RetryableError,
  StepFailedError,
  WaitTimeoutError,
  WithdrawnError,
  WorkerOptionsError,
  type AbortReason,
  type Failure,
  type FailureOutcome,
  type NonRetryableOptions,
  type RetryableOptions,
} from './errors.ts';
export type { HeaderSource } from './http-call.ts';
export type { StandardSchemaV1 } from './standard-schema.ts';
export { stopOnSignals, type SignalSource, type Stoppable } from './node.ts';
