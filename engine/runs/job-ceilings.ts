/** Checks the retry delays of a new job or schedule against the operator's ceiling. */
import { EngineError } from '../../base/engine-error.ts';
import { describeExcess } from '../../base/operate/ceiling-excess.ts';
import { quoteText } from '../../base/quote-text.ts';
import { delayExcess, type RetryCeilings } from '../../definitions/package/over-ceilings.ts';
import type { CeilingGuard } from '../ports/ceiling-guard.ts';
import type { JobSettings, JobTask } from './job-task.ts';
import type { JobWarning } from './refusals.ts';

export interface JobCeilings {
  readonly ceilings: RetryCeilings;
  readonly ceilingGuard: CeilingGuard;
}

/**
 * A job is refused only for delays that it names itself. Otherwise enforcing the ceilings would stop every producer whose channel
 * or default has longer ones; those are cut when an attempt fails.
 */
export function admitDelays(
  { ceilings, ceilingGuard }: JobCeilings,
  task: JobTask,
  { retry = null, maxAttempts }: Pick<JobSettings, 'retry' | 'maxAttempts'>,
): readonly JobWarning[] {
  if ((retry ?? maxAttempts) === null) return [];
  const source = `the retry of a job on ${quoteText(task.channel)}`;
  const excess = delayExcess(source, task.policy.contract.backoff, ceilings, task.retries);
  if (excess === null) return [];
  if ((retry?.initialMs ?? retry?.maxMs ?? retry?.multiplier) === undefined)
    ceilingGuard.exceeded(task, excess);
  else ceilingGuard.admit(task, excess, 'retry');
  return [{ code: 'SUTRA.RUN.OVER_CEILING', message: describeExcess(excess) }];
}

/** Returns the refusal of `admitDelays` as a value, because it does not apply to a request that repeats an accepted job. */
export function checkDelays(...job: Parameters<typeof admitDelays>): {
  readonly warnings: readonly JobWarning[];
  readonly refusal: EngineError | null;
} {
  try {
    return { warnings: admitDelays(...job), refusal: null };
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    return { warnings: [{ code: 'SUTRA.RUN.OVER_CEILING', message: error.message }], refusal: error };
  }
}
