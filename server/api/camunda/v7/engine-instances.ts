/** The `process-instance` routes. As in Camunda, they find only instances that have not ended. */
import { EngineError } from '../../../../base/engine-error.ts';
import { isUuid } from '../../../../base/new-id.ts';
import type { PackageModel } from '../../../../definitions/model/package-model.ts';
import { requirePlace } from '../../../../engine/deployments/scope-checks.ts';
import { isInScope, type Scope } from '../../../../engine/ports/scope.ts';
import {
  businessKeysOf,
  countLiveInstances,
  listLiveInstances,
  LIVE_INSTANCE_ORDERS,
  type LiveInstance,
  type LiveInstanceFilter,
  type LiveInstanceOrder,
} from '../../../../engine/store/queries/compat-instances.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { notFound, tooWide, type CamundaCall } from '../shared/camunda-route.ts';
import { instanceStates, readInstanceState, type InstanceReading } from '../shared/instance-reading.ts';
import { BUSINESS_KEY } from './business-key.ts';
import { bodyFields, queryFields, type CamundaFields } from './camunda-request.ts';
import { definitionIdOf, parseDefinitionId } from './engine-ids.ts';
import {
  MAX_RESULTS,
  PAGE_PARAMETERS,
  readOrders,
  readPage,
  tenantsOf,
  TENANT_PARAMETERS,
  pageOf,
  inAll,
  type SearchCall,
} from './engine-queries.ts';
import { instanceView } from './instance-view.ts';
import { route, command } from './protocol.ts';
import { readConditions, type VariableCondition } from './variable-conditions.ts';

/** Instances that are read whole to be compared by their variables, which are in no index. A guess: some megabytes. */
export const MAX_COMPARED = 500;

/** The live instance. `scope` is for a route that checks it itself. @throws EngineError SUTRA.COMPAT.NOT_FOUND */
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

/** Live instances as Camunda shows them, in their order. */
export async function instanceViews(
  services: Services,
  instances: readonly LiveInstance[],
): Promise<readonly Record<string, unknown>[]> {
  const keys = await businessKeysOf(
    services.database,
    instances.map(({ id }) => id),
  );
  const models = new Map<string, PackageModel | null>();
  for (const { deploymentId } of instances) {
    if (!models.has(deploymentId)) models.set(deploymentId, await services.deployments.model(deploymentId));
  }
  return instances.map(({ id, deploymentId, processId, tenant }) => {
    const version = models.get(deploymentId)?.identity.version ?? 'unknown';
    return instanceView({
      id,
      tenant,
      definitionKey: processId,
      isEnded: false,
      definitionId: definitionIdOf({ processId, deploymentId }, { version }),
      businessKey: keys.get(id) ?? null,
    });
  });
}

const FILTERS = [
  ...[
    'processInstanceIds',
    BUSINESS_KEY,
    'processDefinitionId',
    'processDefinitionKey',
    'processDefinitionKeyIn',
  ],
  ...[
    'processDefinitionKeyNotIn',
    'deploymentId',
    'active',
    'suspended',
    'withIncident',
    'rootProcessInstances',
  ],
  ...['superProcessInstance', 'subProcessInstance', 'leafProcessInstances'],
  ...['variables', ...TENANT_PARAMETERS],
];
const LIST = [...FILTERS, 'sorting', 'sortBy', 'sortOrder'];

interface Search {
  /** The filter is null if no instance can match. */
  readonly filter: LiveInstanceFilter | null;
  readonly conditions: readonly VariableCondition[];
}

function readSearch(fields: CamundaFields, scope: Scope): Search {
  const definition = fields.text('processDefinitionId');
  const wanted = definition === null ? null : parseDefinitionId(definition);
  const processIds = inAll(
    fields.text('processDefinitionKey'),
    fields.texts('processDefinitionKeyIn'),
    wanted?.processId,
  );
  const deploymentIds = inAll(fields.text('deploymentId'), wanted?.deploymentId);
  const ids = fields.texts('processInstanceIds');
  const conditions = readConditions(fields, 'variables');
  const [parentId, childId] = [fields.text('superProcessInstance'), fields.text('subProcessInstance')];
  fields.flag('active');
  const isImpossible =
    fields.flag('suspended') === true ||
    (definition !== null && wanted === null) ||
    [parentId, childId].some((id) => id !== null && !isUuid(id));
  const filter: LiveInstanceFilter = {
    scope,
    ids: ids === null ? null : ids.filter((id) => isUuid(id)).map((id) => id.toLowerCase()),
    tenants: tenantsOf(fields),
    processIds,
    notProcessIds: fields.texts('processDefinitionKeyNotIn'),
    deploymentIds,
    businessKey: fields.text(BUSINESS_KEY),
    hasIncident: fields.flag('withIncident') === true ? true : null,
    parentId,
    childId,
    isRoot: fields.flag('rootProcessInstances') === true,
    isLeaf: fields.flag('leafProcessInstances') === true,
  };
  return { filter: isImpossible ? null : filter, conditions };
}

