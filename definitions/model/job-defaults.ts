/** Decides how the jobs of a channel treat a lost lock and a bad result. Calls have other defaults. */
import type { ChannelDefinition } from './package-model.ts';
import { JOB_DEFAULTS, type TaskTerms } from './task-contract.ts';

/** Returns the terms in which the channel's jobs differ from its calls. */
export function jobTermsOf({ task }: ChannelDefinition): Partial<TaskTerms> {
  return task?.contract?.jobDefaults ?? JOB_DEFAULTS;
}
