/**
 * The routes that are not hot, behind Express's router.
 *
 * X1 Express never has Node's request and response. It would give them other prototypes and more properties, and from the first
 *    such request on, `node:http` would be compiled anew, for several shapes of them: also for the hot routes.
 */
import type * as Express from 'express';
import type { Request, Response, Router } from 'express';
import { EngineError } from '../base/engine-error.ts';
import { onFirstUse } from '../base/load-package.ts';
import type { Exchange } from './api/http/exchange.ts';
import { expressPath, type RouteTable } from './api/http/router.ts';
import { runRoute, type RouteRunner } from './api/http/run-route.ts';

const express = onFirstUse<typeof Express>('express');

const EXPRESS_METHODS = { GET: 'get', POST: 'post', PUT: 'put', DELETE: 'delete' } as const;

/** All that the router needs of a response is to hand it on. */
type Routed = Response<unknown, { exchange: Exchange }>;

export function createColdRouter(table: RouteTable, runner: RouteRunner): Router {
  const router = express().Router({ caseSensitive: true, strict: true });
  for (const route of table.routes) {
    if (route.isHot) continue;
    router[EXPRESS_METHODS[route.method]](
      expressPath(route.path),
      ({ params }: Request, { locals }: Routed) =>
        runRoute(runner, route, params as Record<string, string>, locals.exchange),
    );
  }
  return router;
}

/** Answers the exchange, by its route or with a refusal. */
export function runCold(router: Router, table: RouteTable, exchange: Exchange): void {
  const { path } = exchange;
  const method = exchange.request.method ?? '';
  const fail = (error: unknown): void => {
    void exchange.fail(error instanceof URIError ? urlInvalid() : (error ?? routeUnknown(path)));
  };
  // Before Express, which would answer HEAD and OPTIONS by itself.
  const refusal = routeRefusal(table.methodsOf(path), method, path);
  if (refusal === null) router({ method, url: path } as Request, { locals: { exchange } } as Routed, fail);
  else fail(refusal);
}

/** Null: the method fits the path. */
export function routeRefusal(methods: readonly string[], method: string, path: string): EngineError | null {
  if (methods.length === 0) return routeUnknown(path);
  if (methods.includes(method)) return null;
  return new EngineError(
    'SUTRA.HTTP.METHOD_NOT_ALLOWED',
    `${method} is not possible here; the path takes ${methods.join(', ')}`,
    { attributes: { allow: methods } },
  );
}

function routeUnknown(path: string): EngineError {
  return new EngineError(
    'SUTRA.HTTP.ROUTE_UNKNOWN',
    `there is no route ${JSON.stringify(path.slice(0, 200))}`,
  );
}

function urlInvalid(): EngineError {
  return new EngineError('SUTRA.HTTP.URL_INVALID', 'the path has a percent escape that is not UTF-8');
}
