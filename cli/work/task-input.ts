/** These are the parts of a task that a command or an endpoint receives. */
export interface TaskInput {
  readonly id: string;
  readonly channel: string;
  readonly instanceId: string;
  /** The key is the same in all attempts. */
  readonly idempotencyKey: string;
  /** This counts the attempts so far, including the current one. */
  readonly attempts: number;
  /** The task is out of attempts after this many further failures. */
  readonly retries: number;
  /** The deadline is an RFC 3339 instant, or null if the task has none. */
  readonly deadline: string | null;
  readonly contentType: string;
  /** The headers are as the model's author or the sender set them. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

/** Returns the task's W3C trace context headers, if it has any. */
export function traceHeaders({ headers }: TaskInput): readonly (readonly [string, string])[] {
  return Object.entries(headers).filter(
    ([name, value]) => (name === 'traceparent' || name === 'tracestate') && /^[\x20-\x7e]+$/.test(value),
  );
}
