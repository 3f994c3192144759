/** Routes that publish a contract without a package, list contracts, and try one out. */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { EngineError } from '../../../../base/engine-error.ts';
import * as lists from '../../../../base/operate/list-filters.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import { MAX_NAME_LENGTH, type TaskLimits } from '../../../../channels/pull/task-limits.ts';
import { BACKOFF_OF_PRESET, POLICY_PRESETS } from '../../../../definitions/model/service-policy.ts';
import { TASK_EFFECTS, type Backoff } from '../../../../definitions/model/task-contract.ts';
import { requirePlace } from '../../../../engine/deployments/scope-checks.ts';
import { isInScope } from '../../../../engine/ports/scope.ts';
import { splitVersion } from '../../../../engine/runs/replay.ts';
import type { ServedChannel } from '../../../../engine/runs/run-channels.ts';
import { decodeCursor, encodeCursor } from '../../../../engine/store/queries/list.ts';
import { jsonAnswer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { contractView } from '../../views/run-view.ts';
import * as about from '../concerns.ts';
import { nameOf } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { object, orNull, refuse } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, type RestRoute } from '../rest-route.ts';
import { REPLAY_SAFETIES } from '../schemas/runs.ts';
import { name } from '../tasks/task-requests.ts';
import { anyValue, attemptCount, attemptTimeout, moduleFields, moduleOf } from './run-fields.ts';

type Deps = Pick<Services, 'runs' | 'runChannels' | 'tasks'>;

export function publishedContractRoutes(deps: Deps): readonly RestRoute[] {
  return [publishRoute(deps), listRoute, testRoute];
}

function retryPolicy(limits: TaskLimits): z.ZodType<Backoff> {
  return object({
    maxAttempts: attemptCount(limits),
    initialDelay: attemptTimeout,
    multiplier: z.number(),
    maxDelay: attemptTimeout,
    jitterPercent: z.number(),
  }).transform(({ initialDelay: initialMs, maxDelay: maxMs, ...numbers }): Backoff => ({
    initialMs,
    maxMs,
    ...numbers,
  }));
}

function publishRoute({ runChannels, tasks }: Deps): RestRoute {
  const request = object({
    channel: name.refine((given) => splitVersion(given)[1] !== null, 'must be name@version'),
    ...moduleFields,
    inputSchema: orNull(anyValue).describe("A JSON Schema of a step's input."),
    outputSchema: orNull(anyValue).describe('A JSON Schema of its result.'),
    service: orNull(name).describe('The service whose policy applies. Without it, the name before the @.'),
    effect: orNull(z.enum(TASK_EFFECTS)),
    timeout: orNull(attemptTimeout),
    retryPreset: orNull(z.enum(POLICY_PRESETS)).describe("Without it, the service's, else STANDARD."),
    retryPolicy: orNull(retryPolicy(tasks.limits)).describe('With the preset CUSTOM, and only with it.'),
    replaySafety: z.enum(REPLAY_SAFETIES).default('ALLOWED'),
  }).transform(({ retryPreset, retryPolicy: custom, ...fields }, context) => {
    if (retryPreset !== 'CUSTOM' && custom === null)
      return { backoff: retryPreset && BACKOFF_OF_PRESET[retryPreset], ...fields };
    if (retryPreset === 'CUSTOM' && custom !== null) return { backoff: custom, ...fields };
    return refuse(context, { reason: 'goes with the retryPreset CUSTOM, and only with it' }, 'retryPolicy');
  });
  return defineRoute({
    method: 'POST',
    path: '/admin/contracts',
    concerns: about.jobs,
    grant: 'deploy',
    operationId: 'publishContract',
    tag: 'runs',
    summary: 'Publishes a contract for the steps of runs, without a package. It never changes afterwards.',
    body: jsonBody('PublishContractRequest', request),
    auditDetail: ({ body: { channel, tenant, module } }) => ({ channel, tenant, module }),
    answers: {
      200: jsonDoc('The same was published before.', 'Contract'),
      201: jsonDoc('Published.', 'Contract'),
    },
    codes: [
      'SUTRA.CONTRACT.INVALID',
      'SUTRA.CONTRACT.CONFLICT',
      'SUTRA.RUN.CHANNEL_INVALID',
      'SUTRA.DEPLOYMENT.CONTRACT_CHANGED',
      'SUTRA.RUN.TOO_MANY_CHANNELS',
      'SUTRA.TENANT.AMBIGUOUS',
      'SUTRA.STORE.OLD_REPLICA_RUNNING',
    ],
    handle: async ({ body, scope }) => {
      const address = { channel: body.channel, ...moduleOf(body, scope) };
      requirePlace(scope, address);
      const draft = {
        timeoutMs: body.timeout,
        isReplayForbidden: body.replaySafety === 'FORBIDDEN',
        ...body,
      };
      const { isNew, ...served } = await runChannels.publish(address, draft);
      return jsonAnswer(isNew ? 201 : 200, contractView(served));
    },
  });
}

