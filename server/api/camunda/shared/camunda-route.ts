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

/** Handlers check them: a malformed id is an unknown one to Camunda's clients. */
export type PathParams = Readonly<Record<string, string>>;

export type CamundaCall<Body = unknown, Query = unknown> = Call<PathParams, Query, Body>;

export interface RowOptions<Body, Query> extends Pick<
  Route,
  'grant' | 'checksScope' | 'isHot' | 'isAudited' | 'showsNoPayloads'
> {
  /** Default: query parameters are passed over. */
  readonly query?: z.ZodType<Query>;
  readonly body?: BodyReader<Body>;
  readonly isRepair?: (call: CamundaCall<Body, Query>) => boolean;
}

export type CamundaRoute = (services: Services) => Omit<Route, 'concerns'>;

/** Completes the rows of each resource with what that resource concerns. */
export function serveResources(
  services: Services,
  resources: readonly (readonly [Concerns, readonly CamundaRoute[]])[],
): readonly Route[] {
  return resources.flatMap(([concerns, routes]) => routes.map((bind) => ({ concerns, ...bind(services) })));
}

/** @param path below the protocol's prefix, without a `/` first */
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

/** @param decode from the body's bytes and content type to what `schema` gets */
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
export function taking<Reader extends object>(names: readonly string[], reader: Reader): Reader {
  fieldNames.set(reader, names);
  return reader;
}

export function fieldsOf({ query, body }: Route): readonly string[] {
  return [query, body].flatMap((reader) => (reader && fieldNames.get(reader)) ?? []);
}
