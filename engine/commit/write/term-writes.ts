/**
 * Keeps the index of searchable values in step with the snapshots.
 *
 * - An instance has exactly the terms of its stored snapshot, at the paths that its deployment declares.
 * - A turn that changes none of those values writes nothing, and walks no variable that it has left alone.
 */
import { firstNamesOf, leafText, someLeafAt } from '../../../definitions/data/values/value-path.ts';
import { ownProperty, type Value } from '../../../definitions/data/values/value.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import type { Scope, Snapshot } from '../../core/state/snapshot.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { deleteTerms, insertTerms } from '../../store/instances/terms.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';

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
    if (before !== null) {
      if (!isMigrated && paths?.every((path) => isUnchanged(before, snapshot, path))) continue;
      if (paths !== undefined || models.get(before.deploymentId)?.searchable !== undefined)
        stale.push(origin.id);
    }
    for (const path of paths ?? []) {
      for (const text of textsAt(snapshot, path))
        rows.push({ instanceId: origin.id, tenant: origin.tenant, path, text });
    }
  }
  const writes: Promise<unknown>[] = [];
  if (stale.length > 0) writes.push(deleteTerms(runner, stale));
  if (rows.length > 0) writes.push(insertTerms(runner, rows));
  return writes;
}

function isUnchanged(before: Snapshot, after: Snapshot, path: string): boolean {
  const isSame = (name: string): boolean => {
    const [was, is] = [variablesNamed(before, name), variablesNamed(after, name)];
    return was.length === is.length && was.every((value, index) => value === is[index]);
  };
  if (firstNamesOf(path).every(isSame)) return true;
  const [was, is] = [textsAt(before, path), textsAt(after, path)];
  return was.size === is.size && [...was].every((text) => is.has(text));
}

function variablesNamed({ scopes }: Snapshot, name: string): readonly (Value | undefined)[] {
  return scopes.map(({ variables }) => ownProperty(variables, name)).filter((value) => value !== undefined);
}

export function textsAt(
  { scopes }: { readonly scopes: readonly Pick<Scope, 'variables'>[] },
  path: string,
): ReadonlySet<string> {
  const texts = new Set<string>();
  for (const { variables } of scopes) {
    someLeafAt(variables, path, (leaf) => {
      texts.add(leafText(leaf));
      return false;
    });
  }
  return texts;
}
