/** Camunda 8's `user-tasks` resource. Only open tasks exist, so every task is in the state `CREATED`. */
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import type { Value } from '../../../../definitions/data/values/value.ts';
import { parseZonedTime } from '../../../../definitions/model/time/calendar-text.ts';
import {
  CORRECTED_SETTINGS,
  isUserName,
  USER_TASK_SETTINGS,
} from '../../../../definitions/model/user-task.ts';
import type { Scope } from '../../../../engine/ports/scope.ts';
import type {
  UserTaskFilter,
  UserTaskPageRequest,
  UserTaskRow,
} from '../../../../engine/store/queries/user-tasks.ts';
import { jsonAnswer, noContent, type Answer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import type { TaskReading } from '../../user-tasks/task-reading.ts';
import { taskNotFound, UserTasks } from '../../user-tasks/user-tasks.ts';
import type { CamundaCall } from '../shared/camunda-route.ts';
import { clientIdOf, resolveInstance } from '../shared/instance-ids.ts';
import { versionNumberOf } from '../shared/live-definitions.ts';
import { definitionOf, processOfKey } from './definitions.ts';
import { idOf, keyOf } from './keys.ts';
import { route, command } from './protocol.ts';
import { optionalBody, RequestBody, requiredBody } from './request-body.ts';
import { MAX_COUNTED, readPage, readSort, shownCursor } from './search.ts';
import { tenantIdOf, tenantOf } from './tenants.ts';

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

const reading = { grant: 'user-tasks:read', checksScope: true } as const;
const working = { grant: 'user-tasks:work', checksScope: true } as const;
const SEARCH = ['filter', 'sort', 'page'];
const assignment = requiredBody(['assignee', 'allowOverride', 'action']);

export const userTaskRoutes = [
  route('POST', 'user-tasks/search', { ...reading, body: optionalBody(SEARCH) }, search),
  route('GET', PATH, reading, async (services, call) =>
    jsonAnswer(200, await taskView(services, (await read(services, call))[0])),
  ),
  route('GET', `${PATH}/form`, reading, getForm),
  route('POST', `${PATH}/variables/search`, { ...reading, body: optionalBody(SEARCH) }, searchVariables),
  command(
    'PATCH',
    PATH,
    { ...working, grant: 'instances:write', body: requiredBody(['changeset', 'action']) },
    update,
  ),
  command('POST', `${PATH}/assignment`, { ...working, body: assignment }, assign),
  command('DELETE', `${PATH}/assignee`, working, (services, call) =>
    new UserTasks(services, call).unclaim(taskIdOf(call)),
  ),
  command(
    'POST',
    `${PATH}/completion`,
    { ...working, body: optionalBody(['variables', 'action']) },
    complete,
  ),
];

async function read(services: Services, call: CamundaCall): Promise<[UserTaskRow, TaskReading]> {
  const tasks = new UserTasks(services, call);
  const task = await tasks.find(taskIdOf(call));
  return [task, await tasks.read(task)];
}

async function getForm(services: Services, call: CamundaCall): Promise<Answer> {
  const [{ tenant, deploymentId }, { form }] = await read(services, call);
  if (form === null) return noContent;
  const version = await versionNumberOf(services, deploymentId);
  const schema = toPlainJson(form.schema);
  return jsonAnswer(200, { tenantId: tenantIdOf(tenant), formId: form.id, schema, version });
}

async function searchVariables(services: Services, call: CamundaCall<RequestBody>): Promise<Answer> {
  for (const name of SEARCH)
    call.body.refuseUnlessEmpty(name, 'is not supported: the response has all variables');
  const [{ tenant, instanceId, callId }, { shown }] = await read(services, call);
  const common = {
    tenantId: tenantIdOf(tenant),
    processInstanceKey: keyOf(clientIdOf(instanceId, callId)),
    isTruncated: false,
  };
  const items = Object.entries(shown).map(([name, value]) => ({
    name,
    value: toPlainJson(value),
    ...common,
  }));
  return jsonAnswer(200, { items, page: { totalItems: items.length } });
}

function assign(services: Services, call: CamundaCall<RequestBody>): Promise<unknown> {
  const [tasks, assignee] = [new UserTasks(services, call), call.body.text('assignee')];
  if (!isUserName(assignee))
    throw call.body.refusal(
      'assignee',
      'must be at most 255 printable characters, without spaces around them',
    );
  const isClaim = call.body.optionalBoolean('allowOverride') === false;
  return isClaim ? tasks.claim(taskIdOf(call), assignee) : tasks.assign(taskIdOf(call), assignee);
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
  await tasks.update(await tasks.find(taskIdOf(call)), { settings: Object.fromEntries(settings) });
}

function complete(services: Services, call: CamundaCall<RequestBody>): Promise<unknown> {
  const tasks = new UserTasks(services, call);
  return tasks.complete(taskIdOf(call), { variables: call.body.variables(), isFormOptional: true });
}

function taskIdOf({ params: { userTaskKey = '' } }: CamundaCall): string {
  const id = idOf(userTaskKey);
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
  const items = [];
  for (const task of rows) items.push(await taskView(services, task));
  const page = {
    totalItems: Math.min(count, MAX_COUNTED),
    hasMoreTotalItems: count > MAX_COUNTED,
  };
  return jsonAnswer(200, {
    items,
    page: nextCursor === null ? page : { ...page, endCursor: shownCursor(nextCursor) },
  });
}

function taskPageOf(body: RequestBody): UserTaskPageRequest {
  const [sort] = readSort(
    body,
    { creationDate: 'created', dueDate: 'due', priority: 'priority' } as const,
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
  const [id, instanceId] = ['userTaskKey', 'processInstanceKey'].map((name) => {
    const key = equal(name);
    const found = key === null ? null : idOf(key);
    if (key !== null && found === null) throw filter.refusal(name, 'is not a key');
    return found;
  });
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
    ids: listed(id ?? null),
    ...instance,
    deploymentId: definition?.model.deploymentId ?? null,
    processIds:
      isOtherProcess || instance === null || (equal('state') ?? 'CREATED') !== 'CREATED'
        ? []
        : listed(definition?.processId ?? processId),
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

/** A request may give both bounds of one side, and each must hold. */
function tightest(choose: (...times: number[]) => number, ...bounds: readonly (Date | null)[]): Date | null {
  const times = bounds.flatMap((bound) => bound?.getTime() ?? []);
  return times.length === 0 ? null : new Date(choose(...times));
}

/** Reads a bound on the due date. Due dates are whole milliseconds, so `shiftMs` turns an inclusive bound into an exclusive one. */
function boundOf(due: RequestBody, operator: string, shiftMs: number): Date | null {
  const text = due.optionalText(operator);
  if (text === null) return null;
  const at = parseZonedTime(text, false);
  if (typeof at === 'string') throw due.refusal(operator, 'must be a date such as 2026-03-01T10:00:00Z');
  return new Date(at.atMs + shiftMs);
}

async function taskView(services: Services, task: UserTaskRow): Promise<object> {
  const { name, assignee, elementId, candidateGroups, candidateUsers, priority, dueAt, followUpAt, formKey } =
    task;
  const optional = {
    name,
    assignee,
    dueDate: dueAt,
    followUpDate: followUpAt,
    externalFormReference: formKey,
  };
  return {
    userTaskKey: keyOf(task.id),
    elementInstanceKey: keyOf(task.id),
    processInstanceKey: keyOf(clientIdOf(task.instanceId, task.callId)),
    ...(await definitionOf(services, task)),
    state: 'CREATED',
    elementId,
    candidateGroups,
    candidateUsers,
    priority,
    creationDate: task.createdAt,
    ...Object.fromEntries(Object.entries(optional).filter(([, value]) => value !== null)),
  };
}
