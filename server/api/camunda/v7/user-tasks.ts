/** Camunda 7's `task` resource: user tasks. */
import { isUuid } from '../../../../base/new-id.ts';
import { parseZonedTime } from '../../../../definitions/model/time/calendar-text.ts';
import { isUserName } from '../../../../definitions/model/user-task.ts';
import type {
  UserTaskFilter,
  UserTaskPageRequest,
  UserTaskRow,
} from '../../../../engine/store/queries/user-tasks.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { taskNotFound, UserTasks } from '../../user-tasks/user-tasks.ts';
import { notFound, type CamundaCall, type CamundaRoute } from '../shared/camunda-route.ts';
import { clientIdOf, resolveInstance } from '../shared/instance-ids.ts';
import { bodyFields, CamundaFields, queryFields } from './camunda-request.ts';
import { camundaDate, definitionIdOf, parseDefinitionId, tenantIdOf } from './engine-ids.ts';
import {
  MAX_RESULTS,
  PAGE_PARAMETERS,
  readPage,
  SORT_PARAMETERS,
  TENANT_PARAMETERS,
  tenantsOf,
  inAll,
  type SearchCall,
} from './engine-queries.ts';
import { route, command } from './protocol.ts';
import { isNote, readVariables, writeVariables } from './variables.ts';

const FILTERS = [
  ...[
    'taskId',
    'processInstanceId',
    'processDefinitionId',
    'processDefinitionKey',
    'processDefinitionKeyIn',
    'taskDefinitionKey',
  ],
  ...[
    'assignee',
    'assigned',
    'unassigned',
    'candidateUser',
    'candidateGroup',
    'candidateGroups',
    'includeAssignedTasks',
  ],
  ...['dueBefore', 'dueAfter', 'active', ...TENANT_PARAMETERS],
];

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
  get('', [], async (task, tasks, _query, services) =>
    taskView(services, task, (await tasks.read(task)).description),
  ),
  get('/variables', ['deserializeValues'], variablesOf),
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

async function variablesOf(task: UserTaskRow, tasks: UserTasks, query: CamundaFields): Promise<object> {
  const names = query.texts('variableNames');
  const { shown } = await tasks.read(task);
  return writeVariables(shown, names && new Set(names), query.flag('deserializeValues') === true);
}

function complete(tasks: UserTasks, id: string, body: CamundaFields): Promise<unknown> {
  if (body.flag('withVariablesInReturn') === true)
    throw body.refuse('withVariablesInReturn', 'is not supported; read the variables of the instance');
  const variables = readVariables(body.raw('variables'), 'variables');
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
  const filter = await readFilter(services, call.body ?? call.query);
  return jsonAnswer(200, { count: await new UserTasks(services, call).count(filter, null) });
}

async function list(services: Services, call: SearchCall): Promise<Answer> {
  const [fields, sorting] =
    call.body === undefined ? [call.query, call.query] : [call.body, sortingOf(call.body)];
  const { offset, limit } = readPage(call.query);
  const page = { offset, limit: limit ?? MAX_RESULTS, cursor: null, ...readOrder(sorting) };
  const { rows, nextCursor } = await new UserTasks(services, call).list(
    await readFilter(services, fields),
    page,
  );
  if (limit === null && nextCursor !== null)
    throw call.query.refuse('maxResults', `is needed: more than ${MAX_RESULTS} tasks match`);
  return jsonAnswer(200, await Promise.all(rows.map((task) => taskView(services, task, null))));
}

function sortingOf(body: CamundaFields): CamundaFields {
  const sorting = body.raw('sorting') ?? [];
  if (!Array.isArray(sorting) || sorting.length > 1)
    throw body.refuse('sorting', 'must be a list of at most one entry');
  return new CamundaFields(sorting[0] ?? {}, SORT_PARAMETERS, 'sorting.');
}

function readOrder(fields: CamundaFields): Pick<UserTaskPageRequest, 'order' | 'isReversed'> {
  const [by, direction] = [fields.text('sortBy') ?? 'created', fields.text('sortOrder') ?? 'asc'];
  if (direction !== 'asc' && direction !== 'desc') throw fields.refuse('sortOrder', 'must be asc or desc');
  if (by === 'priority') return { order: by, isReversed: direction === 'asc' };
  if (!['created', 'id', 'dueDate'].includes(by))
    throw fields.refuse('sortBy', 'must be one of created, id, dueDate, priority');
  return { order: by === 'dueDate' ? 'due' : 'created', isReversed: direction === 'desc' };
}

/** As in Camunda, a query for candidates leaves out assigned tasks unless it asks for them. */
async function readFilter({ database }: Services, fields: CamundaFields): Promise<UserTaskFilter> {
  const [id, instanceId] = [fields.text('taskId'), fields.text('processInstanceId')];
  const instance = instanceId === null ? {} : await resolveInstance(database, instanceId);
  const definitionId = fields.text('processDefinitionId');
  const definition = definitionId === null ? null : parseDefinitionId(definitionId);
  const [isAssigned, isUnassigned] = [fields.flag('assigned') === true, fields.flag('unassigned') === true];
  const isForCandidates = ['candidateUser', 'candidateGroup', 'candidateGroups'].some((name) =>
    fields.has(name),
  );
  const isFree = isUnassigned || (isForCandidates && fields.flag('includeAssignedTasks') !== true);
  fields.flag('active');
  const isImpossible =
    (id !== null && !isUuid(id)) ||
    instance === null ||
    (definitionId !== null && definition === null) ||
    (isAssigned && isFree);
  if (isImpossible) return { processIds: [] };
  const group = fields.text('candidateGroup');
  const groups = [...(group === null ? [] : [group]), ...(fields.texts('candidateGroups') ?? [])];
  const processIds = inAll(
    definition?.processId,
    fields.text('processDefinitionKey'),
    fields.texts('processDefinitionKeyIn'),
  );
  return {
    ids: inAll(id),
    ...instance,
    deploymentId: definition?.deploymentId ?? null,
    processIds,
    elementId: fields.text('taskDefinitionKey'),
    tenants: tenantsOf(fields),
    assignee: fields.text('assignee'),
    assigned: isAssigned || isFree ? isAssigned : null,
    candidateUser: fields.text('candidateUser'),
    candidateGroups: group === null && !fields.has('candidateGroups') ? null : groups,
    dueBefore: dateOf(fields, 'dueBefore'),
    dueAfter: dateOf(fields, 'dueAfter'),
  };
}

function dateOf(fields: CamundaFields, name: string): Date | null {
  const text = fields.text(name);
  if (text === null) return null;
  const at = parseZonedTime(text.replace(/([+-]\d\d)(\d\d)$/, '$1:$2'), false);
  if (typeof at === 'string')
    throw fields.refuse(name, 'must be a date such as 2026-03-01T10:00:00.000+0000');
  return new Date(at.atMs);
}

async function taskView(
  { deployments }: Services,
  task: UserTaskRow,
  description: string | null,
): Promise<object> {
  const { id, name, assignee, priority, formKey, dueAt, followUpAt } = task;
  const instanceId = clientIdOf(task.instanceId, task.callId);
  const version = (await deployments.model(task.deploymentId))?.identity.version ?? 'unknown';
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
    suspended: false,
    owner: null,
    delegationState: null,
    parentTaskId: null,
  };
}
