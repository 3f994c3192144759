/**
 * Takes several messages for one HTTP channel, or several jobs, in one request. Each runs through its own route, with its checks.
 *
 * With `Prefer: send-alone`, the sender offers to repeat messages one by one. A message whose instance is locked is then refused at
 * once, so that it does not delay the others. So is a batch whose request has a trace while its messages name none.
 */
import { z } from 'zod';
import { parseExactJson } from '../../../definitions/data/values/exact-json.ts';
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { problemOf } from '../errors/problem.ts';
import { jsonAnswer, type Answer } from '../http/answer.ts';
import { channelRoute, hasOwnAuth, isVisible, removedPathError } from '../http/channel-route.ts';
import { nothing } from '../http/concerns.ts';
import { isOverload, isOverTenantLimit } from '../http/held-refusals.ts';
import { requireJson } from '../http/json-body.ts';
import { nativeProtocol } from '../http/protocol.ts';
import { bodyTooLarge } from '../http/read-body.ts';
import type { BodyReader, Call, Route } from '../http/route.ts';
import { isReservedPath } from '../http/router.ts';
import type { Services } from '../services.ts';
import { list, nullish, object, orNull, text } from './request-fields.ts';
import { defineRoute, fieldRefusal, jsonBody, jsonDoc, serve, type RestRoute } from './rest-route.ts';
import { singleJobRoute } from './runs/single-job.ts';

const MAX_MESSAGES = 100;
const NO_TRACE = { traceparent: undefined, tracestate: undefined, baggage: undefined };

const traceHeader = z.string().regex(/^[ -~]{0,1024}$/, 'must be at most 1024 ASCII characters');

/** @param optional makes a field optional, and decides whether it takes null */
function batchEntry(optional: typeof orNull) {
  const header = (schema: z.ZodString) => optional(schema).transform((value) => value ?? undefined);
  const trace = object({
    traceparent: header(traceHeader),
    tracestate: header(traceHeader),
    baggage: header(traceHeader),
  });
  return object({
    idempotencyKey: z.string().regex(/^[!-~]{1,255}$/, 'must be 1 to 255 visible ASCII characters'),
    submissionId: header(z.string()).describe('The header `Sutra-Submission-Id` of the single request.'),
    body: z
      .string()
      .describe('The JSON of the single request, as a string.')
      .transform((json) => Buffer.from(json)),
    trace: optional(trace).describe("The message's trace headers, which replace those of the request."),
  });
}

interface Batch {
  /** The path of the route that each message goes to. */
  readonly path: string;
  readonly messages: readonly z.output<ReturnType<typeof batchEntry>>[];
}

type BatchCall = Call<unknown, unknown, Batch>;

export function messageBatchRoute(services: Services): RestRoute {
  const single = channelRoute(services.httpChannel, 'messages:send', (value) =>
    services.identity.isEngineKey(value),
  );
  const batch = object({ path: text(2_000), messages: list(batchEntry(orNull), MAX_MESSAGES) });
  return defineRoute({
    method: 'POST',
    path: '/sutra/messages/batch',
    concerns: { places: ['answer'] },
    grant: 'messages:send',
    isHot: true,
    operationId: 'sendMessages',
    tag: 'instances',
    summary:
      "Sends many messages to an HTTP channel's path, each with the answer of a single request, in the same order.",
    body: jsonBody('SendMessagesRequest', batch),
    answers: { 200: jsonDoc('An answer or a problem for each message.', 'SendMessagesAnswer') },
    codes: [
      'SUTRA.HTTP.ROUTE_UNKNOWN',
      'SUTRA.INTAKE.CAPACITY',
      'SUTRA.TENANT.RATE_EXCEEDED',
      'SUTRA.TENANT.INSTANCES_FULL',
    ],
    handle: async (call) => {
      const { tenant, module } = endpointOf(services, call);
      return jsonAnswer(200, {
        tenant,
        module,
        answers: await sendBatch(services, single, call, 'messages'),
      });
    },
  });
}

/** Jobs have a path of their own, because a proxy may let senders reach the batch of messages and nothing else. */
export function jobBatchRoute(services: Services): RestRoute {
  const single = serve(singleJobRoute(services.tasks.limits), services);
  const batch = object({ jobs: list(batchEntry(nullish), MAX_MESSAGES) });
  return defineRoute({
    method: 'POST',
    path: '/sutra/jobs/batch',
    // The jobs may belong to different tenants. Each gets its own entry in the audit log, which names its owner.
    concerns: nothing,
    grant: 'messages:send',
    isHot: true,
    operationId: 'enqueueJobs',
    tag: 'runs',
    summary: 'Adds many jobs, each with the answer of a single request, in the same order.',
    body: jsonBody(
      'EnqueueJobsRequest',
      batch.transform(({ jobs }) => ({ path: single.path, messages: jobs })),
    ),
    answers: { 200: jsonDoc('An answer or a problem for each job.', 'EnqueueJobsAnswer') },
    codes: ['SUTRA.INTAKE.CAPACITY', 'SUTRA.TENANT.RATE_EXCEEDED'],
    handle: async (call) => jsonAnswer(200, { answers: await sendBatch(services, single, call, 'jobs') }),
  });
}

