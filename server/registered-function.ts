/** The types of `registered:` functions. They are public, so this file imports nothing of the engine. */

export interface RegisteredTask {
  readonly taskId: string;
  readonly instanceId: string;
  /** The key is the same in all attempts. Pass it to any service that must not act twice. */
  readonly idempotencyKey: string;
  readonly attempts: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Aborted when the task is gone. `signal.reason.why` is `cancelled`, `lost`, `exhausted` or `done`. */
  readonly signal: AbortSignal;
  /** Adds a JSON value to the events of the instance, as `publish` of a worker's handler does. */
  readonly publish: (value: unknown) => Promise<void>;
}

/** A registered function gets the call's parameters, and returns its result, which must fit JSON. It may throw a `BpmnError`. */
export type RegisteredFunction = (input: unknown, task: RegisteredTask) => unknown;
