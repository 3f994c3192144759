/** Defines the task and context that a handler gets, and reads a task from the engine's JSON. */
import { decodeBase64 } from './http/body.ts';

export interface Task<Body = unknown> {
  readonly id: string;
  readonly channel: string;
  readonly tenant: string;
  readonly module: string;
  readonly version: string;
  readonly deploymentId: string;
  readonly processId: string;
  readonly elementId: string;
  readonly instanceId: string;
  /** The key is the same for all attempts. Pass it to any service that must not act twice. */
  readonly idempotencyKey: string;
  /** The headers are those that the process's author set. */
  readonly headers: Readonly<Record<string, string>>;
  readonly contentType: string;
  /** The body is a JSON value, a string for a text type, or else a `Uint8Array`. With a schema, it is the schema's output. */
  readonly body: Body;
  /** The count includes this attempt, so it begins at 1. */
  readonly attempts: number;
  /** The task becomes terminal after this many more failures. */
  readonly retries: number;
  /** Tasks with a higher priority go first. */
  readonly priority: number;
  /** The time is in RFC 3339, by the engine's clock. */
  readonly createdAt: string;
  /** Nobody wants the result after this time, if there is one. It is in RFC 3339, by the engine's clock. */
  readonly deadline: string | null;
  /** With `once`, the engine does not repeat an attempt whose outcome is unknown. */
  readonly effect: 'unknown' | 'idempotent' | 'once';
  /** If the channel has a `timeout`, this attempt ends at this time. It is in RFC 3339, by the engine's clock. */
  readonly attemptDeadline?: string;
  /** Present if compensation can undo this call. The engine then takes its outcome even after it has asked the handler to stop. */
  readonly undoable?: true;
  /** Present if the call keeps its result. The task then fails if its handler returns undefined. */
  readonly needsResult?: true;
}

/** The context that a worker gives to its handlers. */
export interface HandlerContext {
  /**
   * Aborted when the work is of no use any more; its `reason` is a `LockLostError`, `WithdrawnError`, `DeadlineError` or
   * `DrainError`. Pass it on to what the handler waits for.
   */
  readonly signal: AbortSignal;
  readonly idempotencyKey: string;
  /** The lock lasts at least until this time, by this machine's clock. It is extended without your help. */
  readonly lockExpiresAt: Date;
  /**
   * Makes the lock last for `duration` (ISO-8601) from now. Seldom needed: for work that blocks the event loop.
   * @throws CallError when the engine refuses it, or gives no answer within `callTimeout`.
   */
  extend(duration: string): Promise<void>;
  /**
   * Shows a note to operators: any JSON of at most 4,096 bytes. Returns false if the engine gave no answer within `callTimeout`,
   * because a lost note is no reason for the work to fail.
   * @throws CallError if the note is too long, or the lock is lost
   */
  progress(value: unknown): Promise<boolean>;
  /**
   * Fetches the secret of a slot in the channel's `credentials`. Use it for this task only, and never log it.
   * @throws CallError when the engine denies it, or does not answer before the lock ends.
   */
  credential(slot: string): Promise<string>;
  /**
   * Adds a JSON value of at most 64 KiB to the events of the instance or job. Values are sent in order, several in one call, and all
   * before the attempt's outcome. The promise resolves when there is room for more, and need not be awaited. It rejects for a value
   * that cannot be sent, and once the engine has refused an earlier one.
   */
  readonly publish: (value: unknown) => Promise<void>;
}

/**
 * Does the work of one task, and returns its result: JSON, a `Uint8Array` for bytes, or a `TaskResult` for another content type.
 * Null is a result too. If it returns undefined, a call with an `output` fails, and any other goes on with the task's own body.
 */
export type WorkerHandler<Body = unknown> = (task: Task<Body>, context: HandlerContext) => unknown;

/** A task with the proof of its lock, which no handler sees. */
export interface LockedTask {
  readonly task: Task;
  readonly lockToken: string;
  /** The time is in milliseconds since the epoch, by the database's clock. */
  readonly lockExpiresAtMs: number;
  /** The lock's beginning by the same clock. */
  readonly lockedAtMs: number;
}

/** These fields are enough to unlock a task that the worker cannot otherwise read. */
export interface LockReference {
  readonly id: string;
  readonly lockToken: string;
}

/** Returns null if the value lacks a field that handlers rely on. */
export function readTask(value: unknown): LockedTask | null {
  if (!isObject(value)) return null;
  const { id, channel, lockToken, lockedAt, lockExpiresAt, headers, attempts, retries, priority, deadline } =
    value;
  const lockedAtMs = Date.parse(stringOrEmpty(lockedAt));
  const lockExpiresAtMs = Date.parse(stringOrEmpty(lockExpiresAt));
  const isWhole =
    stringOrEmpty(id) !== '' &&
    stringOrEmpty(channel) !== '' &&
    stringOrEmpty(lockToken) !== '' &&
    isObject(headers) &&
    typeof attempts === 'number' &&
    typeof retries === 'number' &&
    typeof priority === 'number';
  if (!isWhole || !Number.isFinite(lockedAtMs) || !Number.isFinite(lockExpiresAtMs)) return null;
  const body = readBody(value);
  if (body === null) return null;
  const task: Task = {
    id: stringOrEmpty(id),
    channel: stringOrEmpty(channel),
    tenant: stringOrEmpty(value['tenant']),
    module: stringOrEmpty(value['module']),
    version: stringOrEmpty(value['version']),
    deploymentId: stringOrEmpty(value['deploymentId']),
    processId: stringOrEmpty(value['processId']),
    elementId: stringOrEmpty(value['elementId']),
    instanceId: stringOrEmpty(value['instanceId']),
    idempotencyKey: stringOrEmpty(value['idempotencyKey']),
    headers: headers as Readonly<Record<string, string>>,
    contentType: stringOrEmpty(value['contentType']),
    body: body.value,
    attempts,
    retries,
    priority,
    createdAt: stringOrEmpty(value['createdAt']),
    deadline: typeof deadline === 'string' ? deadline : null,
    ...contractOf(value),
  };
  return { task, lockToken: stringOrEmpty(lockToken), lockExpiresAtMs, lockedAtMs };
}

function contractOf({
  effect,
  attemptDeadline,
  undoable,
  needsResult,
}: Readonly<Record<string, unknown>>): Pick<Task, 'effect' | 'attemptDeadline' | 'undoable' | 'needsResult'> {
  return {
    effect: effect === 'idempotent' || effect === 'once' ? effect : 'unknown',
    ...(typeof attemptDeadline === 'string' ? { attemptDeadline } : {}),
    ...(undoable === true ? { undoable } : {}),
    ...(needsResult === true ? { needsResult } : {}),
  };
}

export function readReference(value: unknown): LockReference | null {
  if (!isObject(value)) return null;
  const reference = { id: stringOrEmpty(value['id']), lockToken: stringOrEmpty(value['lockToken']) };
  return reference.id === '' || reference.lockToken === '' ? null : reference;
}

function readBody(value: Readonly<Record<string, unknown>>): { readonly value: unknown } | null {
  if (typeof value['bodyBase64'] !== 'string') return 'body' in value ? { value: value['body'] } : null;
  try {
    return { value: decodeBase64(value['bodyBase64']) };
  } catch {
    return null;
  }
}

function stringOrEmpty(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Returns an empty object unless the text is a JSON object. */
export function objectOf(text: string): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(text);
    return isObject(value) ? value : {};
  } catch {
    return {};
  }
}
