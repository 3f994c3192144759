/** Finds the conflicts between versions through every reference of their schemas, whatever their editions. */
import type { Steps } from '../../../base/steps.ts';
import { arePlain } from '../../data/formats/plain-references.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { conflictsOfCalls } from './call-conflicts.ts';
import { conflictsOfChannels } from './channel-conflicts.ts';
import { conflictsOfClients } from './client-conflicts.ts';
import { countsFromOf, type Conflict } from './conflict.ts';
import { conflictsOfKeys } from './key-conflicts.ts';
import { conflictsOfSenders } from './sender-conflicts.ts';

type View = (model: PackageModel) => PackageModel;

/** Compares two versions of one module. */
export function* versionConflicts(before: PackageModel, after: PackageModel): Steps<readonly Conflict[]> {
  return [
    ...(yield* behindReferences([before, after], (view) => conflictsOfChannels(view(before), view(after)))),
    ...(yield* conflictsOfKeys(before, after)),
    ...(yield* conflictsOfSenders(before, after)),
    ...(yield* conflictsOfClients(before, after)),
  ];
}

/** @param before the version that `after` replaces */
export function callConflicts(
  callers: PackageModel,
  before: PackageModel | null,
  after: PackageModel,
): Steps<readonly Conflict[]> {
  return behindReferences([callers, before ?? after, after], (view) =>
    conflictsOfCalls(view(callers), before && view(before), view(after)),
  );
}

/** A conflict that shows only behind a reference which the editions do not follow counts from edition 6 on. */
function* behindReferences(
  models: readonly PackageModel[],
  find: (view: View) => Steps<readonly Conflict[]>,
): Steps<readonly Conflict[]> {
  const found = yield* find((model) => model);
  if (models.every(({ schemas }) => arePlain(schemas))) return found;
  const keyOf = ({ kind, name, processId }: Conflict): string => JSON.stringify([kind, name, processId]);
  const known = new Set(found.filter((each) => countsFromOf(each) === 0).map(keyOf));
  const all = yield* find((model) => ({ ...model, followsAllReferences: true }));
  return all.map((conflict) => (known.has(keyOf(conflict)) ? conflict : { ...conflict, countsFrom: 6 }));
}