function endpointOf(
  { httpChannel, deployments }: Services,
  { scope, body: { path } }: BatchCall,
): { readonly tenant: string; readonly module: string } {
  const binding = httpChannel.match(path);
  const removed = binding === null ? deployments.removed.ofPath(path) : undefined;
  if (removed !== undefined) throw removedPathError(removed);
  const hold = binding === null && !isReservedPath(path) ? deployments.holds.refusalIn(null, null) : null;
  if (hold !== null) throw hold;
  if (binding === null || isReservedPath(path) || !isVisible(binding, scope))
    throw nativeProtocol.noRoute('POST', path, []);
  if (binding.kind === 'ambiguous' || hasOwnAuth(binding)) {
    const reason = 'has its own auth or belongs to several modules; send its messages one by one';
    throw fieldRefusal({ field: 'path', reason });
  }
  return binding.endpoint;
}

async function sendBatch(
  services: Services,
  single: Route,
  call: BatchCall,
  field: string,
): Promise<unknown[]> {
  const { caller, scope } = call;
  const { path } = call.body;
  const hasForeignTrace =
    call.headers['traceparent'] !== undefined && call.body.messages.some(({ trace }) => trace === null);
  if (hasForeignTrace && offersToSendAlone(call)) {
    const reason = "would all join the request's trace; give each its own, or send them one by one";
    throw fieldRefusal({ field, reason });
  }
  const results = await Promise.allSettled(sendEach(services, single, call));
  const errors = results
    .filter((result) => result.status === 'rejected')
    .map(({ reason }): unknown => reason);
  // The pipeline holds such a refusal back, which slows the sender down. An accepted message is never held with it.
  if (errors.length === results.length && (errors.every(isOverload) || errors.every(isOverTenantLimit)))
    throw errors[0];
  return results.map((result) => {
    if (result.status === 'fulfilled') return answerView(result.value);
    services.ceilingUse.refused(
      { scope, principalId: caller.principal?.id ?? null, workerId: undefined },
      result.reason,
    );
    const { problem, headers } = problemOf(result.reason, services.log);
    return answerView({ headers, ...nativeProtocol.refuse(problem, path) });
  });
}

function offersToSendAlone({ headers }: BatchCall): boolean {
  return headers['prefer'] === 'send-alone';
}

/** The batch gives up its room in the heap when its last message does, so it holds none while it waits for a worker. */
function sendEach({ identity }: Services, single: Route, call: BatchCall): Promise<Answer>[] {
  const { caller, scope, signal } = call;
  const { path, messages } = call.body;
  const isImpatient = offersToSendAlone(call);
  const sharedHeaders = {
    'idempotency-key': '',
    'sutra-submission-id': '',
    ...call.headers,
    ...(isImpatient && { prefer: undefined }),
  };
  const unreleased = new Map(messages.map(({ body }, index) => [index, body]));
  return messages.map(({ idempotencyKey, submissionId, trace }, index) => {
    const headers = {
      ...sharedHeaders,
      'idempotency-key': idempotencyKey,
      'sutra-submission-id': submissionId,
      ...(trace && { ...NO_TRACE, ...trace }),
    };
    const readBody = async (maxBytes: number): Promise<Buffer> => {
      const body = unreleased.get(index) ?? Buffer.alloc(0);
      if (body.length > maxBytes) throw bodyTooLarge(maxBytes);
      return body;
    };
    const releaseBody = (): void => {
      if (unreleased.delete(index) && unreleased.size === 0) call.releaseBody();
    };
    const own = {
      caller,
      scope,
      signal,
      headers,
      params: { path },
      query: {},
      body: undefined,
      readBody,
      releaseBody,
      isImpatient,
    };
    const send = (parsed: Call): Promise<Answer> =>
      identity.audit.handle(single, parsed, { path, query: '' });
    const sent = single.body === null ? send(own) : withBody(own, single.body).then(send);
    return sent.finally(releaseBody);
  });
}

/** Parses on this thread, whatever the size, so that jobs keep their order. The batch has passed the limit for bodies already. */
async function withBody(call: Call, reader: BodyReader<unknown>): Promise<Call> {
  const sentBody = requireJson(parseExactJson(await call.readBody(Infinity)));
  return { sentBody, ...call, body: reader.parse(sentBody) };
}

function answerView({ status, headers, body }: Answer): unknown {
  const [contentType, content] =
    body.kind === 'bytes'
      ? [body.contentType, new TextDecoder().decode(body.bytes)]
      : ['application/json', body.kind === 'json' ? toPlainJson(body.value) : ''];
  const view = { status, headers: { 'content-type': contentType, ...headers }, body: content };
  if (body.kind !== 'bytes' || Buffer.from(content).equals(body.bytes)) return view;
  return { bodyBase64: Buffer.from(body.bytes).toString('base64'), ...view };
}
