/** The REST API of Camunda 8 at `/v2`. */
import { nothing } from '../../http/concerns.ts';
import type { Route } from '../../http/route.ts';
import type { Services } from '../../services.ts';
import { serveResources } from '../shared/camunda-route.ts';
import { activateJobsRoute } from './activate-jobs.ts';
import * as about from './concerns.ts';
import { decisionRoute } from './decisions.ts';
import { deploymentsRoute } from './deployments.ts';
import { incidentRoutes } from './incidents.ts';
import { messageRoutes } from './messages.ts';
import { elementInstanceRoutes } from './operations/element-instances.ts';
import { modificationRoutes } from './operations/modification.ts';
import { processDefinitionRoutes } from './operations/process-definitions.ts';
import { deletionRoute } from './operations/resource-deletion.ts';
import { processInstanceRoutes } from './process-instances.ts';
import { reportJobsRoutes } from './report-jobs.ts';
import { signalRoute } from './signals.ts';
import { startProcessRoute } from './start-process.ts';
import { topologyRoute } from './topology.ts';
import { userTaskRoutes } from './user-tasks.ts';
import { variableRoutes } from './variables.ts';

export function camunda8Routes(services: Services): readonly Route[] {
  return serveResources(services, [
    [about.jobs, [activateJobsRoute, ...reportJobsRoutes]],
    [about.starts, [startProcessRoute]],
    [
      about.rowsOfInstances,
      [
        ...processInstanceRoutes,
        ...modificationRoutes,
        ...elementInstanceRoutes,
        ...incidentRoutes,
        ...variableRoutes,
        ...userTaskRoutes,
      ],
    ],
    [about.starts, [...messageRoutes, signalRoute, decisionRoute]],
    [about.deployments, [deploymentsRoute, ...processDefinitionRoutes, deletionRoute]],
    [nothing, [topologyRoute]],
  ]);
}
