/** Defines the routes of our own API. Each also carries its OpenAPI description. */
import { z } from 'zod';
import { EngineError } from '../../../base/engine-error.ts';
import type { Answer } from '../http/answer.ts';
import { readJsonBody } from '../http/json-body.ts';
import { parseWith, type FieldError } from '../http/parse-request.ts';
import { nativeProtocol } from '../http/protocol.ts';
import type { BodyReader, Call, Route } from '../http/route.ts';
import type { Services } from '../services.ts';
import { object } from './request-fields.ts';
import type { Schema } from './schemas/parts.ts';

export interface RestBody<Body> extends BodyReader<Body> {
  /** The schema's name in OpenAPI. */
  readonly name: string;
  readonly schema: z.ZodType;
  readonly isRequired: boolean;
  /** A media type whose bytes are taken instead of JSON. */
  readonly binaryType?: string;
}

export interface AnswerDoc {
  readonly description: string;
  readonly contentType: string;
  readonly schema: Schema;
}

export interface RestRoute<Params = unknown, Query = unknown, Body = unknown> extends Omit<
  Route<Params, Query, Body>,
  'handle'
> {
  readonly operationId: string;
  readonly tag: string;
  readonly summary: string;
  readonly query: z.ZodType<Query>;
  readonly body: RestBody<Body> | null;
  /** The handler reads the header `Idempotency-Key`. */
  readonly takesIdempotencyKey?: true;
  readonly answers: Readonly<Record<number, AnswerDoc>>;
  /** The error codes of this route, beside those that follow from its grant, ids, cursor and body. */
  readonly codes?: readonly string[];
  handle(call: Call<Params, Query, Body>, services: Services): Promise<Answer>;
}

export type ServedRoute = Omit<RestRoute, 'handle'> & Pick<Route, 'handle'>;

export function serve(route: RestRoute, services: Services): ServedRoute {
  return { ...route, handle: (call) => route.handle(call, services) };
}

type Parsed<Shape extends z.ZodRawShape> = z.output<z.ZodObject<Shape>>;

interface RouteInit<Params extends z.ZodRawShape, Query extends z.ZodRawShape, Body> extends Omit<
  RestRoute<Parsed<Params>, Parsed<Query>, Body>,
  'protocol' | 'params' | 'query' | 'body'
> {
  readonly params?: Params;
  /** Any other query parameter is refused. */
  readonly query?: Query;
  readonly body?: RestBody<Body>;
}

export function defineRoute<Params extends z.ZodRawShape, Query extends z.ZodRawShape, Body>(
  init: RouteInit<Params, Query, Body>,
): RestRoute {
  const { params = {}, query = {}, body = null } = init;
  return { ...init, protocol: nativeProtocol, params: z.object(params), query: object(query), body };
}

export interface BodyOptions {
  /** The value that an empty body stands for. Without one, an empty body is refused. */
  readonly whenEmpty?: unknown;
  /** Characters that cannot be stored are replaced, not refused. */
  readonly isFailureReport?: boolean;
  readonly isJudgedApart?: Parameters<typeof readJsonBody>[4];
  /** Creates the error for an invalid body. Default: SUTRA.HTTP.FIELD_UNKNOWN or SUTRA.HTTP.FIELD_INVALID. */
  readonly refuse?: (error: FieldError) => EngineError;
}

export function jsonBody<Body>(
  name: string,
  schema: z.ZodType<Body>,
  { whenEmpty, isFailureReport = false, isJudgedApart, refuse = fieldRefusal }: BodyOptions = {},
): RestBody<Body> {
  const isRequired = whenEmpty === undefined;
  return {
    name,
    schema,
    isRequired,
    read: (exchange, maxBytes) =>
      readJsonBody(exchange, maxBytes, isRequired ? 'required' : 'optional', isFailureReport, isJudgedApart),
    parse: (decoded) => parseWith(schema, decoded === undefined ? whenEmpty : decoded, refuse),
  };
}

/** These options let a caller leave out a body whose fields are all optional. */
export const OPTIONAL: BodyOptions = { whenEmpty: {} };

export function fieldRefusal({ field: given, reason, isUnknown }: FieldError): EngineError {
  const field = given === '' && isUnknown !== true ? 'the body' : given;
  const options = { attributes: { field } };
  return isUnknown === true
    ? new EngineError('SUTRA.HTTP.FIELD_UNKNOWN', `field ${JSON.stringify(field)} ${reason}`, options)
    : new EngineError('SUTRA.HTTP.FIELD_INVALID', `${field} ${reason}`, options);
}

/** Describes a JSON response for OpenAPI. @param schemaName the name of a schema in `schemas/` */
export function jsonDoc(description: string, schemaName: string): AnswerDoc {
  return {
    description,
    contentType: 'application/json',
    schema: { $ref: `#/components/schemas/${schemaName}` },
  };
}
