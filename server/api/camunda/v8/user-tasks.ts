/** Camunda 8's `user-tasks` resource. An open task is always in the state `CREATED`, even while a listener runs. */
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import type { Value } from '../../../../definitions/data/values/value.ts';
import {
  CORRECTED_SETTINGS,
  isUserName,
  USER_TASK_SETTINGS,
} from '../../../../definitions/model/user-task.ts';
import { WITHHELD_TEXT } from '../../../../engine/core/secrets/masking.ts';
import type { Scope } from '../../../../engine/ports/scope.ts';
import type {
  UserTaskFilter,
  UserTaskOutcome,
  UserTaskPageRequest,
  UserTaskRow,
} from '../../../../engine/store/queries/user-tasks.ts';
import { noContent, type Answer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { findTaskForm } from '../../user-tasks/task-form.ts';
import type { TaskReading } from '../../user-tasks/task-reading.ts';
import { taskNotFound, UserTasks } from '../../user-tasks/user-tasks.ts';
import { activeElementsOf } from '../shared/active-elements.ts';
import { type CamundaCall } from '../shared/camunda-route.ts';
import { clientIdOf, resolveInstance } from '../shared/instance-ids.ts';
import { idOfVariable } from '../shared/lists/variables.ts';
import { answerOf, pageAnswer, versionFor, type Owner } from './answers.ts';
import { commonVersionOf, definitionOf, formVersionOf, processOfKey } from './definitions.ts';
import { keyOf } from './keys.ts';
import { idOfToken } from './operations/active-element-instances.ts';
import { route, command } from './protocol.ts';
import { optionalBody, RequestBody, requiredBody } from './request-body.ts';
import { dateOf, MAX_COUNTED, readPage, readSort, shownCursor, textTest } from './search.ts';
import { idOfKey } from './short-keys.ts';
import { tenantIdOf, tenantOf } from './tenants.ts';
import { variableView } from './variables.ts';

const PATH = 'user-tasks/{userTaskKey}';
const FILTERS = [
  'state',
  'assignee',
  'candidateGroup',
  'candidateUser',
  'elementId',
  'tenantId',
  'dueDate',
  'userTaskKey',
  'processDefinitionId',
  'processDefinitionKey',
  'processInstanceKey',
];

const OUTCOMES = { CREATED: 'open', COMPLETED: 'completed', CANCELED: 'canceled' } as const;

const reading = { grant: 'user-tasks:read', checksScope: true } as const;
const working = { grant: 'user-tasks:work', checksScope: true } as const;
const SEARCH = ['filter', 'sort', 'page'];
const assignment = requiredBody(['assignee', 'allowOverride', 'action']);

export const userTaskRoutes = [
  route('POST', 'user-tasks/search', { ...reading, body: optionalBody(SEARCH) }, search),
  route('GET', PATH, reading, getTask),
  route('GET', `${PATH}/form`, reading, getForm),
  route('POST', `${PATH}/variables/search`, { ...reading, body: optionalBody(SEARCH) }, searchVariables),
  command(
    'PATCH',
    PATH,
    { ...working, grant: 'instances:write', body: requiredBody(['changeset', 'action']) },
    update,
  ),
  command('POST', `${PATH}/assignment`, { ...working, body: assignment }, assign),
  command('DELETE', `${PATH}/assignee`, working, async (services, call) =>
    new UserTasks(services, call).unclaim(await taskIdOf(services, call)),
  ),
  command(
    'POST',
    `${PATH}/completion`,
    { ...working, body: optionalBody(['variables', 'action']) },
    complete,
  ),
];

async function getTask(services: Services, call: CamundaCall): Promise<Answer> {
  const [tasks, id] = [new UserTasks(services, call), await taskIdOf(services, call)];
  const filter = { ids: [id], outcomes: Object.values(OUTCOMES) };
  const [task] = (await tasks.list(filter, { order: 'created', limit: 1, cursor: null })).rows;
  if (task === undefined) throw taskNotFound(id);
  const isHidden = task.name === WITHHELD_TEXT && task.outcome === 'open';
  const { title = task.name } = isHidden ? await tasks.open(task) : {};
  return answerOf(services, call, ownerOf(task), await taskView(services, { ...task, name: title }));
}

function ownerOf({ deploymentId, instanceId }: UserTaskRow): Owner {
  return { deploymentId, rootId: instanceId };
}

async function read(services: Services, call: CamundaCall): Promise<[UserTaskRow, TaskReading]> {
  const tasks = new UserTasks(services, call);
  const task = await tasks.find(await taskIdOf(services, call));
  return [task, await tasks.read(task)];
}

async function getForm(services: Services, call: CamundaCall): Promise<Answer> {
  const [task, { form }] = await read(services, call);
  const model =
    (await findTaskForm(services, task))?.model ?? (await services.deployments.model(task.deploymentId));
  if (form === null || model === null) return noContent;
  // The schema is an object in the description of 8.8, and text in that of 8.9.
  const isObject = versionFor(services, call) === '8.8';
  const { key, version } = formVersionOf(model, form.id, await commonVersionOf(services, model));
  return answerOf(services, call, ownerOf(task), {
    tenantId: tenantIdOf(task.tenant),
    formId: form.id,
    formKey: key,
    schema: isObject ? form.schema : toPlainJson(form.schema),
    version,
  });
}

async function searchVariables(services: Services, call: CamundaCall<RequestBody>): Promise<Answer> {
  for (const name of SEARCH)
    call.body.refuseUnlessEmpty(name, 'is not supported: the response has all variables');
  const [task, taskReading] = await read(services, call);
  const { scopes, snapshot } = taskReading;
  const { shown } = await new UserTasks(services, call).open(task, taskReading);
  const { tenant, instanceId: rootId, callId } = task;
  const place = { tenant, rootId, callId, instanceId: clientIdOf(rootId, callId) };
  const { ownerOf: elementWith, elementOf } = activeElementsOf(snapshot, callId);
  const idOfOwner = (scopeId: number): string => {
    const element = elementWith(scopeId);
    if (element === null) return place.instanceId;
    return element === elementOf(task.tokenId) ? task.id : idOfToken(place.instanceId, element.tokenId);
  };
  const views = Object.entries(shown).map(([name, value]) => {
    const scopeId = scopes.find(({ variables }) => Object.hasOwn(variables, name))?.id ?? callId;
    const variable = {
      id: idOfVariable(place, scopeId, name),
      scopeIds: [idOfOwner(scopeId)],
      name,
      value,
      ...place,
    };
    return [ownerOf(task), { isTruncated: false, ...variableView(variable) }] as const;
  });
  return pageAnswer(services, call, views, {
    totalItems: views.length,
    hasMoreTotalItems: false,
    endCursor: undefined,
  });
}

async function assign(services: Services, call: CamundaCall<RequestBody>): Promise<unknown> {
  const [tasks, assignee] = [new UserTasks(services, call), call.body.text('assignee')];
  if (!isUserName(assignee))
    throw call.body.refusal(
      'assignee',
      'must be at most 255 printable characters, without spaces around them',
    );
  const isClaim = call.body.optionalBoolean('allowOverride') === false;
  const id = await taskIdOf(services, call);
  return isClaim ? tasks.claim(id, assignee) : tasks.assign(id, assignee);
}

/** Null keeps a setting. An empty date or list clears it. */
async function update(services: Services, call: CamundaCall<RequestBody>): Promise<void> {
  const names = Object.entries(CORRECTED_SETTINGS).filter(([name]) => name !== 'assignee');
  const changeset = call.body.object(
    'changeset',
    names.map(([name]) => name),
  );
  const settings = names
    .filter(([name]) => changeset.has(name))
    .map(([name, setting]) => {
      const [given, { read, wanted }] = [changeset.raw(name) as Value, USER_TASK_SETTINGS[setting]];
      const fact = given === '' ? null : read(given, () => NaN);
      if (fact === undefined)
        throw changeset.refusal(name, `must be ${name.endsWith('Date') ? 'a date and time' : wanted}`);
      return [setting, fact] as const;
    });
  const tasks = new UserTasks(services, call);
  await tasks.update(await tasks.find(await taskIdOf(services, call)), {
    settings: Object.fromEntries(settings),
  });
}

async function complete(services: Services, call: CamundaCall<RequestBody>): Promise<unknown> {
  const tasks = new UserTasks(services, call);
  return tasks.complete(await taskIdOf(services, call), {
    variables: call.body.variables(),
    isFormOptional: true,
  });
}

async function taskIdOf(
  { database }: Services,
  { params: { userTaskKey = '' } }: CamundaCall,
): Promise<string> {
  const id = await idOfKey(database, userTaskKey);
  if (id === null) throw taskNotFound(userTaskKey);
  return id;
}

async function search(services: Services, call: CamundaCall<RequestBody>): Promise<Answer> {
  const { body, scope } = call;
  const tasks = new UserTasks(services, call);
  const filter = await readFilter(
    services,
    scope,
    new RequestBody(body.raw('filter') ?? {}, FILTERS, 'filter'),
  );
  const { rows, nextCursor } = await tasks.list(filter, taskPageOf(body));
  const count = await tasks.count(filter, MAX_COUNTED + 1);
  const views = [];
  for (const task of rows) views.push([ownerOf(task), await taskView(services, task)] as const);
  return pageAnswer(services, call, views, {
    totalItems: Math.min(count, MAX_COUNTED),
    hasMoreTotalItems: count > MAX_COUNTED,
    endCursor: nextCursor === null ? undefined : shownCursor(nextCursor),
  });
}

function taskPageOf(body: RequestBody): UserTaskPageRequest {
  const [sort] = readSort(
    body,
    { creationDate: 'created', completionDate: 'ended', dueDate: 'due', priority: 'priority' } as const,
    1,
  );
  const { field: order = 'created', isDescending = false } = sort ?? {};
  return { ...readPage(body), order, isReversed: isDescending !== (order === 'priority') };
}

async function readFilter(services: Services, scope: Scope, filter: RequestBody): Promise<UserTaskFilter> {
  const operators = (name: string, known: readonly string[]): RequestBody => {
    const given = filter.raw(name) ?? {};
    return new RequestBody(typeof given === 'string' ? { $eq: given } : given, known, `filter.${name}`);
  };
  const equal = (name: string, known = ['$eq']): string | null => {
    const text = operators(name, known).optionalText('$eq');
    if (text?.includes('\0') === true || text?.isWellFormed() === false)
      throw filter.refusal(name, 'holds a character that cannot be stored');
    return text;
  };
  const listed = (text: string | null): readonly string[] | null => (text === null ? null : [text]);
  const idIn = async (name: string): Promise<string | null> => {
    const key = equal(name);
    const found = key === null ? null : await idOfKey(services.database, key);
    if (key !== null && found === null) throw filter.refusal(name, 'is not a key');
    return found;
  };
  const [id, instanceId] = [await idIn('userTaskKey'), await idIn('processInstanceKey')];
  const [definitionKey, processId, tenantId] = [
    equal('processDefinitionKey'),
    equal('processDefinitionId'),
    equal('tenantId'),
  ];
  const definition = definitionKey === null ? null : await processOfKey(services, definitionKey, scope);
  const isOtherProcess = definition !== null && processId !== null && processId !== definition.processId;
  const instance = typeof instanceId === 'string' ? await resolveInstance(services.database, instanceId) : {};
  const due = operators('dueDate', ['$gt', '$gte', '$lt', '$lte']);
  return {
    ids: listed(id),
    outcomes: outcomesOf(filter),
    ...instance,
    deploymentIds: definition?.deploymentIds ?? null,
    processIds: isOtherProcess || instance === null ? [] : listed(definition?.processId ?? processId),
    elementId: equal('elementId'),
    tenants: listed(tenantId === null ? null : tenantOf('filter.tenantId', tenantId)),
    assignee: equal('assignee', ['$eq', '$exists']),
    assigned: operators('assignee', ['$eq', '$exists']).optionalBoolean('$exists'),
    candidateUser: equal('candidateUser'),
    candidateGroups: listed(equal('candidateGroup')),
    dueBefore: tightest(Math.min, boundOf(due, '$lt', 0), boundOf(due, '$lte', 1)),
    dueAfter: tightest(Math.max, boundOf(due, '$gt', 0), boundOf(due, '$gte', -1)),
  };
}

function outcomesOf(filter: RequestBody): readonly UserTaskOutcome[] {
  const isWanted = textTest(filter, 'state');
  return Object.entries(OUTCOMES).flatMap(([state, outcome]) => (isWanted(state) ? [outcome] : []));
}

/** A request may give both bounds of one side, and each must hold. */
function tightest(choose: (...times: number[]) => number, ...bounds: readonly (Date | null)[]): Date | null {
  const times = bounds.flatMap((bound) => bound?.getTime() ?? []);
  return times.length === 0 ? null : new Date(choose(...times));
}

/** Reads a bound on the due date. Due dates are whole milliseconds, so `shiftMs` turns an inclusive bound into an exclusive one. */
function boundOf(due: RequestBody, operator: string, shiftMs: number): Date | null {
  const text = due.optionalText(operator);
  if (text === null) return null;
  return new Date(dateOf(text, (why) => due.refusal(operator, why)).getTime() + shiftMs);
}

async function taskView(services: Services, task: UserTaskRow): Promise<object> {
  const { elementId, candidateGroups, candidateUsers, priority, formKey, outcome = 'open' } = task;
  const model = await services.deployments.model(task.deploymentId);
  const process = model?.processes.get(task.processId);
  const node = process?.nodes.get(elementId);
  const found = await findTaskForm(services, task);
  const marks = process?.marks?.userTasks.get(elementId);
  return {
    userTaskKey: keyOf(task.id),
    elementInstanceKey: keyOf(task.id),
    processInstanceKey: keyOf(clientIdOf(task.instanceId, task.callId)),
    rootProcessInstanceKey: keyOf(task.instanceId),
    ...(await definitionOf(services, task)),
    processName: process?.name ?? undefined,
    state: outcome === 'open' ? 'CREATED' : outcome.toUpperCase(),
    elementId,
    name: (outcome === 'open' ? task.name : node?.name) ?? undefined,
    assignee: task.assignee ?? undefined,
    candidateGroups,
    candidateUsers,
    priority,
    creationDate: task.createdAt,
    completionDate: task.endedAt ?? undefined,
    dueDate: task.dueAt ?? undefined,
    followUpDate: task.followUpAt ?? undefined,
    externalFormReference: found && marks?.formId ? undefined : (formKey ?? undefined),
    formKey: found ? formVersionOf(found.model, found.form.id).key : undefined,
    customHeaders: marks?.headers ?? {},
    tags: [],
    businessId: undefined,
  };
}
