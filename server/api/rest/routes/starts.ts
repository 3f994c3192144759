/** Routes that start or wake instances without a channel: by process id, by signal, and by evaluating conditions. */
import { z } from 'zod';
import { MAX_NAME_LENGTH } from '../../../../channels/pull/task-limits.ts';
import type { Value } from '../../../../definitions/data/values/value.ts';
import { idempotencyKeyOf } from '../../../../engine/codec/dedup.ts';
import { jsonAnswer } from '../../http/answer.ts';
import { requesterOf } from '../../http/requester.ts';
import type { Call } from '../../http/route.ts';
import * as about from '../concerns.ts';
import { nameOf } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { dryRun, nullish, nullishOr, object, text, variables } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL, type RestRoute } from '../rest-route.ts';
import { positionFields, positionOf, variableFields, variablesWithKey } from '../start-fields.ts';

const startVariables = object(variableFields).transform(variablesWithKey);

const importRequest = object({
  ...positionFields,
  importId: nullish(text(MAX_NAME_LENGTH)).describe('A second request with this id starts nothing.'),
  dryRun: nullishOr(z.boolean(), false).meta({ description: dryRun.description }),
}).transform(({ importId, dryRun: isDry, ...fields }, context) => {
  const { variables: given, ...position } = positionOf(fields, context);
  return { variables: given, position, importId, isDry };
});

const tenantParameter = {
  tenant: q.text('Whose packages; needed when those of several tenants are deployed.'),
};

const processParameters = {
  ...tenantParameter,
  module: q.text('Whose process, when several modules have one of that id.'),
};

export const TURN_CODES = [
  'SUTRA.INBOUND.DEDUP_KEY_INVALID',
  'SUTRA.INTAKE.INSTANCE_BUSY',
  'SUTRA.INTAKE.CAPACITY',
  'SUTRA.TENANT.RATE_EXCEEDED',
  'SUTRA.TENANT.INSTANCES_FULL',
  'SUTRA.INTAKE.STOPPING',
  'SUTRA.INTAKE.TURN_FAILED',
] as const;

