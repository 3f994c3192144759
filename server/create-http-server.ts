/** The HTTP server of an engine, from its parts. */
import { adminAccess } from './api/http/access.ts';
import { HttpServer, type HttpTimeouts } from './api/http/http-server.ts';
import type { CompatSurface } from './api/http/protocol.ts';
import { allRoutes } from './api/rest/all-routes.ts';
import type { Services } from './api/rest/services.ts';

/** Not started yet. `timeouts` shortens what a test would otherwise wait for. */
export function createHttpServer(
  deps: Services,
  surfaces: readonly CompatSurface[],
  timeouts: Partial<HttpTimeouts> = {},
): HttpServer {
  const { settings } = deps;
  return new HttpServer({
    host: settings.http.host,
    port: settings.http.port,
    routes: allRoutes(deps),
    surfaces,
    intake: deps.httpChannel,
    maxPayloadBytes: settings.codec.maxPayloadBytes,
    checkAdmin: adminAccess(settings.admin),
    log: deps.log,
    meter: deps.metrics.meter,
    timeouts,
  });
}
