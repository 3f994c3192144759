/** Camunda's historic tasks. They are the visits of user tasks in an instance's history; an open one also has its row. */
import { getOrAdd } from '../../../../../base/get-or-add.ts';
import { DEFAULT_PRIORITY } from '../../../../../definitions/model/user-task.ts';
import type { FoundInstance } from '../../../../../engine/store/camunda/search.ts';
import { listUserTasks, type UserTaskRow } from '../../../../../engine/store/queries/user-tasks.ts';
import { withSafeName } from '../../../user-tasks/titles.ts';
import { activitiesOf, type FoundActivity } from '../../shared/lists/activity-history.ts';
import { exists, insideInstances, type Reader } from '../../shared/lists/listing.ts';
import { camundaDate } from '../engine-ids.ts';
import {
  byDefinition,
  byVariables,
  flag,
  is,
  like,
  placeOf,
  queryRoutes,
  taskNameTest,
  TENANT_FILTERS,
  time,
} from './search.ts';

type Settings = Pick<UserTaskRow, 'id' | 'name' | 'assignee' | 'priority' | 'dueAt' | 'followUpAt'>;

interface FoundTask extends FoundActivity, Settings {
  readonly activityInstanceId: string;
  readonly deleteReason: 'completed' | 'deleted' | null;
}

const tasks = insideInstances<FoundTask>(async (instance, reader) => {
  const visits = (await activitiesOf(instance, reader)).filter(
    ({ activityType }) => activityType === 'userTask',
  );
  const rows = await rowsOf(
    instance,
    reader,
    visits.filter(({ leftAt }) => leftAt === null),
  );
  return visits.map((visit) => {
    const { id, name, assignee, priority, dueAt, followUpAt } = rows.get(visit) ?? notedSettings(visit);
    const deleteReason = visit.leftAt && (visit.isCanceled ? 'deleted' : 'completed');
    return {
      ...visit,
      activityInstanceId: visit.id,
      deleteReason,
      id,
      name,
      assignee,
      priority,
      dueAt,
      followUpAt,
    };
  });
});

/** Pairs open visits with their rows. A visit whose history has no id of a task gets the oldest row that is left at its element. */
async function rowsOf(
  { rootId, callId }: FoundInstance,
  { services }: Reader,
  open: readonly FoundActivity[],
): Promise<ReadonlyMap<FoundActivity, UserTaskRow>> {
  const paired = new Map<FoundActivity, UserTaskRow>();
  if (open.length === 0) return paired;
  const unpaired = new Map<string, FoundActivity[]>();
  for (const visit of open)
    getOrAdd(unpaired, visit.task.userTaskId ?? visit.activityId, () => []).push(visit);
  const access = { all: null, own: null, person: null };
  const page = { order: 'created', limit: open.length, cursor: null } as const;
  for (const row of (await listUserTasks(services.database, access, { instanceId: rootId, callId }, page))
    .rows) {
    const visit = (unpaired.get(row.id) ?? unpaired.get(row.elementId))?.shift();
    if (visit !== undefined) paired.set(visit, await withSafeName(services, row));
  }
  return paired;
}

function notedSettings({ id, activityName, task }: FoundActivity): Settings {
  return {
    id: task.userTaskId ?? id,
    name: activityName,
    assignee: task.assignee ?? null,
    priority: task.priority ?? DEFAULT_PRIORITY,
    dueAt: task.dueAt ? new Date(task.dueAt) : null,
    followUpAt: task.followUpAt ? new Date(task.followUpAt) : null,
  };
}

export const taskHistoryRoutes = queryRoutes<FoundTask>({
  path: 'history/task',
  listing: tasks,
  filters: {
    taskId: is('id'),
    processInstanceId: is('instanceId'),
    rootProcessInstanceId: is('rootId'),
    executionId: is('instanceId'),
    processInstanceBusinessKey: is('businessKey'),
    processInstanceBusinessKeyIn: is('businessKey'),
    processDefinitionId: byDefinition,
    processDefinitionKey: is('processId'),
    activityInstanceIdIn: is('activityInstanceId'),
    taskDefinitionKey: is('activityId'),
    taskDefinitionKeyIn: is('activityId'),
    taskName: (fields, name) => [{ holds: taskNameTest(fields, name) }],
    taskNameLike: (fields, name) => [{ holds: taskNameTest(fields, name) }],
    taskAssignee: is('assignee'),
    taskAssigneeLike: like((row) => row.assignee),
    assigned: flag(exists('assignee', true)),
    unassigned: flag(exists('assignee', false)),
    taskDeleteReason: is('deleteReason'),
    finished: flag(exists('leftAt', true)),
    unfinished: flag(exists('endedAt', false), exists('leftAt', false)),
    processFinished: flag(exists('endedAt', true)),
    processUnfinished: flag(exists('endedAt', false)),
    startedBefore: time('enteredAt', '<='),
    startedAfter: time('enteredAt', '>='),
    finishedBefore: time('leftAt', '<='),
    finishedAfter: time('leftAt', '>='),
    processVariables: byVariables,
    ...TENANT_FILTERS,
  },
  orders: {
    taskId: 'id',
    activityInstanceId: 'activityInstanceId',
    processInstanceId: 'instanceId',
    executionId: 'instanceId',
    startTime: 'enteredAt',
    endTime: 'leftAt',
    duration: 'visitMs',
    taskName: 'name',
    taskDefinitionKey: 'activityId',
    assignee: 'assignee',
    dueDate: 'dueAt',
    followUpDate: 'followUpAt',
    priority: 'priority',
    deleteReason: 'deleteReason',
    tenantId: 'tenant',
  },
  view: async (row, services) => ({
    id: row.id,
    ...(await placeOf(services, row)),
    processDefinitionKey: row.processId,
    rootProcessInstanceId: row.rootId,
    activityInstanceId: row.activityInstanceId,
    taskDefinitionKey: row.activityId,
    name: row.name,
    assignee: row.assignee,
    priority: row.priority,
    due: row.dueAt && camundaDate(row.dueAt),
    followUp: row.followUpAt && camundaDate(row.followUpAt),
    startTime: camundaDate(row.enteredAt),
    endTime: row.leftAt && camundaDate(row.leftAt),
    duration: row.visitMs,
    deleteReason: row.deleteReason,
    description: null,
    owner: null,
    parentTaskId: null,
    removalTime: null,
  }),
});
