/** A route is one row of data. The router, the access check, request parsing and OpenAPI all read the same row. */
import type { IncomingHttpHeaders } from 'node:http';
import type { ZodType } from 'zod';
import type { Unpack } from '../../../channels/http/content-encoding.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import type { Caller, Guard } from './access.ts';
import type { Answer } from './answer.ts';
import type { Concerns } from './concerns.ts';
import type { Exchange } from './exchange.ts';
import type { Protocol } from './protocol.ts';

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

/** An authorised and parsed request. */
export interface Call<Params = unknown, Query = unknown, Body = unknown> {
  /** A handler uses it for checks that depend on data. The route's own grant has been checked already. */
  readonly caller: Caller;
  /** The scope in which the caller has the route's grant. The handler treats anything outside it as not found. */
  readonly scope: Scope;
  readonly params: Params;
  readonly query: Query;
  readonly body: Body;
  /** The body as it was decoded, before its schema read it. */
  readonly sentBody?: unknown;
  readonly headers: IncomingHttpHeaders;
  /** The query as it was sent, without the `?`. A call that is part of another request has none. */
  readonly rawQuery?: string;
  /** The URL by which the client has reached the engine. A call over a worker's stream has none. */
  readonly baseUrl?: string;
  /** Aborts when the client hangs up, or its credential is revoked, expires or gets other grants. */
  readonly signal: AbortSignal;
  /** The handler of a route without a `body` calls it, and so decides whether to read the body and how much. */
  readBody(maxBytes: number, unpack?: Unpack): Promise<Buffer>;
  /**
   * Drops `body`, and gives its room in the heap to the next request (`body-gate.ts`). A handler calls it before it waits
   * for a worker or for other long work, and must hold no large decoded value from then on.
   */
  releaseBody(): void;
}

export interface BodyReader<Body> {
  /** Checks the content type, then reads and decodes. @throws EngineError */
  readonly read: (exchange: Exchange, maxBytes: number) => Promise<unknown>;
  /** Validates the decoded body against the route's schema. @throws EngineError */
  readonly parse: (decoded: unknown) => Body;
}

export interface Route<Params = unknown, Query = unknown, Body = unknown> extends Guard {
  readonly method: Method;
  /** The path has its parameters in braces, as in `/sutra/instances/{id}`. It is also the route's label in metrics. */
  readonly path: string;
  /** The fields that hold ids, tenants and free text. It is required, so that no route escapes auditing or masking by accident. */
  readonly concerns: Concerns;
  /** The answer has only counts, names from models or the engine's state, so `sutra.audit.reads` leaves the read out. */
  readonly showsNoPayloads?: true;
  /** Marks a frequent route, which is found in a map without Express. Its path may have at most one parameter. */
  readonly isHot?: true;
  /** A `GET` route with this flag also answers `HEAD`, which monitors use. */
  readonly answersHead?: true;
  /** False keeps a frequent call that changes nothing of note out of the audit log. True records it whoever calls. */
  readonly isAudited?: boolean;
  /** The handler applies the scope to the id in the path. Otherwise `scope-guard.ts` does, before the handler. */
  readonly checksScope?: true;
  /** This call of a sender or a worker only updates rows, so the database would not refuse it for a moved tenant (`refuse-moved.ts`). */
  readonly addsNoWork?: true;
  readonly protocol: Protocol;
  /** The schema that validates the decoded path parameters. */
  readonly params: ZodType<Params>;
  /** The schema of the query parameters, in which a repeated parameter is an array. With null, the query is ignored. */
  readonly query: ZodType<Query> | null;
  readonly body: BodyReader<Body> | null;
  /** A request is refused if it has one of these query parameters in its body, where the route would ignore it. */
  readonly refusedInBody?: readonly string[];
  /** Selects the facts that the audit log keeps beside the request's path. They must include no payload and no secret. */
  auditDetail?(call: Call<Params, Query, Body>): Readonly<Record<string, unknown>>;
  /** Whether this call to a worker's route performs an operator's repair. If so, it is audited even when a worker makes it. */
  isRepair?(call: Call<Params, Query, Body>): boolean;
  handle(call: Call<Params, Query, Body>): Promise<Answer>;
}

/** Matches `{name}` in a route's path. */
export const PATH_PARAMETER = /\{([A-Za-z]+)\}/g;

/** The route that takes a POST to this path, as the router would match it. */
export function postRouteAt(routes: readonly Route[], path: string): Route | undefined {
  const segments = path.split('/');
  const fits = (parts: readonly string[]): boolean =>
    parts.length === segments.length &&
    parts.every((part, index) => part.startsWith('{') || part === segments[index]);
  return routes.find((route) => route.method === 'POST' && fits(route.path.split('/')));
}
