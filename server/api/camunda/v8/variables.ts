/** Camunda 8's `variables` resource. A value is its JSON text, and is never truncated. */
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import type { Services } from '../../services.ts';
import { notFound, type CamundaCall } from '../shared/camunda-route.ts';
import { findOne, holds, insideInstances, isIn, type Criterion } from '../shared/lists/listing.ts';
import { variablesOf, type FoundVariable } from '../shared/lists/variables.ts';
import { answerOf } from './answers.ts';
import { innerIdOf, innerKeyOf, keyOf } from './keys.ts';
import { activeIdsOf, instanceIdAround, requireActive } from './operations/active-element-instances.ts';
import { command, route } from './protocol.ts';
import { requiredBody, type RequestBody } from './request-body.ts';
import { byTenant, byText, key, search, searchBody, type Filter, type Resource } from './search.ts';
import { longKeyOf } from './short-keys.ts';
import { tenantIdOf } from './tenants.ts';

interface ScopedVariable extends FoundVariable {
  /** The ids of the element instance or the process instance that has the variable. The first is shown. */
  readonly scopeIds: readonly string[];
}

const variables = insideInstances<ScopedVariable>(async (instance, reader) => {
  const rows = await variablesOf(instance, reader);
  const hasInner = rows.some(({ scopeId }) => scopeId !== instance.id);
  const elements = hasInner ? [...(await activeIdsOf(instance, reader)).values()] : [];
  const idsOf = new Map(elements.flatMap((ids) => ids.map((id) => [id, ids] as const)));
  return rows.map((row) => ({ scopeIds: idsOf.get(row.scopeId) ?? [row.scopeId], ...row }));
});

/** Filters by the key of a variable or a scope, and reads only the instances that these are in. */
function byInnerKey(idsOf: (row: ScopedVariable) => readonly string[]): Filter<ScopedVariable> {
  return async (filter, name, services) => {
    const criteria: Criterion<ScopedVariable>[] = [];
    for (const condition of await key('id', innerIdOf)(filter, name, services)) {
      const isMet = (id: string): boolean => holds(id, condition);
      criteria.push({
        holds: (row) => (condition.operator === 'in' ? idsOf(row).some(isMet) : idsOf(row).every(isMet)),
      });
      if (condition.operator !== 'in') continue;
      const instanceIds = [];
      for (const id of condition.value.map(String).filter(Boolean))
        instanceIds.push(await instanceIdAround(services, id));
      criteria.push(isIn('instanceId', ...instanceIds));
    }
    return criteria;
  };
}

const resource: Resource<ScopedVariable> = {
  listing: variables,
  idShape: /^[-0-9a-f]{36}:[0-9a-f]{16}$/,
  filters: {
    processInstanceKey: key('instanceId'),
    variableKey: byInnerKey((row) => [row.id]),
    scopeKey: byInnerKey((row) => row.scopeIds),
    name: byText((row) => row.name),
    value: byText((row) => toPlainJson(row.value)),
    tenantId: byTenant,
    isTruncated: (filter, name) => (filter.optionalBoolean(name) === true ? [isIn('instanceId')] : []),
  },
  orders: { name: 'name', variableKey: 'id', processInstanceKey: 'instanceId', tenantId: 'tenant' },
  view: (row) => ({ ...variableView(row), isTruncated: false }),
};

export const variableRoutes = [
  route('POST', 'variables/search', { grant: 'read', body: searchBody(resource) }, (services, call) =>
    search(resource, services, call),
  ),
  route('GET', 'variables/{variableKey}', { grant: 'read', checksScope: true }, async (services, call) => {
    const { variableKey = '' } = call.params;
    const id = innerIdOf(await longKeyOf(services.database, variableKey)) ?? '';
    const found = await findOne(
      variables,
      services,
      call.scope,
      isIn('instanceId', id.slice(0, 36)),
      isIn('id', id),
    );
    if (found !== null) return answerOf(services, call, found, variableView(found));
    throw notFound(`Expected to find a variable with key ${variableKey.slice(0, 70)}, but none was found.`);
  }),
  command(
    'PUT',
    'element-instances/{elementInstanceKey}/variables',
    {
      grant: 'instances:write',
      checksScope: true,
      body: requiredBody(['variables', 'local', 'operationReference']),
    },
    setVariables,
  ),
];

async function setVariables(
  services: Services,
  { params, body, scope, caller }: CamundaCall<RequestBody>,
): Promise<void> {
  if (!body.has('variables')) throw body.refusal('variables', 'is required');
  const [variables, reason] = [body.variables(), body.reason('set')];
  const reach = body.optionalBoolean('local') === true ? 'local' : 'nearest';
  const { instance, element } = await requireActive(services, scope, params['elementInstanceKey'] ?? '');
  if (Object.keys(variables).length === 0) return;
  const place = { tokenId: element?.tokenId ?? null, callId: instance.callId };
  await services.instances
    .by(caller.principal)
    .run(instance.rootId, { kind: 'setVariables', reach, variables, ...place }, reason);
}

export function variableView(
  variable: Pick<ScopedVariable, 'id' | 'name' | 'value' | 'scopeIds' | 'instanceId' | 'rootId' | 'tenant'>,
): object {
  const { id, name, value, scopeIds, instanceId, rootId, tenant } = variable;
  return {
    variableKey: innerKeyOf(id),
    name,
    value: toPlainJson(value),
    scopeKey: innerKeyOf(scopeIds[0] ?? instanceId),
    processInstanceKey: keyOf(instanceId),
    rootProcessInstanceKey: keyOf(rootId),
    tenantId: tenantIdOf(tenant),
  };
}
