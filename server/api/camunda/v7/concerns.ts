/** Declares the ids, tenants and free text of each resource of the Camunda 7 API. */
import type { Concerns, FieldPath } from '../../http/concerns.ts';

/** A search has its filter in the query of a GET, or in the body of a POST. */
function filters(...names: readonly string[]): readonly FieldPath[] {
  return names.flatMap((name) => [`query.${name}`, `body.${name}`] as const);
}

/** The answer is a row or a list of rows, each of which belongs to an instance. */
export const rowsOfInstances = {
  ids: [
    'params.id',
    ...filters(
      'processInstanceId',
      'processInstanceIds',
      'executionId',
      'processDefinitionId',
      'deploymentId',
    ),
    'answer.id',
    'answer.processInstanceId',
    'answer.processDefinitionId',
  ],
  tenants: ['answer.tenantId'],
} as const satisfies Concerns;

export const work: Concerns = {
  guarded: { id: 'task' },
  ids: ['params.id', 'answer.id'],
  workerField: 'workerId',
};

export const tasks: Concerns = {
  guarded: { id: 'task' },
  ids: [...rowsOfInstances.ids, ...filters('externalTaskId', 'externalTaskIds')],
  freeText: { rows: ['answer'], instanceId: 'processInstanceId', fields: ['businessKey', 'errorMessage'] },
};

export const instances: Concerns = {
  ...rowsOfInstances,
  guarded: { id: 'camunda7Instance' },
  freeText: { rows: ['answer'], instanceId: 'id', fields: ['businessKey'] },
};

/** The route shows or changes something in the instance of its path, such as a variable. */
export const instance: Concerns = { guarded: { id: 'camunda7Instance' }, ids: ['params.id'] };

export const deployments: Concerns = {
  guarded: { id: 'camunda7Deployment' },
  ids: ['params.id', 'answer.id'],
};

export const definitions: Concerns = {
  ids: ['params.id', 'answer.id', 'answer.definitionId'],
  tenants: ['params.tenantId'],
};

/** No ids are read from the response to an evaluation, because the decision's author chooses its field names. */
export const decisions: Concerns = { ids: ['params.id'], tenants: ['params.tenantId'] };

export const messages: Concerns = {
  ids: [
    'body.processInstanceId',
    'body.executionId',
    'answer.processInstance.definitionId',
    'answer.execution.id',
  ],
  tenants: ['body.tenantId'],
};
