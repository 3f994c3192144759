/** The REST API of Camunda 7 at `/engine-rest`. */
import { jsonAnswer } from '../../http/answer.ts';
import { nothing } from '../../http/concerns.ts';
import type { Route } from '../../http/route.ts';
import type { Services } from '../../services.ts';
import { type CamundaRoute, serveResources } from '../shared/camunda-route.ts';
import { queryFields } from './camunda-request.ts';
import * as about from './concerns.ts';
import { definitionRoutes } from './engine-definitions.ts';
import { instanceRoutes } from './engine-instances.ts';
import { messageRoute } from './engine-messages.ts';
import { variableRoutes } from './engine-variables.ts';
import { activityTreeRoute } from './operations/activity-tree.ts';
import { decisionRoutes } from './operations/decisions.ts';
import { deploymentRoutes } from './operations/deployments.ts';
import { executionRoutes } from './operations/executions.ts';
import { historyRoutes } from './operations/history.ts';
import { incidentRoutes } from './operations/incidents.ts';
import { modificationRoute } from './operations/modification.ts';
import { signalRoute } from './operations/signals.ts';
import { suspensionRoutes } from './operations/suspension.ts';
import { taskHistoryRoutes } from './operations/task-history.ts';
import { taskUpdateRoutes } from './operations/task-updates.ts';
import { variableInstanceRoutes } from './operations/variable-instances.ts';
import { route } from './protocol.ts';
import { fetchRoute } from './task-fetch.ts';
import { taskQueryRoutes } from './task-queries.ts';
import { operatorRoutes, workerRoutes } from './task-reports.ts';
import { userTaskRoutes } from './user-tasks.ts';

/** The version that is reported to clients, which check it. The routes behave as Camunda's have since this version. */
const CAMUNDA_VERSION = '7.22.0';

function constant(path: string, value: unknown): CamundaRoute {
  return route('GET', path, { grant: 'authenticated', query: queryFields([]) }, () =>
    Promise.resolve(jsonAnswer(200, value)),
  );
}

export function camunda7Routes(services: Services): readonly Route[] {
  return serveResources(services, [
    [about.work, [fetchRoute, ...workerRoutes]],
    [about.tasks, [...operatorRoutes, ...taskQueryRoutes]],
    [nothing, [constant('version', { version: CAMUNDA_VERSION }), constant('engine', [{ name: 'default' }])]],
    [about.deployments, deploymentRoutes],
    [about.definitions, definitionRoutes],
    [about.decisions, decisionRoutes],
    [about.messages, [messageRoute, signalRoute]],
    [about.instances, [...instanceRoutes, ...suspensionRoutes]],
    [about.instance, variableRoutes],
    [about.rowsOfInstances, [...userTaskRoutes, ...taskUpdateRoutes]],
    [about.instance, [activityTreeRoute, modificationRoute]],
    [about.rowsOfInstances, [...historyRoutes, ...incidentRoutes, ...variableInstanceRoutes]],
    [about.rowsOfInstances, [...taskHistoryRoutes, ...executionRoutes]],
  ]);
}
