/** The Weave worker protocol: a view of releases, registered workers and the task service, with no state of its own. */
import type { Route } from '../http/route.ts';
import type { Services } from '../services.ts';
import { contextRoute, credentialsRoute } from './credential-routes.ts';
import { claimRoute, heartbeatRoute } from './lease-routes.ts';
import { completeRoute, failRoute } from './outcome-routes.ts';
import { admitRoute, registerRoute } from './registration-routes.ts';

export function weaveRoutes(services: Services): readonly Route[] {
  return [
    admitRoute,
    registerRoute,
    claimRoute,
    heartbeatRoute,
    completeRoute,
    failRoute,
    contextRoute,
    credentialsRoute,
  ].map((bind) => bind(services));
}
