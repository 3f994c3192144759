/** The read set of a batch: the rows that its turns are known to need before they run. */
import { outcomeOf } from '../../ports/task-completion.ts';
import type { SharedKey } from '../../store/buffer/messages.ts';
import type { AliasKey } from '../../store/instances/aliases.ts';
import type { InboxKey } from '../../store/instances/inbox.ts';
import type { PartKey } from '../../store/instances/parts.ts';
import { isRequest, refusingNotesOf } from '../../turns/request-note.ts';
import type { Settlement, TurnRequest, BufferPlan } from '../../turns/turn.ts';
import { migrationTargetOf } from '../apply/migration-target.ts';
import type { ReadyTurn } from '../apply/ready-turn.ts';
import { echoedKeyOf, partOfStimulus } from '../apply/turn-parts.ts';
import type { StartLimit } from './taken-places.ts';

export interface Known {
  readonly settlements: Settlement[];
  /** The batch's messages are, or will be, recorded under these keys. */
  readonly keys: InboxKey[];
  readonly taskIds: string[];
  /** Tasks that end with a result, which is recorded under the task's own key. */
  readonly resultIds: string[];
  readonly instanceIds: string[];
}

/** Collects the rows that the turns are known to need before anything is read. */
export function knownOf(turns: readonly TurnRequest[]): Known {
  const known: Known = { settlements: [], keys: [], taskIds: [], resultIds: [], instanceIds: [] };
  for (const { settles, dedup, targets, buffer } of turns) {
    if (settles !== null) known.settlements.push(settles);
    if (settles?.kind === 'task') {
      known.taskIds.push(settles.taskId);
      if (outcomeOf(settles)?.kind === 'completed') known.resultIds.push(settles.taskId);
    } else if (dedup !== null) known.keys.push(dedup);
    known.keys.push(...refusingNotesOf({ dedup, buffer }));
    if (buffer?.inboxKeys) known.keys.push(...buffer.inboxKeys);
    for (const target of targets) if (target.kind === 'instance') known.instanceIds.push(target.instanceId);
  }
  return known;
}

export interface EchoedKey {
  readonly instanceId: string;
  readonly key: string;
}

export interface ReadSet {
  readonly instanceIds: string[];
  readonly aliasKeys: AliasKey[];
  /** The batch starts instances in these deployments. */
  readonly deploymentIds: string[];
  readonly migrationTargetIds: string[];
  readonly parts: PartKey[];
  readonly echoedKeys: EchoedKey[];
  readonly bufferPlans: BufferPlan[];
  readonly sharedKeys: SharedKey[];
  /** This has an entry for each start on a channel that limits its instances. */
  readonly limits: StartLimit[];
}

/** Collects the rows that the turns need. Call it after the rows that they settle have been locked. */
export function readSetOf(turns: readonly ReadyTurn[]): ReadSet {
  const readSet: ReadSet = {
    instanceIds: [],
    aliasKeys: [],
    deploymentIds: [],
    migrationTargetIds: [],
    parts: [],
    echoedKeys: [],
    bufferPlans: [],
    sharedKeys: [],
    limits: [],
  };
  for (const turn of turns) {
    if (turn.buffer !== null) readSet.bufferPlans.push(turn.buffer);
    if (turn.dedup?.isShared && (isRequest(turn) || turn.buffer?.position === null))
      readSet.sharedKeys.push({ ...turn.dedup, isRequest: isRequest(turn) });
    for (const target of turn.targets) {
      if (target.kind === 'alias') readSet.aliasKeys.push(...target.keys);
      if (target.kind === 'start') readSet.deploymentIds.push(target.deploymentId);
      if (target.kind === 'start' && target.limit !== undefined) readSet.limits.push(target.limit);
      if (target.kind === 'start' && target.rerun) readSet.instanceIds.push(target.rerun.original.id);
      if (target.kind !== 'instance') continue;
      const { instanceId, stimulus } = target;
      readSet.instanceIds.push(instanceId);
      const migrationTargetId = migrationTargetOf(target);
      if (migrationTargetId !== null) readSet.migrationTargetIds.push(migrationTargetId);
      const partId = turn.partId ?? partOfStimulus(stimulus);
      if (partId !== null) readSet.parts.push({ instanceId, partId });
      const key = echoedKeyOf(stimulus);
      if (key !== null) readSet.echoedKeys.push({ instanceId, key });
    }
  }
  return readSet;
}
