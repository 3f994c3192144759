/** Every route of every API. The paths of HTTP channels come and go with deployments: see `http/channel-route.ts`. */
import { camunda7Routes } from './camunda/v7/index.ts';
import { camunda8Routes } from './camunda/v8/index.ts';
import { consoleRoutes } from './console/console-routes.ts';
import type { EditorHost } from './editor/editor-host.ts';
import { editorRoutes } from './editor/editor-routes.ts';
import { hideSensitive } from './hide-sensitive.ts';
import type { Route } from './http/route.ts';
import { erasureRoutes } from './rest/erasure-routes.ts';
import { eventsRoute } from './rest/events/events-route.ts';
import { exportRoute } from './rest/export/export-route.ts';
import { jobBatchRoute, messageBatchRoute } from './rest/message-batch.ts';
import { operationRoutes } from './rest/operations/routes.ts';
import { pauseRoutes } from './rest/repair/pause.ts';
import { serve, type RestRoute, type ServedRoute } from './rest/rest-route.ts';
import { revealRoute } from './rest/reveal-route.ts';
import { adminRoutes } from './rest/routes/admin.ts';
import { auditRoutes } from './rest/routes/audit.ts';
import { backlogRoute } from './rest/routes/backlog.ts';
import { bufferedMessageRoutes } from './rest/routes/buffered-messages.ts';
import { dataStoreRoutes } from './rest/routes/data-stores.ts';
import { deadLetterRoutes } from './rest/routes/dead-letters.ts';
import { evaluateRoute } from './rest/routes/decisions.ts';
import { deliveryRoutes } from './rest/routes/deliveries.ts';
import { deploymentRoutes } from './rest/routes/deployments.ts';
import { externalTaskRoutes } from './rest/routes/external-tasks.ts';
import { healthRoutes } from './rest/routes/health.ts';
import { incidentRoutes } from './rest/routes/incidents.ts';
import { instanceCommandRoutes } from './rest/routes/instance-commands.ts';
import { instanceRoutes } from './rest/routes/instances.ts';
import { loginRoutes } from './rest/routes/login.ts';
import { principalRoutes } from './rest/routes/principals.ts';
import { processRoutes } from './rest/routes/processes.ts';
import { releaseRoutes } from './rest/routes/releases.ts';
import { requestRoutes } from './rest/routes/requests.ts';
import { servicePolicyRoutes } from './rest/routes/service-policies.ts';
import { serviceRoutes } from './rest/routes/service.ts';
import { startRoutes } from './rest/routes/starts.ts';
import { statisticsRoutes } from './rest/routes/statistics.ts';
import { userTaskRoutes } from './rest/routes/user-tasks.ts';
import { workerRoutes } from './rest/routes/workers.ts';
import { publishedContractRoutes } from './rest/runs/published-contracts.ts';
import { replayRoutes } from './rest/runs/replay.ts';
import { runRoutes } from './rest/runs/runs.ts';
import { scheduleRoutes } from './rest/runs/schedules.ts';
import { queryRoute, streamRoute } from './rest/streams/stream-routes.ts';
import { ceilingsRoute } from './rest/tasks/ceilings-route.ts';
import { credentialRoute } from './rest/tasks/credential-route.ts';
import { fetchRoute } from './rest/tasks/fetch-route.ts';
import { lockRoutes, publishRoute } from './rest/tasks/lock-routes.ts';
import { outcomeRoutes } from './rest/tasks/outcome-routes.ts';
import { timerStartRoutes } from './rest/timer-start-routes.ts';
import { guardScope } from './scope-guard.ts';
import type { Services } from './services.ts';
import { teamRoutes } from './team/routes.ts';
import { guardMoved } from './tenants/refuse-moved.ts';
import { removalRoutes } from './tenants/removal-routes.ts';
import { weaveRoutes } from './weave/index.ts';

/** Each of these APIs is switched on by the setting of its name below `sutra.compat`. */
export const OPTIONAL_APIS = [
  ['camunda7', camunda7Routes],
  ['camunda8', camunda8Routes],
  ['weave', weaveRoutes],
] as const;

export function routeTable(services: Services, editor?: EditorHost): readonly Route[] {
  const { compat } = services.settings;
  return [
    ...restRoutes(services),
    ...consoleRoutes(services, editor !== undefined),
    ...(editor === undefined ? [] : editorRoutes(services, editor)),
    ...OPTIONAL_APIS.flatMap(([name, routesOf]) => (compat[name] ? routesOf(services) : [])),
  ].map((route) =>
    guardScope(guardMoved(hideSensitive(services, route), services.database), services.database),
  );
}

/** Our own API, in the order of `/openapi.json`. */
export function restRoutes(services: Services): readonly ServedRoute[] {
  const served = (route: RestRoute): ServedRoute => serve(route, services);
  const taskRoutes = [fetchRoute(services), ...outcomeRoutes(services), ...lockRoutes(services)];
  const routes: readonly RestRoute[] = [
    ...taskRoutes,
    streamRoute(services, taskRoutes.map(served)),
    credentialRoute,
    publishRoute(services),
    ...externalTaskRoutes,
    ...servicePolicyRoutes(services),
    ...releaseRoutes,
    ...workerRoutes,
    backlogRoute,
    ceilingsRoute,
    ...instanceRoutes,
    exportRoute,
    revealRoute,
    eventsRoute(services),
    ...instanceCommandRoutes,
    ...pauseRoutes,
    ...operationRoutes,
    queryRoute(services),
    ...userTaskRoutes,
    ...startRoutes,
    ...requestRoutes,
    ...timerStartRoutes,
    messageBatchRoute(services),
    evaluateRoute,
    jobBatchRoute(services),
    ...runRoutes(services),
    ...scheduleRoutes(services),
    ...publishedContractRoutes(services),
    ...replayRoutes(services),
    ...deliveryRoutes,
    ...deadLetterRoutes,
    ...bufferedMessageRoutes,
    ...incidentRoutes,
    ...deploymentRoutes,
    ...processRoutes,
    ...statisticsRoutes,
    ...teamRoutes,
    ...adminRoutes(services),
    ...erasureRoutes,
    ...removalRoutes,
    ...dataStoreRoutes,
    ...loginRoutes,
    ...principalRoutes,
    ...auditRoutes,
    ...healthRoutes(services),
    ...serviceRoutes(services, () => routes),
  ];
  return routes.map(served);
}
