/** Declares the ids and tenants of each resource of the Camunda 8 API. */
import type { Concerns } from '../../http/concerns.ts';

export const jobs: Concerns = {
  guarded: { jobKey: 'camunda8Job' },
  ids: ['params.jobKey'],
  tenants: ['answer.jobs.tenantId'],
  workerField: 'worker',
};

/** The concerns of the routes for instances, incidents, variables and user tasks. Their lists mask sensitive text themselves. */
export const rowsOfInstances: Concerns = {
  guarded: { processInstanceKey: 'camunda8Instance' },
  ids: [
    'params.processInstanceKey',
    'params.userTaskKey',
    'params.elementInstanceKey',
    'body.filter.processInstanceKey',
    'body.filter.processDefinitionKey',
    'answer.processInstanceKey',
    'answer.items.processInstanceKey',
  ],
  tenants: ['body.filter.tenantId', 'answer.tenantId', 'answer.items.tenantId'],
};

/** The concerns of the routes for starts, messages, signals and decisions. */
export const starts: Concerns = {
  ids: [
    'body.processDefinitionKey',
    'body.decisionDefinitionKey',
    'answer.processInstanceKey',
    'answer.processDefinitionKey',
    'answer.decisionDefinitionKey',
  ],
  tenants: ['body.tenantId', 'answer.tenantId'],
};

export const deployments: Concerns = {
  ids: ['params.processDefinitionKey', 'params.resourceKey', 'answer.deploymentKey'],
};