async function list(services: Services, { query, body: fields = query, scope }: SearchCall): Promise<Answer> {
  const { offset, limit } = readPage(query);
  const { filter, conditions } = readSearch(fields, scope);
  const orders = readOrders(fields, LIVE_INSTANCE_ORDERS);
  if (filter === null) return jsonAnswer(200, []);
  if (conditions.length > 0) {
    const found = await compared(services, filter, conditions, orders);
    return jsonAnswer(200, await instanceViews(services, pageOf({ offset, limit }, found)));
  }
  const page = { orders, offset, limit: limit ?? MAX_RESULTS + 1 };
  const found = await listLiveInstances(services.database, filter, page);
  if (found.length > MAX_RESULTS) {
    throw tooWide(
      `more than ${String(MAX_RESULTS)} process instances match; ask for pages with firstResult and maxResults`,
    );
  }
  return jsonAnswer(200, await instanceViews(services, found));
}

async function count(
  services: Services,
  { query, body: fields = query, scope }: SearchCall,
): Promise<Answer> {
  const { filter, conditions } = readSearch(fields, scope);
  const number =
    filter === null
      ? 0
      : conditions.length > 0
        ? (await compared(services, filter, conditions, [])).length
        : await countLiveInstances(services.database, filter);
  return jsonAnswer(200, { count: number });
}

/** Returns the instances that match the filter and whose variables meet the conditions. @throws EngineError SUTRA.COMPAT.SEARCH_TOO_WIDE */
async function compared(
  services: Services,
  filter: LiveInstanceFilter,
  conditions: readonly VariableCondition[],
  orders: readonly LiveInstanceOrder[],
): Promise<readonly LiveInstance[]> {
  const candidates = await listLiveInstances(services.database, filter, {
    orders,
    offset: 0,
    limit: MAX_COMPARED + 1,
  });
  const fitting = await idsWithVariables(
    services,
    candidates.map(({ id }) => id),
    conditions,
  );
  return candidates.filter(({ id }) => fitting.has(id));
}

/** The ids of the instances whose variables meet all conditions. @throws EngineError SUTRA.COMPAT.SEARCH_TOO_WIDE */
export async function idsWithVariables(
  services: Services,
  ids: readonly string[],
  conditions: readonly VariableCondition[],
): Promise<ReadonlySet<string>> {
  if (ids.length > MAX_COMPARED) {
    throw tooWide(
      `more than ${String(MAX_COMPARED)} process instances would have to be compared by their variables; narrow the query by a definition, a tenant or a business key`,
    );
  }
  const fitting = new Set<string>();
  for await (const { summary, variables, withoutCopies } of instanceStates(services, ids)) {
    const shown = withoutCopies(variables ?? {});
    if (conditions.every((holds) => holds(shown))) fitting.add(summary.id);
  }
  return fitting;
}

async function get(services: Services, { params: { id = '' } }: CamundaCall): Promise<Answer> {
  const { summary } = await requireLive(services, id);
  const [view] = await instanceViews(services, [summary]);
  return jsonAnswer(200, view);
}

const REMOVE = ['skipCustomListeners', 'skipIoMappings', 'skipSubprocesses', 'failIfNotExists'];

async function remove(
  services: Services,
  { caller, params: { id = '' }, query: fields, scope }: CamundaCall<unknown, CamundaFields>,
): Promise<void> {
  try {
    // An instance that the caller can see does exist, so it must not pass for one that has gone.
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
  route('GET', path, { grant, query: queryFields([...LIST, ...PAGE_PARAMETERS]) }, list),
  route('POST', path, { grant, query: queryFields(PAGE_PARAMETERS), body: bodyFields(LIST) }, list),
  route('GET', `${path}/count`, { grant, showsNoPayloads: true, query: queryFields(FILTERS) }, count),
  route(
    'POST',
    `${path}/count`,
    { grant, showsNoPayloads: true, query: queryFields([]), body: bodyFields(LIST) },
    count,
  ),
  route('GET', `${path}/{id}`, { grant }, get),
  command(
    'DELETE',
    `${path}/{id}`,
    { grant: 'instances:write', checksScope: true, query: queryFields(REMOVE) },
    remove,
  ),
];