export const startRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'POST',
    path: '/sutra/processes/{processId}/start',
    concerns: about.starts,
    grant: 'messages:send',
    checksScope: true,
    operationId: 'startProcess',
    tag: 'starts',
    summary: 'Starts an instance of an active process by its id, at its start event without a trigger.',
    params: { processId: z.string() },
    query: processParameters,
    body: jsonBody('StartProcessRequest', startVariables, OPTIONAL),
    takesIdempotencyKey: true,
    answers: {
      200: jsonDoc('The idempotency key was used before; nothing was started.', 'StartAnswer'),
      201: jsonDoc('Started.', 'StartAnswer'),
    },
    codes: [
      'SUTRA.PROCESS.NOT_FOUND',
      'SUTRA.PROCESS.AMBIGUOUS',
      'SUTRA.PROCESS.NO_START',
      'SUTRA.INBOUND.KEY_REUSED',
      'SUTRA.INBOUND.CONTENT_NOT_COMPARED',
      'SUTRA.CORE.SIGNATURE_MISMATCH',
      'SUTRA.INBOUND.ALIAS_TAKEN',
      'SUTRA.CORE.EXPRESSION_FAILED',
      'SUTRA.CORE.ALIAS_VALUE_INVALID',
      ...TURN_CODES,
    ],
    handle: async ({ caller, params, query, body, headers, scope }, { starts }) => {
      const { instanceId, isDuplicate } = await starts.startProcess(
        { ...params, ...query },
        body,
        keyOf(headers),
        scope,
        requesterOf({ caller, headers }),
      );
      return jsonAnswer(isDuplicate ? 200 : 201, { instanceId, duplicate: isDuplicate });
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/admin/processes/{processId}/start',
    concerns: about.starts,
    grant: 'operate',
    checksScope: true,
    operationId: 'startProcessAt',
    tag: 'admin',
    summary:
      'Starts an instance at the elements that are named; with `dryRun` it only says what would happen.',
    params: { processId: z.string() },
    query: processParameters,
    body: jsonBody('StartAtRequest', importRequest),
    answers: {
      200: jsonDoc('A dry run, or the `importId` was used before; nothing was started.', 'StartAtAnswer'),
      201: jsonDoc('Started.', 'StartAtAnswer'),
    },
    codes: [
      'SUTRA.PROCESS.NOT_FOUND',
      'SUTRA.PROCESS.AMBIGUOUS',
      'SUTRA.CORE.POSITION_INVALID',
      'SUTRA.CORE.SIGNATURE_MISMATCH',
      'SUTRA.INBOUND.ALIAS_TAKEN',
      'SUTRA.CORE.EXPRESSION_FAILED',
      'SUTRA.CORE.ALIAS_VALUE_INVALID',
      ...TURN_CODES,
    ],
    auditDetail: ({ body }) => ({ elements: body.position.elementIds, isDryRun: body.isDry }),
    handle: async (call, { starts }) => {
      const { params, query, body, scope } = call;
      const answer = await starts.importInstance({ ...params, ...query, ...body }, scope, requesterOf(call));
      if ('preview' in answer) {
        const { instanceId: _, status, ...preview } = answer.preview;
        return jsonAnswer(200, { instanceId: null, duplicate: false, status, preview });
      }
      const { instanceId, isDuplicate } = answer;
      return jsonAnswer(isDuplicate ? 200 : 201, { instanceId, duplicate: isDuplicate });
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/sutra/signals/{name}',
    concerns: about.starts,
    grant: 'messages:send',
    checksScope: true,
    operationId: 'throwSignal',
    tag: 'starts',
    summary:
      'Throws a signal to every instance that waits for it now, and to its start events. The body is its payload.',
    params: { name: nameOf("a signal's name", MAX_NAME_LENGTH) },
    query: tenantParameter,
    body: jsonBody(
      'SignalPayload',
      z.custom<Value>().describe('Any JSON value: the payload of the signal.'),
      { whenEmpty: null },
    ),
    takesIdempotencyKey: true,
    answers: { 202: jsonDoc('It is on its way to so many.', 'SignalAnswer') },
    codes: [
      'SUTRA.TENANT.AMBIGUOUS',
      'SUTRA.TENANT.NOT_FOUND',
      'SUTRA.INBOUND.DEDUP_KEY_INVALID',
      'SUTRA.INBOUND.KEY_REUSED',
      'SUTRA.INBOUND.CONTENT_NOT_COMPARED',
    ],
    handle: async ({ params, query, body, caller, headers, scope }, { starts }) => {
      const { isDuplicate, ...reach } = await starts.throwSignal(
        query.tenant,
        params.name,
        body,
        keyOf(headers),
        scope,
        requesterOf({ caller, headers }),
      );
      return jsonAnswer(202, { ...reach, duplicate: isDuplicate });
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/sutra/conditions',
    concerns: about.starts,
    grant: 'messages:send',
    operationId: 'evaluateConditions',
    tag: 'starts',
    summary: 'Starts an instance at each conditional start event whose condition holds over these variables.',
    query: tenantParameter,
    body: jsonBody('ConditionsRequest', object({ variables })),
    takesIdempotencyKey: true,
    answers: { 200: jsonDoc('What was started; all in one commit.', 'ConditionsAnswer') },
    codes: [
      'SUTRA.TENANT.AMBIGUOUS',
      'SUTRA.TENANT.NOT_FOUND',
      'SUTRA.INBOUND.KEY_REUSED',
      'SUTRA.INBOUND.CONTENT_NOT_COMPARED',
      ...TURN_CODES,
    ],
    handle: async ({ query, body, caller, headers, scope }, { starts }) => {
      const { isDuplicate, ...found } = await starts.startByConditions(
        query.tenant,
        body.variables,
        keyOf(headers),
        scope,
        requesterOf({ caller, headers }),
      );
      return jsonAnswer(200, { ...found, duplicate: isDuplicate });
    },
  }),
];

/** @throws EngineError SUTRA.INBOUND.DEDUP_KEY_INVALID */
export function keyOf(headers: Call['headers']): string | null {
  const header = headers['idempotency-key'];
  return idempotencyKeyOf(typeof header === 'string' ? header : undefined);
}
