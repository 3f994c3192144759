/** Queries of external tasks: by id, lists, counts and topics. A filter that we cannot apply exactly is refused. */
import { EngineError } from '../../../../base/engine-error.ts';
import { isUuid } from '../../../../base/new-id.ts';
import { UNKNOWN } from '../../../../engine/core/secrets/mark.ts';
import { withheldText } from '../../../../engine/core/secrets/masking.ts';
import type { Scope } from '../../../../engine/ports/scope.ts';
import { businessKeysOf } from '../../../../engine/store/camunda/instances.ts';
import {
  COMPAT_TASK_ORDERS,
  countCompatTasks,
  listCompatTasks,
  listCompatTopics,
  readTaskErrors,
  type CompatTask,
  type CompatTaskFilter,
} from '../../../../engine/store/camunda/tasks.ts';
import { bytesAnswer, jsonAnswer, noContent, type Answer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { hasOldSecrets } from '../../views/old-secrets.ts';
import type { CamundaCall } from '../shared/camunda-route.ts';
import { clientIdOfTask, resolveInstances } from '../shared/instance-ids.ts';
import { bodyFields, queryFields, type CamundaFields } from './camunda-request.ts';
import { NO_TENANT, parseDefinitionId } from './engine-ids.ts';
import {
  MAX_RESULTS,
  PAGE_PARAMETERS,
  readOrders,
  readPage,
  dateOf,
  inAll,
  type SearchCall,
} from './engine-queries.ts';
import { route } from './protocol.ts';
import { taskModels } from './task-model.ts';
import { taskIdOf } from './task-request.ts';
import { taskView } from './task-view.ts';

const FILTERS = [
  'externalTaskId',
  'externalTaskIdIn',
  'topicName',
  'workerId',
  'locked',
  'notLocked',
  'active',
  'suspended',
  'withRetriesLeft',
  'noRetriesLeft',
  'lockExpirationAfter',
  'lockExpirationBefore',
  'activityId',
  'activityIdIn',
  'executionId',
  'processInstanceId',
  'processInstanceIdIn',
  'processDefinitionId',
  'tenantIdIn',
  'processDefinitionKey',
  'processDefinitionKeyIn',
  'priorityHigherThanOrEquals',
  'priorityLowerThanOrEquals',
];
const QUERY_ORDER = ['sortBy', 'sortOrder'];
const PRIORITIES = { min: -(2 ** 31), max: 2 ** 31 - 1 };

const [grant, path] = ['read', 'external-task'] as const;
const filterBody = bodyFields([...FILTERS, 'sorting']);
const topicQuery = queryFields(['withLockedTasks', 'withUnlockedTasks', 'withRetriesLeft']);

export const taskQueryRoutes = [
  route('GET', `${path}/{id}/errorDetails`, { grant }, getErrorDetails),
  route('GET', `${path}/{id}`, { grant }, getTask),
  route('GET', path, { grant, query: queryFields([...FILTERS, ...QUERY_ORDER, ...PAGE_PARAMETERS]) }, list),
  route('POST', path, { grant, query: queryFields(PAGE_PARAMETERS), body: filterBody }, list),
  route(
    'GET',
    `${path}/count`,
    { grant, showsNoPayloads: true, query: queryFields([...FILTERS, ...QUERY_ORDER]) },
    count,
  ),
  route('POST', `${path}/count`, { grant, showsNoPayloads: true, body: filterBody }, count),
  route('GET', `${path}/topic-names`, { grant, showsNoPayloads: true, query: topicQuery }, listTopicNames),
];

async function getTask(services: Services, { params, scope }: CamundaCall): Promise<Answer> {
  const [view] = await views(services, [await readTask(services, taskIdOf(params), scope)]);
  return jsonAnswer(200, view);
}

/** @throws EngineError SUTRA.EXTERNAL_TASK.NOT_FOUND */
export async function readTask({ database }: Services, id: string, scope: Scope): Promise<CompatTask> {
  const [task] = await listCompatTasks(database, { scope, ids: [id] }, { orders: [], offset: 0, limit: 1 });
  if (task !== undefined) return task;
  throw taskUnknown(id);
}

function taskUnknown(id: string): EngineError {
  return new EngineError('SUTRA.EXTERNAL_TASK.NOT_FOUND', `External task with id ${id} does not exist`);
}

async function getErrorDetails(services: Services, { params }: CamundaCall): Promise<Answer> {
  const id = taskIdOf(params);
  const errors = (await readTaskErrors(services.database, [id])).get(id);
  if (errors === undefined) throw taskUnknown(id);
  const { lastErrorDetails: reported, hiddenBy } = errors;
  const lastErrorDetails = reported === null || hiddenBy === null ? reported : withheldText(hiddenBy);
  if (lastErrorDetails === null) return noContent;
  const { instanceId, deploymentId } = await readTask(services, id, null);
  const isOld = await hasOldSecrets(services, { instanceId, deploymentId });
  return bytesAnswer(
    200,
    'text/plain; charset=utf-8',
    Buffer.from(isOld ? withheldText(UNKNOWN) : lastErrorDetails),
  );
}

async function listTopicNames({ database }: Services, { query: fields, scope }: SearchCall): Promise<Answer> {
  const [isLocked, isUnlocked] = [
    fields.flag('withLockedTasks') === true,
    fields.flag('withUnlockedTasks') === true,
  ];
  if (isLocked && isUnlocked) return jsonAnswer(200, []);
  const topics = await listCompatTopics(database, {
    scope,
    isLocked: isLocked ? true : isUnlocked ? false : null,
    hasRetries: fields.flag('withRetriesLeft') === true ? true : null,
  });
  return jsonAnswer(200, topics);
}

/** Lists external tasks. An unpaged result over `MAX_RESULTS` is refused, because a silently truncated list would be wrong. */
async function list(services: Services, { query, body, scope }: SearchCall): Promise<Answer> {
  const orders = readOrders(body ?? query, COMPAT_TASK_ORDERS);
  const { offset, limit } = readPage(query);
  const filter = await readFilter(services.database, body ?? query, scope);
  if (filter === null || limit === 0) return jsonAnswer(200, []);
  const tasks = await listCompatTasks(services.database, filter, {
    orders,
    offset,
    limit: limit ?? MAX_RESULTS + 1,
  });
  if (tasks.length > MAX_RESULTS) {
    const message = `there are more than ${String(MAX_RESULTS)} external tasks, as many as one answer holds; ask for pages with firstResult and maxResults`;
    throw new EngineError('SUTRA.COMPAT.REQUEST_INVALID', message, {
      attributes: { field: 'maxResults', limit: MAX_RESULTS },
    });
  }
  return jsonAnswer(200, await views(services, tasks));
}

async function count({ database }: Services, { query, body, scope }: SearchCall): Promise<Answer> {
  const filter = await readFilter(database, body ?? query, scope);
  return jsonAnswer(200, { count: filter === null ? 0 : await countCompatTasks(database, filter) });
}

async function views(services: Services, tasks: readonly CompatTask[]): Promise<readonly unknown[]> {
  const modelOf = await taskModels(services, tasks);
  const keys = await businessKeysOf(services.database, [...new Set(tasks.map(clientIdOfTask))]);
  return tasks.map((task) => taskView(task, modelOf(task), keys.get(clientIdOfTask(task))));
}

/** Returns null if no task can match. */
async function readFilter(
  database: Services['database'],
  fields: CamundaFields,
  scope: Scope,
): Promise<CompatTaskFilter | null> {
  const definition = definitionOf(fields);
  const ids = allowedByAll(fields, 'externalTaskId', 'externalTaskIdIn');
  const instances = allowedByAll(fields, 'processInstanceId', 'processInstanceIdIn', 'executionId');
  const processIds = allowedByAll(fields, 'processDefinitionKey', 'processDefinitionKeyIn');
  const filter: CompatTaskFilter = {
    scope,
    ids: uuids(ids),
    instances: instances && (await resolveInstances(database, instances)),
    elementIds: allowedByAll(fields, 'activityId', 'activityIdIn'),
    processIds: inAll(processIds, definition?.processId),
    deploymentId: definition?.deploymentId ?? null,
    tenants: fields.texts('tenantIdIn'),
    channel: fields.text('topicName'),
    lockOwner: fields.text('workerId'),
    isLocked: choice(fields, 'locked', 'notLocked'),
    hasRetries: choice(fields, 'withRetriesLeft', 'noRetriesLeft'),
    isHeld: choice(fields, 'suspended', 'active'),
    lockExpiresAfter: dateOf(fields, 'lockExpirationAfter'),
    lockExpiresBefore: dateOf(fields, 'lockExpirationBefore'),
    minPriority: fields.integer('priorityHigherThanOrEquals', PRIORITIES),
    maxPriority: fields.integer('priorityLowerThanOrEquals', PRIORITIES),
  };
  const isImpossible =
    definition === undefined ||
    isContradiction(fields, 'locked', 'notLocked') ||
    isContradiction(fields, 'withRetriesLeft', 'noRetriesLeft') ||
    isContradiction(fields, 'suspended', 'active') ||
    [filter.ids, filter.instances, filter.elementIds, filter.processIds].some((list) => list?.length === 0);
  return isImpossible ? null : { ...filter, tenants: withoutDefault(filter.tenants ?? null) };
}

/** Returns null if the query names no definition, and undefined if its id is malformed. */
function definitionOf(fields: CamundaFields): ReturnType<typeof parseDefinitionId> | undefined {
  const id = fields.text('processDefinitionId');
  return id === null ? null : (parseDefinitionId(id) ?? undefined);
}

/** Returns the values that all of the named fields allow, or null if none of them is set. */
function allowedByAll(fields: CamundaFields, ...names: readonly string[]): readonly string[] | null {
  return inAll(...names.map((name) => (name.endsWith('In') ? fields.texts(name) : fields.text(name))));
}

/** Leaves out the strings that are not UUIDs, since they can match no row. */
function uuids(list: readonly string[] | null): readonly string[] | null {
  return list?.filter((id) => isUuid(id)) ?? null;
}

/** Removes the default tenant from a filter, because clients see it as "no tenant" and not as an id. */
function withoutDefault(tenants: readonly string[] | null): readonly string[] | null {
  return tenants?.filter((tenant) => tenant !== NO_TENANT) ?? null;
}

/** Reads a pair of opposite flags. Returns null if neither is true, because Camunda ignores a flag that is `false`. */
function choice(fields: CamundaFields, name: string, opposite: string): boolean | null {
  if (fields.flag(name) === true) return true;
  return fields.flag(opposite) === true ? false : null;
}

function isContradiction(fields: CamundaFields, name: string, opposite: string): boolean {
  return fields.flag(name) === true && fields.flag(opposite) === true;
}
