/**
 * Keeps the index of searchable values in step with the snapshots.
 *
 * - An instance has exactly the terms and typed values that readers see of its stored snapshot, at the paths that its deployment declares.
 * - A turn that changes none of those values writes nothing, and walks no variable that it has left alone.
 */
import { isDeepStrictEqual } from 'node:util';
import { firstNamesOf, leafText, someLeafAt } from '../../../definitions/data/values/value-path.ts';
import { ownProperty, type Value } from '../../../definitions/data/values/value.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { marksOf, type ProcessOf } from '../../core/secrets/snapshot-marks.ts';
import type { Scope, Snapshot } from '../../core/state/snapshot.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { insertSearchableValues, type SearchableValue } from '../../store/searchable/searchable-values.ts';
import { deleteTerms, insertTerms } from '../../store/searchable/terms.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';
import { searchedScopesOf } from './search-columns.ts';
import { typedValuesAt } from './typed-values.ts';

interface Searched {
  readonly scopes: readonly Pick<Scope, 'variables'>[];
}

/** @param works the instances whose rows are kept */
export function writeTerms(
  runner: StatementRunner,
  works: readonly InstanceWork[],
  models: ReadonlyMap<string, PackageModel>,
): Promise<unknown>[] {
  const stale: string[] = [];
  const rows: Parameters<typeof insertTerms>[1][number][] = [];
  const values: (readonly SearchableValue[])[] = [];
  const processOf: ProcessOf = (deploymentId, processId) =>
    models.get(deploymentId)?.processes.get(processId) ?? null;
  for (const { origin, readSnapshot: before, snapshot } of works) {
    const model = models.get(origin.deploymentId);
    const paths = model?.searchable;
    const isMigrated = before !== null && before.deploymentId !== origin.deploymentId;
    if (snapshot === null || (paths === undefined && !isMigrated)) continue;
    const searched = searchedIn(snapshot, processOf);
    if (before !== null) {
      // An instance without marks may have terms for values that its first marks hide.
      const isFirstMarked = before.marks === undefined && snapshot.marks !== undefined;
      const old = isMigrated || isFirstMarked ? null : searchedIn(before, processOf);
      if (old !== null && paths?.every((path) => isUnchanged(old, searched, path))) continue;
      if (paths !== undefined || models.get(before.deploymentId)?.searchable !== undefined)
        stale.push(origin.id);
    }
    for (const path of paths ?? []) {
      for (const text of textsAt(searched, path))
        rows.push({ instanceId: origin.id, tenant: origin.tenant, path, text });
    }
    values.push(searchableValuesOf(origin, searched, model ?? {}));
  }
  const writes: Promise<unknown>[] = [];
  if (stale.length > 0) writes.push(deleteTerms(runner, stale));
  if (rows.length > 0) writes.push(insertTerms(runner, rows), insertSearchableValues(runner, values.flat()));
  return writes;
}

export function searchedIn(snapshot: Snapshot, processOf: ProcessOf): Searched {
  return { scopes: searchedScopesOf(snapshot, marksOf(snapshot, processOf), processOf) };
}

export function searchableValuesOf(
  { id: instanceId, tenant }: { readonly id: string; readonly tenant: string },
  { scopes }: Searched,
  { searchable = [], plainPaths = [] }: Pick<PackageModel, 'searchable' | 'plainPaths'>,
): readonly SearchableValue[] {
  const rows: SearchableValue[] = [];
  for (const path of searchable) {
    const isPlain = plainPaths.includes(path);
    for (const value of typedValuesAt(scopes, path))
      rows.push({ instanceId, ordinal: rows.length, tenant, path, isPlain, ...value });
  }
  return rows;
}

function isUnchanged(before: Searched, after: Searched, path: string): boolean {
  const isSame = (name: string): boolean => {
    const [was, is] = [variablesNamed(before, name), variablesNamed(after, name)];
    return was.length === is.length && was.every((value, index) => value === is[index]);
  };
  if (firstNamesOf(path).every(isSame)) return true;
  return isDeepStrictEqual(typedValuesAt(before.scopes, path), typedValuesAt(after.scopes, path));
}

function variablesNamed({ scopes }: Searched, name: string): readonly (Value | undefined)[] {
  return scopes.map(({ variables }) => ownProperty(variables, name)).filter((value) => value !== undefined);
}

export function textsAt({ scopes }: Searched, path: string): ReadonlySet<string> {
  const texts = new Set<string>();
  for (const { variables } of scopes) {
    someLeafAt(variables, path, (leaf) => {
      texts.add(leafText(leaf));
      return false;
    });
  }
  return texts;
}
