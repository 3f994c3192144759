/** Camunda 8's `incidents` resource. A resolved incident is kept as long as its instance. */
import { EngineError } from '../../../../base/engine-error.ts';
import type { FoundIncident } from '../../../../engine/store/camunda/search.ts';
import { UUID_PART } from '../../../../engine/store/queries/list.ts';
import type { Services } from '../../services.ts';
import { notFound, type CamundaCall } from '../shared/camunda-route.ts';
import { readInstanceState } from '../shared/instance-reading.ts';
import { exists, findOne, incidents, isIn } from '../shared/lists/listing.ts';
import { repair } from '../shared/repair.ts';
import { answerOf, shownKeyOf } from './answers.ts';
import { definitionOf } from './definitions.ts';
import { innerKeyOf, keyOf } from './keys.ts';
import { noRetriesTypeOf } from './listener-jobs.ts';
import { idOfToken } from './operations/active-element-instances.ts';
import { requireInstance } from './process-instances.ts';
import { command, route } from './protocol.ts';
import { optionalBody, type RequestBody } from './request-body.ts';
import { byDefinitionKey, byTenant, is, key, search, searchBody, time, type Resource } from './search.ts';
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
      const state = filter.text(name);
      if (state === 'ACTIVE' || state === 'RESOLVED') return [exists('resolvedAt', state === 'RESOLVED')];
      if (state === 'MIGRATED' || state === 'PENDING') return [isIn('id')];
      throw filter.refusal(name, 'must be one of ACTIVE, RESOLVED, MIGRATED, PENDING');
    },
    errorType: (filter, name) => {
      const type = filter.text(name);
      const ofTasks = {
        field: 'kind',
        operator: type === 'JOB_NO_RETRIES' ? 'in' : 'notIn',
        value: ['task-terminal'],
      } as const;
      if (type === 'JOB_NO_RETRIES') return [ofTasks];
      if (type === 'UNKNOWN')
        return [ofTasks, { field: 'code', operator: 'notIn', value: Object.values(FAILURES).flat() }];
      if (Object.hasOwn(FAILURES, type)) return [ofTasks, isIn('code', ...(FAILURES[type] ?? []))];
      throw filter.refusal(
        name,
        `must be one of JOB_NO_RETRIES, ${Object.keys(FAILURES).join(', ')}, UNKNOWN`,
      );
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
