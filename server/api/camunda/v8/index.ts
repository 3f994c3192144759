/** The REST API of Camunda 8 at `/v2`, as far as workers and those who start processes need it. */
import type { Route } from '../../http/route.ts';
import type { Services } from '../../services.ts';
import { activateJobsRoute } from './activate-jobs.ts';
import { Definitions } from './definitions.ts';
import { deploymentsRoute } from './deployments.ts';
import { messageRoutes } from './messages.ts';
import { processInstanceRoutes } from './process-instances.ts';
import { reportJobsRoutes } from './report-jobs.ts';
import { startProcessRoute } from './start-process.ts';
import { topologyRoute } from './topology.ts';
import { userTaskRoutes } from './user-tasks.ts';

export function camunda8Routes(services: Services): readonly Route[] {
  const definitions = new Definitions(services);
  return [
    activateJobsRoute(services, definitions),
    ...reportJobsRoutes(services),
    startProcessRoute(services, definitions),
    ...processInstanceRoutes(services, definitions),
    ...userTaskRoutes(services, definitions),
    ...messageRoutes(services),
    deploymentsRoute(services, definitions),
    topologyRoute,
  ];
}
