/** The historic process instances and activity instances. They are kept as long as their root instance. */
import type { FoundInstance } from '../../../../../engine/store/camunda/search.ts';
import { activities, type FoundActivity } from '../../shared/lists/activity-history.ts';
import { exists, instances, isIn } from '../../shared/lists/listing.ts';
import { versionNumberOf } from '../../shared/live-definitions.ts';
import { camundaDate } from '../engine-ids.ts';
import {
  byDefinition,
  flag,
  insideById,
  is,
  like,
  placeOf,
  queryRoutes,
  TENANT_FILTERS,
  time,
  byVariables,
} from './search.ts';

const STATES = {
  active: 'ACTIVE',
  completed: 'COMPLETED',
  cancelled: 'EXTERNALLY_TERMINATED',
  interrupted: 'INTERNALLY_TERMINATED',
} as const;

const instanceRoutes = queryRoutes<FoundInstance>({
  path: 'history/process-instance',
  listing: instances,
  byId: (id) => [isIn('instanceId', id)],
  filters: {
    processInstanceId: is('instanceId'),
    processInstanceIds: is('instanceId'),
    processInstanceBusinessKey: is('businessKey'),
    processInstanceBusinessKeyIn: is('businessKey'),
    processDefinitionId: byDefinition,
    processDefinitionKey: is('processId'),
    processDefinitionKeyIn: is('processId'),
    processDefinitionKeyNotIn: is('processId'),
    rootProcessInstances: flag(exists('parentId', false)),
    rootProcessInstanceId: is('rootId'),
    superProcessInstanceId: is('parentId'),
    subProcessInstanceId: is('childId'),
    finished: flag(exists('endedAt', true)),
    unfinished: flag(exists('endedAt', false)),
    active: flag(exists('endedAt', false), isIn('isPaused', false)),
    suspended: flag(isIn('isPaused', true)),
    completed: flag(isIn('outcome', 'completed')),
    externallyTerminated: flag(isIn('outcome', 'cancelled')),
    internallyTerminated: flag(isIn('outcome', 'interrupted')),
    withIncidents: flag(isIn('hasIncident', true)),
    startedBefore: time('startedAt', '<='),
    startedAfter: time('startedAt', '>='),
    finishedBefore: time('endedAt', '<='),
    finishedAfter: time('endedAt', '>='),
    activeActivityIdIn: (fields, name) => {
      const ids = fields.texts(name) ?? [];
      return [
        exists('endedAt', false),
        { holdsIn: ({ active }) => active().elements.some(({ elementId }) => ids.includes(elementId)) },
      ];
    },
    variables: byVariables,
    ...TENANT_FILTERS,
  },
  orders: {
    instanceId: 'instanceId',
    definitionKey: 'processId',
    startTime: 'startedAt',
    endTime: 'endedAt',
    duration: 'durationMs',
    tenantId: 'tenant',
  },
  view: async (row, services) => {
    const { processDefinitionId, tenantId } = await placeOf(services, row);
    const process = (await services.deployments.model(row.deploymentId))?.processes.get(row.processId);
    return {
      id: row.id,
      rootProcessInstanceId: row.rootId,
      superProcessInstanceId: row.parentId,
      processDefinitionId,
      processDefinitionKey: row.processId,
      processDefinitionName: process?.name ?? null,
      processDefinitionVersion: await versionNumberOf(services, row.deploymentId),
      businessKey: row.businessKey,
      startTime: camundaDate(row.startedAt),
      endTime: row.endedAt && camundaDate(row.endedAt),
      durationInMillis: row.durationMs,
      state: row.isPaused ? 'SUSPENDED' : STATES[row.outcome],
      tenantId,
      superCaseInstanceId: null,
      caseInstanceId: null,
      removalTime: null,
      startUserId: null,
      startActivityId: null,
      deleteReason: null,
    };
  },
});

const activityRoutes = queryRoutes<FoundActivity>({
  path: 'history/activity-instance',
  listing: activities,
  byId: insideById,
  filters: {
    activityInstanceId: (fields, name) => insideById(fields.text(name) ?? ''),
    processInstanceId: is('instanceId'),
    executionId: is('instanceId'),
    processDefinitionId: byDefinition,
    activityId: is('activityId'),
    activityName: is('activityName'),
    activityNameLike: like((row) => row.activityName),
    activityType: is('activityType'),
    finished: flag(exists('leftAt', true)),
    unfinished: flag(exists('endedAt', false), exists('leftAt', false)),
    canceled: flag(isIn('isCanceled', true)),
    startedBefore: time('enteredAt', '<='),
    startedAfter: time('enteredAt', '>='),
    finishedBefore: time('leftAt', '<='),
    finishedAfter: time('leftAt', '>='),
    ...TENANT_FILTERS,
  },
  orders: {
    activityInstanceId: 'id',
    instanceId: 'instanceId',
    executionId: 'instanceId',
    activityId: 'activityId',
    activityName: 'activityName',
    activityType: 'activityType',
    startTime: 'enteredAt',
    endTime: 'leftAt',
    duration: 'visitMs',
    occurrence: 'occurrence',
    tenantId: 'tenant',
  },
  view: async (row, services) => ({
    id: row.id,
    parentActivityInstanceId: row.parentActivityInstanceId,
    activityId: row.activityId,
    activityName: row.activityName,
    activityType: row.activityType,
    ...(await placeOf(services, row)),
    processDefinitionKey: row.processId,
    rootProcessInstanceId: row.rootId,
    calledProcessInstanceId: row.calledId,
    startTime: camundaDate(row.enteredAt),
    endTime: row.leftAt && camundaDate(row.leftAt),
    durationInMillis: row.visitMs,
    canceled: row.isCanceled,
    completeScope: row.leftAt !== null && row.activityType.endsWith('EndEvent'),
    taskId: row.task.userTaskId ?? null,
    assignee: row.task.assignee ?? null,
    calledCaseInstanceId: null,
    removalTime: null,
  }),
});

export const historyRoutes = [...instanceRoutes, ...activityRoutes];
