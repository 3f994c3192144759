/** `variable-instance` for live instances, and `history/variable-instance` for ended ones too. Both have the last values. */
import type { Value } from '../../../../../definitions/data/values/value.ts';
import type { Services } from '../../../services.ts';
import { exists } from '../../shared/lists/listing.ts';
import { variables, type FoundVariable } from '../../shared/lists/variables.ts';
import type { CamundaFields } from '../camunda-request.ts';
import { equalToAll, readConditions, type VariableCondition } from '../variable-conditions.ts';
import { noteOf, writeVariables } from '../variables.ts';
import {
  byDefinition,
  insideById,
  is,
  like,
  placeOf,
  queryRoutes,
  TENANT_FILTERS,
  type Query,
} from './search.ts';

const fitting = (conditions: readonly VariableCondition[], name?: string) =>
  conditions.map((holds) => ({ holds: (row: FoundVariable) => holds({ [name ?? row.name]: row.value }) }));

const common = {
  listing: variables,
  byId: insideById,
  options: ['deserializeValues'],
  filters: {
    variableName: is('name'),
    variableNameLike: like((row) => row.name),
    processInstanceIdIn: is('instanceId'),
    executionIdIn: is('instanceId'),
    activityInstanceIdIn: is('activityInstanceId'),
    ...TENANT_FILTERS,
  },
} satisfies Partial<Query<FoundVariable>>;

export const variableInstanceRoutes = [
  ...queryRoutes<FoundVariable>({
    ...common,
    path: 'variable-instance',
    always: [exists('endedAt', false)],
    filters: { ...common.filters, variableValues: (fields, name) => fitting(readConditions(fields, name)) },
    orders: { variableName: 'name', activityInstanceId: 'activityInstanceId', tenantId: 'tenant' },
    view: async (...given) => ({ ...(await variableView(...given)), batchId: null }),
  }),
  ...queryRoutes<FoundVariable>({
    ...common,
    path: 'history/variable-instance',
    filters: {
      ...common.filters,
      variableNameIn: is('name'),
      // The cast is safe, because the exact JSON reader returns only plain values.
      variableValue: (fields, name) => fitting(equalToAll({ [name]: fields.raw(name) as Value }), name),
      processInstanceId: is('instanceId'),
      processDefinitionId: byDefinition,
      processDefinitionKey: is('processId'),
    },
    orders: { instanceId: 'instanceId', variableName: 'name', tenantId: 'tenant' },
    view: async (row, ...others) => ({
      ...(await variableView(row, ...others)),
      processDefinitionKey: row.processId,
      rootProcessInstanceId: row.rootId,
      state: 'CREATED',
      caseDefinitionKey: null,
      caseDefinitionId: null,
      createTime: null,
      removalTime: null,
    }),
  }),
];

async function variableView(row: FoundVariable, services: Services, query: CamundaFields): Promise<object> {
  const { id, name, value, note = null, activityInstanceId } = row;
  const shown = { [name]: value, [noteOf(name)]: note };
  const isRequested = (query.flag('deserializeValues') ?? query.flag('deserializeValue')) === true;
  return {
    id,
    name,
    ...writeVariables(shown, null, isRequested)[name],
    ...(await placeOf(services, row)),
    activityInstanceId,
    caseInstanceId: null,
    caseExecutionId: null,
    taskId: null,
    errorMessage: null,
  };
}
