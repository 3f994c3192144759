/** Camunda 7's `task` resource: user tasks. */
import { isUuid } from '../../../../base/new-id.ts';
import type { Context } from '../../../../definitions/data/values/value.ts';
import { isUserName } from '../../../../definitions/model/user-task.ts';
import { findPausedInstances } from '../../../../engine/store/outbox/pauses.ts';
import type { UserTaskRow } from '../../../../engine/store/queries/user-tasks.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { taskNotFound, UserTasks } from '../../user-tasks/user-tasks.ts';
import { asStored } from '../../views/loop-variables.ts';
import { notFound, type CamundaCall, type CamundaRoute } from '../shared/camunda-route.ts';
import { clientIdOf } from '../shared/instance-ids.ts';
import { bodyFields, type CamundaFields, queryFields } from './camunda-request.ts';
import { camundaDate, definitionIdOf, tenantIdOf } from './engine-ids.ts';
import {
  MAX_RESULTS,
  PAGE_PARAMETERS,
  readPage,
  SORT_PARAMETERS,
  type SearchCall,
} from './engine-queries.ts';
import { FILTERS, readFilter, readOrder } from './operations/user-task-search.ts';
import { route, command } from './protocol.ts';
import { isNote, readVariables, writeVariables } from './variables.ts';

const grant = 'user-tasks:read';

export const userTaskRoutes = [
  route(
    'GET',
    'task',
    { grant, query: queryFields([...FILTERS, ...PAGE_PARAMETERS, ...SORT_PARAMETERS]) },
    list,
  ),
  route(
    'POST',
    'task',
    { grant, query: queryFields(PAGE_PARAMETERS), body: bodyFields([...FILTERS, 'sorting']) },
    list,
  ),
  route('GET', 'task/count', { grant, showsNoPayloads: true, query: queryFields(FILTERS) }, count),
  route(
    'POST',
    'task/count',
    { grant, showsNoPayloads: true, body: bodyFields([...FILTERS, 'sorting']) },
    count,
  ),
  get('', [], async (task, tasks, _query, services) => {
    const { title = task.name, description } = await tasks.open(task);
    const pausedIds = await findPausedInstances(services.database, [task.instanceId]);
    return taskView(services, { ...task, name: title }, description, pausedIds);
  }),
  get('/variables', ['deserializeValues'], variablesOf),
  route(
    'GET',
    'task/{id}/variables/{name}',
    { grant, checksScope: true, query: queryFields(['deserializeValue']) },
    getVariable,
  ),
  get('/form-variables', ['deserializeValues', 'variableNames'], variablesOf),
  get('/form', [], ({ formKey }) => ({ key: formKey, camundaFormRef: null, contextPath: null })),
  get('/deployed-form', [], async (task, tasks) => {
    const { form } = await tasks.read(task);
    if (form === null) throw notFound(`The task ${task.id} has no form in its deployment`);
    return form.schema;
  }),
  get('/identity-links', [], ({ assignee, candidateUsers, candidateGroups }) => [
    ...(assignee === null ? [] : [{ userId: assignee, groupId: null, type: 'assignee' }]),
    ...candidateUsers.map((userId) => ({ userId, groupId: null, type: 'candidate' })),
    ...candidateGroups.map((groupId) => ({ userId: null, groupId, type: 'candidate' })),
  ]),
  post('claim', ['userId'], (tasks, id, body) =>
    body.has('userId') ? tasks.claim(id, userOf(body)) : tasks.unclaim(id),
  ),
  post('assignee', ['userId'], (tasks, id, body) =>
    body.has('userId') ? tasks.assign(id, userOf(body)) : tasks.unclaim(id),
  ),
  post('unclaim', [], (tasks, id) => tasks.unclaim(id)),
  post('complete', ['variables', 'withVariablesInReturn'], complete),
  post('submit-form', ['variables', 'withVariablesInReturn'], complete),
];

function get(
  path: string,
  known: readonly string[],
  answer: (task: UserTaskRow, tasks: UserTasks, query: CamundaFields, services: Services) => unknown,
): CamundaRoute {
  const options = { grant, checksScope: true, query: queryFields(known) } as const;
  return route('GET', `task/{id}${path}`, options, async (services, call) => {
    const tasks = new UserTasks(services, call);
    return jsonAnswer(200, await answer(await tasks.find(userTaskIdOf(call)), tasks, call.query, services));
  });
}

function post(
  path: string,
  known: readonly string[],
  act: (tasks: UserTasks, id: string, body: CamundaFields) => Promise<unknown>,
): CamundaRoute {
  const options = { grant: 'user-tasks:work', checksScope: true, body: bodyFields(known) } as const;
  return command('POST', `task/{id}/${path}`, options, (services, call) =>
    act(new UserTasks(services, call), userTaskIdOf(call), call.body),
  );
}

