/** Finds the conflicts between two versions of one module. */
import type { Steps } from '../../../base/steps.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { conflictsOfChannels } from './channel-conflicts.ts';
import { conflictsOfClients } from './client-conflicts.ts';
import type { Conflict } from './conflict.ts';
import { conflictsOfKeys } from './key-conflicts.ts';
import { conflictsOfSenders } from './sender-conflicts.ts';

export function* versionConflicts(before: PackageModel, after: PackageModel): Steps<readonly Conflict[]> {
  return [
    ...(yield* conflictsOfChannels(before, after)),
    ...(yield* conflictsOfKeys(before, after)),
    ...(yield* conflictsOfSenders(before, after)),
    ...(yield* conflictsOfClients(before, after)),
  ];
}
