/**
 * Keeps the index of searchable values in step with the snapshots.
 *
 * - An instance has exactly the terms that readers see of its stored snapshot, at the paths that its deployment declares.
 * - A turn that changes none of those values writes nothing, and walks no variable that it has left alone.
 */
import { firstNamesOf, leafText, someLeafAt } from '../../../definitions/data/values/value-path.ts';
import { ownProperty, type Value } from '../../../definitions/data/values/value.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { InstanceMarks } from '../../core/secrets/instance-marks.ts';
import type { Scope, Snapshot } from '../../core/state/snapshot.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { deleteTerms, insertTerms } from '../../store/instances/terms.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';
import { searchedScopesOf } from './search-columns.ts';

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
  for (const { origin, readSnapshot: before, snapshot } of works) {
    const paths = models.get(origin.deploymentId)?.searchable;
    const isMigrated = before !== null && before.deploymentId !== origin.deploymentId;
    if (snapshot === null || (paths === undefined && !isMigrated)) continue;
    const searched = searchedIn(snapshot, models);
    if (before !== null) {
      const old = isMigrated ? null : searchedIn(before, models);
      if (old !== null && paths?.every((path) => isUnchanged(old, searched, path))) continue;
      if (paths !== undefined || models.get(before.deploymentId)?.searchable !== undefined)
        stale.push(origin.id);
    }
    for (const path of paths ?? []) {
      for (const text of textsAt(searched, path))
        rows.push({ instanceId: origin.id, tenant: origin.tenant, path, text });
    }
  }
  const writes: Promise<unknown>[] = [];
  if (stale.length > 0) writes.push(deleteTerms(runner, stale));
  if (rows.length > 0) writes.push(insertTerms(runner, rows));
  return writes;
}

/** An earlier release has stored no marks, and has indexed all values. */
function searchedIn(snapshot: Snapshot, models: ReadonlyMap<string, PackageModel>): Searched {
  if (snapshot.marks === undefined) return snapshot;
  const scopes = searchedScopesOf(
    snapshot,
    new InstanceMarks(snapshot.marks),
    (deploymentId, processId) => models.get(deploymentId)?.processes.get(processId) ?? null,
  );
  return { scopes };
}

function isUnchanged(before: Searched, after: Searched, path: string): boolean {
  const isSame = (name: string): boolean => {
    const [was, is] = [variablesNamed(before, name), variablesNamed(after, name)];
    return was.length === is.length && was.every((value, index) => value === is[index]);
  };
  if (firstNamesOf(path).every(isSame)) return true;
  const [was, is] = [textsAt(before, path), textsAt(after, path)];
  return was.size === is.size && [...was].every((text) => is.has(text));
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
