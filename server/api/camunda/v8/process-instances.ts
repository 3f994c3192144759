/** Camunda 8's `process-instances` resource: search, state and cancellation. */
import { EngineError } from '../../../../base/engine-error.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import { ownProperty } from '../../../../definitions/data/values/value.ts';
import type { FoundInstance } from '../../../../engine/store/camunda/search.ts';
import { UUID_PART } from '../../../../engine/store/queries/list.ts';
import type { Services } from '../../services.ts';
import { notFound, type CamundaCall, type PathParams } from '../shared/camunda-route.ts';
import { calledAmong } from '../shared/instance-ids.ts';
import { findOne, instances, isIn, type Criterion } from '../shared/lists/listing.ts';
import { answerOf, shownKeyOf } from './answers.ts';
import { definitionOf } from './definitions.ts';
import { keyOf } from './keys.ts';
import { route, command } from './protocol.ts';
import { optionalBody, RequestBody } from './request-body.ts';
import {
  byDefinitionKey,
  byTenant,
  is,
  key,
  oneOf,
  search,
  searchBody,
  textTest,
  time,
  type Resource,
} from './search.ts';
import { idOfKey } from './short-keys.ts';

/** A failed instance can be repaired and go on, so Camunda calls it active, with an incident. */
const STATES = {
  active: 'ACTIVE',
  completed: 'COMPLETED',
  cancelled: 'TERMINATED',
  interrupted: 'TERMINATED',
} as const;

const MAX_VARIABLE_FILTERS = 50;

const resource: Resource<FoundInstance> = {
  listing: instances,
  idShape: UUID_PART,
  filters: {
    processInstanceKey: key('instanceId'),
    parentProcessInstanceKey: key('parentId'),
    processDefinitionId: is('processId'),
    processDefinitionKey: byDefinitionKey,
    state: oneOf('outcome', {
      ACTIVE: ['active'],
      COMPLETED: ['completed'],
      TERMINATED: ['cancelled', 'interrupted'],
    }),
    hasIncident: (filter, name) => [isIn('hasIncident', filter.optionalBoolean(name))],
    startDate: time('startedAt'),
    endDate: time('endedAt'),
    tenantId: byTenant,
    variables: byVariables,
  },
  orders: {
    processInstanceKey: 'instanceId',
    processDefinitionId: 'processId',
    startDate: 'startedAt',
    endDate: 'endedAt',
    tenantId: 'tenant',
  },
  view: instanceView,
};

const PATH = 'process-instances/{processInstanceKey}';
const cancellation = optionalBody(['operationReference']);

export const processInstanceRoutes = [
  route('POST', 'process-instances/search', { grant: 'read', body: searchBody(resource) }, (services, call) =>
    search(resource, services, call),
  ),
  route('GET', PATH, { grant: 'read' }, async (services, call) => {
    const found = await requireInstance(services, call);
    return answerOf(services, call, found, await instanceView(found, services));
  }),
  command('POST', `${PATH}/cancellation`, { grant: 'instances:write', body: cancellation }, cancelInstance),
];

/** @throws EngineError SUTRA.COMPAT.NOT_FOUND */
export async function requireInstance(
  services: Services,
  { params, scope }: CamundaCall,
): Promise<FoundInstance> {
  const found = await findOne(
    instances,
    services,
    scope,
    isIn('instanceId', await instanceIdOf(services, params)),
  );
  if (found === null) throw noInstance(params);
  return found;
}

/** As in Camunda, a value is compared as its JSON text. */
function byVariables(filter: RequestBody, field: string): readonly Criterion<FoundInstance>[] {
  const given = filter.raw(field);
  if (!Array.isArray(given) || given.length > MAX_VARIABLE_FILTERS)
    throw filter.refusal(field, `must be a list of at most ${MAX_VARIABLE_FILTERS} entries`);
  return given.map((item: unknown) => {
    const entry = new RequestBody(item, ['name', 'value'], `filter.${field}`);
    const [name, isWanted] = [entry.text('name'), textTest(entry, 'value')];
    if (!entry.has('value')) throw entry.refusal('value', 'is required');
    return {
      holdsIn: ({ variables, scopes }) =>
        [{ variables }, ...scopes].some((own) => {
          const value = ownProperty(own.variables ?? {}, name);
          return value !== undefined && isWanted(toPlainJson(value));
        }),
    };
  });
}

async function instanceView(row: FoundInstance, services: Services): Promise<object> {
  const { deploymentId, processId, parentId, endedAt } = row;
  const process = (await services.deployments.model(deploymentId))?.processes.get(processId);
  return {
    processInstanceKey: keyOf(row.id),
    parentProcessInstanceKey: parentId === null ? undefined : keyOf(parentId),
    parentElementInstanceKey: undefined,
    rootProcessInstanceKey: keyOf(row.rootId),
    ...(await definitionOf(services, row)),
    processDefinitionName: process?.name ?? processId,
    processDefinitionVersionTag: process?.versionTag,
    state: STATES[row.outcome],
    startDate: row.startedAt.toISOString(),
    endDate: endedAt?.toISOString(),
    suspendedDate: undefined,
    hasIncident: row.hasIncident,
    tags: [],
    businessId: undefined,
  };
}

/** As in Camunda 8, only a root can be cancelled. */
async function cancelInstance(
  services: Services,
  { caller, params, body }: CamundaCall<RequestBody>,
): Promise<void> {
  const reason = body.reason('cancelled');
  const id = await instanceIdOf(services, params);
  const [called] = await calledAmong(services.database, [id]);
  if (called?.endedAt === null) {
    const rootKey = await shownKeyOf(
      services,
      { deploymentId: called.deploymentId, rootId: called.instanceId },
      called.instanceId,
    );
    const message = `Process instance ${params['processInstanceKey'] ?? ''} was created by a parent process instance; cancel the root process instance ${rootKey} instead.`;
    throw new EngineError('SUTRA.COMPAT.NOT_ROOT', message);
  }
  await services.instances.by(caller.principal).run(id, { kind: 'cancel', reason }, reason);
}

async function instanceIdOf({ database }: Services, params: PathParams): Promise<string> {
  const id = await idOfKey(database, params['processInstanceKey'] ?? '');
  if (id === null) throw noInstance(params);
  return id;
}

function noInstance({ processInstanceKey = '' }: PathParams): Error {
  return notFound(
    `Expected to find a process instance with key ${processInstanceKey.slice(0, 50)}, but none was found.`,
  );
}
