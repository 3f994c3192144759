/** A task as the program that does it gets it, whichever way that is. */
export interface TaskInput {
  readonly id: string;
  readonly channel: string;
  readonly instanceId: string;
  /** The same for all attempts. */
  readonly idempotencyKey: string;
  /** This one included: the first is 1. */
  readonly attempts: number;
  /** Failures that it can still report before it is terminal. */
  readonly retries: number;
  /** RFC 3339; null: none. */
  readonly deadline: string | null;
  readonly contentType: string;
  /** The headers are as the model's author or the sender set them. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

/** The task's W3C trace context, by header name. Empty if it has none. */
export function traceHeaders({ headers }: TaskInput): readonly (readonly [string, string])[] {
  return Object.entries(headers).filter(
    ([name, value]) => (name === 'traceparent' || name === 'tracestate') && /^[\x20-\x7e]+$/.test(value),
  );
}
