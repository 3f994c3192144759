/** Camunda 8's `incidents` resource. A resolved incident is kept as long as its instance. */
import { EngineError } from '../../../../base/engine-error.ts';
import {
  incidentTable,
  type Condition,
  type FoundIncident,
  type RowSearch,
} from '../../../../engine/store/camunda/search.ts';
import { UUID_PART } from '../../../../engine/store/queries/list.ts';
import type { Services } from '../../services.ts';
import { notFound, type CamundaCall } from '../shared/camunda-route.ts';
import { readInstanceState } from '../shared/instance-reading.ts';
import { exists, holds, findOne, incidents, isIn } from '../shared/lists/listing.ts';
import { repair } from '../shared/repair.ts';
import { answerOf, shownKeyOf } from './answers.ts';
import { definitionOf } from './definitions.ts';
import { innerKeyOf, keyOf } from './keys.ts';
import { noRetriesTypeOf } from './listener-jobs.ts';
import { idOfToken } from './operations/active-element-instances.ts';
import { requireInstance } from './process-instances.ts';
import { command, route } from './protocol.ts';
import { optionalBody, type RequestBody } from './request-body.ts';
import {
  byDefinitionKey,
  byTenant,
  is,
  key,
  oneOf,
  operatorsOf,
  search,
  searchBody,
  time,
  type Resource,
} from './search.ts';
import { idOfKey } from './short-keys.ts';

/** The codes of a failed instance, by Camunda's `errorType`. Any other is `UNKNOWN`. */
const FAILURES: Readonly<Record<string, readonly string[]>> = {
  CONDITION_ERROR: ['SUTRA.CORE.NO_FLOW_TAKEN'],
  EXTRACT_VALUE_ERROR: [
    'SUTRA.CORE.EXPRESSION_FAILED',
    'SUTRA.CORE.CONDITION_NOT_BOOLEAN',
    'SUTRA.CORE.LOOP_INVALID',
    'SUTRA.CORE.ALIAS_VALUE_INVALID',
    'SUTRA.CORE.TIMER_VALUE_INVALID',
    'SUTRA.CORE.COMPUTED_NAME_INVALID',
    'SUTRA.CORE.JOB_RETRIES_INVALID',
    'SUTRA.CORE.TASK_PRIORITY_INVALID',
    'SUTRA.CORE.ACTIVITY_NOT_LAUNCHABLE',
    'SUTRA.USER_TASK.SETTING_INVALID',
  ],
  IO_MAPPING_ERROR: ['SUTRA.CORE.MAPPING_FAILED'],
  MESSAGE_SIZE_EXCEEDED: ['SUTRA.CORE.VALUE_TOO_LARGE', 'SUTRA.CORE.INSTANCE_TOO_LARGE'],
  CALLED_ELEMENT_ERROR: [
    'SUTRA.CORE.CALLED_PROCESS_UNKNOWN',
    'SUTRA.CORE.CALLED_PROCESS_NOT_STARTABLE',
    'SUTRA.CORE.CALL_TOO_DEEP',
  ],
  CALLED_DECISION_ERROR: ['SUTRA.CORE.CALLED_DECISION_UNKNOWN'],
  DECISION_EVALUATION_ERROR: ['SUTRA.CORE.DECISION_FAILED'],
  UNHANDLED_ERROR_EVENT: ['SUTRA.BPMN_ERROR.UNCAUGHT'],
};

const NO_RETRIES_TYPES = ['JOB_NO_RETRIES', 'EXECUTION_LISTENER_NO_RETRIES', 'TASK_LISTENER_NO_RETRIES'];
const OF_TASKS = { field: 'kind', operator: 'in', value: ['task-terminal'] } as const;
const byState = oneOf('state', { ACTIVE: ['ACTIVE'], RESOLVED: ['RESOLVED'], MIGRATED: [], PENDING: [] });

const resource: Resource<FoundIncident> = {
  listing: incidents,
  idShape: UUID_PART,
  filters: {
    incidentKey: key('id'),
    processInstanceKey: key('instanceId'),
    processDefinitionId: is('processId'),
    processDefinitionKey: byDefinitionKey,
    elementId: is('elementId'),
    jobKey: key('subjectId'),
    creationTime: time('raisedAt'),
    tenantId: byTenant,
    state: (filter, name) => {
      const conditions = byState(filter, name);
      const isWanted = (state: string): boolean => conditions.every((condition) => holds(state, condition));
      if (isWanted('ACTIVE') !== isWanted('RESOLVED')) return [exists('resolvedAt', isWanted('RESOLVED'))];
      return isWanted('ACTIVE') ? [] : [isIn('id')];
    },
    errorType: async (filter, name, services, earlier) => {
      const type = operatorsOf(filter, name, ['$eq']).text('$eq');
      if (NO_RETRIES_TYPES.includes(type)) return [OF_TASKS, await atPlacesOf(type, services, earlier)];
      const ofOthers = { ...OF_TASKS, operator: 'notIn' } as const;
      if (type === 'UNKNOWN')
        return [ofOthers, { field: 'code', operator: 'notIn', value: Object.values(FAILURES).flat() }];
      if (Object.hasOwn(FAILURES, type)) return [ofOthers, isIn('code', ...(FAILURES[type] ?? []))];
      const types = [...NO_RETRIES_TYPES, ...Object.keys(FAILURES), 'UNKNOWN'];
      throw filter.refusal(name, `must be one of ${types.join(', ')}`);
    },
  },
  orders: {
    incidentKey: 'id',
    processInstanceKey: 'instanceId',
    processDefinitionId: 'processId',
    elementId: 'elementId',
    creationTime: 'raisedAt',
    tenantId: 'tenant',
  },
  view: incidentView,
};

