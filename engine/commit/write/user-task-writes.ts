/** Keeps the rows of user tasks equal to the waits of a batch's instances, by comparing the waits before and after. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { newId } from '../../../base/new-id.ts';
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { hasUserTasks, type PackageModel } from '../../../definitions/model/package-model.ts';
import { DEFAULT_PRIORITY } from '../../../definitions/model/user-task.ts';
import { WITHHELD_TEXT } from '../../core/secrets/masking.ts';
import type { Part, Scope, Snapshot, Wait } from '../../core/state/snapshot.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import {
  deleteUserTasks,
  keepEndedUserTasks,
  upsertUserTasks,
  type UserTaskCompletion,
  type UserTaskDeletion,
  type UserTaskWrite,
} from '../../store/instances/user-tasks.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';
import { UserTaskNotes } from './user-task-notes.ts';

type Owner = Pick<UserTaskWrite, 'tenant' | 'module'>;

interface OpenTask {
  readonly wait: Extract<Wait, { readonly kind: 'user-task' }>;
  readonly part: Part | null;
}

interface UserTaskChanges {
  readonly upserts: readonly UserTaskWrite[];
  readonly deletions: readonly UserTaskDeletion[];
  /** The cancelled tasks of these deployments are kept too, beside the completed ones. */
  readonly keepingIds: readonly string[];
  readonly completed: readonly UserTaskCompletion[];
}

/** Call it before the history is written, to which it adds notes. It returns null if no instance can have a user task. */
export function userTaskChanges(
  works: readonly InstanceWork[],
  models: ReadonlyMap<string, PackageModel>,
): UserTaskChanges | null {
  if (!works.some(mayHaveTasks)) return null;
  const upserts: UserTaskWrite[] = [];
  const deletions: UserTaskDeletion[] = [];
  let isInUse: boolean | undefined;
  for (const work of works.filter(mayHaveTasks)) {
    const { origin, readSnapshot, snapshot, parts } = work;
    const instanceId = origin.id;
    const before = openTasks(readSnapshot, parts.asRead);
    const after = work.hasEnded ? openTasks(null, []) : openTasks(snapshot, parts.chosen('all'));
    const notedIds = noteInHistory(work, before, after, models);
    if (work.hasEnded || snapshot === null) {
      // An instance can end without its parts having been read.
      const mayHaveRows =
        before.size > 0 || (parts.mayBeStored && (isInUse ??= [...models.values()].some(hasUserTasks)));
      if (mayHaveRows) deletions.push({ instanceId, tokenId: null });
      continue;
    }
    for (const tokenId of before.keys()) if (!after.has(tokenId)) deletions.push({ instanceId, tokenId });
    for (const [tokenId, task] of after) {
      // The core replaces a wait that it changes, also in a migration.
      if (task.wait.task !== undefined && before.get(tokenId)?.wait !== task.wait)
        upserts.push(rowOf(origin, snapshot, tokenId, task, notedIds.get(tokenId)));
    }
  }
  const keepingIds =
    deletions.length === 0
      ? []
      : [...models.values()].filter(keepsEndedTasks).map((model) => model.deploymentId);
  return {
    upserts,
    deletions,
    keepingIds,
    completed: works.flatMap(completedTasks),
  };
}

function keepsEndedTasks({ processes }: PackageModel): boolean {
  return [...processes.values()].some(({ rules }) => rules.keepsEndedUserTasks);
}

function completedTasks({ origin, completedUserTasks }: InstanceWork): readonly UserTaskCompletion[] {
  return (completedUserTasks ?? []).map(({ tokenId, user, title, summary }) => ({
    instanceId: origin.id,
    tokenId,
    user,
    title,
    summary: summary === undefined ? null : toPlainJson(summary),
  }));
}

