/** The `process-instance` routes. As in Camunda, they find only instances that have not ended. */
import { EngineError } from '../../../../base/engine-error.ts';
import { isUuid } from '../../../../base/new-id.ts';
import { requirePlace } from '../../../../engine/deployments/scope-checks.ts';
import { isInScope, type Scope } from '../../../../engine/ports/scope.ts';
import { businessKeysOf } from '../../../../engine/store/camunda/instances.ts';
import { instanceTable, type FoundInstance } from '../../../../engine/store/camunda/search.ts';
import type { InstanceSummary } from '../../../../engine/store/queries/instances.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { notFound, tooWide, type CamundaCall } from '../shared/camunda-route.ts';
import { instanceStates, readInstanceState, type InstanceReading } from '../shared/instance-reading.ts';
import { exists, instances, isIn, type Listing, type Search } from '../shared/lists/listing.ts';
import { queryFields, type CamundaFields } from './camunda-request.ts';
import { definitionIdOf } from './engine-ids.ts';
import { tenantsOf } from './engine-queries.ts';
import { instanceView } from './instance-view.ts';
import { byDefinition, byVariables, flag, is, queryRoutes, type Filter } from './operations/search.ts';
import { route, command } from './protocol.ts';
import type { VariableCondition } from './variable-conditions.ts';

/** A search by variables reads at most this many instances, since variables have no index. It is a guess at a few megabytes. */
export const MAX_COMPARED = 500;

/** Reads an instance that has not ended. Routes without a scope guard pass `scope`. @throws EngineError SUTRA.COMPAT.NOT_FOUND */
export async function requireLive(
  services: Services,
  id: string,
  what = 'Process instance',
  scope: Scope = null,
): Promise<InstanceReading> {
  const reading = isUuid(id) ? await readInstanceState(services, id.toLowerCase()) : undefined;
  if (reading !== undefined && reading.summary.endedAt === null && isInScope(scope, reading.summary))
    return reading;
  throw notFound(`${what} with id ${id.slice(0, 100)} does not exist`);
}

type LiveInstance = Pick<FoundInstance, 'id' | 'deploymentId' | 'processId' | 'tenant'>;

export async function liveInstanceView(
  services: Services,
  instance: LiveInstance & Pick<InstanceSummary, 'pausedAt'>,
): Promise<object> {
  const keys = await businessKeysOf(services.database, [instance.id]);
  return viewOf(
    { ...instance, isPaused: instance.pausedAt !== null, businessKey: keys.get(instance.id) ?? null },
    services,
  );
}

async function viewOf(
  {
    id,
    deploymentId,
    processId,
    tenant,
    businessKey,
    isPaused,
  }: LiveInstance & Pick<FoundInstance, 'businessKey' | 'isPaused'>,
  { deployments }: Services,
): Promise<object> {
  const version = (await deployments.lazyModel(deploymentId))?.identity.version ?? 'unknown';
  const definitionId = definitionIdOf({ processId, deploymentId }, { version });
  return instanceView({
    id,
    tenant,
    definitionKey: processId,
    isEnded: false,
    isPaused,
    definitionId,
    businessKey,
  });
}

/** Lists instances with their current business keys, which may differ from those that they were started with. */
const liveInstances: Listing<FoundInstance> = {
  find: async (services, search, offset, limit) => {
    const conditions = search.criteria.filter((each) => 'field' in each);
    const rows =
      conditions.length === search.criteria.length
        ? await instanceTable.find(services.database, { conditions, ...search }, offset, limit)
        : (await compared(services, search)).slice(offset, offset + limit);
    const ids = rows.map(({ id }) => id);
    const keys = await businessKeysOf(services.database, ids);
    return rows.map((row) => ({ ...row, businessKey: keys.get(row.id) ?? null }));
  },
  count: async (services, search, limit) =>
    search.criteria.every((each) => 'field' in each)
      ? instances.count(services, search, limit)
      : { count: (await compared(services, search)).length, isCut: false },
};

/** Compares the variables of the instances that meet the other criteria. @throws EngineError SUTRA.COMPAT.SEARCH_TOO_WIDE */
async function compared(
  services: Services,
  search: Search<FoundInstance>,
): Promise<readonly FoundInstance[]> {
  const conditions = search.criteria.filter((each) => 'field' in each);
  const tests = search.criteria.filter((each) => 'holdsIn' in each);
  const candidates = await instanceTable.find(
    services.database,
    { conditions, ...search },
    0,
    MAX_COMPARED + 1,
  );
  const ids = candidates.map(({ id }) => id);
  const fitting = await idsWhere(services, ids, (reading) => tests.every(({ holdsIn }) => holdsIn(reading)));
  return candidates.filter(({ id }) => fitting.has(id));
}