const searching = { grant: 'read', body: searchBody(resource) } as const;
const resolution = optionalBody(['operationReference']);

export const incidentRoutes = [
  route('POST', 'incidents/search', searching, (services, call) => search(resource, services, call)),
  route(
    'POST',
    'process-instances/{processInstanceKey}/incidents/search',
    searching,
    async (services, call) =>
      search(resource, services, call, isIn('within', (await requireInstance(services, call)).id)),
  ),
  route('GET', 'incidents/{incidentKey}', { grant: 'read', checksScope: true }, async (services, call) => {
    const found = await requireIncident(services, call);
    return answerOf(services, call, found, await incidentView(found, services));
  }),
  command(
    'POST',
    'incidents/{incidentKey}/resolution',
    { grant: 'operate', checksScope: true, body: resolution },
    resolve,
  ),
];

/** Only the model says whether a task is a listener's, so this asks it about each element that has a matching incident. */
async function atPlacesOf(
  type: string,
  { database, deployments }: Services,
  earlier: RowSearch,
): Promise<Condition<'place'>> {
  const ofTasks = { ...earlier, conditions: [...earlier.conditions, OF_TASKS] };
  const places = [];
  for (const row of await incidentTable.distinct(database, ofTasks, [
    'place',
    'deploymentId',
    'processId',
    'elementId',
  ])) {
    const process = (await deployments.model(row.deploymentId))?.processes.get(row.processId);
    if (noRetriesTypeOf(process, row.elementId ?? '') === type) places.push(row.place);
  }
  return { field: 'place', operator: 'in', value: places };
}

async function resolve(services: Services, call: CamundaCall<RequestBody>): Promise<void> {
  call.body.optionalReference('operationReference');
  const incident = await requireIncident(services, call);
  // Clients first give a job retries and then resolve its incident. In this engine the first step has already resolved it.
  if (incident.resolvedAt !== null) return;
  if (incident.kind !== 'task-terminal') return repair(services, call, incident);
  const message = `The job ${await shownKeyOf(services, incident, incident.subjectId ?? '')} has no retries left; update its retries first.`;
  throw new EngineError('SUTRA.EXTERNAL_TASK.TERMINAL', message);
}

async function requireIncident(
  services: Services,
  { params: { incidentKey = '' }, scope }: CamundaCall,
): Promise<FoundIncident> {
  const found = await findOne(
    incidents,
    services,
    scope,
    isIn('id', (await idOfKey(services.database, incidentKey)) ?? ''),
  );
  if (found !== null) return found;
  throw notFound(`Expected to find an incident with key ${incidentKey.slice(0, 50)}, but none was found.`);
}

/** Returns the id of the element instance that has failed, or that of its process instance once there is none. */
async function failedElementOf(
  { instanceId, elementId, resolvedAt }: FoundIncident,
  services: Services,
): Promise<string> {
  const reading = resolvedAt === null ? await readInstanceState(services, instanceId) : undefined;
  const element = reading?.active().elements.find(({ failedAt }) => failedAt.has(elementId ?? ''));
  return element === undefined ? instanceId : idOfToken(instanceId, element.tokenId);
}

async function incidentView(row: FoundIncident, services: Services): Promise<object> {
  const { processDefinitionVersion: _, ...definition } = await definitionOf(services, row);
  const jobKey = row.kind === 'task-terminal' ? keyOf(row.subjectId ?? '') : null;
  const process = (await services.deployments.model(row.deploymentId))?.processes.get(row.processId);
  const failure = Object.entries(FAILURES).find(([, codes]) => codes.includes(row.code))?.[0];
  return {
    incidentKey: keyOf(row.id),
    processInstanceKey: keyOf(row.instanceId),
    rootProcessInstanceKey: keyOf(row.rootId),
    ...definition,
    errorType: jobKey === null ? (failure ?? 'UNKNOWN') : noRetriesTypeOf(process, row.elementId ?? ''),
    errorMessage: row.message,
    elementId: row.elementId,
    jobKey: jobKey ?? undefined,
    elementInstanceKey: jobKey ?? innerKeyOf(await failedElementOf(row, services)),
    creationTime: row.raisedAt.toISOString(),
    state: row.resolvedAt === null ? 'ACTIVE' : 'RESOLVED',
  };
}
