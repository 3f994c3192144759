/** Routes that show services, set their policies, and pause and resume them. See docs/reference/task-options.md. */
import { z } from 'zod';
import { formatDuration } from '../../../../base/iso8601.ts';
import { excessRefusal } from '../../../../base/operate/ceiling-excess.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import { MAX_NAME_LENGTH, type Limit } from '../../../../channels/pull/task-limits.ts';
import { MAX_BACKOFF_MS, MAX_MULTIPLIER } from '../../../../definitions/model/backoff.ts';
import { MAX_ATTEMPTS } from '../../../../definitions/model/retry.ts';
import {
  MAX_CIRCUIT_FAILURES,
  MAX_CIRCUIT_OPEN_MS,
  MAX_CONCURRENT,
  MAX_PER_MINUTE,
  MAX_PER_SECOND,
  BACKOFF_OF_PRESET,
  POLICY_PRESETS,
} from '../../../../definitions/model/service-policy.ts';
import type { Backoff } from '../../../../definitions/model/task-contract.ts';
import { delayExcess } from '../../../../definitions/package/over-ceilings.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import type { PolicyChange, Services } from '../../services.ts';
import { policyView, serviceView, type ServiceReading } from '../../views/service-view.ts';
import * as about from '../concerns.ts';
import { nameOf } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { nullish, object, reason, refuse } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL, type RestRoute } from '../rest-route.ts';
import { count, duration } from '../tasks/task-requests.ts';

type Deps = Pick<Services, 'policies' | 'settings'>;

const upTo = (max: number, min = 1): Limit => ({ min, max, maxKey: null });

function between(minimum: number, maximum: number): z.ZodType<number> {
  const isWithin = (value: number): boolean => value >= minimum && value <= maximum;
  return z.number().refine(isWithin, `must be from ${minimum} to ${maximum}`).meta({ minimum, maximum });
}

/** The fields of a policy take null, so that a client can send back a policy as it has read it. */
const customFields = {
  maxAttempts: nullish(count(upTo(MAX_ATTEMPTS))),
  initialDelay: nullish(duration(upTo(MAX_BACKOFF_MS))),
  multiplier: nullish(between(1, MAX_MULTIPLIER)),
  maxDelay: nullish(duration(upTo(MAX_BACKOFF_MS))),
  jitterPercent: nullish(between(0, 100)),
};

const policyFields = object({
  expectedVersion: count(upTo(2 ** 31 - 2, 0)).describe(
    'The `policyVersion` that was read; 0 for the first policy.',
  ),
  preset: nullish(z.enum(POLICY_PRESETS)).describe(
    'CUSTOM needs the next five fields; the others take none of them.',
  ),
  ...customFields,
  defaultTimeout: nullish(duration(upTo(Number.MAX_SAFE_INTEGER))),
  maxConcurrent: nullish(count(upTo(MAX_CONCURRENT))),
  rateLimitPerMinute: nullish(count(upTo(MAX_PER_MINUTE))),
  rateLimitPerSecond: nullish(count(upTo(MAX_PER_SECOND))),
  circuit: nullish(
    object({ failures: count(upTo(MAX_CIRCUIT_FAILURES)), openFor: duration(upTo(MAX_CIRCUIT_OPEN_MS)) }),
  ),
});

function backoffOf(given: z.output<typeof policyFields>, context: z.core.ParsePayload): Backoff | null {
  const { preset, maxAttempts, initialDelay: initialMs, multiplier, maxDelay: maxMs, jitterPercent } = given;
  const fields = Object.entries(given).filter(([name]) => Object.hasOwn(customFields, name));
  if (preset !== 'CUSTOM') {
    const [extra] = fields.find(([, value]) => value !== null) ?? [];
    if (extra !== undefined)
      return refuse(context, { reason: 'is taken only with the preset CUSTOM' }, extra);
    return preset === null ? null : BACKOFF_OF_PRESET[preset];
  }
  if (
    maxAttempts === null ||
    initialMs === null ||
    multiplier === null ||
    maxMs === null ||
    jitterPercent === null
  ) {
    const [missing = ''] = fields.find(([, value]) => value === null) ?? [];
    return refuse(context, { reason: 'is required with the preset CUSTOM' }, missing);
  }
  if (maxMs >= initialMs) return { maxAttempts, initialMs, multiplier, maxMs, jitterPercent };
  return refuse(
    context,
    { reason: `must be at least initialDelay, which is ${formatDuration(initialMs)}` },
    'maxDelay',
  );
}