const placeOf = ({
  model: { identity },
  channel,
}: ServedChannel): { tenant: string; module: string; channel: string } => ({
  tenant: identity.tenant,
  module: identity.module,
  channel: channel.name,
});

const listRoute = defineRoute({
  method: 'GET',
  path: '/sutra/contracts',
  concerns: about.jobs,
  grant: 'deployments:read',
  operationId: 'listContracts',
  tag: 'runs',
  summary: 'Lists the published contracts and those of live packages, by tenant, module and channel.',
  query: { ...q.filters(lists.contracts), ...q.paging() },
  answers: { 200: jsonDoc('A page of contracts.', 'ContractPage') },
  handle: async ({ query: { tenant, module, limit, cursor }, scope }, { runChannels }) => {
    const [after = ''] = cursor === null ? [] : decodeCursor('list_contracts', cursor, [/./]);
    const found = (await runChannels.declared())
      .map((served) => ({ served, place: placeOf(served), key: Object.values(placeOf(served)).join(' ') }))
      .filter(
        ({ place }) => place.tenant === (tenant ?? place.tenant) && place.module === (module ?? place.module),
      )
      .filter(({ place, key }) => key > after && isInScope(scope, place))
      .sort((one, other) => (one.key < other.key ? -1 : 1));
    const last = found.length > limit ? found[limit - 1] : undefined;
    const contracts = found.slice(0, limit).map(({ served }) => contractView(served));
    return jsonAnswer(200, {
      contracts,
      nextCursor: last === undefined ? null : encodeCursor('list_contracts', [last.key]),
    });
  },
});

const testRoute = defineRoute({
  method: 'POST',
  path: '/admin/contracts/{channel}/test',
  concerns: about.jobs,
  grant: 'operate',
  checksScope: true,
  operationId: 'testContract',
  tag: 'runs',
  summary: 'Tries a contract with a run of one step that has one attempt. A real worker does the work.',
  params: { channel: nameOf('a channel', MAX_NAME_LENGTH) },
  body: jsonBody('TestContractRequest', object({ input: anyValue, ...moduleFields })),
  answers: { 201: jsonDoc('Enqueued. The run shows how it went.', 'ContractTest') },
  codes: [
    'SUTRA.CONTRACT.NOT_FOUND',
    'SUTRA.RUN.INPUT_INVALID',
    'SUTRA.TENANT.AMBIGUOUS',
    'SUTRA.INTAKE.CAPACITY',
  ],
  handle: async ({ params: { channel }, body, scope }, { runs, runChannels }) => {
    const { tenant, module } = moduleOf(body, scope);
    requirePlace(scope, { tenant, module, channel });
    const isMeant = (served: ServedChannel): boolean =>
      isDeepStrictEqual(placeOf(served), { tenant, module, channel });
    const served = (await runChannels.declared()).find(isMeant);
    if (served === undefined)
      throw new EngineError(
        'SUTRA.CONTRACT.NOT_FOUND',
        `the module ${tenant}/${module} has no contract ${quoteText(channel)}`,
      );
    // The input is checked before the run exists, so that a refusal leaves no run behind.
    runs.check(served, body.input, null);
    const { run } = await runs.create({ tenant, module, name: 'contract-test', idempotencyKey: null });
    const defaults = { idempotencyKey: null, after: null, timeoutMs: null, priority: null };
    const job = await runs.enqueue(
      await runs.head(run.id),
      {
        channel,
        input: body.input,
        maxAttempts: 1,
        ...defaults,
      },
      scope,
    );
    await runs.finish(run.id);
    return jsonAnswer(201, { runId: run.id, stepId: job.id });
  },
});
