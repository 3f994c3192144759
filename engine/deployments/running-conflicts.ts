/**
 * Reports how a package conflicts with the versions that run on this engine, and counts the work that each conflict can reach.
 *
 * An instance counts as long as its process has the step, even if it is past it. The counts are of one moment: the active version
 * starts instances until every replica has heard of its successor.
 */
import type { Finding } from '../../base/engine-error.ts';
import { runInSlices } from '../../base/steps.ts';
import type { PackageFile, PackageModel } from '../../definitions/model/package-model.ts';
import { callsOf } from '../../definitions/package/calls.ts';
import {
  callConflicts,
  channelConflicts,
  conflictFindings,
  groupConflicts,
  type Conflict,
  type VersionConflict,
} from '../../definitions/package/report/changes.ts';
import { isInScope, type Scope } from '../ports/scope.ts';
import type { Database } from '../store/driver/database.ts';
import { countVersionWork } from '../store/queries/version-work.ts';
import type { DeploymentRegistry } from './registry.ts';
import type { LiveDeployment } from './routing.ts';
import { summaryOf } from './version-summary.ts';

const MAX_COUNT = 1_000;

export async function runningConflicts(
  database: Database,
  registry: DeploymentRegistry,
  next: PackageModel,
  scope: Scope,
): Promise<readonly Finding[]> {
  const { tenant, module } = next.identity;
  const visible = registry
    .live()
    .filter(
      ({ id, model: { identity } }) =>
        id !== next.deploymentId && identity.tenant === tenant && isInScope(scope, identity),
    );
  const active =
    visible.find(({ state, model }) => state === 'active' && model.identity.module === module)?.model ?? null;
  const isOfModule = (id: string | null): boolean =>
    id === null || next.processes.has(id) || active?.processes.has(id) === true;
  const found: VersionConflict[] = [];
  for (const live of visible) {
    const isEarlier = live.model.identity.module === module;
    // A draining version is compiled only if its summary or its files show that it may conflict.
    const mayConflict =
      summaryOf(live.model).calledIds.some(isOfModule) ||
      (isEarlier && (registry.compiledModel(live.id) !== undefined || !keepsContracts(live.model, next)));
    const model = mayConflict ? await registry.model(live.id) : null;
    if (model === null) continue;
    const conflicts = [
      ...(isEarlier ? await runInSlices(channelConflicts(model, next)) : []),
      ...(await runInSlices(callConflicts(model, active, next))),
    ].filter((conflict) => !isServedElsewhere(conflict, live, visible, active));
    for (const group of groupConflicts(conflicts))
      found.push(...(await withWork(database, { ...live, model }, isEarlier, group)));
  }
  return conflictFindings(found, next);
}

function keepsContracts(before: PackageModel, after: PackageModel): boolean {
  const filesOf = ({ files }: PackageModel): readonly PackageFile[] =>
    files.filter(({ path }) => /^channels\.yaml$|\.(?:json|xsd)$/i.test(path));
  const kept = new Map(filesOf(after).map(({ path, content }) => [path, content]));
  const old = filesOf(before);
  return (
    old.length === kept.size &&
    old.every(({ path, content }) => Buffer.compare(content, kept.get(path) ?? Buffer.alloc(0)) === 0) &&
    [...before.channels.keys()].every((name) => after.channels.has(name))
  );
}

/** The channel of a job needs no package, and a process may have moved to another module. */
function isServedElsewhere(
  { kind, name }: Conflict,
  { generatedFor = null }: LiveDeployment,
  all: readonly LiveDeployment[],
  replaced: PackageModel | null,
): boolean {
  if (kind === 'channel-gone') return generatedFor !== null;
  return (
    kind === 'process-gone' &&
    all.some(({ state, model }) => state === 'active' && model !== replaced && model.processes.has(name))
  );
}

/** Returns those conflicts of one finding that have work to harm. An active version of another module will get more. */
async function withWork(
  database: Database,
  { id, state, model, generatedFor = null }: LiveDeployment,
  isEarlier: boolean,
  group: readonly Conflict[],
): Promise<readonly VersionConflict[]> {
  const processIds = withCallers(
    model,
    group.flatMap(({ processId }) => processId ?? []),
  );
  const channel =
    group.find(({ kind }) => ['request', 'answer', 'effect', 'channel-gone'].includes(kind))?.name ?? null;
  const { instances, jobs, tasks } = await countVersionWork(database, id, processIds, channel, MAX_COUNT + 1);
  const isCutOff = jobs + tasks > MAX_COUNT;
  const hasInstances = instances + tasks > 0 || (!isEarlier && state === 'active');
  const counts = [
    ...(instances > 0 || jobs + tasks === 0 ? [counted(instances, 'instance')] : []),
    ...(jobs > 0 ? [counted(jobs, 'job', isCutOff)] : []),
    ...(instances === 0 && tasks > 0 ? [counted(tasks, 'task', isCutOff)] : []),
  ].join(', ');
  const { tenant, module, version: label } = model.identity;
  const owner = isEarlier ? '' : `${tenant}/${module} `;
  const version =
    generatedFor === null
      ? `${owner}version ${label} (${id}, ${counts})`
      : `the work without a package (${counts})`;
  return (
    group
      // Jobs may stand behind the tasks that were counted.
      .filter(({ processId }) => (processId === null ? jobs > 0 || isCutOff : hasInstances))
      .map((conflict) => ({ ...conflict, version }))
  );
}

/** A called process runs inside the instance of its caller. */
function withCallers({ processes }: PackageModel, processIds: readonly string[]): readonly string[] {
  const calls = [...processes.values()].flatMap((process) =>
    callsOf(process).flatMap(({ kind, id }) => (kind === 'process' ? { callerId: process.id, id } : [])),
  );
  const reaching = new Set(processIds);
  for (const calledId of reaching)
    for (const { callerId, id } of calls) if (id === null || id === calledId) reaching.add(callerId);
  return [...reaching];
}

function counted(count: number, noun: string, isCutOff = false): string {
  if (count > MAX_COUNT) return `more than ${MAX_COUNT} ${noun}s`;
  return `${isCutOff ? 'at least ' : ''}${count} ${noun}${count === 1 ? '' : 's'}`;
}
