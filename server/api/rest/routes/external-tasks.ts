/** Routes that show external tasks to operators. The workers' routes are in `../tasks/`. */
import { EngineError } from '../../../../base/engine-error.ts';
import * as lists from '../../../../base/operate/list-filters.ts';
import { listExternalTasks, readExternalTask } from '../../../../engine/store/queries/tasks.ts';
import { jsonAnswer } from '../../http/answer.ts';
import { taskSummaryView, taskView } from '../../views/task-view.ts';
import * as about from '../concerns.ts';
import { uuidOf } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';
import { listWorkAt } from '../steps/work-at.ts';

export const externalTaskRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'GET',
    path: '/sutra/external-tasks/topics',
    concerns: about.tasks,
    showsNoPayloads: true,
    grant: 'read',
    operationId: 'listTopics',
    tag: 'external tasks',
    summary: 'How many tasks each channel has, and how many fetches wait for them. Counts end at 10,000.',
    answers: { 200: jsonDoc('The channels, by name.', 'Topics') },
    handle: async ({ scope }, { tasks }) => jsonAnswer(200, await tasks.topics(scope)),
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/external-tasks',
    concerns: about.tasks,
    grant: 'read',
    operationId: 'listExternalTasks',
    tag: 'external tasks',
    summary: 'Lists tasks, oldest first, without their bodies.',
    query: { ...q.filters(lists.tasks), ...q.largePaging() },
    answers: { 200: jsonDoc('A page of tasks.', 'TaskPage') },
    handle: async ({ query, scope }, services) => {
      const [filter, paging] = q.splitPage(query);
      const { rows, ...rest } = await listWorkAt(services, { scope, ...filter }, paging, (elementId, page) =>
        listExternalTasks(services.database, { scope, ...filter, elementId }, page),
      );
      return jsonAnswer(200, { tasks: rows.map(taskSummaryView), ...rest });
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/external-tasks/{id}',
    concerns: about.tasks,
    grant: 'read',
    operationId: 'getExternalTask',
    tag: 'external tasks',
    summary: 'One task with its headers and body; never its lock token.',
    answers: { 200: jsonDoc('The task.', 'TaskDetail') },
    codes: ['SUTRA.EXTERNAL_TASK.NOT_FOUND'],
    params: { id: uuidOf('a task id') },
    handle: async ({ params: { id } }, { database, deployments }) => {
      const task = await readExternalTask(database, id);
      if (task !== null) return jsonAnswer(200, taskView(task, await deployments.model(task.deploymentId)));
      throw new EngineError('SUTRA.EXTERNAL_TASK.NOT_FOUND', `there is no task ${id}`, {
        attributes: { taskId: id },
      });
    },
  }),
];
