/** A contract holds the promises of a pull channel about its tasks. See docs/reference/task-options.md. */
import { hasBehaviour, type Edition } from '../edition.ts';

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
  /** An attempt that fails as the probe of an open circuit does not count. */
  readonly hasFreeProbes?: true;
  /** The task may take the slot that a completion in its instance frees, and may leave its own to the next one. */
  readonly mayChain?: true;
  /** The task belongs to a step of a run, and has no instance. */
  readonly isStep?: true;
  /** A step keeps the version that its service's policy had when it was added or upgraded, or 0 if there was none. */
  readonly policyVersion?: number;
}

export const DEFAULT_TERMS: TaskTerms = {
  effect: null,
  timeoutMs: null,
  lostLock: 'free',
  badResult: 'refuse',
  onTerminal: 'wait',
  backoff: null,
};

/** Returns the terms that the package's edition gives to a task whose channel states none, or undefined if it gives none. */
export function editionTermsOf(holder: { readonly edition?: Edition | undefined }): TaskTerms | undefined {
  if (!hasBehaviour(holder, 'default-lost-lock')) return undefined;
  return { ...DEFAULT_TERMS, ...probeTermsOf(holder) };
}

/** Tasks and requests over HTTP share this term. */
export function probeTermsOf(holder: {
  readonly edition?: Edition | undefined;
}): Pick<TaskTerms, 'hasFreeProbes'> {
  return hasBehaviour(holder, 'free-probes') ? { hasFreeProbes: true } : {};
}

/** Adds the term that only the task of an instance has. A channel's contract lacks it, because that holds for jobs too. */
export function withChainTerm(
  terms: TaskTerms | undefined,
  holder: { readonly edition?: Edition | undefined },
): TaskTerms | undefined {
  return terms && hasBehaviour(holder, 'chained-tasks') ? { mayChain: true, ...terms } : terms;
}

/** A job has these defaults in place of a call's. */
export const JOB_DEFAULTS = { lostLock: 'spends', badResult: 'terminal' } as const;

export interface TaskContract {
  readonly terms: TaskTerms;
  /** These are the defaults of jobs that no key of the channel overrides. */
  readonly jobDefaults: Partial<typeof JOB_DEFAULTS>;
  /** The folder under `schemas/` that a task's body must satisfy. */
  readonly inputSchemaName: string | null;
}
