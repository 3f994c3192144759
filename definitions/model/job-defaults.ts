/** Decides how the jobs of a channel treat a lost lock and a bad result. Calls have other defaults. */
import { hasBehaviour } from '../edition.ts';
import type { ChannelDefinition, PackageModel } from './package-model.ts';
import { JOB_DEFAULTS, type TaskTerms } from './task-contract.ts';

type EditionOf = Pick<PackageModel, 'edition'>;

/** Returns the terms in which the channel's jobs differ from its calls. */
export function jobTermsOf(model: EditionOf, { task }: ChannelDefinition): Partial<TaskTerms> {
  if (task?.contract === undefined) return JOB_DEFAULTS;
  return hasBehaviour(model, 'job-defaults') ? task.contract.jobDefaults : {};
}

/** Describes the defaults that the channel's jobs lose under an earlier edition, for `keptMeaning`. Returns null if they lose none. */
export function lostJobDefaults(
  model: EditionOf,
  { name, task, schemaName }: ChannelDefinition,
): string | null {
  if (task?.contract === undefined || hasBehaviour(model, 'job-defaults')) return null;
  const { lostLock, badResult } = task.contract.jobDefaults;
  const effects = [
    lostLock !== undefined && 'uses no attempt when its lock expires (write lost-lock: spends)',
    badResult !== undefined &&
      schemaName !== null &&
      'goes on after an invalid result (write bad-result: terminal)',
  ].filter((effect) => effect !== false);
  return effects.length === 0 ? null : `a job on ${name} ${effects.join(', and ')}`;
}
