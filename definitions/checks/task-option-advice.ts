/** Tells a package of an earlier edition where its task options do not do what they seem to. */
import type { Finding } from '../../base/engine-error.ts';
import { hasBehaviour, keptMeaning } from '../edition.ts';
import { channelUsesOf, isUsedByProcess } from '../model/channel-uses.ts';
import { lostJobDefaults } from '../model/job-defaults.ts';
import type { ChannelDefinition, PackageModel } from '../model/package-model.ts';
import { ANY_JOB_TYPE } from '../model/vendor-model.ts';

export function taskOptionAdvice(model: PackageModel): readonly Finding[] {
  const uses = channelUsesOf(model);
  const effectOn = (channel: ChannelDefinition): string | null => {
    const { name } = channel;
    if (name.startsWith('registered:')) return ignoredOptions(model, channel);
    // A channel that a process uses may never get a job. If it does, the job's producer is warned.
    return isUsedByProcess(uses, name) || name === ANY_JOB_TYPE ? null : lostJobDefaults(model, channel);
  };
  return [...model.channels.values()].flatMap((channel) => {
    const effect = effectOn(channel);
    return effect === null ? [] : [{ ...keptMeaning(effect), place: channel.place }];
  });
}

function ignoredOptions(model: PackageModel, { name, task }: ChannelDefinition): string | null {
  if (task === null || hasBehaviour(model, 'registered-task-options')) return null;
  const isAffected = (task.contract ?? task.retries ?? task.retryTimeoutMs ?? task.lockDurationMs) !== null;
  return isAffected
    ? `the function ${name} does not get the attempts, times and effect of its channel`
    : null;
}
