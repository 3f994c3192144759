/** The Weave worker protocol: a view of releases, registered workers and the task service, with no state of its own. */
import type { Route } from '../http/route.ts';
import type { Services } from '../services.ts';
import { credentialRoutes } from './credential-routes.ts';
import { leaseRoutes } from './lease-routes.ts';
import { outcomeRoutes } from './outcome-routes.ts';
import { registrationRoutes } from './registration-routes.ts';

export function weaveRoutes(services: Services): readonly Route[] {
  const { environment = 'default' } = services.settings.compat;
  return [registrationRoutes, leaseRoutes, outcomeRoutes, credentialRoutes].flatMap((routes) =>
    routes(services, environment),
  );
}
