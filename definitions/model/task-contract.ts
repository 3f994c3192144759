/** A contract holds the promises of a pull channel about its tasks. See docs/reference/task-options.md. */

export const TASK_EFFECTS = ['unknown', 'idempotent', 'once'] as const;
export type TaskEffect = (typeof TASK_EFFECTS)[number];

/** Exponential delays between attempts. */
export interface Backoff {
  /** The count includes the first attempt. */
  readonly maxAttempts: number;
  readonly initialMs: number;
  readonly multiplier: number;
  /** The delay is capped at this value before the jitter is applied. */
  readonly maxMs: number;
  readonly jitterPercent: number;
}

/** The part of a contract that a task is parked with. Later deployments do not change it. */
export interface TaskTerms {
  /** If no effect is declared, the task is repeated as for `unknown`, and its workers need not send the lock token. */
  readonly effect: TaskEffect | null;
  /** The longest that one attempt may take, from the hand-out. */
  readonly timeoutMs: number | null;
  readonly lostLock: 'free' | 'spends';
  readonly badResult: 'refuse' | 'terminal';
  readonly onTerminal: 'wait' | 'suspend';
  readonly backoff: Backoff | null;
  /** Once the task is terminal, nobody can retry it. */
  readonly isReplayForbidden?: true;
  /** The task belongs to a step of a run, and has no instance. */
  readonly isStep?: true;
  /** A step keeps the version that its service's policy had when it was added or upgraded, or 0 if there was none. */
  readonly policyVersion?: number;
}

/** A task has these terms unless its call, channel or service states others. A worker that dies costs no attempt. */
export const DEFAULT_TERMS: TaskTerms = {
  effect: null,
  timeoutMs: null,
  lostLock: 'free',
  badResult: 'refuse',
  onTerminal: 'wait',
  backoff: null,
};

/** A job has these defaults in place of a call's. */
export const JOB_DEFAULTS = { lostLock: 'spends', badResult: 'terminal' } as const;

export interface TaskContract {
  readonly terms: TaskTerms;
  /** These are the defaults of jobs that no key of the channel overrides. */
  readonly jobDefaults: Partial<typeof JOB_DEFAULTS>;
  /** The folder under `schemas/` that a task's body must satisfy. */
  readonly inputSchemaName: string | null;
}
