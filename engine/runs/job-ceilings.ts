/** Checks the retry delays of a new job or schedule against the operator's ceiling. */
import type { EngineError } from '../../base/engine-error.ts';
import { excessRefusal } from '../../base/operate/ceiling-excess.ts';
import { quoteText } from '../../base/quote-text.ts';
import { delayExcess, type RetryCeilings } from '../../definitions/package/over-ceilings.ts';
import type { JobSettings, JobTask } from './job-task.ts';

/**
 * Returns the refusal as a value, because it does not apply to a request that repeats an accepted job. A job that names no delay
 * has asked for none. The delays of its channel or of the default are cut when an attempt fails.
 */
export function delayRefusal(
  ceilings: RetryCeilings,
  task: JobTask,
  { retry }: Pick<JobSettings, 'retry'>,
): EngineError | null {
  if ((retry?.initialMs ?? retry?.maxMs ?? retry?.multiplier) === undefined) return null;
  const source = `the retry of a job on ${quoteText(task.channel)}`;
  const excess = delayExcess(source, task.policy.contract.backoff, ceilings, task.retries);
  return excess && excessRefusal(excess, 'retry');
}
