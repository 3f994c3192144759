/**
 * Refuses an original whose work another rerun may repeat too. No check asks how the original was chosen, so a filter, its dry
 * run and a script that names each id get the same answer.
 */
import { databaseNowMs } from '../../../base/database-time.ts';
import { EngineError } from '../../../base/engine-error.ts';
import { channelUsesOf, isUsedByProcess } from '../../../definitions/model/channel-uses.ts';
import { startPointsOf, type CatchDefinition } from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { local, transportKindOf } from '../../../definitions/notations/channels/transports.ts';
import type { Original } from './original.ts';

export function checkCopy({ summary: { rerunOf } }: Original, isAllowed: boolean): readonly string[] {
  if (rerunOf === null) return [];
  const risk = `the instance is a copy of ${rerunOf}, whose calls, effect: once and undo steps are not checked`;
  if (isAllowed) return [risk];
  throw new EngineError(
    'SUTRA.RERUN.IS_COPY',
    `${risk}; to do the work yet again, name the instance by its id and give includeCopies (--include-copies)`,
  );
}

/**
 * An instance can start another through any outside system and after any delay, and no record shows that. So beyond a tenant's
 * first rerun the operator must rule it out. The answer is a past time and not a flag, because a repeated command then takes
 * nothing that its own copies have started.
 */
export function refuseUnknownLink({ summary, firstRerunAt }: Original, until: Date | null): void {
  const { createdAt, rerunOf } = summary;
  refuseFutureTime(until);
  if (rerunOf !== null || firstRerunAt === null || isConfirmed(createdAt, until)) return;
  if (until !== null)
    throw new EngineError(
      'SUTRA.RERUN.MAY_BE_LINKED',
      `the instance started after the time that you gave, at ${createdAt.toISOString()}, so a copy may have started it through an outside system; give a later includeUntil (--include-until) only if none has`,
    );
  throw unknownLink(`the tenant has had reruns since ${firstRerunAt.toISOString()}`, createdAt);
}

export function isConfirmed(startedAt: Date, until: Date | null): boolean {
  return until !== null && startedAt <= until;
}

/** @param startedAt is null for a filter. The present time is not offered, because a repeated command would take what its copies have started. */
export function unknownLink(cause: string, startedAt: Date | null): EngineError {
  const time =
    startedAt === null
      ? 'a past time, such as that of the repair'
      : `${startedAt.toISOString()} or a later time`;
  return new EngineError(
    'SUTRA.RERUN.MAY_BE_LINKED',
    `${cause}. If an original or its copy has started another instance through an outside system, running both again would repeat the second's work twice; if that cannot be so, give includeUntil (--include-until) ${time}`,
  );
}

export function refuseFutureTime(until: Date | null): void {
  if (until !== null && until.getTime() > databaseNowMs())
    throw new EngineError(
      'SUTRA.RERUN.MAY_BE_LINKED',
      `includeUntil (--include-until) is ${until.toISOString()}, which would include the instances that the copies start; give a time in the past`,
    );
}

/** If both a sender and the instance that it has started are run again, the work of the second is repeated twice. */
export function checkSender(
  { model: ownModel, ownModels, summary, history }: Original,
  isAllowed: boolean,
): readonly string[] {
  const hasSender = ownModels.some((model) => {
    const process = model.processes.get(summary.processId);
    const starts = process ? startPointsOf(process) : [];
    return starts.some(({ nodeId, event }) => nodeId === history.startId && isSentByInstances(model, event));
  });
  // An imported instance has not recorded its start.
  if (!hasSender && !alwaysHasSender(ownModel, summary.processId)) return [];
  const risk =
    "another instance's send or signal may have started the original, so a copy of that sender would start this work again too";
  if (isAllowed) return [risk];
  throw new EngineError(
    'SUTRA.RERUN.HAS_SENDER',
    `${risk}; run only the sender again, or give includeTriggered (--include-triggered)`,
  );
}

export function alwaysHasSender(model: PackageModel | null, processId: string): boolean {
  const process = model?.processes.get(processId);
  if (model === null || process?.start.length !== 0) return false;
  return startPointsOf(process).every(({ event }) => isSentByInstances(model, event));
}

/** A worker's result of a send comes back as a message on the same channel, and so can start an instance too. */
export function isSentByInstances(model: PackageModel, event: CatchDefinition): boolean {
  if (event.kind !== 'message') return event.kind === 'signal';
  const channel = model.channels.get(event.source.channel);
  const transport = transportKindOf(channel);
  if (transport === local || transport?.hasWorkers === true) return true;
  return isUsedByProcess(channelUsesOf(model), event.source.channel);
}
