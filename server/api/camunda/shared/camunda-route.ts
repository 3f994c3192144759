/** Route definitions of the Camunda APIs. Their schemas wrap each API's tolerant field reader, and OpenAPI omits them. */
import { z } from 'zod';
import { EngineError } from '../../../../base/engine-error.ts';
import { readMultipart, type FormPart } from '../../../../base/http/multipart.ts';
import { noContent, type Answer } from '../../http/answer.ts';
import type { Concerns } from '../../http/concerns.ts';
import { isJsonObject } from '../../http/parse-request.ts';
import type { Protocol } from '../../http/protocol.ts';
import type { BodyReader, Call, Method, Route } from '../../http/route.ts';
import type { Services } from '../../services.ts';

/** Path parameters are validated by the handlers, because Camunda's clients expect "not found" for a malformed id. */
export type PathParams = Readonly<Record<string, string>>;

export type CamundaCall<Body = unknown, Query = unknown> = Call<PathParams, Query, Body>;

export interface RowOptions<Body, Query> extends Pick<
  Route,
  'grant' | 'checksScope' | 'isHot' | 'isAudited' | 'showsNoPayloads'
> {
  /** The schema of the query. Without one, query parameters are ignored. */
  readonly query?: z.ZodType<Query>;
  readonly body?: BodyReader<Body>;
  readonly isRepair?: (call: CamundaCall<Body, Query>) => boolean;
}

export type CamundaRoute = (services: Services) => Omit<Route, 'concerns'>;

/** Binds the routes of each resource to the services, and gives them the resource's `Concerns`. */
export function serveResources(
  services: Services,
  resources: readonly (readonly [Concerns, readonly CamundaRoute[]])[],
): readonly Route[] {
  return resources.flatMap(([concerns, routes]) => routes.map((bind) => ({ concerns, ...bind(services) })));
}

/** Defines a route. @param path relative to the protocol's prefix, without a leading `/` */
export type DefineRoute<Result> = <Body, Query>(
  method: Method,
  path: string,
  options: RowOptions<Body, Query>,
  handle: (services: Services, call: CamundaCall<Body, Query>) => Promise<Result>,
) => CamundaRoute;

const params = z.record(z.string(), z.string());

/** A `command` is a route that answers 204. */
export function routesOf(protocol: Protocol): { route: DefineRoute<Answer>; command: DefineRoute<unknown> } {
  const route: DefineRoute<Answer> =
    (method, path, { query = z.unknown(), body = null, ...access }, handle) =>
    (services) => ({
      ...access,
      method,
      path: `${protocol.prefix}/${path}`,
      protocol,
      params,
      query,
      body,
      handle: (call: Parameters<typeof handle>[1]) => handle(services, call),
    });
  const command: DefineRoute<unknown> = (method, path, options, act) =>
    route(method, path, options, (services, call) => act(services, call).then(() => noContent));
  return { route, command };
}

/** Creates a body reader. @param decode converts the body's bytes to the value that `schema` validates */
export function bodyOf<Body>(
  decode: (bytes: Buffer, contentType: string | undefined) => unknown,
  schema: z.ZodType<Body>,
): BodyReader<Body> {
  return {
    read: async (exchange, maxBytes) =>
      decode(await exchange.readBody(maxBytes), exchange.request.headers['content-type']),
    parse: (decoded) => schema.parse(decoded),
  };
}

export const formParts = bodyOf(
  (bytes, contentType) => readMultipart(contentType, bytes),
  z.custom<readonly FormPart[]>(),
);

export function notFound(message: string): EngineError {
  return new EngineError('SUTRA.COMPAT.NOT_FOUND', message);
}

export function tooWide(message: string): EngineError {
  return new EngineError('SUTRA.COMPAT.SEARCH_TOO_WIDE', message);
}

/** Generated clients send null, an empty list or an empty map for a field that the application has not set. */
export function isUnset(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0;
  return value === null || (isJsonObject(value) && Object.keys(value).length === 0);
}

const fieldNames = new WeakMap<object, readonly string[]>();

/** Notes which fields the reader of a query or a body takes, for the table of operations. */
export function withFieldNames<Reader extends object>(names: readonly string[], reader: Reader): Reader {
  fieldNames.set(reader, names);
  return reader;
}

export function fieldsOf({ query, body }: Route): readonly string[] {
  return [query, body].flatMap((reader) => (reader && fieldNames.get(reader)) ?? []);
}
