/** Reads the filters and the order of a Camunda 7 query for open user tasks. */
import { isUuid } from '../../../../../base/new-id.ts';
import { parseZonedTime } from '../../../../../definitions/model/time/calendar-text.ts';
import type {
  UserTaskFilter,
  UserTaskPageRequest,
  UserTaskRow,
} from '../../../../../engine/store/queries/user-tasks.ts';
import type { Services } from '../../../services.ts';
import type { UserTasks } from '../../../user-tasks/user-tasks.ts';
import { tooWide } from '../../shared/camunda-route.ts';
import { clientIdOf, resolveInstances } from '../../shared/instance-ids.ts';
import type { CamundaFields } from '../camunda-request.ts';
import { parseDefinitionId } from '../engine-ids.ts';
import { idsWithVariables } from '../engine-instances.ts';
import { inAll, readOrders, TENANT_PARAMETERS, tenantsOf } from '../engine-queries.ts';
import { readConditions } from '../variable-conditions.ts';
import { taskNameTest } from './search.ts';

export const FILTERS = [
  'taskId',
  'taskIdIn',
  'processInstanceId',
  'processInstanceIdIn',
  'executionId',
  'processInstanceBusinessKey',
  'processInstanceBusinessKeyIn',
  'processDefinitionId',
  'processDefinitionKey',
  'processDefinitionKeyIn',
  'taskDefinitionKey',
  'taskDefinitionKeyIn',
  'name',
  'nameLike',
  'processVariables',
  'assignee',
  'assigned',
  'unassigned',
  'candidateUser',
  'candidateGroup',
  'candidateGroups',
  'includeAssignedTasks',
  'dueBefore',
  'dueAfter',
  'active',
  'suspended',
  ...TENANT_PARAMETERS,
];

const ORDERS = { created: 'created', id: 'created', dueDate: 'due', priority: 'priority' } as const;

/** At most this many tasks are compared by name or variables. It is a guess at the work of a fraction of a second. */
const MAX_COMPARED_TASKS = 5_000;

export function readOrder(fields: CamundaFields): Pick<UserTaskPageRequest, 'order' | 'isReversed'> {
  const [first, second] = readOrders(fields, ORDERS, { by: 'created', direction: 'asc' });
  if (second !== undefined) throw fields.refuse('sorting', 'must be a list of at most one entry');
  const order = ORDERS[first?.by ?? 'created'];
  // Our own order by priority has the highest first.
  return { order, isReversed: (first?.direction === 'desc') !== (order === 'priority') };
}

/**
 * Names and variables may be encrypted or hidden, so the engine compares them itself, among the tasks that the other filters find.
 * @throws EngineError SUTRA.COMPAT.SEARCH_TOO_WIDE
 */
export async function readFilter(
  services: Services,
  tasks: UserTasks,
  fields: CamundaFields,
): Promise<UserTaskFilter> {
  const filter = await readColumnFilter(services, fields);
  const nameTests = ['name', 'nameLike']
    .filter((name) => fields.has(name))
    .map((name) => taskNameTest(fields, name));
  const conditions = readConditions(fields, 'processVariables');
  if (nameTests.length + conditions.length === 0) return filter;
  const { rows, nextCursor } = await tasks.list(filter, {
    order: 'created',
    limit: MAX_COMPARED_TASKS,
    cursor: null,
  });
  if (nextCursor !== null)
    throw tooWide(
      `more than ${MAX_COMPARED_TASKS} tasks would have to be compared; narrow the query by a definition, a task definition key or an assignee`,
    );
  const named = rows.filter((task) => nameTests.every((holds) => holds(task)));
  if (conditions.length === 0) return { ...filter, ids: named.map(({ id }) => id) };
  const instanceOf = (task: UserTaskRow): string => clientIdOf(task.instanceId, task.callId);
  const fitting = await idsWithVariables(services, [...new Set(named.map(instanceOf))], conditions);
  return { ...filter, ids: named.filter((task) => fitting.has(instanceOf(task))).map(({ id }) => id) };
}

/** As in Camunda, a query for candidates leaves out assigned tasks unless it asks for them. */
async function readColumnFilter({ database }: Services, fields: CamundaFields): Promise<UserTaskFilter> {
  const oneOrMany = (name: string): readonly string[] | null =>
    inAll(fields.text(name), fields.texts(`${name}In`));
  const instanceIds = inAll(fields.text('executionId'), oneOrMany('processInstanceId'));
  const definitionId = fields.text('processDefinitionId');
  const definition = definitionId === null ? null : parseDefinitionId(definitionId);
  const [isAssigned, isUnassigned] = [fields.flag('assigned') === true, fields.flag('unassigned') === true];
  const isForCandidates = ['candidateUser', 'candidateGroup', 'candidateGroups'].some((name) =>
    fields.has(name),
  );
  const isFree = isUnassigned || (isForCandidates && fields.flag('includeAssignedTasks') !== true);
  const [isActive, isPaused] = [fields.flag('active') === true, fields.flag('suspended') === true];
  const isImpossible =
    (definitionId !== null && definition === null) || (isAssigned && isFree) || (isActive && isPaused);
  if (isImpossible) return { processIds: [] };
  const group = fields.text('candidateGroup');
  const groups = [...(group === null ? [] : [group]), ...(fields.texts('candidateGroups') ?? [])];
  return {
    ids: oneOrMany('taskId')?.filter((id) => isUuid(id)) ?? null,
    instances: instanceIds && (await resolveInstances(database, instanceIds)),
    businessKeys: oneOrMany('processInstanceBusinessKey'),
    deploymentIds: definition ? [definition.deploymentId] : null,
    processIds: inAll(definition?.processId, oneOrMany('processDefinitionKey')),
    elementIds: oneOrMany('taskDefinitionKey'),
    tenants: tenantsOf(fields),
    assignee: fields.text('assignee'),
    assigned: isAssigned || isFree ? isAssigned : null,
    isPaused: isActive || isPaused ? isPaused : null,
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
