/** The facts about work that the metrics count and the log records. The code that stores a fact reports it. */

export interface ProcessName {
  readonly tenant: string;
  readonly module: string;
  readonly processId: string;
}

/** It has no message, because a message may quote a payload. */
export interface RaisedIncident {
  readonly id: string;
  readonly kind: string;
  readonly code: string;
  readonly tenant: string;
  readonly module: string;
  readonly processId: string | null;
  readonly elementId: string | null;
  /** The instance, or the run of a job. A dead letter has none. */
  readonly instanceId: string | null;
  /** The task, delivery, dead letter or interrupted call. */
  readonly subjectId: string | null;
}

export type WorkEvent =
  | { readonly kind: 'incidentRaised'; readonly incident: RaisedIncident }
  | { readonly kind: 'instanceStarted'; readonly process: ProcessName }
  | {
      readonly kind: 'instanceEnded';
      readonly process: ProcessName;
      readonly outcome: 'completed' | 'terminated' | 'cancelled';
      readonly seconds: number;
    }
  | { readonly kind: 'jobAdded'; readonly channel: string }
  | {
      readonly kind: 'jobEnded';
      readonly channel: string;
      readonly outcome: 'SUCCEEDED' | 'EXHAUSTED' | 'CANCELLED' | 'SKIPPED';
      /** A skipped job has no duration. */
      readonly seconds: number | null;
    };
