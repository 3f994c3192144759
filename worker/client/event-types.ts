/** The events that `client.follow` yields. A later release may add types, so ignore those that you do not know. */
import type { CallOptions } from './client-types.ts';

export interface FollowOptions extends CallOptions {
  /** The `id` of the last event that you have. Default: all events from the start. */
  readonly after?: string | undefined;
}

interface OfStep {
  readonly elementId: string;
  /** The number of the run, if the element itself is a loop. */
  readonly loopCounter?: number;
}

interface OfAttempt {
  readonly elementId: string;
  readonly taskId: string;
  readonly attempt: number;
}

interface OfIncident {
  readonly elementId: string | null;
  readonly incidentId: string;
  readonly kind: string;
  readonly code: string;
  readonly taskId?: string;
}

/** `Value` is the type of what the handlers publish. */
export type StreamEvent<Value = unknown> = {
  /** Give it as `after` to resume behind this event. */
  readonly id: string;
  /** The time is in RFC 3339. The end of a job has none. */
  readonly at?: string;
} & (
  | { readonly type: 'started'; readonly processId: string }
  | ({ readonly type: 'stepStarted' } & OfStep)
  | ({ readonly type: 'stepEnded' | 'userTaskEnded'; readonly outcome: 'completed' | 'interrupted' } & OfStep)
  | ({ readonly type: 'userTaskCreated'; readonly userTaskId: string | null } & OfStep)
  | ({ readonly type: 'userTaskAssigned' } & OfStep)
  | ({ readonly type: 'published'; readonly value: Value } & OfAttempt)
  | ({ readonly type: 'attemptSucceeded' | 'attemptFailed' } & OfAttempt)
  | ({ readonly type: 'incidentRaised' | 'incidentResolved' } & OfIncident)
  | { readonly type: 'ended'; readonly status: string }
);
