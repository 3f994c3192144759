/** The routes that move and cancel a waiting job by its key. See docs/reference/jobs.md. */
import type { z } from 'zod';
import { nameViolation } from '../../../../channels/pull/task-limits.ts';
import { requireKey, type JobChange } from '../../../../engine/runs/job-change.ts';
import { submissionIdOf } from '../../../../engine/turns/delivery-checks.ts';
import { jsonAnswer } from '../../http/answer.ts';
import * as about from '../concerns.ts';
import { nullish, object, refuse } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, type RestBody, type RestRoute } from '../rest-route.ts';
import { name } from '../tasks/task-requests.ts';
import { headerKeyOf, timeFields } from './job-fields.ts';
import { jobModuleFields, placeOfJob } from './run-fields.ts';

export type WantedChange = Pick<JobChange, 'key' | 'time'> & { readonly idempotencyKey: string | null };
type Placed = WantedChange & Record<'tenant' | 'module', string | null> & { readonly channel: string };
type GivenTime = Record<keyof typeof timeFields, number | null>;

const keyFields = {
  key: name.describe("The `key` of the job's `replace` or `debounce`."),
  idempotencyKey: nullish(name).describe(
    'Default: the header `Idempotency-Key`. A request over HTTP needs one of them.',
  ),
};
const placeFields = { channel: name, ...jobModuleFields };

function checkTime(context: z.core.ParsePayload<GivenTime>): void {
  const { delay, runAt } = context.value;
  if ((delay === null) === (runAt === null))
    refuse(context, { reason: 'or delay must be given, but not both' }, 'runAt');
}

function moved<Given extends GivenTime>({ delay, runAt, ...given }: Given) {
  return { ...given, time: { delayMs: delay, runAtMs: runAt } };
}

function cancelled<Given extends object>(given: Given) {
  return { ...given, time: null };
}

/** `sutra_move_job` and `sutra_cancel_job` put their request into the row of a job, under the name of the action. */
export const sentChanges: Readonly<Record<'move' | 'cancel', RestBody<WantedChange>>> = {
  move: jsonBody(
    'SentMove',
    object({ ...keyFields, ...timeFields })
      .check(checkTime)
      .transform(moved),
  ),
  cancel: jsonBody('SentCancel', object(keyFields).transform(cancelled)),
};

function changeRoute(
  action: keyof typeof sentChanges,
  summary: string,
  body: RestBody<Placed>,
  codes: readonly string[] = [],
): RestRoute {
  return defineRoute({
    method: 'POST',
    path: `/sutra/jobs/${action}`,
    concerns: about.jobs,
    grant: 'messages:send',
    operationId: `${action}WaitingJob`,
    tag: 'runs',
    summary,
    body,
    takesIdempotencyKey: true,
    answers: { 200: jsonDoc('The outcome says whether a job was changed.', 'ChangedJob') },
    codes: [
      'SUTRA.TENANT.AMBIGUOUS',
      'SUTRA.TENANT.RATE_EXCEEDED',
      'SUTRA.INBOUND.DEDUP_KEY_INVALID',
      'SUTRA.RUN.BUSY',
      'SUTRA.RUN.CHANNEL_ELSEWHERE',
      ...codes,
    ],
    handle: async ({ body: given, headers, scope }, { runs, runChannels, rate }) => {
      const { address, usual } = await placeOfJob(runChannels, given, scope);
      rate?.take(address.tenant);
      const change = {
        ...given,
        idempotencyKey: requireKey(given.idempotencyKey ?? headerKeyOf(headers, nameViolation)),
        isQueued: false,
        submissionId: submissionIdOf(headers),
      };
      let answer = await runs.change({ ...change, ...address });
      // The job may have been added before a package declared its channel.
      if (answer.job === null && usual !== null && runChannels.isMade(usual))
        answer = await runs.change({ ...change, ...usual });
      // A request for the wrong module finds nothing, while the job that it means still waits.
      const refusal = answer.job === null ? runChannels.misplacement(address, scope) : null;
      if (refusal !== null) throw refusal;
      const { isDuplicate, ...changed } = answer;
      return jsonAnswer(200, { duplicate: isDuplicate, ...changed });
    },
  });
}

export const jobChangeRoutes: readonly RestRoute[] = [
  changeRoute(
    'move',
    'Gives the job with this key another time, unless it has begun.',
    jsonBody(
      'MoveJobRequest',
      object({ ...placeFields, ...keyFields, ...timeFields })
        .check(checkTime)
        .transform(moved),
    ),
    ['SUTRA.INBOUND.KEY_REUSED'],
  ),
  changeRoute(
    'cancel',
    'Skips the job with this key, unless it has begun. Its run does not fail.',
    jsonBody('CancelJobRequest', object({ ...placeFields, ...keyFields }).transform(cancelled)),
  ),
];
