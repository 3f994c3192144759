/** Changes of a user task: its settings, its candidates, and the variables that it sees. */
import type { Context } from '../../../../../definitions/data/values/value.ts';
import {
  USER_TASK_SETTINGS,
  type UserTaskFacts,
  type UserTaskSetting,
} from '../../../../../definitions/model/user-task.ts';
import { requirePlace } from '../../../../../engine/deployments/scope-checks.ts';
import type { UserTaskRow } from '../../../../../engine/store/queries/user-tasks.ts';
import type { BodyReader, Method } from '../../../http/route.ts';
import type { Services } from '../../../services.ts';
import { UserTasks } from '../../../user-tasks/user-tasks.ts';
import type { CamundaCall, CamundaRoute } from '../../shared/camunda-route.ts';
import { anyJson, bodyFields, requiredFields, type CamundaFields } from '../camunda-request.ts';
import { dateOf } from '../engine-queries.ts';
import { deleted, modified, put } from '../engine-variables.ts';
import { command } from '../protocol.ts';
import { userTaskIdOf, variablesToStore } from '../user-tasks.ts';

/** These fields of an update are ignored, as in Camunda, because clients send back the whole task that they have read. */
const READ_ONLY = [
  'id',
  'created',
  'lastUpdated',
  'executionId',
  'processDefinitionId',
  'processInstanceId',
  'taskDefinitionKey',
  'formKey',
  'camundaFormRef',
  'tenantId',
  'taskState',
];
const SETTINGS = ['name', 'description', 'assignee', 'due', 'followUp', 'priority'];
const link = requiredFields(['type', 'userId', 'groupId']);

export const taskUpdateRoutes = [
  change('PUT', '', requiredFields([...SETTINGS, ...READ_ONLY]), update),
  change('POST', '/identity-links', link, (tasks, task, { body }) => changeLink(tasks, task, body, true)),
  change('POST', '/identity-links/delete', link, (tasks, task, { body }) =>
    changeLink(tasks, task, body, false),
  ),
  change('POST', '/variables', bodyFields(['modifications', 'deletions']), writing(modified)),
  change('PUT', '/variables/{name}', anyJson, writing(put)),
  change(
    'DELETE',
    '/variables/{name}',
    undefined,
    writing((_body, name) => deleted(name)),
  ),
];

type Change<Body> = (
  tasks: UserTasks,
  task: UserTaskRow,
  call: CamundaCall<Body>,
  services: Services,
) => Promise<unknown>;

function change<Body>(
  method: Method,
  path: string,
  body: BodyReader<Body> | undefined,
  act: Change<Body>,
): CamundaRoute {
  const options = { grant: 'instances:write', checksScope: true, ...(body && { body }) } as const;
  return command(method, `task/{id}${path}`, options, async (services, call: CamundaCall<Body>) => {
    const tasks = new UserTasks(services, call);
    const task = await tasks.find(userTaskIdOf(call));
    requirePlace(call.scope, task);
    return act(tasks, task, call, services);
  });
}

/**
 * Updates a user task. As in Camunda, an omitted field is cleared, except the description, which lists do not show. A string that
 * comes back as it was shown is left unchanged, because it may stand for a hidden text.
 */
async function update(
  tasks: UserTasks,
  task: UserTaskRow,
  { body }: CamundaCall<CamundaFields>,
): Promise<void> {
  const [title, description] = [
    settingOf(body, 'name', 'title'),
    settingOf(body, 'description', 'description'),
  ];
  const isNewText = description !== null && description !== (await tasks.read(task)).ofReader.description;
  const settings = {
    ...(title !== task.name && { title }),
    ...(isNewText && { description }),
    assignee: settingOf(body, 'assignee', 'assignee'),
    due: dateOf(body, 'due')?.getTime() ?? null,
    followUp: dateOf(body, 'followUp')?.getTime() ?? null,
    priority: settingOf(body, 'priority', 'priority') ?? 0,
  };
  await tasks.update(task, { settings });
}

function settingOf<Setting extends UserTaskSetting>(body: CamundaFields, name: string, setting: Setting) {
  const [text, { read, wanted }] = [body.anyText(name), USER_TASK_SETTINGS[setting]];
  const fact = text === null ? null : read(text, () => NaN);
  if (fact === undefined) throw body.refuse(name, `must be ${wanted}`);
  return fact as NonNullable<UserTaskFacts[Setting]> | null;
}

function changeLink(
  tasks: UserTasks,
  task: UserTaskRow,
  body: CamundaFields,
  isAdded: boolean,
): Promise<unknown> {
  const [type, user, group] = [
    body.text('type'),
    settingOf(body, 'userId', 'assignee'),
    settingOf(body, 'groupId', 'assignee'),
  ];
  const name = user ?? group;
  if (name === null || (user !== null && group !== null))
    throw body.refuse('userId', 'or groupId must be given, and not both');
  if (type === 'assignee' && user !== null)
    return isAdded ? tasks.assign(task.id, user) : tasks.unclaim(task.id);
  if (type !== 'candidate') throw body.refuse('type', 'must be candidate, or assignee for a user');
  const setting = user === null ? 'candidateGroups' : 'candidateUsers';
  return tasks.update(task, { settings: {}, candidate: { setting, name, isAdded } });
}

function writing<Body>(changesOf: (body: Body, name: string) => Context): Change<Body> {
  return async (
    tasks,
    { id, instanceId, tokenId },
    { caller, body, params: { name = '' } },
    { instances },
  ) => {
    const variables = await variablesToStore(tasks, id, changesOf(body, name));
    if (Object.keys(variables).length === 0) return;
    await instances
      .by(caller.principal)
      .run(instanceId, { kind: 'setVariables', tokenId, variables }, 'set by a client of Camunda 7');
  };
}
