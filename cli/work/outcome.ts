/** A task has the same outcomes whether a command or an endpoint did the work. */
import type { FailureOutcome } from '../../worker/index.ts';

export type Outcome = Completed | BpmnErrorRaised | Failed;

export interface Completed {
  readonly kind: 'completed';
  readonly result: TaskResult | null;
}

/** The bytes go to the engine as they are, so that a number keeps all its digits. */
export interface TaskResult {
  readonly bytes: Uint8Array;
  readonly contentType: string;
}

export interface BpmnErrorRaised {
  readonly kind: 'bpmn-error';
  readonly code: string;
  readonly message: string | null;
  readonly variables: Readonly<Record<string, unknown>> | null;
}

export interface Failed {
  readonly kind: 'failed';
  /** The message is one line, which lists of incidents show. */
  readonly message: string;
  /** The details help to find the cause, and may be empty. */
  readonly details: string;
  /** A retryable failure uses one attempt. After any other failure, the task is out of attempts at once. */
  readonly isRetryable: boolean;
  /** If this is false, the work has not begun, and the task only waits. */
  readonly usesAttempt?: boolean;
  /** If this is null, the channel's retry delay applies. */
  readonly retryAfterMs: number | null;
  /** This says whether the work had an effect. It is absent if that is unknown. */
  readonly outcome?: FailureOutcome;
}

export function isFailureOutcome(value: unknown): value is FailureOutcome {
  return value === 'not_started' || value === 'failed' || value === 'unknown';
}

export function failed(message: string, more: Partial<Omit<Failed, 'kind' | 'message'>> = {}): Failed {
  return { kind: 'failed', message, details: '', isRetryable: true, retryAfterMs: null, ...more };
}
