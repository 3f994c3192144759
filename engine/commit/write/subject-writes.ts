/**
 * Adds the values of subject keys to their index, by which a person's instances are erased.
 *
 * S1 A value is added by the first commit that has it in any scope, even in one that it ends. It stays when it changes,
 *    because the history still has it.
 * S2 A turn that brings no new value writes nothing.
 */
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { calledIn } from '../../core/state/called-instance.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { insertKeyPrints, printOf } from '../../store/erasure/instance-keys.ts';
import { insertSubjects, type SubjectRow } from '../../store/erasure/subjects.ts';
import { linkReruns } from '../../store/instances/reruns.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';
import { isEngineAlias } from '../../turns/message-targets.ts';
import { textsAt } from './term-writes.ts';

/** @param gone the instances whose rows this commit deletes */
export function writeSubjects(
  runner: StatementRunner,
  works: readonly InstanceWork[],
  gone: readonly InstanceWork[],
  models: ReadonlyMap<string, PackageModel>,
): Promise<unknown>[] {
  if (!hasSubjectKeys(models)) return [];
  const rows: SubjectRow[] = [];
  for (const work of works) {
    const { id: instanceId, tenant, deploymentId } = work.origin;
    const after = work.snapshotWith('all');
    if (after === null) continue;
    const namesIn = (ids: readonly string[]): string[] =>
      ids.flatMap((id) => models.get(id)?.subjectKeys ?? []);
    const before = work.readSnapshot?.deploymentId === deploymentId ? work.readSnapshot : null;
    const indexed = before === null ? [] : namesIn([deploymentId, ...calledIn(before)]);
    const ended = work.endedScopes ?? [];
    const scopes = [...after.scopes, ...(after.parts ?? []).flatMap((part) => part.scopes), ...ended];
    const deploymentIds = [deploymentId, ...calledIn(after), ...ended.map((scope) => scope.deploymentId)];
    for (const path of new Set(namesIn(deploymentIds))) {
      const known = before !== null && indexed.includes(path) ? textsAt(before, path) : null;
      for (const text of textsAt({ scopes }, path)) {
        if (known?.has(text) === true) continue;
        rows.push({ instanceId, tenant, deploymentId, path, text, isGone: gone.includes(work) });
      }
    }
  }
  return rows.length === 0 ? [] : [insertSubjects(runner, rows)];
}

/** Records a fingerprint of each new alias, so that erasure knows the instance's messages after its end too. */
export function writeKeyPrints(
  runner: StatementRunner,
  works: readonly InstanceWork[],
  gone: readonly InstanceWork[],
  models: ReadonlyMap<string, PackageModel>,
): Promise<unknown>[] {
  if (works.every((work) => work.aliases.length === 0)) return [];
  const rows = works.flatMap((work) =>
    work.aliases
      .filter(({ name }) => !isEngineAlias(name))
      .map(({ deploymentId, name, value }) => {
        const { module } = models.get(deploymentId)?.identity ?? work.origin;
        return {
          instance: work.origin,
          key: { module, name, print: printOf(value) },
          isGone: gone.includes(work),
        };
      }),
  );
  return rows.length === 0 ? [] : [insertKeyPrints(runner, rows)];
}

/** Links each new copy with its original, whose subject keys it inherits. */
export function writeReruns(
  runner: StatementRunner,
  works: readonly InstanceWork[],
  gone: readonly InstanceWork[],
): Promise<unknown>[] {
  if (works.every(({ rerun }) => rerun === null)) return [];
  const reruns = works.flatMap((work) =>
    work.rerun === null ? [] : { ...work.rerun, copy: work.origin, isGone: gone.includes(work) },
  );
  return linkReruns(runner, reruns);
}

function hasSubjectKeys(models: ReadonlyMap<string, PackageModel>): boolean {
  for (const model of models.values()) if (model.subjectKeys !== undefined) return true;
  return false;
}
