/**
 * Reports how a package conflicts with the versions that run on this engine, and counts the work that each conflict can reach.
 *
 * The counts are of one moment: the active version starts instances until every replica has heard of its successor.
 */
import { databaseNowMs } from '../../base/database-time.ts';
import type { Finding } from '../../base/engine-error.ts';
import { runInSlices } from '../../base/steps.ts';
import type { PackageFile, PackageModel } from '../../definitions/model/package-model.ts';
import { transportKindOf } from '../../definitions/notations/channels/transports.ts';
import {
  callConflicts,
  conflictFindings,
  groupConflicts,
  versionConflicts,
  type Conflict,
  type VersionConflict,
} from '../../definitions/package/report/changes.ts';
import { elementsPast } from '../../definitions/package/report/step-reach.ts';
import { isInScope, type Scope } from '../ports/scope.ts';
import type { Database } from '../store/driver/database.ts';
import { countVersionWork } from '../store/queries/version-work.ts';
import type { DeploymentRegistry } from './registry.ts';
import type { LiveDeployment } from './routing.ts';
import { pastStartDatesOf } from './start-points.ts';
import { summaryOf } from './version-summary.ts';

const MAX_COUNT = 1_000;

/** These conflicts are about the tasks or deliveries of their channel too. */
const OF_REQUESTS: readonly Conflict['kind'][] = [
  'request',
  'answer',
  'effect',
  'channel-gone',
  'concurrency',
  'connector',
  'repeat',
  'sender',
];

export interface RunningSystem {
  readonly database: Database;
  readonly registry: DeploymentRegistry;
  /** Tries the stored inputs of the module's schedules on the new version. */
  readonly scheduleConflicts: (
    replaced: PackageModel | null,
    next: PackageModel,
  ) => Promise<readonly Conflict[]>;
}

export async function runningConflicts(
  { database, registry, scheduleConflicts }: RunningSystem,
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
      ...(isEarlier ? await runInSlices(versionConflicts(model, next)) : []),
      ...(await runInSlices(callConflicts(model, active, next))),
    ].filter((conflict) => !isServedElsewhere(conflict, live, visible, active));
    if (live.model === active) {
      const version = `version ${model.identity.version} (${live.id})`;
      for (const conflict of [
        ...conflicts.filter(({ isOfSenders }) => isOfSenders),
        ...repeatedTimers(model, next),
      ])
        found.push({ ...conflict, version });
    }
    for (const group of groupConflicts(conflicts.filter(({ isOfSenders }) => !isOfSenders)))
      found.push(...(await withWork(database, { ...live, model }, isEarlier, group)));
  }
  for (const conflict of await scheduleConflicts(active, next)) found.push({ ...conflict, version: '' });
  return conflictFindings(found);
}

/** A timer is known by its process, so a past date that has moved to another one fires again. */
function repeatedTimers(before: PackageModel, after: PackageModel): readonly Conflict[] {
  const old = pastStartDatesOf(before, databaseNowMs());
  const now = pastStartDatesOf(after, databaseNowMs());
  const onlyIn = (own: typeof old, other: typeof old): typeof old =>
    own.filter(
      (date) => !other.some((each) => each.processId === date.processId && each.dueAtMs === date.dueAtMs),
    );
  const gone = new Set(onlyIn(old, now).map(({ dueAtMs }) => dueAtMs));
  return onlyIn(now, old)
    .filter(({ dueAtMs }) => gone.has(dueAtMs))
    .map(({ processId, place }) => ({ kind: 'timer', name: processId, processId, mismatches: [], place }));
}

function keepsContracts(before: PackageModel, after: PackageModel): boolean {
  const filesOf = ({ files }: PackageModel): readonly PackageFile[] =>
    files.filter(({ path }) => /^channels\.yaml$|\.(?:json|xsd)$/i.test(path));
  const kept = new Map(filesOf(after).map(({ path, content }) => [path, content]));
  const old = filesOf(before);
  return (
    summaryOf(before).receiversDigest === summaryOf(after).receiversDigest &&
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
    (kind === 'process-gone' || kind === 'start-gone' || kind === 'called-gone') &&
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
  const past = elementsPast(model, group);
  const channel = group.find(({ kind }) => OF_REQUESTS.includes(kind))?.name ?? null;
  const work = await countVersionWork(
    database,
    id,
    [...past.keys()],
    channel,
    MAX_COUNT + 1,
    JSON.stringify(Object.fromEntries(past)),
  );
  const { jobs, tasks, deliveries } = work;
  // Nothing is known about the rows beyond the limit, so they may be harmed.
  const instances = work.instances > MAX_COUNT ? work.instances : work.instances - work.past;
  const mayDeliver =
    deliveries > 0 ||
    (work.allDeliveries > MAX_COUNT &&
      transportKindOf(model.channels.get(channel ?? ''))?.hasWorkers !== true);
  const isCutOff = jobs + tasks > MAX_COUNT;
  const hasInstances = instances + tasks > 0 || (!isEarlier && state === 'active');
  const counts = [
    ...(instances > 0 || jobs + tasks + deliveries === 0 ? [counted(instances, 'instance')] : []),
    ...(jobs > 0 ? [counted(jobs, 'job', isCutOff)] : []),
    ...(instances === 0 && tasks > 0 ? [counted(tasks, 'task', isCutOff)] : []),
    ...(instances === 0 && deliveries > 0 ? [counted(deliveries, 'unsent message')] : []),
    ...(mayDeliver && deliveries === 0
      ? [`${counted(work.allDeliveries, 'unsent message')} on all channels`]
      : []),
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
      .filter(({ processId }) => (processId === null ? jobs > 0 || isCutOff : hasInstances || mayDeliver))
      .map((conflict) => ({ ...conflict, version }))
  );
}

function counted(count: number, noun: string, isCutOff = false): string {
  if (count > MAX_COUNT) return `more than ${MAX_COUNT} ${noun}s`;
  return `${isCutOff ? 'at least ' : ''}${count} ${noun}${count === 1 ? '' : 's'}`;
}
