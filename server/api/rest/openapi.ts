/** `/openapi.json`: the routes, as OpenAPI 3.1, from the same rows that serve them. */
import { STATUS_CODES } from 'node:http';
import { z } from 'zod';
import { EngineError } from '../../../base/engine-error.ts';
import { codeRegistry } from '../errors/code-registry.ts';
import { PROBLEM_CONTENT_TYPE, RETRY_AFTER_SECONDS } from '../errors/problem.ts';
import { needsAdminKey } from '../http/grants.ts';
import type { RestBody, RestRoute } from './rest-route.ts';
import { answerSchemas } from './schemas/operator.ts';
import { schemaRef, type Schema } from './schemas/parts.ts';
import { publishedAnswer, publishedAnswers, publishedRequests } from './schemas/published.ts';

/** Any route can answer with these codes. */
const COMMON_CODES = [
  'SUTRA.HTTP.QUERY_INVALID',
  'SUTRA.HTTP.URL_INVALID',
  'SUTRA.HTTP.REQUEST_MALFORMED',
  'SUTRA.HTTP.PIPELINE_TOO_DEEP',
  'SUTRA.SHUTTING_DOWN',
  'SUTRA.PERSISTENCE_UNAVAILABLE',
  'SUTRA.STORE.VALUE_REFUSED',
  'SUTRA.INTERNAL',
] as const;

const BODY_CODES = [
  'SUTRA.HTTP.BODY_TOO_LARGE',
  'SUTRA.HTTP.CONTENT_TYPE_UNSUPPORTED',
  'SUTRA.HTTP.CONTENT_ENCODING_UNSUPPORTED',
  'SUTRA.HTTP.REQUEST_TIMEOUT',
  'SUTRA.HTTP.FIELD_UNKNOWN',
  'SUTRA.HTTP.FIELD_INVALID',
  'SUTRA.CODEC.JSON_INVALID',
  'SUTRA.CODEC.KEY_DUPLICATE',
  'SUTRA.CODEC.NUMBER_INEXACT',
  'SUTRA.CODEC.TEXT_INVALID',
  'SUTRA.CODEC.TOO_DEEP',
] as const;

export const ADMIN_CODES = [
  'SUTRA.ADMIN.DISABLED',
  'SUTRA.ADMIN.KEY_REQUIRED',
  'SUTRA.ADMIN.KEY_INVALID',
  'SUTRA.ADMIN.ORIGIN_REFUSED',
] as const;

const AUTH_CODES = [
  'SUTRA.AUTH.UNAUTHENTICATED',
  'SUTRA.AUTH.FORBIDDEN',
  'SUTRA.AUTH.PROVIDER_UNAVAILABLE',
] as const;

/** The shared responses list these codes, and an operation lists only its others. */
const SHARED_CODES: readonly string[] = [...COMMON_CODES, ...BODY_CODES, ...ADMIN_CODES, ...AUTH_CODES];

const IDEMPOTENCY_KEY: Schema = {
  name: 'Idempotency-Key',
  in: 'header',
  required: false,
  description: 'A request that is repeated with the same key takes effect only once.',
  schema: { type: 'string' },
};

/** Every code that the route can answer. */
export function codesOf(route: RestRoute): readonly string[] {
  const codes = [
    ...(route.codes ?? []),
    ...(checksIds(route) ? ['SUTRA.OPERATE.ID_INVALID'] : []),
    ...(jsonSchemaOf(route.query).properties?.['cursor'] === undefined
      ? []
      : ['SUTRA.OPERATE.CURSOR_INVALID']),
    ...(needsAdminKey(route.grant) ? ADMIN_CODES : []),
    ...(route.grant === 'public' ? [] : AUTH_CODES),
    ...(route.body === null ? [] : BODY_CODES),
    ...(route.body?.isRequired === true ? ['SUTRA.HTTP.BODY_REQUIRED'] : []),
    ...COMMON_CODES,
  ];
  return [...new Set(codes)];
}

/** Finds out whether the route refuses a malformed id in its path, by giving its schema a character that no id has. */
function checksIds({ params }: RestRoute): boolean {
  const names = Object.keys(jsonSchemaOf(params).properties ?? {});
  try {
    params.safeParse(Object.fromEntries(names.map((name) => [name, '\0'])));
    return false;
  } catch (error) {
    return error instanceof EngineError && error.code === 'SUTRA.OPERATE.ID_INVALID';
  }
}