async function shownVariables(tasks: UserTasks, task: UserTaskRow): Promise<Context> {
  const reading = await tasks.read(task);
  return { ...(await tasks.open(task, reading)).shown, ...reading.loopVariables };
}

async function variablesOf(task: UserTaskRow, tasks: UserTasks, query: CamundaFields): Promise<object> {
  const names = query.texts('variableNames');
  return writeVariables(
    await shownVariables(tasks, task),
    names && new Set(names),
    query.flag('deserializeValues') === true,
  );
}

async function getVariable(services: Services, call: CamundaCall<unknown, CamundaFields>): Promise<Answer> {
  const { name = '' } = call.params;
  const tasks = new UserTasks(services, call);
  const shown = await shownVariables(tasks, await tasks.find(userTaskIdOf(call)));
  const deserialises = call.query.flag('deserializeValue') === true;
  const [variable] = Object.values(writeVariables(shown, new Set([name]), deserialises));
  if (variable === undefined) throw notFound(`task variable with name ${name.slice(0, 200)} does not exist`);
  return jsonAnswer(200, variable);
}

/** The task is read only if the client has sent a variable of a loop. */
export async function variablesToStore(tasks: UserTasks, id: string, given: Context): Promise<Context> {
  if (!Object.keys(given).some((name) => name === 'loopCounter' || name.startsWith('nrOf'))) return given;
  return asStored(given, (await tasks.read(await tasks.find(id))).loopVariables);
}

async function complete(tasks: UserTasks, id: string, body: CamundaFields): Promise<unknown> {
  if (body.flag('withVariablesInReturn') === true)
    throw body.refuse('withVariablesInReturn', 'is not supported; read the variables of the instance');
  const variables = await variablesToStore(tasks, id, readVariables(body.raw('variables'), 'variables'));
  const notes = Object.fromEntries(Object.entries(variables).filter(([name]) => isNote(name)));
  const values = Object.fromEntries(Object.entries(variables).filter(([name]) => !isNote(name)));
  return tasks.complete(id, { variables: values, notes, isFormOptional: true });
}

export function userTaskIdOf({ params: { id = '' } }: CamundaCall): string {
  if (!isUuid(id)) throw taskNotFound(id);
  return id.toLowerCase();
}

function userOf(body: CamundaFields): string {
  const name = body.text('userId') ?? '';
  if (!isUserName(name))
    throw body.refuse('userId', 'must be at most 255 printable characters, without spaces around them');
  return name;
}

async function count(services: Services, call: SearchCall): Promise<Answer> {
  const tasks = new UserTasks(services, call);
  return jsonAnswer(200, {
    count: await tasks.count(await readFilter(services, tasks, call.body ?? call.query), null),
  });
}

async function list(services: Services, call: SearchCall): Promise<Answer> {
  const fields = call.body ?? call.query;
  const tasks = new UserTasks(services, call);
  const { offset, limit } = readPage(call.query);
  const page = { offset, limit: limit ?? MAX_RESULTS, cursor: null, ...readOrder(fields) };
  const { rows, nextCursor } = await tasks.list(await readFilter(services, tasks, fields), page);
  if (limit === null && nextCursor !== null)
    throw call.query.refuse('maxResults', `is needed: more than ${MAX_RESULTS} tasks match`);
  const instanceIds = rows.map(({ instanceId }) => instanceId);
  const pausedIds = await findPausedInstances(services.database, instanceIds);
  return jsonAnswer(200, await Promise.all(rows.map((task) => taskView(services, task, null, pausedIds))));
}

async function taskView(
  { deployments }: Services,
  task: UserTaskRow,
  description: string | null,
  pausedIds: ReadonlySet<string>,
): Promise<object> {
  const { id, name, assignee, priority, formKey, dueAt, followUpAt } = task;
  const instanceId = clientIdOf(task.instanceId, task.callId);
  const version = (await deployments.lazyModel(task.deploymentId))?.identity.version ?? 'unknown';
  return {
    id,
    name,
    assignee,
    created: camundaDate(task.createdAt),
    due: dueAt && camundaDate(dueAt),
    followUp: followUpAt && camundaDate(followUpAt),
    description,
    executionId: instanceId,
    priority,
    processDefinitionId: definitionIdOf(task, { version }),
    processInstanceId: instanceId,
    taskDefinitionKey: task.elementId,
    formKey,
    tenantId: tenantIdOf(task.tenant),
    suspended: pausedIds.has(task.instanceId),
    owner: null,
    delegationState: null,
    parentTaskId: null,
  };
}
