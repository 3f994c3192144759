/** The types of `registered:` functions. They are public, so this file imports nothing of the engine. */

export interface RegisteredTask {
  readonly taskId: string;
  readonly instanceId: string;
  /** Stable over all attempts: pass it on to whatever must not happen twice. */
  readonly idempotencyKey: string;
  readonly attempts: number;
  readonly headers: Readonly<Record<string, string>>;
  /**
   * Aborted when the task is gone. `signal.reason.why` is `cancelled`, `lost`, `exhausted` or `done`.
   * The engine always sets it; a test that calls the function itself need not.
   */
  readonly signal?: AbortSignal;
}

/** Gets the call's parameters; what it returns is the answer, as JSON. May throw a `BpmnError`. */
export type RegisteredFunction = (input: unknown, task: RegisteredTask) => unknown;