export function openApiDocument(routes: readonly RestRoute[]): Readonly<Record<string, unknown>> {
  const paths: Record<string, Record<string, unknown>> = {};
  for (const route of routes) {
    paths[route.path] = { ...paths[route.path], [route.method.toLowerCase()]: operation(route) };
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'Sutra',
      version: '1',
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
      description:
        'External tasks for workers, and what operators see and repair. Every error is application/problem+json ' +
        'with a stable code. Later releases may add fields to answers, and values to their enumerations. ' +
        'The paths of HTTP channels are those that packages bind: GET /sutra/deployments/{id}.',
    },
    paths,
    components: {
      schemas: { ...publishedAnswers(answerSchemas), ...publishedRequests(requestSchemas(routes)) },
      responses: Object.fromEntries(
        statusesOf(routes.flatMap(codesOf)).map((status) => [failureName(status), failure(status)]),
      ),
      securitySchemes: {
        adminBearer: {
          type: 'http',
          scheme: 'bearer',
          description: "The admin key, a principal's key, or an OIDC token.",
        },
        adminKey: {
          type: 'apiKey',
          in: 'header',
          name: 'X-Api-Key',
          description: "The admin key or a principal's key.",
        },
      },
    },
  };
}

function operation(route: RestRoute): Schema {
  const codes = codesOf(route);
  return {
    operationId: route.operationId,
    summary: route.summary,
    tags: [route.tag],
    parameters: [
      ...parameters(route.params, 'path'),
      ...parameters(route.query, 'query'),
      ...(route.takesIdempotencyKey === true ? [IDEMPOTENCY_KEY] : []),
    ],
    ...(route.body === null ? {} : { requestBody: requestBody(route.body) }),
    responses: { ...successes(route), ...failures(codes) },
    'x-error-codes': codes.filter((code) => !SHARED_CODES.includes(code)),
    security: securityOf(route),
  };
}

/** The empty requirement stands for no credential, which is enough while authentication is off. */
function securityOf({ grant, isAuthRequired }: RestRoute): Schema[] {
  if (grant === 'public') return [];
  const isOptional = !needsAdminKey(grant) && isAuthRequired !== true;
  return [{ adminBearer: [] }, { adminKey: [] }, ...(isOptional ? [{}] : [])];
}

function parameters(schema: z.ZodType, place: 'path' | 'query'): Schema[] {
  const { properties = {}, required = [] } = jsonSchemaOf(schema);
  return Object.entries(properties).map(([name, property]) => {
    const { description, ...rest } = Object(property) as Schema;
    return { name, in: place, required: required.includes(name), description, schema: rest };
  });
}

function requestBody({ name, isRequired, binaryType }: RestBody<unknown>): Schema {
  const binary =
    binaryType === undefined ? {} : { [binaryType]: { schema: { type: 'string', format: 'binary' } } };
  return { required: isRequired, content: { ...binary, 'application/json': { schema: schemaRef(name) } } };
}

/** Returns the schemas of request bodies by name. A part with an `id` in its metadata is a component of its own. */
function requestSchemas(routes: readonly RestRoute[]): Record<string, Schema> {
  const schemas: Record<string, unknown> = {};
  for (const { body } of routes) {
    if (body === null) continue;
    const { $defs, ...schema } = jsonSchemaOf(body.schema);
    Object.assign(schemas, $defs, { [body.name]: schema });
  }
  return JSON.parse(JSON.stringify(schemas).replaceAll('#/$defs/', '#/components/schemas/')) as Record<
    string,
    Schema
  >;
}

/** Describes the schema's input, which is the form that a client may send. */
export function jsonSchemaOf(schema: z.ZodType): z.core.JSONSchema.BaseSchema {
  const { $schema: _dialect, ...described } = z.toJSONSchema(schema, {
    io: 'input',
    unrepresentable: 'any',
    // zod leaves out the default of a schema with a transform, even one that its metadata states.
    override: ({ zodSchema, jsonSchema }) => {
      const stated = z.globalRegistry.get(zodSchema)?.['default'];
      if (stated !== undefined) jsonSchema.default = stated;
    },
  });
  return described;
}

function successes(route: RestRoute): Schema {
  const answers = Object.entries(route.answers).map(
    ([status, { description, contentType, schema }]): [string, Schema] => [
      status,
      { description, content: { [contentType]: { schema: publishedAnswer(schema) } } },
    ],
  );
  return Object.fromEntries(answers);
}

function statusesOf(codes: readonly string[]): number[] {
  return [...new Set(codes.flatMap((code) => codeRegistry.get(code)?.httpStatus ?? []))];
}

/** All operations share one response for each status of an error. */
function failures(codes: readonly string[]): Schema {
  return Object.fromEntries(
    statusesOf(codes).map((status) => [status, { $ref: `#/components/responses/${failureName(status)}` }]),
  );
}

/** Clients get types of these names, so they have the number: the words for a status can change with Node's version. */
function failureName(status: number): string {
  return `Problem${status}`;
}

function failure(status: number): Schema {
  const retryAfter = { description: 'The seconds to wait before the next try.', schema: { type: 'integer' } };
  return {
    description: STATUS_CODES[status] ?? 'Error',
    'x-error-codes': SHARED_CODES.filter((code) => codeRegistry.get(code)?.httpStatus === status),
    ...(status in RETRY_AFTER_SECONDS && { headers: { 'Retry-After': retryAfter } }),
    content: { [PROBLEM_CONTENT_TYPE]: { schema: schemaRef('Problem') } },
  };
}