function policyRequest(ceilings: { readonly maxRetries: number }): z.ZodType<PolicyChange> {
  return policyFields.transform((given, context) => {
    const { expectedVersion, preset, defaultTimeout, maxConcurrent, rateLimitPerMinute, circuit } = given;
    const backoff = backoffOf(given, context);
    const attempts = backoff?.maxAttempts ?? 0;
    const { maxRetries } = ceilings;
    if (attempts > maxRetries) {
      const why = `has ${attempts} attempts; at most ${maxRetries} are taken, as sutra.external-task.max-retries says`;
      return refuse(
        context,
        { reason: why, attributes: { ceiling: 'sutra.external-task.max-retries', value: attempts } },
        'preset',
      );
    }
    const perSecond = given.rateLimitPerSecond;
    const policy = {
      preset,
      backoff,
      timeoutMs: defaultTimeout,
      maxConcurrent,
      perMinute: rateLimitPerMinute,
      ...(typeof perSecond === 'number' && { perSecond }),
      circuit: circuit && { failures: circuit.failures, openMs: circuit.openFor },
    };
    return { expectedVersion, policy };
  });
}

const CODES = ['SUTRA.SERVICE.NOT_FOUND', 'SUTRA.SERVICE.AMBIGUOUS'];

const ofOne = {
  grant: 'operate',
  checksScope: true,
  tag: 'services',
  params: { name: nameOf("a service's name", MAX_NAME_LENGTH) },
  query: {
    tenant: q.text('Whose service, when several tenants have one of that name.'),
    module: q.text('Whose service, when several modules have one of that name.'),
  },
} as const;

const listRoute = defineRoute({
  method: 'GET',
  path: '/sutra/services',
  concerns: about.place,
  showsNoPayloads: true,
  grant: 'read',
  operationId: 'listServices',
  tag: 'services',
  summary: 'The services of the live deployments, and why each does or does not hand out tasks.',
  query: { tenant: q.text('Only of this tenant.'), module: q.text('Only of this module.') },
  answers: { 200: jsonDoc('The services, by tenant, module and name.', 'ServiceList') },
  handle: async ({ query, scope }, services) =>
    jsonAnswer(200, { services: (await services.policies.list({ scope, ...query })).map(serviceView) }),
});

const common = { ...ofOne, method: 'POST', codes: CODES } as const;

const pauseRoutes: readonly RestRoute[] = [
  defineRoute({
    ...common,
    path: '/admin/services/{name}/pause',
    concerns: about.place,
    operationId: 'pauseService',
    summary: 'Holds back the tasks and HTTP requests of the service. Those under way may finish.',
    body: jsonBody(
      'PauseServiceRequest',
      object({ reason: reason.describe('Why, for other operators.') }),
      OPTIONAL,
    ),
    answers: { 200: jsonDoc('Paused on every replica.', 'Service') },
    auditDetail: ({ query, body }) => ({ ...query, ...body }),
    handle: async ({ params, query, body, scope }, { policies }) =>
      jsonAnswer(200, serviceView(await policies.pause(params.name, { scope, ...query }, body.reason))),
  }),
  defineRoute({
    ...common,
    path: '/admin/services/{name}/resume',
    concerns: about.place,
    operationId: 'resumeService',
    summary: 'Ends the pause of a service, and closes its circuit.',
    answers: { 200: jsonDoc('Resumed.', 'Service') },
    auditDetail: ({ query }) => query,
    handle: async ({ params, query, scope }, { policies }) =>
      jsonAnswer(200, serviceView(await policies.resume(params.name, { scope, ...query }))),
  }),
];

export function servicePolicyRoutes(deps: Deps): readonly RestRoute[] {
  return [listRoute, ...policyRoutes(deps), ...pauseRoutes];
}

function policyRoutes({ policies, settings }: Deps): readonly RestRoute[] {
  const path = '/admin/services/{name}/policy';
  const answer = ({ tenant, module, name, settings: own }: ServiceReading): Answer =>
    jsonAnswer(200, { tenant, module, name, ...policyView(own) });
  return [
    defineRoute({
      ...ofOne,
      method: 'GET',
      path,
      concerns: about.place,
      showsNoPayloads: true,
      operationId: 'getServicePolicy',
      summary: "A service's policy and its version.",
      answers: { 200: jsonDoc('The policy.', 'ServicePolicyAnswer') },
      codes: CODES,
      handle: async ({ params, query, scope }) =>
        answer(await policies.get(params.name, { scope, ...query })),
    }),
    defineRoute({
      ...ofOne,
      method: 'PUT',
      path,
      concerns: about.place,
      operationId: 'setServicePolicy',
      summary:
        "Replaces a service's policy; a rule that is left out is removed. Existing tasks keep their backoff and timeout.",
      body: jsonBody('ServicePolicyRequest', policyRequest(settings.externalTask)),
      answers: { 200: jsonDoc('In force on every replica.', 'ServicePolicyAnswer') },
      codes: [...CODES, 'SUTRA.SERVICE.VERSION_CONFLICT'],
      auditDetail: ({ query, body: { expectedVersion, policy } }) => ({ ...query, expectedVersion, policy }),
      handle: async ({ params, query, body, scope }) => {
        const filter = { scope, ...query };
        const excess = delayExcess(
          `the policy of service ${quoteText(params.name)}`,
          body.policy.backoff,
          settings.externalTask,
        );
        if (excess !== null) throw excessRefusal(excess, 'preset');
        return answer(await policies.setPolicy(params.name, filter, body));
      },
    }),
  ];
}
