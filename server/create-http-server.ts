/** Builds an engine's HTTP server from its services. */
import type { EditorHost } from './api/editor/editor-host.ts';
import { HeldRefusals } from './api/http/held-refusals.ts';
import { HttpServer, type HttpTimeouts } from './api/http/http-server.ts';
import { Origins } from './api/http/origins.ts';
import { Router } from './api/http/router.ts';
import { TlsFiles } from './api/http/tls-files.ts';
import { routeTable } from './api/route-table.ts';
import type { Services } from './api/services.ts';
import { leftTenantsWarner, refuseRemovedTenants } from './api/tenants/refuse-removed.ts';
import { refuseWhileHeld } from './hold.ts';

/** Builds the server without starting it. Tests pass `timeouts` to shorten their waits. */
export function createHttpServer(
  services: Services,
  timeouts: Partial<HttpTimeouts> = {},
  editor?: EditorHost,
): HttpServer {
  const { settings, identity, log, metrics } = services;
  // A replica that is stopping holds back no refusals.
  const maxWaitMs = (): number => (services.isReady() ? settings.intake.maxWaitMs : 0);
  const heldRefusals = new HeldRefusals({ maxWaitMs });
  const tenantRefusals = new HeldRefusals({ maxWaitMs, busyShare: () => 1 });
  metrics.meter.gauge('sutra_http_refusals_held', () => heldRefusals.count + tenantRefusals.count);
  const warnWorker = leftTenantsWarner(services.deployments.removed, log);
  const router = new Router({
    heldRefusals,
    tenantRefusals,
    routes: routeTable(services, editor),
    channels: services.httpChannel,
    isEngineKey: (value) => identity.isEngineKey(value),
    removedTenantOf: (path) => services.deployments.removed.ofPath(path),
    heldRefusal: () => services.deployments.holds.refusalIn(null, null),
    authenticate: (request, guard) => identity.authenticator.authenticate(request, guard),
    handle: (route, call, exchange) => {
      if (services.heldSince !== undefined) refuseWhileHeld(route, call);
      refuseRemovedTenants(services.deployments.removed, route, call);
      warnWorker(route, call, exchange);
      return identity.audit.handle(route, call, exchange);
    },
    denied: (denial, error) => identity.audit.denied(denial, error),
    refused: ({ scope, caller }, workerId, error) =>
      services.ceilingUse.refused({ scope, principalId: caller.principal?.id ?? null, workerId }, error),
    maxPayloadBytes: settings.codec.maxPayloadBytes,
  });
  const { host, port } = settings.http;
  const tls = settings.http.tls ? new TlsFiles(settings.http.tls, log) : null;
  return new HttpServer({
    host,
    port,
    router,
    origins: new Origins(settings),
    tls,
    log,
    meter: metrics.meter,
    timeouts,
  });
}
