/** The error format of the Weave worker protocol, and the definition of its routes. See docs/reference/external-tasks.md. */
import { z } from 'zod';
import { EngineError } from '../../../base/engine-error.ts';
import { checkField, nameViolation } from '../../../channels/pull/task-limits.ts';
import { workerError } from '../../../channels/pull/workers/codes.ts';
import { scopeWithin } from '../../../channels/pull/workers/worker-registry.ts';
import type { Problem } from '../errors/problem.ts';
import { jsonAnswer, type Answer } from '../http/answer.ts';
import { readJsonBody } from '../http/json-body.ts';
import { parseWith, type FieldError } from '../http/parse-request.ts';
import { nativeProtocol, type Protocol } from '../http/protocol.ts';
import type { Call, Route } from '../http/route.ts';
import type { Services } from '../services.ts';

const LEASE = [409, 'WV-LEASE'] as const;
const CAPACITY = [429, 'WV-OPERATION-CAPACITY'] as const;
const VALIDATION = [422, 'WV-VALIDATION'] as const;

type Refusal = readonly [status: number, code: string];

const BY_CODE: Readonly<Record<string, Refusal>> = {
  'SUTRA.EXTERNAL_TASK.NOT_FOUND': LEASE,
  'SUTRA.EXTERNAL_TASK.COMPLETION_CONFLICT': [409, 'WV-COMPLETION-CONFLICT'],
  'SUTRA.RELEASE.CONFLICT': [409, 'WV-RELEASE-CONFLICT'],
  'SUTRA.RELEASE.NOT_FOUND': VALIDATION,
  'SUTRA.TENANT.REMOVED': [403, 'WV-FORBIDDEN'],
  'SUTRA.INTAKE.CAPACITY': CAPACITY,
  // Clients stop on every other error. These changed nothing, so they get the one answer that clients repeat.
  'SUTRA.INTAKE.INSTANCE_BUSY': CAPACITY,
  'SUTRA.INTAKE.STOPPING': CAPACITY,
  'SUTRA.TENANT.MOVED': CAPACITY,
  'SUTRA.SHUTTING_DOWN': [429, 'WV-REQUEST-CAPACITY'],
};

const BY_STATUS: Readonly<Record<number, Refusal>> = {
  401: [401, 'WV-UNAUTHENTICATED'],
  403: [403, 'WV-FORBIDDEN'],
  404: [404, 'WV-NOT-FOUND'],
  405: [405, 'WV-NOT-FOUND'],
  409: LEASE,
  429: [429, 'WV-REQUEST-CAPACITY'],
};

function refusalOf({ code, status, attributes }: Problem): Refusal {
  const isUndone =
    (code === 'SUTRA.PERSISTENCE_UNAVAILABLE' && attributes['outcome'] !== 'unknown') ||
    (code === 'SUTRA.EXTERNAL_TASK.COMPLETION_REJECTED' && attributes['retryable'] === true);
  if (isUndone) return CAPACITY;
  return BY_CODE[code] ?? BY_STATUS[status] ?? (status < 500 ? VALIDATION : [500, 'WV-INTERNAL']);
}

const protocol: Protocol = {
  prefix: '/api/v1/tenants',
  refuse: (problem) => {
    const [status, code] = refusalOf(problem);
    const errorId = problem.attributes['errorId'];
    const cause = typeof errorId === 'string' ? `errorId ${errorId}` : problem.code;
    return jsonAnswer(status, { code, message: `${problem.detail} [${cause}]` });
  },
  noRoute: nativeProtocol.noRoute,
  noRouteLabel: () => '/api/v1/tenants/unknown',
};

/** A project of the protocol is a module. */
export interface Project {
  readonly tenant: string;
  readonly module: string;
}

export type WeaveCall<Body> = Call<Project & { readonly environment: string }, unknown, Body>;

const label = z.string().check(({ value }) => checkField('a part of the path', nameViolation(value)));
const params = z.object({ tenant: label, module: label, environment: label });

interface WeaveRoute<Body> extends Pick<Route, 'grant' | 'isAudited'> {
  readonly path: string;
  readonly body: z.ZodType<Body>;
  readonly handle: (call: WeaveCall<Body>, services: Services) => Promise<Answer>;
}

export function weaveRoute<Body>({ path, body, handle, ...guard }: WeaveRoute<Body>) {
  return (services: Services): Route<WeaveCall<Body>['params'], unknown, Body> => ({
    method: 'POST',
    path: `${protocol.prefix}/{tenant}/projects/{module}/environments/{environment}/${path}`,
    concerns: { places: ['params'], ids: ['answer.id'] },
    ...guard,
    isAuthRequired: true,
    checksScope: true,
    protocol,
    params,
    query: null,
    body: {
      read: (exchange, maxBytes) =>
        readJsonBody(exchange, maxBytes, 'required', false, (path) => path[0] === 'output'),
      parse: (decoded) => parseWith(body, decoded, fieldInvalid),
    },
    handle: (call) => {
      const { environment } = services.settings.compat;
      if (call.params.environment !== environment || scopeWithin(call.params, call.scope)?.length === 0) {
        throw workerError(
          'SUTRA.WORKER.FORBIDDEN',
          'You have no grant in this tenant, project and environment.',
        );
      }
      return handle(call, services);
    },
  });
}

function fieldInvalid({ field, reason }: FieldError): EngineError {
  return new EngineError('SUTRA.HTTP.FIELD_INVALID', `${field || 'the body'}: ${reason}`);
}
