/** Keeps the rows of user tasks equal to the waits of a batch's instances, by comparing the waits before and after. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { hasUserTasks, type PackageModel } from '../../../definitions/model/package-model.ts';
import { DEFAULT_PRIORITY } from '../../../definitions/model/user-task.ts';
import type { Part, Scope, Snapshot, Wait } from '../../core/state/snapshot.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import {
  deleteUserTasks,
  upsertUserTasks,
  type UserTaskDeletion,
  type UserTaskWrite,
} from '../../store/instances/user-tasks.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';

type Owner = Pick<UserTaskWrite, 'tenant' | 'module'>;

interface OpenTask {
  readonly wait: Extract<Wait, { readonly kind: 'user-task' }>;
  readonly part: Part | null;
}

export function writeUserTasks(
  runner: StatementRunner,
  works: readonly InstanceWork[],
  models: ReadonlyMap<string, PackageModel>,
): Promise<unknown>[] {
  if (!works.some(mayHaveTasks)) return [];
  const upserts: UserTaskWrite[] = [];
  const deletions: UserTaskDeletion[] = [];
  let isInUse: boolean | undefined;
  for (const work of works.filter(mayHaveTasks)) {
    const { origin, readSnapshot, snapshot, parts } = work;
    const instanceId = origin.id;
    const before = openTasks(readSnapshot, parts.asRead);
    if (work.hasEnded || snapshot === null) {
      // An instance can end without its parts having been read.
      const mayHaveRows =
        before.size > 0 || (parts.mayBeStored && (isInUse ??= [...models.values()].some(hasUserTasks)));
      if (mayHaveRows) deletions.push({ instanceId, tokenId: null });
      continue;
    }
    const after = openTasks(snapshot, parts.chosen('all'));
    for (const tokenId of before.keys()) if (!after.has(tokenId)) deletions.push({ instanceId, tokenId });
    for (const [tokenId, task] of after) {
      // The core replaces a wait that it changes, also in a migration.
      if (task.wait.task !== undefined && before.get(tokenId)?.wait !== task.wait)
        upserts.push(rowOf(origin, snapshot, tokenId, task));
    }
  }
  return [
    ...(deletions.length > 0 ? [deleteUserTasks(runner, deletions)] : []),
    ...(upserts.length > 0 ? [upsertUserTasks(runner, upserts)] : []),
  ];
}

/** A row for each user task of an instance. @param snapshot with all its parts */
export function userTaskRows(owner: Owner, snapshot: Snapshot): UserTaskWrite[] {
  const tasks = openTasks(snapshot, snapshot.parts ?? []);
  return [...tasks].map(([tokenId, task]) => rowOf(owner, snapshot, tokenId, task));
}

function mayHaveTasks({ readSnapshot, snapshot, parts }: InstanceWork): boolean {
  return (
    parts.areAny ||
    parts.mayBeStored ||
    readSnapshot?.waits.some(isTask) === true ||
    snapshot?.waits.some(isTask) === true
  );
}

function isTask({ kind }: Wait): boolean {
  return kind === 'user-task';
}

/** By their tokens. */
function openTasks(snapshot: Snapshot | null, parts: readonly Part[]): ReadonlyMap<number, OpenTask> {
  const tasks = new Map<number, OpenTask>();
  for (const part of [null, ...parts]) {
    for (const wait of (part ?? snapshot)?.waits ?? []) {
      if (wait.kind === 'user-task' && wait.tokenId !== null) tasks.set(wait.tokenId, { wait, part });
    }
  }
  return tasks;
}

function rowOf(
  { tenant, module }: Owner,
  snapshot: Snapshot,
  tokenId: number,
  { wait, part }: OpenTask,
): UserTaskWrite {
  const calls = callsAround(snapshot, part, tokenId);
  const { deploymentId, processId } = calls[0]?.called ?? snapshot;
  const facts = wait.task ?? {};
  return {
    id: wait.taskId ?? null,
    instanceId: snapshot.instanceId,
    tokenId,
    partId: part?.id ?? null,
    callId: calls.find(({ called }) => called?.isInstance === true)?.id ?? 0,
    tenant,
    module,
    deploymentId,
    processId,
    elementId: wait.elementId,
    name: facts.title ?? null,
    assignee: facts.assignee ?? null,
    candidateUsers: facts.candidateUsers ?? [],
    candidateGroups: facts.candidateGroups ?? [],
    dueAt: facts.due === undefined ? null : new Date(facts.due),
    followUpAt: facts.followUp === undefined ? null : new Date(facts.followUp),
    priority: facts.priority ?? DEFAULT_PRIORITY,
    formKey: facts.formKey ?? null,
  };
}

/** Snapshots are immutable, and one with many called processes gets many rows. */
const indexes = new WeakMap<
  Snapshot | Part,
  { readonly scopes: ReadonlyMap<number, Scope>; readonly scopeIds: ReadonlyMap<number, number> }
>();

/** The scopes of the called processes around the token, the innermost first. */
function callsAround(snapshot: Snapshot, part: Part | null, tokenId: number): readonly Scope[] {
  if (part === null) return callsWithin(snapshot, tokenId);
  return [...callsWithin(part, tokenId), ...callsWithin(snapshot, part.ownerTokenId)];
}

function callsWithin(contents: Snapshot | Part, tokenId: number): readonly Scope[] {
  const index = getOrAdd(indexes, contents, () => ({
    scopes: new Map(contents.scopes.map((scope) => [scope.id, scope])),
    scopeIds: new Map(contents.tokens.map(({ id, scopeId }) => [id, scopeId])),
  }));
  let scope = index.scopes.get(index.scopeIds.get(tokenId) ?? 0);
  const calls: Scope[] = [];
  for (; scope !== undefined; scope = index.scopes.get(scope.parentId ?? -1))
    if (scope.called !== undefined) calls.push(scope);
  return calls;
}