const byTenants: Filter<FoundInstance> = (fields) => {
  const tenants = tenantsOf(fields);
  return tenants === null ? [] : [{ field: 'tenant', operator: 'in', value: tenants }];
};

const listRoutes = queryRoutes<FoundInstance>({
  path: 'process-instance',
  listing: liveInstances,
  always: [exists('endedAt', false)],
  filters: {
    processInstanceIds: is('instanceId'),
    businessKey: is('currentBusinessKey'),
    processDefinitionId: byDefinition,
    processDefinitionKey: is('processId'),
    processDefinitionKeyIn: is('processId'),
    processDefinitionKeyNotIn: is('processId'),
    deploymentId: is('deploymentId'),
    active: flag(isIn('isPaused', false)),
    suspended: flag(isIn('isPaused', true)),
    withIncident: flag(isIn('hasIncident', true)),
    rootProcessInstances: flag(exists('parentId', false)),
    superProcessInstance: is('parentId'),
    subProcessInstance: is('liveChildId'),
    leafProcessInstances: flag(isIn('isLeaf', true)),
    variables: byVariables,
    tenantIdIn: byTenants,
    withoutTenantId: byTenants,
  },
  orders: {
    instanceId: 'instanceId',
    definitionKey: 'processId',
    definitionId: 'processId',
    tenantId: 'tenant',
  },
  view: viewOf,
});

/** The ids of the instances whose variables meet all conditions. @throws EngineError SUTRA.COMPAT.SEARCH_TOO_WIDE */
export function idsWithVariables(
  services: Services,
  ids: readonly string[],
  conditions: readonly VariableCondition[],
): Promise<ReadonlySet<string>> {
  return idsWhere(services, ids, ({ variables }) => conditions.every((holds) => holds(variables ?? {})));
}

async function idsWhere(
  services: Services,
  ids: readonly string[],
  isMatch: (reading: InstanceReading) => boolean,
): Promise<ReadonlySet<string>> {
  if (ids.length > MAX_COMPARED) {
    throw tooWide(
      `more than ${String(MAX_COMPARED)} process instances would have to be compared by their variables; narrow the query by a definition, a tenant or a business key`,
    );
  }
  const fitting = new Set<string>();
  for await (const reading of instanceStates(services, ids))
    if (isMatch(reading)) fitting.add(reading.summary.id);
  return fitting;
}

async function get(services: Services, { params: { id = '' } }: CamundaCall): Promise<Answer> {
  const { summary } = await requireLive(services, id);
  return jsonAnswer(200, await liveInstanceView(services, summary));
}

const REMOVE = ['skipCustomListeners', 'skipIoMappings', 'skipSubprocesses', 'failIfNotExists'];

async function remove(
  services: Services,
  { caller, params: { id = '' }, query: fields, scope }: CamundaCall<unknown, CamundaFields>,
): Promise<void> {
  try {
    // An instance that the caller may read but not delete must be refused, and not treated as already deleted.
    const known = fields.flag('failIfNotExists') === false ? caller.scope('read') : scope;
    const { summary, ref } = await requireLive(services, id, 'Process instance', known);
    requirePlace(scope, summary);
    const reason = 'deleted by a client of Camunda 7';
    const lastWork = {
      listeners: fields.flag('skipCustomListeners') !== true,
      outputs: fields.flag('skipIoMappings') !== true,
    };
    const { instanceId, callId } = ref;
    await services.instances
      .by(caller.principal)
      .run(
        instanceId,
        callId === 0 ? { kind: 'cancel', reason, lastWork } : { kind: 'cancelCall', callId, reason },
        reason,
      );
  } catch (error) {
    const isGone = error instanceof EngineError && GONE.has(error.code);
    if (!isGone || fields.flag('failIfNotExists') !== false) throw error;
  }
}

const GONE: ReadonlySet<string> = new Set([
  'SUTRA.COMPAT.NOT_FOUND',
  'SUTRA.INSTANCE.NOT_FOUND',
  'SUTRA.CORE.INSTANCE_ENDED',
]);

const [grant, path] = ['read', 'process-instance'] as const;

export const instanceRoutes = [
  ...listRoutes,
  route('GET', `${path}/{id}`, { grant }, get),
  command(
    'DELETE',
    `${path}/{id}`,
    { grant: 'instances:write', checksScope: true, query: queryFields(REMOVE) },
    remove,
  ),
];