/** Notes the tasks that have begun or ended. Returns the ids of the new ones, by their tokens. */
function noteInHistory(
  work: InstanceWork,
  before: ReadonlyMap<number, OpenTask>,
  after: ReadonlyMap<number, OpenTask>,
  models: ReadonlyMap<string, PackageModel>,
): ReadonlyMap<number, string> {
  const ids = new Map<number, string>();
  let notes: UserTaskNotes | undefined;
  for (const [moment, snapshot, tasks, others] of [
    ['ended', work.readSnapshot, before, after],
    ['begun', work.snapshot, after, before],
  ] as const) {
    for (const [tokenId, task] of tasks) {
      // A token that comes back to the same task within one batch has a new wait.
      if (snapshot === null || others.get(tokenId)?.wait.id === task.wait.id) continue;
      const { deploymentId, processId } = callsAround(snapshot, task.part, tokenId)[0]?.called ?? snapshot;
      const hasSettings = models.get(deploymentId)?.processes.get(processId)?.rules.notesUserTasks === true;
      if (!hasSettings && task.wait.task === undefined) continue;
      if (moment === 'begun' && !before.has(tokenId)) ids.set(tokenId, newId());
      const row = rowOf(work.origin, snapshot, tokenId, task, ids.get(tokenId));
      const [scope] = scopesWithin(task.part ?? snapshot, tokenId);
      const index = scope?.kind === 'frame' ? scope.index : undefined;
      (notes ??= new UserTaskNotes(work)).add(
        moment,
        row,
        index === undefined ? undefined : index + 1,
        hasSettings,
      );
    }
  }
  return ids;
}

export function writeUserTasks(
  runner: StatementRunner,
  { upserts, deletions, keepingIds, completed }: UserTaskChanges,
): Promise<unknown>[] {
  return [
    ...(keepingIds.length + completed.length > 0
      ? [keepEndedUserTasks(runner, deletions, keepingIds, completed)]
      : []),
    ...(deletions.length > 0 ? [deleteUserTasks(runner, deletions)] : []),
    ...(upserts.length > 0 ? [upsertUserTasks(runner, upserts)] : []),
  ];
}

/** Returns a row for each user task of an instance. The snapshot must have all its parts. */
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

/** Returns the open user tasks by the ids of their tokens. */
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
  id: string | null = null,
): UserTaskWrite {
  const calls = callsAround(snapshot, part, tokenId);
  const { deploymentId, processId } = calls[0]?.called ?? snapshot;
  const facts = wait.task ?? {};
  return {
    id: wait.taskId ?? id,
    instanceId: snapshot.instanceId,
    tokenId,
    partId: part?.id ?? null,
    callId: calls.find(({ called }) => called?.isInstance === true)?.id ?? 0,
    tenant,
    module,
    deploymentId,
    processId,
    elementId: wait.elementId,
    name: facts.titleHiddenBy === undefined ? (facts.title ?? null) : WITHHELD_TEXT,
    assignee: facts.assignee ?? null,
    candidateUsers: facts.candidateUsers ?? [],
    candidateGroups: facts.candidateGroups ?? [],
    excludedUsers: facts.excludedUsers ?? null,
    dueAt: facts.due === undefined ? null : new Date(facts.due),
    followUpAt: facts.followUp === undefined ? null : new Date(facts.followUp),
    priority: facts.priority ?? DEFAULT_PRIORITY,
    formKey: facts.formKey ?? null,
  };
}

/** Caches an index of each snapshot's scopes. Snapshots are immutable, and one with many called processes gets many rows. */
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
  return scopesWithin(contents, tokenId).filter(({ called }) => called !== undefined);
}

function scopesWithin(contents: Snapshot | Part, tokenId: number): readonly Scope[] {
  const index = getOrAdd(indexes, contents, () => ({
    scopes: new Map(contents.scopes.map((scope) => [scope.id, scope])),
    scopeIds: new Map(contents.tokens.map(({ id, scopeId }) => [id, scopeId])),
  }));
  let scope = index.scopes.get(index.scopeIds.get(tokenId) ?? 0);
  const scopes: Scope[] = [];
  for (; scope !== undefined; scope = index.scopes.get(scope.parentId ?? -1)) scopes.push(scope);
  return scopes;
}
