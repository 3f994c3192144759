/** Shows the instances of an export's page. It hides nothing itself: the views of an instance, a history and a user task do. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { marksOf, type ProcessOf } from '../../../../engine/core/secrets/snapshot-marks.ts';
import { processesOf } from '../../../../engine/intake/instance-secrets.ts';
import type { NextEnds } from '../../../../engine/store/export/next-ends.ts';
import {
  readExportedTurns,
  readExportedUserTasks,
  type EndedUserTask,
} from '../../../../engine/store/export/records.ts';
import {
  readHistory,
  readInstances,
  type HistoryTurnRow,
  type InstanceRow,
} from '../../../../engine/store/queries/instances.ts';
import { wholeInstance, type WholeInstance } from '../../../../engine/store/queries/whole-instance.ts';
import type { Services } from '../../services.ts';
import { keptAnswerOf } from '../../user-tasks/task-summary.ts';
import { withSafeName } from '../../user-tasks/titles.ts';
import { withoutDecisionValues } from '../../views/decision-view.ts';
import { snapshotView, summaryView } from '../../views/instance-view.ts';
import { timelineOf } from '../../views/timeline.ts';
import type { SentPart } from './cursor.ts';

type Reader = Pick<Services, 'database' | 'deployments'>;

/** One part of a large instance has at most this many turns and user tasks. Each is a guess at about a page's bytes. */
const PART_TURNS = 2_000;
const PART_USER_TASKS = 500;

interface Exported {
  readonly instances: readonly object[];
  /** A piece of the history and the user tasks of an instance that is larger than a page. The instance follows its last part. */
  readonly part?: object;
  /** This is null unless the page is such a part. */
  readonly sent: SentPart | null;
}

interface Loaded extends WholeInstance {
  readonly processOf: ProcessOf;
}

/** Reads the instances after their other rows. One that is deleted meanwhile is then left out, and never shown without its history. */
export async function readExported(
  services: Reader,
  { ends, isLarge }: NextEnds,
  sent: SentPart | null,
): Promise<Exported> {
  const { database } = services;
  const ids = ends.map(({ id }) => id);
  const [firstId] = ids;
  if (firstId === undefined) return { instances: [], sent: null };
  if (sent?.instanceId === firstId) return readPart(services, sent);
  if (isLarge) return readPart(services, { instanceId: firstId, turn: 0, tokenId: -1 });
  const turns = byInstance(await readExportedTurns(database, ids));
  const tasks = byInstance(await readExportedUserTasks(database, ids, -1, null));
  const rows = new Map((await readInstances(database, ids)).map((row) => [row.id, row]));
  const instances: object[] = [];
  for (const id of ids) {
    const loaded = await load(services, rows.get(id));
    if (loaded !== null)
      instances.push(await instanceView(services, loaded, turns.get(id) ?? [], tasks.get(id) ?? []));
  }
  return { instances, sent: null };
}

/** Reads the next part of a large instance, or the instance itself once no part is left. */
async function readPart(services: Reader, sent: SentPart): Promise<Exported> {
  const { database } = services;
  const { instanceId: id } = sent;
  const turns = await readHistory(database, id, sent.turn, PART_TURNS);
  const tasks = await readExportedUserTasks(database, [id], sent.tokenId, PART_USER_TASKS);
  const turn = turns.at(-1)?.turn ?? sent.turn;
  const tokenId = tasks.at(-1)?.tokenId ?? sent.tokenId;
  const next = { instanceId: id, turn, tokenId };
  // A history is stored with its secrets hidden, so only user tasks need the instance.
  if (turns.length > 0 && tasks.length === 0)
    return { instances: [], part: { id, userTasks: [], history: historyView(turns) }, sent: next };
  const loaded = await load(services, (await readInstances(database, [id]))[0]);
  if (loaded === null) return { instances: [], sent: null };
  if (tasks.length === 0) return { instances: [await instanceView(services, loaded, [], [])], sent: null };
  const userTasks = await userTasksView(services, loaded, tasks);
  return { instances: [], part: { id, userTasks, history: historyView(turns) }, sent: next };
}

function byInstance<Row extends { readonly instanceId: string }>(rows: readonly Row[]): Map<string, Row[]> {
  const groups = new Map<string, Row[]>();
  for (const row of rows) getOrAdd(groups, row.instanceId, () => []).push(row);
  return groups;
}

async function load(services: Reader, row: InstanceRow | undefined): Promise<Loaded | null> {
  const whole = row === undefined ? null : await wholeInstance(services.database, row);
  return whole && { ...whole, processOf: await processesOf(services, whole.snapshot) };
}

async function instanceView(
  services: Reader,
  loaded: Loaded,
  turns: readonly HistoryTurnRow[],
  tasks: readonly EndedUserTask[],
): Promise<object> {
  const { summary, snapshot, processOf } = loaded;
  const { elementIds, failure, incident, ...fields } = summaryView(summary, []);
  const { tokens, scopes, waits, interruptedCalls, ...variables } = snapshotView(snapshot, processOf);
  return {
    ...fields,
    version: (await services.deployments.model(summary.deploymentId))?.identity.version ?? null,
    ...variables,
    userTasks: await userTasksView(services, loaded, tasks),
    history: historyView(turns),
  };
}

function historyView(turns: readonly HistoryTurnRow[]): readonly object[] {
  const page = { turns, openTasks: [], incidents: [], after: -Infinity, until: Infinity };
  return timelineOf(page).map(withoutDecisionValues);
}

async function userTasksView(
  services: Reader,
  { snapshot, processOf }: Loaded,
  tasks: readonly EndedUserTask[],
): Promise<readonly object[]> {
  if (tasks.length === 0) return [];
  const marks = marksOf(snapshot, processOf);
  const views: object[] = [];
  for (const task of tasks) {
    const { id, processId, elementId, assignee, outcome, completedBy, createdAt, endedAt } = task;
    const { name } = await withSafeName(services, task);
    const process = (await services.deployments.model(task.deploymentId))?.processes.get(processId);
    const answer = process === undefined ? [] : keptAnswerOf(task.summary, marks, process);
    views.push({
      id,
      processId,
      elementId,
      name,
      assignee,
      outcome,
      completedBy,
      createdAt,
      endedAt,
      answer,
    });
  }
  return views;
}
